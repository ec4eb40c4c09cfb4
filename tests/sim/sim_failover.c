/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_failover.c - the scenario "failover": ordinary calls in both directions while bridges, links and nodes go and return.
 * Each side has one bridge or two, and our nodes or reference-like servers.
 *
 *   1. While a healthy way exists, a call made after the fault was detected succeeds.
 *   2. Planned stops lose nothing.
 *   3. No ordinary call runs twice (sim_scenario.c).
 *
 * The scenario "siblings" has the same worlds, with episodes that need both bridges of a side.
 */
#include "tests/sim/sim_scenario.h"
#include "tests/sim/sim_server_catalog.h"

#define EPISODES      3u
#define WORK_NS       (300 * MS_NS)
#define PROMPT_NS     (WORK_NS + SEC_NS)
#define LEAVE_TIME_NS (35 * SEC_NS)

/* Calls follow each other closely around an event, where the races are. */
#define BUSY_NS       (500 * MS_NS)
#define BUSY_PAUSE_NS (8 * MS_NS)
#define CALM_PAUSE_NS (400 * MS_NS)

/* How long it takes to detect a closed connection, and a silent link. */
#define RESET_SEEN_NS   (200 * MS_NS)
#define SILENCE_SEEN_NS (8 * SEC_NS)
/* A server chooses a dead bridge until its STATUS is 15 s old, and then has the route in its cache. */
#define SERVER_SEES_NS (16 * SEC_NS + SIM_ROUTE_CACHE_NS)

static const char rules[] =
    "export: {rules: [{id: all, match: {function: '*.*'}, action: accept}]}\n"
    "import: {rules: [{id: all, action: accept}]}\n";
static const char *const functions[2] = { "west.work", "east.work" };

struct side {
    struct sim_host *entry;   /* the node with the clients */
    struct sim_host *replica; /* of its function */
    struct sim_host *bridges[2];
    uint64_t excused_until; /* calls that begin earlier may fail */
};

struct failover {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct side sides[2];
    uint32_t bridge_count; /* of a side */
    uint64_t busy_until;
    uint64_t within_ns;
};

static void
call_once(struct failover *failover)
{
    struct sim_world *world = failover->world;
    uint32_t from = sim_scenario_one_in(failover->scenario, 2);
    const struct side *side = &failover->sides[from];
    struct sim_request request = { .from = side->entry, .function = functions[1 - from] };
    request.work_ns = prng_below(&world->prng, WORK_NS);
    request.args_size = sim_scenario_one_in(failover->scenario, 100) ? 100000 : 10;
    request.result_size = sim_scenario_one_in(failover->scenario, 100) ? 100000 : 10;
    request.within_ns = world->now_ns < side->excused_until ? 0 : failover->within_ns;
    sim_scenario_call(failover->scenario, &request);
    sim_scenario_wait(failover->scenario,
        prng_below(
            &world->prng, world->now_ns < failover->busy_until ? BUSY_PAUSE_NS : CALM_PAUSE_NS));
}

/* Keep calling after an event. */
static void
call_for(struct failover *failover, uint64_t duration_ns)
{
    const struct sim_world *world = failover->world;
    uint64_t end = world->now_ns + duration_ns;
    failover->busy_until = world->now_ns + BUSY_NS;
    while (world->now_ns < end && !world->failed) {
        call_once(failover);
    }
}

static void
begin(struct failover *failover, const char *phase)
{
    sim_scenario_phase(failover->scenario, phase);
    call_for(failover, WORK_NS);
}

/* Open calls may fail, and so may those that begin within `duration_ns`. */
static void
excuse(struct failover *failover, uint64_t duration_ns)
{
    struct sim_scenario *scenario = failover->scenario;
    for (uint32_t i = scenario->settled; i < scenario->request_count; i++) {
        scenario->requests[i].within_ns = 0;
    }
    failover->sides[0].excused_until = failover->world->now_ns + duration_ns;
    failover->sides[1].excused_until = failover->world->now_ns + duration_ns;
}

