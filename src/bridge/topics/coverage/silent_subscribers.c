/* SPDX-License-Identifier: Apache-2.0 */
/* silent_subscribers.c - see silent_subscribers.h. */
#include "bridge/topics/coverage/silent_subscribers.h"

#include "base/cursor.h"

static struct span
node_of(const struct subscription *subscription)
{
    return ((const struct item *)subscription->owner)->is.key.node_id;
}

void
silent_subscribers_note_break(
    struct bridge *bridge, struct source *source, struct instant proved_at)
{
    /* A member that returns may replace its first connection before it has named its subscriptions again. */
    bool notes = coverage_is_silent(proved_at, bridge->now.mono);
    if (notes) {
        buf_reset(&source->awaited_patterns);
        source->awaited_until = instant_after(proved_at, ABSENCE_MAX_NS);
        bridge->topics.coverage.awaited_until = instant_after(bridge->now.mono, ABSENCE_MAX_NS);
    }
    source->had_subscribers = false;
    LIST_EACH (
        const struct subscription, subscription, &bridge->topics.subscribers.table.all, link) {
        bool is_own = span_equal(node_of(subscription), source->url);
        source->had_subscribers |= is_own;
        for (uint32_t i = 0; notes && is_own && i < subscription->pattern_count; i++) {
            buf_add_u32(
                &source->awaited_patterns, (uint32_t)subscription_pattern(subscription, i).size);
            buf_add(&source->awaited_patterns, subscription_pattern(subscription, i));
        }
    }
}

void
silent_subscribers_note_return(const struct bridge *bridge, struct source *source)
{
    /* The same process names its subscriptions again within this time. */
    const struct instant named_by =
        instant_after(bridge->now.mono, source->has_restarted ? 0 : TERM_SILENCE_NS);
    source->awaited_until = instant_earlier(source->awaited_until, named_by);
}

static bool
was_read(const struct source *source, struct span topic)
{
    struct cursor patterns = cursor_over(buf_span(&source->awaited_patterns));
    while (patterns.rest.size > 0 && !patterns.failed) {
        if (pubsub_topic_matches(cursor_bytes(&patterns, cursor_u32(&patterns)), topic, false)) {
            return true;
        }
    }
    return false;
}

bool
silent_subscribers_may_read(
    const struct bridge *bridge, const struct source *source, struct span topic)
{
    return !instant_reached(source->awaited_until, bridge->now.mono) && was_read(source, topic);
}

static bool
is_read_again(struct bridge *bridge, const struct source *source, const struct subscription *match)
{
    while (match != NULL && !span_equal(node_of(match), source->url)) {
        match = match->next_match;
    }
    return match != NULL && source->state == SENDING_BEGINS &&
           feeds_can_reach(bridge->member, source->url);
}

bool
silent_subscribers_hold(
    struct bridge *bridge, struct span topic, const struct subscription *matches)
{
    /* Our connection to a member can time out before its connection to us. A single subscriber is awaited anyway. */
    for (const struct subscription *match = matches; match != NULL && matches->next_match != NULL;
         match = match->next_match) {
        if (!feeds_can_reach(bridge->member, node_of(match)) &&
            coverage_is_silent(
                sending_proved_at(bridge->member, node_of(match)), bridge->now.mono)) {
            return true;
        }
    }
    EACH_SOURCE (bridge, source) {
        if (silent_subscribers_may_read(bridge, source, topic) &&
            !is_read_again(bridge, source, matches)) {
            return true;
        }
    }
    return false;
}
