/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_spread.c - who gets a copy of a gossip message (docs/adr/0030).
 *
 * Each message names the peers of its sender, and a receiver passes it on only to the others. In a full mesh that is nobody.
 */
#include "core/member/member_state.h"

/* Of the URLs in one message. A peer that is not named gets more copies than it needs. */
#define SENT_TO_SIZE_MAX ((size_t)64 * 1024)

struct text_list
member_recipients(const struct member *member, struct arena *arena)
{
    struct span *urls = arena_take_raw(arena, member->roster.count * sizeof(*urls));
    uint32_t count = 0;
    size_t size = 0;
    LIST_EACH (link, &member->roster.nodes) {
        const struct roster_node *node = CONTAINER_OF(link, const struct roster_node, link);
        if (urls != NULL && size + node->url.size <= SENT_TO_SIZE_MAX &&
            member_connection(member, node).v != 0) {
            urls[count++] = peer_text_span(&node->url);
            size += node->url.size;
        }
    }
    /* An only peer learns nothing from its own name. */
    return (struct text_list){ .items = urls, .count = count > 1 ? count : 0 };
}

static void
mark(struct member *member, const struct text_list *urls)
{
    for (uint32_t i = 0; i < urls->count; i++) {
        struct roster_node *node = roster_find(&member->roster, urls->items[i]);
        if (node != NULL) {
            node->has_message = true;
        }
    }
}

static struct span
compose(struct member *member, const struct envelope *envelope, const struct gossip *gossip,
    struct actions *actions)
{
    struct gossip next = *gossip;
    next.sent_to = member_recipients(member, actions->arena);
    buf_reset(&member->out);
    gossip_encode_passed_on(&member->out, envelope, &next, member->config.url);
    if (member->out.overflowed || member->out.size > DIALED_MESSAGE_SIZE_MAX) {
        /* Not every connection takes it, so the list might be wrong. */
        next.sent_to.count = 0;
        buf_reset(&member->out);
        gossip_encode_passed_on(&member->out, envelope, &next, member->config.url);
    }
    return member_composed(member, actions);
}

void
member_pass_on(struct member *member, const struct peer *from, const struct envelope *envelope,
    const struct gossip *gossip, struct actions *actions)
{
    const struct span sender = peer_text_span(&from->url);
    struct span message = SPAN_NONE;
    bool composed = false;
    mark(member, &(struct text_list){ .items = &sender, .count = 1 });
    mark(member, &gossip->propagation_path);
    mark(member, &gossip->seen_by);
    mark(member, &gossip->sent_to);
    LIST_EACH (link, &member->roster.nodes) {
        struct roster_node *node = CONTAINER_OF(link, struct roster_node, link);
        struct conn_id conn = node->has_message ? CONN_NONE : member_connection(member, node);
        node->has_message = false;
        if (conn.v == 0) {
            continue;
        }
        if (!composed) {
            message = compose(member, envelope, gossip, actions);
            composed = true;
        }
        if (message.size > 0 && message.size <= member_size_limit(member, conn)) {
            actions_send(actions, conn, message);
            member->stats.gossip_passed_on++;
        }
    }
}
