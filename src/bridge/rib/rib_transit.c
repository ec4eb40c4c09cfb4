/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_transit.c - from one link to the others: each class of the best route of an offer
 * becomes a service as well. If export rules can reject that route, the next-best ones follow it.
 *
 * A service carries the path it came by and our own federation behind it, and one hop less, so that no loop closes whatever
 * policies say. It also says whether somebody doubts it: two federations that take each other's way to be better than their
 * own would change places for ever (docs/internals/routing.md#degraded-routes). A choice that changes and changes back within one step
 * makes no difference to anybody: what follows it waits for rib_pass_on().
 */
#include "bridge/rib/rib_choice.h"
#include "bridge/rib/rib_state.h"
#include "core/wire/function_share.h"

void
rib_transit_follow(struct rib *rib, struct rib_offer *offer)
{
    bool wants = rib->passes_through && offer->chosen != NULL;
    list_remove(&offer->transit_change);
    if (wants || !list_empty(&offer->transit)) {
        list_push(&rib->transit_changes, &offer->transit_change);
    }
}

/* The last one goes first, so that no export is handed to a service that is about to go. */
static void
release_all(struct rib *rib, struct list *services)
{
    const struct rib_loss outer = rib->loss;
    while (!list_empty(services)) {
        struct rib_service *service = CONTAINER_OF(services->prev, struct rib_service, in_offer);
        list_remove(&service->in_offer);
        rib->loss = service->offer->loss;
        rib_service_release(rib, service);
    }
    rib->loss = outer;
}

void
rib_transit_end(struct rib *rib, struct rib_offer *offer)
{
    list_remove(&offer->transit_change);
    release_all(rib, &offer->transit);
}

struct advertisement
rib_transit_attributes(
    const struct rib *rib, const struct rib_import *import, struct arena *scratch)
{
    arena_reset(scratch);
    struct advertisement facts = rib_import_out(import);
    const struct advertisement *in = kept_attributes(&import->in);
    facts.path = text_list_append(scratch, &in->path, rib->config.federation);
    const struct function_identity far = identity_view(import->in.identity);
    facts.spec = function_share_rename(facts.spec, &far, &facts.identity, scratch);
    facts.origin = in->origin;
    facts.hops_left = in->hops_left - 1;
    facts.unreachable = in->unreachable || rib_session_at(rib, import->session)->unreachable;
    facts.doubted = rib->is_leaving || facts.unreachable || rib_import_is_doubted(rib, import);
    facts.preference = ADVERTISEMENT_PREFERENCE_DEFAULT;
    return facts;
}

/* As imports have it: without our federation. */
static struct text_list
path_of(const struct rib_service *service)
{
    const struct text_list *path = &kept_attributes(&service->facts)->path;
    return (struct text_list){ path->items, path->count - 1 };
}

static bool
has_path_of(const struct rib_service *service, const struct rib_import *import)
{
    const struct text_list path = path_of(service);
    return text_list_equal(&path, &kept_attributes(&import->in)->path);
}

static bool
is_passed_on(const struct rib *rib, const struct rib_service *service)
{
    bool found = service->route == 0;
    for (uint32_t link = 0; !found && link < rib->config.link_count; link++) {
        found = rib_service_export(rib, link, service) != NULL;
    }
    return found;
}

/*
 * What is stale is passed on as long as it was before, and not anew: those who lost a neighbour at once, and go over each
 * other until they see that there is no way, would start again when they fall back on what they have. A route
 * that is marked as unreachable displaces no working one, so it may come anew, and calls can wait at this bridge.
 */
static bool
may_pass_on(const struct rib *rib, const struct rib_import *import)
{
    if (!rib_import_is_stale(rib, import) || kept_attributes(&import->in)->unreachable ||
        rib_session_at(rib, import->session)->unreachable) {
        return true;
    }
    LIST_EACH (const struct rib_service, service, &import->offer->transit, in_offer) {
        if (has_path_of(service, import) && is_passed_on(rib, service)) {
            return true;
        }
    }
    return false;
}

struct path_search {
    const struct rib *rib;
    struct text_list path; /* as imports have it: without our federation */
};

/* Only imports on the announced path qualify. One that is only stale comes first, since its session may resume unnoticed. */
static uint32_t
rank_on_path(void *owner, const struct rib_import *import)
{
    const struct path_search *search = owner;
    const struct advertisement *in = kept_attributes(&import->in);
    if (!text_list_equal(&in->path, &search->path)) {
        return RIB_ROUTE_EXCLUDED;
    }
    bool unreachable = in->unreachable || rib_session_at(search->rib, import->session)->unreachable;
    return (unreachable ? 2u : 0u) + (import != import->offer->chosen);
}

static bool
is_better(const struct rib *rib, const struct rib_import *import, const struct rib_import *other)
{
    const struct rib_rank a = rib_rank_of(rib, import);
    const struct rib_rank b = rib_rank_of(rib, other);
    bool wins;
    return rib_decide(&a, &b, &wins) != 0 && wins;
}

/*
 * Calls that cannot leave the announced path all take it, so that is the one of the largest weight.
 * A longer path does not win by its weight: two hubs could each prefer the other's.
 */
static const struct rib_import *
find_heaviest(const struct rib *rib, const struct rib_offer *offer)
{
    static const struct rib_route_query any = { .rank = NULL };
    const struct rib_import *best = offer->chosen;
    const uint32_t hops = kept_attributes(&best->in)->path.count;
    struct rib_choice choice;
    rib_choose_in_offer(&choice, rib, &any, offer);
    for (uint32_t i = 0; choice.is_weighted && i < choice.count; i++) {
        const struct rib_import *import = choice.imports[i];
        bool may_lead = kept_attributes(&import->in)->path.count <= hops;
        if (may_lead && (import->weight == best->weight ? is_better(rib, import, best)
                                                        : import->weight > best->weight)) {
            best = import;
        }
    }
    return best;
}

/*
 * The best import, if it works. Otherwise the announced path stays while it has an import: changing to another broken path
 * helps no call, and withdraws the function from the partners on that path, whose calls may be waiting here.
 */
static const struct rib_import *
import_to_pass_on(const struct rib *rib, const struct rib_offer *offer)
{
    if (offer->chosen != NULL && !rib_import_is_lost(rib, offer->chosen)) {
        return rib_has_choice(offer) ? find_heaviest(rib, offer) : offer->chosen;
    }
    if (offer->chosen == NULL || list_empty(&offer->transit)) {
        return offer->chosen;
    }
    struct path_search search = { rib,
        path_of(CONTAINER_OF(offer->transit.next, struct rib_service, in_offer)) };
    const struct rib_import *kept = rib_route_uncached(
        rib, offer, &(struct rib_route_query){ .owner = &search, .rank = rank_on_path });
    return kept != NULL ? kept : offer->chosen;
}

/* Parts of one import, or imports that rules have given one name and the same resources. */
static bool
is_same_route(const struct rib_import *a, const struct rib_import *b)
{
    return a->session == b->session &&
           text_list_equal(&kept_attributes(&a->in)->path, &kept_attributes(&b->in)->path);
}

/* The imports that become services, the best first. Returns their number. */
static uint32_t
rank_imports(const struct rib *rib, const struct rib_offer *offer,
    const struct rib_import *imports[RIB_CHOICE_MAX])
{
    imports[0] = rib->passes_through ? import_to_pass_on(rib, offer) : NULL;
    if (imports[0] == NULL || !may_pass_on(rib, imports[0])) {
        return 0;
    }
    uint32_t count = 1;
    uint32_t seen = 0;
    LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
        if (++seen == RIB_CHOICE_MAX) {
            break;
        }
        if (import != imports[0] && (rib->selects_transit || is_same_route(import, imports[0])) &&
            rib_may_offer(rib, import) && may_pass_on(rib, import)) {
            uint32_t at = count++;
            for (; at > 1 && is_better(rib, import, imports[at - 1]); at--) {
                imports[at] = imports[at - 1];
            }
            imports[at] = import;
        }
    }
    return count;
}

