/* SPDX-License-Identifier: Apache-2.0 */
/* subscriptions.c - patterns with the same prefix form a ring, and the map holds one member of each ring. */
#include "core/member/topics/subscriptions.h"

struct subscription_pattern {
    struct list ring;
    struct subscription *subscription;
    struct span text;
    struct span prefix;
    bool exact;
};

void
subscriptions_init(struct subscriptions *table, struct mem *mem, struct hash_key hash_key)
{
    *table = (struct subscriptions){ .mem = mem, .hash_key = hash_key };
    map_init_by_text(&table->by_prefix, mem, offsetof(struct subscription_pattern, prefix));
    list_init(&table->all);
}

void
subscriptions_destroy(struct subscriptions *table)
{
    LIST_EACH (struct subscription, subscription, &table->all, link) {
        subscriptions_remove(table, subscription);
    }
    map_destroy(&table->by_prefix);
}

static struct subscription_pattern *
next_in_ring(const struct subscription_pattern *pattern)
{
    return CONTAINER_OF(pattern->ring.next, struct subscription_pattern, ring);
}

/* false: no memory. */
static bool
index_pattern(struct subscriptions *table, struct subscription_pattern *pattern)
{
    uint64_t hash = hash_bytes(&table->hash_key, pattern->prefix);
    struct subscription_pattern *first = map_find(&table->by_prefix, hash, &pattern->prefix);
    if (first != NULL) {
        list_push(&first->ring, &pattern->ring);
        return true;
    }
    list_init(&pattern->ring);
    return map_insert(&table->by_prefix, hash, pattern);
}

static void
unindex_pattern(struct subscriptions *table, struct subscription_pattern *pattern)
{
    uint64_t hash = hash_bytes(&table->hash_key, pattern->prefix);
    if (list_empty(&pattern->ring)) {
        map_remove(&table->by_prefix, hash, &pattern->prefix);
    } else if (map_find(&table->by_prefix, hash, &pattern->prefix) == pattern) {
        map_replace(&table->by_prefix, hash, &pattern->prefix, next_in_ring(pattern));
    }
    list_remove(&pattern->ring);
}

struct subscription *
subscriptions_add(struct subscriptions *table, const struct pubsub_subscribe *wanted,
    struct span advertised_id, void *owner)
{
    size_t patterns_size = wanted->patterns.count * sizeof(struct subscription_pattern);
    size_t rest = patterns_size + text_list_text_size(&wanted->patterns) +
                  wanted->subscription_id.size + advertised_id.size;
    struct subscription *subscription = mem_take(table->mem, sizeof(*subscription) + rest);
    if (subscription == NULL) {
        return NULL;
    }
    struct packer packer = pack_into(subscription + 1, rest);
    subscription->size = sizeof(*subscription) + rest;
    subscription->patterns = pack_room(&packer, patterns_size);
    subscription->id = pack_text(&packer, wanted->subscription_id);
    subscription->advertised_id = pack_text(&packer, advertised_id);
    subscription->owner = owner;
    list_init(&subscription->of_owner);
    list_push(&table->all, &subscription->link);
    table->count++;
    for (uint32_t i = 0; i < wanted->patterns.count; i++) {
        struct subscription_pattern *pattern = &subscription->patterns[i];
        pattern->subscription = subscription;
        pattern->text = pack_text(&packer, wanted->patterns.items[i]);
        pattern->prefix = pubsub_pattern_prefix(pattern->text);
        pattern->exact = wanted->pattern_exact != NULL && wanted->pattern_exact[i];
        if (!index_pattern(table, pattern)) {
            subscriptions_remove(table, subscription);
            return NULL;
        }
        subscription->pattern_count++;
    }
    pack_done(&packer);
    return subscription;
}

void
subscriptions_remove(struct subscriptions *table, struct subscription *subscription)
{
    for (uint32_t i = 0; i < subscription->pattern_count; i++) {
        unindex_pattern(table, &subscription->patterns[i]);
    }
    list_remove(&subscription->link);
    list_remove(&subscription->of_owner);
    table->count--;
    mem_give(table->mem, subscription, subscription->size);
}

/* Chains the matches among the patterns of one prefix at *end, and returns the new end. */
static struct subscription **
match_prefix(
    struct subscriptions *table, struct span topic, struct span prefix, struct subscription **end)
{
    const struct subscription_pattern *first =
        map_find(&table->by_prefix, hash_bytes(&table->hash_key, prefix), &prefix);
    const struct subscription_pattern *pattern = first;
    while (pattern != NULL) {
        struct subscription *subscription = pattern->subscription;
        if (subscription->search != table->searches &&
            pubsub_topic_matches(pattern->text, topic, pattern->exact)) {
            subscription->search = table->searches;
            *end = subscription;
            end = &subscription->next_match;
        }
        pattern = next_in_ring(pattern) == first ? NULL : next_in_ring(pattern);
    }
    return end;
}

struct subscription *
subscriptions_match(struct subscriptions *table, struct span topic)
{
    struct subscription *first = NULL;
    struct subscription **end = &first;
    table->searches++;
    for (size_t size = 0; table->count > 0 && size <= topic.size; size++) {
        if (size == 0 || size == topic.size || topic.data[size] == '.') {
            end = match_prefix(table, topic, span_part(topic, 0, size), end);
        }
    }
    *end = NULL;
    return first;
}

bool
subscription_wants(const struct subscription *subscription, struct span topic)
{
    for (uint32_t i = 0; i < subscription->pattern_count; i++) {
        const struct subscription_pattern *pattern = &subscription->patterns[i];
        if (pubsub_topic_matches(pattern->text, topic, pattern->exact)) {
            return true;
        }
    }
    return false;
}

bool
subscription_overlaps(const struct subscription *subscription, struct span pattern)
{
    bool overlaps = false;
    for (uint32_t i = 0; i < subscription->pattern_count && !overlaps; i++) {
        overlaps = pubsub_patterns_overlap(subscription->patterns[i].text, pattern);
    }
    return overlaps;
}

struct span
subscription_pattern(const struct subscription *subscription, uint32_t index)
{
    return subscription->patterns[index].text;
}
