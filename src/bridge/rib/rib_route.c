/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_route.c - over which link a call goes: any of those that are as good as the best, one after the other.
 *
 * The cluster sees one choice (rib_decide.h), which is made when tables change; a call looks at what can carry it
 * now, since a link may have broken since, or be one of several that lead to bridges side by side.
 *
 * The first call after a change ranks the candidates, and later ones take turns over the result. While the RIB has work left,
 * tables change without rib.changes, so each call decides for itself.
 */
#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"

/* With sanitizers, each decision that is reused is made again and compared. */
#ifdef MPREG_SANITIZED
#define CHECKS_CACHES true
#else
#define CHECKS_CACHES false
#endif

static uint32_t
rank_for(const struct rib_route_query *query, const struct rib_import *import)
{
    return query->rank == NULL ? 0 : query->rank(query->owner, import);
}

static const struct rib_import *
next_candidate(const struct rib_offer *offer, const struct list **at, uint32_t *looked_at)
{
    *at = *at == NULL ? offer->candidates.next : (*at)->next;
    (*looked_at)++;
    bool ends = *at == &offer->candidates || *looked_at > RIB_CHOICE_MAX;
    return ends ? NULL : CONTAINER_OF(*at, struct rib_import, in_offer);
}

static size_t
place_of(const struct rib *rib, uintptr_t address)
{
    return (size_t)(hash_number(&rib->config.hash_key, address) % RIB_WAYS);
}

static const struct rib_way_out *
way_out(struct rib *rib, const struct rib_offer *offer)
{
    struct rib_way_out *way = &rib->ways_out[place_of(rib, (uintptr_t)offer)];
    if (way->offer != offer || way->changes != rib->changes) {
        static const struct rib_route_query any = { .rank = NULL };
        struct rib_choice choice;
        rib_choose_in_offer(&choice, rib, &any, offer);
        way->offer = offer;
        way->changes = rib->changes;
        way->count =
            choice.count <= RIB_WAY_IMPORTS && rib_choice_rotates(&choice) ? choice.count : 0;
        memcpy(way->best, choice.imports, way->count * sizeof(struct rib_import *));
    }
    return way;
}

const struct rib_import *
rib_route(struct rib *rib, const struct rib_offer *offer, const struct rib_route_query *query,
    uint32_t *rank)
{
    bool is_usual = query->origin.size == 0 && !query->includes_hidden;
    if (is_usual && offer->made != NULL && !rib_has_choice(offer)) {
        *rank = rank_for(query, offer->made);
        return *rank == RIB_ROUTE_EXCLUDED ? NULL : offer->made;
    }
    const struct rib_import *best[RIB_WAY_IMPORTS];
    const struct rib_way_out *way =
        rib->idle_at == rib->changes && is_usual ? way_out(rib, offer) : NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; way != NULL && i < way->count; i++) {
        best[count] = way->best[i];
        count += rank_for(query, way->best[i]) == 0;
    }
    *rank = 0;
    if (count > 0 && !CHECKS_CACHES) {
        return best[query->turn % count];
    }
    struct rib_choice choice;
    rib_choose_in_offer(&choice, rib, query, offer);
    CHECK(count == 0 || (choice.count == count && memcmp(choice.imports, best,
                                                      count * sizeof(struct rib_import *)) == 0));
    *rank = choice.rank;
    return rib_choice_pick(&choice);
}

const struct rib_import *
rib_route_uncached(
    const struct rib *rib, const struct rib_offer *offer, const struct rib_route_query *query)
{
    struct rib_choice choice;
    rib_choose_in_offer(&choice, rib, query, offer);
    return choice.count == 0 ? NULL : choice.imports[0];
}

bool
rib_export_leads_to(
    struct rib *rib, const struct rib_export *exported, const struct catalog_entry *entry)
{
    struct rib_way_in *way = &rib->ways_in[place_of(
        rib, (uintptr_t)exported + (uintptr_t)entry->identity + (uintptr_t)entry->facts)];
    bool known = way->exported == exported && way->identity == entry->identity &&
                 way->facts == entry->facts && way->changes == rib->changes;
    if (known && !CHECKS_CACHES) {
        return way->included;
    }
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    bool included = rib_export_includes(rib, exported, &endpoint);
    CHECK(!known || included == way->included);
    if (rib->idle_at == rib->changes) {
        *way =
            (struct rib_way_in){ exported, entry->identity, entry->facts, rib->changes, included };
    }
    return included;
}

const struct rib_import *
rib_route_over(const struct rib *rib, struct span name, uint32_t session)
{
    const struct rib_name *known = rib_name_find(rib, name);
    if (known == NULL) {
        return NULL;
    }
    LIST_EACH (const struct rib_offer, offer, &known->offers, in_name) {
        const struct rib_import *import;
        const struct list *at = NULL;
        uint32_t looked_at = 0;
        while ((import = next_candidate(offer, &at, &looked_at)) != NULL) {
            if (import->session == session) {
                return import;
            }
        }
    }
    return NULL;
}

bool
rib_has_route(const struct rib_offer *offer,
    bool (*passes)(void *owner, const struct rib_import *import), void *owner)
{
    const struct rib_import *import;
    const struct list *at = NULL;
    uint32_t looked_at = 0;
    while ((import = next_candidate(offer, &at, &looked_at)) != NULL) {
        if (passes(owner, import)) {
            return true;
        }
    }
    return false;
}

bool
rib_has_choice(const struct rib_offer *offer)
{
    return offer->candidates.next != offer->candidates.prev;
}

bool
rib_name_has_choice(const struct rib_offer *offer)
{
    return rib_has_choice(offer) || offer->in_name.next != offer->in_name.prev;
}
