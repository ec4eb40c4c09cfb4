/* SPDX-License-Identifier: Apache-2.0 */
/* route_search.c - see route_search.h. */
#include "bridge/calls/route_search.h"

#include "bridge/cache/cache.h"
#include "bridge/calls/call_classes.h"
#include "bridge/calls/calls_view.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/path_limits.h"
#include "bridge/rib/rib_choice.h"

/* Calls of one read follow each other within this time. */
#define BURST_GAP_NS    (10 * US_NS)
#define BURST_CALLS_MAX 32u

/* Whether a waiting call may try a session again that has refused it without running it. The last attempt is reserved for the route that it waits for. */
static bool
has_lapsed(const struct search *search, const struct attempt *tried)
{
    const struct call *call = search->call;
    bool waits = call->state == CALL_HELD || call->state == CALL_AT_LINK || call->out.is_recalled;
    return waits && attempts_count(call) + 1 < CALL_LINKS_MAX &&
           instant_reached(attempt_lapses_at(tried), search->bridge->now.mono);
}

enum hop_rank
route_search_rank_outage(const struct bridge *bridge, const struct session *session)
{
    const struct link_session *protocol = &session->protocol;
    /* The grace counts from the close, and the open calls before that may take longer than it. */
    bool drains_for_restart = protocol->far_restart_ns > 0;
    bool expected = drains_for_restart || session_awaits_restart(session, bridge->now.mono) ||
                    protocol->state == LINK_SYNCING || link_session_is_suspended(protocol);
    return expected && !bridge->stopping && !protocol->stopping ? HOP_EXPECTED : HOP_CLOSED;
}

static bool
fits_classes(const struct search *search, const struct rib_import *import, uint64_t *digest)
{
    struct call_classes classes;
    call_classes_choose(
        search->bridge, search->call, search->exported, import, search->may_have_run, &classes);
    *digest = classes.count > 0 ? classes.digest : 0;
    return classes.count > 0 && (classes.is_admitted || !search->needs_admission);
}

/* Whether the import has a provider for the call. *classes is as in struct call_outbound. */
static inline bool
fits_providers(const struct search *search, const struct rib_import *import, uint64_t *classes)
{
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    if (call_classes_apply(bridge, call, search->exported, import)) {
        return fits_classes(search, import, classes);
    }
    /* Federations may use one name for a function that may run twice and for one that may not. */
    if ((call->idempotent && !call_route_is_idempotent(import)) ||
        (search->may_have_run && call_route_repeats(import) == 0)) {
        return false;
    }
    return search->exported == NULL ||
           rib_export_accepts(bridge->rib, search->exported, import, &call->request->message);
}

/*
 * Whether a session that lacked a provider may get the call for another version or class. That
 * needs a new call id, so no answer to the present one may be under way.
 */
static bool
may_ask_again(const struct search *search, const struct attempt *tried,
    const struct rib_import *import, uint64_t classes)
{
    const struct call *call = search->call;
    return tried->lacked_provider && !search->may_have_run && !call->copy->awaits_store &&
           !attempts_were_refused(search->bridge, call, import, classes);
}

static bool
rule_would_admit(const struct search *search, const struct rib_import *import)
{
    const struct call_limit *limit = attempt_limit(search->bridge, import);
    return limit == search->call->out.limit ||
           call_limit_would_admit(limit, search->call->args_size, search->bridge->now.mono);
}

/* A limit must not move calls to another partner or version, nor to what is held back. */
static bool
may_stand_in(const struct search *search, const struct rib_import *import)
{
    return rib_import_link(import) == rib_import_link(search->refusing) &&
           rib_compare_versions(import->offer, search->refusing->offer) == 0 &&
           !import->is_held_back && rule_would_admit(search, import);
}

