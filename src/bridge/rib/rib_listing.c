/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_listing.c - which services an export announces. The first one gives the route its origin and path, and the classes of that
 * path come first. Those of other paths follow with their further ways (provider_class.h).
 */
#include "base/minmax.h"
#include "bridge/rib/rib_state.h"
#include "policy/steering.h"

bool
rib_slot_has_first_way(const struct rib_slot *slot)
{
    const struct rib_service *first = rib_first_slot(slot->exported)->service;
    const struct rib_service *service = slot->service;
    return service == first || (rib_is_stand_in(service) == rib_is_stand_in(first) &&
                                   text_list_equal(&kept_attributes(&service->facts)->path,
                                       &kept_attributes(&first->facts)->path));
}

/* Calls for a further way name their classes, so each bridge on both paths must honour those. */
bool
rib_slot_is_listed(const struct rib_slot *slot)
{
    const struct rib_service *first = rib_first_slot(slot->exported)->service;
    return rib_slot_has_first_way(slot) ||
           (slot->service->offer != NULL && kept_attributes(&slot->service->facts)->has_classes &&
               kept_attributes(&first->facts)->has_classes);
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

/* The caller applies these without knowing the provider. */
static void
add_terms(struct advertisement *way, const struct advertisement *one)
{
    way->cache = narrow_terms(&way->cache, &one->cache);
    way->timeout_ms = (uint32_t)max_u64(way->timeout_ms, one->timeout_ms);
    way->uncompressed |= one->uncompressed;
}

/* The classes of a route, each once for each path, and the oldest first. The first class of a path has the terms of them all. */
struct listing {
    struct arena *arena;
    struct advertisement *classes; /* PROVIDER_CLASSES_MAX */
    uint64_t ids[PROVIDER_CLASSES_MAX];
    uint64_t paths[PROVIDER_CLASSES_MAX]; /* hashes */
    uint32_t count;
    size_t size;
    bool is_incomplete;
};

static void
add_class(struct listing *listing, const struct advertisement *one, uint64_t path)
{
    const uint64_t id = provider_class_id(one);
    struct advertisement *same = NULL;
    struct advertisement *way = NULL;
    for (uint32_t i = 0; same == NULL && i < listing->count; i++) {
        if (listing->paths[i] == path) {
            way = way == NULL ? &listing->classes[i] : way;
            same = listing->ids[i] == id ? &listing->classes[i] : NULL;
        }
    }
    if (way != NULL) {
        add_terms(way, one);
    }
    const struct text_list *first = listing->count == 0 ? &one->path : &listing->classes[0].path;
    const bool is_known = same != NULL && span_equal(same->steering, one->steering);
    /* A whole class is more than joined steering adds to the list. */
    const size_t size =
        listing->size + (listing->count == 0 || is_known ? 0 : provider_class_size(one, first));
    if (size > PROVIDER_CLASSES_SIZE_MAX ||
        (same == NULL && listing->count == PROVIDER_CLASSES_MAX)) {
        listing->is_incomplete = true;
        return;
    }
    listing->size = size;
    if (same != NULL) {
        same->steering = steering_join(same->steering, one->steering, listing->arena);
        return;
    }
    listing->ids[listing->count] = id;
    listing->paths[listing->count] = path;
    listing->classes[listing->count++] = *one;
}

static void
add_classes(struct listing *listing, const struct rib *rib, const struct rib_export *exported,
    bool of_first_way)
{
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (rib_slot_has_first_way(slot) == of_first_way && rib_slot_is_listed(slot)) {
            const struct advertisement *one = kept_attributes(&slot->out);
            add_class(listing, one, text_list_fold(&rib->config.hash_key, 0, &one->path));
        }
    }
}

void
rib_list_rules(struct rib_export *exported)
{
    const struct rib_slot *first = rib_first_slot(exported);
    exported->merge = first->merge;
    exported->rule = first->rule.index;
    exported->policy_number = first->rule.policy_number;
    exported->has_several_rules = exported->has_several_offers = false;
    const struct rib_offer *offer = NULL;
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        exported->has_several_rules |=
            !span_equal(slot->rule_id, first->rule_id) && rib_slot_is_listed(slot);
        exported->has_several_offers |=
            offer != NULL && slot->service->offer != NULL && slot->service->offer != offer;
        offer = offer == NULL ? slot->service->offer : offer;
    }
}

static bool
lacks_worker(const struct rib_export *exported)
{
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        if (slot->service->state == PROVIDER_READY &&
            !kept_attributes(&slot->service->facts)->lacks_worker) {
            return false;
        }
    }
    return true;
}

bool
rib_list_classes(const struct rib *rib, struct rib_export *exported, struct arena *arena,
    struct advertisement *out)
{
    *out = kept_view(&rib_first_slot(exported)->out);
    out->lacks_worker = lacks_worker(exported);
    exported->omits_classes = false;
    if (exported->slots.next == exported->slots.prev || !out->has_classes) {
        return true;
    }
    struct listing listing = { .arena = arena,
        .classes = arena_take_raw(arena, PROVIDER_CLASSES_MAX * sizeof(struct advertisement)) };
    if (listing.classes == NULL) {
        return false;
    }
    add_classes(&listing, rib, exported, true);
    add_classes(&listing, rib, exported, false);
    exported->omits_classes = listing.is_incomplete;
    add_terms(out, &listing.classes[0]);
    out->steering = listing.classes[0].steering;
    const struct advertisement *others[PROVIDER_CLASSES_MAX];
    for (uint32_t i = 1; i < listing.count; i++) {
        struct advertisement *one = &listing.classes[i];
        uint32_t way = 0;
        while (listing.paths[way] != listing.paths[i]) {
            way++;
        }
        add_terms(one, &listing.classes[way]);
        one->cost = listing.classes[way].cost;
        others[i - 1] = one;
    }
    return provider_classes_encode(others, listing.count - 1, arena, out);
}

static bool
has_same_origin(const struct rib_service *a, const struct rib_service *b)
{
    return span_equal(kept_attributes(&a->facts)->origin, kept_attributes(&b->facts)->origin);
}

/*
 * Only the rules count here. A partner on the path of an origin's best route gets no other one in its
 * place: two federations would then keep each other's routes alive after the origin has gone.
 */
bool
rib_is_outranked(struct rib *rib, const struct rib_service *service, uint32_t link,
    const struct advertisement *out)
{
    if (service->offer == NULL || service->route == 0) {
        return false;
    }
    LIST_EACH (const struct rib_service, better, &service->offer->transit, in_offer) {
        if (!has_same_origin(better, service)) {
            continue;
        }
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
