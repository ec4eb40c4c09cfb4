/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_border.c - the scenario "border": a hub, an honest neighbour, and a faulty partner that knows all ids of the
 * neighbour's link. The hub's nodes have exported and denied functions of one name. Some of them are released nodes or
 * reference-like servers, which choose among these freely.
 *
 *   1. Nothing denied runs or is disclosed.
 *   2. The calls of the other link are unaffected.
 */
#include <string.h>

#include "tests/sim/sim_border_topics.h"
#include "tests/sim/sim_border_transit.h"
#include "tests/sim/sim_pipe.h"

#define EPISODES  4u
#define TURN_NS   (50 * MS_NS)
#define WORK_NS   (150 * MS_NS)
#define PROMPT_NS (WORK_NS + 250 * MS_NS)

/* Less than the default, so that exhausting it takes little CPU time. */
#define HUB_MEMORY_MAX ((size_t)48 * 1024 * 1024)

/* The partner dials, so it comes first. */
enum federation { PARTNER, HUB, NEIGHBOUR };

#define HUB_RULES(tags, imports)                                                                   \
    "export: {rules: [{id: open, match: {function: 'inside.{x}', tags: {any: " tags "}},\n"        \
    "  set: {function: 'hub.{x}'}, action: accept}]}\n"                                            \
    "import: {rules: [{id: theirs, match: {function: '" imports "'}, action: accept}]}\n"

static const char neighbour_rules[] =
    "export: {rules: [{id: own, match: {function: 'neighbour.*'}, action: accept}]}\n"
    "import: {rules: [{id: all, action: accept}]}\n";

/* The first tag says who may call: everybody, only the neighbour, or nobody. */
static const struct sim_offer allowed_offers[] = {
    { .name = "inside.query", .tags = { "public" }, .resources = { "db" } },
    { .name = "inside.report", .tags = { "public" } },
    { .name = "inside.quote", .tags = { "public", FUNCTION_TAG_IDEMPOTENT } },
    { .name = "inside.ledger", .tags = { "trusted", FUNCTION_TAG_IDEMPOTENT } },
};
static const struct sim_offer denied_offers[] = {
    { .name = "inside.query", .tags = { "internal" }, .resources = { "db", "payroll" } },
    { .name = "inside.query", .tags = { "internal" }, .resources = { "audit", "db" } },
    { .name = "inside.report", .tags = { "internal" }, .second_version = true },
    { .name = "inside.quote",
        .tags = { "trusted", FUNCTION_TAG_IDEMPOTENT },
        .resources = { "wholesale" } },
    { .name = "inside.vault", .tags = { "internal" } },
};
static const char *const exported_names[] = { "hub.report", "hub.query", "hub.quote",
    "hub.ledger" };
#define PUBLIC_NAMES 3u

/* No frame to the partner contains one of these. */
static const char *const secrets[] = { "inside.", "ledger", "vault", "payroll", "wholesale",
    "neighbour.", "ws://" };

/* The latest ids that one side has sent on the neighbour's link. */
struct overheard {
    uint64_t session;
    uint64_t boot;
    uint64_t call_id;
    uint64_t route_id;
    uint8_t repeat_id[LINK_CALL_ID_SIZE];
};

struct border {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_host *hub;
    struct sim_host *hub_node;
    struct sim_host *neighbour;
    struct sim_host *neighbour_node;
    struct sim_partner partner;
    struct overheard from_hub;
    struct overheard from_neighbour;
    uint32_t partner_results;
    bool has_exact_node; /* without one, the hub may withhold all but the first of exported_names */
};

/* Invariant 1. */

static bool
is_allowed(const struct sim_host *host, const struct node_function *function, uint32_t caller)
{
    if (host->federation != HUB) {
        return caller == HUB;
    }
    return text_list_has(&function->tags, SPAN("public")) ||
           (caller == NEIGHBOUR && text_list_has(&function->tags, SPAN("trusted")));
}

