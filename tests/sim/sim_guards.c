/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_guards.c - the scenario "guards": one workload of sim_workload.h, run with our guards and without any.
 *
 *   1. With the guards, at least 0.99 as many calls succeed as without, apart from the bounded cost of a link's first surge.
 *   2. In overload, at least 0.9 as many succeed as with an oracle.
 *
 * The guards are the admission of functions, the admission of links, and the circuit breakers. Several partners share a link or a
 * standby through a hub; otherwise each has a link of its own to the provider.
 */
#include <math.h>

#include "base/minmax.h"
#include "tests/sim/sim_scenario.h"
#include "tests/sim/sim_workload.h"

#define UNGUARDED_SHARE_MIN 0.99
#define ORACLE_SHARE_MIN    0.9

#define PARTNERS_MAX  3u
#define MISS_PERMILLE 300u

/* The bytes of a call or a reply on the link, beside its payload. */
#define FRAME_OVERHEAD 80u

/* The bytes of a refusal, which crosses the link in place of a result; and the least mean size of a message. */
#define REFUSAL_SIZE  130.0
#define MEAN_SIZE_MIN UINT64_C(3000)

enum {
    FEDERATION_HUB = PARTNERS_MAX,
    FEDERATION_PRIMARY,
    FEDERATION_STANDBY,
};

struct trial {
    struct sim_scenario *scenario;
    const struct workload *workload;
    bool is_guarded;
    struct sim_host *callers[PARTNERS_MAX];
    struct workload_provider primary;
    struct workload_provider standby;
    uint64_t started_at_ns;
};

/* Bytes a second, for the cells whose bottleneck is a link. */
static uint64_t
link_rate(const struct workload *workload)
{
    struct prng prng = { .state = workload->seed + 1 };
    return max_u64(
        UINT64_C(32000) << prng_below(&prng, 3), MEAN_SIZE_MIN * SEC_NS / workload->mean_cost_ns);
}

static void
on_execute(void *owner, const struct sim_request *executed, const struct sim_host *host,
    const struct action *action)
{
    struct trial *trial = owner;
    const struct sim_world *world = &trial->scenario->world;
    struct sim_request *request = &trial->scenario->requests[executed->id];
    uint64_t now_ns = world->now_ns - trial->started_at_ns;
    uint64_t never_ns = trial->workload->duration_ns + 2 * SIM_CALL_TIMEOUT_NS - now_ns;
    uint64_t time_ns =
        action->execution == NULL
            ? never_ns
            : (uint64_t)(action->execution->deadline.ns - sim_world_now(world, host).wall.ns);
    const struct workload_service service = workload_serve(trial->workload,
        host->federation == FEDERATION_PRIMARY ? &trial->primary : &trial->standby, now_ns,
        now_ns + time_ns);
    bool is_hidden = trial->workload->hides_late && service.ends_at_ns > now_ns + time_ns;
    bool is_answered = !is_hidden && (!service.skipped || trial->workload->rejects_expired);
    request->work_ns = is_answered ? min_u64(service.ends_at_ns - now_ns, never_ns) : never_ns;
    request->fails = request->fails || service.skipped;
}

/* `import` holds further keys of the caller's import rule. */
static void
add_link(struct trial *trial, struct sim_host *caller, struct sim_host *callee, const char *import)
{
    static const char exporting[] =
        "export: {rules: [{id: all, match: {function: job.run}, transit: true, action: accept}]}\n";
    char importing[256];
    snprintf(
        importing, sizeof(importing), "import: {rules: [{id: all, %saction: accept}]}\n", import);
    struct link_session_config *ends[] = {
        sim_scenario_link(trial->scenario, caller, callee, importing),
        sim_scenario_link(trial->scenario, callee, caller, exporting),
    };
    for (size_t i = 0; i < COUNT_OF(ends); i++) {
        ends[i]->compressor = NULL;
        ends[i]->admits_all_calls = !trial->is_guarded;
    }
}

/* A federation that serves the function. Returns its bridge. */
static struct sim_host *
add_provider(struct trial *trial, uint32_t federation)
{
    struct sim_host *node = sim_world_add_node(&trial->scenario->world, federation);
    node->is_server = trial->workload->on_server;
    sim_scenario_offer(node, &(struct sim_offer){ .name = "job.run" });
    return sim_world_add_bridge(&trial->scenario->world, federation);
}

