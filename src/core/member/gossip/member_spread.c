/* SPDX-License-Identifier: Apache-2.0 */
/*
 * member_spread.c - sending gossip, and who gets a copy of it (docs/internals/membership.md#gossip).
 *
 * Each message names the peers of its sender, and a receiver passes it on only to the others. In a full mesh that is nobody.
 */
#include "core/member/member_state.h"

/* Of the URLs in one message. A peer that is not named gets more copies than it needs. */
#define SENT_TO_SIZE_MAX ((size_t)64 * 1024)

/* The `sent_to` of a message for all peers; valid until the roster changes. */
static struct text_list
member_recipients(const struct member *member, struct arena *arena)
{
    struct span *urls = arena_take_raw(arena, member->roster.count * sizeof(*urls));
    uint32_t count = 0;
    size_t size = 0;
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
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
compose(struct member *member, const struct envelope *envelope, const struct gossip *gossip)
{
    struct gossip next = *gossip;
    next.sent_to = member_recipients(member, member->actions->arena);
    buf_reset(&member->out);
    gossip_encode_passed_on(&member->out, envelope, &next, member->config.url);
    gossip_sign(&member->out, member_gossip_secret(member), member->mem);
    if (member->out.overflowed || member->out.size > DIALED_MESSAGE_SIZE_MAX) {
        /* Not every connection takes it, so the list might be wrong. */
        next.sent_to.count = 0;
        buf_reset(&member->out);
        gossip_encode_passed_on(&member->out, envelope, &next, member->config.url);
        gossip_sign(&member->out, member_gossip_secret(member), member->mem);
    }
    return member_composed(member);
}

void
member_pass_on(struct member *member, const struct peer *from, const struct envelope *envelope,
    const struct gossip *gossip)
{
    const struct span sender = peer_text_span(&from->url);
    struct span message = SPAN_NONE;
    bool composed = false;
    mark(member, &(struct text_list){ .items = &sender, .count = 1 });
    mark(member, &gossip->propagation_path);
    mark(member, &gossip->seen_by);
    mark(member, &gossip->sent_to);
    LIST_EACH (struct roster_node, node, &member->roster.nodes, link) {
        struct conn_id conn = node->has_message ? CONN_NONE : member_connection(member, node);
        node->has_message = false;
        if (conn.v == 0) {
            continue;
        }
        if (!composed) {
            message = compose(member, envelope, gossip);
            composed = true;
        }
        if (message.size > 0 && message.size <= member_size_limit(member, conn)) {
            actions_send(member->actions, conn, message);
            member->stats.gossip_passed_on++;
        }
    }
}

static struct span
message_id(struct member *member)
{
    struct span unique = member_unique(member, member->actions->arena);
    struct span id = ARENA_JOIN(member->actions->arena, member->config.url, SPAN(":"), unique);
    return id.data == NULL ? unique : id;
}

/*
 * Between clusters an advertisement goes as far as a call does. The first hop is not counted here, and one more is always
 * needed for the nodes of a cluster to hear of each other.
 */
static uint32_t
gossip_hops(const struct member_config *config)
{
    if (config->isolation.mode == ISOLATION_STRICT) {
        return 0;
    }
    return config->hops_max > 1 ? config->hops_max - 1 : 1;
}

/* Siblings that start together must find each other at once. For all else, a server's relay is only a fallback. */
static bool
may_relay_in_background(const struct member *member, const struct delta *delta)
{
    bool is_new_descriptor = delta->node_count > 0 && !member->refreshes_descriptor;
    return delta->for_servers && member_runs_bridge(member) && !is_new_descriptor;
}

/* false: more than every connection takes. */
static bool
compose_delta(struct member *member, struct delta *delta, bool travels)
{
    struct gossip_header header = {
        .message_id = message_id(member),
        .type_text = SPAN("catalog_update"),
        .sender_id = member->config.url,
        .sequence_number = ++member->sequence_number,
        .travels = travels,
        .max_hops = gossip_hops(&member->config),
        .relayed_in_background = may_relay_in_background(member, delta),
        .now = member->now->wall,
    };
    if (travels) {
        header.sent_to = member_recipients(member, member->actions->arena);
    }
    delta->update_id = header.message_id;
    delta->cluster_id = member->config.cluster_id;
    delta->sent_at = delta->has_sent_at ? delta->sent_at : member->now->wall;
    delta->has_sent_at = true;
    buf_reset(&member->out);
    gossip_encode_begin(&member->out, &header);
    delta_encode(&member->out, delta);
    gossip_encode_end(&member->out, &header);
    gossip_sign(&member->out, member_gossip_secret(member), member->mem);
    return !member->out.overflowed && member->out.size <= DIALED_MESSAGE_SIZE_MAX;
}

/*
 * `can_wait`: who is slow need not be told now, but has to be told all that there is once it has read what is queued.
 * Else a table that grows faster than it reads would cost it its connection.
 */
void
member_broadcast(struct member *member, struct span message, bool can_wait)
{
    if (message.size == 0) {
        return;
    }
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        struct peer *peer = member_peer(member, member_connection(member, node));
        if (peer != NULL && peer->congested && can_wait) {
            member_owe_snapshot(peer);
        } else if (peer != NULL) {
            actions_send(member->actions, peer->conn, message);
            if (can_wait) {
                member_note_advertised(peer);
            }
        }
    }
}

