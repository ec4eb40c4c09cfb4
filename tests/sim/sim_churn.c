/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_churn.c - the scenario "churn": publications and services in a generated world in which many things break at once, and
 * subscribers and policies change. The checks of sim_pubsub.h hold throughout. When the faults are over, everything arrives.
 * The scenario "transit" does the same in the worlds with hubs, where blocks come and go too.
 */
#include <string.h>

#include "base/minmax.h"
#include "tests/sim/sim_pubsub.h"

#define TURNS   600u
#define TURN_NS (50 * MS_NS)

#define FAULT_MAX_NS (16 * SEC_NS)
/* What a dead process advertised stays for its ttl. A server then still has its routes in the cache. */
#define SETTLE_NS (FAULT_MAX_NS + MEMBER_TTL_NS + 35 * SEC_NS)

static uint32_t
draw(struct sim_pubsub *pubsub, uint64_t count)
{
    return sim_topology_draw(&pubsub->topology, count);
}

static uint32_t
draw_federation(struct sim_pubsub *pubsub)
{
    return draw(pubsub, pubsub->world->federation_count);
}

/* A bridge in two of three cases. */
static struct sim_host *
draw_host(struct sim_pubsub *pubsub, uint32_t federation)
{
    return draw(pubsub, 3) == 0 ? sim_pubsub_draw_node(pubsub, federation)
                                : sim_pubsub_draw_bridge(pubsub, federation);
}

static uint64_t
draw_end(struct sim_pubsub *pubsub)
{
    uint64_t longest_ns = FAULT_MAX_NS >> draw(pubsub, 6);
    return pubsub->world->now_ns + (1 + draw(pubsub, longest_ns / MS_NS)) * MS_NS;
}

static void
trace_fault(const struct sim_pubsub *pubsub, const struct sim_host *host, const char *what,
    const char *other, uint64_t until_ns)
{
    if (pubsub->world->trace) {
        printf("%.3f s: %s %s%s", (double)pubsub->world->now_ns / 1e9, host->name, what, other);
        if (until_ns != 0) {
            printf(" until %.3f s", (double)until_ns / 1e9);
        }
        putchar('\n');
    }
}

static void
reset_stream(struct sim_pubsub *pubsub)
{
    const struct sim_host *host = sim_pubsub_draw_bridge(pubsub, draw_federation(pubsub));
    struct sim_stream *stream = host->conn_stream[draw(pubsub, 8)];
    if (stream != NULL) {
        uint32_t a = stream->ends[0].host;
        uint32_t b = stream->ends[1].host;
        sim_incidents_note(&pubsub->incidents, a, b, pubsub->world->now_ns);
        trace_fault(pubsub, &pubsub->world->hosts[a], "loses a connection to ",
            pubsub->world->hosts[b].name, 0);
        sim_world_reset(pubsub->world, stream);
    }
}

static void
cut_path(struct sim_pubsub *pubsub)
{
    const struct sim_host *a = draw_host(pubsub, draw_federation(pubsub));
    const struct sim_host *b = draw_host(pubsub, draw_federation(pubsub));
    uint64_t *until = &pubsub->world->cut_until[a->index][b->index];
    *until = max_u64(*until, draw_end(pubsub));
    trace_fault(pubsub, a, "cannot reach ", b->name, *until);
}

static void
freeze_host(struct sim_pubsub *pubsub)
{
    struct sim_host *host = draw_host(pubsub, draw_federation(pubsub));
    if (host->alive) {
        host->frozen_until = max_u64(host->frozen_until, draw_end(pubsub) | 1);
        trace_fault(pubsub, host, "is frozen", "", host->frozen_until);
    }
}

static void
kill_host(struct sim_pubsub *pubsub)
{
    struct sim_host *host = draw_host(pubsub, draw_federation(pubsub));
    if (host->alive) {
        trace_fault(pubsub, host, "gets KILL", "", 0);
        sim_world_crash(pubsub->world, host);
        memset(pubsub->provides[host->index], 0, sizeof(pubsub->provides[0]));
    }
}

