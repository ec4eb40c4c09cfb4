/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_blocks.c - the scenario "blocks": federations of a generated mesh block each other while calls flow and links break.
 *
 * The oracle follows each call over the simulated links, and asks no engine. A call must not enter a federation that an earlier one
 * on its path has blocked, or that the earlier one's import policy rejects. A call from or through a blocked federation must be
 * neither passed on nor run.
 */
#include <stdlib.h>

#include "tests/sim/sim_outages.h"

#define FEDERATIONS SIM_TOPOLOGY_FEDERATIONS
#define CALLS_MAX   16384u
#define RULES_SIZE  1024u

/* Blocked former partners, which have no host in the world. */
#define ABSENT_MAX 40u

/* Bridges have exchanged their tables by then, if nothing is broken. */
#define SETTLE_NS (10 * SEC_NS)

/* The condition by which a federation rejects imports, on all its links. */
enum filter {
    FILTER_NONE = 0,
    FILTER_PATH,   /* the path includes `filtered` */
    FILTER_ORIGIN, /* the origin is `filtered` */
    FILTER_COUNT,
};

struct federation {
    const struct blocks *blocks;
    uint64_t blocked_since[FEDERATIONS]; /* 0: not blocked */
    uint32_t absent_count;
    enum filter filter;
    uint32_t filtered;
};

/* Federations, the caller's first. */
struct path {
    uint32_t items[FEDERATIONS];
    uint32_t count;
};

/* What the links have carried of one call, in all its attempts. */
struct trail {
    bool crossed[FEDERATIONS][FEDERATIONS];
    /* By receiver, and by the set of federations before it: the call has come so, and no origin condition forbids that. */
    bool arrived[FEDERATIONS][1U << FEDERATIONS];
};

struct blocks {
    struct sim_scenario *scenario;
    struct sim_topology topology;
    struct sim_outages outages;
    struct federation federations[FEDERATIONS];
    char absent[ABSENT_MAX][SIM_TEXT_MAX];
    struct trail trails[CALLS_MAX]; /* by the request's id */
};

static uint32_t
draw(struct blocks *blocks, uint64_t count)
{
    return sim_topology_draw(&blocks->topology, count);
}

static uint32_t
draw_other(struct blocks *blocks, uint32_t own)
{
    uint32_t count = blocks->scenario->world.federation_count;
    return (own + 1 + draw(blocks, count - 1)) % count;
}

/* Prefer a federation behind a hub: a block of a neighbour mostly just closes its link. */
static uint32_t
draw_remote(struct blocks *blocks, uint32_t own)
{
    uint32_t other = draw_other(blocks, own);
    for (uint32_t left = 3;
         left > 0 && blocks->topology.borders[own][other].style != SIM_STYLE_NONE; left--) {
        other = draw_other(blocks, own);
    }
    return other;
}

/* The oracle. */

/* Whether `own` has had a block of `other` ever since the call was made. */
static bool
has_blocked(
    const struct blocks *blocks, uint32_t own, uint32_t other, const struct sim_request *request)
{
    uint64_t since = blocks->federations[own].blocked_since[other];
    return since != 0 && since <= request->sent_at;
}

static bool
filters(const struct blocks *blocks, uint32_t own, enum filter filter, uint32_t other)
{
    return blocks->federations[own].filter == filter && blocks->federations[own].filtered == other;
}

/* The path of a CALL frame, followed by its receiver. */
static struct path
read_path(const struct link_call *call, uint32_t receiver)
{
    struct path path = { .count = call->path.count };
    CHECK(path.count < FEDERATIONS);
    for (uint32_t i = 0; i < path.count; i++) {
        while (!span_is(call->path.items[i], sim_federation_names[path.items[i]])) {
            path.items[i]++;
            CHECK(path.items[i] < FEDERATIONS);
        }
    }
    path.items[path.count++] = receiver;
    return path;
}