/*
 * Append the services of the import's classes to its offer. One that has a provider is there
 * already, by a better import.
 * true: one of them is new, or has another rank.
 */
static bool
add_services(
    struct rib *rib, const struct rib_import *import, uint8_t route, const struct list *former)
{
    const struct advertisement facts = rib_transit_attributes(rib, import, &rib->transit_scratch);
    struct provider_classes classes;
    bool has_changed = false;
    if (facts.path.items == NULL) {
        rib_note_dropped(rib, RIB_LINKS_MAX, facts.identity.name);
        return false;
    }
    provider_classes_begin(&classes, &facts);
    for (bool more = true; more; more = provider_classes_next(&classes)) {
        struct rib_service *service = rib_service_ensure(rib, &classes.one);
        if (service != NULL && service->providers == 0) {
            has_changed |= former->next != &service->in_offer || service->route != route;
            service->providers = 1;
            service->import = import;
            service->offer = import->offer;
            service->route = route;
            list_move(&import->offer->transit, &service->in_offer);
        }
    }
    return has_changed;
}

static void
set_providers(struct list *services, uint32_t count)
{
    LIST_EACH (struct rib_service, service, services, in_offer) {
        service->providers = count;
    }
}

static void
pass_on(struct rib *rib, struct rib_offer *offer)
{
    const struct rib_import *imports[RIB_CHOICE_MAX];
    uint32_t count = rank_imports(rib, offer, imports);
    bool has_changed = false;
    struct list former;
    list_init(&former);
    list_move_all(&former, &offer->transit);
    set_providers(&former, 0);
    for (uint32_t i = 0; i < count; i++) {
        uint8_t route = 0;
        while (route < i && !is_same_route(imports[route], imports[i])) {
            route++;
        }
        has_changed |= add_services(rib, imports[i], route, &former);
    }
    set_providers(&former, 1);
    /* The new ones first: an export that both belong to stays up. */
    LIST_EACH (struct rib_service, service, &offer->transit, in_offer) {
        if (has_changed) {
            rib_service_review(rib, service);
        }
    }
    release_all(rib, &former);
    /* Only the first class has the spec, and partners before 0.8.0 see no other. */
    if (has_changed && offer->transit.next != offer->transit.prev) {
        rib_service_lead(rib, CONTAINER_OF(offer->transit.next, struct rib_service, in_offer));
    }
}

