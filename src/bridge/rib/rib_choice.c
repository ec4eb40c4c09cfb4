/* SPDX-License-Identifier: Apache-2.0 */
/* rib_choice.c - see rib_choice.h. */
#include "bridge/rib/rib_choice.h"

#include "bridge/rib/rib_state.h"

/* Shares for one unit of weight. Up to 12 bridges divide it without a remainder. */
#define WEIGHT_SHARES 27720u

static_assert((uint64_t)WEIGHT_SHARES * POLICY_WEIGHT_MAX * RIB_CHOICE_MAX <= UINT32_MAX,
    "the sum of all shares fits 32 bits");

static uint32_t
cost_of(const struct rib_import *import)
{
    return kept_attributes(&import->out)->cost;
}

static void
begin(struct rib_choice *choice, const struct rib *rib, const struct rib_route_query *query)
{
    choice->rib = rib;
    choice->query = query;
    choice->rank = RIB_ROUTE_EXCLUDED;
    choice->freshness = RIB_STALE;
    choice->preference = choice->count = 0;
    choice->is_weighted = choice->is_steered = choice->defers_doubt = false;
}

static enum rib_freshness
freshness_of(const struct rib_choice *choice, const struct rib_rank *rank)
{
    return choice->defers_doubt && rank->freshness == RIB_DOUBTED ? RIB_FRESH : rank->freshness;
}

static uint32_t
rank_of(const struct rib_choice *choice, const struct rib_import *import)
{
    const struct rib_route_query *query = choice->query;
    bool is_wanted = query->origin.size > 0
                         ? span_equal(query->origin, kept_attributes(&import->in)->origin)
                         : query->includes_hidden || rib_may_offer(choice->rib, import);
    if (!is_wanted) {
        return RIB_ROUTE_EXCLUDED;
    }
    return query->rank == NULL ? 0 : query->rank(query->owner, import);
}

static void
add_import(struct rib_choice *choice, const struct rib_import *import)
{
    uint32_t rank = rank_of(choice, import);
    if (rank == RIB_ROUTE_EXCLUDED) {
        return;
    }
    const struct rib_rank its = rib_rank_of(choice->rib, import);
    int64_t lead = (int64_t)choice->rank - rank;
    lead = lead != 0 ? lead : (int64_t)choice->freshness - freshness_of(choice, &its);
    lead = lead != 0 ? lead : (int64_t)its.preference - choice->preference;
    if (lead > 0) {
        choice->rank = rank;
        choice->freshness = freshness_of(choice, &its);
        choice->preference = its.preference;
        choice->count = 0;
        choice->is_weighted = false;
    }
    if (lead >= 0 && choice->count < RIB_CHOICE_MAX) {
        choice->imports[choice->count++] = import;
        choice->is_weighted |= import->has_weight;
    }
}

/* Steps 1 and 2. */
static void
add_offer(struct rib_choice *choice, const struct rib_offer *offer)
{
    uint32_t seen = 0;
    LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
        if (++seen > RIB_CHOICE_MAX) {
            break;
        }
        add_import(choice, import);
    }
}

/* Remove each import that another one beats. `beats` must be a strict partial order. */
static void
remove_beaten(struct rib_choice *choice,
    bool (*beats)(const struct rib_import *a, const struct rib_import *b))
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < choice->count; i++) {
        bool is_beaten = false;
        for (uint32_t other = 0; !is_beaten && other < choice->count; other++) {
            is_beaten = other != i && beats(choice->imports[other], choice->imports[i]);
        }
        if (!is_beaten) {
            choice->imports[kept++] = choice->imports[i];
        }
    }
    choice->count = kept;
}

/* Step 3. */

static bool
outweighs(const struct rib_import *a, const struct rib_import *b)
{
    return a->weight > 0 && b->weight == 0;
}

/* A longer path to the same providers is a backup, unless a rule gives it a weight. */
static bool
shortens(const struct rib_import *a, const struct rib_import *b)
{
    const struct advertisement *direct = kept_attributes(&a->in);
    const struct advertisement *detour = kept_attributes(&b->in);
    return !b->has_weight && a->offer == b->offer && direct->path.count < detour->path.count &&
           span_equal(direct->origin, detour->origin);
}

static bool
costs_less(const struct rib_import *a, const struct rib_import *b)
{
    return cost_of(a) < cost_of(b);
}