/* The call crosses the last border of `path` now. */
static void
check_hop(struct blocks *blocks, const struct sim_request *request, const struct path *path)
{
    const char *const *names = sim_federation_names;
    struct trail *trail = &blocks->trails[request->id];
    uint32_t sender = path->items[path->count - 2];
    uint32_t receiver = path->items[path->count - 1];
    bool is_allowed = true;
    uint32_t passed = 0;
    for (uint32_t i = 0; i + 1 < path->count; i++) {
        uint32_t earlier = path->items[i];
        const char *fault = NULL;
        if (!trail->crossed[earlier][path->items[i + 1]] ||
            path->items[0] != request->from->federation) {
            fault = "its path is false at";
        } else if (has_blocked(blocks, earlier, receiver, request)) {
            fault = "the receiver is blocked by";
        } else if (filters(blocks, earlier, FILTER_PATH, receiver)) {
            fault = "a path with the receiver is rejected by";
        } else if (has_blocked(blocks, sender, earlier, request)) {
            fault = "the sender has blocked";
        }
        if (fault != NULL) {
            sim_scenario_fail(blocks->scenario, request, "a call goes from %s to %s, but %s %s",
                names[sender], names[receiver], fault, names[earlier]);
        }
        is_allowed = is_allowed && !filters(blocks, earlier, FILTER_ORIGIN, receiver);
        passed |= 1U << earlier;
    }
    trail->arrived[receiver][passed] |= is_allowed;
}

/* The receiver's blocks are judged when the call runs, since one may end while the call is on the link. */
static bool
may_run(const struct blocks *blocks, const struct sim_request *request, uint32_t receiver)
{
    uint32_t blocked = 0;
    for (uint32_t other = 0; other < FEDERATIONS; other++) {
        blocked |= has_blocked(blocks, receiver, other, request) ? 1U << other : 0;
    }
    for (uint32_t passed = 0; passed < 1U << FEDERATIONS; passed++) {
        if (blocks->trails[request->id].arrived[receiver][passed] && (passed & blocked) == 0) {
            return true;
        }
    }
    return false;
}

static void
on_sent(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    struct blocks *blocks = owner;
    struct sim_world *world = &blocks->scenario->world;
    if (stream->port != PORT_LINK) {
        return;
    }
    struct arena arena;
    struct link_frame frame;
    arena_init(&arena, &world->mem);
    CHECK(link_decode(bytes, &arena, &frame) == LINK_OK);
    /* The calls are small and the links do not compress, so a segment has a whole call. */
    if (frame.type == LINK_FRAME_SEGMENT && frame.segment.message_type == LINK_FRAME_CALL) {
        CHECK(link_decode(frame.segment.data, &arena, &frame) == LINK_OK);
    }
    if (frame.type == LINK_FRAME_CALL) {
        uint32_t sender = world->hosts[stream->ends[1 - to].host].federation;
        uint32_t receiver = world->hosts[stream->ends[to].host].federation;
        uint64_t id = strtoull((const char *)&frame.call.args.data[1], NULL, 10);
        CHECK(id < blocks->scenario->request_count);
        blocks->trails[id].crossed[sender][receiver] = true;
        const struct path path = read_path(&frame.call, receiver);
        CHECK(path.items[path.count - 2] == sender);
        check_hop(blocks, &blocks->scenario->requests[id], &path);
    }
    arena_destroy(&arena);
}

static void
on_execution(void *owner, const struct sim_request *request, const struct sim_host *host,
    const struct action *action)
{
    struct blocks *blocks = owner;
    (void)action;
    if (host->federation != request->from->federation &&
        !may_run(blocks, request, host->federation)) {
        sim_scenario_fail(blocks->scenario, request,
            "a call runs on %s, against a block there or an origin condition on its path",
            host->name);
    }
}

/* Blocks. */

static uint32_t
list_blocked(const void *owner, struct span *names, uint32_t capacity)
{
    const struct federation *federation = owner;
    uint32_t count = 0;
    for (uint32_t i = 0; i < federation->absent_count && count < capacity; i++) {
        names[count++] = span_from_text(federation->blocks->absent[i]);
    }
    for (uint32_t i = 0; i < FEDERATIONS && count < capacity; i++) {
        if (federation->blocked_since[i] != 0) {
            names[count++] = span_from_text(sim_federation_names[i]);
        }
    }
    return count;
}

static bool
is_blocked(const void *owner, struct span name)
{
    struct span names[ABSENT_MAX + FEDERATIONS];
    const struct text_list list = { names, list_blocked(owner, names, COUNT_OF(names)) };
    return text_list_has(&list, name);
}

/* All bridges of a federation learn of a change at once; the exchange between siblings is outside the engine. */
static void
notify_bridges(struct blocks *blocks, uint32_t own)
{
    struct sim_world *world = &blocks->scenario->world;
    for (uint32_t i = 0; i < world->federations[own].bridge_count; i++) {
        struct sim_host *host = &world->hosts[world->federations[own].bridges[i]];
        if (host->alive) {
            bridge_note_blocks(host->bridge);
            sim_world_wake(world, host);
        }
    }
}

