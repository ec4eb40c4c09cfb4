/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_readers.h - which subscriptions of our cluster count as readers of kept topics.
 *
 * A kept publication is confirmed once a reader's server has it. The other subscriptions get their
 * copies too, but must not use up a backlog.
 */
#ifndef BRIDGE_TOPICS_COVERAGE_LOCAL_READERS_H
#define BRIDGE_TOPICS_COVERAGE_LOCAL_READERS_H

#include "bridge/state/bridge_state.h"

/* Whether the subscriber has asked not to count, as `mpregctl subscribe` does on a terminal. */
bool local_readers_is_watcher(const struct subscription *subscription);

/* subscriptions_match() without watchers, and without those that a silence has left in doubt. */
const struct subscription *local_readers_match(struct bridge *bridge, struct span topic);

/* The subscription ends, or may have ended. Links that import its topics with `keep` await it. */
void local_readers_note_departure(struct bridge *bridge, const struct subscription *subscription);

#endif