static void
start(struct failover *failover, struct sim_host *host)
{
    if (!failover->world->failed) {
        sim_world_start(failover->world, host);
    }
}

static void
stop(struct failover *failover, struct sim_host *host, uint64_t within_ns)
{
    struct sim_world *world = failover->world;
    uint64_t end = world->now_ns + within_ns;
    failover->busy_until = world->now_ns + 2 * BUSY_NS;
    sim_world_stop(world, host, false);
    while (host->alive && !world->failed) {
        call_once(failover);
        if (host->alive && world->now_ns > end) {
            sim_scenario_fail(failover->scenario, NULL, "%s does not stop", host->name);
        }
    }
}

/* Episodes. */

static void
stop_beside_sibling(struct failover *failover, struct sim_host *host)
{
    bool has_server = failover->sides[host->federation].entry->is_server;
    stop(failover, host, (has_server ? LEAVE_TIME_NS : 0) + 3 * SEC_NS);
    call_for(failover, sim_scenario_draw(failover->scenario, 100, 40000) * MS_NS);
    start(failover, host);
}

static void
stop_bridge(struct failover *failover, struct sim_host *bridge)
{
    begin(failover, "one of two bridges stops");
    stop_beside_sibling(failover, bridge);
}

static void
stop_node(struct failover *failover, struct sim_host *bridge)
{
    begin(failover, "one of two nodes stops");
    stop_beside_sibling(failover, failover->sides[bridge->federation].replica);
}

static void
restart_only_bridge(struct failover *failover, struct sim_host *bridge)
{
    uint64_t absence_ns = prng_below(&failover->world->prng, 3 * SEC_NS);
    bool has_server = failover->sides[bridge->federation].entry->is_server;
    /* Without a handover, a server dials once a second, and does not say when it has stopped calling. */
    bridge->can_hand_over = absence_ns % 3 != 0;
    uint64_t stop_ns = has_server && !bridge->can_hand_over ? BRIDGE_DRAIN_NS + 2 * SEC_NS : SEC_NS;
    /* The old process finishes its calls first. */
    failover->within_ns += stop_ns + absence_ns + CALM_PAUSE_NS;
    begin(failover, "the only bridge restarts");
    stop(failover, bridge, stop_ns);
    call_for(failover, absence_ns);
    start(failover, bridge);
    call_for(failover, 2 * SEC_NS);
    failover->within_ns = PROMPT_NS;
}

static void
command(struct failover *failover, struct sim_host *bridge, uint32_t link, enum link_verb verb)
{
    enum link_verb_result result = bridge_link_command(bridge->bridge, link, verb);
    CHECK(result == LINK_VERB_TAKEN);
    sim_world_wake(failover->world, bridge);
}

static void
command_links(struct failover *failover, struct sim_host *bridge, enum link_verb verb)
{
    for (uint32_t link = 0; link < bridge->bridge_config.link_count; link++) {
        command(failover, bridge, link, verb);
    }
}

static void
drain_link(struct failover *failover, struct sim_host *bridge)
{
    begin(failover, "a link is drained");
    command(failover, bridge, 0, LINK_VERB_DRAIN);
    call_for(failover, sim_scenario_draw(failover->scenario, 2, 40) * SEC_NS);
    command(failover, bridge, 0, LINK_VERB_ENABLE);
}

static void
kill_bridge(struct failover *failover, struct sim_host *bridge)
{
    struct side *side = &failover->sides[bridge->federation];
    begin(failover, "one of two bridges is killed");
    excuse(failover, RESET_SEEN_NS);
    side->excused_until += side->entry->is_server ? SERVER_SEES_NS : 0;
    sim_world_crash(failover->world, bridge);
    call_for(failover, sim_scenario_draw(failover->scenario, 1, 64) * SEC_NS);
    start(failover, bridge);
    side->excused_until = 0;
    if (side->entry->is_server) {
        /* Its cached route may lead to the new process, which holds calls until the far side has dialed it. */
        uint64_t redial_ns = bridge->links[0].session.retry.cap_ns;
        failover->within_ns += redial_ns;
        call_for(failover, redial_ns);
        failover->within_ns = PROMPT_NS;
    }
}

