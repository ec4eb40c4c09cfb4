/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_servers.c - the scenario "servers": two clusters of reference-like servers (sim_server.h) with a bridge each.
 * Calls across the bridges nest and run side by side, and local calls stay local.
 */
#include "tests/sim/sim_scenario.h"
#include "tests/sim/sim_server_catalog.h"

#define EPISODES  4u
#define PROMPT_NS (250 * MS_NS)
#define DEPTH_MAX 8u

static const char rules[] =
    "export: {rules: [{id: all, match: {function: '*.*'}, action: accept}]}\n"
    "import: {rules: [{id: all, action: accept}]}\n";

/* By the side that has them. */
static const char *const functions[2] = { "west.work", "east.work" };
static const char *const data_sets[2] = { "data-west", "data-east" };
static const char *const data_options[2] = { ",\"locs\":[\"data-west\"]",
    ",\"locs\":[\"data-east\"]" };

static struct sim_request
request_from(struct sim_scenario *scenario, uint32_t side)
{
    struct sim_world *world = &scenario->world;
    const struct sim_federation *federation = &world->federations[side];
    return (struct sim_request){
        .from = &world->hosts[federation->nodes[prng_below(&world->prng, federation->node_count)]],
        .function = functions[1 - side],
        .within_ns = PROMPT_NS,
    };
}

static const struct sim_request *
call_lasting(struct sim_scenario *scenario, uint32_t side, uint64_t work_ns)
{
    struct sim_request request = request_from(scenario, side);
    request.work_ns = work_ns;
    request.within_ns += work_ns;
    return sim_scenario_call(scenario, &request);
}

static void
finish_work(struct sim_scenario *scenario, const struct sim_request *request)
{
    struct sim_world *world = &scenario->world;
    LIST_EACH (struct sim_work, work, &world->works, link) {
        if (sim_scenario_result_in(scenario, span_from(work->result, work->size)) == request) {
            sim_world_schedule(world, &work->due, SIM_DUE_WORK, world->now_ns);
        }
    }
}

/* Each function calls the other side from its own server, and returns when that call is answered. */
static void
nest(struct sim_scenario *scenario, uint32_t side)
{
    const struct sim_request *chain[DEPTH_MAX];
    const struct sim_host *from = request_from(scenario, side).from;
    sim_scenario_phase(scenario, "nested calls");
    for (uint32_t depth = 0; depth < DEPTH_MAX; depth++) {
        const struct sim_request request = {
            .from = from,
            .function = functions[1 - from->federation],
            .work_ns = SIM_CALL_TIMEOUT_NS,
            .within_ns = 2 * PROMPT_NS * (DEPTH_MAX - depth),
        };
        chain[depth] = sim_scenario_call(scenario, &request);
        sim_scenario_wait(scenario, PROMPT_NS);
        from = chain[depth]->ran_on;
        if (from == NULL) {
            sim_scenario_fail(scenario, chain[depth], "the call at depth %u does not start", depth);
            return;
        }
    }
    for (uint32_t depth = DEPTH_MAX; depth-- > 0;) {
        finish_work(scenario, chain[depth]);
        sim_scenario_wait(scenario, PROMPT_NS);
    }
}

static void
call_beside_slow(struct sim_scenario *scenario, uint32_t side)
{
    struct sim_request slow = request_from(scenario, side);
    /* Some outlast their caller, and still occupy their connection. */
    slow.work_ns = sim_scenario_one_in(scenario, 2) ? 25 * SEC_NS : 50 * SEC_NS;
    slow.within_ns = slow.work_ns < SIM_CALL_TIMEOUT_NS ? slow.work_ns + PROMPT_NS : 0;
    sim_scenario_phase(scenario, "beside a slow call");
    sim_scenario_call(scenario, &slow);
    for (uint32_t i = 0; i < 100; i++) {
        call_lasting(scenario, i % 2, 0);
        sim_scenario_wait(scenario, slow.work_ns / 100);
    }
}

static void
call_together(struct sim_scenario *scenario, uint32_t side)
{
    sim_scenario_phase(scenario, "32 callers");
    for (uint32_t i = 0; i < 32; i++) {
        call_lasting(scenario, side, 2 * SEC_NS);
    }
}

static void
fill_pool(struct sim_scenario *scenario, uint32_t side)
{
    sim_scenario_phase(scenario, "more callers than connections");
    for (uint32_t i = 0; i < 400; i++) {
        struct sim_request request = request_from(scenario, side);
        request.work_ns = prng_below(&scenario->world.prng, SEC_NS);
        request.within_ns = 10 * SEC_NS;
        sim_scenario_call(scenario, &request);
    }
}

