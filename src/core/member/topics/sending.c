/* SPDX-License-Identifier: Apache-2.0 */
/* sending.c - see sending.h. */
#include "core/member/topics/sending.h"

#include "base/minmax.h"
#include "core/member/member_state.h"
#include "core/member/peers/dead_subscriptions.h"

/* NULL: the peer is no server or node of our cluster, or nobody follows them. */
static struct roster_node *
find_publisher(const struct member *member, const struct peer *peer)
{
    struct roster_node *node = member->events.sending_changed == NULL || peer->url.size == 0
                                   ? NULL
                                   : roster_find(&member->roster, peer_text_span(&peer->url));
    return node != NULL && !node->status.has_coverage &&
                   span_equal(peer_text_span(&node->cluster_id), member->config.cluster_id)
               ? node
               : NULL;
}

/* A borrowed connection may not name its instance, so that comes from the member's own. */
static void
tell(const struct member *member, const struct roster_node *node, enum sending_change change)
{
    const struct span url = peer_text_span(&node->url);
    const struct peer *peer = member_peer(member, node->sending.conn);
    peer = peer != NULL && peer->instance_id.size > 0 ? peer : member_peer_of(member, url);
    const struct sending_event event = {
        .change = change,
        .node_id = url,
        .instance_id = peer == NULL ? SPAN_NONE : peer_text_span(&peer->instance_id),
        .proved_at = node->sending.proved_at,
        .skipped_until = node->sending.skipped_until,
        .uptime_ns = peer == NULL ? 0 : server_uptime_ns(member, peer),
        .is_server = node->status.is_server,
        .is_hidden = !instant_reached(node->sending.hidden_until, member->now->mono),
        .has_held = node->stop.has_held_for_us,
    };
    member->events.sending_changed(member->events.owner, &event);
}

static void
end(struct member *member, struct roster_node *node)
{
    const struct span url = peer_text_span(&node->url);
    /* A stopping server takes publications after its GOODBYE. */
    bool is_orderly = node->stop.state != STOP_RUNNING ||
                      (node->presence.departed_until.ns != 0 && !node->status.is_server);
    tell(member, node, is_orderly ? SENDING_ENDS : SENDING_BREAKS);
    node->sending.conn = CONN_NONE;
    node->sending.since.ns = node->sending.proved_at.ns = 0;
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer != NULL && span_equal(peer_text_span(&peer->url), url)) {
            peer->is_sender_noted = false;
        }
    }
}

static void
move_to(struct member *member, struct roster_node *node, const struct peer *peer)
{
    bool begins = node->sending.conn.v == 0;
    node->sending.conn = peer->conn;
    node->sending.since = member->now->mono;
    if (begins) {
        node->sending.proved_at = member->now->mono;
        tell(member, node, SENDING_BEGINS);
    }
}

static bool
is_of_other_process(const struct peer *a, const struct peer *b)
{
    return a->instance_id.size > 0 && b->instance_id.size > 0 &&
           !span_equal(peer_text_span(&a->instance_id), peer_text_span(&b->instance_id));
}

void
sending_note_message(struct member *member, struct peer *peer)
{
    struct roster_node *node = find_publisher(member, peer);
    const struct peer *former = node == NULL ? NULL : member_peer(member, node->sending.conn);
    /* A member that gives up a silent connection loses what is in it, also if we have not seen its end. */
    if (former != NULL && former != peer &&
        (is_of_other_process(former, peer) ||
            member_check_result(member, node) == MEMBER_CHECK_SILENT)) {
        end(member, node);
        former = NULL;
    }
    peer->is_sender_noted = true;
    if (node != NULL && (former == NULL || former->dialed || !peer->dialed)) {
        move_to(member, node, peer);
    }
}

