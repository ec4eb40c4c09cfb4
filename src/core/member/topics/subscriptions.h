/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subscriptions.h - a table of subscriptions, searched by topic.
 *
 * Patterns are indexed by their segments before the first wildcard. A search costs one lookup for each segment of the topic,
 * and a comparison only with the patterns that begin as the topic does.
 */
#ifndef CORE_MEMBER_SUBSCRIPTIONS_H
#define CORE_MEMBER_SUBSCRIPTIONS_H

#include "base/hash.h"
#include "base/list.h"
#include "base/map.h"
#include "core/wire/pubsub.h"

struct subscription_pattern;

struct subscription {
    struct span id;
    struct span advertised_id;       /* its id in the catalog */
    void *owner;                     /* the caller's */
    struct list of_owner;            /* the caller's; unlinked when the subscription is removed */
    struct subscription *next_match; /* see subscriptions_match() */
    /* Private to subscriptions.c. */
    struct list link;
    struct subscription_pattern *patterns;
    uint32_t pattern_count;
    uint64_t search; /* the last that found it */
    size_t size;
};

struct subscriptions {
    struct mem *mem;
    struct hash_key hash_key;
    struct map by_prefix;
    struct list all;
    uint32_t count;
    uint64_t searches;
};

void subscriptions_init(struct subscriptions *table, struct mem *mem, struct hash_key hash_key);
void subscriptions_destroy(struct subscriptions *table);

/* Texts are copied. wanted->pattern_exact may be NULL: none is exact. NULL: no memory. */
MUST_CHECK struct subscription *subscriptions_add(struct subscriptions *table,
    const struct pubsub_subscribe *wanted, struct span advertised_id, void *owner);
void subscriptions_remove(struct subscriptions *table, struct subscription *subscription);

/* All that want `topic`, each once, chained by next_match until the next search or removal; or NULL. */
struct subscription *subscriptions_match(struct subscriptions *table, struct span topic);

bool subscription_wants(const struct subscription *subscription, struct span topic);

/* Whether some topic matches both `pattern` and a pattern of the subscription. */
bool subscription_overlaps(const struct subscription *subscription, struct span pattern);

/* `index` is below pattern_count. */
struct span subscription_pattern(const struct subscription *subscription, uint32_t index);

#endif
