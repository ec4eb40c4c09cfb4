/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rib_transit.c - from one link to the others: one import of each offer, usually the chosen one, becomes a service as well.
 *
 * It carries the path it came by and our own federation behind it, and one hop less, so that no loop closes whatever
 * policies say. It also says whether somebody doubts it: two federations that take each other's way to be better than their
 * own would change places for ever (docs/adr/0025-doubt-travels.md). A choice that changes and changes back within one step
 * makes no difference to anybody: what follows it waits for rib_pass_on().
 */
#include "bridge/rib/rib_state.h"
#include "core/wire/function_share.h"

void
rib_transit_follow(struct rib *rib, struct rib_offer *offer)
{
    bool wants = rib->passes_through && offer->chosen != NULL;
    list_remove(&offer->transit_change);
    if (wants || offer->transit != NULL) {
        list_push(&rib->transit_changes, &offer->transit_change);
    }
}

void
rib_transit_end(struct rib *rib, struct rib_offer *offer)
{
    struct rib_service *service = offer->transit;
    list_remove(&offer->transit_change);
    offer->transit = NULL;
    if (service != NULL) {
        rib_service_release(rib, service);
    }
}

/* As export policy sees it. NULL in .path.items: no memory. */
static struct advertisement
facts_of(struct rib *rib, const struct rib_import *import)
{
    struct advertisement facts = rib_import_out(import);
    const struct advertisement *in = kept_attributes(&import->in);
    facts.path = text_list_append(&rib->transit_scratch, &in->path, rib->config.federation);
    const struct function_identity far = identity_view(import->in.identity);
    facts.spec = function_share_rename(facts.spec, &far, &facts.identity, &rib->transit_scratch);
    facts.origin = in->origin;
    facts.hops_left = in->hops_left - 1;
    facts.unreachable = in->unreachable || rib_session_at(rib, import->session)->unreachable;
    facts.doubted = rib->is_leaving || facts.unreachable || rib_import_is_doubted(rib, import);
    facts.preference = ADVERTISEMENT_PREFERENCE_DEFAULT;
    return facts;
}

/*
 * What is stale is passed on as long as it was before, and not anew: those who lost a neighbour at once, and go over each
 * other until they see that there is no way, would start again when they fall back on what they have. A route
 * that is marked as unreachable displaces no working one, so it may come anew, and calls can wait at this bridge.
 */
static bool
may_pass_on(const struct rib *rib, const struct rib_import *import,
    const struct rib_service *before, const struct advertisement *facts)
{
    bool stands =
        before != NULL && text_list_equal(&kept_attributes(&before->facts)->path, &facts->path);
    return facts->path.items != NULL &&
           (stands || facts->unreachable || !rib_import_is_stale(rib, import));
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

/*
 * The chosen import, if it works. Otherwise the announced path stays while it has an import: changing to another broken path
 * helps no call, and withdraws the function from the partners on that path, whose calls may be waiting here.
 */
static const struct rib_import *
import_to_pass_on(const struct rib *rib, const struct rib_offer *offer)
{
    if (offer->chosen == NULL || offer->transit == NULL ||
        !rib_import_is_lost(rib, offer->chosen)) {
        return offer->chosen;
    }
    struct path_search search = { rib, kept_attributes(&offer->transit->facts)->path };
    search.path.count--;
    const struct rib_import *kept = rib_route_uncached(
        rib, offer, &(struct rib_route_query){ .owner = &search, .rank = rank_on_path });
    return kept != NULL ? kept : offer->chosen;
}

static void
pass_on(struct rib *rib, struct rib_offer *offer)
{
    struct rib_service *before = offer->transit;
    const struct rib_import *import = rib->passes_through ? import_to_pass_on(rib, offer) : NULL;
    offer->transit = NULL;
    arena_reset(&rib->transit_scratch);
    if (import != NULL) {
        struct advertisement facts = facts_of(rib, import);
        /* The new one first: an export that both belong to stays up. */
        offer->transit =
            may_pass_on(rib, import, before, &facts) ? rib_service_hold(rib, &facts, import) : NULL;
    }
    if (before != NULL) {
        rib_service_release(rib, before);
    }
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
 * Whether the import could have been announced to the caller, and no policy on the way could tell it from `announced`. A call with
 * `via` names the route that its freedom refers to, and calls/path_limits.h compares the import with that one.
 */
static bool
is_equivalent(const struct rib_import *import, const struct rib_import *announced,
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
    return (call->via.count > 0 || call->freedom >= needed) && in->hops_left > call->path.count &&
           text_list_same(&a->tags, &b->tags) && span_equal(a->scope, b->scope) &&
           span_equal(a->spec_digest, b->spec_digest);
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
    arena_reset(&rib->transit_scratch);
    const struct advertisement facts = facts_of(rib, import);
    if (facts.path.items == NULL ||
        exported->policy_number != rib_policy_number(rib, exported->link)) {
        return false;
    }
    (void)rib_judge(rib, exported->link, POLICY_EXPORT, &facts, &verdict);
    return verdict.action == POLICY_ACCEPT && verdict.rule == exported->rule &&
           rib_kept_is_one(&exported->out, &verdict.out);
}

const struct rib_export *
rib_transit_export(const struct rib *rib, const struct rib_import *import, uint32_t link)
{
    const struct rib_service *service = import->offer->transit;
    if (service == NULL) {
        return NULL;
    }
    struct text_list path = kept_attributes(&service->facts)->path;
    path.count--;
    return text_list_equal(&path, &kept_attributes(&import->in)->path)
               ? rib_service_export(rib, link, service)
               : NULL;
}
