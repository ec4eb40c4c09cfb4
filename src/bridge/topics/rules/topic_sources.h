/* SPDX-License-Identifier: Apache-2.0 */
/* topic_sources.h - whether the rules would pass a topic, judged without a publication. A topic may be a pattern, or empty for any. */
#ifndef BRIDGE_TOPICS_RULES_TOPIC_SOURCES_H
#define BRIDGE_TOPICS_RULES_TOPIC_SOURCES_H

#include "bridge/state/bridge_state.h"

/* Whether the link's export rules pass this topic, if it comes straight from its origin. That may be our federation. */
bool topic_sources_is_exported(
    struct bridge *bridge, const struct link *link, const struct link_question *topic);

/* Whether the link's import rules reject the topic. false if the path of its origin is unknown. */
bool topic_sources_is_rejected(
    struct bridge *bridge, const struct link *link, const struct link_question *topic);

enum topic_source {
    TOPIC_SOURCE_NONE =
        0, /* the link does not lead to the origin, or the partner may not learn that */
    TOPIC_SOURCE_DENIED,
    TOPIC_SOURCE_OPEN,
};

/* Whether this hub would pass a topic of the link `to` on from the link `from`. If so, *name is its name there, until the next step. */
enum topic_source topic_sources_follow(struct bridge *bridge, const struct link *to,
    const struct link *from, const struct link_question *topic, struct span *name);

/* Whether the link exports a topic of our cluster, and its partner asks for it. */
bool topic_sources_is_sent(struct bridge *bridge, const struct link *link, struct span topic);

#endif
