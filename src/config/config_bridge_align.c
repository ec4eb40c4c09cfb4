/* SPDX-License-Identifier: Apache-2.0 */
/* config_bridge_align.c - the engine's index of each link, and of each further member that max_bridges gives it. */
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
index_in(const struct config_bridge *running, const struct config_link *link, uint32_t member)
{
    for (size_t i = 0; running != NULL && i < running->link_count; i++) {
        if (member < running->links[i].bridge_max && is_same_link(&running->links[i], link)) {
            return running->links[i].indexes[member];
        }
    }
    return RIB_LINKS_MAX;
}

static bool
place(struct config_bridge *config, struct config_link *link, uint32_t member, uint32_t index)
{
    struct policy_set_bridge *bridge = &config->policy_bridge;
    struct policy_set_link placed = { .name = link->name, .federation = link->federation };
    if (index >= RIB_LINKS_MAX) {
        return false;
    }
    if (member > 0 && link->name != NULL) {
        char *name = yaml_doc_take(config->doc, LINK_NAME_SIZE);
        if (name == NULL) {
            return false;
        }
        (void)snprintf(name, LINK_NAME_SIZE, "%s%c%u", link->name, LINK_MEMBER_MARK, member + 1);
        placed.name = name;
        placed.group = link->name;
    }
    link->indexes[member] = index;
    bridge->links[index] = placed;
    bridge->link_count = index < bridge->link_count ? bridge->link_count : index + 1;
    return true;
}

bool
config_bridge_align(
    struct config_bridge *config, const struct config_bridge *running, const bool *used)
{
    struct policy_set_bridge *bridge = &config->policy_bridge;
    uint32_t next = 0;
    memset(bridge->links, 0, sizeof(bridge->links));
    bridge->link_count = running == NULL ? 0 : running->policy_bridge.link_count;
    /* First members first: at the start a link's index is then its position in the file. */
    for (uint32_t member = 0; member < CONFIG_LINK_BRIDGES_MAX; member++) {
        for (size_t i = 0; i < config->link_count; i++) {
            struct config_link *link = &config->links[i];
            if (member >= link->bridge_max) {
                continue;
            }
            while (used != NULL && next < RIB_LINKS_MAX && used[next]) {
                next++;
            }
            uint32_t index = index_in(running, link, member);
            if (!place(config, link, member, index == RIB_LINKS_MAX ? next++ : index)) {
                return false;
            }
        }
    }
    return true;
}