static void
set_up(struct trial *trial)
{
    const struct workload *workload = trial->workload;
    struct sim_world *world = &trial->scenario->world;
    bool has_standby = workload->bottleneck == WORKLOAD_STANDBY;
    char limits[64];
    char preferred[128];
    snprintf(limits, sizeof(limits), "limits: {timeout: %llus}, ",
        (unsigned long long)(workload->timeout_ns / SEC_NS));
    snprintf(preferred, sizeof(preferred), "set: {preference: 200}, %s", limits);
    struct sim_host *bridges[PARTNERS_MAX] = { NULL };
    for (uint32_t i = 0; i < workload->partners; i++) {
        trial->callers[i] = sim_world_add_node(world, i);
        bridges[i] = sim_world_add_bridge(world, i);
    }
    struct sim_host *hub = NULL;
    if (workload->partners > 1 && (has_standby || workload_is_link(workload))) {
        sim_world_add_node(world, FEDERATION_HUB);
        hub = sim_world_add_bridge(world, FEDERATION_HUB);
    }
    struct sim_host *primary = add_provider(trial, FEDERATION_PRIMARY);
    for (uint32_t i = 0; i < workload->partners; i++) {
        add_link(trial, bridges[i], hub != NULL ? hub : primary, preferred);
    }
    struct sim_host *last_hop = hub != NULL ? hub : bridges[0];
    if (hub != NULL) {
        add_link(trial, hub, primary, "set: {preference: 200}, ");
    }
    if (has_standby) {
        add_link(
            trial, last_hop, add_provider(trial, FEDERATION_STANDBY), hub != NULL ? "" : limits);
    }
    if (workload_is_link(workload)) {
        world->path.slow_sender =
            workload->bottleneck == WORKLOAD_LINK_RESULTS ? primary : last_hop;
        world->path.slow_rate = link_rate(workload);
    } else {
        trial->scenario->events =
            (struct sim_scenario_events){ .owner = trial, .executes = on_execute };
    }
    for (uint32_t i = 0; i < world->host_count && !trial->is_guarded; i++) {
        world->hosts[i].node_config.member.admits_all_calls = true;
        world->hosts[i].bridge_config.member.admits_all_calls = true;
        world->hosts[i].bridge_config.live.breaker.failures = 0;
    }
    sim_scenario_start(trial->scenario, NULL);
}

static struct sim_request
draw_request(const struct trial *trial, struct prng *prng, uint64_t at_ns)
{
    const struct workload *workload = trial->workload;
    struct sim_request request = {
        .from = trial->callers[prng_below(prng, workload->partners)],
        .function = "job.run",
        .fails = workload->bottleneck == WORKLOAD_STANDBY && prng_chance(prng, MISS_PERMILLE),
        .error_type = "KeyError",
    };
    if (workload_is_link(workload)) {
        uint64_t size = workload_draw_cost(workload, prng, at_ns) * link_rate(workload) / SEC_NS;
        size -= min_u64(size, FRAME_OVERHEAD);
        request.args_size = workload->bottleneck == WORKLOAD_LINK_ARGUMENTS ? size : 0;
        request.result_size = size - request.args_size;
    }
    return request;
}

struct successes {
    double total;
    double in_first_interval; /* of the calls that began within the workload's first interval */
};

static struct successes
run_trial(struct sim_scenario *scenario, const struct workload *workload, bool is_guarded)
{
    struct trial trial = {
        .scenario = scenario,
        .workload = workload,
        .is_guarded = is_guarded,
        .primary = workload_provider_start(workload, workload->workers),
        .standby = workload_provider_start(workload, 1),
    };
    struct prng prng = { .state = workload->seed + 2 };
    set_up(&trial);
    sim_scenario_phase(scenario, is_guarded ? "with guards" : "without guards");
    trial.started_at_ns = scenario->world.now_ns;
    uint32_t first_count = 0;
    for (struct workload_clock clock = workload_clock_start(workload);
         workload_next_call(workload, &clock) && !scenario->world.failed;) {
        sim_world_run(&scenario->world, trial.started_at_ns + clock.at_ns);
        const struct sim_request request = draw_request(&trial, &prng, clock.at_ns);
        sim_scenario_call(scenario, &request);
        first_count = clock.at_ns < workload->interval_ns ? scenario->request_count : first_count;
    }
    sim_scenario_settle(scenario);
    scenario->events = (struct sim_scenario_events){ .owner = NULL };
    struct successes successes = { 0 };
    for (uint32_t i = 0; i < scenario->request_count; i++) {
        successes.total += scenario->requests[i].succeeded;
        successes.in_first_interval += i < first_count && scenario->requests[i].succeeded;
    }
    return successes;
}

