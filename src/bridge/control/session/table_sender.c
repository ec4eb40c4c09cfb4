/* SPDX-License-Identifier: Apache-2.0 */
/* table_sender.c - see table_sender.h. */
#include "bridge/control/session/table_sender.h"

#include "base/minmax.h"
#include "bridge/cache/purges.h"
#include "bridge/state/availability_view.h"
#include "bridge/state/bridge_state.h"

/* After so many routes a step begins no further batch; the rest follows with the next tick, at once. */
#define FLUSH_ROUTES_MAX (4 * LINK_BATCH_MAX)

/* Where a batch of announcements ends although it may hold more of them. */
#define ANNOUNCE_SIZE_MAX ((size_t)1024 * 1024)

/*
 * After a restart our cluster tells us bit by bit what it has. A far side that has kept our functions would drop them
 * if we said at once that this is all; so END_OF_SYNC waits until we know our cluster, but not for ever.
 */
#define SETTLE_QUIET_NS (1 * SEC_NS)
#define SETTLE_MAX_NS   (10 * SEC_NS)

/* Everything is told again at most so often, however often a neighbour asks. */
#define REFRESH_PAUSE_NS (1 * SEC_NS)

/* The session writes the real number when the frame leaves. */
#define SEQUENCE_UNSET 1u

/* false: no memory, and the far side's table is incomplete. */
static bool
send_composed(struct bridge *bridge, struct session *session, uint32_t route_count)
{
    return !bridge->out.overflowed &&
           link_session_send_table(&session->protocol, buf_span(&bridge->out), route_count,
               bridge->now, &bridge->actions);
}

static bool
flush_withdrawals(struct bridge *bridge, struct session *session, uint64_t *route_ids)
{
    uint32_t count = 0;
    struct rib_export *exported;
    const struct rib_loss loss = rib_next_export(bridge->rib, session->id)->loss;
    while (count < LINK_BATCH_MAX &&
           (exported = rib_next_export(bridge->rib, session->id)) != NULL &&
           rib_export_withdrawn(exported) && exported->loss.cause == loss.cause &&
           exported->loss.age_ms == loss.age_ms) {
        route_ids[count++] = exported->route_id;
        purges_note_withdrawal(bridge, session, exported->route_id);
        rib_export_take(bridge->rib, session->id, exported);
        rib_export_done(bridge->rib, session->id, exported, 0);
    }
    struct link_withdraw withdraw = {
        .sequence = SEQUENCE_UNSET,
        .route_ids = route_ids,
        .route_count = count,
        .cause = loss.cause,
        .age_ms = loss.age_ms,
    };
    buf_reset(&bridge->out);
    link_encode_withdraw(&bridge->out, &withdraw);
    session->counters.withdrawn += count;
    return send_composed(bridge, session, count);
}

/* One batch of announcements while it is made. */
struct announcing {
    uint32_t count_max;
    struct link_route *routes;
    struct rib_export *exports[LINK_LARGE_BATCH_MAX];
    uint64_t digests[LINK_LARGE_BATCH_MAX];
};

/* Set the age and cause that hold for all unreachable routes of the batch, if it has any. */
static void
describe_unreachable(
    const struct bridge *bridge, const struct announcing *batch, struct link_announce *announce)
{
    uint64_t age_ms = UINT32_MAX;
    bool lacks_providers = true;
    for (uint32_t i = 0; i < announce->route_count; i++) {
        if (batch->routes[i].advertisement.unreachable) {
            age_ms = min_u64(age_ms, bridge_export_lost_ns(bridge, batch->exports[i]) / MS_NS);
            lacks_providers &= bridge_export_lacks_provider(bridge, batch->exports[i]);
            announce->age_ms = (uint32_t)age_ms;
            announce->lacks_providers = lacks_providers;
        }
    }
}

static bool
flush_announcements(struct bridge *bridge, struct session *session, struct announcing *batch)
{
    uint32_t count = 0;
    struct rib_export *exported;
    size_t size = 0;
    while (count < batch->count_max && size < ANNOUNCE_SIZE_MAX &&
           (exported = rib_next_export(bridge->rib, session->id)) != NULL &&
           !rib_export_withdrawn(exported)) {
        batch->exports[count] = exported;
        batch->routes[count] = (struct link_route){
            .route_id = exported->route_id,
            .advertisement = rib_export_out(exported),
        };
        if ((bridge->health.defers || bridge->health.is_unreachable) &&
            rib_export_import(exported) == NULL) {
            batch->routes[count].advertisement.doubted = true;
            batch->routes[count].advertisement.unreachable |= bridge->health.is_unreachable;
        }
        purges_note_announcement(bridge, session, &batch->routes[count]);
        /* The classes may be listed twice. */
        size += advertisement_size(&batch->routes[count].advertisement) +
                batch->routes[count].advertisement.other_classes.size;
        rib_export_take(bridge->rib, session->id, exported);
        count++;
    }
    if (count == 0) {
        return true;
    }
    struct link_announce announce = {
        .sequence = SEQUENCE_UNSET,
        .routes = batch->routes,
        .route_count = count,
    };
    describe_unreachable(bridge, batch, &announce);
    buf_reset(&bridge->out);
    link_encode_announce(&bridge->out, &announce, batch->digests);
    for (uint32_t i = 0; i < count; i++) {
        rib_export_done(bridge->rib, session->id, batch->exports[i], batch->digests[i]);
    }
    session->counters.announced += count;
    return send_composed(bridge, session, count);
}

static bool
may_announce(const struct session *session)
{
    return link_session_wants_table(&session->protocol) && !session->reachability.is_congested;
}

