/* SPDX-License-Identifier: Apache-2.0 */
/* drain.c - see drain.h. */
#include "core/member/server/drain.h"

#include "core/member/member_state.h"
#include "core/member/topics/feeds.h"
#include "core/member/topics/namespace_policy.h"

/* Well below the time for which a call waits for its only provider. */
constexpr uint64_t PROBE_INTERVAL_NS = SEC_NS;

void
drain_note_refusal(struct member *member, struct span node_id)
{
    struct roster_node *node = roster_find(&member->roster, node_id);
    const struct peer *peer = member_peer_of(member, node_id);
    if (peer == NULL || !peer->serial) {
        return;
    }
    member_check_note_refusal(node);
    sending_note_refusal(member, node);
    if (roster_is_drained(node)) {
        return;
    }
    node->drained_at = member->now->mono;
    member->drains_due = instant_earlier(
        drain_deadline(member), instant_after(member->now->mono, PROBE_INTERVAL_NS));
    LOG_INFO(member->log, "peer.drained", LOG_SPAN("peer", peer_text_span(&node->url)));
    feeds_free(member, peer, member->actions);
    member_tell_reached(member, node);
}

/* An echo from before the drain may be answered after a refusal. The next refusal corrects that, and nothing is lost by it. */
void
drain_note_echo(struct member *member, struct span node_id)
{
    struct roster_node *node = roster_find(&member->roster, node_id);
    if (!roster_is_drained(node)) {
        return;
    }
    node->drained_at.ns = 0;
    LOG_INFO(member->log, "peer.serves_again", LOG_SPAN("peer", node_id));
    namespace_policy_ask_first(member, member_peer(member, node->dialed));
    feeds_sweep(member);
    member_tell_reached(member, node);
}

void
drain_probe(struct member *member)
{
    if (!instant_reached(drain_deadline(member), member->now->mono)) {
        return;
    }
    member->drains_due.ns = 0;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        if (roster_is_drained(node) && member_connection(member, node).v != 0) {
            (void)echo_ask(member, member_connection(member, node), ECHO_STIMULUS);
            member->drains_due = instant_after(member->now->mono, PROBE_INTERVAL_NS);
        }
    }
}

struct instant
drain_deadline(const struct member *member)
{
    return member->drains_due.ns == 0 ? INSTANT_NEVER : member->drains_due;
}
