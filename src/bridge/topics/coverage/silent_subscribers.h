/* SPDX-License-Identifier: Apache-2.0 */
/*
 * silent_subscribers.h - the subscribers of a member that has fallen silent.
 *
 * They may still be connected to that member. So their kept topics wait for as long as a subscription lives, also if others read them.
 * A member that closes its connections, or returns as a new process, has lost its subscribers, and nothing waits for it.
 */
#ifndef BRIDGE_TOPICS_COVERAGE_SILENT_SUBSCRIBERS_H
#define BRIDGE_TOPICS_COVERAGE_SILENT_SUBSCRIBERS_H

#include "bridge/topics/coverage/coverage.h"

/* The source has ceased to send; all that it sent before `proved_at` has arrived. Call this before its subscriptions are removed. */
void silent_subscribers_note_break(
    struct bridge *bridge, struct source *source, struct instant proved_at);

/* Whether a kept publication on this topic of our cluster has to wait. `matches` are the topic's present subscriptions. */
bool silent_subscribers_hold(
    struct bridge *bridge, struct span topic, const struct subscription *matches);

#endif