/* Whether a candidate before this one, or the best, is the same route over another session. */
static bool
is_repeated(const struct rib_import *import, const struct rib_import *best)
{
    const struct text_list *path = &kept_attributes(&import->in)->path;
    if (text_list_equal(path, &kept_attributes(&best->in)->path)) {
        return import->session != best->session;
    }
    LIST_EACH (const struct rib_import, other, &import->offer->candidates, in_offer) {
        if (text_list_equal(path, &kept_attributes(&other->in)->path)) {
            return import->session != other->session;
        }
    }
    return false;
}

static uint32_t
preview_routes(struct rib *rib, const struct rib_offer *offer, uint32_t link, bool of_best,
    struct rib_claims *claims)
{
    const struct rib_import *best = import_to_pass_on(rib, offer);
    uint32_t cost = 0;
    uint32_t seen = 0;
    LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
        if ((++seen >= RIB_CHOICE_MAX && import != best) || !rib_may_offer(rib, import) ||
            !may_pass_on(rib, import) || is_repeated(import, best) ||
            is_same_route(import, best) != of_best) {
            continue;
        }
        const struct advertisement facts =
            rib_transit_attributes(rib, import, &rib->transit_scratch);
        struct provider_classes classes;
        provider_classes_begin(&classes, &facts);
        for (bool more = facts.path.items != NULL; more; more = provider_classes_next(&classes)) {
            rib_compare_transit(rib, link, &classes.one, of_best, claims);
            cost++;
        }
    }
    return cost;
}