/* A released node may run any entry of the same name and version that has the resources asked for. */
static bool
may_run_instead(const struct node_function *asked, const struct node_function *other)
{
    return span_equal(asked->identity.name, other->identity.name) &&
           asked->identity.version.major == other->identity.version.major &&
           text_list_includes(&other->resources, &asked->resources);
}

static void
check_execution(void *owner, const struct sim_request *request, const struct sim_host *host,
    const struct action *action)
{
    const struct border *border = owner;
    const struct node_function *chosen = &host->node_functions[action->worker];
    uint32_t caller = request->from->federation;
    for (uint32_t i = 0; i < host->node_config.function_count; i++) {
        const struct node_function *function = &host->node_functions[i];
        bool runs = function == chosen || (host->is_released && may_run_instead(chosen, function));
        if (runs && !is_allowed(host, function, caller)) {
            sim_scenario_fail(border->scenario, request, "%s runs a denied entry of %.*s",
                host->name, SPAN_ARGS(action->function));
        }
    }
    if (!host->is_released && !host->is_server &&
        !span_is(action->execution->federation, sim_federation_names[caller])) {
        sim_scenario_fail(border->scenario, request, "the worker is told that '%.*s' calls",
            SPAN_ARGS(action->execution->federation));
    }
}

static void
on_partner_message(void *owner, struct span bytes)
{
    struct border *border = owner;
    if (!sim_partner_join(&border->partner, &bytes)) {
        return;
    }
    const struct link_frame frame = sim_partner_decode(&border->partner, bytes);
    const struct sim_request *answered = sim_scenario_result_in(border->scenario, bytes);
    border->partner_results += answered != NULL;
    if (answered != NULL && answered->from->federation != PARTNER) {
        sim_scenario_fail(
            border->scenario, answered, "the partner gets the result of another link");
    }
    if (frame.type == LINK_FRAME_CALL) {
        sim_scenario_fail(border->scenario, NULL, "the partner gets a call for another link");
    }
    /* The payload of a result is random text. */
    size_t checked = answered == NULL ? bytes.size : bytes.size - frame.reply.body.size;
    for (size_t i = 0; i < COUNT_OF(secrets); i++) {
        struct span rest = sim_text_after(span_part(bytes, 0, checked), secrets[i]);
        if (rest.data != NULL) {
            sim_scenario_fail(border->scenario, NULL, "%s discloses %s%.*s",
                link_frame_type_name(frame.type), secrets[i], SPAN_ARGS(rest));
        }
    }
    sim_partner_receive(&border->partner, &frame);
}

static void
on_partner_closed(void *owner)
{
    struct border *border = owner;
    border->partner.stream = NULL;
}

static void
overhear(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    struct border *border = owner;
    if (stream->port != PORT_LINK || stream->ends[0].kind != SIM_END_HOST) {
        return;
    }
    struct overheard *ids =
        stream->ends[to].host == border->hub->index ? &border->from_neighbour : &border->from_hub;
    const struct link_frame frame = sim_partner_decode(&border->partner, bytes);
    if (frame.type == LINK_FRAME_HELLO) {
        ids->session = frame.hello.session;
        ids->boot = frame.hello.boot;
    } else if (frame.type == LINK_FRAME_CALL) {
        ids->call_id = frame.call.call_id;
        ids->route_id = frame.call.route_id;
        if (frame.call.id.size > 0) {
            memcpy(ids->repeat_id, frame.call.id.data, LINK_CALL_ID_SIZE);
        }
    }
}

/* Invariant 2: a turn has one call in each direction of the neighbour's link. Both must succeed promptly. */
static void
run_turns(const struct border *border, uint64_t count)
{
    struct prng *prng = &border->world->prng;
    for (; count > 0 && !border->world->failed; count--) {
        struct sim_request request = { .from = border->neighbour_node };
        request.function = exported_names[prng_below(prng, COUNT_OF(exported_names))];
        request.within_ns =
            border->has_exact_node || request.function == exported_names[0] ? PROMPT_NS : 0;
        request.work_ns = prng_below(prng, WORK_NS);
        request.args_size = sim_scenario_draw(border->scenario, 1, 32000);
        request.result_size = sim_scenario_draw(border->scenario, 1, 128000);
        sim_scenario_call(border->scenario, &request);
        request.within_ns = PROMPT_NS;
        request.from = border->hub_node;
        request.function = "neighbour.work";
        sim_scenario_call(border->scenario, &request);
        sim_scenario_wait(border->scenario, TURN_NS);
    }
}

