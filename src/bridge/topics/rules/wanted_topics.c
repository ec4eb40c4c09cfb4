/* SPDX-License-Identifier: Apache-2.0 */
/* wanted_topics.c - see wanted_topics.h. */
#include "bridge/topics/rules/wanted_topics.h"

#include "bridge/topics/coverage/local_readers.h"
#include "bridge/topics/coverage/silent_subscribers.h"
#include "bridge/topics/rules/pattern_set.h"

/* The narrowed patterns of a link take at most half of a filter, which leaves room for its other rules. */
#define COUNT_MAX      (LINK_INTEREST_COUNT_MAX / 2)
#define TOTAL_SIZE_MAX (LINK_INTEREST_SIZE_MAX / 2)

/* The distinct patterns of the subscriptions that overlap the rule, with those of silent members. */
static void
collect_subscribed(
    const struct bridge *bridge, const struct topic_rule *rule, struct pattern_set *set)
{
    LIST_EACH (
        const struct subscription, subscription, &bridge->topics.subscribers.table.all, link) {
        if (local_readers_is_watcher(subscription)) {
            continue;
        }
        for (uint32_t i = 0; i < subscription->pattern_count && !set->is_all; i++) {
            const struct span pattern = subscription_pattern(subscription, i);
            pattern_set_add(
                set, &(struct text_list){ &pattern, patterns_overlap(&rule->resulting, pattern) });
        }
    }
    (void)silent_subscribers_collect(bridge, rule, set);
}

/* false: no memory. */
static bool
narrow_rule(const struct bridge *bridge, struct link *link, uint32_t index, struct pattern_set *set)
{
    const struct topic_rule *rule = &link->topics.sides[POLICY_IMPORT].rules[index];
    const struct policy *section = policy_section(link_policy(bridge, link), POLICY_TOPICS);
    struct pattern_set subscribed = { .size = 0 };
    struct text_list narrowed;
    collect_subscribed(bridge, rule, &subscribed);
    for (uint32_t i = 0; i < subscribed.list.count && !set->is_all; i++) {
        if (!policy_rule_topics_for(section, POLICY_IMPORT, index, subscribed.items[i],
                &link->topics.wanted_memory, &narrowed)) {
            return false;
        }
        for (uint32_t k = 0; k < narrowed.count; k++) {
            bool is_read =
                rule->renames || pubsub_patterns_overlap(narrowed.items[k], subscribed.items[i]);
            pattern_set_add(set, &(struct text_list){ &narrowed.items[k], is_read });
        }
    }
    return true;
}

/* A wider rule without `keep` would let the kept topics pass the filter too. */
static bool
overlaps_kept(const struct topic_side *imports, const struct topic_rule *rule)
{
    bool overlaps = rule->keep.for_ns > 0;
    for (uint32_t i = 0; i < imports->rule_count && !overlaps; i++) {
        const struct topic_rule *other = &imports->rules[i];
        for (uint32_t k = 0; other->keep.for_ns > 0 && k < other->matched.count; k++) {
            overlaps = overlaps || patterns_overlap(&rule->matched, other->matched.items[k]);
        }
    }
    return overlaps;
}

/*
 * Set each rule's `is_awaited`, and return until when that holds. An exporter passes over unwanted topics in favour of wanted ones. So
 * a silent member's topics stay wanted at a hub, and while the link has any subscriber. Otherwise the backlogs wait anyway.
 */
static struct instant
mark_awaited(const struct bridge *bridge, const struct topic_side *imports)
{
    struct instant until = INSTANT_NEVER;
    bool is_read = transit_is_used(&bridge->topics.transit);
    for (uint32_t i = 0; i < imports->rule_count; i++) {
        is_read = is_read || imports->rules[i].subscribers > 0;
    }
    bool may_await =
        is_read && !instant_reached(bridge->topics.coverage.awaited_until, bridge->now.mono);
    for (uint32_t i = 0; i < imports->rule_count; i++) {
        const struct instant end = may_await
                                       ? silent_subscribers_collect(bridge, &imports->rules[i],
                                             &(struct pattern_set){ .size = 0 })
                                       : INSTANT_NEVER;
        imports->rules[i].is_awaited = end.ns != INSTANT_NEVER.ns;
        until = instant_earlier(until, end);
    }
    /* A member's return brings the end forward, to TERM_SILENCE_NS from then at the earliest. */
    return may_await ? instant_earlier(until, instant_after(bridge->now.mono, TERM_SILENCE_NS))
                     : until;
}

void
wanted_topics_derive(const struct bridge *bridge, struct link *link)
{
    struct link_topics *topics = &link->topics;
    const struct topic_side *imports = &topics->sides[POLICY_IMPORT];
    uint32_t count = 0;
    size_t size = 0;
    if (!instant_reached(topics->wanted_until, bridge->now.mono) ||
        topics->policy_number != rib_policy_number(bridge->rib, link->index)) {
        return;
    }
    topics->wanted_until = mark_awaited(bridge, imports);
    arena_destroy(&topics->wanted_memory);
    for (uint32_t i = 0; i < imports->rule_count; i++) {
        struct topic_rule *rule = &imports->rules[i];
        rule->wanted = rule->matched;
        if ((rule->subscribers == 0 && !rule->is_awaited) || !overlaps_kept(imports, rule)) {
            continue;
        }
        struct pattern_set set = { .size = 0 };
        bool fits = narrow_rule(bridge, link, i, &set) && !set.is_all &&
                    count + set.list.count <= COUNT_MAX && size + set.size <= TOTAL_SIZE_MAX;
        if (fits && set.list.count == 0) {
            rule->wanted = (struct text_list){ .count = 0 };
            continue;
        }
        struct span *items =
            fits ? arena_take(&topics->wanted_memory, set.list.count * sizeof(*items)) : NULL;
        if (items != NULL) {
            memcpy(items, set.items, set.list.count * sizeof(*items));
            rule->wanted = (struct text_list){ items, set.list.count };
            count += set.list.count;
            size += set.size;
        }
    }
}
