/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topic_filter.h - subscription patterns without their text, for INTEREST (docs/internals/link-protocol.md).
 *
 * A partner can test whether one of its topics has a subscriber, but cannot read what our cluster subscribes to.
 */
#ifndef BRIDGE_TOPICS_RULES_TOPIC_FILTER_H
#define BRIDGE_TOPICS_RULES_TOPIC_FILTER_H

#include "bridge/protocol/link_codec.h"

struct topic_filter {
    uint8_t bytes[LINK_FILTER_SIZE_MAX];
};

/* The filter of up to LINK_INTEREST_COUNT_MAX patterns, in `memory`. It passes each topic that one of them matches, and may pass more. */
struct span topic_filter_encode(const struct text_list *patterns, struct topic_filter *memory);

/* An empty filter passes all. Its bytes may be invalid. */
bool topic_filter_passes(struct span filter, struct span topic);

#endif