static void
kill_node(struct failover *failover, struct sim_host *bridge)
{
    struct sim_host *node = failover->sides[bridge->federation].replica;
    begin(failover, "one of two nodes is killed");
    excuse(failover, RESET_SEEN_NS);
    sim_world_crash(failover->world, node);
    call_for(failover, sim_scenario_draw(failover->scenario, 1, 16) * SEC_NS);
    start(failover, node);
}

static void
silence_link(struct failover *failover, struct sim_host *bridge)
{
    struct sim_world *world = failover->world;
    uint64_t duration_ns = sim_scenario_draw(failover->scenario, 12, 48) * SEC_NS;
    begin(failover, "a link falls silent");
    excuse(failover, SILENCE_SEEN_NS);
    world->cut_until[bridge->index][bridge->link_host[0]] = world->now_ns + duration_ns;
    world->cut_until[bridge->link_host[0]][bridge->index] = world->now_ns + duration_ns;
    call_for(failover, duration_ns);
}

/* Its sibling has no link meanwhile, so all calls depend on it. */
static void
stall_bridge(struct failover *failover, struct side *side)
{
    struct sim_world *world = failover->world;
    uint32_t slow = sim_scenario_one_in(failover->scenario, 2);
    struct sim_host *other = side->bridges[1 - slow];
    uint64_t stall_ns = sim_scenario_draw(failover->scenario, 200, 9000) * MS_NS;
    begin(failover, "the only bridge with a link is slow");
    command_links(failover, other, LINK_VERB_DRAIN);
    call_for(failover, sim_scenario_draw(failover->scenario, 3000, 4000) * MS_NS);
    /* The partner may give the silent connection up, and pause before it dials again. */
    uint64_t redial_ns = other->links[0].session.retry.cap_ns;
    failover->within_ns += stall_ns + redial_ns;
    call_for(failover, PROMPT_NS);
    side->bridges[slow]->frozen_until = (world->now_ns + stall_ns) | 1;
    /* Half of the stalls begin without open calls, so that only the missing STATUS shows them. */
    if (sim_scenario_one_in(failover->scenario, 2)) {
        sim_scenario_wait(failover->scenario, prng_below(&world->prng, stall_ns));
    }
    call_for(failover, stall_ns + redial_ns);
    command_links(failover, other, LINK_VERB_ENABLE);
    failover->within_ns = PROMPT_NS;
}

/* Each starts again when it has ended. Half of the signals are closer together than a message takes. */
static void
restart_both_bridges(struct failover *failover, struct side *side)
{
    struct sim_world *world = failover->world;
    uint64_t apart_ns =
        sim_scenario_one_in(failover->scenario, 2) ? 0 : prng_below(&world->prng, 2 * SEC_NS);
    uint64_t end = world->now_ns + LEAVE_TIME_NS + 15 * SEC_NS;
    failover->within_ns += side->bridges[0]->links[0].session.retry.cap_ns + BRIDGE_DRAIN_NS;
    begin(failover, "both bridges restart");
    for (uint32_t i = 0; i < 2; i++) {
        side->bridges[i]->can_hand_over = true;
        sim_world_stop(world, side->bridges[i], false);
        call_for(failover, i == 0 ? apart_ns : 0);
    }
    while (world->now_ns < end && !world->failed) {
        call_once(failover);
        for (uint32_t i = 0; i < 2; i++) {
            if (!side->bridges[i]->alive) {
                start(failover, side->bridges[i]);
            }
        }
    }
    failover->within_ns = PROMPT_NS;
}

