/* SPDX-License-Identifier: Apache-2.0 */
/* next_hop.c - see next_hop.h. */
#include "bridge/calls/next_hop.h"

#include "bridge/calls/attempts.h"
#include "bridge/calls/call_classes.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/path_limits.h"
#include "bridge/calls/route_search.h"
#include "bridge/siblings/sibling_offers.h"

static bool
has_tried_node(const struct call *call, const struct catalog_node *node)
{
    bool found = call->round.count == CALL_NODES_MAX;
    for (uint32_t i = 0; i < call->round.count; i++) {
        found = found || call->round.nodes[i] == node->number;
    }
    return found;
}

/* A call that may have run, or that its caller may repeat, needs a provider that may run it twice. */
static bool
fits_repeats(const struct search *search, const struct catalog_entry *entry)
{
    return !(search->call->idempotent || search->may_have_run) ||
           text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* Siblings. */

static bool
is_working_sibling(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    return siblings_is_fresh(search->bridge, entry) && fits_repeats(search, entry);
}

static bool
is_untried_sibling(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    return is_working_sibling(owner, entry) && !has_tried_node(search->call, entry->node);
}

static bool
is_untried_stale_sibling(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    return siblings_is_stale(search->bridge, entry) && fits_repeats(search, entry) &&
           !has_tried_node(search->call, entry->node);
}

static bool
is_expected_sibling(void *owner, const struct catalog_entry *entry)
{
    return siblings_is_expected(((const struct search *)owner)->bridge, entry);
}

/* The best other member that offers the function and passes the filter, or NULL. */
static const struct catalog_node *
select_member(struct search *search, bool (*filter)(void *, const struct catalog_entry *))
{
    const struct bridge *bridge = search->bridge;
    struct catalog_query query = route_search_query(search->call);
    query.local_cluster = query.target_cluster = bridge->config.member.cluster_id;
    query.except_node = bridge->config.member.url;
    query.origin = search->call->request->message.target;
    query.filter_owner = search;
    query.filter = filter;
    const struct catalog_entry *entry = member_select(bridge->member, &query);
    return entry == NULL ? NULL : entry->node;
}

static const struct catalog_node *
select_sibling(struct search *search, bool (*filter)(void *, const struct catalog_entry *))
{
    return search->bridge->siblings.offers == 0 ? NULL : select_member(search, filter);
}

/* NULL: there is none, or the call must not go to one. */
static const struct catalog_node *
find_sibling(struct search *search)
{
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    /* Only a sibling's offer shows that its function may run twice. */
    bool asks_each = call->request->message.target.size > 0 && !search->may_have_run;
    if (call->origin != CALL_FROM_CLUSTER ||
        !instant_reached(call->round.begins_at, bridge->now.mono)) {
        return NULL;
    }
    if (!asks_each) {
        return select_sibling(search, is_untried_sibling);
    }
    /* A local function or another federation may hide the sibling's import of the target, so each sibling is asked. */
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        const struct catalog_node *node =
            catalog_find_node(member_catalog(bridge->member), sibling->url);
        if (sibling->liveness.state == SIBLING_ALIVE && node != NULL &&
            member_runs_exactly(bridge->member, sibling->url) && !has_tried_node(call, node)) {
            return node;
        }
    }
    return NULL;
}

/* Nodes. */

static enum hop_rank
rank_node(const struct search *search, const struct catalog_node *node)
{
    const struct bridge *bridge = search->bridge;
    if (member_connected(bridge->member, node->descriptor.key.node_id)) {
        return HOP_HEALTHY;
    }
    bool expected =
        member_connecting(bridge->member, node->descriptor.key.node_id) &&
        instant_between(search->call->started_at, bridge->now.mono) < MEMBER_DIAL_TIMEOUT_NS;
    return expected ? HOP_EXPECTED : HOP_CLOSED;
}

static bool
fits_rule(const struct search *search, const struct catalog_entry *entry, struct span classes)
{
    struct rib_rule rule;
    return rib_find_provider_rule(
               search->bridge->rib, search->exported->link, entry, classes, &rule) &&
           (!search->needs_admission ||
               call_classes_would_admit(search->bridge, search->call, rule));
}

static bool
is_allowed_node(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    struct rib *rib = search->bridge->rib;
    const struct span classes = search->call->request->message.classes;
    return !has_tried_node(search->call, entry->node) &&
           rib_export_leads_to(rib, search->exported, entry) && fits_repeats(search, entry) &&
           rank_node(search, entry->node) <= search->rank &&
           ((classes.size == 0 && !search->needs_admission) || fits_rule(search, entry, classes)) &&
           !rib_has_denied_twin(rib, search->exported->link, entry, classes);
}