static uint32_t
preview_offer(struct rib *rib, const struct rib_offer *offer, uint32_t link)
{
    struct rib_claims claims = { .count = 0 };
    uint32_t cost = preview_routes(rib, offer, link, true, &claims);
    return cost + preview_routes(rib, offer, link, false, &claims);
}

uint32_t
rib_transit_preview(struct rib *rib, const struct rib_import *import)
{
    uint32_t cost = 0;
    for (; import != NULL && import->state == RIB_IMPORT_CANDIDATE; import = import->next_part) {
        for (uint32_t i = 0; import == import->offer->chosen && i < rib->config.link_count; i++) {
            cost += rib_candidate_needs_routes(rib, i) ? preview_offer(rib, import->offer, i) : 0;
        }
    }
    return cost;
}

void
rib_mark_leaving(struct rib *rib)
{
    rib->is_leaving = true;
}

void
rib_pass_on(struct rib *rib)
{
    while (!list_empty(&rib->transit_changes)) {
        struct rib_offer *offer =
            CONTAINER_OF(rib->transit_changes.next, struct rib_offer, transit_change);
        list_remove(&offer->transit_change);
        pass_on(rib, offer);
    }
}

/*
 * A call with `via` names the route that its freedom refers to, and calls/path_limits.h compares
 * the import with that one.
 */
bool
rib_transit_may_divert(const struct rib_import *import, const struct rib_import *announced,
    const struct link_call *call)
{
    const struct advertisement *a = kept_attributes(&import->out);
    const struct advertisement *b = kept_attributes(&announced->out);
    const struct advertisement *in = kept_attributes(&import->in);
    for (uint32_t i = 0; i < call->path.count; i++) {
        if (text_list_has(&in->path, call->path.items[i])) {
            return false;
        }
    }
    enum route_freedom needed =
        span_equal(a->origin, b->origin) ? ROUTE_ANY_PATH : ROUTE_ANY_ORIGIN;
    return (call->via.count > 0 || call->freedom >= needed) && in->hops_left > call->path.count;
}

/* Whether the call may take the import, and no policy on its way could tell it from `announced`. */
static bool
is_equivalent(const struct rib_import *import, const struct rib_import *announced,
    const struct link_call *call)
{
    const struct advertisement *a = kept_attributes(&import->out);
    const struct advertisement *b = kept_attributes(&announced->out);
    return rib_transit_may_divert(import, announced, call) && text_list_same(&a->tags, &b->tags) &&
           span_equal(a->scope, b->scope) && span_equal(a->spec_digest, b->spec_digest);
}

bool
rib_export_accepts(struct rib *rib, const struct rib_export *exported,
    const struct rib_import *import, const struct link_call *call)
{
    const struct rib_import *announced = rib_export_import(exported);
    if (kept_attributes(&import->out) == kept_attributes(&announced->out)) {
        return true;
    }
    if (!text_list_equal(
            &kept_attributes(&import->in)->path, &kept_attributes(&announced->in)->path) &&
        !is_equivalent(import, announced, call)) {
        return false;
    }
    struct policy_verdict verdict;
    const struct advertisement facts = rib_transit_attributes(rib, import, &rib->transit_scratch);
    if (facts.path.items == NULL ||
        exported->policy_number != rib_policy_number(rib, exported->link)) {
        return false;
    }
    (void)rib_judge(rib, exported->link, POLICY_EXPORT, &facts, &verdict);
    return verdict.action == POLICY_ACCEPT && verdict.rule == exported->rule &&
           rib_kept_is_one(&exported->out, &verdict.out);
}

const struct rib_export *
rib_next_transit_export(const struct rib *rib, const struct rib_import *import, uint32_t link,
    const struct list **cursor)
{
    const struct list *services = &import->offer->transit;
    const struct rib_export *exported = NULL;
    *cursor = *cursor == NULL ? services->next : *cursor;
    for (; exported == NULL && *cursor != services; *cursor = (*cursor)->next) {
        const struct rib_service *service = CONTAINER_OF(*cursor, struct rib_service, in_offer);
        exported = has_path_of(service, import) ? rib_service_export(rib, link, service) : NULL;
    }
    return exported;
}
