/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_wan.c - the scenario "wan": two federations, a slow path, and calls up to the size limit.
 *
 *   1. A path that moves bytes keeps its session and its connection.
 *   2. No call starts after its deadline.
 *   3. After any overload the link recovers.
 *
 * Calls that the path can carry succeed, also across a cut or a renewal, and small calls do not wait for large ones.
 */
#include "base/minmax.h"
#include "tests/sim/sim_scenario.h"

#define EPISODES 3u
#define TURN_NS  (100 * MS_NS)

#define PAYLOAD_MAX (LINK_FRAME_SIZE_MAX - (size_t)128 * 1024)
/* Bounds the CPU time of an episode. */
#define EPISODE_BYTES_MAX UINT64_C(24000000)

/* A payload that is not `compressible` has 6 random bits in each byte, so the link still compresses it to this size. */
#define COMPRESSED_PERCENT 75u

#define BRIEF_TIMEOUT_NS (2 * SEC_NS)
#define RECOVERY_NS      (3 * SEC_NS)
/* Bridges estimate a call's time in transit, and do not count the hops within the clusters. */
#define DEADLINE_TOLERANCE_NS (50 * MS_NS)

static const char rules[] =
    "export: {rules: [{id: all, match: {function: '*.*'}, action: accept}]}\n"
    "import: {rules: [\n"
    "  {id: brief, match: {function: '*.brief'}, limits: {timeout: 2s}, action: accept},\n"
    "  {id: all, action: accept}]}\n";

/* By the side that serves them. */
static const char *const ordinary[2] = { "west.work", "east.work" };
static const char *const brief[2] = { "west.brief", "east.brief" };

struct wan {
    struct sim_scenario *scenario;
    struct sim_world *world;
    struct sim_host *nodes[2];
    struct sim_host *bridges[2];
    bool interrupted;        /* the episode has cut or moved the connection on purpose */
    bool had_surge[2];       /* by the sending side: its last overload was short */
    uint64_t connections[2]; /* before the episode */
};

static uint64_t
wire_time(const struct wan *wan, uint64_t size)
{
    return size * SEC_NS / wan->world->path.rate;
}

/* The time for a small call on a healthy link, whatever else the link carries. */
static uint64_t
prompt_ns(const struct wan *wan)
{
    return 8 * wan->world->path.delay_ns + wire_time(wan, 100000) + 200 * MS_NS;
}

static void
check_deadline(void *owner, const struct sim_request *request, const struct sim_host *host,
    const struct action *action)
{
    const struct wan *wan = owner;
    bool is_brief = span_is(action->function, brief[host->federation]);
    uint64_t deadline = request->sent_at + (is_brief ? BRIEF_TIMEOUT_NS : SIM_CALL_TIMEOUT_NS);
    if (wan->world->now_ns > deadline + DEADLINE_TOLERANCE_NS) {
        sim_scenario_fail(wan->scenario, request, "a call starts %.3f s after its deadline",
            (double)(wan->world->now_ns - deadline) / 1e9);
    }
}

static const struct link_session_stats *
session_of(const struct wan *wan, uint32_t side)
{
    return bridge_link_stats(wan->bridges[side]->bridge, 0).session;
}

static void
check_session(const struct wan *wan)
{
    for (uint32_t side = 0; side < 2; side++) {
        const struct link_session_stats *session = session_of(wan, side);
        bool same_connection = session->flaps + session->resumes == wan->connections[side];
        if (session->sessions != 1 || !(same_connection || wan->interrupted)) {
            sim_scenario_fail(wan->scenario, NULL, "%s lost its %s: %s", wan->bridges[side]->name,
                session->sessions != 1 ? "session" : "connection", session->last_reason);
        }
    }
}

static void
pass(const struct wan *wan, uint64_t duration_ns)
{
    sim_scenario_wait(wan->scenario, duration_ns);
    check_session(wan);
}

static struct sim_request
request_from(const struct wan *wan, uint32_t side)
{
    return (struct sim_request){ .from = wan->nodes[side], .function = ordinary[1 - side] };
}

/* From either side, with `size` bytes in its arguments or in its result. */
static struct sim_request
draw_request(const struct wan *wan, size_t size)
{
    struct sim_request request = request_from(wan, sim_scenario_one_in(wan->scenario, 2));
    request.args_size = sim_scenario_one_in(wan->scenario, 2) ? size : 0;
    request.result_size = size - request.args_size;
    request.compressible = sim_scenario_one_in(wan->scenario, 4);
    return request;
}

