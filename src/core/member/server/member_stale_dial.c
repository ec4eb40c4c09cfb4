/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_stale_dial.c - a server still has a connection to the process that had our URL before (cluster-protocol.md 11).
 *
 * A server sends everything on the connection that it has dialed. If that process was killed, the first send may fail, and that is
 * our snapshot; a new connection of ours brings another. If its host is silent, all is lost until the server's pings have failed.
 * Only a GOODBYE for our URL makes it close that connection sooner. GOODBYE also costs calls, so it needs proof: the server has
 * answered an echo and a STATUS, in that order, and the echo has come on no connection of ours.
 *
 * A starting bridge cannot wait for that repair: it needs its siblings' blocks before it opens a link. So it asks the server for
 * the cluster's bridges with a client request, which is answered on the connection that brought it.
 */
#include "core/member/member_state.h"

/* For a snapshot, or for the first message of a connection that the server has just opened. */
#define WAIT_NS (250 * MS_NS)

/* A server takes 2 s to close a silent connection. Then it closes ours, and we dial again. */
#define RECOVERY_NS (3 * SEC_NS)

/* Two live processes with one URL must not evict each other all the time. */
#define REPAIR_PAUSE_NS (60 * SEC_NS)

#define PROBE_ID "stale-dial"
#define QUERY_ID "stale-dial-bridges"

static void
check_later(struct member *member, struct peer *peer, enum stale_dial_state state)
{
    peer->stale_dial.state = state;
    peer->stale_dial.at = instant_after(member->now->mono, WAIT_NS);
    member->stale_dial_at = instant_earlier(member->stale_dial_at, peer->stale_dial.at);
}

void
member_watch_stale_dial(struct member *member, struct peer *peer)
{
    if (peer->serial) {
        check_later(member, peer, STALE_DIAL_WATCHED);
    }
}

void
member_take_probe_answer(struct member *member, struct peer *peer, struct span u)
{
    if (peer->stale_dial.state == STALE_DIAL_PROBED && span_is(u, PROBE_ID)) {
        check_later(member, peer, STALE_DIAL_ANSWERED);
    }
}

bool
member_take_bridge_list(
    struct member *member, const struct peer *peer, const struct envelope *envelope)
{
    if (!span_is(envelope->u, QUERY_ID)) {
        return false;
    }
    struct message_scratch scratch = { .tape = &member->tape, .arena = member->actions->arena };
    struct message_fault fault;
    struct answer answer;
    struct delta list;
    struct wall clock = member_clock_of(member, peer_text_span(&peer->url));
    /* An error does not mean that the server rejects us. It may only limit the rate of queries. */
    if (!peer->stale_dial.is_asked_for_bridges ||
        answer_decode(envelope, &scratch, &answer, &fault) != MESSAGE_OK || answer.failed ||
        !bridge_query_decode_result(answer.r, clock, &scratch, &list)) {
        return true;
    }
    for (uint32_t i = 0; i < list.node_count; i++) {
        /*
         * A discovery resolver may lack all bridge entries, or the newer ones. So a list is complete only with the entry of this
         * process. That entry is not applied: it would wrongly show that the server's gossip reaches us.
         */
        if (span_equal(list.nodes[i].key.node_id, member->config.url)) {
            member->has_bridge_list |= list.nodes[i].advertised_at.ns >= member->started_wall.ns;
        } else {
            (void)member_apply_node(member, peer, &list.nodes[i]);
        }
    }
    return true;
}

bool
member_has_bridge_list(const struct member *member)
{
    return member->has_bridge_list;
}

static void
ask_for_bridges(struct member *member, struct peer *server)
{
    server->stale_dial.is_asked_for_bridges = true;
    buf_reset(&member->out);
    bridge_query_encode(
        &member->out, server->dialect, SPAN(QUERY_ID), (uint64_t)member->now->wall.ns);
    member_send(member, server->conn);
}

static bool
sends_to_us(const struct member *member, const struct peer *server)
{
    for (uint32_t slot = 0; slot < member->peer_room; slot++) {
        const struct peer *peer = member->peers[slot];
        if (peer != NULL && member_answer_connection(member, peer) == server) {
            return true;
        }
    }
    return server->has_sent;
}

