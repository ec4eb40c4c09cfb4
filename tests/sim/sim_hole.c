/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_hole.c - the scenario "hole": the path of a link begins to drop large packets, in one direction or both.
 *
 *   1. A blackout or a frozen bridge before that leads to no smaller segments.
 *   2. The call that meets the hole succeeds within 10 s, and so do the small calls behind it.
 *   3. The link is not ready while it stalls. Afterwards it is, and knows the size that passes.
 */
#include "tests/sim/sim_scenario.h"

#define TURN_NS     (100 * MS_NS)
#define RECOVERY_NS (10 * SEC_NS)

static const char rules[] =
    "export: {rules: [{id: all, match: {function: '*.*'}, action: accept}]}\n"
    "import: {rules: [{id: all, action: accept}]}\n";

/* By the side that serves them. */
static const char *const functions[2] = { "west.work", "east.work" };

/* Side 0 dials. */
struct hole {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_host *nodes[2];
    struct sim_host *bridges[2];
};

static const struct link_session_stats *
session_of(const struct hole *hole, uint32_t side)
{
    return bridge_link_stats(hole->bridges[side]->bridge, 0).session;
}

static void
expect(const struct hole *hole, bool holds, const char *fault)
{
    if (!holds) {
        sim_scenario_fail(hole->scenario, NULL, "%s", fault);
    }
}

static struct sim_request
request_from(const struct hole *hole, uint32_t side)
{
    return (struct sim_request){
        .from = hole->nodes[side], .function = functions[1 - side], .within_ns = RECOVERY_NS
    };
}

static void
set_up(struct hole *hole)
{
    struct sim_scenario *scenario = hole->scenario;
    hole->world->path.rate = sim_scenario_draw(scenario, 1000000, 125000000);
    hole->world->path.delay_ns = sim_scenario_draw(scenario, 1, 75) * MS_NS;
    for (uint32_t side = 0; side < 2; side++) {
        hole->nodes[side] = sim_world_add_node(hole->world, side);
        hole->bridges[side] = sim_world_add_bridge(hole->world, side);
        sim_scenario_offer(hole->nodes[side], &(struct sim_offer){ .name = functions[side] });
    }
    sim_scenario_link(scenario, hole->bridges[0], hole->bridges[1], rules);
    sim_scenario_link(scenario, hole->bridges[1], hole->bridges[0], rules)->address_count = 0;
    sim_scenario_start(scenario, NULL);
}

static void
interrupt(const struct hole *hole)
{
    struct sim_world *world = hole->world;
    uint64_t duration_ns = SEC_NS + prng_below(&world->prng, 8 * SEC_NS);
    uint64_t how = prng_below(&world->prng, 4);
    struct sim_request request = request_from(hole, sim_scenario_one_in(hole->scenario, 2));
    sim_scenario_phase(hole->scenario, how == 0 ? "a frozen bridge" : "blackout");
    hole->bridges[1]->frozen_until = how == 0 ? world->now_ns + duration_ns : 0;
    for (uint32_t side = 0; side < 2; side++) {
        world->cut_until[hole->bridges[side]->index][hole->bridges[1 - side]->index] =
            (how >> side & 1) != 0 ? world->now_ns + duration_ns : 0;
    }
    request.args_size = 3000;
    request.within_ns = SIM_CALL_TIMEOUT_NS;
    sim_scenario_call(hole->scenario, &request);
    sim_scenario_wait(hole->scenario, SIM_CALL_TIMEOUT_NS + prng_below(&world->prng, 2 * SEC_NS));
    expect(hole, session_of(hole, 0)->mss == 0, "an outage was taken for a black hole");
}

static void
drop_large_packets(const struct hole *hole, size_t segment_max)
{
    struct sim_scenario *scenario = hole->scenario;
    uint32_t sender = sim_scenario_one_in(scenario, 2);
    uint32_t caller = sim_scenario_one_in(scenario, 2);
    bool busy = sim_scenario_one_in(scenario, 2);
    bool stalled = false;
    struct sim_request large = request_from(hole, caller);
    *(caller == sender ? &large.args_size : &large.result_size) =
        sim_scenario_draw(scenario, 3000, 100000);
    sim_scenario_phase(scenario, "black hole");
    hole->world->path.segment_max[1 - sender] = segment_max;
    hole->world->path.segment_max[sender] = sim_scenario_one_in(scenario, 2) ? segment_max : 0;
    sim_scenario_call(scenario, &large);
    for (uint64_t at = 0; at < RECOVERY_NS; at += TURN_NS) {
        sim_scenario_wait(scenario, TURN_NS);
        if (busy) {
            struct sim_request small = request_from(hole, sim_scenario_one_in(scenario, 2));
            sim_scenario_call(scenario, &small);
        }
        bool stalls = session_of(hole, 0)->stalls > 0;
        expect(hole, !stalls || !bridge_ready(hole->bridges[0]->bridge), "ready while it stalls");
        stalled = stalled || stalls;
    }
    sim_scenario_settle(scenario);
    expect(hole, stalled && session_of(hole, 0)->flaps >= 2, "the stalls were not counted");
}

void
sim_hole_run(struct sim_scenario *scenario)
{
    struct hole hole = { .scenario = scenario, .world = &scenario->world };
    bool is_narrow = sim_scenario_one_in(scenario, 3);
    set_up(&hole);
    interrupt(&hole);
    drop_large_packets(&hole, is_narrow ? 900 : 1360);
    expect(&hole,
        session_of(&hole, 0)->mss_guessed && session_of(&hole, 0)->mss == (is_narrow ? 536 : 1200),
        "the link does not have the largest size that passes");
    for (uint32_t side = 0; side < 2; side++) {
        expect(&hole, session_of(&hole, side)->sessions == 1, "the session was lost");
        expect(&hole, bridge_ready(hole.bridges[side]->bridge), "a bridge is not ready again");
    }
}
