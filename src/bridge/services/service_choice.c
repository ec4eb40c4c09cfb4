/* SPDX-License-Identifier: Apache-2.0 */
/* service_choice.c - see service_choice.h. */
#include "bridge/services/service_choice.h"

#include "base/minmax.h"
#include "base/order.h"
#include "bridge/rib/rib_decide.h"
#include "bridge/services/service_export.h"
#include "bridge/services/service_names.h"

/* ---- The order of copies ---- */

static struct rib_rank
rank_of(const struct service_copy *copy)
{
    return (struct rib_rank){
        .freshness = service_copy_is_lost(copy) ? RIB_STALE : RIB_FRESH,
        .hops = copy->facts->path.count,
        .link = link_name(copy->session->link),
        .session_number = session_id_number(copy->session->id),
        .route_id = copy->id,
    };
}

/* Below 0: `a` is the better copy. */
static int
compare_ranks(const struct service_copy *a, const struct service_copy *b)
{
    const struct rib_rank ranks[] = { rank_of(a), rank_of(b) };
    bool a_wins;
    if (rib_decide(&ranks[0], &ranks[1], &a_wins) == 0) {
        return 0;
    }
    return a_wins ? -1 : 1;
}

static int
compare_providers(const struct service_facts *a, const struct service_facts *b)
{
    int order = span_compare(service_origin(a), service_origin(b));
    return order != 0 ? order : (a->provider > b->provider) - (a->provider < b->provider);
}

/* By origin, provider and rank. A provider's copies that have gone come before its others. */
static int
compare_copies(const void *first, const void *second)
{
    const struct service_copy *a = first;
    const struct service_copy *b = second;
    int order = compare_providers(a->facts, b->facts);
    if (order != 0 || a->session == NULL || b->session == NULL) {
        return order != 0 ? order : (a->session != NULL) - (b->session != NULL);
    }
    return compare_ranks(a, b);
}

/* ---- Candidates ---- */

/*
 * A lost copy cannot be withdrawn, so it yields to what is known over other ways. A partner's bridges all have its own records, but
 * those of a hub may have different links.
 */
static bool
is_in_effect(struct service_copy *copy, bool has_provider_gone)
{
    const struct service_standing *standing = &copy->session->services.table.standing;
    bool is_lost = service_copy_is_lost(copy);
    copy->is_outdated = is_lost && (copy->is_outdated || has_provider_gone);
    return !copy->is_outdated &&
           !(is_lost && standing->is_superseded && copy->facts->path.count == 1);
}

/* In the order of compare_copies(). false: no memory. */
static bool
collect_candidates(struct bridge *bridge, const struct service_name *name, struct arena *arena,
    struct service_choice *choice)
{
    size_t count = 0;
    for (const struct list *at = name->copies.next; at != &name->copies; at = at->next) {
        count++;
    }
    const void **sorted = arena_take(arena, count * sizeof(*sorted));
    choice->candidates = arena_take(arena, count * sizeof(*choice->candidates));
    choice->count = 0;
    if (sorted == NULL || choice->candidates == NULL) {
        return false;
    }
    count = 0;
    LIST_EACH (struct service_copy, copy, &name->copies, in_name) {
        sorted[count++] = copy;
    }
    order_sort(sorted, count, compare_copies);
    const struct service_facts *gone = NULL;
    for (size_t i = 0; i < count; i++) {
        struct service_copy *copy = (struct service_copy *)(uintptr_t)sorted[i];
        if (copy->session == NULL) {
            gone = copy->facts;
        } else if (is_in_effect(copy, gone != NULL && compare_providers(gone, copy->facts) == 0)) {
            choice->candidates[choice->count++].copy = copy;
        } else {
            service_copy_set_result(bridge, copy, SERVICE_HIDDEN);
        }
    }
    return true;
}

/* Choose among the candidates of the first one's origin. Returns how many they are. */
static size_t
choose_for_origin(struct service_candidate *candidates, size_t count_max)
{
    const struct service_copy *best = candidates[0].copy;
    size_t count = 1;
    for (; count < count_max; count++) {
        const struct service_copy *copy = candidates[count].copy;
        if (!span_equal(service_origin(copy->facts), service_origin(best->facts))) {
            break;
        }
        best = compare_ranks(copy, best) < 0 ? copy : best;
    }
    const struct service_candidate *chosen = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct service_facts *facts = candidates[i].copy->facts;
        if (text_list_equal(&facts->path, &best->facts->path)) {
            bool repeats = chosen != NULL && chosen->copy->facts->provider == facts->provider;
            chosen = repeats ? chosen : &candidates[i];
            candidates[i].chosen = chosen;
        }
    }
    return count;
}

/* ---- Routes in transit ---- */