static void
divide_weights(struct rib_choice *choice)
{
    for (uint32_t i = 0; i < choice->count; i++) {
        const struct rib_import *import = choice->imports[i];
        uint32_t holders = 1;
        for (uint32_t k = 0; k < choice->count; k++) {
            const struct rib_import *other = choice->imports[k];
            holders += k != i && rib_share_weight(other, import);
        }
        /* A weight of 0 is left only if all have it. */
        choice->shares[i] = (import->weight > 0 ? import->weight : 1u) * WEIGHT_SHARES / holders;
    }
}

static void
finish(struct rib_choice *choice, const struct rib_offer *named)
{
    if (choice->is_weighted) {
        remove_beaten(choice, outweighs);
        remove_beaten(choice, shortens);
        remove_beaten(choice, costs_less);
        divide_weights(choice);
    }
    bool needs_hubs = false;
    for (uint32_t i = 0; i < choice->count; i++) {
        needs_hubs |= choice->imports[i]->is_steered ||
                      (choice->is_weighted && rib_import_is_further(choice->imports[i]));
    }
    if (needs_hubs) {
        rib_follow_hubs(choice, named);
    } else if (!choice->is_weighted && choice->count > 1) {
        rib_keep_nearest(choice, named);
    }
}

void
rib_choose_in_offer(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct rib_offer *offer)
{
    begin(choice, rib, query);
    add_offer(choice, offer);
    finish(choice, offer);
}

void
rib_choose_in_export(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct rib_export *exported)
{
    const struct rib_offer *added[RIB_CHOICE_MAX];
    uint32_t count = 0;
    begin(choice, rib, query);
    LIST_EACH (const struct rib_slot, slot, &exported->slots, in_export) {
        const struct rib_offer *offer = slot->service->offer;
        bool is_new = offer != NULL && count < RIB_CHOICE_MAX;
        for (uint32_t i = 0; is_new && i < count; i++) {
            is_new = added[i] != offer;
        }
        if (is_new) {
            added[count++] = offer;
            add_offer(choice, offer);
        }
    }
    finish(choice, NULL);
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
        if (catalog_id_fits(query, &key.identity) &&
            version_satisfies(key.identity.version, &query->constraint) &&
            text_list_includes(&key.resources, &query->resources) &&
            (includes_hidden || offer->state == RIB_OFFER_MADE ||
                offer->standing == RIB_WITHDRAWN)) {
            return offer;
        }
    }
    return NULL;
}

/* Whether a weight, a preference or a failed probe sets some of the fitting imports apart. */
static bool
is_steered(const struct rib *rib, const struct catalog_query *wanted, bool includes_hidden)
{
    const struct advertisement *first = NULL;
    const struct rib_offer *offer = NULL;
    while ((offer = rib_next_fitting_offer(rib, wanted, includes_hidden, offer)) != NULL) {
        uint32_t seen = 0;
        LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
            const struct advertisement *out = kept_attributes(&import->out);
            first = first == NULL ? out : first;
            if (import->has_weight || import->is_steered || out->preference != first->preference ||
                rib_session_at(rib, import->session)->doubted) {
                return true;
            }
            if (++seen == RIB_CHOICE_MAX) {
                break;
            }
        }
    }
    return false;
}

void
rib_choose_in_name(struct rib_choice *choice, const struct rib *rib,
    const struct rib_route_query *query, const struct catalog_query *wanted,
    const struct rib_offer *named)
{
    const struct rib_offer *offer = NULL;
    begin(choice, rib, query);
    choice->defers_doubt = !is_steered(rib, wanted, query->includes_hidden);
    if (named != NULL) {
        add_offer(choice, named);
    }
    while ((offer = rib_next_fitting_offer(rib, wanted, query->includes_hidden, offer)) != NULL) {
        /* The cluster never saw an offer that could not be made. Only a target may lead to one. */
        if (offer != named &&
            (!rib_offer_state_is_waiting(offer->state) || query->origin.size > 0)) {
            add_offer(choice, offer);
        }
    }
    finish(choice, named);
}

static uint32_t
share_at(const struct rib_choice *choice, uint32_t index)
{
    return choice->is_weighted ? choice->shares[index] : 1;
}

/*
 * All functions share one count of turns, so a caller that alternates between two can meet the same
 * import of a rotation each time. That must not defeat a weight, or load one class with all calls.
 */
