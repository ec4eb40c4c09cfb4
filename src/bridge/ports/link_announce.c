/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_announce.c - what a link is told: exports that changed wait in the RIB until a flush sends them in batches,
 * withdrawals first. At the beginning of a session, and when the far side asks for it, everything is told, and then
 * END_OF_SYNC. Batches are composed only as fast as the link sends them.
 */
#include "bridge/ports/link_port.h"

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
#define AGAIN_PAUSE_NS (1 * SEC_NS)

/* The session writes the real number when the frame leaves. */
#define SEQUENCE_UNSET 1u

/* false: no memory, and the far side's table is incomplete. */
static bool
send_composed(struct bridge *bridge, uint32_t link, uint32_t route_count)
{
    return !bridge->out.overflowed &&
           link_session_send_table(&bridge->ports[link].session, buf_span(&bridge->out),
               route_count, bridge->now, &bridge->actions);
}

static bool
flush_withdrawals(struct bridge *bridge, uint32_t link, uint64_t *route_ids)
{
    struct link_port *port = &bridge->ports[link];
    uint32_t count = 0;
    struct rib_export *exported;
    while (count < LINK_BATCH_MAX && (exported = rib_next_export(bridge->rib, link)) != NULL &&
           rib_export_withdrawn(exported)) {
        route_ids[count++] = exported->route_id;
        rib_export_take(bridge->rib, exported);
        rib_export_done(bridge->rib, exported, 0);
    }
    struct link_withdraw withdraw = {
        .sequence = SEQUENCE_UNSET,
        .route_ids = route_ids,
        .route_count = count,
    };
    buf_reset(&bridge->out);
    link_encode_withdraw(&bridge->out, &withdraw);
    port->stats.withdrawn += count;
    return send_composed(bridge, link, count);
}

/* One batch of announcements while it is made. */
struct announcing {
    uint32_t count_max;
    struct link_route *routes;
    struct rib_export *exports[LINK_LARGE_BATCH_MAX];
    uint64_t digests[LINK_LARGE_BATCH_MAX];
};

static bool
flush_announcements(struct bridge *bridge, uint32_t link, struct announcing *batch)
{
    struct link_port *port = &bridge->ports[link];
    uint32_t count = 0;
    struct rib_export *exported;
    size_t size = 0;
    while (count < batch->count_max && size < ANNOUNCE_SIZE_MAX &&
           (exported = rib_next_export(bridge->rib, link)) != NULL &&
           !rib_export_withdrawn(exported)) {
        batch->exports[count] = exported;
        batch->routes[count] = (struct link_route){
            .route_id = exported->route_id,
            .advertisement = rib_export_out(exported),
        };
        size += advertisement_size(&batch->routes[count].advertisement);
        rib_export_take(bridge->rib, exported);
        count++;
    }
    struct link_announce announce = {
        .sequence = SEQUENCE_UNSET,
        .routes = batch->routes,
        .route_count = count,
    };
    buf_reset(&bridge->out);
    link_encode_announce(&bridge->out, &announce, batch->digests);
    for (uint32_t i = 0; i < count; i++) {
        rib_export_done(bridge->rib, batch->exports[i], batch->digests[i]);
    }
    port->stats.announced += count;
    return send_composed(bridge, link, count);
}

static bool
may_announce(const struct link_port *port)
{
    return link_session_wants_table(&port->session) && !port->congested;
}

/* When our cluster is taken for known, if nothing more is heard of it. A link with transit also needs the tables of the others. */
static struct instant
settles_at(const struct bridge *bridge, uint32_t link)
{
    struct instant latest = instant_after(bridge->started_at, SETTLE_MAX_NS);
    bool joined = member_ready(bridge->member) &&
                  member_stats(bridge->member).connections_by_state[PEER_UP] > 0;
    struct instant quiet = instant_after(bridge->learnt_at, SETTLE_QUIET_NS);
    struct instant pending = member_catalog_pending_until(bridge->member);
    const struct policy *policy = rib_policy(bridge->rib, link);
    bool lacks_transit = !bridge->hold.has_tables && policy_settings(policy)->passes_through;
    return joined && !lacks_transit
               ? instant_earlier(latest, pending.ns > quiet.ns ? pending : quiet)
               : latest;
}