static void
search_nodes(struct search *search, struct hop *best)
{
    static const enum hop_rank ranks[] = { HOP_HEALTHY, HOP_EXPECTED, HOP_CLOSED };
    static const struct text_list no_more = { .count = 0 };
    const struct bridge *bridge = search->bridge;
    const struct rib_export *exported = search->exported;
    const struct catalog_query query = {
        .function = rib_export_source_name(exported),
        .functions = exported->merge ? rib_export_sources(exported, search->scratch) : no_more,
        .local_cluster = bridge->config.member.cluster_id,
        .target_cluster = bridge->config.member.cluster_id,
        .except_node = bridge->config.member.url,
        .route_id = exported->route_id,
        .link = exported->link,
        .time_class = search->call->time_class,
        .filter_owner = search,
        .filter = is_allowed_node,
    };
    if (exported->has_several_rules) {
        search->needs_admission = true;
        best->rank = search->rank = HOP_HEALTHY;
        best->entry = member_select(bridge->member, &query);
        search->needs_admission = false;
    }
    for (size_t i = 0; i < COUNT_OF(ranks) && best->entry == NULL; i++) {
        best->rank = search->rank = ranks[i];
        best->entry = member_select(bridge->member, &query);
    }
    if (best->entry != NULL) {
        best->kind = CALL_AT_NODE;
        best->node = best->entry->node;
        best->until = instant_after(search->call->started_at, MEMBER_DIAL_TIMEOUT_NS);
    }
}

/* The order of the hops. */

/* The candidates for the next hop. */
struct options {
    struct hop *route;  /* the best route; without an import, the outage that has taken it */
    bool wants_sibling; /* a sibling would be better */
    const struct catalog_node *sibling; /* the best one, if one is wanted; or NULL */
};

/* No import fits a call of the cluster, but its route may be about to come. true: an outage of route->session has taken it. */
static bool
find_outage(const struct bridge *bridge, const struct call *call, struct hop *route)
{
    uint32_t last = call->out.session;
    if (call->state == CALL_HELD && last != SESSION_NONE &&
        bridge_session(bridge, last)->protocol.state != LINK_UP) {
        route->session = last;
        route->rank = route_search_rank_outage(bridge, bridge_session(bridge, last));
        return true;
    }
    if (!bridge->hold.has_tables && !bridge->stopping) {
        route->rank = HOP_EXPECTED;
    }
    bool was_refused = call->state != CALL_HELD && call->out.hop != CALL_IDLE;
    route->session =
        was_refused || siblings_was_lost(bridge, call->function, &last) ? last : SESSION_NONE;
    return route->session != SESSION_NONE;
}

/*
 * Servers may still call what the previous process offered over a link that has had no session yet. No decision of ours
 * refuses that if no link is blocked, and the others are enabled and have rejected nothing.
 */
static bool
is_new_and_incomplete(const struct bridge *bridge)
{
    if (instant_between(bridge->started_at, bridge->now.mono) >=
        bridge->config.live.restart_grace_ns + SIBLINGS_CACHE_NS) {
        return false;
    }
    bool lacks_table = bridge->config.link_count == 0;
    BRIDGE_EACH_LINK (bridge, link) {
        const struct session *best = link_best_session(link);
        bool is_new = true;
        LINK_EACH_SESSION (link, session) {
            is_new = is_new && session->protocol.stats.sessions == 0;
        }
        const struct rib_link_counts *counts = rib_link_counts(bridge->rib, link->index);
        /* A table that was dropped no longer shows what was rejected. */
        bool has_table = best->protocol.state == LINK_UP ||
                         link_session_is_suspended(&best->protocol) || counts->imports_accepted > 0;
        bool accepts_all = has_table && session_is_enabled(best) && counts->imports_rejected == 0;
        if (session_is_blocked(best) || !(is_new || accepts_all)) {
            return false;
        }
        lacks_table = lacks_table || is_new;
    }
    return lacks_table;
}

