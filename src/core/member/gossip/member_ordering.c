/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_ordering.c - whether a server can apply a removal before the advertisement that it ends.
 *
 * Updates go on the connection that we dialed. The one that the server dialed carries a snapshot, and updates until ours is up.
 * A server reads the two independently and keeps no tombstones, so a late advertisement brings back what was removed. An echo on
 * the server's connection shows when it has read everything there. Removals from before that are sent again (member_offers.c).
 */
#include "base/reason.h"
#include "core/member/member_state.h"

#define ECHO_ID_PREFIX MEMBER_CHECK_ID_PREFIX "order-"

/* A server that has not answered by then no longer delays the repetition for the others. */
#define ECHO_WAIT_NS (30 * SEC_NS)

void
member_note_advertised(struct peer *peer)
{
    if (peer->serial && !peer->dialed && peer->ordering != ORDERING_WANTED) {
        peer->ordering = ORDERING_UNCONFIRMED;
    }
}

static struct reason
echo_id(const struct peer *peer)
{
    struct reason id;
    reason_set(&id, ECHO_ID_PREFIX "%llu", (unsigned long long)peer->ordering_echo);
    return id;
}

static void
request_confirmation(struct member *member, struct peer *peer)
{
    if (peer->ordering == ORDERING_UNCONFIRMED) {
        peer->ordering = ORDERING_WANTED;
        peer->ordering_until = instant_after(member->now->mono, ECHO_WAIT_NS);
    }
    if (instant_reached(peer->ordering_until, member->now->mono)) {
        peer->ordering = ORDERING_CONFIRMED;
    } else if (peer->ordering == ORDERING_WANTED && list_empty(&peer->in_snapshots)) {
        peer->ordering = ORDERING_ASKED;
        peer->ordering_echo = member->next_ticket++;
        member_ask_for_echo(member, peer->conn, span_from_text(echo_id(peer).text));
    }
}

bool
member_confirm_ordering(struct member *member)
{
    bool is_confirmed = true;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        struct peer *inbound = member_peer(member, node->inbound);
        if (!peer_is_up(inbound) || inbound->ordering == ORDERING_CONFIRMED) {
            continue;
        }
        if (conn_equal(member_connection(member, node), inbound->conn)) {
            /* Removals follow the advertisements on this connection. A later wait starts anew. */
            inbound->ordering = ORDERING_UNCONFIRMED;
        } else {
            request_confirmation(member, inbound);
            is_confirmed = is_confirmed && inbound->ordering == ORDERING_CONFIRMED;
        }
    }
    return is_confirmed;
}

bool
member_take_ordering_echo(struct member *member, const struct peer *peer, struct span request_id)
{
    if (!span_starts_with(request_id, SPAN(ECHO_ID_PREFIX))) {
        return false;
    }
    const struct roster_node *node = roster_find(&member->roster, peer_text_span(&peer->url));
    struct peer *inbound = node == NULL ? NULL : member_peer(member, node->inbound);
    if (inbound != NULL && inbound->ordering == ORDERING_ASKED &&
        span_is(request_id, echo_id(inbound).text)) {
        inbound->ordering = ORDERING_CONFIRMED;
    }
    return true;
}