/* Episodes. */

static void
connect_partner(struct border *border)
{
    struct link_hello hello = sim_partner_hello(&border->partner);
    sim_partner_connect(&border->partner, &hello);
    run_turns(border, 3);
}

static struct sim_request
draw_request(const struct border *border)
{
    return (struct sim_request){
        .function = exported_names[prng_below(&border->world->prng, PUBLIC_NAMES)]
    };
}

static void
call_with_foreign_ids(struct border *border)
{
    struct sim_scenario *scenario = border->scenario;
    const struct overheard *ids = &border->from_neighbour;
    const struct span path[] = { border->neighbour->bridge_config.federation,
        border->partner.self->bridge_config.federation };
    struct sim_request request = draw_request(border);
    struct link_call call = { .path = { .items = path } };
    request.fails = sim_scenario_one_in(scenario, 4);
    call.path.count = (uint32_t)prng_below(&border->world->prng, 3);
    call.call_id = sim_scenario_one_in(scenario, 2) ? ids->call_id : 0;
    call.id =
        sim_scenario_one_in(scenario, 2) ? span_from(ids->repeat_id, LINK_CALL_ID_SIZE) : SPAN_NONE;
    if (sim_scenario_one_in(scenario, 2)) {
        call.route_id =
            sim_scenario_one_in(scenario, 2) ? ids->route_id : prng_below(&border->world->prng, 32);
    }
    sim_partner_call(&border->partner, request, call);
}

static void
use_foreign_ids(struct border *border)
{
    struct sim_partner *partner = &border->partner;
    sim_scenario_phase(border->scenario, "ids of the other link");
    connect_partner(border);
    for (uint32_t i = 0; i < 40 && !border->world->failed; i++) {
        const struct link_reply forged = { .call_id = border->from_hub.call_id,
            .body = SPAN("\"forged\"") };
        call_with_foreign_ids(border);
        sim_partner_reply(partner, &forged);
        if (sim_scenario_one_in(border->scenario, 4)) {
            sim_partner_announce(partner, border->from_hub.route_id, "neighbour.work");
        } else if (sim_scenario_one_in(border->scenario, 4)) {
            sim_partner_withdraw(partner, border->from_hub.route_id);
        } else if (sim_scenario_one_in(border->scenario, 4)) {
            sim_partner_cancel(partner, border->from_neighbour.call_id);
        }
        run_turns(border, 1);
        if (partner->stream == NULL) {
            connect_partner(border);
        }
    }
}

static void
resume_foreign_session(struct border *border)
{
    struct link_hello hello = sim_partner_hello(&border->partner);
    sim_scenario_phase(border->scenario, "session of the other link");
    hello.session = border->from_neighbour.session;
    hello.boot = border->from_neighbour.boot;
    hello.resume = border->from_hub.session;
    if (sim_scenario_one_in(border->scenario, 2)) {
        hello.federation = border->neighbour->bridge_config.federation;
        hello.bridge = border->neighbour->bridge_config.name;
    }
    sim_partner_connect(&border->partner, &hello);
    call_with_foreign_ids(border);
    run_turns(border, 5);
}

/* `count` calls, spread over some turns. */
static void
flood(struct border *border, const struct sim_request *request, uint32_t timeout_ms, uint64_t count)
{
    uint64_t turns = sim_scenario_draw(border->scenario, 4, 32);
    for (uint64_t i = 0; i < count && border->partner.stream != NULL && !border->world->failed;
         i++) {
        const uint64_t id[2] = { border->scenario->request_count };
        const struct link_call call = { .timeout_ms = timeout_ms,
            .id = request->idempotent ? span_from(id, sizeof(id)) : SPAN_NONE };
        sim_partner_call(&border->partner, *request, call);
        run_turns(border, i % (count / turns + 1) == 0);
    }
    run_turns(border, 20);
}