/* A sibling is better than an outage, a failing route, or a table that this new process lacks. The outage of a blocked link does not count. */
static void
find_fallbacks(struct search *search, struct options *options)
{
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    struct hop *route = options->route;
    bool is_outage = route->import != NULL
                         ? route->rank > HOP_FULL
                         : call->origin == CALL_FROM_CLUSTER && find_outage(bridge, call, route);
    if (is_outage) {
        options->wants_sibling = !session_is_blocked(bridge_session(bridge, route->session));
    } else if (route->import != NULL) {
        options->wants_sibling = route->rank == HOP_FAILING && !call->from_sibling;
    } else {
        options->wants_sibling = route->rank == HOP_EXPECTED || is_new_and_incomplete(bridge);
    }
    options->sibling = options->wants_sibling ? find_sibling(search) : NULL;
    route->wants_sibling = options->wants_sibling;
}

/* A sibling's call goes on only when its route breaks under it, so it cannot circle. */
static bool
may_hand_over(const struct call *call)
{
    return !call->from_sibling || call->state == CALL_AT_LINK || call->out.is_recalled ||
           call->out.hop == CALL_AT_SIBLING;
}

/* The caller has said so, or it is a sibling and can try another one. */
static bool
caller_has_other_route(const struct search *search, const struct options *options)
{
    return search->call->request->message.has_other_way ||
           (options->sibling != NULL && !search->may_have_run);
}

/* A sibling has said that it expects a route, and the next round of questions is not due. */
static bool
awaits_sibling_route(const struct bridge *bridge, const struct call *call)
{
    return call->round.expects_route && !bridge->stopping &&
           (call->round.count > 0 || !instant_reached(call->round.begins_at, bridge->now.mono));
}

/* Whether the call may use a sibling that has no working offer now, by waiting for it or by going to it. */
static bool
may_rely_on_sibling(const struct search *search)
{
    const struct call *call = search->call;
    return call->origin == CALL_FROM_CLUSTER && !call->from_sibling && !search->may_have_run &&
           !search->bridge->stopping;
}

/* A server's cached route leads here, and the server cannot wait for a sibling that is slow or restarts. */
static bool
awaits_sibling_return(struct search *search)
{
    return may_rely_on_sibling(search) && select_sibling(search, is_expected_sibling) != NULL;
}

/* The sibling would have held the call for its own link, had it not withdrawn its offer in favour of ours. */
static bool
awaits_sibling_resume(const struct search *search, const struct hop *route)
{
    if (!may_rely_on_sibling(search) || route->session == SESSION_NONE) {
        return false;
    }
    /* A refusal by the partner or a drain by our operator is no outage. */
    const struct session *session = bridge_session(search->bridge, route->session);
    bool awaits_table =
        session->protocol.state == LINK_SYNCING && !search->call->out.has_tried_link;
    return (!session_carries(session) || awaits_table) && session_is_enabled(session) &&
           siblings_is_covering(search->bridge, route->session);
}

/* Whether a route is expected. If so, *until is when to choose again. */
static bool
expects_route(struct search *search, const struct options *options, struct instant *until)
{
    const struct bridge *bridge = search->bridge;
    const struct hop *route = options->route;
    bool is_closed = route->rank == HOP_CLOSED;
    if (route->rank == HOP_EXPECTED ||
        (route->rank >= HOP_UNREACHABLE && awaits_sibling_route(bridge, search->call))) {
        const struct session *session =
            route->session == SESSION_NONE ? NULL : bridge_session(bridge, route->session);
        if (session != NULL && session_awaits_restart(session, bridge->now.mono)) {
            *until = session->protocol.restart_until;
        }
        return true;
    }
    if (is_closed && options->wants_sibling &&
        (awaits_sibling_return(search) || awaits_sibling_resume(search, route))) {
        *until = instant_after(bridge->now.mono, NEXT_HOP_SIBLINGS_PAUSE_NS);
        return true;
    }
    return false;
}

/* Siblings that lose their routes together all keep their offers, and only each one knows whether its route may return. */
static const struct catalog_node *
find_stale_sibling(struct search *search, const struct options *options)
{
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    uint32_t session = options->route->session;
    /* A call with a target has asked each sibling already. A refusal by the partner is no outage. */
    bool may_ask = options->wants_sibling && may_rely_on_sibling(search) &&
                   call->request->message.target.size == 0 && session != SESSION_NONE &&
                   !session_carries(bridge_session(bridge, session));
    return may_ask ? select_sibling(search, is_untried_stale_sibling) : NULL;
}

