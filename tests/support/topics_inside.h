/* SPDX-License-Identifier: Apache-2.0 */
/* topics_inside.h - the private state of topics, for tests that check more than the views show. */
#ifndef TESTS_SUPPORT_TOPICS_INSIDE_H
#define TESTS_SUPPORT_TOPICS_INSIDE_H

#include "bridge/state/bridge_state.h"

static inline const struct link_topics *
bridge_link_topics(const struct bridge *bridge, uint32_t link)
{
    return &bridge_link(bridge, link)->topics;
}

static inline const struct session_topics *
bridge_session_topics(const struct bridge *bridge, uint32_t session)
{
    return &bridge_session(bridge, session)->topics;
}

static inline const struct bridge_keep *
bridge_keep(const struct bridge *bridge)
{
    return &bridge->keep;
}

/* A list of struct origin. */
static inline const struct list *
bridge_origins(const struct bridge *bridge)
{
    return &bridge->topics.transit.origins;
}

/* All zeros: the link has none. */
static inline const struct stream_gap *
newest_gap(const struct link_topics *topics)
{
    static const struct stream_gap none = { .from.ns = 0 };
    return topics->streams.gap_count == 0 ? &none : &topics->streams.gaps[0];
}

#endif