static bool
may_end_sync(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    return port->end_of_sync_due &&
           (!port->end_of_sync_waits ||
               instant_reached(settles_at(bridge, link), bridge->now.mono));
}

bool
link_announce_has_work(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    return may_announce(port) &&
           (may_end_sync(bridge, link) || rib_next_export(bridge->rib, link) != NULL);
}

struct instant
link_announce_deadline(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    if (!may_announce(port)) {
        return INSTANT_NEVER;
    }
    bool waits = port->end_of_sync_due && port->end_of_sync_waits;
    struct instant at = rib_announcing_deadline(bridge->rib, link);
    at = port->again_wanted == 0 ? at : instant_earlier(at, port->again_at);
    return waits ? instant_earlier(at, settles_at(bridge, link)) : at;
}

static bool
send_end_of_sync(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    const struct link_end_of_sync end = {
        .sequence = SEQUENCE_UNSET,
        .refresh = port->end_of_sync_refresh,
    };
    port->end_of_sync_due = false;
    port->session.has_table = true;
    buf_reset(&bridge->out);
    link_encode_end_of_sync(&bridge->out, &end);
    return send_composed(bridge, link, 0);
}

static bool
flush(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    struct announcing batch;
    uint64_t route_ids[LINK_BATCH_MAX];
    batch.count_max = link_session_batch_max(&port->session, bridge->now.mono);
    batch.routes = arena_take_raw(&bridge->arena, batch.count_max * sizeof(*batch.routes));
    if (batch.routes == NULL) {
        return false;
    }
    struct rib_export *exported;
    for (uint32_t i = 0; i * batch.count_max < FLUSH_ROUTES_MAX && may_announce(port) &&
                         (exported = rib_next_export(bridge->rib, link)) != NULL;
         i++) {
        bool sent = rib_export_withdrawn(exported) ? flush_withdrawals(bridge, link, route_ids)
                                                   : flush_announcements(bridge, link, &batch);
        if (!sent) {
            return false;
        }
    }
    if (may_announce(port) && may_end_sync(bridge, link) &&
        rib_next_export(bridge->rib, link) == NULL) {
        return send_end_of_sync(bridge, link);
    }
    return true;
}

bool
link_announce_flush(struct bridge *bridge, uint32_t link)
{
    return !link_announce_has_work(bridge, link) || flush(bridge, link);
}

void
link_announce_begin(struct bridge *bridge, uint32_t link, const struct link_hello *hello)
{
    struct link_port *port = &bridge->ports[link];
    rib_begin_announcing(bridge->rib, link);
    port->again_wanted = 0;
    port->end_of_sync_due = true;
    port->end_of_sync_waits = hello->stale > 0;
    port->end_of_sync_refresh = 0;
}

void
link_announce_again(struct bridge *bridge, uint32_t link, uint64_t refresh)
{
    bridge->ports[link].again_wanted = refresh;
    link_announce_tick(bridge, link);
}

void
link_announce_tick(struct bridge *bridge, uint32_t link)
{
    struct link_port *port = &bridge->ports[link];
    if (port->again_wanted == 0 || !instant_reached(port->again_at, bridge->now.mono)) {
        return;
    }
    rib_announce_again(bridge->rib, link);
    port->again_at = instant_after(bridge->now.mono, AGAIN_PAUSE_NS);
    /* The END_OF_SYNC of the session's beginning stays as it is. Whoever asks before it asks again. */
    if (!port->end_of_sync_due || port->end_of_sync_refresh != 0) {
        port->end_of_sync_due = true;
        port->end_of_sync_waits = false;
        port->end_of_sync_refresh = port->again_wanted;
    }
    port->again_wanted = 0;
    port->stats.refreshed++;
}

void
link_announce_end(struct bridge *bridge, uint32_t link)
{
    bridge->ports[link].end_of_sync_due = false;
    bridge->ports[link].again_wanted = 0;
    rib_end_announcing(bridge->rib, link);
}
