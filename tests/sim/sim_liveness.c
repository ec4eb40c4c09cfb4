/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_liveness.c - the scenario "liveness": calls in a generated world (sim_topology.h), with faults that stay
 * (sim_outages.h). Every call must succeed that the oracle can save (sim_promises.h).
 *
 * Most calls and faults concern one pair of federations, so that they meet.
 */
#include <stdlib.h>

#include "base/minmax.h"
#include "tests/sim/sim_promises.h"

#define CALLS_MAX 32768u

/* Calls follow each other closely around a fault, where the races are. */
#define BUSY_NS       (400 * MS_NS)
#define BUSY_PAUSE_NS (20 * MS_NS)
#define BURST_NS      (80 * MS_NS)
#define BURST_CALLS   20u
#define OBSERVE_NS    (20 * MS_NS)

#define WORK_NS      (200 * MS_NS)
#define LONG_WORK_NS (3 * SEC_NS)
#define LARGE_SIZE   400000u

struct liveness {
    struct sim_scenario *scenario;
    struct sim_topology topology;
    struct sim_outages outages;
    struct prng call_prng;
    uint64_t calm_pause_ns;
    struct sim_journey focus;
    struct sim_allowed allowed[SIM_TOPOLOGY_FEDERATIONS][SIM_TOPOLOGY_FEDERATIONS]
                              [SIM_SERVICE_COUNT];
    char resource_options[SIM_TOPOLOGY_FEDERATIONS][SIM_TEXT_MAX];
    char target_options[SIM_TOPOLOGY_FEDERATIONS][SIM_TEXT_MAX];
    struct sim_live_call calls[CALLS_MAX]; /* by the request's id */
};

/* Calls. */

static struct sim_journey
draw_journey(struct prng *prng, uint32_t federation_count)
{
    uint32_t from = (uint32_t)prng_below(prng, federation_count);
    uint32_t to = (from + 1 + (uint32_t)prng_below(prng, federation_count - 1)) % federation_count;
    return (struct sim_journey){ .from = from, .to = to };
}

static void
call_once(struct liveness *liveness, bool in_burst)
{
    const struct sim_world *world = &liveness->scenario->world;
    struct prng *prng = &liveness->call_prng;
    struct sim_journey journey =
        prng_chance(prng, 600) ? liveness->focus : draw_journey(prng, world->federation_count);
    const struct sim_host *from = &world->hosts[world->federations[journey.from].nodes[0]];
    /* A server does not find imports by target_cluster. */
    journey.service = (enum sim_service)prng_below(
        prng, from->is_server ? SIM_SERVICE_SHARED : SIM_SERVICE_COUNT);
    journey.service = in_burst && prng_chance(prng, 300) ? SIM_SERVICE_READ : journey.service;
    struct sim_request request = {
        .from = from,
        .function = liveness->topology.names[journey.to][journey.service],
        .idempotent = journey.service == SIM_SERVICE_READ,
    };
    if (journey.service == SIM_SERVICE_MODEL) {
        request.options = liveness->resource_options[journey.to];
    } else if (journey.service == SIM_SERVICE_SHARED ||
               (!from->is_server && prng_chance(prng, 250))) {
        request.options = liveness->target_options[journey.to];
    }
    request.work_ns =
        prng_below(prng, prng_chance(prng, in_burst ? 700 : 100) ? LONG_WORK_NS : WORK_NS);
    request.args_size = prng_chance(prng, 8) ? prng_below(prng, LARGE_SIZE) : 10;
    request.result_size = prng_chance(prng, 8) ? prng_below(prng, LARGE_SIZE) : 10;
    request.compressible = prng_chance(prng, 500);
    const struct sim_request *made = sim_scenario_call(liveness->scenario, &request);
    CHECK(made->id < CALLS_MAX);
    liveness->calls[made->id] = (struct sim_live_call){
        .request = made,
        .journey = journey,
        .allowed = liveness->allowed[journey.from][journey.to][journey.service],
    };
}

static void
on_answered(void *owner, const struct sim_request *request, struct span bytes)
{
    struct liveness *liveness = owner;
    struct sim_live_call *call = &liveness->calls[request->id];
    call->answered_at = liveness->scenario->world.now_ns;
    if (!request->succeeded) {
        snprintf(call->error, sizeof(call->error), "%.*s", SPAN_ARGS(bytes));
    }
}

