/* SPDX-License-Identifier: Apache-2.0 */
/* stopping.c - see stopping.h. */
#include "bridge/control/stopping.h"

#include "base/minmax.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/retry.h"
#include "bridge/control/reactions.h"
#include "bridge/siblings/sibling_offers.h"
#include "bridge/topics/topics.h"

/* For the cluster to confirm that it sends no more calls; part of BRIDGE_DRAIN_NS. */
#define CONFIRM_NS SEC_NS
/* For the last publications to be confirmed; part of BRIDGE_DRAIN_NS. */
#define TOPICS_EXIT_NS SEC_NS
/* For the last frames and GOODBYE to leave. */
#define FAREWELL_NS SEC_NS
/* After that, while backlogs are being saved or the exit is postponed. */
#define SAVING_POLL_NS (20 * MS_NS)

static void
enter(struct bridge *bridge, enum stop_phase phase, struct instant until)
{
    bridge->stop.phase = phase;
    bridge->stop.phase_ends = until;
    work_scheduler_request_full_pass(&bridge->scheduler);
    react(bridge, (struct change){ .kind = CHANGE_STOP_PHASE });
}

static void
drain_links(struct bridge *bridge)
{
    bridge->stopping = true;
    enter(bridge, STOP_DRAINING, bridge->stop.calls_end);
    BRIDGE_EACH_SESSION (bridge, session) {
        if (bridge->stop.at_once) {
            table_receiver_clear(bridge, session, PRUNE_OPERATOR);
        }
        link_session_announce_restart(&session->protocol, bridge->stop.grace_ns);
        link_session_drain(&session->protocol, &bridge->actions);
    }
}

/* Since when a sibling has run that is connected and does not stop, even if it is slow. INSTANT_NEVER: there is none. */
static struct instant
running_sibling_since(const struct bridge *bridge)
{
    struct instant since = INSTANT_NEVER;
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        const struct liveness *liveness = &sibling->liveness;
        if (liveness->is_connected && liveness->state != SIBLING_STOPPING &&
            liveness->state != SIBLING_RESTARTING) {
            since = instant_earlier(since, sibling->instance_since);
        }
    }
    return since;
}

static bool
has_running_sibling(const struct bridge *bridge)
{
    return running_sibling_since(bridge).ns != INSTANT_NEVER.ns;
}

/* A sibling that has just started may not get busy topics yet. */
static bool
shares_topics(const struct bridge *bridge)
{
    return topics_has_exports(bridge) && has_running_sibling(bridge);
}

/* Whether MPREG servers would go on sending to this bridge what a sibling could take. */
static bool
is_needed_by_servers(const struct bridge *bridge)
{
    /* A sibling that stops too may have withdrawn in our favour. It serves for leave_time, so the only offers must last as long. */
    bool shares_calls = bridge->siblings.offers > 0 ||
                        (rib_counts(bridge->rib)->offers_made > 0 && has_running_sibling(bridge));
    return (shares_calls || shares_topics(bridge)) && member_has_servers(bridge->member);
}

/* The leave_time of this stop. The default must not prolong a stop that no server needs. */
static uint64_t
find_leave_time_ns(const struct bridge *bridge)
{
    const struct bridge_live_config *live = &bridge->config.live;
    return !live->is_leave_time_default || is_needed_by_servers(bridge) ? live->leave_time_ns : 0;
}

static void
withdraw(struct bridge *bridge)
{
    struct bridge_stop *stop = &bridge->stop;
    react(bridge, (struct change){ .kind = CHANGE_STOP_PLAN });
    bool waits = is_needed_by_servers(bridge);
    uint64_t leave_time_ns = find_leave_time_ns(bridge);
    enter(bridge, STOP_WITHDRAWING, instant_after(bridge->now.mono, waits ? leave_time_ns : 0));
    if (waits && shares_topics(bridge)) {
        stop->phase_ends.ns = max_u64(stop->phase_ends.ns, topics_sibling_ready_at(bridge).ns);
    }
    stop->calls_end = instant_after(
        stop->phase_ends, waits ? BRIDGE_DRAIN_NS : max_u64(leave_time_ns, BRIDGE_DRAIN_NS));
    if (waits) {
        rib_mark_leaving(bridge->rib);
    }
    siblings_review_offers(bridge);
}

void
stopping_begin(struct bridge *bridge, bool for_good)
{
    const struct bridge_config *config = &bridge->config;
    struct bridge_stop *stop = &bridge->stop;
    if (stop->phase > (for_good ? STOP_WITHDRAWING : STOP_NONE)) {
        return;
    }
    LOG_INFO(bridge->log, "bridge.draining", LOG_SPAN("bridge", config->name),
        LOG_U64("calls", call_table_count(&bridge->calls)));
    stop->calls_end = instant_after(bridge->now.mono, BRIDGE_DRAIN_NS);
    stop->grace_ns = for_good ? 0 : config->live.restart_grace_ns;
    react(bridge, (struct change){ .kind = CHANGE_STOP_PLAN });
    stop->at_once = for_good || (stop->grace_ns == 0 && find_leave_time_ns(bridge) == 0 &&
                                    bridge->siblings.offers == 0);
    if (stop->at_once) {
        drain_links(bridge);
        return;
    }
    /* Siblings that stop together must see each other's marks, or each would leave its work to the other. */
    if (stop->grace_ns > 0 && has_running_sibling(bridge)) {
        enter(bridge, STOP_MARKING, instant_after(bridge->now.mono, REACHABILITY_OUTAGE_NS));
        siblings_review_offers(bridge);
    } else {
        withdraw(bridge);
    }
}