static void
maybe_make_brief(const struct wan *wan, struct sim_request *request)
{
    if (sim_scenario_one_in(wan->scenario, 2)) {
        request->function = brief[1 - request->from->federation];
    }
}

static void
call_small(const struct wan *wan, uint64_t duration_ns)
{
    for (uint64_t at = 0; at < duration_ns && !wan->world->failed; at += TURN_NS) {
        struct sim_request request = draw_request(wan, 100);
        request.within_ns = prompt_ns(wan);
        sim_scenario_call(wan->scenario, &request);
        pass(wan, TURN_NS);
    }
}

/* Repeat a call at `percent` of the path's rate. */
static void
apply_load(const struct wan *wan, const struct sim_request *request, uint64_t percent,
    uint64_t duration_ns)
{
    uint64_t size = request->args_size + request->result_size;
    uint64_t pause_ns = wire_time(wan, size) * 100 / percent;
    uint64_t count = min_u64(duration_ns / pause_ns + 1, min_u64(EPISODE_BYTES_MAX / size, 3000));
    if (wan->world->trace) {
        printf("    %llu calls of %s, %zu + %zu bytes, at %llu %% of the rate\n",
            (unsigned long long)count, request->function, request->args_size, request->result_size,
            (unsigned long long)percent);
    }
    for (; count > 0 && !wan->world->failed; count--) {
        sim_scenario_call(wan->scenario, request);
        pass(wan, pause_ns);
    }
}

static void
check_recovery(const struct wan *wan)
{
    pass(wan, RECOVERY_NS);
    for (uint32_t i = 0; i < 4; i++) {
        struct sim_request request = request_from(wan, i % 2);
        request.args_size = i < 2 ? 16000 : 0;
        request.result_size = 16000 - request.args_size;
        request.within_ns = prompt_ns(wan);
        sim_scenario_call(wan->scenario, &request);
    }
    call_small(wan, SEC_NS);
}

/* Episodes. */

static void
transfer_large(struct wan *wan)
{
    uint64_t most = min_u64(PAYLOAD_MAX, wan->world->path.rate * 15);
    uint64_t total = sim_scenario_draw(wan->scenario, most / 9, most);
    uint64_t count = sim_scenario_draw(wan->scenario, 1, 3);
    sim_scenario_phase(wan->scenario, "large calls");
    for (uint64_t i = 0; i < count; i++) {
        struct sim_request request = draw_request(wan, total / count);
        request.within_ns = wire_time(wan, total) * 3 / 2 + 4 * prompt_ns(wan);
        sim_scenario_call(wan->scenario, &request);
    }
    call_small(wan, wire_time(wan, total));
}

static void
transfer_too_large(struct wan *wan)
{
    uint64_t seconds = sim_scenario_draw(wan->scenario, 2, 64);
    struct sim_request request =
        draw_request(wan, min_u64(PAYLOAD_MAX, wan->world->path.rate * seconds));
    maybe_make_brief(wan, &request);
    sim_scenario_phase(wan->scenario, "a call that may not fit its deadline");
    const struct sim_request *made = sim_scenario_call(wan->scenario, &request);
    for (uint64_t at = 0; at < SIM_CALL_TIMEOUT_NS && !made->answered; at += TURN_NS) {
        pass(wan, TURN_NS);
    }
    sim_scenario_phase(wan->scenario, "after a call that may not fit its deadline");
    check_recovery(wan);
}

/* From the start of a steady load until its backlog reaches the calls' timeout, which starts an overload. */
static uint64_t
queue_full_ns(uint64_t percent, uint64_t timeout_ns)
{
    return timeout_ns * 100 / (percent * COMPRESSED_PERCENT / 100 - 100);
}