static void
on_sent(void *owner, struct sim_stream *stream, uint32_t to, struct span bytes)
{
    struct liveness *liveness = owner;
    if (stream->port == PORT_LINK && link_frame_type_of(bytes.data) == LINK_FRAME_CALL) {
        liveness->outages.called_at[stream->ends[1 - to].host][stream->ends[to].host] =
            liveness->scenario->world.now_ns;
    }
}

static void
observe_for(struct liveness *liveness, uint64_t duration_ns)
{
    for (uint64_t left_ns = duration_ns; left_ns > 0; left_ns -= min_u64(left_ns, OBSERVE_NS)) {
        sim_scenario_wait(liveness->scenario, min_u64(left_ns, OBSERVE_NS));
        sim_outages_observe(&liveness->outages);
    }
}

/* From one fault to the next. */
static void
call_for(struct liveness *liveness, uint64_t duration_ns)
{
    const struct sim_world *world = &liveness->scenario->world;
    uint64_t begin = world->now_ns;
    uint64_t end = begin + duration_ns;
    while (world->now_ns < end && !world->failed) {
        bool busy = world->now_ns < begin + BUSY_NS || world->now_ns + BUSY_NS > end;
        call_once(liveness, false);
        uint64_t pause_ns =
            1 + prng_below(&liveness->call_prng, busy ? BUSY_PAUSE_NS : liveness->calm_pause_ns);
        observe_for(liveness, min_u64(pause_ns, end - world->now_ns));
    }
}

/* Faults. */

static struct sim_host *
draw_host(struct sim_topology *topology, uint64_t hosts)
{
    for (uint32_t skipped = sim_topology_draw(topology, (uint64_t)__builtin_popcountll(hosts));
         skipped > 0; skipped--) {
        hosts &= hosts - 1;
    }
    return &topology->world->hosts[__builtin_ctzll(hosts)];
}

/* From 50 ms to 25 s; short times are as likely as long ones. */
static uint64_t
draw_duration(struct sim_topology *topology)
{
    uint64_t least_ms = UINT64_C(50) << sim_topology_draw(topology, 9);
    return (least_ms + sim_topology_draw(topology, least_ms)) * MS_NS;
}

static struct sim_outage
draw_outage(struct liveness *liveness)
{
    struct sim_topology *topology = &liveness->topology;
    const struct sim_world *world = topology->world;
    struct sim_outage outage = { .at = world->now_ns + BURST_NS,
        .until = world->now_ns + BURST_NS };
    outage.kind = (enum sim_outage_kind)sim_topology_draw(topology, SIM_OUTAGE_KIND_COUNT);
    uint64_t focused = liveness->allowed[liveness->focus.from][liveness->focus.to][0].hosts;
    uint64_t among = focused != 0 && sim_topology_draw(topology, 4) != 0 ? focused : UINT64_MAX;
    uint64_t bridges = 0;
    uint64_t providers = 0;
    for (uint32_t i = 0; i < world->host_count; i++) {
        bridges |= world->hosts[i].is_bridge ? SIM_BIT(i) : 0;
        providers |= world->hosts[i].node_config.function_count > 0 ? SIM_BIT(i) : 0;
    }
    bool of_node = outage.kind > SIM_OUTAGE_RENEWAL && sim_topology_draw(topology, 5) == 0;
    outage.host = draw_host(topology, among & (of_node ? providers : bridges));
    if (outage.host->is_server && outage.kind != SIM_OUTAGE_STOP) {
        outage.kind = SIM_OUTAGE_KILL;
    }
    if (outage.kind < SIM_OUTAGE_RENEWAL) {
        uint64_t linked = topology->linked[outage.host->index];
        outage.far = draw_host(topology, (linked & among) != 0 ? linked & among : linked);
    }
    if (outage.kind != SIM_OUTAGE_RESET && outage.kind != SIM_OUTAGE_RELOAD &&
        outage.kind != SIM_OUTAGE_RENEWAL) {
        outage.until = sim_topology_draw(topology, 5) < 2 ? SIM_OUTAGE_STAYS
                                                          : outage.at + draw_duration(topology);
    }
    return outage;
}