/* Whether some link has bytes of calls or tables under way; with `moving`, only links count whose far side answers. */
static bool
has_transfers(const struct bridge *bridge, bool moving)
{
    BRIDGE_EACH_SESSION (bridge, session) {
        if (link_session_is_greeted(&session->protocol) &&
            link_session_has_transfers(&session->protocol) &&
            !(moving && link_calls_is_silent(bridge, session))) {
            return true;
        }
    }
    return false;
}

/*
 * Publications flow while calls keep the links open, but never extend the time for calls. A transfer that moves on a slow path
 * may outlast that time, by the time of one call at most.
 */
static bool
is_drained(struct bridge *bridge)
{
    struct bridge_stop *stop = &bridge->stop;
    bool calls_ended = call_table_count(&bridge->calls) == 0 && !has_transfers(bridge, false) &&
                       (!stop->at_once || member_stop_is_confirmed(bridge->member));
    const struct instant last_second = { stop->phase_ends.ns - TOPICS_EXIT_NS };
    if (calls_ended ||
        (instant_reached(last_second, bridge->now.mono) && !has_transfers(bridge, true))) {
        topics_prepare_exit(bridge, has_running_sibling(bridge));
    } else if (!instant_reached(last_second, bridge->now.mono)) {
        topics_review_by(bridge, last_second);
    }
    if (calls_ended && topics_close_sessions(bridge, has_running_sibling(bridge))) {
        return true;
    }
    if (instant_reached(stop->phase_ends, bridge->now.mono) && has_transfers(bridge, true)) {
        stop->phase_ends = instant_earlier(instant_after(bridge->now.mono, SEC_NS),
            instant_after(stop->calls_end, bridge->config.call_timeout_ns));
    }
    return instant_reached(stop->phase_ends, bridge->now.mono);
}

static void
leave(struct bridge *bridge)
{
    topics_exit(bridge, running_sibling_since(bridge));
    bridge->left = true;
    /* A busy server loses our last removals if we end before it has read them. */
    bool awaits_servers = bridge->stop.grace_ns == 0 && member_has_servers(bridge->member);
    enter(bridge, STOP_LEAVING,
        instant_after(bridge->now.mono, awaits_servers ? BRIDGE_DRAIN_NS : FAREWELL_NS));
    BRIDGE_EACH_SESSION (bridge, session) {
        retry_session_ended(bridge, session);
        link_session_stop(&session->protocol, LINK_ERROR_SHUTDOWN, CONN_CAUSE_SHUTDOWN,
            SPAN("the bridge is shutting down"), &bridge->actions);
    }
    member_leave(bridge->member);
}

static bool
is_gone(const struct bridge *bridge)
{
    bool gone = member_gone(bridge->member);
    BRIDGE_EACH_SESSION (bridge, session) {
        gone = gone && session->protocol.conn.v == 0;
    }
    return gone;
}

/* Whether the cluster has a reason to wait for the next process. */
static bool
expects_calls(const struct bridge *bridge)
{
    const struct rib_counts *counts = rib_counts(bridge->rib);
    /* A server's cached route may lead to an import that a local function hides, or that was withdrawn late. */
    bool has_cached_routes = counts->offers > 0 &&
                             (bridge->siblings.offers == 0 || bridge->stop.has_offered_late) &&
                             member_has_servers(bridge->member);
    /* Until the tables have arrived, the cluster has the offers of the previous process. */
    return counts->offers_made > 0 || has_cached_routes || !bridge->hold.has_tables ||
           items_next_of_node(member_items(bridge->member), bridge->config.member.url, NULL) !=
               NULL;
}

void
bridge_postpone_exit(struct bridge *bridge, struct instant until)
{
    bridge->stop.earliest_exit = until;
}

static void
finish(struct bridge *bridge)
{
    if (!instant_reached(bridge->stop.earliest_exit, bridge->now.mono) || !keep_may_exit(bridge)) {
        bridge->stop.phase_ends = instant_after(bridge->now.mono, SAVING_POLL_NS);
        return;
    }
    enter(bridge, STOP_FINISHED, INSTANT_NEVER);
    actions_add(&bridge->actions, ACTION_FINISHED);
}

void
stopping_step(struct bridge *bridge)
{
    struct bridge_stop *stop = &bridge->stop;
    if (stop->phase == STOP_MARKING && instant_reached(stop->phase_ends, bridge->now.mono)) {
        withdraw(bridge);
        return; /* the next step, which is due at once, hands over topics and records */
    }
    if (stop->phase == STOP_WITHDRAWING && !rib_has_work(bridge->rib)) {
        stop->has_offered_late |= rib_counts(bridge->rib)->offers_made > 0;
    }
    if (stop->phase == STOP_WITHDRAWING &&
        instant_reached(
            rib_has_work(bridge->rib) ? stop->calls_end : stop->phase_ends, bridge->now.mono)) {
        member_announce_stop(bridge->member, expects_calls(bridge) ? stop->grace_ns : 0);
        enter(bridge, STOP_CONFIRMING, instant_after(bridge->now.mono, CONFIRM_NS));
    }
    if (stop->phase == STOP_CONFIRMING &&
        (member_peers_stopped(bridge->member) ||
            instant_reached(stop->phase_ends, bridge->now.mono))) {
        drain_links(bridge);
    }
    /* A call that crosses the close of its connection is lost, while one that is refused goes elsewhere. */
    if (stop->phase == STOP_DRAINING && stop->at_once && !stop->told_cluster) {
        stop->told_cluster = true;
        member_announce_stop(bridge->member, 0);
    }
    if (stop->phase == STOP_DRAINING && is_drained(bridge)) {
        leave(bridge);
    }
    if (stop->phase == STOP_LEAVING &&
        (is_gone(bridge) || instant_reached(stop->phase_ends, bridge->now.mono))) {
        finish(bridge);
    }
}