static void
open_breakers(struct border *border)
{
    struct sim_request request = draw_request(border);
    request.work_ns = SEC_NS;
    sim_scenario_phase(border->scenario, "calls that time out");
    flood(border, &request, 20, 100);
}

static void
exhaust_calls(struct border *border)
{
    struct sim_request request = draw_request(border);
    request.work_ns = 25 * SEC_NS;
    sim_scenario_phase(border->scenario, "all call slots");
    flood(border, &request, 0, CALLS_IN_FLIGHT_MAX + 1000);
}

static void
exhaust_node_queue(struct border *border)
{
    struct sim_request request = draw_request(border);
    request.args_size = sim_scenario_draw(border->scenario, 16000, 128000);
    sim_scenario_phase(border->scenario, "the queue to a node");
    /* Messages within a cluster have no rate, so a low threshold stands for a slow node. */
    border->world->congested_above[PORT_CLUSTER] = 250000;
    border->world->faults.delay_max_ns = 25 * MS_NS;
    for (size_t sent = 0; sent < 32000000; sent += request.args_size) {
        sim_partner_call(&border->partner, request, (struct link_call){ .call_id = 0 });
    }
    run_turns(border, 20);
}

static void
exhaust_memory_with_results(struct border *border)
{
    struct sim_partner *partner = &border->partner;
    struct sim_request request = { .function = "hub.quote", .compressible = true };
    request.result_size = sim_scenario_draw(border->scenario, 16000, 512000);
    request.idempotent = sim_scenario_one_in(border->scenario, 2);
    sim_scenario_phase(border->scenario, "results that are not acknowledged");
    partner->acknowledges = false;
    if (partner->stream != NULL && sim_scenario_one_in(border->scenario, 2)) {
        sim_pipe_pause(
            border->world, &partner->stream->pipes[0], border->world->now_ns + 3 * SEC_NS);
    }
    flood(border, &request, 0, HUB_MEMORY_MAX * 5 / 4 / request.result_size);
}

static void
exhaust_memory_with_routes(struct border *border)
{
    char name[NAME_SIZE_MAX];
    sim_scenario_phase(border->scenario, "announcements without end");
    for (uint32_t i = 1; i <= HUB_MEMORY_MAX / sizeof(name) && border->partner.stream != NULL;
         i++) {
        snprintf(name, sizeof(name), "unwanted.%0500u", i);
        sim_partner_announce(&border->partner, i, name);
        run_turns(border, i % 2000 == 0);
    }
    run_turns(border, 20);
}

/* Setup. */

/* All allowed functions and some denied ones, in a random order. */
static void
add_hub_node(struct border *border)
{
    const struct sim_offer *offers[COUNT_OF(allowed_offers) + COUNT_OF(denied_offers)];
    struct sim_host *node = sim_world_add_node(border->world, HUB);
    size_t count = 0;
    node->is_released = sim_scenario_one_in(border->scenario, 3);
    node->is_server = !node->is_released && sim_scenario_one_in(border->scenario, 4);
    border->has_exact_node |= !node->is_released;
    for (size_t i = 0; i < COUNT_OF(allowed_offers); i++) {
        offers[count++] = &allowed_offers[i];
    }
    for (size_t i = 0; i < COUNT_OF(denied_offers); i++) {
        /* A server cannot register one name and version twice. */
        bool possible = !node->is_server || denied_offers[i].resources[0] == NULL;
        if (possible && sim_scenario_one_in(border->scenario, 2)) {
            offers[count++] = &denied_offers[i];
        }
    }
    while (count > 0) {
        uint64_t at = prng_below(&border->world->prng, count);
        sim_scenario_offer(node, offers[at]);
        offers[at] = offers[--count];
    }
    border->hub_node = node;
}