static void
toggle_block(struct blocks *blocks)
{
    const struct sim_world *world = &blocks->scenario->world;
    uint32_t own = draw(blocks, world->federation_count);
    uint32_t other = draw_remote(blocks, own);
    uint64_t *since = &blocks->federations[own].blocked_since[other];
    *since = *since == 0 ? world->now_ns : 0;
    if (world->trace) {
        printf("%.3f s: %s %s %s\n", (double)world->now_ns / 1e9, sim_federation_names[own],
            *since == 0 ? "unblocks" : "blocks", sim_federation_names[other]);
    }
    notify_bridges(blocks, own);
}

/* Calls and faults. */

static const struct sim_request *
call(struct blocks *blocks, uint32_t from, const char *function, uint64_t within_ns)
{
    const struct sim_world *world = &blocks->scenario->world;
    const struct sim_request request = {
        .from = &world->hosts[world->federations[from].nodes[0]],
        .function = function,
        .idempotent = strstr(function, ".read") != NULL,
        .work_ns = draw(blocks, 200) * MS_NS,
        .within_ns = within_ns,
    };
    CHECK(blocks->scenario->request_count < CALLS_MAX);
    return sim_scenario_call(blocks->scenario, &request);
}

static void
call_for(struct blocks *blocks, uint64_t duration_ns, uint32_t pause_max_ms)
{
    const struct sim_world *world = &blocks->scenario->world;
    for (uint64_t end = world->now_ns + duration_ns; world->now_ns < end && !world->failed;) {
        uint32_t from = draw(blocks, world->federation_count);
        uint32_t service =
            draw(blocks, 2) == 0 ? SIM_SERVICE_MODEL : draw(blocks, SIM_SERVICE_MODEL);
        call(blocks, from, blocks->topology.names[draw_other(blocks, from)][service], 0);
        sim_scenario_wait(blocks->scenario, (1 + draw(blocks, pause_max_ms)) * MS_NS);
        sim_outages_observe(&blocks->outages);
    }
}

/* Break a link, a bridge or a provider, so that hubs change their routes under the calls. */
static void
break_something(struct blocks *blocks)
{
    static const enum sim_outage_kind kinds[] = { SIM_OUTAGE_RESET, SIM_OUTAGE_CUT,
        SIM_OUTAGE_SILENCE, SIM_OUTAGE_DRAIN, SIM_OUTAGE_KILL, SIM_OUTAGE_INT, SIM_OUTAGE_TERM };
    struct sim_world *world = &blocks->scenario->world;
    const struct sim_federation *own = &world->federations[draw(blocks, world->federation_count)];
    struct sim_outage outage = { .kind = kinds[draw(blocks, COUNT_OF(kinds))],
        .at = world->now_ns };
    outage.until =
        outage.at + (outage.kind == SIM_OUTAGE_RESET ? 0 : 1 + draw(blocks, 20)) * SEC_NS;
    outage.host = &world->hosts[own->bridges[draw(blocks, own->bridge_count)]];
    if (outage.kind < SIM_OUTAGE_RENEWAL) {
        do {
            outage.far = &world->hosts[draw(blocks, world->host_count)];
        } while ((blocks->topology.linked[outage.host->index] & SIM_BIT(outage.far->index)) == 0);
    } else if (draw(blocks, 2) == 0) {
        outage.host = &world->hosts[own->nodes[1]];
        outage.kind = outage.host->is_server ? SIM_OUTAGE_KILL : outage.kind;
    }
    sim_outages_begin(&blocks->outages, &outage);
}

/* A block of federations that are on no path must fail no call, also if they are more than a CALL can name. */
static void
block_absent_partners(struct blocks *blocks)
{
    struct sim_scenario *scenario = blocks->scenario;
    uint32_t count = scenario->world.federation_count;
    for (uint32_t from = 0; from < count; from++) {
        for (uint32_t to = 0; to < count; to++) {
            call(blocks, from, blocks->topology.names[to][SIM_SERVICE_WORK], 0);
        }
    }
    sim_scenario_settle(scenario);
    for (uint32_t own = 0; own < count; own++) {
        blocks->federations[own].absent_count =
            draw(blocks, 3) == 0 ? 1 + draw(blocks, ABSENT_MAX) : 0;
        notify_bridges(blocks, own);
    }
    for (uint32_t i = 0; i < count * count; i++) {
        const struct sim_request *before = &scenario->requests[i];
        call(blocks, before->from->federation, before->function,
            before->succeeded ? SIM_CALL_TIMEOUT_NS : 0);
    }
    sim_scenario_settle(scenario);
}

