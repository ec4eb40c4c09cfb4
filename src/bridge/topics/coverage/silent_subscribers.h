/* SPDX-License-Identifier: Apache-2.0 */
/*
 * silent_subscribers.h - the subscribers of a member that has fallen silent.
 *
 * They may still be connected to that member. So their kept topics wait up to ABSENCE_MAX_NS, also if others read them.
 * Their live topics go on for the others, and a copy waits in the member's parked feed.
 * A member that closes its connections without a silence has lost its subscribers, and nothing waits for it.
 */
#ifndef BRIDGE_TOPICS_COVERAGE_SILENT_SUBSCRIBERS_H
#define BRIDGE_TOPICS_COVERAGE_SILENT_SUBSCRIBERS_H

#include "bridge/topics/coverage/coverage.h"
#include "bridge/topics/rules/pattern_set.h"

/* Whether the member with this URL has a subscription in our catalog. */
bool silent_subscribers_are_listed(const struct bridge *bridge, struct span url);

/* Await the source's present subscribers. It has been silent since then. */
void silent_subscribers_await(struct bridge *bridge, struct source *source, struct instant since);

/* The source has ceased to send; all that it sent before `proved_at` has arrived. Call this before its subscriptions are removed. */
void silent_subscribers_note_break(
    struct bridge *bridge, struct source *source, struct instant proved_at);

/* The source sends again, and its `has_restarted` is set. */
void silent_subscribers_note_return(const struct bridge *bridge, struct source *source);

/* Whether the source had subscribers when it fell silent, and the wait for them goes on. */
bool silent_subscribers_are_awaited(const struct bridge *bridge, const struct source *source);

/* Whether the source had a subscriber of this topic when it fell silent, and may still return with it. */
bool silent_subscribers_may_read(
    const struct bridge *bridge, const struct source *source, struct span topic);

/*
 * Add to the set the awaited patterns that overlap this import rule, of members that are silent for less than half of its `keep.for`.
 * They live until the next step. Returns when the first of them ceases to count; INSTANT_NEVER: there is none.
 */
struct instant silent_subscribers_collect(
    const struct bridge *bridge, const struct topic_rule *rule, struct pattern_set *set);

/*
 * A link that has returned at `since` may be ahead of the members that the same fault had cut off. Returns until when a new term waits
 * for their subscribers; .ns 0: none is missing.
 */
struct instant silent_subscribers_expected_until(const struct bridge *bridge, struct instant since);

/* Whether a kept publication on this topic of our cluster has to wait. `matches` are the topic's present subscriptions. */
bool silent_subscribers_hold(
    struct bridge *bridge, struct span topic, const struct subscription *matches);

#endif
