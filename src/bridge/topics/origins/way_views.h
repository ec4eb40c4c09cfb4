/* SPDX-License-Identifier: Apache-2.0 */
/* way_views.h - the ways of a session, for operators. All is borrowed until the next step. */
#ifndef BRIDGE_TOPICS_ORIGINS_WAY_VIEWS_H
#define BRIDGE_TOPICS_ORIGINS_WAY_VIEWS_H

#include "bridge/protocol/link_way.h"
#include "bridge/topics/topics_view.h"

enum way_state {
    WAY_TAKEN = 0,
    WAY_STANDBY,
    WAY_OPEN,    /* no way is chosen yet */
    WAY_DOWN,    /* its link does not work */
    WAY_REFUSED, /* by the import rules */
    WAY_BLOCKED, /* its path has a blocked federation */
    WAY_BARRED,  /* `keep` pins another way */
};

struct way_view {
    struct link_way_names names;
    struct text_list path; /* in `names`; it ends with the partner */
    enum way_state state;
    struct span
        chosen; /* the partner of the way that is taken or pinned, or the URL of a sibling that has it; or empty */
    bool is_wanted;
};

/*
 * The ways over which the session could take origins: start with *cursor = 0, until false. There are none unless it carries. The
 * partner's own is among them only if that origin has another way too.
 */
bool bridge_next_way(
    const struct bridge *bridge, uint32_t session, uint32_t *cursor, struct way_view *view);

/* "standby" */
const char *way_state_name(enum way_state state);

/* The path by which the link's policy has judged a recent topic. */
struct text_list bridge_topic_path(const struct bridge *bridge, uint32_t link,
    enum policy_direction direction, const struct recent_topic *seen, struct link_way_names *names);

/* Whether a federation before the last one of this path is blocked. */
bool bridge_blocks_path(const struct bridge *bridge, const struct text_list *path);

/* An origin whose chosen way lacks topics that a way on standby has. */
struct incomplete_origin {
    const void *cursor;
    struct span federation;
    struct span chosen; /* the partner of the chosen way */
    uint32_t missing_count;
    struct {
        struct span topic;
        struct span partner; /* that has it */
    } missing[4];            /* the oldest ones */
};
/* Start with a NULL cursor, until false. */
bool bridge_next_incomplete_origin(const struct bridge *bridge, struct incomplete_origin *view);

/* Whether this bridge or a sibling exports topics in transit. */
bool bridge_passes_topics(const struct bridge *bridge);

#endif
