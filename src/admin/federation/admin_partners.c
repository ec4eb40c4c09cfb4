/* SPDX-License-Identifier: Apache-2.0 */
/* admin_partners.c - what a bridge grants each partner, in a form that siblings can compare. */
#include <inttypes.h>

#include "admin/common/unshares_json.h"
#include "admin/views/admin_bridge.h"
#include "config/policy_store.h"

static void
add_to_set(json_t *partner, const char *set, const char *item)
{
    (void)json_object_set_new(json_object_get(partner, set), item, json_true());
}

static struct reason
digest_policy(const struct policy_file *file)
{
    struct reason digest;
    reason_set(&digest, "%016" PRIx64, file == NULL ? 0 : file->rules_hash);
    return digest;
}

json_t *
admin_partners_list_unshared(const struct policy_file *file)
{
    json_t *list = json_array();
    for (uint32_t i = 0; file != NULL && i < file->unshare_count; i++) {
        const struct policy_file_unshare *item = &file->unshares[i];
        (void)json_array_append_new(
            list, json_pack("{s:s,s:s}", "section", policy_subject_name(item->subject),
                      item->is_origin ? "origin" : "pattern", item->name));
    }
    return list;
}

/* A partner without unshared exports lacks the key. Links that share a policy add its list once. */
static void
add_unshared(json_t *partner, const struct policy_file *file)
{
    if (file != NULL && file->unshare_count > 0 &&
        json_object_get(json_object_get(partner, "policy"), digest_policy(file).text) == NULL) {
        json_t *list = admin_partners_list_unshared(file);
        (void)json_array_extend(list, json_object_get(partner, "unshared"));
        (void)json_object_set_new(partner, "unshared", list);
    }
}

static bool
carries_traffic(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    return link->state == LINK_UP && !link->is_silent && !link->disabled && !link->drained &&
           link->session->stalls == 0 && !bridge_is_stopping(admin->bridge) &&
           cluster_verdict(bridge_member(admin->bridge)) == CLUSTER_USABLE;
}

/* {federation: {links, policy, working, trust, blocked, in_maintenance}}. Siblings may name and count their links differently, so these are sets. */
static json_t *
describe_partners(const struct admin_bridge *admin)
{
    const struct policy_set *set = &policy_store_in_use(admin->policies)->set;
    json_t *partners = json_object();
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct policy_set_link *link = &set->bridge->links[i];
        size_t index = link->name == NULL || admin->tls == NULL
                           ? SIZE_MAX
                           : tls_context_find_link(admin->tls, span_from_text(link->name));
        if (index == SIZE_MAX) {
            continue; /* a reload is replacing the link */
        }
        if (json_object_get(partners, link->federation) == NULL) {
            (void)json_object_set_new(partners, link->federation,
                json_pack("{s:{},s:{},s:{},s:{},s:b}", "links", "policy", "working", "trust",
                    "blocked", true));
        }
        json_t *partner = json_object_get(partners, link->federation);
        const struct bridge_link_stats stats = bridge_link_stats(admin->bridge, i);
        if (!stats.disabled) {
            (void)json_object_set_new(partner, "blocked", json_false());
        }
        if (stats.disabled && stats.block == LINK_BLOCK_NONE) {
            (void)json_object_set_new(partner, "in_maintenance", json_true());
        }
        struct reason hash = digest_policy(set->of_link[i]);
        add_unshared(partner, set->of_link[i]);
        add_to_set(partner, "links", link->name);
        add_to_set(partner, "policy", hash.text);
        if (carries_traffic(admin, &stats)) {
            add_to_set(partner, "working", hash.text);
        }
        const char *identity = tls_context_settings(admin->tls)->links[index].identity;
        reason_set(&hash, "%016" PRIx64 " %s",
            hash_bytes(&(struct hash_key){ 0 },
                tls_context_trust_digest(admin->tls, span_from_text(link->name))),
            identity == NULL ? "any" : identity);
        add_to_set(partner, "trust", hash.text);
    }
    return partners;
}

/* The federations whose topics this bridge imports, as a set. */
static json_t *
describe_carried(const struct admin_bridge *admin)
{
    json_t *carried = json_object();
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (admin_bridge_is_carrying(admin, i)) {
            const struct span name = bridge_link_stats(admin->bridge, i).federation;
            (void)json_object_setn_new(carried, (const char *)name.data, name.size, json_true());
        }
    }
    return carried;
}

json_t *
admin_partners_describe(const struct admin_bridge *admin)
{
    /* A sibling of 0.8.0 reports a gap in each block unless it gets "shares_blocks" and "older_hubs". */
    return json_pack("{s:o,s:s?,s:o,s:b,s:O*,s:o,s:[],s:O*,s:O*,s:b}", "bridge",
        admin_text(admin->name), "url", admin->siblings.channel.url, "partners",
        describe_partners(admin), "shares_blocks", true, "blocks", admin->blocks.set, "carries",
        describe_carried(admin), "older_hubs", "silences", admin->alerts.silences.set, "unshares",
        admin->unshares.set, "has_provider", member_has_provider(bridge_member(admin->bridge)));
}

