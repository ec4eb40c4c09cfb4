/* SPDX-License-Identifier: Apache-2.0 */
/* topics.c - the subscribers of this node: advertising and notifying them. */
#include "node/topics/topics.h"

#include "core/member/gossip/seen.h"
#include "node/clients.h"
#include "node/topics/held.h"

/* The backlog takes no more than this part of the node's memory. */
#define BACKLOG_MEMORY_DIVISOR 16u

void
topics_init(struct node *node)
{
    struct topics *topics = &node->topics;
    size_t share = node->config.live.memory_max / BACKLOG_MEMORY_DIVISOR;
    const struct backlog_limits limits = {
        .count = BACKLOG_COUNT_MAX,
        .size = share < BACKLOG_SIZE_MAX ? share : BACKLOG_SIZE_MAX,
        .age_ns = TOPICS_BACKLOG_NS,
    };
    subscriptions_init(&topics->local, &node->mem, node->hash_key);
    subscribers_init(&topics->remote, &node->mem, node->hash_key);
    backlog_init(&topics->backlog, &node->mem, &limits);
    list_init(&topics->held);
    topics->held_due = INSTANT_NEVER;
}

void
topics_destroy(struct node *node)
{
    struct topics *topics = &node->topics;
    subscriptions_destroy(&topics->local);
    subscribers_destroy(&topics->remote);
    backlog_destroy(&topics->backlog);
    held_destroy(node);
    mem_give(&node->mem, topics->seen, topics->seen == NULL ? 0 : sizeof(*topics->seen));
}

/* Subscribing. */

static struct item_key
key_of(const struct node *node, struct span id)
{
    return (struct item_key){ .kind = ITEM_TOPIC, .node_id = node->config.member.url, .name = id };
}

/* A client's id is unique on its connection only. The catalog shows it unless another client uses it. */
static struct span
choose_id(struct node *node, struct span id)
{
    const struct item_key key = key_of(node, id);
    bool usable = id.size > 0 && items_find(member_items(node->member), &key) == NULL;
    return usable ? id : member_unique(node->member, &node->arena);
}

enum items_result
topics_advertise(struct node *node, struct span id, const struct text_list *patterns)
{
    buf_reset(&node->out);
    subscribers_write_item(&node->out, id, patterns, &(struct text_list){ .count = 0 });
    struct span members = node_composed(node);
    return members.data == NULL ? ITEMS_FULL
                                : member_advertise(node->member, ITEM_TOPIC, members, 0);
}

struct subscription *
topics_subscribe(struct node *node, struct client *client, const struct pubsub_subscribe *wanted,
    struct subscription *old, struct span *error)
{
    struct subscriptions *local = &node->topics.local;
    struct span id = old != NULL ? old->advertised_id : choose_id(node, wanted->subscription_id);
    struct subscription *subscription = subscriptions_add(local, wanted, id, client);
    if (subscription == NULL) {
        *error = SPAN("out of memory");
        return NULL;
    }
    enum items_result result = topics_advertise(node, id, &wanted->patterns);
    if (result != ITEMS_OK) {
        *error = result == ITEMS_TOO_LARGE
                     ? SPAN("the patterns are too large; use several subscriptions")
                     : SPAN("the catalog is full");
        subscriptions_remove(local, subscription);
        return NULL;
    }
    if (old != NULL) {
        subscriptions_remove(local, old);
    }
    return subscription;
}

void
topics_unsubscribe(struct node *node, struct subscription *subscription)
{
    const struct item_key key = key_of(node, subscription->advertised_id);
    /* Unknown if the node is stopping: it has withdrawn everything. */
    (void)member_unadvertise(node->member, &key);
    subscriptions_remove(&node->topics.local, subscription);
}

/* Notifying. */

/* The notification is `head`, `message` and the content of node->out. */
static void
notify(struct node *node, const struct subscription *subscription, struct span topic,
    struct span head, struct span message)
{
    const struct client *client = subscription->owner;
    struct topics_stats *stats = &node->stats.topics;
    if (client->congested) {
        stats->drops[TOPICS_DROP_SLOW_CLIENT]++;
        LOG_WARN(node->log, "pubsub.not_notified", LOG_SPAN("subscription", subscription->id),
            LOG_SPAN("topic", topic), LOG_U64("connection", client->conn.v),
            LOG_TEXT("reason", "the subscriber does not read"));
        return;
    }
    const struct span parts[] = { head, message, node_composed(node) };
    if (parts[2].data == NULL) {
        stats->drops[TOPICS_DROP_NO_MEMORY]++;
        node->actions.lost++;
    } else if (head.size + message.size + parts[2].size > MESSAGE_SIZE_MAX) {
        stats->drops[TOPICS_DROP_TOO_LARGE]++;
    } else {
        stats->notified++;
        actions_send_parts(&node->actions, client->conn, parts, COUNT_OF(parts));
    }
}

void
topics_deliver(struct node *node, const struct pubsub_publish *published)
{
    const struct subscription *match = subscriptions_match(&node->topics.local, published->topic);
    for (; match != NULL; match = match->next_match) {
        buf_reset(&node->out);
        pubsub_notification_encode_tail(&node->out, published->message_id, match->id);
        notify(node, match, published->topic, SPAN(PUBSUB_NOTIFICATION_HEAD), published->message);
    }
}

void
topics_replay(struct node *node, const struct subscription *subscription, struct backlog *backlog,
    uint64_t age_ns)
{
    if (age_ns == 0) {
        return;
    }
    backlog_expire(backlog, node->now.mono);
    LIST_EACH (const struct backlog_entry, entry, &backlog->entries, link) {
        if (instant_between(entry->stored_at, node->now.mono) <= age_ns &&
            subscription_wants(subscription, entry->topic)) {
            /* A copy: the backlog may change before the host has sent it. */
            buf_reset(&node->out);
            pubsub_notification_encode(
                &node->out, entry->message, entry->message_id, subscription->id);
            notify(node, subscription, entry->topic, SPAN_NONE, SPAN_NONE);
        }
    }
}
