/* SPDX-License-Identifier: Apache-2.0 */
/* admin_unshares.c - see admin_unshares.h. */
#include "admin/federation/admin_unshares.h"

#include "admin/common/unshares_json.h"
#include "admin/views/admin_bridge.h"

struct compiled {
    struct list link;
    struct reason partner;
    struct policy_overlay *overlay;
};

static const json_t *
find_partner(const json_t *set, struct span partner)
{
    return json_object_getn(set, (const char *)partner.data, partner.size);
}

static bool
find_overlay(void *owner, struct span partner, struct policy_overlay **overlay)
{
    struct admin_unshares *unshares = owner;
    *overlay = NULL;
    if (find_partner(unshares->set, partner) == NULL) {
        return true;
    }
    LIST_EACH (struct compiled, known, &unshares->overlays, link) {
        if (span_is(partner, known->partner.text)) {
            *overlay = known->overlay;
            return true;
        }
    }
    struct compiled *made = mem_take(&unshares->mem, sizeof(*made));
    if (made == NULL ||
        !unshares_create_overlay(find_partner(unshares->set, partner), &unshares->mem, overlay)) {
        mem_give(&unshares->mem, made, sizeof(*made));
        return false;
    }
    made->overlay = *overlay;
    reason_set(&made->partner, "%.*s", SPAN_ARGS(partner));
    list_push(&unshares->overlays, &made->link);
    return true;
}

/* Takes `set`, which may be NULL. A partner whose unshares stay keeps its overlay, so its links are not evaluated again. */
static void
replace_set(struct admin_unshares *unshares, json_t *set)
{
    LIST_EACH (struct compiled, known, &unshares->overlays, link) {
        const char *partner = known->partner.text;
        if (!json_equal(json_object_get(set, partner), json_object_get(unshares->set, partner))) {
            list_remove(&known->link);
            policy_overlay_unref(known->overlay);
            mem_give(&unshares->mem, known, sizeof(*known));
        }
    }
    json_decref(unshares->set);
    unshares->set = set;
}

static void
on_sibling(void *admin, json_t *other, const char *via)
{
    /* After a failure, the next round brings the set again. */
    (void)admin_unshares_merge(admin, other, via);
}

bool
admin_unshares_begin(struct admin_bridge *admin)
{
    struct admin_unshares *unshares = &admin->unshares;
    mem_init(&unshares->mem, SIZE_MAX);
    list_init(&unshares->overlays);
    admin->siblings.channel.unshares = unshares->set = json_object();
    admin->siblings.channel.on_unshares = on_sibling;
    bridge_use_overlays(admin->bridge, (struct overlay_source){ unshares, find_overlay });
    return unshares->set != NULL;
}

void
admin_unshares_end(struct admin_unshares *unshares)
{
    if (unshares->set != NULL) {
        replace_set(unshares, NULL);
    }
}

json_t *
admin_unshares_describe_news(const json_t *news)
{
    const json_t *first = json_array_get(news, 0);
    json_t *lines = json_array();
    for (size_t i = 0; i < json_array_size(news); i++) {
        (void)json_array_append(lines, json_object_get(json_array_get(news, i), "text"));
    }
    return json_pack("{s:O*,s:O*,s:o}", "subject", json_object_get(first, "partner"), "author",
        json_object_get(first, "author"), "difference", lines);
}

static void
report(struct admin_bridge *admin, json_t *item, const char *via)
{
    LOG_INFO(admin->admin.log, "unshares.changed", LOG_TEXT("change", admin_get_text(item, "text")),
        LOG_TEXT("via", via), LOG_TEXT("author", admin_get_text(item, "author")));
    if (admin->blocks.audit != NULL) {
        json_t *news = json_pack("[O]", item);
        json_t *record = json_pack(
            "{s:s,s:s,s:s}", "action", "unshares.change", "outcome", "applied", "via", via);
        (void)json_object_update_new(record, admin_unshares_describe_news(news));
        admin->blocks.audit(admin, record);
        json_decref(news);
    }
}

bool
admin_unshares_merge(struct admin_bridge *admin, const json_t *other, const char *via)
{
    struct admin_unshares *unshares = &admin->unshares;
    if (json_object_size(other) == 0 || json_equal(other, unshares->set)) {
        return true;
    }
    json_t *merged = unshares_merge(unshares->set, other);
    if (merged == NULL || json_equal(merged, unshares->set)) {
        json_decref(merged);
        return merged != NULL;
    }
    json_t *news = via == NULL ? NULL : unshares_list_news(unshares->set, merged);
    replace_set(unshares, merged);
    admin->siblings.channel.unshares = merged;
    bridge_note_blocks(admin->bridge);
    (void)admin_siblings_want_round(&admin->siblings);
    for (size_t i = 0; i < json_array_size(news); i++) {
        report(admin, json_array_get(news, i), via);
    }
    json_decref(news);
    return true;
}

const json_t *
admin_unshares_find(const struct admin_bridge *admin, const json_t *set, uint32_t link)
{
    return find_partner(set, bridge_link_stats(admin->bridge, link).federation);
}

const json_t *
admin_unshares_of_link(const struct admin_bridge *admin, uint32_t link)
{
    return admin_unshares_find(admin, admin->unshares.set, link);
}
