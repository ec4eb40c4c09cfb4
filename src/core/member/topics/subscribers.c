/* SPDX-License-Identifier: Apache-2.0 */
/* subscribers.c - see subscribers.h. */
#include "core/member/topics/subscribers.h"

#include "core/member/member_state.h"
#include "core/member/topics/feeds.h"
#include "core/wire/message_fields.h"

static bool
is_of_item(const void *subscription, const void *item)
{
    return ((const struct subscription *)subscription)->owner == item;
}

void
subscribers_init(struct subscribers *subscribers, struct mem *mem, struct hash_key hash_key)
{
    subscriptions_init(&subscribers->table, mem, hash_key);
    map_init(&subscribers->by_item, mem, is_of_item);
}

void
subscribers_destroy(struct subscribers *subscribers)
{
    subscriptions_destroy(&subscribers->table);
    map_destroy(&subscribers->by_item);
}

struct subscription *
subscribers_find(const struct subscribers *subscribers, const struct item *item)
{
    return map_find(
        &subscribers->by_item, item_key_hash(&subscribers->table.hash_key, &item->is.key), item);
}

/* false: no memory. */
static bool
follow(struct subscribers *subscribers, const struct item *item, uint64_t hash,
    struct message_scratch *scratch)
{
    struct pubsub_subscribe wanted = { .pattern_exact = NULL };
    if (!item_read_list(&item->is, "patterns", scratch, &wanted.patterns)) {
        return false;
    }
    struct subscription *added =
        subscriptions_add(&subscribers->table, &wanted, SPAN_NONE, (void *)(uintptr_t)item);
    if (added != NULL && !map_insert(&subscribers->by_item, hash, added)) {
        subscriptions_remove(&subscribers->table, added);
        return false;
    }
    return added != NULL;
}

void
subscribers_notice(struct subscribers *subscribers, enum item_change change,
    const struct item *item, struct message_scratch *scratch, struct log *log)
{
    const struct item_key *key = &item->is.key;
    uint64_t hash = item_key_hash(&subscribers->table.hash_key, key);
    if (change == ITEM_REFRESHED && map_find(&subscribers->by_item, hash, item) != NULL) {
        return;
    }
    struct subscription *known = map_remove(&subscribers->by_item, hash, item);
    if (known != NULL) {
        subscriptions_remove(&subscribers->table, known);
    }
    if (change != ITEM_GOES && !follow(subscribers, item, hash, scratch)) {
        LOG_WARN(log, "pubsub.not_followed", LOG_SPAN("subscription", key->name),
            LOG_SPAN("node", key->node_id), LOG_TEXT("reason", "out of memory"));
    }
}

void
subscribers_write_item(
    struct buf *out, struct span id, const struct text_list *patterns, const struct text_list *tags)
{
    struct json_writer writer = json_write_into(out);
    json_begin_object(&writer);
    json_put_string(&writer, "subscription_id", id);
    message_write_list(&writer, "patterns", patterns);
    json_put_string(&writer, "scope", SPAN("zone"));
    message_write_list(&writer, "tags", tags);
    json_end_object(&writer);
}

bool
subscribers_is_of_bridge(const struct item *item, struct span *what)
{
    const struct item_key *key = &item->is.key;
    size_t prefix_size = SPAN(FEED_ID_PREFIX).size;
    if (!span_starts_with(key->name, SPAN(FEED_ID_PREFIX)) ||
        !span_starts_with(span_after(key->name, prefix_size), key->node_id) ||
        key->name.size == prefix_size + key->node_id.size) {
        return false;
    }
    *what = span_after(key->name, prefix_size + key->node_id.size + 1);
    return true;
}

struct conn_id
subscribers_connection(const struct member *member, struct span node_id)
{
    const struct peer *peer = member_peer_of(member, node_id);
    return peer == NULL ? CONN_NONE : peer->conn;
}