static void
overload(struct wan *wan)
{
    struct sim_request request = draw_request(wan, sim_scenario_draw(wan->scenario, 2000, 64000));
    uint64_t percent = sim_scenario_draw(wan->scenario, 150, 600);
    uint64_t begin_ns = wan->world->now_ns;
    maybe_make_brief(wan, &request);
    sim_scenario_phase(wan->scenario, "overload");
    apply_load(wan, &request, percent, sim_scenario_draw(wan->scenario, 6, 96) * SEC_NS);
    uint64_t time_ns = request.function == brief[1 - request.from->federation]
                           ? BRIEF_TIMEOUT_NS
                           : SIM_CALL_TIMEOUT_NS;
    uint64_t lasted_ns = wan->world->now_ns - begin_ns;
    /*
     * By docs/internals/routing.md#breakers-and-admission, a full queue counts as a surge for a
     * while, and is then worked off.
     */
    bool *had_surge = &wan->had_surge[request.from->federation ^ (request.result_size > 0)];
    uint64_t full_ns = queue_full_ns(percent, time_ns);
    uint64_t cleared_ns = full_ns + (*had_surge ? time_ns * 3 / 2 : time_ns / 4) + time_ns;
    uint64_t backlog_ns = min_u64(lasted_ns * (percent - 100) / 100, time_ns);
    pass(wan, min_u64(cleared_ns - min_u64(lasted_ns, cleared_ns), backlog_ns));
    if (lasted_ns > full_ns * 3 / 4 && !request.compressible) {
        *had_surge = lasted_ns < full_ns + 2 * time_ns;
    }
    /* RECOVERY_NS holds for twice the capacity. The calls accepted before an overload shows are in proportion to its excess. */
    pass(wan, percent > 200 ? RECOVERY_NS * (percent - 200) / 100 : 0);
    sim_scenario_phase(wan->scenario, "after overload");
    check_recovery(wan);
}

/* Calls that take one and a half to three times the path's rate, and that all fit their time. */
static void
batch(struct wan *wan)
{
    struct sim_request request = draw_request(wan, sim_scenario_draw(wan->scenario, 20000, 200000));
    uint64_t percent = sim_scenario_draw(wan->scenario, 150, 300);
    request.within_ns = SIM_CALL_TIMEOUT_NS;
    sim_scenario_phase(wan->scenario, "a batch");
    apply_load(wan, &request, percent, 6 * SEC_NS);
}

/* After its first few calls of a size, an idle link takes no longer than the path, whatever the pauses. */
static void
call_alone(struct wan *wan)
{
    uint64_t size = sim_scenario_draw(wan->scenario, 1000, min_u64(wan->world->path.rate, 2000000));
    struct sim_request request = draw_request(wan, size);
    sim_scenario_phase(wan->scenario, "lone calls");
    for (uint32_t i = 0; i < 12; i++) {
        uint64_t limit_ns = 2 * wan->world->path.delay_ns + wire_time(wan, size);
        request.within_ns = i < 9 ? SIM_CALL_TIMEOUT_NS : limit_ns * 5 / 4 + 15 * MS_NS;
        sim_scenario_call(wan->scenario, &request);
        sim_scenario_settle(wan->scenario);
        pass(wan, i < 9 ? 0 : sim_scenario_draw(wan->scenario, 1, 20) * SEC_NS);
    }
}

/* On a busy link, a function has results that cannot arrive in time, and then tiny ones. */
static void
vary_results(struct wan *wan)
{
    struct sim_request request = request_from(wan, sim_scenario_one_in(wan->scenario, 2));
    struct sim_request filler = request;
    filler.result_size = min_u64(wan->world->path.rate * 8, PAYLOAD_MAX);
    request.function = brief[1 - request.from->federation];
    request.result_size = min_u64(wan->world->path.rate * 4, PAYLOAD_MAX);
    sim_scenario_phase(wan->scenario, "results that vary in size");
    sim_scenario_call(wan->scenario, &filler);
    sim_scenario_call(wan->scenario, &request);
    sim_scenario_call(wan->scenario, &request);
    pass(wan, 3 * SEC_NS);
    request.result_size = 100;
    for (uint64_t at = 0; at < 5 * SEC_NS; at += TURN_NS) {
        request.within_ns = at < 2 * SEC_NS ? 0 : prompt_ns(wan);
        sim_scenario_call(wan->scenario, &request);
        pass(wan, TURN_NS);
    }
}

/* Uploads fill a direction that is 20 to 80 times slower. Downloads need half of theirs, and all succeed. */
static void
fill_uplink(struct wan *wan)
{
    struct sim_path *path = &wan->world->path;
    struct sim_request upload = request_from(wan, 0);
    struct sim_request download = request_from(wan, 0);
    path->slow_sender = wan->bridges[0];
    path->slow_rate = max_u64(path->rate / sim_scenario_draw(wan->scenario, 20, 80), 20000);
    upload.args_size = min_u64(path->slow_rate * 20, PAYLOAD_MAX);
    download.result_size = min_u64(path->rate / 8, 300000);
    download.within_ns = SIM_CALL_TIMEOUT_NS;
    /* The window that the link has learned takes seconds to pass the slow direction, which may end the connection. */
    wan->interrupted = true;
    sim_scenario_phase(wan->scenario, "a full uplink");
    sim_scenario_call(wan->scenario, &upload);
    pass(wan, SEC_NS);
    apply_load(wan, &download, 50, 15 * SEC_NS);
    sim_scenario_settle(wan->scenario);
    path->slow_sender = NULL;
}