/* `count` items from `start` on of the one list that `whole` has. */
static struct delta
delta_part(const struct delta *whole, uint32_t start, uint32_t count)
{
    if (whole->function_count > 0) {
        return (struct delta){ .functions = &whole->functions[start], .function_count = count };
    }
    if (whole->node_count > 0) {
        return (struct delta){ .nodes = &whole->nodes[start], .node_count = count };
    }
    if (whole->node_removal_count > 0) {
        return (struct delta){ .node_removals = &whole->node_removals[start],
            .node_removal_count = count };
    }
    if (whole->item_count > 0) {
        return (struct delta){ .items = &whole->items[start], .item_count = count };
    }
    if (whole->item_removal_count > 0) {
        return (struct delta){ .item_removals = &whole->item_removals[start],
            .item_removal_count = count };
    }
    return (struct delta){ .function_removals = &whole->function_removals[start],
        .function_removal_count = count };
}

static uint32_t
delta_count(const struct delta *whole)
{
    return whole->function_count + whole->node_count + whole->function_removal_count +
           whole->node_removal_count + whole->item_count + whole->item_removal_count;
}

/* What is there can wait; that something is gone cannot. */
static void
send_composed(struct member *member, struct conn_id conn, const struct delta *whole)
{
    bool advertises = whole->function_count > 0 || whole->item_count > 0;
    if (conn.v == 0) {
        member_broadcast(member, member_composed(member), advertises);
        return;
    }
    member_send(member, conn);
    if (advertises) {
        member_note_advertised(member_peer(member, conn));
    }
}

/* What is too large even alone harms nobody else: it is not told. */
static void
report_too_large(struct member *member)
{
    member_count_too_large(member, 1);
    LOG_WARN(member->log, "advertisement.too_large", LOG_SPAN("node", member->config.url),
        LOG_U64("bytes", member->out.size));
}

/* Who hears a message to `conn`, or with CONN_NONE to everybody. */
struct audience {
    bool has_server; /* of the reference */
    bool is_whole_cluster;
};

static struct audience
audience_of(const struct member *member, struct conn_id conn)
{
    if (conn.v != 0) {
        return (struct audience){ .has_server = member_peer(member, conn)->serial };
    }
    struct audience audience = { .is_whole_cluster =
                                     member->config.isolation.mode == ISOLATION_STRICT };
    LIST_EACH (const struct roster_node, node, &member->roster.nodes, link) {
        const struct peer *peer = member_peer(member, member_connection(member, node));
        audience.has_server |= peer != NULL && peer->serial;
        audience.is_whole_cluster &= peer != NULL || node->listing == ROSTER_UNLISTED;
    }
    return audience;
}

/*
 * Whether receivers may relay a message for everybody. Servers keep every message, and flood each that may travel, in any order:
 * a busy one brings back what was removed meanwhile. Their snapshots can give a newcomer a function that has just been withdrawn,
 * so such removals travel. A bridge's service records never do: it corrects each member that connects.
 */
static bool
may_travel(const struct member *member, const struct delta *whole, struct audience audience)
{
    bool has_items = whole->item_count + whole->item_removal_count > 0;
    if (!audience.has_server || (whole->function_count == 0 && !has_items)) {
        return true;
    }
    bool has_services =
        (whole->item_count > 0 && whole->items[0].key.kind == ITEM_SERVICE) ||
        (whole->item_removal_count > 0 && whole->item_removals[0].kind == ITEM_SERVICE);
    return has_services && member_runs_bridge(member)
               ? member->config.isolation.mode != ISOLATION_STRICT
               : !audience.is_whole_cluster;
}

/* In as many messages as it takes for every connection to take them. */
void
member_tell(struct member *member, struct conn_id conn, const struct delta *whole)
{
    uint32_t count = delta_count(whole);
    uint32_t part_count = 0;
    const struct audience audience = audience_of(member, conn);
    bool travels = conn.v == 0 && may_travel(member, whole, audience);
    for (uint32_t start = 0; start < count; start += part_count) {
        bool fits = false;
        part_count = (count - start) * 2;
        while (!fits && part_count > 1) {
            part_count /= 2;
            struct delta part = delta_part(whole, start, part_count);
            part.for_servers = audience.has_server;
            fits = compose_delta(member, &part, travels);
        }
        if (fits) {
            send_composed(member, conn, whole);
        } else {
            report_too_large(member);
        }
    }
}

void
member_send_verbatim(struct member *member, struct conn_id conn, struct delta delta)
{
    if (compose_delta(member, &delta, false)) {
        member_send(member, conn);
    }
}