static uint32_t
rank_import(void *owner, const struct rib_import *import)
{
    const struct search *search = owner;
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    const struct session *session = bridge_session(bridge, import->session);
    const struct attempt *tried =
        attempts_count(call) == 0 ? NULL : attempts_find(bridge, call, import->session);
    bool is_open = (tried != NULL && tried->outcome == ATTEMPT_OPEN) ||
                   (search->leaves_run && import->session == call->out.session);
    uint64_t classes = 0;
    if (import == search->except ||
        (search->only_session != NULL && session->id != *search->only_session) || is_open ||
        (search->refusing != NULL && !may_stand_in(search, import)) ||
        (search->follows_wish && !rib_import_is_wished(import, &call->request->message)) ||
        !path_limits_allow_import(bridge, &call->request->message, import) ||
        !fits_providers(search, import, &classes)) {
        return RIB_ROUTE_EXCLUDED;
    }
    if (call->shared != NULL && !call_has_one_caller(call) && !cache_terms_of(import)->is_allowed) {
        return RIB_ROUTE_EXCLUDED;
    }
    if (!session_carries(session) || rib_import_is_stale(bridge->rib, import) || bridge->stopping) {
        return route_search_rank_outage(bridge, session);
    }
    bool has_refused = tried != NULL && !has_lapsed(search, tried) &&
                       !may_ask_again(search, tried, import, classes) &&
                       !attempts_took_other_ways(bridge, call, import);
    if ((has_refused || link_session_is_moving(&session->protocol)) &&
        session_awaits_restart(session, bridge->now.mono)) {
        return HOP_EXPECTED; /* the next process has connected before the last one's end was heard */
    }
    if (has_refused) {
        /* A hub that has declined the call because we had another way would hold it otherwise. */
        bool may_hold = tried->outcome == ATTEMPT_DECLINED && tried->had_other_way;
        return may_hold ? HOP_UNREACHABLE : RIB_ROUTE_EXCLUDED;
    }
    if (kept_attributes(&import->in)->unreachable) {
        return HOP_UNREACHABLE;
    }
    if (link_calls_is_silent(bridge, session)) {
        return HOP_EXPECTED;
    }
    if (!link_calls_fits(session, call->args_size)) {
        return HOP_FULL;
    }
    /* A far bridge that has not ended its sync may still be dialing its nodes, and would hold the call. */
    const struct breaker_key provider = call_link_breaker(call, import->session, import->route_id);
    bool is_failing = session->protocol.state == LINK_SYNCING ||
                      breakers_is_open(bridge->breakers, provider, bridge->now.mono);
    return is_failing ? HOP_FAILING : HOP_HEALTHY;
}

/* Calls that arrive together go to the same bridge of a partner, which then wakes once for all of them. */
static enum round_robin_use
use_round_robin(const struct bridge *bridge, const struct rib_offer *offer)
{
    const struct round_robin *state = &bridge->round_robin;
    bool in_burst = offer->chosen != NULL &&
                    bridge_link(bridge, rib_import_link(offer->chosen))->config.max_bridges > 1 &&
                    instant_between(state->used_at, bridge->now.mono) < BURST_GAP_NS &&
                    state->burst_size < BURST_CALLS_MAX;
    return in_burst ? ROUND_ROBIN_SAME : ROUND_ROBIN_NEXT;
}

static inline struct rib_route_query
route_query_of(struct search *search, const struct hop *best)
{
    search->wish.depth = 0;
    return (struct rib_route_query){
        .turn = search->bridge->round_robin.counter - (best->round_robin == ROUND_ROBIN_SAME),
        .hops = search->call->request->message.path.count,
        .origin = search->call->request->message.target,
        .includes_hidden = search->includes_hidden,
        .owner = search,
        .rank = rank_import,
        .wish = &search->wish,
    };
}

/* NULL changes nothing. */
static inline void
set_route(
    const struct search *search, struct hop *best, const struct rib_import *import, uint32_t rank)
{
    if (import != NULL) {
        best->wish = search->wish;
        best->rank = (enum hop_rank)rank;
        best->kind = CALL_AT_LINK;
        best->import = import;
        best->session = import->session;
    }
}

static void
search_offer(struct search *search, const struct rib_offer *offer, struct hop *best)
{
    if (rib_has_choice(offer) && search->except == NULL) {
        best->round_robin = use_round_robin(search->bridge, offer);
    }
    const struct rib_route_query query = route_query_of(search, best);
    uint32_t rank;
    const struct rib_import *import = rib_route(search->bridge->rib, offer, &query, &rank);
    set_route(search, best, import, rank);
}

struct catalog_query
route_search_query(const struct call *call)
{
    struct catalog_query query = {
        .function = call->function,
        .function_id = call->request->function_id,
        .resources = call->request->resources,
    };
    bool valid = version_constraint_parse(call->request->version_constraint, &query.constraint);
    CHECK(valid); /* the member has refused others */
    return query;
}

/* Take the import whose turn it is. The choice borrows `query`. */
static void
pick(struct search *search, const struct rib_choice *choice, struct rib_route_query *query,
    struct hop *best)
{
    if (choice->count > 1 && search->except == NULL) {
        best->round_robin = use_round_robin(search->bridge, choice->imports[0]->offer);
        *query = route_query_of(search, best);
    }
    const struct rib_import *import = rib_choice_pick(choice);
    set_route(search, best, import, choice->rank);
}

/* Choose among all versions and resources that fit the call. `named` may be NULL. */
static void
search_fitting_offers(struct search *search, const struct rib_offer *named, struct hop *best)
{
    const struct catalog_query wanted = route_search_query(search->call);
    struct rib_route_query query = route_query_of(search, best);
    struct rib_choice choice;
    rib_choose_in_name(&choice, search->bridge->rib, &query, &wanted, named);
    pick(search, &choice, &query, best);
}