static enum hop_step
find_step(struct search *search, struct options *options)
{
    struct hop *route = options->route;
    if (route->rank == HOP_HEALTHY) {
        return HOP_STEP_HEALTHY;
    }
    find_fallbacks(search, options);
    if (options->sibling != NULL && may_hand_over(search->call)) {
        return HOP_STEP_SIBLING;
    }
    if (route->rank == HOP_FAILING || route->rank == HOP_FULL) {
        return HOP_STEP_DEGRADED;
    }
    if (caller_has_other_route(search, options)) {
        return HOP_STEP_GIVE_BACK;
    }
    if (expects_route(search, options, &route->until)) {
        return HOP_STEP_HOLD;
    }
    if (route->rank == HOP_UNREACHABLE) {
        return HOP_STEP_BROKEN_ROUTE;
    }
    options->sibling = find_stale_sibling(search, options);
    return options->sibling != NULL ? HOP_STEP_BROKEN_ROUTE : HOP_STEP_REFUSE;
}

/* For a call that goes to a hub: whether we or our caller could take another route if the hub refused it. */
static bool
has_other_route(struct search *search, const struct rib_import *chosen)
{
    const struct call *call = search->call;
    struct hop other = { .rank = HOP_CLOSED };
    search->except = chosen;
    route_search_run(search, &other);
    return call->request->message.has_other_way || other.rank <= HOP_FAILING ||
           (!call->from_sibling && find_sibling(search) != NULL);
}

static void
take_link(struct search *search, struct hop *hop)
{
    hop->has_other_way =
        kept_attributes(&hop->import->in)->path.count > 1 && has_other_route(search, hop->import);
}

static void
take_sibling(struct hop *hop, const struct catalog_node *sibling, enum hop_rank rank)
{
    hop->kind = CALL_AT_SIBLING;
    hop->node = sibling;
    hop->rank = rank;
}

static bool
is_own_provider(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    const struct function_endpoint endpoint = catalog_endpoint(entry);
    return rib_is_own(&endpoint) && fits_repeats(search, entry) &&
           member_connected(search->bridge->member, endpoint.key.node_id);
}

/*
 * The member that gets this call as its share of `overlap: balance`, or NULL. An MPREG server gives all calls of a function to one
 * provider, so the bridge divides them as a node would: it counts as one provider beside the local ones.
 */
static const struct catalog_node *
find_local_share(struct search *search, const struct rib_import *import)
{
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    const uint32_t providers = rib_balancing_providers(bridge->rib, import);
    if (providers == 0 || call->state != CALL_IDLE || call->out.hop != CALL_IDLE ||
        call->round.count > 0 || call->from_sibling || call->request->message.target.size > 0 ||
        member_runs_exactly(bridge->member, call->request->reply_to) ||
        (hash_number(&bridge->hash_key, call->ticket.number) >> 32) % (providers + 1) == 0) {
        return NULL;
    }
    return select_member(search, is_own_provider);
}

static void
choose_route(struct search *search, struct options *options)
{
    struct hop *hop = options->route;
    route_search_run(search, hop);
    const struct catalog_node *local = hop->import != NULL && search->exported == NULL
                                           ? find_local_share(search, hop->import)
                                           : NULL;
    if (local != NULL) {
        *hop = (struct hop){
            .step = HOP_STEP_HEALTHY, .session = SESSION_NONE, .until = INSTANT_NEVER
        };
        take_sibling(hop, local, HOP_HEALTHY);
        return;
    }
    hop->step = find_step(search, options);
    switch (hop->step) {
    case HOP_STEP_HEALTHY:
    case HOP_STEP_DEGRADED:
        take_link(search, hop);
        break;
    case HOP_STEP_SIBLING:
        take_sibling(hop, options->sibling, HOP_HEALTHY);
        break;
    case HOP_STEP_BROKEN_ROUTE:
        if (hop->rank == HOP_UNREACHABLE) {
            take_link(search, hop);
        } else {
            take_sibling(hop, options->sibling, HOP_UNREACHABLE);
        }
        break;
    case HOP_STEP_FRESH_ANSWER:
    case HOP_STEP_STALE_ANSWER:
    case HOP_STEP_SIBLING_STORE:
    case HOP_STEP_GIVE_BACK:
    case HOP_STEP_HOLD:
    case HOP_STEP_RECALLED_HUB:
    case HOP_STEP_OPEN_ATTEMPT:
    case HOP_STEP_REFUSE:
        break;
    }
}

/* Calls that have no other hops than nodes, or than one session. */

static enum hop_step
step_of_rank(enum hop_rank rank)
{
    switch (rank) {
    case HOP_HEALTHY:
        return HOP_STEP_HEALTHY;
    case HOP_FAILING:
    case HOP_FULL:
        return HOP_STEP_DEGRADED;
    case HOP_EXPECTED:
        return HOP_STEP_HOLD;
    case HOP_UNREACHABLE:
    case HOP_CLOSED:
        break;
    }
    return HOP_STEP_REFUSE;
}