bool
rib_choice_rotates(const struct rib_choice *choice)
{
    bool rotates = !choice->is_weighted && !choice->is_steered;
    for (uint32_t i = 0; rotates && choice->count > 1 && i < choice->count; i++) {
        rotates = choice->imports[i]->route_id == choice->imports[i]->announced_id;
    }
    return rotates;
}

/*
 * The multiples of an irrational number interleave shares evenly, also if only each nth turn comes here. A hub may count the same
 * turns as its caller, and sees only those of one share. So each hop takes another number: the golden ratio, and the roots of 2, 3 and 7.
 */
static const uint64_t strides[] = { UINT64_C(0x9e3779b97f4a7c15), UINT64_C(0x6a09e667f3bcc909),
    UINT64_C(0xbb67ae8584caa73b), UINT64_C(0xa54ff53a5f1d36f1) };

const struct rib_import *
rib_choice_pick(const struct rib_choice *choice)
{
    uint64_t turn = choice->query->turn;
    if (rib_choice_rotates(choice)) {
        return choice->count == 0 ? NULL : choice->imports[turn % choice->count];
    }
    uint64_t total = 0;
    for (uint32_t i = 0; i < choice->count; i++) {
        total += share_at(choice, i);
    }
    uint64_t point = (turn * strides[choice->query->hops % COUNT_OF(strides)] >> 32) * total >> 32;
    uint32_t chosen = 0;
    while (chosen + 1 < choice->count && point >= share_at(choice, chosen)) {
        point -= share_at(choice, chosen++);
    }
    if (choice->query->wish != NULL && choice->is_steered) {
        *choice->query->wish = choice->wishes[chosen];
    }
    return choice->imports[chosen];
}

double
rib_choice_share(const struct rib_choice *choice, const struct rib_import *import)
{
    uint32_t own = 0;
    uint32_t total = 0;
    for (uint32_t i = 0; i < choice->count; i++) {
        uint32_t share = share_at(choice, i);
        own += choice->imports[i] == import ? share : 0;
        total += share;
    }
    return total == 0 ? 0 : (double)own / total;
}

const char *
rib_choice_lost_by(const struct rib_choice *choice, const struct rib_import *import)
{
    const struct rib_rank its = rib_rank_of(choice->rib, import);
    if (!rib_may_offer(choice->rib, import) || import->offer->fallback) {
        return "overlap";
    }
    if (rib_offer_state_is_waiting(import->offer->state)) {
        return import->offer->state == RIB_OFFER_CONFLICT ? "function_id" : "catalog";
    }
    if (choice->count == 0 || rank_of(choice, import) != choice->rank ||
        freshness_of(choice, &its) != choice->freshness) {
        return "health";
    }
    const struct rib_import *winner = choice->imports[0];
    if (its.preference != choice->preference) {
        return "preference";
    }
    for (uint32_t i = 0; i < choice->count; i++) {
        const struct rib_import *other = choice->imports[i];
        if (rib_import_link(other) == rib_import_link(import) && !outweighs(other, import) &&
            (other->is_steered || import->is_steered ||
                (rib_import_is_further(import) && other->offer == import->offer))) {
            return "hub";
        }
    }
    if (choice->is_weighted) {
        return outweighs(winner, import) ? "weight" : costs_less(winner, import) ? "cost" : "hops";
    }
    if (winner->offer != import->offer) {
        return rib_compare_versions(winner->offer, import->offer) != 0 ? "version"
               : costs_less(winner, import)                            ? "cost"
                                                                       : "resources";
    }
    const struct rib_rank best = rib_rank_of(choice->rib, winner);
    bool wins;
    return best.freshness != its.freshness ? "health"
                                           : rib_decision_name(rib_decide(&best, &its, &wins));
}

bool
rib_choice_has_rival(const struct rib *rib, const struct rib_import *import)
{
    const struct advertisement *own = kept_attributes(&import->out);
    uint32_t seen = 0;
    LIST_EACH (const struct rib_offer, offer, &import->offer->name->offers, in_name) {
        LIST_EACH (const struct rib_import, other, &offer->candidates, in_offer) {
            const struct advertisement *its = kept_attributes(&other->out);
            if (other->has_weight || other->is_steered || its->preference > own->preference ||
                its->cost < own->cost || ++seen > RIB_CHOICE_MAX) {
                return true;
            }
        }
    }
    return rib_import_is_doubted(rib, import) || rib_import_is_lost(rib, import);
}