/* Each server has built-in functions. */
static bool
knows_functions(const struct member *member, const struct peer *server)
{
    const struct catalog_node *node =
        catalog_find_node(member->catalog, peer_text_span(&server->url));
    return node != NULL && catalog_next_of_node(node, NULL) != NULL;
}

static bool
may_repair(struct member *member, const struct peer *server)
{
    struct roster_node *node = roster_find(&member->roster, peer_text_span(&server->url));
    if (!instant_reached(node->repair_after, member->now->mono)) {
        return false;
    }
    node->repair_after = instant_after(member->now->mono, REPAIR_PAUSE_NS);
    return true;
}

/* The GOODBYE names another instance, so our STATUS lifts the departure at once. The offers that it removes follow. */
static void
evict(struct member *member, struct peer *peer)
{
    const struct goodbye goodbye = {
        .departing_node_url = member->config.url,
        .cluster_id = member->config.cluster_id,
        .instance_id = SPAN("replaced"),
        .reason = GOODBYE_MANUAL_REMOVAL,
        .timestamp = member->now->wall,
    };
    LOG_WARN(member->log, "peer.stale_dial", LOG_SPAN("peer", peer_text_span(&peer->url)),
        LOG_TEXT("advice", "the server was connected to another process with our URL and is made "
                           "to dial again; if that process still runs, give each its own URL"));
    buf_reset(&member->out);
    goodbye_encode(&member->out, &goodbye, member_unique(member, member->actions->arena));
    member_send(member, peer->conn);
    member_send_status(member, peer->conn);
    member_reset_invitation(peer);
    member_tell_all_again(member);
}

/* Without offers to follow the GOODBYE, the server would cache "not found". A new bridge has none until its links are up. */
static bool
has_offers(const struct member *member)
{
    return member->former_withdrawn ||
           heap_first(&member->offers[OFFER_FUNCTION].refreshes) != NULL;
}

static void
check(struct member *member, struct peer *peer)
{
    enum stale_dial_state state = peer->stale_dial.state;
    bool sends = sends_to_us(member, peer);
    peer->stale_dial.state = STALE_DIAL_NONE;
    if (sends && knows_functions(member, peer)) {
        return;
    }
    member->catalog_pending_until = instant_after(member->now->mono, RECOVERY_NS);
    if (state == STALE_DIAL_ANSWERED && !peer->stale_dial.is_asked_for_bridges && !sends &&
        member_runs_bridge(member)) {
        ask_for_bridges(member, peer);
    }
    if (state == STALE_DIAL_WATCHED) {
        peer->stale_dial.state = STALE_DIAL_PROBED;
        (void)echo_ask(member, peer->conn, ECHO_STIMULUS);
        member_send_status_as(member, peer->conn, SPAN(PROBE_ID));
    } else if (!sends && !has_offers(member)) {
        check_later(member, peer, STALE_DIAL_ANSWERED);
    } else if (may_repair(member, peer)) {
        if (sends) {
            peer->stale_dial.state = STALE_DIAL_REPLACING;
            member_doubt(member, peer_text_span(&peer->url), 0);
        } else {
            evict(member, peer);
        }
    }
}

void
member_stale_dial_due(struct member *member)
{
    if (!instant_reached(member->stale_dial_at, member->now->mono)) {
        return;
    }
    member->stale_dial_at = INSTANT_NEVER;
    for (uint32_t slot = 0; slot < member->peer_room && !member->stopping; slot++) {
        struct peer *peer = member->peers[slot];
        if (!peer_is_up(peer) || (peer->stale_dial.state != STALE_DIAL_WATCHED &&
                                     peer->stale_dial.state != STALE_DIAL_ANSWERED)) {
            continue;
        }
        if (instant_reached(peer->stale_dial.at, member->now->mono)) {
            check(member, peer);
        } else {
            member->stale_dial_at = instant_earlier(member->stale_dial_at, peer->stale_dial.at);
        }
    }
}

struct instant
member_catalog_pending_until(const struct member *member)
{
    return member->catalog_pending_until;
}
