/* SPDX-License-Identifier: Apache-2.0 */
/* sim_promises.c - see sim_promises.h. Its times are those of the manual, not constants of the engines. */
#include "tests/sim/sim_promises.h"

#include "base/minmax.h"

#define FAILOVER_NS      (2 * SEC_NS)
#define KEEPALIVE_NS     (2 * SEC_NS)
#define STATUS_OLD_NS    (15 * SEC_NS)
#define RESUME_WINDOW_NS (30 * SEC_NS)
#define RESTART_GRACE_NS (10 * SEC_NS)

/* A server chooses a dead bridge until its STATUS is 15 s old, and then has the route in its cache for 30 s. */
#define SERVER_SEES_NS (47 * SEC_NS)

/* No path is slower, in bytes a second. */
#define SLOWEST_RATE 1000000u

enum promise {
    PROMISE_NONE = 0,
    PROMISE_WAY,
    PROMISE_PLANNED,
    PROMISE_REPEAT,
    PROMISE_RESUME,
    PROMISE_HOLD,
    PROMISE_POLICY,
    PROMISE_COUNT,
};

/* One call before the oracle. */
struct trial {
    const struct sim_outages *outages;
    const struct sim_live_call *call;
    const struct sim_request *request;
    uint64_t settle_ns; /* until a change is known on all its ways */
    uint64_t prompt_ns; /* the longest that it takes on a way that works */
    struct sim_way way; /* that it should have taken */
};

static uint64_t
before(uint64_t at, uint64_t duration_ns)
{
    return at - min_u64(at, duration_ns);
}

static bool
is_planned(const struct sim_outage *outage)
{
    return outage->kind == SIM_OUTAGE_TERM || outage->kind == SIM_OUTAGE_INT ||
           outage->kind == SIM_OUTAGE_DRAIN;
}

static bool
is_callers_bridge(const struct trial *trial, const struct sim_outage *outage)
{
    return outage->far == NULL && outage->host->federation == trial->call->journey.from;
}

static bool
has_sibling(const struct trial *trial, const struct sim_outage *outage)
{
    return trial->outages->topology->world->federations[outage->host->federation].bridge_count > 1;
}

static bool
concerns(const struct trial *trial, const struct sim_outage *outage)
{
    uint64_t hosts =
        SIM_BIT(outage->host->index) | (outage->far == NULL ? 0 : SIM_BIT(outage->far->index));
    /* A drain may end the links to several far bridges. */
    hosts = outage->kind == SIM_OUTAGE_DRAIN ? SIM_BIT(outage->host->index) : hosts;
    return outage->kind != SIM_OUTAGE_RELOAD && outage->kind != SIM_OUTAGE_RENEWAL &&
           (trial->call->allowed.hosts & hosts) == hosts;
}

/* What cannot be saved. */

/* A reference server sends calls to a bridge that is gone until its cached route expires, and repeats none. */
static bool
misleads_server(const struct trial *trial, const struct sim_outage *outage)
{
    return trial->request->from->is_server && is_callers_bridge(trial, outage) &&
           !(outage->kind == SIM_OUTAGE_TERM && (has_sibling(trial, outage) || outage->hands_over));
}

static bool
is_silent(const struct sim_outage *outage)
{
    return outage->kind == SIM_OUTAGE_SILENCE || outage->kind == SIM_OUTAGE_ONE_WAY ||
           outage->kind == SIM_OUTAGE_STOP;
}

/* The calls under way in a node or bridge that falls silent are lost, and its cluster may choose it until its STATUS is old. */
static bool
is_silent_member(const struct trial *trial, const struct sim_outage *outage)
{
    return outage->kind == SIM_OUTAGE_STOP &&
           (!outage->host->is_bridge || is_callers_bridge(trial, outage));
}

/* Until when calls may still be sent into the fault. The silence of an idle link shows with the next keepalive. */
static uint64_t
noticed_at(const struct trial *trial, const struct sim_outage *outage)
{
    if (misleads_server(trial, outage)) {
        return outage->at + SERVER_SEES_NS;
    }
    if (is_silent_member(trial, outage)) {
        return min_u64(outage->until, outage->at + STATUS_OLD_NS) + trial->settle_ns;
    }
    return outage->at + trial->settle_ns +
           (is_silent(outage) && outage->meets_idle_link ? KEEPALIVE_NS : 0);
}

/* A link with several addresses ends its session when another far bridge answers first, and with it the wait for its routes. */
static bool
may_change_bridge(const struct trial *trial, const struct sim_outage *outage)
{
    const struct sim_border *borders = trial->outages->topology->borders[outage->host->federation];
    bool may = false;
    for (uint32_t far = 0; far < SIM_TOPOLOGY_FEDERATIONS; far++) {
        may = may || (borders[far].style == SIM_STYLE_ADDRESSES &&
                         (outage->far == NULL || outage->far->federation == far));
    }
    return may;
}