static void
black_out(const struct wan *wan, uint64_t duration_ns)
{
    uint64_t directions = 1 + prng_below(&wan->world->prng, 3);
    for (uint32_t side = 0; side < 2; side++) {
        if ((directions >> side & 1) != 0) {
            wan->world->cut_until[wan->bridges[side]->index][wan->bridges[1 - side]->index] =
                wan->world->now_ns + duration_ns;
        }
    }
}

static void
reset_links(struct sim_world *world)
{
    LIST_EACH (struct sim_stream, stream, &world->streams, link) {
        if (stream->port == PORT_LINK) {
            sim_world_reset(world, stream);
        }
    }
}

static void
interrupt(struct wan *wan)
{
    static const char *const phases[] = { "blackout", "reset", "renewal" };
    uint64_t how = prng_below(&wan->world->prng, COUNT_OF(phases));
    uint64_t duration_ns = how == 0 ? SEC_NS + prng_below(&wan->world->prng, 7 * SEC_NS) : SEC_NS;
    struct sim_request steady = draw_request(wan, sim_scenario_draw(wan->scenario, 2000, 32000));
    struct sim_request large = draw_request(wan, min_u64(wan->world->path.rate, 4000000));
    struct sim_host *bridge = wan->bridges[prng_below(&wan->world->prng, 2)];
    steady.within_ns = SIM_CALL_TIMEOUT_NS;
    large.within_ns = SIM_CALL_TIMEOUT_NS;
    sim_scenario_phase(wan->scenario, phases[how]);
    sim_scenario_call(wan->scenario, &large);
    apply_load(wan, &steady, 30, prng_below(&wan->world->prng, SEC_NS));
    wan->interrupted = true;
    if (how == 0) {
        black_out(wan, duration_ns);
    } else if (how == 1) {
        reset_links(wan->world);
    } else {
        sim_world_move_links(wan->world, bridge);
    }
    /* This call expires during a long blackout, wherever it waits. */
    sim_scenario_call(
        wan->scenario, &(struct sim_request){ .from = wan->nodes[0], .function = brief[1] });
    apply_load(wan, &steady, 30, duration_ns + SEC_NS);
    pass(wan, 20 * SEC_NS);
}

static void
set_up(struct wan *wan)
{
    struct sim_scenario *scenario = wan->scenario;
    struct sim_path *path = &wan->world->path;
    path->rate =
        sim_scenario_draw(scenario, 100000, 12500000) * (wan->world->seed % 8 == 5 ? 10 : 1);
    path->delay_ns = sim_scenario_draw(scenario, 10, 150) * MS_NS;
    path->buffer_size = sim_scenario_draw(scenario, 16000, 4000000);
    for (uint32_t side = 0; side < 2; side++) {
        wan->nodes[side] = sim_world_add_node(wan->world, side);
        wan->bridges[side] = sim_world_add_bridge(wan->world, side);
        sim_scenario_offer(wan->nodes[side], &(struct sim_offer){ .name = ordinary[side] });
        sim_scenario_offer(wan->nodes[side], &(struct sim_offer){ .name = brief[side] });
    }
    for (uint32_t side = 0; side < 2; side++) {
        sim_scenario_link(scenario, wan->bridges[side], wan->bridges[1 - side], rules);
    }
    scenario->events = (struct sim_scenario_events){ .owner = wan, .executes = check_deadline };
    sim_scenario_start(scenario, NULL);
}

void
sim_wan_run(struct sim_scenario *scenario)
{
    static void (*const episodes[])(
        struct wan *) = { transfer_large, transfer_too_large, overload, interrupt };
    static void (*const further[])(struct wan *) = { batch, call_alone, vary_results, fill_uplink };
    struct wan wan = { .scenario = scenario, .world = &scenario->world };
    set_up(&wan);
    for (uint32_t i = 0; i <= EPISODES && !wan.world->failed; i++) {
        wan.interrupted = false;
        for (uint32_t side = 0; side < 2; side++) {
            wan.connections[side] = session_of(&wan, side)->flaps + session_of(&wan, side)->resumes;
        }
        if (i == EPISODES) {
            further[prng_below(&wan.world->prng, COUNT_OF(further))](&wan);
        } else {
            episodes[prng_below(&wan.world->prng, COUNT_OF(episodes))](&wan);
        }
        sim_scenario_settle(scenario);
        pass(&wan, sim_scenario_draw(scenario, 1, 16) * SEC_NS);
    }
    scenario->events = (struct sim_scenario_events){ .owner = NULL };
}
