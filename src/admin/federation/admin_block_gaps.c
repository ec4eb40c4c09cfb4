/* SPDX-License-Identifier: Apache-2.0 */
/* admin_block_gaps.c - the gaps of the blocks on this bridge and on its siblings; see admin_blocks.h. */
#include "admin/common/block_gap.h"
#include "admin/federation/block_set.h"
#include "admin/views/admin_bridge.h"

static bool
is_blocked(const struct admin_bridge *admin, struct span federation)
{
    return block_set_find(admin->blocks.set, federation) != NULL;
}

static bool
has_name(const json_t *set, struct span name)
{
    return json_object_getn(set, (const char *)name.data, name.size) != NULL;
}

/* Write the blocked federations into `names`, separated by commas. false: nothing is blocked. */
static bool
name_blocked(const struct admin_bridge *admin, struct reason *names)
{
    const char *federation = NULL;
    const json_t *entry = NULL;
    names->text[0] = '\0';
    json_object_foreach(admin->blocks.set, federation, entry)
    {
        if (is_blocked(admin, span_from_text(federation))) {
            reason_add(names, "%s%s", names->text[0] == '\0' ? "" : ", ", federation);
        }
    }
    return names->text[0] != '\0';
}

json_t *
admin_blocks_list_older_hubs(const struct admin_bridge *admin)
{
    json_t *links = json_array();
    json_t *hubs = NULL;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (!link.ignores_path_limits || is_blocked(admin, link.federation)) {
            continue;
        }
        hubs = hubs == NULL ? admin_bridge_list_hubs(admin) : hubs;
        if (has_name(hubs, link.federation)) {
            (void)json_array_append_new(links, admin_text(link.name));
        }
    }
    json_decref(hubs);
    return links;
}

json_t *
admin_blocks_list_non_hubs(const struct admin_bridge *admin)
{
    json_t *non_hubs = json_object();
    json_t *hubs = admin_bridge_list_hubs(admin);
    for (uint32_t i = 0; hubs != NULL && admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        const struct span name = link.federation;
        if (is_blocked(admin, name) || (link.state == LINK_UP && !has_name(hubs, name))) {
            (void)json_object_setn_new(non_hubs, (const char *)name.data, name.size, json_true());
        }
    }
    json_decref(hubs);
    return non_hubs;
}

/* The sibling in this slot; NULL unless it has answered. */
static const json_t *
answering_sibling(const struct admin_bridge *admin, size_t slot)
{
    const json_t *entry = admin->siblings.slots[slot].entry;
    return json_object_get(entry, "partners") != NULL ? entry : NULL;
}

static void
add_gap(json_t *gaps, const json_t *bridge, const json_t *non_hubs, const char *blocked)
{
    struct block_gap gap;
    if (bridge != NULL && block_gap_find(bridge, non_hubs, blocked, &gap)) {
        (void)json_array_append_new(
            gaps, json_pack("{s:O,s:o,s:s}", "bridge", json_object_get(bridge, "bridge"), "cause",
                      admin_string(gap.cause.text), "remedy", gap.remedy));
    }
}

json_t *
admin_blocks_list_gaps(const struct admin_bridge *admin)
{
    json_t *gaps = json_array();
    struct reason blocked;
    if (!name_blocked(admin, &blocked)) {
        return gaps;
    }
    json_t *non_hubs = NULL;
    json_t *own = json_pack("{s:o,s:o}", "bridge", admin_text(admin->name), "older_hubs",
        admin_blocks_list_older_hubs(admin));
    add_gap(gaps, own, NULL, blocked.text);
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        const json_t *sibling = answering_sibling(admin, i);
        if (sibling != NULL && non_hubs == NULL && block_gap_is_older(sibling)) {
            non_hubs = admin_blocks_list_non_hubs(admin);
        }
        add_gap(gaps, sibling, non_hubs, blocked.text);
    }
    json_decref(own);
    json_decref(non_hubs);
    return gaps;
}

static void
add_cautions(json_t *cautions, const json_t *sibling, const char *partner, const char *blocked)
{
    const char *name = admin_get_text(sibling, "bridge");
    const json_t *closed = json_object_get(json_object_get(sibling, "partners"), partner);
    const char *link = NULL;
    const json_t *value = NULL;
    struct reason key;
    struct reason text;
    reason_set(&text,
        "upgrade %s first: with an open link to %s, it lets calls pass the block of %s", name,
        partner, blocked);
    (void)json_object_set_new(cautions, partner, admin_string(text.text));
    json_object_foreach(json_object_get(closed, "links"), link, value)
    {
        reason_set(&key, "%s %s", name, link);
        (void)json_object_set_new(cautions, key.text, admin_string(text.text));
    }
}

json_t *
admin_blocks_list_cautions(const struct admin_bridge *admin)
{
    json_t *cautions = json_object();
    json_t *non_hubs = NULL;
    struct reason blocked;
    bool has_block = name_blocked(admin, &blocked);
    for (size_t i = 0; has_block && i < ADMIN_SIBLINGS_MAX; i++) {
        const json_t *sibling = answering_sibling(admin, i);
        const char *name = NULL;
        const json_t *partner = NULL;
        if (sibling == NULL || !block_gap_is_older(sibling)) {
            continue;
        }
        non_hubs = non_hubs == NULL ? admin_blocks_list_non_hubs(admin) : non_hubs;
        json_object_foreach(json_object_get(sibling, "partners"), name, partner)
        {
            if (json_is_true(json_object_get(partner, "blocked")) &&
                !is_blocked(admin, span_from_text(name)) &&
                block_gap_opens_with(sibling, non_hubs, name)) {
                add_cautions(cautions, sibling, name, blocked.text);
            }
        }
    }
    json_decref(non_hubs);
    return cautions;
}
