/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_stop.c - stopping and restarting without lost calls (cluster-protocol.md 11).
 *
 * The notice of a stop follows our withdrawals, and a peer's confirmation follows its last call, each on the same connection.
 */
#include "core/member/member_state.h"

#define CONFIRM_NS SEC_NS

/* Peers that cannot confirm have stopped when they have not called for this long. */
#define QUIET_NS (200 * MS_NS)

#define GRACE_MAX_NS (60 * SEC_NS)

void
member_stop_due(struct member *member)
{
    bool tells = member->stopping && list_empty(&member->offers[OFFER_FUNCTION].withdrawn);
    const struct fabric_headers notice = {
        .correlation_id = SPAN("stop"),
        .timeout_ms = (uint32_t)(member->restart_grace_ns / MS_NS),
    };
    if (tells && member->confirm_until.ns == 0) {
        member->confirm_until = instant_after(member->now->mono, CONFIRM_NS);
    }
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        struct conn_id conn = tells ? member_connection(member, node) : CONN_NONE;
        if (conn.v != 0 && node->status.extended && node->stop.own == STOP_NOTICE_UNSENT) {
            stop_notice_send(&node->stop);
            member_send_notice(member, conn, SPAN(FABRIC_TOPIC_STOPPING), &notice);
        }
        if (stop_notice_expire(&node->stop, member->now->mono)) {
            member_tell_reached(member, node);
        }
    }
}

/*
 * Where connections cannot be handed over. A server calls only on connections that it has dialed, and retries a refused dial.
 * So its calls wait for our next process.
 */
static void
hang_up_on_servers(struct member *member)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        struct action *close = peer != NULL && member_is_server_connection(member, peer)
                                   ? actions_add(member->actions, ACTION_CLOSE)
                                   : NULL;
        if (close != NULL) {
            close->conn = peer->conn;
            close->code = CLOSE_GOING_AWAY;
            close->reason = SPAN("restarting");
            close->keep_reading = true;
            peer->hung_up = true;
            member->hung_up_count++;
        }
    }
}

/*
 * A server does not read a borrowed connection, and notices its end only when a send fails. Asking for an echo makes that
 * send an answer that nobody needs, and not a client's call.
 */
void
member_hung_up(struct member *member, const struct peer *peer)
{
    const struct peer *other = member_answer_connection(member, peer);
    member->hung_up_count--;
    if (peer->state == PEER_BORROWED && peer_is_up(other)) {
        (void)echo_ask(member, other->conn, ECHO_STIMULUS);
    }
}

void
member_announce_stop(struct member *member, uint64_t grace_ns)
{
    member->stopping = true;
    member->restart_grace_ns = grace_ns < GRACE_MAX_NS ? grace_ns : GRACE_MAX_NS;
    if (grace_ns > 0 && member_has_servers(member)) {
        member->actions->stop_listening = true;
        if (!member->may_hand_over) {
            hang_up_on_servers(member);
        }
    }
    member_flush(member);
    member_stop_due(member);
}

struct instant
member_bridge_stops_until(const struct member *member)
{
    return member->bridge_stops_until;
}

void
member_take_stop_notice(struct member *member, const struct peer *peer, const struct fabric *notice)
{
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    if (node == NULL || !peer->extended) {
        return;
    }
    if (span_is(notice->topic, FABRIC_TOPIC_CONFIRM)) {
        stop_notice_confirm(&node->stop);
    } else if (span_is(notice->topic, FABRIC_TOPIC_STOPPING)) {
        uint64_t grace_ns = notice->other.timeout_ms * MS_NS;
        const struct fabric_headers confirmation = { .correlation_id = SPAN("stop") };
        stop_notice_receive(&node->stop, &peer->instance_id,
            grace_ns < GRACE_MAX_NS ? grace_ns : GRACE_MAX_NS, member->now->mono);
        if (node->status.has_coverage) {
            member->bridge_stops_until =
                instant_after(member->now->mono, node->stop.grace_ns + STOP_DRAIN_NS);
        }
        member_send_notice(
            member, member_connection(member, node), SPAN(FABRIC_TOPIC_CONFIRM), &confirmation);
        member_tell_reached(member, node);
    }
}

static bool
awaits_confirmation(const struct member *member)
{
    bool unconfirmed = member->hung_up_count > 0;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        unconfirmed |= node->stop.own == STOP_NOTICE_SENT && member_connection(member, node).v != 0;
    }
    return unconfirmed;
}

/* When member_peers_stopped() becomes true if nothing more arrives. */
static struct instant
stopped_at(const struct member *member)
{
    struct instant quiet_at =
        instant_after(member->plain_call_at, member->plain_call_at.ns == 0 ? 0 : QUIET_NS);
    return awaits_confirmation(member) && member->confirm_until.ns > quiet_at.ns
               ? member->confirm_until
               : quiet_at;
}

bool
member_stop_is_confirmed(const struct member *member)
{
    return member->confirm_until.ns != 0 &&
           (!awaits_confirmation(member) ||
               instant_reached(member->confirm_until, member->now->mono));
}

bool
member_peers_stopped(const struct member *member)
{
    return member->confirm_until.ns != 0 && instant_reached(stopped_at(member), member->now->mono);
}

struct instant
member_stop_deadline(const struct member *member, struct now now)
{
    if (member->confirm_until.ns == 0) {
        return now.mono;
    }
    struct instant at = stopped_at(member);
    return instant_reached(at, member->before.mono) ? INSTANT_NEVER : at;
}

static void
say_goodbye(struct member *member)
{
    member_withdraw_items(member);
    member_retire(member);
    struct node_key self = {
        .cluster_id = member->config.cluster_id,
        .node_id = member->config.url,
    };
    const struct delta delta = { .node_removals = &self, .node_removal_count = 1 };
    member_tell(member, CONN_NONE, &delta);

    struct goodbye goodbye = {
        .departing_node_url = member->config.url,
        .cluster_id = member->config.cluster_id,
        .instance_id = member->config.instance_id,
        .reason = GOODBYE_GRACEFUL_SHUTDOWN,
        .timestamp = member->now->wall,
    };
    buf_reset(&member->out);
    goodbye_encode(&member->out, &goodbye, member_unique(member, member->actions->arena));
    member_broadcast(member, member_composed(member), false);
}

/* A caller gives up its calls when their connection closes, so that close must not overtake the last answers. */
void
member_close_deferred(struct member *member)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer != NULL && peer->close_deferred &&
            member_answer_connection(member, peer) == NULL) {
            peer->close_deferred = false;
            actions_close(member->actions, peer->conn, CLOSE_GOING_AWAY, SPAN("shutting down"));
        }
    }
}

void
member_leave(struct member *member)
{
    if (member->restart_grace_ns > 0) {
        member_shorten_offers(member, member->restart_grace_ns + STOP_DRAIN_NS);
    } else {
        say_goodbye(member);
    }
    member->leaving = true;
    /* First, while our own connections are up: they show which peers are servers. */
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer != NULL && peer->state != PEER_CLOSING && member_hands_over(member, peer)) {
            member_hand_over(member, peer);
            peer_close(peer);
        }
    }
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        struct peer *peer = member->peers[slot];
        if (peer != NULL && peer->state != PEER_CLOSING) {
            /* A server closes on GOODBYE. If we closed first, it might drop the removals that it has not read yet. */
            bool closes_itself =
                member->restart_grace_ns == 0 && peer_is_up(peer) && peer->dialed && peer->serial;
            peer_close(peer);
            peer->close_deferred = !closes_itself;
        }
    }
    member_close_deferred(member);
}