static void
stop_bridge(struct sim_pubsub *pubsub)
{
    struct sim_host *host = sim_pubsub_draw_bridge(pubsub, draw_federation(pubsub));
    if (sim_world_has_operator(pubsub->world, host)) {
        trace_fault(pubsub, host, "stops", "", 0);
        sim_world_stop(pubsub->world, host, draw(pubsub, 4) == 0);
    }
}

static void
command(struct sim_pubsub *pubsub, struct sim_host *host, uint32_t link, enum link_verb verb)
{
    if (sim_world_has_operator(pubsub->world, host) &&
        bridge_link_command(host->bridge, link, verb) == LINK_VERB_TAKEN) {
        sim_world_wake(pubsub->world, host);
    }
}

static void
operate_link(struct sim_pubsub *pubsub)
{
    struct sim_host *host = sim_pubsub_draw_bridge(pubsub, draw_federation(pubsub));
    uint32_t link = draw(pubsub, host->bridge_config.link_count);
    command(pubsub, host, link, (enum link_verb)draw(pubsub, LINK_VERB_COUNT));
}

static void
reload_policy(struct sim_pubsub *pubsub)
{
    struct sim_host *host = sim_pubsub_draw_bridge(pubsub, draw_federation(pubsub));
    uint32_t far = host->link_far[draw(pubsub, host->bridge_config.link_count)];
    struct sim_topic_rules rules = sim_pubsub_draw_rules(pubsub, host->federation, far);
    rules.transit ^= pubsub->has_hubs && draw(pubsub, 4) == 0;
    if (pubsub->uses[host->index][far].count + 1 < SIM_TOPIC_USES_MAX) {
        (void)sim_pubsub_reload(pubsub, host, &rules);
    }
}

static void
toggle_block(struct sim_pubsub *pubsub)
{
    uint32_t own = draw_federation(pubsub);
    uint32_t other = draw_federation(pubsub);
    if (own != other && !sim_pubsub_are_linked(pubsub, own, other)) {
        sim_pubsub_block(pubsub, own, other, pubsub->blocked[own].since[other] == 0);
    }
}

static void
subscribe(struct sim_pubsub *pubsub, struct sim_host *node)
{
    static const char *const patterns[] = { "#", "#", "#", "#.new", "orders.#", "*.orders.*", "*.*",
        "mpreg.#", NULL };
    sim_pubsub_subscribe(pubsub, node, patterns[draw(pubsub, COUNT_OF(patterns))]);
}

static void
change_client(struct sim_pubsub *pubsub)
{
    struct sim_host *node = sim_pubsub_draw_node(pubsub, draw_federation(pubsub));
    uint32_t service = draw(pubsub, SIM_SERVICE_NAMES);
    const struct sim_stream *publisher = pubsub->publishers[node->index];
    if (draw(pubsub, 2) == 0) {
        subscribe(pubsub, node);
    } else if (publisher != NULL && !publisher->closing[0]) {
        sim_pubsub_provide(pubsub, node, service, !pubsub->provides[node->index][service]);
    }
}

static void
plan_restarts(struct sim_pubsub *pubsub)
{
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        struct sim_host *host = &pubsub->world->hosts[i];
        if (!host->alive && host->restart_at == UINT64_MAX) {
            host->restart_at = draw_end(pubsub);
            trace_fault(pubsub, host, "is down", "", host->restart_at);
        }
    }
}

static void
subscribe_everywhere(struct sim_pubsub *pubsub)
{
    for (uint32_t i = 0; i < pubsub->world->host_count; i++) {
        if (!pubsub->world->hosts[i].is_bridge && pubsub->subscribers[i].stream == NULL) {
            subscribe(pubsub, &pubsub->world->hosts[i]);
        }
    }
}

