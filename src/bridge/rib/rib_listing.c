/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_listing.c - which services an export announces. A route has one origin and one path, so it
 * lists the classes of our own providers, or else those behind one path.
 */
#include "base/minmax.h"
#include "bridge/rib/rib_state.h"

bool
rib_slot_is_reachable(const struct rib_slot *slot)
{
    const struct rib_service *first = rib_first_slot(slot->exported)->service;
    const struct rib_service *service = slot->service;
    return service == first || (rib_is_stand_in(service) == rib_is_stand_in(first) &&
                                   text_list_equal(&kept_attributes(&service->facts)->path,
                                       &kept_attributes(&first->facts)->path));
}

/* The classes of a route, each once, and the oldest first. */
struct listing {
    const struct advertisement *classes[PROVIDER_CLASSES_MAX];
    uint64_t ids[PROVIDER_CLASSES_MAX];
    uint32_t count;
    size_t size;
};

static void
add_class(struct listing *listing, const struct advertisement *one)
{
    size_t size = listing->count == 0 ? 0 : listing->size + provider_class_size(one);
    if (listing->count == PROVIDER_CLASSES_MAX || size > PROVIDER_CLASSES_SIZE_MAX) {
        return;
    }
    uint64_t id = provider_class_id(one);
    for (uint32_t i = 0; i < listing->count; i++) {
        if (listing->ids[i] == id) {
            return;
        }
    }
    listing->ids[listing->count] = id;
    listing->classes[listing->count++] = one;
    listing->size = size;
}

static struct cache_terms
narrow_terms(const struct cache_terms *a, const struct cache_terms *b)
{
    if (!a->is_allowed || !b->is_allowed) {
        return (struct cache_terms){ .is_allowed = false };
    }
    bool a_ends_first =
        b->until_seconds == 0 || (a->until_seconds != 0 && a->until_seconds < b->until_seconds);
    return (struct cache_terms){
        .for_ms = (uint32_t)min_u64(a->for_ms, b->for_ms),
        .stale_ms = (uint32_t)min_u64(a->stale_ms, b->stale_ms),
        .is_allowed = true,
        .until_seconds = a_ends_first ? a->until_seconds : b->until_seconds,
    };
}

bool
rib_list_classes(const struct rib_export *exported, struct arena *arena, struct advertisement *out)
{
    *out = kept_view(&rib_first_slot(exported)->out);
    if (exported->slots.next == exported->slots.prev || !out->has_classes) {
        return true;
    }
    struct listing listing = { .count = 0 };
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (rib_slot_is_reachable(slot)) {
            const struct advertisement *one = kept_attributes(&slot->out);
            add_class(&listing, one);
            /* The caller applies these without knowing the provider. */
            out->cache = narrow_terms(&out->cache, &one->cache);
            out->timeout_ms = (uint32_t)max_u64(out->timeout_ms, one->timeout_ms);
            out->uncompressed |= one->uncompressed;
        }
    }
    return provider_classes_encode(
        &listing.classes[1], listing.count - 1, arena, &out->other_classes);
}

static bool
follows_other_route(const struct rib_service *service)
{
    LIST_EACH (const struct rib_service, better, &service->offer->transit, in_offer) {
        if (better == service || better->route != service->route) {
            return better != service;
        }
    }
    return false;
}

/*
 * Only the rules count here. A partner on the path of the best route gets no other one in its
 * place: two federations would then keep each other's routes alive after the origin has gone.
 */
bool
rib_is_outranked(struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct advertisement *out)
{
    if (service->offer == NULL || !follows_other_route(service)) {
        return false;
    }
    LIST_EACH (const struct rib_service, better, &service->offer->transit, in_offer) {
        const struct advertisement facts = kept_view(&better->facts);
        struct policy_verdict verdict;
        (void)rib_evaluate_further(rib, link, POLICY_EXPORT, &facts, &verdict);
        if (verdict.action == POLICY_ACCEPT &&
            function_identity_equal(&verdict.out.identity, &out->identity) &&
            text_list_same(&verdict.out.resources, &out->resources)) {
            return better->route != service->route;
        }
    }
    return false;
}