/* A probe tests its own session, also one that is silent or failing. */
static void
choose_for_probe(const struct bridge *bridge, const struct call *call, struct hop *hop)
{
    const struct session *session = bridge_session(bridge, call_caller(call)->session);
    hop->session = session->id;
    hop->import = rib_route_over(bridge->rib, call->function, session->id);
    if (hop->import != NULL && session_carries(session)) {
        hop->kind = CALL_AT_LINK;
        hop->rank = link_calls_fits(session, call->args_size) ? HOP_HEALTHY : HOP_FULL;
    }
    hop->step = step_of_rank(hop->rank);
}

static void
choose_for_partner(struct search *search, struct options *options)
{
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    const struct span target = call->request->message.target;
    struct hop *hop = options->route;
    hop->exported = search->exported =
        call->request->exported != NULL
            ? call->request->exported
            : rib_find_export(bridge->rib, call_caller(call)->session, call_caller(call)->route_id);
    if (hop->exported != NULL && rib_export_import(hop->exported) != NULL) {
        choose_route(search, options);
        return;
    }
    if (hop->exported != NULL && path_limits_allow_nodes(bridge, &call->request->message) &&
        (target.size == 0 || span_equal(target, bridge->config.federation))) {
        search_nodes(search, hop);
    }
    hop->step = step_of_rank(hop->rank);
    /* Our own providers come first. Only a call that names its classes can be meant for the further ways behind them. */
    if (hop->rank != HOP_HEALTHY && call->request->message.classes.size > 0 &&
        hop->exported != NULL && rib_export_first_offer(hop->exported) != NULL) {
        struct hop further = { .rank = HOP_CLOSED,
            .exported = hop->exported,
            .session = SESSION_NONE,
            .until = INSTANT_NEVER };
        choose_route(search, &(struct options){ .route = &further });
        if (further.import != NULL && (hop->entry == NULL || further.rank < hop->rank)) {
            *hop = further;
        }
    }
}

void
next_hop_choose(const struct bridge *bridge, const struct call *call, bool leaves_run,
    struct arena *scratch, struct hop *hop)
{
    struct search search = route_search_begin(bridge, call, leaves_run, scratch);
    struct options options = { .route = hop };
    *hop = (struct hop){ .rank = HOP_CLOSED, .session = SESSION_NONE, .until = INSTANT_NEVER };
    switch (call->origin) {
    case CALL_FROM_CLUSTER:
        choose_route(&search, &options);
        break;
    case CALL_FROM_LINK:
        choose_for_partner(&search, &options);
        break;
    case CALL_FROM_PROBE:
        choose_for_probe(bridge, call, hop);
        break;
    }
}

bool
next_hop_avoids_hub(const struct bridge *bridge, const struct call *call, struct arena *scratch)
{
    struct hop hop;
    next_hop_choose(bridge, call, false, scratch, &hop);
    if (hop.step == HOP_STEP_GIVE_BACK) {
        return true;
    }
    if (hop.step != HOP_STEP_SIBLING && hop.rank <= HOP_FAILING) {
        return hop.session != call->out.session;
    }
    /* Only its offer shows that a sibling has a route. It may have gained one since it refused the call. */
    struct search search = route_search_begin(bridge, call, false, scratch);
    return call->origin == CALL_FROM_CLUSTER &&
           (hop.step == HOP_STEP_SIBLING || hop.step == HOP_STEP_BROKEN_ROUTE) &&
           select_sibling(&search, is_working_sibling) != NULL;
}

struct hop
next_hop_over_session(const struct bridge *bridge, const struct call *call, uint32_t session)
{
    struct search search = route_search_begin(bridge, call, false, NULL);
    search.only_session = &session;
    struct hop hop = { .rank = HOP_CLOSED, .session = SESSION_NONE, .until = INSTANT_NEVER };
    if (call->origin == CALL_FROM_LINK) {
        hop.exported = search.exported =
            rib_find_export(bridge->rib, call_caller(call)->session, call_caller(call)->route_id);
    }
    if (call->origin != CALL_FROM_LINK ||
        (search.exported != NULL && rib_export_first_offer(search.exported) != NULL &&
            (rib_export_import(search.exported) != NULL ||
                call->request->message.classes.size > 0))) {
        route_search_run(&search, &hop);
    }
    hop.step = hop.rank == HOP_UNREACHABLE ? HOP_STEP_BROKEN_ROUTE : step_of_rank(hop.rank);
    return hop;
}
