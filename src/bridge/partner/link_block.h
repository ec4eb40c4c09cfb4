/* SPDX-License-Identifier: Apache-2.0 */
/* link_block.h - which links and paths a block covers. link_admin.h has what a block does to a link. */
#ifndef BRIDGE_PARTNER_LINK_BLOCK_H
#define BRIDGE_PARTNER_LINK_BLOCK_H

#include "bridge/bridge.h"

struct link;

enum link_block link_block_find(const struct bridge *bridge, const struct link *link);

/*
 * Whether a federation before the last one of this path is blocked: by the block list, or by `enabled: false` in each link to it.
 * `owner` is the bridge. The last one is the neighbour, whose link is closed if it is blocked.
 */
bool link_block_covers_path(void *owner, const struct text_list *path);

#endif