/* Nodes do not wait for a bridge that has left all its offers to siblings, and cannot see its hidden imports. */
static bool
hides_restart(const struct trial *trial, const struct sim_outage *outage)
{
    return trial->call->journey.service == SIM_SERVICE_SHARED && is_callers_bridge(trial, outage) &&
           has_sibling(trial, outage);
}

/* In a ring, a hub that loses its way may try the one through the caller. It withdraws its own, and leaves the open calls behind. */
static bool
may_withdraw(const struct trial *trial, const struct sim_outage *outage)
{
    uint32_t from = trial->call->journey.from;
    return trial->outages->topology->is_ring && outage->host->is_bridge &&
           outage->host->federation != from &&
           (outage->far == NULL || outage->far->federation != from);
}

/* Whether the expected way leads around a hub that holds the call. */
static bool
avoids_holding_hub(const struct trial *trial, const struct sim_outage *outage)
{
    const struct sim_topology *topology = trial->outages->topology;
    const struct sim_host *ends[] = { outage->host,
        outage->far == NULL ? outage->host : outage->far };
    for (uint32_t i = 0; i + 1 < trial->way.count; i++) {
        const struct sim_host *hub = &topology->world->hosts[trial->way.hosts[i]];
        uint32_t next = topology->world->hosts[trial->way.hosts[i + 1]].federation;
        for (uint32_t end = 0;
             end < 2 && hub->federation != trial->call->journey.from && hub->federation != next;
             end++) {
            if (outage->far == NULL && next == ends[end]->federation) {
                return (topology->linked[hub->index] & SIM_BIT(ends[end]->index)) == 0;
            }
            if (hub->federation == ends[end]->federation && next == ends[1 - end]->federation) {
                return hub != ends[end];
            }
        }
    }
    return false;
}

/* How long after the fault calls wait for a way. 0: they fail at once. */
static uint64_t
hold_ns(const struct trial *trial, const struct sim_outage *outage)
{
    if (!outage->host->is_bridge || misleads_server(trial, outage) ||
        hides_restart(trial, outage)) {
        return 0;
    }
    /* Another bridge of a hub need not have the function yet. */
    if (outage->far == NULL && outage->host->federation != trial->call->journey.to &&
        !is_callers_bridge(trial, outage) && may_change_bridge(trial, outage)) {
        return 0;
    }
    /* A server waits only in a connection that is handed over. */
    if (trial->request->from->is_server && is_callers_bridge(trial, outage) &&
        !outage->hands_over) {
        return 0;
    }
    if (is_planned(outage)) {
        return outage->kind == SIM_OUTAGE_TERM ? RESTART_GRACE_NS : 0;
    }
    return is_callers_bridge(trial, outage) ? 0 : RESUME_WINDOW_NS;
}

/* An earlier fault that lasts may hold the call at another hub. A silence suspends a session after three keepalives. */
static bool
avoids_any_holding_hub(const struct trial *trial, const struct sim_outage *last)
{
    uint64_t sent_at = trial->request->sent_at;
    bool avoids = avoids_holding_hub(trial, last);
    for (const struct sim_outage *outage = trial->outages->list; outage < last; outage++) {
        uint64_t held_ns = hold_ns(trial, outage) + (is_silent(outage) ? 3 * KEEPALIVE_NS : 0);
        avoids = avoids || (concerns(trial, outage) && hold_ns(trial, outage) > 0 &&
                               sent_at < min_u64(outage->until, outage->at + held_ns) &&
                               avoids_holding_hub(trial, outage));
    }
    return avoids;
}

/* A bridge cannot see that a sibling has gained a hidden import, so it does not recall a call from a hub for that. */
static bool
stays_at_hub(const struct trial *trial, const struct sim_outage *last)
{
    const struct sim_journey *journey = &trial->call->journey;
    return journey->service == SIM_SERVICE_SHARED &&
           trial->outages->topology->world->federations[journey->from].bridge_count > 1 &&
           avoids_any_holding_hub(trial, last);
}

/* The promises. */

/* The faults that a call open from `begin` to `end` may have met, and the last of them. */
static uint32_t
faults_met(const struct trial *trial, uint64_t begin, uint64_t end, const struct sim_outage **last)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < trial->outages->count; i++) {
        const struct sim_outage *outage = &trial->outages->list[i];
        if (concerns(trial, outage) && outage->at <= end && noticed_at(trial, outage) > begin) {
            *last = outage;
            count++;
        }
    }
    return count;
}