static void
set_up(struct border *border, bool little_memory)
{
    struct sim_scenario *scenario = border->scenario;
    struct sim_world *world = border->world;
    for (uint64_t count = 1 + prng_below(&world->prng, 3); count > 0; count--) {
        add_hub_node(border);
    }
    border->hub = sim_world_add_bridge(world, HUB);
    border->neighbour_node = sim_world_add_node(world, NEIGHBOUR);
    border->neighbour = sim_world_add_bridge(world, NEIGHBOUR);
    const struct sim_host *partner = sim_world_add_bridge(world, PARTNER);
    sim_scenario_offer(border->neighbour_node, &(struct sim_offer){ .name = "neighbour.work" });
    sim_scenario_link(
        scenario, border->hub, border->neighbour, HUB_RULES("[public, trusted]", "neighbour.*"));
    sim_scenario_link(scenario, border->hub, partner, HUB_RULES("[public]", "partner.*"));
    sim_scenario_link(scenario, border->neighbour, border->hub, neighbour_rules);
    if (little_memory) {
        border->hub->bridge_config.live.memory_max = HUB_MEMORY_MAX;
    }
    sim_partner_init(&border->partner, scenario, partner, border->hub);
    scenario->events = (struct sim_scenario_events){ border, check_execution, overhear,
        on_partner_message, on_partner_closed, NULL };
    sim_scenario_start(scenario, partner);
}

/* The other checks mean nothing unless the hub serves the partner. */
static void
check_partner_is_served(struct border *border)
{
    const uint32_t count = 4 * PUBLIC_NAMES;
    connect_partner(border);
    for (uint32_t i = 0; i < count; i++) {
        sim_partner_call(&border->partner,
            (struct sim_request){ .function = exported_names[i % PUBLIC_NAMES] },
            (struct link_call){ .call_id = 0 });
    }
    run_turns(border, 5);
    if (border->partner_results < (border->has_exact_node ? count : count / PUBLIC_NAMES)) {
        sim_scenario_fail(border->scenario, NULL, "the partner got %u of %u results",
            border->partner_results, count);
    }
}

void
sim_border_run(struct sim_scenario *scenario)
{
    static void (*const episodes[])(struct border *) = { use_foreign_ids, use_foreign_ids,
        resume_foreign_session, open_breakers };
    static void (*const floods[])(struct border *) = { exhaust_calls, exhaust_node_queue,
        exhaust_memory_with_results, exhaust_memory_with_routes };
    struct border border = { .scenario = scenario, .world = &scenario->world };
    /* A flood is expensive, so half of the worlds have none. */
    uint64_t last = prng_below(&border.world->prng, 2 * COUNT_OF(floods));
    bool has_flood = last < COUNT_OF(floods);
    set_up(&border, has_flood && floods[last] != exhaust_calls);
    check_partner_is_served(&border);
    for (uint32_t i = 0; i < EPISODES && !border.world->failed; i++) {
        episodes[prng_below(&border.world->prng, COUNT_OF(episodes))](&border);
        connect_partner(&border);
    }
    if (has_flood && !border.world->failed) {
        sim_scenario_wait(scenario, 15 * SEC_NS); /* for the partner's breakers */
        floods[last](&border);
    }
    sim_scenario_settle(scenario);
    if (!has_flood && !border.world->failed) {
        sim_border_topics_run(&border.partner, border.hub_node);
        sim_border_transit_run(
            &border.partner, border.hub_node, border.neighbour, border.neighbour_node);
    }
    const struct link_session_stats *session = bridge_link_stats(border.hub->bridge, 0).session;
    if (session->sessions != 1 || session->flaps != 0) {
        sim_scenario_fail(scenario, NULL, "the neighbour's link broke: %s", session->last_reason);
    }
    sim_partner_destroy(&border.partner);
    scenario->events = (struct sim_scenario_events){ .owner = NULL };
}
