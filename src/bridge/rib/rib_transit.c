/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_transit.c - from one link to the others: each class of the best route to each origin of an offer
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
#include "policy/steering.h"

void
rib_transit_follow(struct rib *rib, struct rib_offer *offer)
{
    bool wants = rib->passes_through && !list_empty(&offer->candidates);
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
    const struct span offered = rib_offer_identity(import->offer).function_id;
    facts.shared_id = span_equal(offered, facts.identity.function_id) ? SPAN_NONE : offered;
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

/* The imports that may become services, the best first. Returns their number. */
static uint32_t
rank_imports(const struct rib *rib, const struct rib_offer *offer,
    const struct rib_import *imports[RIB_CHOICE_MAX])
{
    const struct rib_import *first = rib->passes_through ? import_to_pass_on(rib, offer) : NULL;
    if (!rib->passes_through || (first != NULL && !may_pass_on(rib, first))) {
        return 0;
    }
    /* There is none if local functions hide all imports from the cluster. */
    const uint32_t fixed = first != NULL;
    uint32_t count = fixed;
    imports[0] = first;
    uint32_t seen = 0;
    LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
        if (++seen == RIB_CHOICE_MAX) {
            break;
        }
        if (import != first && rib_may_pass(rib, import) && may_pass_on(rib, import)) {
            uint32_t at = count++;
            for (; at > fixed && is_better(rib, import, imports[at - 1]); at--) {
                imports[at] = imports[at - 1];
            }
            imports[at] = import;
        }
    }
    return count;
}

/* The class with this bridge's keys. Without any, the parts of a route still need their rules told apart, since each has a weight. */
static struct advertisement
disclose_keys(struct rib *rib, const struct rib_import *import, const struct advertisement *one)
{
    const struct steering_keys keys = { kept_attributes(&import->out)->preference, import->weight,
        (uint16_t)import->rule, import->has_weight };
    const struct rib_import *first = rib_find_import(rib, import->session, import->announced_id);
    bool has_other_rule = false;
    for (const struct rib_import *part = first; part != NULL; part = part->next_part) {
        has_other_rule |= part->rule != import->rule;
    }
    struct advertisement disclosed = *one;
    if (keys.has_weight || keys.preference != ADVERTISEMENT_PREFERENCE_DEFAULT || has_other_rule) {
        disclosed.steering =
            steering_add(one->steering, one->path.count - 1, keys, &rib->transit_scratch);
    }
    return disclosed;
}

/* Where the services of one import stand among those of its offer; see struct rib_service. */
struct standing {
    uint8_t route;
    bool is_further;
    uint16_t next_order;
};

/*
 * Append the services of the import's classes to its offer. One that has a provider is there
 * already, by a better import.
 * true: one of them is new, or has another rank.
 */
static bool
add_services(struct rib *rib, const struct rib_import *import, struct standing *standing,
    const struct list *former)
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
        const struct advertisement one = disclose_keys(rib, import, &classes.one);
        struct rib_service *service = rib_service_ensure(rib, &one);
        if (service != NULL && service->providers == 0) {
            has_changed |= former->next != &service->in_offer || service->route != standing->route;
            service->providers = 1;
            service->import = import;
            service->offer = import->offer;
            service->route = standing->route;
            service->is_further = standing->is_further;
            service->order = standing->next_order++;
            list_move(&import->offer->transit, &service->in_offer);
        }
    }
    return has_changed;
}

static bool
has_same_origin(const struct rib_import *a, const struct rib_import *b)
{
    return span_equal(kept_attributes(&a->in)->origin, kept_attributes(&b->in)->origin);
}

/* The first of the imports that is like the one at `index`. */
static uint8_t
find_first(const struct rib_import *const *imports, uint32_t index,
    bool (*is_like)(const struct rib_import *a, const struct rib_import *b))
{
    uint8_t first = 0;
    while (first < index && !is_like(imports[first], imports[index])) {
        first++;
    }
    return first;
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
    LIST_EACH (struct rib_service, service, &former, in_offer) {
        service->providers = 0;
    }
    struct standing standing = { .next_order = 0 };
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t origin = find_first(imports, i, has_same_origin);
        standing.route = find_first(imports, i, is_same_route) - origin;
        standing.is_further = origin > 0;
        if (standing.route == 0 || rib->selects_transit) {
            has_changed |= add_services(rib, imports[i], &standing, &former);
        }
    }
    LIST_EACH (struct rib_service, service, &former, in_offer) {
        service->providers = 1;
        service->order = UINT16_MAX;
    }
    /* The new ones first: an export that both belong to stays up. */
    LIST_EACH (struct rib_service, service, &offer->transit, in_offer) {
        if (has_changed) {
            rib_service_review(rib, service);
        }
    }
    release_all(rib, &former);
    /* The first class has the spec, and gives the route its path. */
    if (has_changed && offer->transit.next != offer->transit.prev) {
        rib_follow_order(rib, offer);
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

static bool
has_service(const struct rib_import *import)
{
    LIST_EACH (const struct rib_service, service, &import->offer->transit, in_offer) {
        if (service->import == import) {
            return true;
        }
    }
    return false;
}

/* The import that stands for its offer in a preview. */
static const struct rib_import *
find_leader(const struct rib *rib, const struct rib_offer *offer)
{
    const struct rib_import *best = import_to_pass_on(rib, offer);
    return best != NULL ? best : LIST_FIRST(struct rib_import, &offer->candidates, in_offer);
}

static uint32_t
preview_routes(struct rib *rib, const struct rib_offer *offer, uint32_t link, bool of_best,
    struct rib_claims *claims)
{
    const struct rib_import *best = find_leader(rib, offer);
    uint32_t cost = 0;
    uint32_t seen = 0;
    LIST_EACH (const struct rib_import, import, &offer->candidates, in_offer) {
        if ((++seen >= RIB_CHOICE_MAX && import != best) || !rib_may_pass(rib, import) ||
            !may_pass_on(rib, import) || is_repeated(import, best) ||
            (is_same_route(import, best) || has_service(import)) != of_best) {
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
        const bool leads = import == find_leader(rib, import->offer);
        for (uint32_t i = 0; leads && i < rib->config.link_count; i++) {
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
rib_transit_may_divert(
    const struct rib_import *import, struct span origin, const struct link_call *call)
{
    const struct advertisement *in = kept_attributes(&import->in);
    for (uint32_t i = 0; i < call->path.count; i++) {
        if (text_list_has(&in->path, call->path.items[i])) {
            return false;
        }
    }
    enum route_freedom needed = span_equal(in->origin, origin) ? ROUTE_ANY_PATH : ROUTE_ANY_ORIGIN;
    return (call->via.count > 0 || call->freedom >= needed) && in->hops_left > call->path.count;
}

/* Whether the call may take the import, and no policy on its way could tell it from `announced`. */
static bool
is_equivalent(const struct rib_import *import, const struct rib_import *announced,
    const struct link_call *call)
{
    const struct advertisement *a = kept_attributes(&import->out);
    const struct advertisement *b = kept_attributes(&announced->out);
    return rib_transit_may_divert(import, b->origin, call) && text_list_same(&a->tags, &b->tags) &&
           span_equal(a->scope, b->scope) && span_equal(a->spec_digest, b->spec_digest);
}

bool
rib_export_accepts(struct rib *rib, const struct rib_export *exported,
    const struct rib_import *import, const struct link_call *call)
{
    const struct rib_import *announced = rib_export_import(exported);
    if (import->out.identity == announced->out.identity &&
        import->out.attributes == announced->out.attributes) {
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