/* Setup. */

static void
add_side(struct failover *failover, uint32_t index)
{
    struct side *side = &failover->sides[index];
    side->entry = sim_world_add_node(failover->world, index);
    side->entry->is_server = sim_scenario_one_in(failover->scenario, 3);
    side->replica = sim_world_add_node(failover->world, index);
    side->replica->node_config.live.leave_time_ns = LEAVE_TIME_NS;
    sim_scenario_offer(side->entry, &(struct sim_offer){ .name = functions[index] });
    sim_scenario_offer(side->replica, &(struct sim_offer){ .name = functions[index] });
    for (uint32_t i = 0; i < failover->bridge_count; i++) {
        side->bridges[i] = sim_world_add_bridge(failover->world, index);
        side->bridges[i]->bridge_config.live.leave_time_ns = LEAVE_TIME_NS;
    }
}

static void
set_up(struct failover *failover, bool needs_siblings)
{
    struct sim_scenario *scenario = failover->scenario;
    bool mesh = sim_scenario_one_in(scenario, 2);
    failover->bridge_count = sim_scenario_one_in(scenario, 4) && !needs_siblings ? 1 : 2;
    failover->world->path.delay_ns = sim_scenario_draw(scenario, 1, 50) * MS_NS;
    failover->world->faults.delay_max_ns = sim_scenario_draw(scenario, 1, 8) * MS_NS;
    add_side(failover, 0);
    add_side(failover, 1);
    for (uint32_t a = 0; a < failover->bridge_count; a++) {
        for (uint32_t b = 0; b < failover->bridge_count; b++) {
            if (mesh || a == b) {
                sim_scenario_link(
                    scenario, failover->sides[0].bridges[a], failover->sides[1].bridges[b], rules);
                sim_scenario_link(
                    scenario, failover->sides[1].bridges[b], failover->sides[0].bridges[a], rules);
            }
        }
    }
    if (failover->world->trace) {
        printf("%u bridges a side, in %s; servers: %d, %d\n", failover->bridge_count,
            mesh ? "a mesh" : "pairs", failover->sides[0].entry->is_server,
            failover->sides[1].entry->is_server);
    }
    sim_scenario_start(scenario, NULL);
}

void
sim_failover_run(struct sim_scenario *scenario)
{
    static void (*const episodes[])(struct failover *, struct sim_host *) = { stop_bridge,
        stop_bridge, stop_node, drain_link, kill_bridge, kill_node, silence_link };
    struct sim_world *world = &scenario->world;
    struct failover failover = { .scenario = scenario, .world = world, .within_ns = PROMPT_NS };
    set_up(&failover, false);
    for (uint32_t i = 0; i < EPISODES && !world->failed; i++) {
        const struct side *side = &failover.sides[prng_below(&world->prng, 2)];
        struct sim_host *bridge = side->bridges[prng_below(&world->prng, failover.bridge_count)];
        if (failover.bridge_count == 1) {
            restart_only_bridge(&failover, bridge);
        } else {
            episodes[prng_below(&world->prng, COUNT_OF(episodes))](&failover, bridge);
        }
        /* Longer than a dial and the pause before the next: all links are up again. */
        call_for(&failover, 20 * SEC_NS);
        sim_scenario_settle(scenario);
    }
}

void
sim_siblings_run(struct sim_scenario *scenario)
{
    struct sim_world *world = &scenario->world;
    struct failover failover = { .scenario = scenario, .world = world, .within_ns = PROMPT_NS };
    set_up(&failover, true);
    for (uint32_t i = 0; i < EPISODES && !world->failed; i++) {
        struct side *side = &failover.sides[prng_below(&world->prng, 2)];
        (sim_scenario_one_in(scenario, 2) ? stall_bridge : restart_both_bridges)(&failover, side);
        call_for(&failover, 20 * SEC_NS);
        sim_scenario_settle(scenario);
    }
}