static void
search_export(struct search *search, struct hop *best)
{
    const struct rib_offer *offer = rib_export_first_offer(search->exported);
    /* A local function hides imports only from the cluster's own callers. */
    search->includes_hidden =
        search->exported->has_several_offers || rib_offer_meets_local(search->bridge->rib, offer);
    if (!search->exported->has_several_offers) {
        search_offer(search, offer, best);
        return;
    }
    struct rib_route_query query = route_query_of(search, best);
    struct rib_choice choice;
    rib_choose_in_export(&choice, search->bridge->rib, &query, search->exported);
    pick(search, &choice, &query, best);
}

/* The call's wish counts while its path is healthy. If each export rule refuses, the call takes a route all the same, and gets that refusal. */
static void
search_transit(struct search *search, struct hop *best)
{
    const struct link_call *message = &search->call->request->message;
    search->needs_admission = search->exported->has_several_rules;
    if (message->wish.count > 0) {
        struct hop wished = *best;
        search->follows_wish = true;
        search_export(search, &wished);
        search->follows_wish = false;
        if (wished.rank == HOP_HEALTHY &&
            !rib_import_is_doubted(search->bridge->rib, wished.import)) {
            *best = wished;
            if (message->wish.count > 1) {
                best->wish = (struct rib_wish){ message->wished_trail, message->wish.count - 1 };
            }
            return;
        }
    }
    search_export(search, best);
    if (best->import == NULL && search->needs_admission) {
        search->needs_admission = false;
        search_export(search, best);
    }
}

/* Most calls need only the offer that they name. */
static inline void
search_imports(struct search *search, struct hop *best)
{
    const struct call *call = search->call;
    if (search->exported != NULL) {
        search_transit(search, best);
        return;
    }
    const struct rib_offer *first = call->request->offer;
    search->includes_hidden = call->request->message.target.size > 0;
    if (first != NULL) {
        search_offer(search, first, best);
    }
    if (first == NULL || best->rank != HOP_HEALTHY ||
        (first->in_name.next != first->in_name.prev &&
            rib_choice_has_rival(search->bridge->rib, best->import))) {
        search_fitting_offers(search, first, best);
    }
    /* A server's cached route still leads here after a local provider has returned, and the server tries no other. */
    if (best->import == NULL && !search->includes_hidden && !call->out.has_tried_link &&
        member_has_servers(search->bridge->member)) {
        search->includes_hidden = true;
        search_fitting_offers(search, NULL, best);
    }
}

void
route_search_run(struct search *search, struct hop *best)
{
    best->may_have_run = search->may_have_run;
    search_imports(search, best);
    if (best->import != NULL && rib_name_has_choice(best->import->offer) &&
        !rule_would_admit(search, best->import)) {
        struct hop other = *best;
        other.import = NULL;
        other.rank = HOP_CLOSED;
        search->refusing = best->import;
        search_imports(search, &other);
        search->refusing = NULL;
        if (other.import != NULL && other.rank <= best->rank) {
            *best = other;
        }
    }
}

static void
find_share(const struct search *search, const struct rib_choice *choice,
    const struct rib_import *import, struct bridge_call_share *share)
{
    uint64_t classes;
    *share = (struct bridge_call_share){ .classes =
                                             call_classes_reached(import, search->call->idempotent),
        .is_weighted = choice->is_weighted };
    LIST_EACH (const struct rib_import, same, &import->offer->candidates, in_offer) {
        if (rib_import_link(same) == rib_import_link(import) && same->rule == import->rule &&
            same->announced_id == import->announced_id &&
            text_list_equal(
                &kept_attributes(&same->in)->path, &kept_attributes(&import->in)->path) &&
            !import->offer->fallback) {
            share->part += rib_choice_share(choice, same);
        }
    }
    if (share->part <= 0) {
        share->lost_by = fits_providers(search, import, &classes)
                             ? rib_choice_lost_by(choice, import)
                             : "idempotent";
    }
}

void
bridge_call_shares(const struct bridge *bridge, const struct rib_import *const *imports,
    size_t count, struct bridge_call_share *shares)
{
    const struct call_request request = { .offer = NULL };
    struct call call = { .function = identity_name(imports[0]->out.identity), .request = &request };
    call_init(&call, CALL_FROM_CLUSTER, bridge->now.mono);
    call_set_deadline(&call, INSTANT_NEVER, bridge->config.call_timeout_ns);
    const struct catalog_query wanted = route_search_query(&call);
    const struct rib_offer *named = member_find_offer(bridge->member, &wanted);
    call.idempotent = named != NULL && named->made != NULL && named->is_idempotent;
    struct search search = route_search_begin(bridge, &call, false, NULL);
    const struct rib_route_query query = { .owner = &search, .rank = rank_import };
    struct rib_choice choice;
    rib_choose_in_name(&choice, bridge->rib, &query, &wanted, named);
    for (size_t i = 0; i < count; i++) {
        find_share(&search, &choice, imports[i], &shares[i]);
    }
}
