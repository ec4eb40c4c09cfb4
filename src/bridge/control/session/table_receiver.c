/* SPDX-License-Identifier: Apache-2.0 */
/* table_receiver.c - see table_receiver.h. */
#include "bridge/control/session/table_receiver.h"

#include "base/minmax.h"
#include "bridge/cache/cache.h"
#include "bridge/cache/purges.h"
#include "bridge/state/bridge_state.h"

/* A bridge notices a silent provider sooner. A larger age would let a partner rewrite our record. */
#define LOSS_AGE_MAX_MS 300000u

static uint32_t
bound_age_ms(uint32_t age_ms)
{
    return age_ms < LOSS_AGE_MAX_MS ? age_ms : LOSS_AGE_MAX_MS;
}

#define REFRESH_PAUSE_NS     (10 * SEC_NS)
#define REFRESH_PAUSE_MAX_NS (300 * SEC_NS)

void
table_receiver_init(struct table_receiver *receiver)
{
    *receiver =
        (struct table_receiver){ .stale_until = INSTANT_NEVER, .diverged_since = INSTANT_NEVER };
}

void
table_receiver_announce(
    struct bridge *bridge, struct session *session, const struct link_announce *announce)
{
    for (uint32_t i = 0; i < announce->route_count; i++) {
        rib_prefetch(bridge->rib, session->id, announce->routes[i].route_id);
    }
    for (uint32_t i = 0; i < announce->route_count; i++) {
        const struct link_route *route = &announce->routes[i];
        const struct rib_import *import = rib_learn(bridge->rib, session->id, route);
        if (route->advertisement.unreachable) {
            reachability_note_lost_route(
                bridge, session, bound_age_ms(announce->age_ms) * MS_NS, announce->lacks_providers);
        }
        const char *verdict = import == NULL ? "limit_exceeded"
                              : import->state == RIB_IMPORT_CANDIDATE
                                  ? "accepted"
                                  : prune_reason_name(import->reason);
        LOG_DEBUG(bridge->log, "import.heard",
            LOG_SPAN("function", route->advertisement.identity.name),
            LOG_SPAN("link", session_name(session)), LOG_TEXT("verdict", verdict),
            LOG_SPAN("rule", import == NULL ? SPAN_NONE : rib_import_rule_id(bridge->rib, import)));
    }
    session->counters.heard_announced += announce->route_count;
}

void
table_receiver_withdraw(
    struct bridge *bridge, struct session *session, const struct link_withdraw *withdraw)
{
    rib_set_loss(bridge->rib, (struct rib_loss){ withdraw->cause, bound_age_ms(withdraw->age_ms) });
    for (uint32_t i = 0; i < withdraw->route_count; i++) {
        rib_unlearn(bridge->rib, session->id, withdraw->route_ids[i], PRUNE_WITHDRAWN);
    }
    rib_set_loss(bridge->rib, (struct rib_loss){ .age_ms = 0 });
    session->counters.heard_withdrawn += withdraw->route_count;
}

/* Fresh and stale. */

static void
start_stale_timer(struct bridge *bridge, struct session *session, struct instant since)
{
    bool any = rib_stale_count(bridge->rib, session->id) > 0;
    if (!any) {
        session->receiver.stale_until = INSTANT_NEVER;
    } else if (session->receiver.stale_until.ns == INSTANT_NEVER.ns) {
        session->receiver.stale_until = instant_after(since, bridge->config.live.stale_time_ns);
    }
}

/* Ends after which nobody is expected to come back with the same table. */
static bool
is_for_good(enum link_error_code error)
{
    return error == LINK_ERROR_NOT_WANTED || error == LINK_ERROR_LIMIT ||
           error == LINK_ERROR_DISABLED || error == LINK_ERROR_IDENTITY;
}

/* The RIB removes imports bit by bit, but their stored answers end at once. */
static void
drop_all(struct bridge *bridge, struct session *session, enum prune_reason reason)
{
    if (rib_import_count(bridge->rib, session->id) > 0) {
        purges_end_link(bridge, session->link);
    }
    rib_unlearn_all(bridge->rib, session->id, reason);
}

void
table_receiver_down(struct bridge *bridge, struct session *session, enum link_error_code error)
{
    session->receiver.is_refreshing =
        session->receiver.is_refreshing && link_session_is_suspended(&session->protocol);
    session->receiver.diverged_since = INSTANT_NEVER;
    rib_mark_down(bridge->rib, session->id);
    bool over = !link_session_is_suspended(&session->protocol);
    if (is_for_good(error) || (over && bridge->config.live.stale_time_ns == 0)) {
        drop_all(bridge, session, PRUNE_LINK_DOWN);
        session->receiver.stale_until = INSTANT_NEVER;
    } else {
        struct instant broke_at = session->protocol.stats.broke_at;
        start_stale_timer(bridge, session, instant_earlier(bridge->now.mono, broke_at));
    }
}

