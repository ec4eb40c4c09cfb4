/* SPDX-License-Identifier: Apache-2.0 */
/* pattern_set.h - distinct topic patterns, within the limits of one INTEREST. */
#ifndef BRIDGE_TOPICS_RULES_PATTERN_SET_H
#define BRIDGE_TOPICS_RULES_PATTERN_SET_H

#include "bridge/protocol/link_codec.h"
#include "core/wire/pubsub.h"

/* All zeros is an empty set. If the patterns do not fit, the set is `#`: the rules still judge each publication. */
struct pattern_set {
    struct span items[LINK_INTEREST_COUNT_MAX];
    struct text_list list;
    size_t size;
    bool is_all;
};

/* The set borrows the texts. */
static inline void
pattern_set_add(struct pattern_set *set, const struct text_list *patterns)
{
    set->list.items = set->items;
    for (uint32_t i = 0; i < patterns->count && !set->is_all; i++) {
        struct span pattern = patterns->items[i];
        if (text_list_has(&set->list, pattern)) {
            continue;
        }
        set->size += pattern.size;
        set->is_all = set->list.count == COUNT_OF(set->items) || set->size > LINK_INTEREST_SIZE_MAX;
        set->list.count = set->is_all ? 0 : set->list.count;
        set->items[set->list.count++] = set->is_all ? SPAN("#") : pattern;
    }
}

static inline bool
patterns_match(const struct text_list *patterns, struct span topic)
{
    for (uint32_t i = 0; i < patterns->count; i++) {
        if (pubsub_topic_matches(patterns->items[i], topic, false)) {
            return true;
        }
    }
    return false;
}

static inline bool
patterns_overlap(const struct text_list *patterns, struct span other)
{
    for (uint32_t i = 0; i < patterns->count; i++) {
        if (pubsub_patterns_overlap(patterns->items[i], other)) {
            return true;
        }
    }
    return false;
}

#endif