static bool
all_run(const struct sim_pubsub *pubsub)
{
    const struct sim_world *world = pubsub->world;
    bool run = true;
    for (uint32_t i = 0; i < world->host_count; i++) {
        const struct sim_host *host = &world->hosts[i];
        run = run && host->alive && host->stops_until == 0 && host->frozen_until <= world->now_ns;
    }
    return run;
}

/* Enable all links, and give all bridges of a federation the policies of its first. */
static void
heal(struct sim_pubsub *pubsub)
{
    struct sim_world *world = pubsub->world;
    uint32_t far_count = pubsub->has_hubs ? SIM_PUBSUB_FEDERATIONS : SIM_PUBSUB_WITHOUT_HUBS;
    while (!all_run(pubsub) && !world->failed) {
        plan_restarts(pubsub);
        sim_pubsub_wait(pubsub, SEC_NS);
    }
    for (uint32_t i = 0; i < world->host_count && !world->failed; i++) {
        struct sim_host *host = &world->hosts[i];
        uint32_t first = world->federations[host->federation].bridges[0];
        for (uint32_t link = 0; link < host->bridge_config.link_count; link++) {
            command(pubsub, host, link, LINK_VERB_ENABLE);
        }
        for (uint32_t far = 0; host->is_bridge && i != first && far < far_count; far++) {
            const struct sim_topic_uses *uses = &pubsub->uses[first][far];
            if (uses->count > 0 &&
                !sim_pubsub_reload(pubsub, host, &uses->rules[uses->count - 1])) {
                sim_scenario_fail(pubsub->scenario, NULL, "%s takes no policy", host->name);
            }
            sim_pubsub_wait(pubsub, TURN_NS);
        }
    }
    subscribe_everywhere(pubsub);
    sim_pubsub_wait(pubsub, SETTLE_NS);
}

static void
run(struct sim_pubsub *pubsub)
{
    static void (*const changes[])(struct sim_pubsub *) = { reset_stream, reset_stream, cut_path,
        cut_path, freeze_host, kill_host, stop_bridge, operate_link, reload_policy, change_client,
        change_client, toggle_block };
    struct sim_scenario *scenario = pubsub->scenario;
    size_t change_count = COUNT_OF(changes) - !pubsub->has_hubs;
    uint32_t permille[COUNT_OF(changes)];
    for (size_t i = 0; i < change_count; i++) {
        permille[i] = draw(pubsub, 2) == 0 ? 0 : draw(pubsub, 30);
    }
    sim_scenario_phase(scenario, "faults");
    subscribe_everywhere(pubsub);
    for (uint32_t turn = 0; turn < TURNS && !scenario->world.failed; turn++) {
        for (size_t i = 0; i < change_count; i++) {
            if (draw(pubsub, 1000) < permille[i]) {
                changes[i](pubsub);
            }
        }
        plan_restarts(pubsub);
        for (uint32_t i = 0; i < 2; i++) {
            sim_pubsub_publish_any(pubsub);
            sim_pubsub_wait(pubsub, TURN_NS / 2);
        }
    }
    sim_scenario_phase(scenario, "healed");
    heal(pubsub);
    uint32_t first = pubsub->count;
    for (uint32_t i = 0; i < 100; i++) {
        sim_pubsub_publish_any(pubsub);
        sim_pubsub_wait(pubsub, 5 * MS_NS);
    }
    sim_pubsub_wait(pubsub, 2 * SEC_NS);
    sim_pubsub_check_delivered(pubsub, first);
    sim_pubsub_check_services(pubsub, 0);
}

void
sim_churn_run(struct sim_scenario *scenario)
{
    run(sim_pubsub_create(scenario, false));
}

/* With drawn policies on each border, few topics would pass two of them. */
void
sim_transit_run(struct sim_scenario *scenario)
{
    run(sim_pubsub_create_hubs(scenario, scenario->world.seed % 3 != 0));
}
