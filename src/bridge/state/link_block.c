/* SPDX-License-Identifier: Apache-2.0 */
/* link_block.c - see link_block.h. */
#include "bridge/state/link_block.h"

#include "bridge/state/bridge_state.h"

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

struct change
link_block_collect(struct bridge *bridge)
{
    const struct block_list *list = &bridge->block_list;
    struct blocked_names *blocked = &bridge->blocked;
    const uint32_t capacity = COUNT_OF(blocked->items);
    blocked->count = list->list == NULL ? 0 : list->list(list->owner, blocked->items, capacity);
    bridge->has_disabled_link = false;
    BRIDGE_EACH_LINK (bridge, link) {
        const struct text_list known = { blocked->items, blocked->count };
        const struct span federation = link_federation(link);
        bridge->has_disabled_link |= link->config.is_disabled;
        if (link->config.is_disabled && blocked->count < capacity &&
            !text_list_has(&known, federation) && is_disabled_in_files(bridge, federation)) {
            blocked->items[blocked->count++] = federation;
        }
    }
    return (struct change){ .kind = CHANGE_BLOCKS };
}

bool
link_block_covers_path(const void *owner, const struct text_list *path)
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
