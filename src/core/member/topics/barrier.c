/* SPDX-License-Identifier: Apache-2.0 */
/* barrier.c - see barrier.h. */
#include "core/member/topics/barrier.h"

#include "base/ascii.h"
#include "base/reason.h"
#include "core/member/member_state.h"

#define ID_PREFIX "barrier-"

uint64_t
barrier_set(struct member *member)
{
    struct reason id;
    reason_set(&id, ID_PREFIX "%llu", (unsigned long long)++member->barrier);
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        struct conn_id conn = member_connection(member, node);
        if (conn.v != 0 && !member_is_bridge(member, peer_text_span(&node->url))) {
            node->barrier_asked = member->barrier;
            member_ask_for_echo(member, conn, span_from_text(id.text));
        }
    }
    return member->barrier;
}

bool
barrier_is_pending(const struct member *member, uint64_t number, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    return node != NULL && node->barrier_answered < number && number <= node->barrier_asked;
}

bool
barrier_take_response(struct member *member, struct span node_id, struct span request_id)
{
    struct roster_node *node = span_starts_with(request_id, SPAN(ID_PREFIX))
                                   ? roster_find(&member->roster, node_id)
                                   : NULL;
    return node != NULL && ascii_read_decimal(span_after(request_id, SPAN(ID_PREFIX).size),
                               node->barrier_asked, &node->barrier_answered);
}