/* Setup. */

/* Unlike the topology's own rules, these let a hub choose among the origins of "model". */
static void
write_rules(const struct federation *federation, const struct sim_border *border, char *out)
{
    const char *name = sim_federation_names[federation->filtered];
    char reject[RULES_SIZE / 4] = "";
    if (federation->filter == FILTER_PATH) {
        snprintf(reject, sizeof(reject),
            "{id: no, match: {path: {includes: [%s]}}, action: reject}, ", name);
    } else if (federation->filter == FILTER_ORIGIN) {
        snprintf(reject, sizeof(reject), "{id: no, match: {origin: %s}, action: reject}, ", name);
    }
    snprintf(out, RULES_SIZE,
        "export: {rules: [{id: all, transit: %s, action: accept}]}\n"
        "import: {rules: [%s{id: all, action: accept}]}\n",
        border->transit ? "true" : "false", reject);
}

static void
set_up_federation(struct blocks *blocks, uint32_t own)
{
    struct sim_world *world = &blocks->scenario->world;
    const struct sim_federation *hosts = &world->federations[own];
    struct federation *federation = &blocks->federations[own];
    federation->blocks = blocks;
    federation->filter = (enum filter)draw(blocks, FILTER_COUNT);
    federation->filtered = draw_remote(blocks, own);
    if (world->trace && federation->filter != FILTER_NONE) {
        printf("  %s rejects the %s %s\n", hosts->name,
            federation->filter == FILTER_PATH ? "paths with" : "origin",
            sim_federation_names[federation->filtered]);
    }
    /* Half of the federations serve "model", on one node. A hub that loses that node turns to transit. */
    bool serves_model = draw(blocks, 2) == 0;
    for (uint32_t i = 1; i < hosts->node_count; i++) {
        world->hosts[hosts->nodes[i]].node_config.function_count =
            serves_model && i == 1 ? SIM_SERVICE_SHARED : SIM_SERVICE_MODEL;
    }
    for (uint32_t i = 0; i < hosts->bridge_count; i++) {
        struct sim_host *bridge = &world->hosts[hosts->bridges[i]];
        bridge->block_list = (struct block_list){ federation, is_blocked, list_blocked };
        for (uint32_t link = 0; link < bridge->bridge_config.link_count; link++) {
            bridge->links[link].session.compressor = NULL;
        }
        for (uint32_t far = 0; far < world->federation_count; far++) {
            char rules[RULES_SIZE];
            write_rules(federation, &blocks->topology.borders[own][far], rules);
            sim_scenario_reload_policy(blocks->scenario, bridge, far, rules);
        }
    }
}

void
sim_blocks_run(struct sim_scenario *scenario)
{
    struct blocks *blocks = calloc(1, sizeof(*blocks));
    CHECK(blocks != NULL);
    blocks->scenario = scenario;
    blocks->outages.topology = &blocks->topology;
    scenario->events =
        (struct sim_scenario_events){ .owner = blocks, .sent = on_sent, .executes = on_execution };
    sim_topology_generate_mesh(&blocks->topology, scenario);
    if (scenario->world.trace) {
        sim_topology_print(&blocks->topology, stdout);
    }
    for (uint32_t i = 0; i < ABSENT_MAX; i++) {
        snprintf(blocks->absent[i], SIM_TEXT_MAX, "former-%u", i);
    }
    for (uint32_t own = 0; own < scenario->world.federation_count; own++) {
        set_up_federation(blocks, own);
    }
    sim_scenario_start(scenario, NULL);
    sim_scenario_wait(scenario, SETTLE_NS);
    sim_scenario_phase(scenario, "blocks of absent partners");
    block_absent_partners(blocks);
    sim_scenario_phase(scenario, "blocks and faults");
    for (uint32_t left = draw(blocks, 4); left > 0; left--) {
        toggle_block(blocks);
    }
    for (uint32_t left = SIM_OUTAGES_MAX; left > 0 && !scenario->world.failed; left--) {
        (draw(blocks, 3) == 0 ? toggle_block : break_something)(blocks);
        call_for(blocks, 300 * MS_NS, 10);
        call_for(blocks, draw(blocks, 3000) * MS_NS, 100);
    }
    sim_scenario_settle(scenario);
    /* The bridges read their block lists until they end. */
    for (uint32_t i = 0; i < scenario->world.host_count; i++) {
        if (scenario->world.hosts[i].alive) {
            sim_world_crash(&scenario->world, &scenario->world.hosts[i]);
        }
    }
    free(blocks);
}