/* When our cluster is taken for known, if nothing more is heard of it. A link with transit also needs the tables of the others. */
static struct instant
settles_at(const struct bridge *bridge, const struct session *session)
{
    struct instant latest = instant_after(bridge->started_at, SETTLE_MAX_NS);
    bool joined = member_ready(bridge->member) &&
                  member_stats(bridge->member).connections_by_state[PEER_UP] > 0;
    /* The functions of a slow server are not exported yet, and the end of the sync would prune them. */
    bool is_dialing = member_expects_provider(bridge->member);
    struct instant quiet =
        instant_after(is_dialing ? bridge->now.mono : bridge->learnt_at, SETTLE_QUIET_NS);
    struct instant pending = member_catalog_pending_until(bridge->member);
    const struct policy *policy = link_policy(bridge, session->link);
    bool lacks_transit = !bridge->hold.has_tables && policy_settings(policy)->passes_through;
    return joined && !lacks_transit
               ? instant_earlier(latest, pending.ns > quiet.ns ? pending : quiet)
               : latest;
}

static bool
may_end_sync(const struct bridge *bridge, const struct session *session)
{
    return session->sender.state == TABLE_SENDER_SYNCING ||
           (session->sender.state == TABLE_SENDER_SETTLING &&
               instant_reached(settles_at(bridge, session), bridge->now.mono));
}

static bool
has_work(const struct bridge *bridge, const struct session *session)
{
    return may_announce(session) &&
           (may_end_sync(bridge, session) || rib_next_export(bridge->rib, session->id) != NULL ||
               rib_announcing_has_failed(bridge->rib, session->id));
}

struct instant
table_sender_deadline(const struct bridge *bridge, const struct session *session)
{
    if (!may_announce(session)) {
        return INSTANT_NEVER;
    }
    if (has_work(bridge, session)) {
        return bridge->now.mono;
    }
    bool waits = session->sender.state == TABLE_SENDER_SETTLING;
    struct instant at = rib_announcing_deadline(bridge->rib, session->id);
    at =
        session->sender.pending_refresh == 0 ? at : instant_earlier(at, session->sender.refresh_at);
    return waits ? instant_earlier(at, settles_at(bridge, session)) : at;
}

static bool
send_end_of_sync(struct bridge *bridge, struct session *session)
{
    const struct link_end_of_sync end = {
        .sequence = SEQUENCE_UNSET,
        .refresh = session->sender.answered_refresh,
    };
    session->sender.state = TABLE_SENDER_CURRENT;
    session->protocol.has_table = true;
    buf_reset(&bridge->out);
    link_encode_end_of_sync(&bridge->out, &end);
    return send_composed(bridge, session, 0);
}

static bool
flush(struct bridge *bridge, struct session *session)
{
    struct announcing batch;
    uint64_t route_ids[LINK_BATCH_MAX];
    batch.count_max = link_session_batch_max(&session->protocol, bridge->now.mono);
    batch.routes = arena_take_raw(&bridge->arena, batch.count_max * sizeof(*batch.routes));
    if (batch.routes == NULL) {
        return false;
    }
    struct rib_export *exported;
    for (uint32_t i = 0; i * batch.count_max < FLUSH_ROUTES_MAX && may_announce(session) &&
                         (exported = rib_next_export(bridge->rib, session->id)) != NULL;
         i++) {
        bool sent = rib_export_withdrawn(exported) ? flush_withdrawals(bridge, session, route_ids)
                                                   : flush_announcements(bridge, session, &batch);
        if (!sent) {
            return false;
        }
    }
    bool is_complete = may_announce(session) && may_end_sync(bridge, session) &&
                       rib_next_export(bridge->rib, session->id) == NULL;
    return !rib_announcing_has_failed(bridge->rib, session->id) &&
           (!is_complete || send_end_of_sync(bridge, session));
}

bool
table_sender_flush(struct bridge *bridge, struct session *session)
{
    return !has_work(bridge, session) || flush(bridge, session);
}

void
table_sender_flush_early(struct bridge *bridge, struct session *session)
{
    if (!table_sender_flush(bridge, session)) {
        rib_fail_announcing(bridge->rib, session->id);
    }
    session->protocol.table = rib_announced_table(bridge->rib, session->id);
    work_scheduler_mark_by(bridge, session, bridge->now.mono);
}

void
table_sender_begin(struct bridge *bridge, struct session *session, const struct link_hello *hello)
{
    rib_begin_announcing(bridge->rib, session->id);
    session->sender.pending_refresh = 0;
    session->sender.state = hello->stale > 0 ? TABLE_SENDER_SETTLING : TABLE_SENDER_SYNCING;
    session->sender.answered_refresh = 0;
}

void
table_sender_refresh(struct bridge *bridge, struct session *session, uint64_t refresh)
{
    session->sender.pending_refresh = refresh;
    table_sender_tick(bridge, session);
}

void
table_sender_tick(struct bridge *bridge, struct session *session)
{
    if (session->sender.pending_refresh == 0 ||
        !instant_reached(session->sender.refresh_at, bridge->now.mono)) {
        return;
    }
    rib_announce_again(bridge->rib, session->id);
    session->sender.refresh_at = instant_after(bridge->now.mono, REFRESH_PAUSE_NS);
    /* The END_OF_SYNC of the session's beginning stays as it is. Whoever asks before it asks again. */
    if (session->sender.state == TABLE_SENDER_CURRENT || session->sender.answered_refresh != 0) {
        session->sender.state = TABLE_SENDER_SYNCING;
        session->sender.answered_refresh = session->sender.pending_refresh;
    }
    session->sender.pending_refresh = 0;
    session->counters.refreshed++;
}

void
table_sender_end(struct bridge *bridge, struct session *session)
{
    session->sender.state = TABLE_SENDER_IDLE;
    session->sender.pending_refresh = 0;
    rib_end_announcing(bridge->rib, session->id);
}
