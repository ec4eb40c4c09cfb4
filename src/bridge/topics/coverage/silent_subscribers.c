/* SPDX-License-Identifier: Apache-2.0 */
/* silent_subscribers.c - see silent_subscribers.h. */
#include "bridge/topics/coverage/silent_subscribers.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/topics/coverage/local_readers.h"

static struct span
node_of(const struct subscription *subscription)
{
    return ((const struct item *)subscription->owner)->is.key.node_id;
}

bool
silent_subscribers_are_listed(const struct bridge *bridge, struct span url)
{
    LIST_EACH (
        const struct subscription, subscription, &bridge->topics.subscribers.table.all, link) {
        if (span_equal(node_of(subscription), url)) {
            return true;
        }
    }
    return false;
}

void
silent_subscribers_await(struct bridge *bridge, struct source *source, struct instant since)
{
    buf_reset(&source->awaited_patterns);
    source->holds_kept = false;
    source->awaited_since = since;
    source->awaited_until = instant_after(since, ABSENCE_MAX_NS);
    bridge->topics.coverage.awaited_until = instant_after(bridge->now.mono, ABSENCE_MAX_NS);
    BRIDGE_EACH_LINK (bridge, link) {
        link->topics.wanted_until.ns = 0;
    }
    LIST_EACH (
        const struct subscription, subscription, &bridge->topics.subscribers.table.all, link) {
        const struct item *item = subscription->owner;
        if (!span_equal(node_of(subscription), source->url) ||
            local_readers_is_watcher(subscription)) {
            continue;
        }
        local_readers_note_departure(bridge, subscription);
        if (item->is.advertised_at.ns > source->awaited_stamp.ns) {
            source->awaited_stamp = item->is.advertised_at;
        }
        for (uint32_t i = 0; i < subscription->pattern_count; i++) {
            buf_add_u32(
                &source->awaited_patterns, (uint32_t)subscription_pattern(subscription, i).size);
            buf_add(&source->awaited_patterns, subscription_pattern(subscription, i));
        }
    }
}

void
silent_subscribers_note_break(
    struct bridge *bridge, struct source *source, struct instant proved_at)
{
    source->had_subscribers = silent_subscribers_are_listed(bridge, source->url);
    /* A member that returns may replace its first connection before it has named its subscriptions again. */
    if (coverage_is_silent(proved_at, bridge->now.mono)) {
        silent_subscribers_await(bridge, source, proved_at);
    }
}

void
silent_subscribers_note_return(const struct bridge *bridge, struct source *source)
{
    /* The same process soon names its subscriptions again. After a reboot, the subscribers have to start first. */
    const struct instant named_by = instant_after(
        bridge->now.mono, source->has_restarted ? PUBLICATION_WAIT_MAX_NS : TERM_SILENCE_NS);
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
silent_subscribers_are_awaited(const struct bridge *bridge, const struct source *source)
{
    return source->awaited_patterns.size > 0 &&
           !instant_reached(source->awaited_until, bridge->now.mono);
}

bool
silent_subscribers_may_read(
    const struct bridge *bridge, const struct source *source, struct span topic)
{
    return silent_subscribers_are_awaited(bridge, source) && was_read(source, topic);
}

struct instant
silent_subscribers_collect(
    const struct bridge *bridge, const struct topic_rule *rule, struct pattern_set *set)
{
    struct instant first_end = INSTANT_NEVER;
    EACH_SOURCE (bridge, source) {
        struct cursor patterns = cursor_over(buf_span(&source->awaited_patterns));
        const struct instant end = instant_earlier(
            source->awaited_until, instant_after(source->awaited_since, rule->keep.for_ns / 2));
        while (
            !instant_reached(end, bridge->now.mono) && patterns.rest.size > 0 && !patterns.failed) {
            const struct span pattern = cursor_bytes(&patterns, cursor_u32(&patterns));
            if (!patterns.failed && patterns_overlap(&rule->resulting, pattern)) {
                pattern_set_add(set, &(struct text_list){ &pattern, 1 });
                first_end = instant_earlier(first_end, end);
            }
        }
    }
    return first_end;
}

/*
 * The wait ages the exporter's log for all readers. So it is short once a first member is back, and at a hub, whose partners read too.
 * Before that it lasts up to REUNION_NS.
 */
struct instant
silent_subscribers_expected_until(const struct bridge *bridge, struct instant since)
{
    bool is_missing = false;
    struct instant joined_at = transit_is_used(&bridge->topics.transit) ? since : INSTANT_NEVER;
    if (instant_reached(bridge->topics.coverage.awaited_until, bridge->now.mono)) {
        return (struct instant){ 0 };
    }
    EACH_SOURCE (bridge, source) {
        bool is_back =
            source->state == SENDING_BEGINS && feeds_can_reach(bridge->member, source->url);
        joined_at = is_back ? instant_earlier(joined_at, source->changed_at) : joined_at;
        is_missing =
            is_missing || (silent_subscribers_are_awaited(bridge, source) &&
                              !(is_back && silent_subscribers_are_listed(bridge, source->url)));
    }
    uint64_t wait_ns = min_u64(instant_between(since, joined_at), REUNION_NS) + SIBLINGS_HEARD_NS;
    return is_missing ? instant_after(since, wait_ns) : (struct instant){ 0 };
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

/* Our connection to a member can time out before its connection to us. A new process has yet to see how its first dials end. */
static bool
may_be_silent(const struct bridge *bridge, struct span url)
{
    if (coverage_find(bridge, coverage_source_id(bridge, url)) == NULL) {
        return instant_between(bridge->started_at, bridge->now.mono) < 2 * TERM_SILENCE_NS;
    }
    return coverage_is_silent(sending_proved_at(bridge->member, url), bridge->now.mono);
}

/* A drained server is awaited for as long as a silent member. */
static bool
may_return(const struct bridge *bridge, struct span url)
{
    const struct instant paused_at = feeds_paused_at(bridge->member, url);
    return paused_at.ns == 0 ? may_be_silent(bridge, url)
                             : instant_between(paused_at, bridge->now.mono) < ABSENCE_MAX_NS;
}

bool
silent_subscribers_hold(
    struct bridge *bridge, struct span topic, const struct subscription *matches)
{
    /* A single subscriber is awaited anyway. */
    for (const struct subscription *match = matches; match != NULL && matches->next_match != NULL;
         match = match->next_match) {
        if (!feeds_can_reach(bridge->member, node_of(match)) &&
            may_return(bridge, node_of(match))) {
            return true;
        }
    }
    EACH_SOURCE (bridge, source) {
        if (silent_subscribers_may_read(bridge, source, topic) &&
            !is_read_again(bridge, source, matches)) {
            source->holds_kept = true;
            return true;
        }
    }
    return false;
}

struct span
bridge_awaited_member(const struct bridge *bridge)
{
    EACH_SOURCE (bridge, source) {
        if (source->state != SENDING_BEGINS && source->holds_kept &&
            silent_subscribers_are_awaited(bridge, source)) {
            return source->url;
        }
    }
    return SPAN_NONE;
}
