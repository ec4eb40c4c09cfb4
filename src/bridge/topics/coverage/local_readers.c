/* SPDX-License-Identifier: Apache-2.0 */
/* local_readers.c - see local_readers.h. */
#include "bridge/topics/coverage/local_readers.h"

#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/rules/pattern_set.h"
#include "core/wire/pubsub.h"

bool
local_readers_is_watcher(const struct subscription *subscription)
{
    const struct item *item = subscription->owner;
    return span_starts_with(item->is.key.name, SPAN(PUBSUB_WATCHER_PREFIX));
}

/*
 * A server that has hung withdraws the subscriptions of its lost clients while no member hears it,
 * and then learns them back from the others. Only a living one gets a newer stamp, within 60 s.
 */
static bool
is_unproven(const struct bridge *bridge, const struct item *item)
{
    if (instant_reached(bridge->topics.coverage.awaited_until, bridge->now.mono)) {
        return false;
    }
    const struct source *source =
        coverage_find(bridge, coverage_source_id(bridge, item->is.key.node_id));
    return source != NULL && source->is_server && !source->has_restarted &&
           item->is.advertised_at.ns <= source->awaited_stamp.ns;
}

const struct subscription *
local_readers_match(struct bridge *bridge, struct span topic)
{
    struct subscription *first = subscriptions_match(&bridge->topics.subscribers.table, topic);
    for (struct subscription **next = &first; *next != NULL;) {
        if (local_readers_is_watcher(*next) || is_unproven(bridge, (*next)->owner)) {
            *next = (*next)->next_match;
        } else {
            next = &(*next)->next_match;
        }
    }
    return first;
}

static bool
is_kept(const struct topic_side *imports, struct span pattern)
{
    for (uint32_t i = 0; imports->keeps && i < imports->rule_count; i++) {
        const struct topic_rule *rule = &imports->rules[i];
        if (rule->keep.for_ns > 0 && patterns_overlap(&rule->resulting, pattern)) {
            return true;
        }
    }
    return false;
}

void
local_readers_note_departure(struct bridge *bridge, const struct subscription *subscription)
{
    if (local_readers_is_watcher(subscription)) {
        return;
    }
    BRIDGE_EACH_LINK (bridge, link) {
        for (uint32_t i = 0; i < subscription->pattern_count; i++) {
            const struct span pattern = subscription_pattern(subscription, i);
            if (is_kept(&link->topics.sides[POLICY_IMPORT], pattern)) {
                former_readers_add_pattern(
                    &link->topics.former_readers[POLICY_IMPORT], &bridge->mem, pattern);
            }
        }
    }
}
