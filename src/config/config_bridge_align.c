/* SPDX-License-Identifier: Apache-2.0 */
/* config_bridge_align.c - the engine's index of each link. */
#include <string.h>

#include "config/config_bridge.h"

/* Another far bridge is another link: what came from the old one says nothing of the new one. */
static bool
is_same_link(const struct config_link *a, const struct config_link *b)
{
    return config_same_text(a->bridge, b->bridge) && strcmp(a->name, b->name) == 0 &&
           strcmp(a->federation, b->federation) == 0;
}

/* RIB_LINKS_MAX: it is new. */
static uint32_t
index_in(const struct config_bridge *running, const struct config_link *link)
{
    for (size_t i = 0; running != NULL && i < running->link_count; i++) {
        if (is_same_link(&running->links[i], link)) {
            return running->links[i].index;
        }
    }
    return RIB_LINKS_MAX;
}

bool
config_bridge_align(
    struct config_bridge *config, const struct config_bridge *running, const bool *used)
{
    struct policy_set_bridge *bridge = &config->policy_bridge;
    uint32_t next = 0;
    memset(bridge->links, 0, sizeof(bridge->links));
    bridge->link_count = running == NULL ? 0 : running->policy_bridge.link_count;
    for (size_t i = 0; i < config->link_count; i++) {
        struct config_link *link = &config->links[i];
        while (used != NULL && next < RIB_LINKS_MAX && used[next]) {
            next++;
        }
        link->index = index_in(running, link);
        link->index = link->index == RIB_LINKS_MAX ? next++ : link->index;
        if (link->index >= RIB_LINKS_MAX) {
            return false;
        }
        bridge->links[link->index] = (struct policy_set_link){ link->name, link->federation };
        bridge->link_count =
            link->index < bridge->link_count ? bridge->link_count : link->index + 1;
    }
    return true;
}