/* Whose functions they are, and from how far away: as the decision sees it (rib_decide.h). */
static void
describe_remote_bridge(struct bridge *bridge, struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    if (link_session_is_greeted(protocol)) {
        enum link_rtt_band band = link_health_rtt_band(&protocol->stats.health);
        rib_describe_session(bridge->rib, session->id, protocol->far.bridge, (uint32_t)band);
    }
}

void
table_receiver_begin(struct bridge *bridge, struct session *session)
{
    session->receiver.is_refreshing = false;
    session->receiver.needs_refresh = false;
    session->receiver.diverged_since = INSTANT_NEVER;
    describe_remote_bridge(bridge, session);
    rib_mark_session(bridge->rib, session->id);
    start_stale_timer(bridge, session, bridge->now.mono);
}

static bool
may_refresh(const struct bridge *bridge, const struct session *session)
{
    return link_session_is_greeted(&session->protocol) && session->protocol.far_synced &&
           session_is_enabled(session) && !bridge->stopping;
}

bool
table_receiver_refresh(struct bridge *bridge, struct session *session)
{
    if (!may_refresh(bridge, session)) {
        return false;
    }
    session->receiver.refresh_number++;
    session->receiver.is_refreshing = true;
    session->counters.resyncs++;
    rib_mark_refresh(bridge->rib, session->id);
    link_session_send_refresh(
        &session->protocol, session->receiver.refresh_number, &bridge->actions);
    LOG_INFO(bridge->log, "link.refresh", LOG_SPAN("link", session_name(session)),
        LOG_U64("number", session->receiver.refresh_number));
    return true;
}

static void
refresh_if_due(struct bridge *bridge, struct session *session)
{
    session->receiver.needs_refresh =
        session->receiver.needs_refresh && !table_receiver_refresh(bridge, session);
}

void
table_receiver_reset(struct bridge *bridge, struct session *session, enum prune_reason reason)
{
    table_receiver_clear(bridge, session, reason);
    session->receiver.needs_refresh = true;
    refresh_if_due(bridge, session);
}

void
table_receiver_resume(struct bridge *bridge, struct session *session)
{
    bool was_due = session->receiver.needs_refresh;
    rib_mark_resumed(bridge->rib, session->id);
    if (rib_stale_count(bridge->rib, session->id) == 0) {
        session->receiver.stale_until = INSTANT_NEVER;
    }
    if (session->receiver.needs_refresh) {
        refresh_if_due(bridge, session);
    }
    if (session->receiver.needs_refresh && !session->protocol.far_synced &&
        session_is_enabled(session)) {
        /* The remote sync can take 10 s more. It announces again now, and is asked once more afterwards. */
        link_session_send_refresh(
            &session->protocol, ++session->receiver.refresh_number, &bridge->actions);
    } else if (session->receiver.is_refreshing && !was_due) {
        /* It may have been lost with the connection. */
        link_session_send_refresh(
            &session->protocol, session->receiver.refresh_number, &bridge->actions);
    }
}

void
table_receiver_clear(struct bridge *bridge, struct session *session, enum prune_reason reason)
{
    session->receiver.stale_until = INSTANT_NEVER;
    drop_all(bridge, session, reason);
}

static void
drop_stale(struct bridge *bridge, struct session *session)
{
    LOG_WARN(bridge->log, "link.stale_timeout", LOG_SPAN("link", session_name(session)),
        LOG_U64("functions", rib_stale_count(bridge->rib, session->id)));
    session->receiver.stale_until = INSTANT_NEVER;
    if (rib_is_down(bridge->rib, session->id)) {
        rib_unlearn_all(bridge->rib, session->id, PRUNE_STALE_TIMEOUT);
    } else {
        rib_sweep(bridge->rib, session->id, PRUNE_STALE_TIMEOUT);
    }
}

/* Whether our copy is correct. */

void
table_receiver_end_of_sync(
    struct bridge *bridge, struct session *session, const struct link_end_of_sync *end)
{
    if (end->refresh == 0) {
        session->receiver.stale_until = INSTANT_NEVER;
        rib_sweep(bridge->rib, session->id, PRUNE_WITHDRAWN);
        refresh_if_due(bridge, session);
    } else if (session->receiver.is_refreshing &&
               end->refresh == session->receiver.refresh_number) {
        session->receiver.is_refreshing = false;
        rib_sweep(bridge->rib, session->id, PRUNE_WITHDRAWN);
    }
}