static void
call_large(struct sim_scenario *scenario, uint32_t side)
{
    struct sim_request request = request_from(scenario, side);
    request.args_size = sim_scenario_draw(scenario, 500000, 2000000);
    request.result_size = sim_scenario_draw(scenario, 500000, 2000000);
    request.within_ns = 2 * SEC_NS;
    sim_scenario_phase(scenario, "messages around 1 MiB");
    sim_scenario_call(scenario, &request);
}

static void
choose_by_resource(struct sim_scenario *scenario, uint32_t side)
{
    const char *const options[] = { NULL, data_options[side], data_options[1 - side] };
    sim_scenario_phase(scenario, "one name on both sides");
    for (size_t i = 0; i < COUNT_OF(options); i++) {
        struct sim_request request = request_from(scenario, side);
        request.function = "shared.model";
        request.options = options[i];
        const struct sim_request *made = sim_scenario_call(scenario, &request);
        sim_scenario_settle(scenario);
        bool local = options[i] != data_options[1 - side];
        if (made->ran_on != NULL && (made->ran_on->federation == side) != local) {
            sim_scenario_fail(scenario, made, "a call runs on %s", made->ran_on->name);
        }
    }
}

static void
rejoin(struct sim_scenario *scenario, uint32_t side)
{
    struct sim_world *world = &scenario->world;
    const struct sim_federation *federation = &world->federations[side];
    struct sim_host *bridge = &world->hosts[federation->bridges[0]];
    struct sim_host *seed = &world->hosts[federation->nodes[0]];
    bool large = sim_scenario_one_in(scenario, 4);
    sim_scenario_phase(scenario, large ? "a bridge joins a large catalog" : "a bridge joins again");
    seed->snapshot_padding = large ? MESSAGE_SIZE_MAX : 0;
    sim_world_crash(world, bridge);
    sim_world_start(world, bridge);
    sim_scenario_wait(scenario, 15 * SEC_NS);
    call_lasting(scenario, 0, 0);
    call_lasting(scenario, 1, 0);
    seed->snapshot_padding = 0;
}

static void
reboot(struct sim_scenario *scenario, uint32_t side)
{
    struct sim_world *world = &scenario->world;
    struct sim_host *server = &world->hosts[world->federations[side].nodes[0]];
    struct sim_request request = request_from(scenario, side);
    request.from = server;
    sim_scenario_phase(scenario, "a server is back after a reboot");
    sim_world_crash(world, server);
    sim_scenario_wait(scenario, sim_scenario_draw(scenario, 50, 200) * SEC_NS);
    sim_world_start(world, server);
    sim_scenario_wait(scenario, 2 * SEC_NS);
    sim_scenario_call(scenario, &request);
    sim_scenario_wait(scenario, SIM_ROUTE_CACHE_NS);
}

void
sim_servers_run(struct sim_scenario *scenario)
{
    static void (*const episodes[])(struct sim_scenario *, uint32_t) = { nest, call_beside_slow,
        call_together, fill_pool, call_large, choose_by_resource, rejoin, reboot };
    struct sim_world *world = &scenario->world;
    struct sim_host *bridges[2];
    for (uint32_t side = 0; side < 2; side++) {
        uint64_t count = 1 + prng_below(&world->prng, 2);
        for (uint64_t i = 0; i < count; i++) {
            struct sim_host *node = sim_world_add_node(world, side);
            node->is_server = i == 0 || sim_scenario_one_in(scenario, 2);
            sim_scenario_offer(node, &(struct sim_offer){ .name = functions[side] });
            sim_scenario_offer(node,
                &(struct sim_offer){ .name = "shared.model", .resources = { data_sets[side] } });
        }
        bridges[side] = sim_world_add_bridge(world, side);
    }
    sim_scenario_link(scenario, bridges[0], bridges[1], rules);
    sim_scenario_link(scenario, bridges[1], bridges[0], rules);
    sim_scenario_start(scenario, NULL);
    for (uint32_t i = 0; i < EPISODES && !world->failed; i++) {
        uint32_t side = sim_scenario_one_in(scenario, 2);
        episodes[prng_below(&world->prng, COUNT_OF(episodes))](scenario, side);
        sim_scenario_settle(scenario);
        sim_scenario_wait(scenario, prng_below(&world->prng, 2 * SIM_ROUTE_CACHE_NS));
    }
}
