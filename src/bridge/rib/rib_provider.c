/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_provider.c - nodes of the cluster that serve a function come and go: that makes and ends services for the links
 * (rib_export.c), and decides whether links may offer the same name (rib_offer.c).
 */
#include "base/minmax.h"
#include "bridge/rib/rib_state.h"

/* Judge again the services of this name whose twins now withhold them, or no longer do. */
static void
review_twins(struct rib *rib, const struct rib_name *name)
{
    for (struct rib_service *service = name->services; service != NULL;
         service = service->next_of_name) {
        for (uint32_t link = 0;
             (service->twins > 0 || service->had_twins) && link < rib->config.link_count; link++) {
            const struct rib_slot *slot = rib_slot_find(rib, link, service);
            if (slot != NULL && (slot->exported == NULL && slot->reason == PRUNE_POLICY_REJECTED) !=
                                    rib_twins_withhold(rib, link, service)) {
                rib_rejudge_service(rib, service, link);
            }
        }
        service->had_twins = service->twins > 0;
    }
}

void
rib_reconsider(struct rib *rib, struct span name)
{
    rib->changes++;
    struct rib_name *known = rib_name_find(rib, spelling_bare(rib->namespace, name));
    known = known != NULL ? known : rib_name_find(rib, name);
    if (known != NULL) {
        review_twins(rib, known);
        rib_reconsider_name(rib, known);
    }
}

static enum provider_state
state_of(const struct rib *rib, const struct function_key *key)
{
    return rib->config.provider_state == NULL ? PROVIDER_READY
                                              : rib->config.provider_state(rib->config.owner, key);
}

/* The best state of the service's providers, which the catalog lists. */
static enum provider_state
best_state(
    struct rib *rib, const struct rib_service *service, const struct function_identity *identity)
{
    enum provider_state best = rib->catalog == NULL ? PROVIDER_READY : PROVIDER_UNMET;
    const struct catalog_entry *entry = NULL;
    while (best != PROVIDER_READY &&
           (entry = catalog_next_named(rib->catalog, identity->name, entry)) != NULL) {
        if (version_compare(identity_view(entry->identity).version, identity->version) != 0) {
            continue;
        }
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        const enum provider_state state = state_of(rib, &endpoint.key);
        best = state < best && rib_service_of(rib, &endpoint) == service ? state : best;
    }
    return best;
}

void
rib_review_provider(struct rib *rib, const struct function_endpoint *endpoint)
{
    struct rib_service *service = rib_service_of(rib, endpoint);
    if (service != NULL && state_of(rib, &endpoint->key) != service->state) {
        rib->changes++;
        rib_service_set_state(rib, service, best_state(rib, service, &endpoint->key.identity));
    }
}

void
rib_add_provider(struct rib *rib, const struct function_endpoint *endpoint)
{
    rib->changes++;
    if (!rib_is_own(endpoint)) {
        return;
    }
    struct advertisement facts = rib_facts_of_provider(rib, endpoint);
    struct rib_service *service = rib_service_ensure(rib, &facts);
    if (service != NULL) {
        const enum provider_state state = state_of(rib, &endpoint->key);
        if (service->providers == 0 || state < service->state) {
            rib_service_set_state(rib, service, state);
        }
        (void)rib_service_hold(rib, &facts);
        service->name->providers++;
        review_twins(rib, service->name);
        rib_reconsider_name(rib, service->name);
    }
}

void
rib_remove_provider(struct rib *rib, const struct function_endpoint *endpoint)
{
    rib->changes++;
    struct rib_service *service = rib_service_of(rib, endpoint);
    if (service == NULL) {
        return;
    }
    struct rib_name *name = service->name;
    name->providers--;
    if (service->providers > 1) {
        rib_service_set_state(rib, service, best_state(rib, service, &endpoint->key.identity));
    }
    rib_service_release(rib, service);
    review_twins(rib, name);
    rib_reconsider_name(rib, name);
    rib_name_drop_if_unused(rib, name);
}

/* Stand-ins. */

/* NULL is allowed. */
static uint64_t
answer_lifetime_ns(const struct rib_export *exported)
{
    const struct cache_terms *terms =
        exported == NULL ? NULL : &kept_attributes(&exported->out)->cache;
    return terms == NULL || !terms->is_allowed ? 0
                                               : max_u64(terms->for_ms, terms->stale_ms) * MS_NS;
}

struct rib_service *
rib_add_stand_in(struct rib *rib, const struct function_endpoint *endpoint)
{
    const struct rib_service *service = rib_service_of(rib, endpoint);
    bool is_cached = false;
    const bool is_last =
        service != NULL && (service->providers == 1 ||
                               best_state(rib, service, &endpoint->key.identity) == PROVIDER_UNMET);
    for (uint32_t link = 0; is_last && link < rib->config.link_count; link++) {
        const struct rib_export *exported = rib_service_export(rib, link, service);
        if (exported != NULL && kept_attributes(&exported->out)->cache.is_allowed) {
            is_cached = true;
            if (exported->slots.next == exported->slots.prev) {
                rib_note_export_pruned(rib, exported, PRUNE_WITHDRAWN, SPAN_NONE);
            }
        }
    }
    if (!is_cached) {
        return NULL;
    }
    struct advertisement facts = kept_view(&service->facts);
    facts.unreachable = facts.doubted = true;
    rib->changes++;
    struct rib_service *stand_in = rib_service_hold(rib, &facts);
    if (stand_in != NULL) {
        stand_in->name->pins++;
    }
    return stand_in;
}

static bool
is_name_wanted(const struct rib *rib, const struct rib_export *exported)
{
    uint64_t name = rib_hash_name(rib, identity_name(exported->out.identity));
    LIST_EACH (const struct rib_slot, slot, &rib->links[exported->link].waiting, in_export) {
        if (slot->wanted == name) {
            return true;
        }
    }
    return false;
}

/* Whether the link exports a running provider of the stand-in's name. */
static bool
is_replaced(const struct rib *rib, const struct rib_service *stand_in, uint32_t link)
{
    for (const struct rib_service *other = stand_in->name->services; other != NULL;
         other = other->next_of_name) {
        if (rib_service_export(rib, link, other) != NULL) {
            return true;
        }
    }
    return false;
}

uint64_t
rib_stand_in_lifetime_ns(const struct rib *rib, const struct rib_service *stand_in)
{
    uint64_t lifetime_ns = 0;
    for (uint32_t link = 0; link < rib->config.link_count; link++) {
        const struct rib_export *exported = rib_service_export(rib, link, stand_in);
        if (exported != NULL &&
            (is_replaced(rib, stand_in, link) || is_name_wanted(rib, exported))) {
            return 0;
        }
        lifetime_ns = max_u64(lifetime_ns, answer_lifetime_ns(exported));
    }
    return lifetime_ns;
}

void
rib_remove_stand_in(struct rib *rib, struct rib_service *stand_in)
{
    struct rib_name *name = stand_in->name;
    rib->changes++;
    rib_service_release(rib, stand_in);
    name->pins--;
    rib_name_drop_if_unused(rib, name);
}
