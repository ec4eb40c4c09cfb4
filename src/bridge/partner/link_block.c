/* SPDX-License-Identifier: Apache-2.0 */
/* link_block.c - see link_block.h. */
#include "bridge/partner/link_block.h"

#include "bridge/bridge_state.h"

static bool
is_listed(const struct bridge *bridge, struct span federation)
{
    const struct block_list *list = &bridge->block_list;
    return list->has != NULL && list->has(list->owner, federation);
}

enum link_block
link_block_find(const struct bridge *bridge, const struct link *link)
{
    if (link->config.is_disabled) {
        return LINK_BLOCK_FILES;
    }
    return is_listed(bridge, link_federation(link)) ? LINK_BLOCK_FEDERATION : LINK_BLOCK_NONE;
}

static bool
is_disabled_in_files(const struct bridge *bridge, struct span federation)
{
    bool has_link = false;
    BRIDGE_EACH_LINK (bridge, link) {
        if (span_equal(link_federation(link), federation)) {
            if (!link->config.is_disabled) {
                return false;
            }
            has_link = true;
        }
    }
    return has_link;
}

bool
link_block_covers_path(void *owner, const struct text_list *path)
{
    const struct bridge *bridge = owner;
    for (uint32_t i = 0; i + 1 < path->count; i++) {
        if (is_listed(bridge, path->items[i]) ||
            (bridge->has_disabled_link && is_disabled_in_files(bridge, path->items[i]))) {
            return true;
        }
    }
    return false;
}