void
table_receiver_verify(
    struct bridge *bridge, struct session *session, const struct link_table *announced)
{
    struct link_table received = rib_heard_table(bridge->rib, session->id);
    if (!session->protocol.far_synced || session->receiver.is_refreshing || bridge->stopping ||
        rib_is_sweeping(bridge->rib, session->id)) {
        return;
    }
    if (received.routes == announced->routes && received.digest == announced->digest) {
        session->receiver.diverged_since = INSTANT_NEVER;
        session->receiver.refresh_pause_ns = 0;
        return;
    }
    if (session->receiver.diverged_since.ns == INSTANT_NEVER.ns) {
        session->receiver.diverged_since = bridge->now.mono;
        LOG_WARN(bridge->log, "link.diverged", LOG_SPAN("link", session_name(session)),
            LOG_U64("announced", announced->routes), LOG_U64("known", received.routes),
            LOG_TEXT("advice", "the table is asked for again; if this stays, look for events with "
                               "limit_exceeded"));
    }
    if (session->receiver.refresh_pause_ns == 0 ||
        instant_reached(session->receiver.refresh_at, bridge->now.mono)) {
        session->receiver.refresh_pause_ns =
            min_u64(max_u64(session->receiver.refresh_pause_ns * 2, REFRESH_PAUSE_NS),
                REFRESH_PAUSE_MAX_NS);
        session->receiver.refresh_at =
            instant_after(bridge->now.mono, session->receiver.refresh_pause_ns);
        (void)table_receiver_refresh(bridge, session);
    }
}

/* Whether the partner has refused a dial on purpose, while stored answers could still be served in its name, here or behind us. */
static bool
is_revoked_during_outage(const struct bridge *bridge, const struct session *session)
{
    const struct link_session_stats *stats = &session->protocol.stats;
    return stats->ended_far &&
           (stats->last_error == LINK_ERROR_DISABLED ||
               stats->last_error == LINK_ERROR_NOT_WANTED) &&
           rib_is_down(bridge->rib, session->id) &&
           rib_import_count(bridge->rib, session->id) > 0 &&
           cache_is_in_policy(link_policy(bridge, session->link), POLICY_IMPORT);
}

static bool
has_route_in_outage(const struct bridge *bridge, const struct session *session)
{
    uint64_t cursor = 0;
    for (const struct rib_import *import;
         (import = rib_each_import(bridge->rib, session->id, &cursor)) != NULL;) {
        if (cache_hub_reports_outage(bridge, session->link, import->route_id)) {
            return true;
        }
    }
    return false;
}

/*
 * Imports outlive stale_time only for their stale answers. Those are of no use while another bridge of the partner has told us its
 * table, unless that bridge reports an outage behind it.
 */
static bool
is_overdue_without_outage(const struct bridge *bridge, const struct session *session)
{
    if (!rib_is_down(bridge->rib, session->id) ||
        session->receiver.stale_until.ns != INSTANT_NEVER.ns ||
        rib_import_count(bridge->rib, session->id) == 0 ||
        rib_is_sweeping(bridge->rib, session->id)) {
        return false;
    }
    LINK_EACH_SESSION (session->link, other) {
        if (session_has_current_table(other, bridge->now.mono)) {
            return !has_route_in_outage(bridge, session);
        }
    }
    return false;
}

void
table_receiver_tick(struct bridge *bridge, struct session *session)
{
    describe_remote_bridge(bridge, session);
    if (link_session_is_suspended(&session->protocol)) {
        return;
    }
    if (is_revoked_during_outage(bridge, session)) {
        table_receiver_clear(bridge, session, PRUNE_LINK_DOWN);
    }
    if (instant_reached(session->receiver.stale_until, bridge->now.mono)) {
        drop_stale(bridge, session);
    } else if (is_overdue_without_outage(bridge, session)) {
        rib_unlearn_all(bridge->rib, session->id, PRUNE_LINK_DOWN);
    }
    if (instant_reached(rib_expiry_deadline(bridge->rib, session->id), bridge->now.mono)) {
        rib_expire(bridge->rib, session->id);
    }
}

struct instant
table_receiver_deadline(const struct bridge *bridge, const struct session *session)
{
    /* A session that goes on does not tell again what it has told. */
    if (link_session_is_suspended(&session->protocol)) {
        return INSTANT_NEVER;
    }
    return is_overdue_without_outage(bridge, session)
               ? bridge->now.mono
               : instant_earlier(
                     session->receiver.stale_until, rib_expiry_deadline(bridge->rib, session->id));
}
