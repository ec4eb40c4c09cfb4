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
#include "bridge/rib/rib_decide.h"
#include "bridge/rib/rib_state.h"

/* A neighbour may announce one function under any number of routes; more of them than this are not looked at. */
#define ROUTES_LOOKED_AT_MAX 64u

/* With sanitizers, each decision that is reused is made again and compared. */
#ifdef MPREG_SANITIZED
#define CHECKS_CACHES true
#else
#define CHECKS_CACHES false
#endif

static uint32_t
rank_for(const struct rib_route_query *query, const struct rib_import *import)
{
    return query == NULL || query->rank == NULL ? 0 : query->rank(query->owner, import);
}

static const struct rib_import *
next_candidate(const struct rib_offer *offer, const struct list **at, uint32_t *looked_at)
{
    *at = *at == NULL ? offer->candidates.next : (*at)->next;
    (*looked_at)++;
    bool ends = *at == &offer->candidates || *looked_at > ROUTES_LOOKED_AT_MAX;
    return ends ? NULL : CONTAINER_OF(*at, struct rib_import, in_offer);
}

/* The candidates of the lowest rank (*lowest) that are as good as the best of those. Returns how many. `query` may be NULL. */
static uint32_t
find_best(const struct rib *rib, const struct rib_offer *offer, const struct rib_route_query *query,
    const struct rib_import *best[ROUTES_LOOKED_AT_MAX], uint32_t *lowest)
{
    *lowest = RIB_ROUTE_EXCLUDED;
    struct rib_rank best_rank;
    const struct rib_import *import;
    const struct list *at = NULL;
    uint32_t looked_at = 0;
    uint32_t count = 0;
    while ((import = next_candidate(offer, &at, &looked_at)) != NULL) {
        bool wanted = query != NULL && query->origin.size > 0
                          ? span_equal(query->origin, kept_attributes(&import->in)->origin)
                          : (query != NULL && query->includes_hidden) || rib_may_offer(rib, import);
        uint32_t ranked = wanted ? rank_for(query, import) : RIB_ROUTE_EXCLUDED;
        if (ranked == RIB_ROUTE_EXCLUDED || ranked > *lowest) {
            continue;
        }
        count = ranked < *lowest ? 0 : count;
        *lowest = ranked;
        struct rib_rank rank = rib_rank_of(rib, import);
        bool wins = true;
        uint32_t step = count == 0 ? 1 : rib_decide(&rank, &best_rank, &wins);
        if (step == 0 || step > RIB_DECIDE_BETTER) {
            best[count++] = import;
        } else if (wins) {
            best_rank = rank;
            best[0] = import;
            count = 1;
        }
    }
    return count;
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
        const struct rib_import *best[ROUTES_LOOKED_AT_MAX];
        uint32_t rank;
        uint32_t count = find_best(rib, offer, NULL, best, &rank);
        way->offer = offer;
        way->changes = rib->changes;
        way->count = count <= RIB_WAY_IMPORTS ? count : 0;
        memcpy(way->best, best, way->count * sizeof(struct rib_import *));
    }
    return way;
}

/* Equal weights rotate. Others follow the golden ratio sequence, which interleaves them evenly. */
static const struct rib_import *
take_turn(const struct rib_import *const *best, uint32_t count, uint64_t turn)
{
    uint64_t total = 0;
    bool equal = true;
    for (uint32_t i = 0; i < count; i++) {
        total += best[i]->weight;
        equal = equal && best[i]->weight == best[0]->weight;
    }
    if (equal) {
        return best[turn % count];
    }
    uint64_t point = (turn * UINT64_C(0x9e3779b97f4a7c15) >> 32) * total >> 32;
    uint32_t chosen = 0;
    while (chosen + 1 < count && point >= best[chosen]->weight) {
        point -= best[chosen++]->weight;
    }
    return best[chosen];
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
    const struct rib_import *best[ROUTES_LOOKED_AT_MAX];
    const struct rib_way_out *way =
        rib->idle_at == rib->changes && is_usual ? way_out(rib, offer) : NULL;
    uint32_t count = 0;
    for (uint32_t i = 0; way != NULL && i < way->count; i++) {
        best[count] = way->best[i];
        count += rank_for(query, way->best[i]) == 0;
    }
    *rank = 0;
    if (count == 0) {
        count = find_best(rib, offer, query, best, rank);
    } else if (CHECKS_CACHES) {
        const struct rib_import *fresh[ROUTES_LOOKED_AT_MAX];
        CHECK(find_best(rib, offer, query, fresh, rank) == count);
        CHECK(memcmp(fresh, best, count * sizeof(struct rib_import *)) == 0);
    }
    return count == 0 ? NULL : take_turn(best, count, query->turn);
}

const struct rib_import *
rib_route_uncached(
    const struct rib *rib, const struct rib_offer *offer, const struct rib_route_query *query)
{
    const struct rib_import *best[ROUTES_LOOKED_AT_MAX];
    uint32_t rank;
    return find_best(rib, offer, query, best, &rank) == 0 ? NULL : best[0];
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

const struct rib_offer *
rib_next_fitting_offer(const struct rib *rib, const struct catalog_query *query,
    bool includes_hidden, const struct rib_offer *after)
{
    const struct rib_name *known =
        after != NULL ? after->name : rib_name_find(rib, query->function);
    if (known == NULL) {
        return NULL;
    }
    for (const struct list *at = after != NULL ? after->in_name.next : known->offers.next;
         at != &known->offers; at = at->next) {
        const struct rib_offer *offer = CONTAINER_OF(at, const struct rib_offer, in_name);
        const struct advertisement key = kept_view(&offer->key);
        if ((query->function_id.size == 0 ||
                span_equal(query->function_id, key.identity.function_id)) &&
            version_satisfies(key.identity.version, &query->constraint) &&
            text_list_includes(&key.resources, &query->resources) &&
            (includes_hidden || offer->state == RIB_OFFER_MADE ||
                offer->standing == RIB_WITHDRAWN)) {
            return offer;
        }
    }
    return NULL;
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
