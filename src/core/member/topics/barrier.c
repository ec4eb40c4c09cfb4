/* SPDX-License-Identifier: Apache-2.0 */
/* barrier.c - see barrier.h. */
#include "core/member/topics/barrier.h"

#include "base/ascii.h"
#include "base/minmax.h"
#include "base/reason.h"
#include "core/member/member_state.h"

#define ID_PREFIX "barrier-"

/* The answer passes all barriers so far. So a node has one open echo at most, unless it has left that unanswered. */
static void
ask(struct member *member, struct roster_node *node)
{
    struct roster_barrier *barrier = &node->barrier;
    struct conn_id conn = member_connection(member, node);
    bool is_open = barrier->answered < barrier->asked &&
                   instant_between(barrier->asked_at, member->now->mono) < BARRIER_WAIT_NS;
    if (conn.v != 0 && barrier->asked < barrier->wanted && !is_open) {
        struct reason id;
        barrier->asked = barrier->wanted;
        barrier->asked_at = member->now->mono;
        reason_set(&id, ID_PREFIX "%llu", (unsigned long long)barrier->asked);
        member_ask_for_echo(member, conn, span_from_text(id.text));
    }
}

uint64_t
barrier_set(struct member *member)
{
    member->barrier++;
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        if (member_connection(member, node).v != 0 &&
            !member_is_bridge(member, peer_text_span(&node->url))) {
            node->barrier.wanted = member->barrier;
            ask(member, node);
        }
    }
    return member->barrier;
}

bool
barrier_is_pending(const struct member *member, uint64_t number, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && node->barrier.answered < number && number <= node->barrier.wanted;
}

bool
barrier_take_response(struct member *member, struct span node_id, struct span request_id)
{
    uint64_t number = 0;
    struct roster_node *node = span_starts_with(request_id, SPAN(ID_PREFIX))
                                   ? roster_find(&member->roster, node_id)
                                   : NULL;
    if (node == NULL || !ascii_read_decimal(span_after(request_id, SPAN(ID_PREFIX).size),
                            node->barrier.asked, &number)) {
        return false;
    }
    node->barrier.answered = max_u64(node->barrier.answered, number);
    ask(member, node);
    return true;
}