/* A way that was known at `begin`, and worked until `end`. A server remembers "not found" too. */
static bool
has_way(struct trial *trial, uint64_t begin, uint64_t end)
{
    uint64_t known_ns = trial->request->from->is_server ? SERVER_SEES_NS : trial->settle_ns;
    return sim_ways_find(
        trial->outages, &trial->call->journey, before(begin, known_ns), end, &trial->way);
}

/* Whether the broken link, or with `any_way` some way, returns early enough, and before the next fault. */
static bool
returns(struct trial *trial, const struct sim_outage *outage, bool any_way)
{
    const struct sim_outages *outages = trial->outages;
    const struct sim_outage *last;
    uint64_t sent_at = trial->request->sent_at;
    for (uint32_t i = 0; i < outages->epoch_count; i++) {
        uint64_t at = outages->epochs[i].at;
        uint64_t done_at = max_u64(at, sent_at) + trial->settle_ns + trial->prompt_ns;
        if (at > outage->at && at + trial->settle_ns < outage->at + hold_ns(trial, outage) &&
            done_at < sent_at + SIM_CALL_TIMEOUT_NS &&
            faults_met(trial, min_u64(outage->at, sent_at), done_at, &last) == 1 &&
            (any_way ? sim_ways_find(outages, &trial->call->journey, at, done_at, &trial->way)
                     : sim_ways_connected(
                           outages, outage->host->index, outage->far->index, at, done_at))) {
            return true;
        }
    }
    return false;
}

/* Of a failed call that met this one fault. */
static enum promise
promise_during(struct trial *trial, const struct sim_outage *outage)
{
    uint64_t sent_at = trial->request->sent_at;
    if (misleads_server(trial, outage) || is_silent_member(trial, outage)) {
        return PROMISE_NONE;
    }
    if ((is_planned(outage) || (trial->request->idempotent && !may_withdraw(trial, outage))) &&
        has_way(trial, min_u64(sent_at, outage->at), trial->call->answered_at + trial->prompt_ns) &&
        sim_ways_is_announced(trial->outages->topology, &trial->way)) {
        return is_planned(outage) ? PROMISE_PLANNED : PROMISE_REPEAT;
    }
    if (!has_way(trial, min_u64(sent_at, outage->at), outage->at - 1)) {
        return PROMISE_NONE;
    }
    if (outage->kind == SIM_OUTAGE_TERM) {
        return !may_withdraw(trial, outage) && returns(trial, outage, true) ? PROMISE_HOLD
                                                                            : PROMISE_NONE;
    }
    bool resumes =
        outage->kind == SIM_OUTAGE_RESET ||
        (outage->far != NULL && !may_change_bridge(trial, outage) && returns(trial, outage, false));
    return resumes ? PROMISE_RESUME : PROMISE_NONE;
}

/* The promise that the call's end breaks. *blamed is the last fault that concerns it. */
static enum promise
judge(struct trial *trial, const struct sim_outage **blamed)
{
    const struct sim_request *request = trial->request;
    const struct sim_outage *met;
    uint64_t due_at = request->sent_at + trial->prompt_ns;
    uint64_t ended_at = trial->call->answered_at;
    if (request->executions > 0 && (trial->call->allowed.hosts == 0 ||
                                       request->ran_on->federation != trial->call->journey.to)) {
        return PROMISE_POLICY;
    }
    if (request->succeeded && ended_at <= due_at) {
        return PROMISE_NONE;
    }
    (void)faults_met(trial, 0, request->sent_at, blamed);
    if (faults_met(trial, request->sent_at, due_at, &met) == 0 &&
        has_way(trial, request->sent_at, due_at)) {
        return PROMISE_WAY;
    }
    uint32_t count = faults_met(trial, request->sent_at, ended_at, blamed);
    if (request->succeeded || count > 1 || *blamed == NULL) {
        return PROMISE_NONE;
    }
    if (count == 1) {
        return promise_during(trial, *blamed);
    }
    return has_way(trial, (*blamed)->at, (*blamed)->at - 1) && returns(trial, *blamed, true) &&
                   !stays_at_hub(trial, *blamed) && !may_withdraw(trial, *blamed)
               ? PROMISE_HOLD
               : PROMISE_NONE;
}

