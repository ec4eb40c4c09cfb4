/* SPDX-License-Identifier: Apache-2.0 */
/*
 * wanted_topics.h - the topics of each import rule with `keep` that have a subscriber, by their names on the link.
 *
 * The partner lets go of what is asked for. So the filter of an INTEREST passes only these.
 */
#ifndef BRIDGE_TOPICS_RULES_WANTED_TOPICS_H
#define BRIDGE_TOPICS_RULES_WANTED_TOPICS_H

#include "bridge/state/bridge_state.h"

/* Bring `wanted` and `is_awaited` of the link's import rules up to date. With too many subscriptions, or no memory, `wanted` is the whole rule. */
void wanted_topics_derive(const struct bridge *bridge, struct link *link);

#endif
