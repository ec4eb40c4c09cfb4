/* SPDX-License-Identifier: Apache-2.0 */
/* member_contact.c - see member_contact.h. */
#include "core/member/member_contact.h"

#include "core/member/member_state.h"

#define MISSED_STATUS_MAX 3u

/* Bridges that report their coverage send STATUS to each other every second, until one of them announces its stop. */
static uint64_t
status_interval_ns(const struct member *member, const struct roster_node *node)
{
    return node->status.has_coverage && node->stop.state == STOP_RUNNING && !member->stopping
               ? SEC_NS
               : MEMBER_STATUS_NS;
}

struct member_contact
member_contact_of(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    if (node == NULL) {
        return (struct member_contact){ .is_connected = false };
    }
    struct member_contact contact = {
        .is_stopping = node->stop.state != STOP_RUNNING,
        .is_restarting = node->stop.state == STOP_RESTARTING,
    };
    const struct peer *peer = member_peer(member, member_connection(member, node));
    if (peer == NULL) {
        return contact;
    }
    contact.is_connected = true;
    contact.ignores_calls = member_ignores_calls(member, node);
    /* Any message is a sign of life, not only a STATUS. */
    contact.heard_at.ns = member->now->mono.ns - member_silence_ns(member, node_id);
    contact.overdue_at =
        instant_after(contact.heard_at, MISSED_STATUS_MAX * status_interval_ns(member, node));
    contact.instance_id = peer_text_span(&peer->instance_id);
    return contact;
}

uint64_t
member_lifeless_ns(const struct member *member, struct span node_id)
{
    const struct roster_node *node = roster_find(&member->roster, node_id);
    if (node == NULL) {
        return 0;
    }
    uint64_t silence_ns = member_silence_ns(member, node_id);
    if (silence_ns != UINT64_MAX) {
        return roster_fails_check(node) ? silence_ns : 0;
    }
    return node->alive_at.ns == 0 ? 0 : instant_between(node->alive_at, member->now->mono);
}