/* The same over every path, bridge and restart, so that a partner that has kept the record finds it again. */
static uint64_t
route_id_of(const struct service_name *name, const struct service_facts *facts)
{
    return service_fold_id(service_fold_id(facts->provider, service_origin(facts)), name->text);
}

/* The federations that the record's path blocks. .items NULL: no memory. */
static struct text_list
collect_avoided(const struct service_copy *copy, struct arena *arena)
{
    const struct text_list *lists[] = { &copy->facts->avoid,
        &copy->session->services.table.blocks };
    struct span *items = arena_take(arena, (lists[0]->count + lists[1]->count) * sizeof(*items));
    struct text_list all = { .items = items };
    for (size_t i = 0; items != NULL && i < COUNT_OF(lists); i++) {
        for (uint32_t k = 0; k < lists[i]->count; k++) {
            if (!text_list_has(&all, lists[i]->items[k])) {
                items[all.count++] = lists[i]->items[k];
            }
        }
    }
    return all;
}

/* Offer the chosen candidate to the links, and move its route to `kept`. false: no memory. */
static bool
pass_on(struct bridge *bridge, struct service_candidate *candidate, struct arena *arena,
    struct list *kept)
{
    const struct service_copy *copy = candidate->copy;
    const struct service_facts facts = {
        .provider = copy->facts->provider,
        .path = text_list_append(arena, &copy->facts->path, bridge->config.federation),
        .avoid = collect_avoided(copy, arena),
        .hops_left = (uint32_t)min_u64(copy->facts->hops_left, ADVERTISEMENT_HOPS_DEFAULT) - 1,
        .is_lost = service_copy_is_lost(copy),
    };
    if (facts.path.items == NULL || facts.avoid.items == NULL) {
        return false;
    }
    /* With a longer list of blocks, which may be incomplete, or a hidden one, no partner is known to be allowed. */
    if (facts.hops_left == 0 || facts.path.count > PATH_COUNT_MAX ||
        facts.avoid.count > LINK_CALL_AVOID_MAX ||
        text_list_has(&facts.avoid, SPAN(SERVICE_BLOCKS_HIDDEN))) {
        return true;
    }
    struct service_route *route = NULL;
    enum service_offer offer = service_export_offer(
        bridge, route_id_of(copy->name, &facts), candidate->record, &facts, arena, &route);
    if (route != NULL) {
        route->source_link = (uint16_t)copy->session->link->index;
        list_move(kept, &route->in_name);
    }
    candidate->has_changed_route = offer == SERVICE_OFFER_CHANGED;
    return offer != SERVICE_OFFER_NO_MEMORY;
}

/* false: no memory, and no route has ended. */
static bool
update_routes(struct bridge *bridge, struct service_name *name, struct arena *arena,
    const struct service_choice *choice)
{
    struct list kept;
    bool whole = true;
    list_init(&kept);
    for (size_t i = 0; i < choice->count && bridge->services.transit_link_count > 0; i++) {
        struct service_candidate *candidate = &choice->candidates[i];
        whole = whole && (candidate->record == NULL || pass_on(bridge, candidate, arena, &kept));
    }
    LIST_EACH (struct service_route, route, &name->routes, in_name) {
        if (whole) {
            service_export_end(bridge, route);
        }
    }
    list_move_all(&name->routes, &kept);
    return whole;
}

/* A route that has just ended is withdrawn as gone. So is one that has just changed to a longer path, which has it for a moment. */
static void
free_gone_copies(struct bridge *bridge, const struct service_name *name)
{
    LIST_EACH (struct service_copy, copy, &name->copies, in_name) {
        if (copy->session != NULL) {
            continue;
        }
        struct service_route *route = service_export_find(bridge, route_id_of(name, copy->facts));
        if (route != NULL && !list_empty(&route->in_queue)) {
            route->is_gone = true;
        }
        service_copy_free(bridge, copy);
    }
}

bool
service_choose(struct bridge *bridge, struct service_name *name, struct arena *arena,
    struct service_choice *choice)
{
    if (!collect_candidates(bridge, name, arena, choice)) {
        return false;
    }
    for (size_t i = 0; i < choice->count;) {
        i += choose_for_origin(&choice->candidates[i], choice->count - i);
    }
    for (size_t i = 0; i < choice->count; i++) {
        struct service_candidate *candidate = &choice->candidates[i];
        if (candidate->chosen != candidate) {
            continue;
        }
        candidate->record = service_parse(bridge, candidate->copy->facts->json, arena);
        if (candidate->record == NULL) {
            return false;
        }
        service_rename(candidate->record, name->text);
    }
    /* The sessions of a stopping bridge end one by one, which must withdraw nothing from those that remain. */
    bool whole = bridge->stopping || update_routes(bridge, name, arena, choice);
    free_gone_copies(bridge, name);
    return whole;
}