/* Long calls for the fault to catch on the wire. A path may lose packets for a moment before its connections break. */
static void
burst_before(struct liveness *liveness, const struct sim_outage *outage)
{
    struct sim_world *world = liveness->topology.world;
    if (outage->kind <= SIM_OUTAGE_CUT && sim_topology_draw(&liveness->topology, 3) != 0) {
        uint64_t *there = &world->cut_until[outage->host->index][outage->far->index];
        uint64_t *back = &world->cut_until[outage->far->index][outage->host->index];
        *there = max_u64(*there, outage->at + MS_NS);
        *back = max_u64(*back, outage->at + MS_NS);
    }
    for (uint32_t i = 0; i < BURST_CALLS; i++) {
        call_once(liveness, true);
        sim_scenario_wait(liveness->scenario, BURST_NS / BURST_CALLS);
    }
}

static void
break_something(struct liveness *liveness)
{
    struct sim_topology *topology = &liveness->topology;
    const struct sim_outage outage = draw_outage(liveness);
    burst_before(liveness, &outage);
    sim_outages_begin(&liveness->outages, &outage);
    /* New keys take effect with the next connection, which a renewal at either end asks for. */
    if (outage.kind == SIM_OUTAGE_RELOAD && sim_topology_draw(topology, 2) == 0) {
        call_for(liveness, draw_duration(topology) / 8);
        struct sim_outage renewal = { .kind = SIM_OUTAGE_RENEWAL, .at = topology->world->now_ns };
        renewal.host = sim_topology_draw(topology, 2) == 0 ? outage.host : outage.far;
        sim_outages_begin(&liveness->outages, &renewal);
    }
    bool soon = sim_topology_draw(topology, 6) == 0;
    call_for(liveness, draw_duration(topology) + (soon ? 0 : 6 * SEC_NS));
}

/* Setup. */

static void
find_ways(struct liveness *liveness)
{
    uint32_t count = liveness->scenario->world.federation_count;
    for (uint32_t to = 0; to < count; to++) {
        const char *name = sim_federation_names[to];
        snprintf(liveness->resource_options[to], SIM_TEXT_MAX, ",\"locs\":[\"%s\"]", name);
        snprintf(liveness->target_options[to], SIM_TEXT_MAX, ",\"target_cluster\":\"%s\"", name);
        for (uint32_t from = 0; from < count; from++) {
            for (uint32_t service = 0; from != to && service < SIM_SERVICE_COUNT; service++) {
                const struct sim_journey journey = { from, to, (enum sim_service)service };
                liveness->allowed[from][to][service] =
                    sim_ways_allowed(&liveness->topology, &journey);
            }
        }
    }
    /* The longest of three. */
    for (uint32_t i = 0, hops = 0; i < 3; i++) {
        struct sim_journey journey = draw_journey(&liveness->topology.prng, count);
        if (liveness->allowed[journey.from][journey.to][0].hops >= hops) {
            hops = liveness->allowed[journey.from][journey.to][0].hops;
            liveness->focus = journey;
        }
    }
}

void
sim_liveness_run(struct sim_scenario *scenario)
{
    struct liveness *liveness = calloc(1, sizeof(*liveness));
    CHECK(liveness != NULL);
    struct sim_topology *topology = &liveness->topology;
    liveness->scenario = scenario;
    liveness->outages.topology = topology;
    scenario->events =
        (struct sim_scenario_events){ .owner = liveness, .sent = on_sent, .answered = on_answered };
    sim_topology_generate(topology, scenario, SIM_TOPOLOGY_FEDERATIONS);
    liveness->call_prng.state = prng_next(&topology->prng);
    liveness->calm_pause_ns = (100 * MS_NS) << sim_topology_draw(topology, 4);
    find_ways(liveness);
    if (scenario->world.trace) {
        sim_topology_print(topology, stdout);
    }
    sim_scenario_start(scenario, NULL);
    sim_scenario_phase(scenario, "calls");
    sim_outages_observe(&liveness->outages);
    call_for(liveness, 3 * SEC_NS);
    for (uint32_t left = 2 + sim_topology_draw(topology, 5); left > 0 && !scenario->world.failed;
         left--) {
        break_something(liveness);
    }
    call_for(liveness, 5 * SEC_NS);
    observe_for(liveness, SIM_RECONNECT_NS + SEC_NS);
    sim_scenario_settle(scenario);
    sim_promises_check(&liveness->outages, liveness->calls, scenario->request_count);
    free(liveness);
}