static void
report(const struct trial *trial, enum promise promise, const struct sim_outage *blamed)
{
    static const char *const names[PROMISE_COUNT] = { "", "way", "planned", "repeat", "resume",
        "hold", "policy" };
    struct sim_world *world = trial->outages->topology->world;
    const struct sim_request *request = trial->request;
    char text[SIM_TEXT_MAX];
    sim_world_fail(world, "promise \"%s\" is broken after %s", names[promise],
        blamed == NULL ? "no fault" : sim_outage_describe(blamed, text));
    fprintf(stderr,
        "  call %u of %s%s from %s at %.3f s, %zu + %zu bytes, work %.3f s, executions %u%s%s\n",
        request->id, request->function, request->options == NULL ? "" : request->options,
        request->from->name, (double)request->sent_at / 1e9, request->args_size,
        request->result_size, (double)request->work_ns / 1e9, request->executions,
        request->executions > 0 ? " on " : "",
        request->executions > 0 ? request->ran_on->name : "");
    fprintf(stderr, "  after %.3f s (prompt: %.3f s): %s\n  expected way:",
        (double)(trial->call->answered_at - request->sent_at) / 1e9, (double)trial->prompt_ns / 1e9,
        request->succeeded ? "the result" : trial->call->error);
    for (uint32_t i = 0; i < trial->way.count; i++) {
        fprintf(stderr, " %s", world->hosts[trial->way.hosts[i]].name);
    }
    fputc('\n', stderr);
}

static void
check_calls(const struct sim_outages *outages, const struct sim_live_call *calls, uint32_t count)
{
    const struct sim_world *world = outages->topology->world;
    uint64_t round_trip_ns = 2 * (world->path.delay_ns + world->faults.delay_max_ns);
    bool reported[SIM_OUTAGES_MAX + 1][PROMISE_COUNT] = { { false } };
    for (const struct sim_live_call *call = calls; call < calls + count; call++) {
        const struct sim_request *request = call->request;
        const struct sim_outage *blamed = NULL;
        uint64_t transfer_ns = (request->args_size + request->result_size) * SEC_NS / SLOWEST_RATE;
        struct trial trial = {
            .outages = outages,
            .call = call,
            .request = request,
            .settle_ns = FAILOVER_NS + 2 * round_trip_ns * call->allowed.hops,
            .prompt_ns =
                request->work_ns + SEC_NS + (3 * round_trip_ns + transfer_ns) * call->allowed.hops,
        };
        enum promise promise = judge(&trial, &blamed);
        bool *known = &reported[blamed == NULL ? SIM_OUTAGES_MAX : blamed - outages->list][promise];
        if (promise != PROMISE_NONE && !*known) {
            *known = true;
            report(&trial, promise, blamed);
        }
    }
}

/* With several addresses, one far bridge is enough, and the dialing end chooses it. */
static bool
lacks_connection(
    const struct sim_outages *outages, const struct sim_epoch *epoch, uint32_t a, uint32_t b)
{
    const struct sim_world *world = outages->topology->world;
    const struct sim_border *border =
        &outages->topology->borders[world->hosts[a].federation][world->hosts[b].federation];
    bool lacks = (epoch->reachable[a] & ~epoch->connected[a] & SIM_BIT(b)) != 0;
    for (uint32_t i = 0; border->style == SIM_STYLE_ADDRESSES && i < world->host_count; i++) {
        bool instead =
            world->hosts[i].federation == world->hosts[b].federation &&
            ((epoch->connected[a] | epoch->draining[a] | epoch->stopping) & SIM_BIT(i)) != 0;
        lacks = lacks && border->dials && !instead;
    }
    return lacks;
}

static void
check_connection(const struct sim_outages *outages, uint32_t a, uint32_t b)
{
    struct sim_world *world = outages->topology->world;
    uint64_t since = UINT64_MAX;
    for (uint32_t i = 0; i < outages->epoch_count; i++) {
        const struct sim_epoch *epoch = &outages->epochs[i];
        uint64_t end = i + 1 < outages->epoch_count ? epoch[1].at : world->now_ns;
        since = lacks_connection(outages, epoch, a, b) ? min_u64(since, epoch->at) : UINT64_MAX;
        if (since < before(end, SIM_RECONNECT_NS)) {
            sim_world_fail(world,
                "promise \"reconnect\" is broken: %s has no connection with %s since %.3f s",
                world->hosts[a].name, world->hosts[b].name, (double)since / 1e9);
            return;
        }
    }
}

static void
check_connections(const struct sim_outages *outages)
{
    uint32_t count = outages->topology->world->host_count;
    for (uint32_t a = 0; a < count; a++) {
        for (uint32_t b = 0; b < count; b++) {
            check_connection(outages, a, b);
        }
    }
}

void
sim_promises_check(
    const struct sim_outages *outages, const struct sim_live_call *calls, uint32_t count)
{
    if (!outages->topology->world->failed) {
        check_calls(outages, calls, count);
        check_connections(outages);
    }
    if (outages->topology->world->failed) {
        sim_topology_print(outages->topology, stderr);
        sim_outages_print(outages, stderr);
    }
}
