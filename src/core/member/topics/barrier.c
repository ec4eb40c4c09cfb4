/* SPDX-License-Identifier: Apache-2.0 */
/* barrier.c - see barrier.h. */
#include "core/member/topics/barrier.h"

#include "core/member/member_state.h"

/* The answer passes all barriers so far. So a node has one open echo at most, unless it has left that unanswered. */
static void
ask(struct member *member, const struct roster_node *node)
{
    const struct echo_track *track = &node->echoes[ECHO_BARRIER];
    struct conn_id conn = member_connection(member, node);
    bool is_open = echo_is_open(track) &&
                   instant_between(track->asked_at, member->now->mono) < BARRIER_WAIT_NS;
    if (conn.v != 0 && track->asked < node->barrier && !is_open) {
        (void)echo_ask(member, conn, ECHO_BARRIER);
    }
}

void
barrier_include(struct member *member, struct roster_node *node, uint64_t number)
{
    node->barrier = number;
    ask(member, node);
}

uint64_t
barrier_set(struct member *member, bool asks_bridges)
{
    uint64_t number = echo_mark(member);
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (member_connection(member, node).v != 0 &&
            (asks_bridges || !member_is_bridge(member, peer_text_span(&node->url)))) {
            barrier_include(member, node, number);
        }
    }
    return number;
}

static bool
is_pending(const struct roster_node *node, uint64_t number)
{
    return node->echoes[ECHO_BARRIER].answered < number && number <= node->barrier &&
           !roster_is_drained(node);
}

bool
barrier_is_pending(const struct member *member, uint64_t number, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && is_pending(node, number);
}

bool
barrier_has_passed(const struct member *member, uint64_t number)
{
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (is_pending(node, number) && member_connection(member, node).v != 0) {
            return false;
        }
    }
    return true;
}

void
barrier_note_echo(struct member *member, struct span node_id)
{
    ask(member, roster_find(&member->roster, node_id));
}
