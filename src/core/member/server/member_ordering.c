/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_ordering.c - whether a server can apply a removal before the advertisement that it ends.
 *
 * Updates go on the connection that we dialed. The one that the server dialed carries a snapshot, and updates until ours is up.
 * A server reads the two independently and keeps no tombstones, so a late advertisement brings back what was removed. An echo on
 * the server's connection shows when it has read everything there. Removals from before that are sent again (member_offers.c).
 */
#include "core/member/member_state.h"

/* A server that has not answered by then no longer delays the repetition for the others. */
#define ECHO_WAIT_NS (30 * SEC_NS)

void
member_note_advertised(struct peer *peer)
{
    if (peer->serial && !peer->dialed && peer->ordering.state != ORDERING_WANTED) {
        peer->ordering.state = ORDERING_UNCONFIRMED;
    }
}

static void
request_confirmation(struct member *member, struct peer *peer)
{
    if (peer->ordering.state == ORDERING_UNCONFIRMED) {
        peer->ordering.state = ORDERING_WANTED;
        peer->ordering.until = instant_after(member->now->mono, ECHO_WAIT_NS);
    }
    if (instant_reached(peer->ordering.until, member->now->mono)) {
        peer->ordering.state = ORDERING_CONFIRMED;
    } else if (peer->ordering.state == ORDERING_WANTED && list_empty(&peer->in_snapshots)) {
        peer->ordering.state = ORDERING_ASKED;
        (void)echo_ask(member, peer->conn, ECHO_ORDERING);
    }
}

bool
member_confirm_ordering(struct member *member)
{
    bool is_confirmed = true;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        struct peer *inbound = member_peer(member, node->inbound);
        if (peer_is_up(inbound) && inbound->ordering.state == ORDERING_ASKED &&
            !echo_is_open(&node->echoes[ECHO_ORDERING])) {
            inbound->ordering.state = ORDERING_CONFIRMED;
        }
        if (!peer_is_up(inbound) || inbound->ordering.state == ORDERING_CONFIRMED) {
            continue;
        }
        if (conn_equal(member_connection(member, node), inbound->conn)) {
            /* Removals follow the advertisements on this connection. A later wait starts anew. */
            inbound->ordering.state = ORDERING_UNCONFIRMED;
        } else {
            request_confirmation(member, inbound);
            is_confirmed = is_confirmed && inbound->ordering.state == ORDERING_CONFIRMED;
        }
    }
    return is_confirmed;
}
