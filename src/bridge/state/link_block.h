/* SPDX-License-Identifier: Apache-2.0 */
/* link_block.h - which links and paths a block covers. link_admin.h has what a block does to a link. */
#ifndef BRIDGE_STATE_LINK_BLOCK_H
#define BRIDGE_STATE_LINK_BLOCK_H

#include "bridge/bridge.h"
#include "bridge/state/change.h"

struct link;

/* The blocked federations, from both sources, as calls name them to hubs. The names are borrowed. */
struct blocked_names {
    struct span items[LINK_CALL_AVOID_MAX + 1];
    uint32_t count; /* above LINK_CALL_AVOID_MAX: the list is incomplete */
};

/* Rebuild bridge->blocked. Call it at the start, and whenever the block list or the configuration of links has changed. */
MUST_CHECK struct change link_block_collect(struct bridge *bridge);

enum link_block link_block_find(const struct bridge *bridge, const struct link *link);

/*
 * Whether a federation before the last one of this path is blocked: by the block list, or by `enabled: false` in each link to it.
 * `owner` is the bridge. The last one is the neighbour, whose link is closed if it is blocked.
 */
bool link_block_covers_path(const void *owner, const struct text_list *path);

#endif