const char *
admin_partners_find_cover(const struct admin_bridge *admin, const struct bridge_link_stats *link)
{
    const struct span federation = link->federation;
    const struct policy_file *file =
        admin->policies == NULL ? NULL
                                : policy_store_in_use(admin->policies)->set.of_link[link->index];
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        const json_t *entry = admin->siblings.slots[i].entry;
        const json_t *partner = json_object_getn(
            json_object_get(entry, "partners"), (const char *)federation.data, federation.size);
        if (partner != NULL && json_object_get(json_object_get(partner, "working"),
                                   digest_policy(file).text) != NULL) {
            return admin_get_text(entry, "bridge");
        }
    }
    return NULL;
}

bool
admin_partners_agree(const struct admin_bridge *admin, struct span federation)
{
    static const char *const keys[] = { "policy", "trust", "blocked" };
    const json_t *differences = admin->siblings.differences;
    for (size_t i = 0; i < json_array_size(differences); i++) {
        if (span_equal(admin_get_span(json_array_get(differences, i), "partner"), federation)) {
            return false;
        }
    }
    const char *name = (const char *)federation.data;
    json_t *own = admin->policies == NULL ? NULL : describe_partners(admin);
    const json_t *ours = json_object_getn(own, name, federation.size);
    bool agrees = own != NULL;
    SIBLINGS_EACH (i, &admin->siblings) {
        const json_t *partners = json_object_get(admin->siblings.slots[i].entry, "partners");
        const json_t *theirs = json_object_getn(partners, name, federation.size);
        agrees = agrees && partners != NULL;
        for (size_t k = 0; agrees && ours != theirs && k < COUNT_OF(keys); k++) {
            agrees = json_equal(json_object_get(ours, keys[k]), json_object_get(theirs, keys[k]));
        }
    }
    json_decref(own);
    return agrees;
}

static void
add_difference(json_t *differences, const char *partner, const char *part, json_t *message)
{
    (void)json_array_append_new(differences,
        json_pack("{s:s,s:s,s:o}", "partner", partner, "part", part, "message", message));
}

/* An unshared export that a sibling of 0.8.0, which cannot learn it, does not have in its file either; or NULL. */
static const json_t *
find_unlearnt(const json_t *unshares, const json_t *in_file)
{
    UNSHARES_EACH (unshares, id, unshare) {
        const struct policy_scope scope = unshare_scope(unshare);
        bool is_missing = !unshare_is_lifted(unshare) && scope.direction == POLICY_EXPORT;
        for (size_t i = 0; is_missing && i < json_array_size(in_file); i++) {
            is_missing = !unshare_has_scope(json_array_get(in_file, i), &scope);
        }
        if (is_missing) {
            return unshare;
        }
    }
    return NULL;
}

void
admin_partners_compare(json_t *differences, const json_t *a, const json_t *b, bool rules)
{
    static const char *const sets[] = { "policy", "trust" };
    const char *names[] = { admin_get_text(a, "bridge"), admin_get_text(b, "bridge") };
    const char *name = NULL;
    const json_t *ours = NULL;
    json_object_foreach(json_object_get(a, "partners"), name, ours)
    {
        const json_t *theirs = json_object_get(json_object_get(b, "partners"), name);
        /* A link that a verb has disabled on one bridge is no difference. It has the finding link-closed. */
        if (json_is_false(json_object_get(ours, "blocked")) &&
            !json_is_true(json_object_get(theirs, "in_maintenance")) &&
            !json_is_false(json_object_get(theirs, "blocked"))) {
            add_difference(differences, name, "block",
                json_sprintf("Partner %s is served by %s, but %s on %s", name, names[0],
                    theirs == NULL ? "not configured" : "disabled or blocked", names[1]));
        }
        const json_t *unlearnt =
            rules && theirs != NULL && json_object_get(b, "unshares") == NULL &&
                    json_equal(json_object_get(ours, "policy"), json_object_get(theirs, "policy"))
                ? find_unlearnt(json_object_get(json_object_get(a, "unshares"), name),
                      json_object_get(theirs, "unshared"))
                : NULL;
        if (unlearnt != NULL) {
            add_difference(differences, name, "policy",
                json_sprintf(
                    "The %s is unshared for partner %s on %s, but %s is too old to learn that",
                    unshare_describe_names(unlearnt).text, name, names[0], names[1]));
        }
        for (size_t i = 0; rules && theirs != NULL && i < COUNT_OF(sets); i++) {
            if (!json_equal(json_object_get(ours, sets[i]), json_object_get(theirs, sets[i]))) {
                add_difference(differences, name, sets[i],
                    json_sprintf("The %s for partner %s differs between %s and %s", sets[i], name,
                        names[0], names[1]));
            }
        }
    }
}