void
sending_note_echo(struct member *member, const struct peer *peer)
{
    struct roster_node *node = find_publisher(member, peer);
    const struct peer *former = node == NULL ? NULL : member_peer(member, node->sending.conn);
    if (former == NULL) {
        return;
    }
    const struct echo_track *track = &node->echoes[ECHO_CHECK];
    if (echo_is_open(track) || track->asked_at.ns <= node->sending.since.ns) {
        return;
    }
    bool is_unsubscribed = node->check.lists_subscription &&
                           member_check_result(member, node) == MEMBER_CHECK_NOT_LISTED;
    if (is_unsubscribed || (node->status.is_server && peer->dialed && !former->dialed)) {
        end(member, node);
    }
    if (is_unsubscribed || (node->status.is_server && former != peer)) {
        move_to(member, node, peer);
    }
    node->sending.proved_at = track->asked_at;
}

void
sending_note_refusal(const struct member *member, struct roster_node *node)
{
    if (node->sending.conn.v != 0) {
        node->sending.proved_at = member->now->mono;
    }
}

/*
 * A server judges a subscription and its cached routes by its wall clock. If that is far ahead of ours, it caches routes without us.
 * If it is then set back, those routes last longer by that step. Such a time is reported as a series of breaks.
 */
void
sending_note_clock(struct member *member, struct roster_node *node, struct span instance_id,
    int64_t offset_ns, int64_t step_ns)
{
    const int64_t least_life_ns = (int64_t)(MEMBER_EXPORTS_TTL_NS - MEMBER_REFRESH_NS);
    const uint64_t period_ns = MEMBER_REFRESH_NS / 2;
    const struct instant now = member->now->mono;
    const struct peer *peer = member_peer(member, node->sending.conn);
    uint64_t instance = hash_bytes(&(struct hash_key){ .k0 = 0 }, instance_id);
    /* A restart clears the server's routes, and a new connection does not. */
    if (instance != node->sending.instance) {
        node->sending.instance = instance;
        node->sending.hidden_until.ns = node->sending.skipped_until.ns = 0;
        node->sending.frozen_until.ns = 0;
    }
    struct instant until = node->sending.hidden_until;
    bool was_hidden = !instant_reached(until, now);
    if (peer == NULL || !node->status.is_server) {
        return;
    }
    uint64_t back_ns = step_ns < -(int64_t)period_ns ? (uint64_t)-step_ns : 0;
    bool has_skipped = node->sending.skipped_until.ns != 0 &&
                       instant_between(node->sending.skipped_until, now) < MEMBER_REFRESH_NS;
    node->sending.frozen_until.ns = max_u64(node->sending.frozen_until.ns, now.ns) + back_ns;
    until.ns += was_hidden ? back_ns : 0;
    until.ns = max_u64(until.ns, offset_ns > least_life_ns ? now.ns + period_ns : 0);
    bool is_hidden = !instant_reached(until, now);
    bool breaks =
        is_hidden && (!was_hidden || instant_between(node->sending.since, now) >= period_ns);
    node->sending.hidden_until = until;
    if (breaks) {
        end(member, node);
        move_to(member, node, peer);
    } else if (!is_hidden && (step_ns > least_life_ns || (has_skipped && back_ns > 0))) {
        node->sending.skipped_until = instant_after(now, back_ns);
        tell(member, node, SENDING_SKIPS);
    }
}

/* Only a slow failure shows a silent host, since one that runs refuses a dial at once. */
void
sending_note_failed_dial(const struct member *member, const struct roster_node *node)
{
    if (member->events.sending_changed != NULL && roster_connection(node).v == 0 &&
        dialer_has_met_silence(&node->dialer, member->now->mono)) {
        tell(member, node, SENDING_IS_UNREACHED);
    }
}

void
sending_note_closed(struct member *member, const struct peer *peer)
{
    struct roster_node *node = find_publisher(member, peer);
    if (node != NULL && conn_equal(node->sending.conn, peer->conn)) {
        end(member, node);
    }
}

struct instant
sending_proved_at(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node == NULL ? (struct instant){ 0 } : node->sending.proved_at;
}

struct instant
sending_routes_frozen_until(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node == NULL ? (struct instant){ 0 } : node->sending.frozen_until;
}