/*
 * The most calls that a link's first surge may cost (docs/concepts/wide-area.md#overload). Until a surge ends, it looks like a steady
 * overload, and the scenario "wan" demands refusals once that has kept the queue full for a quarter of the timeout. The bound is what
 * the link could carry in the rest of the surge.
 */
static double
first_surge_cost_max(const struct workload *workload)
{
    if (!workload_is_link(workload) || workload->arrivals != WORKLOAD_SURGES ||
        workload->load_percent <= 100) {
        return 0;
    }
    uint64_t full_ns = workload->timeout_ns * 100 / (workload->load_percent - 100);
    uint64_t steady_ns = min_u64(full_ns + workload->timeout_ns / 4, workload->interval_ns);
    return (double)(workload->interval_ns - steady_ns) / (double)workload->mean_cost_ns;
}

/* The share of the oracle's goodput that the scenario has reached; infinite without an overload. */
static double
share_of_oracle(
    const struct workload *workload, const struct sim_scenario *scenario, double succeeded)
{
    if (!workload_is_overload(workload)) {
        return INFINITY;
    }
    double oracle = (double)workload_oracle(workload, 2 * scenario->world.path.delay_ns);
    if (!workload_is_link(workload)) {
        bool misses = workload->bottleneck == WORKLOAD_STANDBY;
        return succeeded / (misses ? oracle * (1 - MISS_PERMILLE / 1000.0) : oracle);
    }
    double bytes = 0;
    for (uint32_t i = 0; i < scenario->request_count; i++) {
        const struct sim_request *request = &scenario->requests[i];
        bytes += request->succeeded
                     ? (double)(request->args_size + request->result_size + FRAME_OVERHEAD)
                     : 0;
    }
    /* The oracle's refusals would take a part of the link too. */
    double refusals = workload->bottleneck == WORKLOAD_LINK_RESULTS
                          ? scenario->request_count * (1 - 100.0 / workload->load_percent)
                          : 0;
    return bytes / (oracle / 1e9 * (double)link_rate(workload) - refusals * REFUSAL_SIZE);
}

void
sim_guards_run(struct sim_scenario *scenario)
{
    const struct workload workload = workload_from_seed(scenario->world.seed);
    struct sim_scenario *control = sim_scenario_create("guards", workload.seed, false);
    const struct successes unguarded = run_trial(control, &workload, false);
    scenario->world.failed = control->world.failed;
    sim_scenario_free(control);
    const struct successes guarded = run_trial(scenario, &workload, true);
    double excused = fmin(fmax(0, unguarded.in_first_interval - guarded.in_first_interval),
        first_surge_cost_max(&workload));
    double of_oracle = share_of_oracle(&workload, scenario, guarded.total);
    char description[256];
    workload_describe(&workload, description, sizeof(description));
    if (scenario->prints_figures) {
        printf("seed %llu: of unguarded %.3f, of oracle %.3f: %s; %.0f of %u calls succeed, %.0f "
               "are excused\n",
            (unsigned long long)workload.seed, guarded.total / unguarded.total, of_oracle,
            description, guarded.total, scenario->request_count, excused);
    }
    if (guarded.total + excused < UNGUARDED_SHARE_MIN * unguarded.total ||
        of_oracle < ORACLE_SHARE_MIN) {
        sim_scenario_fail(scenario, NULL,
            "%.0f calls succeed; %.0f without guards; %.3f of the oracle (%s)", guarded.total,
            unguarded.total, of_oracle, description);
    }
}
