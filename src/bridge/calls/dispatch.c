/* SPDX-License-Identifier: Apache-2.0 */
/* dispatch.c - see dispatch.h. */
#include "bridge/calls/dispatch.h"

#include "bridge/calls/finish.h"
#include "bridge/calls/link_calls.h"
#include "bridge/ports/siblings.h"

/* Calls of one read follow each other within this time. */
#define BURST_GAP_NS    (10 * US_NS)
#define BURST_CALLS_MAX 32u

/* A held call that its siblings have refused asks them again after this time. Their hidden imports raise no event here. */
#define SIBLINGS_PAUSE_NS SEC_NS

/* The owner of the callbacks that rank imports and filter nodes. */
struct search {
    struct bridge *bridge;
    const struct call *call;
    const struct rib_export *exported; /* of a call from a link */
    const struct rib_import *except;   /* or NULL */
    bool includes_hidden;              /* imports that a local function hides */
    enum hop_rank rank;                /* of nodes: only those as good as this */
};

static bool
has_tried_node(const struct call *call, const struct catalog_node *node)
{
    bool found = call->out.node_count == CALL_NODES_MAX;
    for (uint32_t i = 0; i < call->out.node_count; i++) {
        found = found || call->out.nodes[i] == node->number;
    }
    return found;
}

/* Links. */

static bool
awaits_restart(const struct bridge *bridge, uint32_t link)
{
    return bridge->ports[link].session.restart_until.ns > bridge->now.mono.ns;
}

/* The rank of a link that has no fresh route for the call. */
static enum hop_rank
rank_outage(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    bool expected = awaits_restart(bridge, link) || port->session.state == LINK_SYNCING ||
                    link_session_is_suspended(&port->session);
    return expected && !bridge->stopping && !port->session.stopping ? HOP_EXPECTED : HOP_CLOSED;
}

static uint32_t
rank_import(void *owner, const struct rib_import *import)
{
    const struct search *search = owner;
    const struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    const struct call_tried *tried = outbound_find_tried(bridge, call, import->link);
    /* Several federations may use one name for a function that may run twice and for one that may not. */
    if (import == search->except || (tried != NULL && tried->open) ||
        (call->idempotent && !outbound_is_idempotent(import)) ||
        (call->may_have_run && outbound_repeats(import) == 0) ||
        (search->exported != NULL &&
            !rib_export_accepts(bridge->rib, search->exported, import, &call->request->message))) {
        return RIB_ROUTE_EXCLUDED;
    }
    if (!bridge_port_carries(&bridge->ports[import->link]) ||
        rib_import_is_stale(bridge->rib, import) || bridge->stopping) {
        return rank_outage(bridge, import->link);
    }
    if (tried != NULL && awaits_restart(bridge, import->link)) {
        return HOP_EXPECTED; /* the next process has connected before the last one's end was heard */
    }
    if (tried != NULL) {
        return tried->may_hold ? HOP_UNREACHABLE : RIB_ROUTE_EXCLUDED;
    }
    const struct breaker_key provider = call_link_breaker(call, import->link, import->route_id);
    bool is_silent = link_calls_is_silent(bridge, import->link);
    search->bridge->ports[import->link].was_silent |= is_silent;
    /* A far bridge that has not ended its sync may still be dialing its nodes, and would hold the call. */
    bool is_syncing = bridge->ports[import->link].session.state == LINK_SYNCING;
    return kept_attributes(&import->in)->unreachable                 ? HOP_UNREACHABLE
           : is_silent                                               ? HOP_EXPECTED
           : !link_calls_fits(bridge, import->link, call->args_size) ? HOP_FULL
           : is_syncing || breakers_is_open(bridge->breakers, provider, bridge->now.mono)
               ? HOP_FAILING
               : HOP_HEALTHY;
}

/* Calls that arrive together go to the same bridge of a group, which then wakes once for all of them. */
static uint64_t
take_turn(struct bridge *bridge, const struct rib_offer *offer)
{
    bool in_burst = offer->chosen != NULL && bridge->links[offer->chosen->link].group != 0 &&
                    instant_between(bridge->turn_taken_at, bridge->now.mono) < BURST_GAP_NS &&
                    bridge->calls_in_turn < BURST_CALLS_MAX;
    bridge->turn_taken_at = bridge->now.mono;
    bridge->calls_in_turn = in_burst ? bridge->calls_in_turn + 1 : 1;
    bridge->turn += !in_burst;
    return bridge->turn - 1;
}

/* Replace *best if the offer has an import of a better rank, or of the same rank and a newer version. */
static void
search_offer(struct search *search, const struct rib_offer *offer, struct hop *best)
{
    struct bridge *bridge = search->bridge;
    const struct rib_route_query query = {
        .turn = rib_has_choice(offer) && search->except == NULL ? take_turn(bridge, offer) : 0,
        .origin = search->call->request->message.target,
        .includes_hidden = search->includes_hidden,
        .owner = search,
        .rank = rank_import,
    };
    uint32_t rank;
    const struct rib_import *import = rib_route(bridge->rib, offer, &query, &rank);
    if (import != NULL &&
        (best->import == NULL || rank < best->rank ||
            (rank == best->rank && version_compare(rib_offer_identity(offer).version,
                                       rib_offer_identity(best->import->offer).version) > 0))) {
        best->rank = (enum hop_rank)rank;
        best->kind = CALL_AT_LINK;
        best->import = import;
        best->link = import->link;
    }
}

static struct catalog_query
query_of(const struct call *call)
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

static void
search_fitting_offers(struct search *search, const struct rib_offer *except, struct hop *best)
{
    const struct catalog_query query = query_of(search->call);
    const struct rib_offer *offer = NULL;
    while ((offer = rib_next_fitting_offer(
                search->bridge->rib, &query, search->includes_hidden, offer)) != NULL) {
        /* The cluster never saw an offer that is in conflict or found no room, so only a call with a target may take one. */
        bool is_refused = offer->state == RIB_OFFER_CONFLICT || offer->state == RIB_OFFER_NO_ROOM;
        if (offer != except && (!is_refused || search->call->request->message.target.size > 0)) {
            search_offer(search, offer, best);
        }
    }
}

/* The offer that the call names comes first. Other versions and resources that fit it count if they have a better way. */
static void
search_links(struct search *search, struct hop *best)
{
    const struct call *call = search->call;
    if (search->exported != NULL) {
        search_offer(search, rib_export_import(search->exported)->offer, best);
        return;
    }
    const struct rib_offer *first = call->request->offer;
    search->includes_hidden = call->request->message.target.size > 0;
    if (first != NULL) {
        search_offer(search, first, best);
    }
    if (best->rank != HOP_HEALTHY) {
        search_fitting_offers(search, first, best);
    }
    /* A server's cached route still leads here after a local provider has returned, and the server tries no other. */
    if (best->import == NULL && !search->includes_hidden && !call->out.has_tried_link &&
        member_has_servers(search->bridge->member)) {
        search->includes_hidden = true;
        search_fitting_offers(search, NULL, best);
    }
}

/* Siblings. */

static bool
is_untried_sibling(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    return siblings_is_fresh(search->bridge, entry) && !has_tried_node(search->call, entry->node) &&
           (!search->call->idempotent ||
               text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_IDEMPOTENT)));
}

static bool
is_restarting_sibling(void *owner, const struct catalog_entry *entry)
{
    const struct member *member = ((const struct search *)owner)->bridge->member;
    struct span node_id = entry->node->descriptor.key.node_id;
    return member_is_restarting(member, node_id) && member_is_bridge(member, node_id);
}

/* The best sibling that offers the function and passes the filter, or NULL. */
static const struct catalog_node *
select_sibling(struct search *search, bool (*filter)(void *, const struct catalog_entry *))
{
    struct bridge *bridge = search->bridge;
    if (bridge->siblings.offers == 0) {
        return NULL;
    }
    struct catalog_query query = query_of(search->call);
    query.local_cluster = query.target_cluster = bridge->config.member.cluster_id;
    query.except_node = bridge->config.member.url;
    query.origin = search->call->request->message.target;
    query.filter_owner = search;
    query.filter = filter;
    const struct catalog_entry *entry = member_select(bridge->member, &query);
    return entry == NULL ? NULL : entry->node;
}

/* NULL: there is none, or the call must not go to one. */
static const struct catalog_node *
find_sibling(struct search *search)
{
    struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    /* Only a sibling's offer shows that its function may run twice. */
    bool asks_each = call->request->message.target.size > 0 && !call->may_have_run;
    if (call->origin != CALL_FROM_CLUSTER || (call->may_have_run && !call->idempotent) ||
        !instant_reached(call->out.siblings_after, bridge->now.mono)) {
        return NULL;
    }
    /* A node of 0.3.0 sends such calls to a stopping bridge until it is gone, which would cut those that still run. */
    if (asks_each && bridge->stopping && call->state == CALL_IDLE && call->out.hop == CALL_IDLE) {
        return NULL;
    }
    /* A local function or another federation may hide the sibling's import of the target, so each sibling is asked. */
    for (struct span id = SPAN_NONE;
         asks_each &&
         (id = member_next_bridge(bridge->member, id, MEMBER_BRIDGES_ANSWERING)).size > 0;) {
        const struct catalog_node *node = catalog_find_node(member_catalog(bridge->member), id);
        if (!has_tried_node(call, node)) {
            return node;
        }
    }
    return asks_each ? NULL : select_sibling(search, is_untried_sibling);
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
is_allowed_node(void *owner, const struct catalog_entry *entry)
{
    const struct search *search = owner;
    struct rib *rib = search->bridge->rib;
    return !has_tried_node(search->call, entry->node) &&
           rib_export_leads_to(rib, search->exported, entry) &&
           (!(search->call->idempotent || search->call->may_have_run) ||
               text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_IDEMPOTENT))) &&
           rank_node(search, entry->node) <= search->rank &&
           !rib_has_denied_twin(rib, search->exported->link, entry);
}

static void
search_nodes(struct search *search, struct hop *best)
{
    static const enum hop_rank ranks[] = { HOP_HEALTHY, HOP_EXPECTED, HOP_CLOSED };
    static const struct text_list no_more = { .count = 0 };
    struct bridge *bridge = search->bridge;
    const struct rib_export *exported = search->exported;
    const struct catalog_query query = {
        .function = rib_export_source_name(exported),
        .functions = exported->merge ? rib_export_sources(exported, &bridge->arena) : no_more,
        .local_cluster = bridge->config.member.cluster_id,
        .target_cluster = bridge->config.member.cluster_id,
        .except_node = bridge->config.member.url,
        .route_id = exported->route_id,
        .link = exported->link,
        .time_class = search->call->in.time_class,
        .filter_owner = search,
        .filter = is_allowed_node,
    };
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

/* The choice. */

/* No import fits a call of the cluster. Its route may be about to come. true: an outage took it, that of best->link. */
static bool
has_lost_route(const struct bridge *bridge, const struct call *call, struct hop *best)
{
    uint32_t link = call->out.link;
    if (call->state == CALL_HELD && link != CALL_NO_LINK &&
        bridge->ports[link].session.state != LINK_UP) {
        best->link = link;
        best->rank = rank_outage(bridge, link);
        return true;
    }
    if (!bridge->hold.has_tables && !bridge->stopping) {
        best->rank = HOP_EXPECTED;
    }
    bool was_refused = call->state != CALL_HELD && call->out.hop != CALL_IDLE;
    best->link =
        was_refused || siblings_was_lost(bridge, call->function, &link) ? link : CALL_NO_LINK;
    return best->link != CALL_NO_LINK;
}

/* Whether a sibling has said that it expects a way, and the next round of questions is not due. */
static bool
awaits_sibling(const struct bridge *bridge, const struct call *call)
{
    return call->out.sibling_expects && !bridge->stopping &&
           (call->out.node_count > 0 ||
               !instant_reached(call->out.siblings_after, bridge->now.mono));
}

/* A server's cached route leads here, and the server cannot wait for the sibling that restarts. */
static bool
awaits_sibling_restart(struct search *search)
{
    const struct call *call = search->call;
    return call->origin == CALL_FROM_CLUSTER && !call->in.from_sibling && !call->may_have_run &&
           !search->bridge->stopping && select_sibling(search, is_restarting_sibling) != NULL;
}

/*
 * Servers may still call what the previous process offered over a link that has had no session yet. No decision of ours
 * refuses that if no link is blocked, and the others are up and have rejected nothing.
 */
static bool
is_new_and_incomplete(const struct bridge *bridge)
{
    bool may_ask = instant_between(bridge->started_at, bridge->now.mono) <
                   bridge->config.restart_grace_ns + SIBLINGS_CACHE_NS;
    bool lacks_table = bridge->config.link_count == 0;
    for (uint32_t i = 0; may_ask && i < bridge->config.link_count; i++) {
        const struct link_port *port = &bridge->ports[i];
        bool is_new = port->session.stats.sessions == 0;
        bool accepts_all = port->session.state == LINK_UP && port->wish == LINK_WISH_ON &&
                           rib_link_counts(bridge->rib, i)->imports_rejected == 0;
        may_ask = (is_new || accepts_all) && !bridge_port_is_blocked(port);
        lacks_table = lacks_table || is_new;
    }
    return may_ask && lacks_table;
}

/* A sibling is better than an outage, HOP_FAILING, or a table that this new process lacks. */
static bool
asks_siblings(
    const struct bridge *bridge, const struct call *call, const struct hop *best, bool is_outage)
{
    if (is_outage) {
        return !bridge_port_is_blocked(&bridge->ports[best->link]);
    }
    if (best->import != NULL) {
        return best->rank == HOP_FAILING && !call->in.from_sibling;
    }
    return best->rank == HOP_EXPECTED || is_new_and_incomplete(bridge);
}

static void
choose_link_or_sibling(struct search *search, struct hop *best)
{
    struct bridge *bridge = search->bridge;
    const struct call *call = search->call;
    search_links(search, best);
    bool is_outage = best->import != NULL
                         ? best->rank > HOP_FULL
                         : call->origin == CALL_FROM_CLUSTER && has_lost_route(bridge, call, best);
    bool asks = asks_siblings(bridge, call, best, is_outage);
    const struct catalog_node *sibling = asks ? find_sibling(search) : NULL;
    /* A sibling's call goes on only when its link breaks under it, so it cannot circle. Otherwise it goes back to its sender. */
    if (sibling != NULL && (!call->in.from_sibling || call->state == CALL_AT_LINK ||
                               call->out.hop == CALL_AT_SIBLING)) {
        best->kind = CALL_AT_SIBLING;
        best->node = sibling;
        best->rank = HOP_HEALTHY;
    } else if ((call->request->message.has_other_way || (sibling != NULL && !call->may_have_run)) &&
               best->rank > HOP_FULL) {
        best->is_expected = best->rank == HOP_EXPECTED;
        best->rank = HOP_CLOSED;
    } else if (best->rank == HOP_EXPECTED ||
               (best->rank == HOP_CLOSED && awaits_sibling(bridge, call))) {
        best->rank = HOP_EXPECTED;
        if (best->link != CALL_NO_LINK && awaits_restart(bridge, best->link)) {
            best->until = bridge->ports[best->link].session.restart_until;
        }
    } else if (asks && best->rank == HOP_CLOSED && awaits_sibling_restart(search)) {
        best->rank = HOP_EXPECTED;
        best->until = instant_after(bridge->now.mono, SIBLINGS_PAUSE_NS);
    } else if (best->import != NULL && kept_attributes(&best->import->in)->path.count > 1) {
        struct hop other = { .rank = HOP_CLOSED };
        search->except = best->import;
        search_links(search, &other);
        best->has_other_way = call->request->message.has_other_way || other.rank <= HOP_FAILING ||
                              (!call->in.from_sibling && find_sibling(search) != NULL);
    }
}

struct hop
dispatch_choose(struct bridge *bridge, struct call *call)
{
    struct search search = { .bridge = bridge, .call = call };
    struct hop best = { .rank = HOP_CLOSED, .link = CALL_NO_LINK, .until = INSTANT_NEVER };
    const struct call_request *request = call->request;
    switch (call->origin) {
    case CALL_FROM_CLUSTER:
        choose_link_or_sibling(&search, &best);
        break;
    case CALL_FROM_LINK:
        best.exported = search.exported =
            request->exported != NULL
                ? request->exported
                : rib_find_export(bridge->rib, call->in.link, call->in.route_id);
        if (best.exported != NULL && rib_export_import(best.exported) != NULL) {
            choose_link_or_sibling(&search, &best);
        } else if (best.exported != NULL &&
                   (request->message.target.size == 0 ||
                       span_equal(request->message.target, bridge->config.federation))) {
            search_nodes(&search, &best);
        }
        break;
    case CALL_FROM_PROBE:
        /* A probe tests its own link, also one that is silent or failing. */
        best.link = call->in.link;
        best.import = rib_route_over(bridge->rib, call->function, best.link);
        if (best.import != NULL && bridge_port_carries(&bridge->ports[best.link])) {
            best.kind = CALL_AT_LINK;
            best.rank =
                link_calls_fits(bridge, best.link, call->args_size) ? HOP_HEALTHY : HOP_FULL;
        }
        break;
    }
    return best;
}

/* Why a call cannot take a hop of the rank HOP_CLOSED. */
static struct call_error
explain_closed(const struct bridge *bridge, const struct call *call, const struct hop *hop)
{
    const struct link_session *session =
        hop->link == CALL_NO_LINK ? NULL : &bridge->ports[hop->link].session;
    enum call_code code = CALL_LINK_DOWN;
    const char *text = "the link to the federation that serves it is down";
    if (hop->kind == CALL_AT_NODE) {
        code = CALL_REMOTE_FAILED;
        text = "the node that serves it is not connected to the partner's bridge";
    } else if (call->origin == CALL_FROM_LINK && hop->import == NULL) {
        code = CALL_NOT_FOUND;
        text = hop->exported == NULL ? "the function was withdrawn" : "no node serves it right now";
    } else if (bridge->stopping) {
        code = CALL_DRAINING;
        text = "this bridge is shutting down";
    } else if (hop->import == NULL && (call->state != CALL_HELD || session == NULL)) {
        code = CALL_NOT_FOUND;
        text = "this bridge does not offer the function any more; look it up again";
    } else if (session->state == LINK_DRAINING) {
        code = CALL_DRAINING;
        text = "the partner's bridge is shutting down";
    } else if (call->state == CALL_HELD && session->restart_until.ns != 0) {
        text = "the partner's bridge has not returned from its restart; the call did not run";
    }
    struct call_error error = bridge_call_error(bridge, code, text);
    error.not_run = true;
    error.expects_way = hop->is_expected;
    return error;
}

static bool
take_hop(struct bridge *bridge, struct call *call, struct hop *hop, struct call_error *error)
{
    if (hop->rank == HOP_CLOSED) {
        *error = explain_closed(bridge, call, hop);
        return false;
    }
    if (hop->rank != HOP_EXPECTED) {
        return outbound_send(bridge, call, hop, error);
    }
    if (call->origin == CALL_FROM_CLUSTER && call->out.node_count > 0) {
        call->out.node_count = 0;
        call->out.siblings_after = instant_after(bridge->now.mono, SIBLINGS_PAUSE_NS);
    }
    if (!instant_reached(call->out.siblings_after, bridge->now.mono)) {
        hop->until = instant_earlier(hop->until, call->out.siblings_after);
    }
    return outbound_hold(bridge, call, hop, error);
}

bool
dispatch_to(struct bridge *bridge, struct call *call, struct hop *hop, struct call_error *error)
{
    struct call_error unused;
    bool taken = take_hop(bridge, call, hop, error);
    /* A node or sibling that could not take the call counts as tried, so this ends. */
    for (bool again = !taken && hop->node != NULL && hop->rank == HOP_HEALTHY; again;) {
        struct hop next = dispatch_choose(bridge, call);
        taken = take_hop(bridge, call, &next, hop->kind == CALL_AT_SIBLING ? error : &unused);
        again = !taken && next.node != NULL && next.rank == HOP_HEALTHY;
    }
    return taken;
}

void
dispatch_call(struct bridge *bridge, struct call *call)
{
    struct call_error error;
    struct hop hop = dispatch_choose(bridge, call);
    bool taken =
        dispatch_to(bridge, call, &hop, &error) || outbound_return(bridge, call, CALL_NO_LINK);
    if (taken && call->copy == NULL) {
        call->request = NULL; /* it was borrowed for this step */
    } else if (!taken) {
        outbound_leave(bridge, call, false);
        if (call->origin != CALL_FROM_LINK && hop.link != CALL_NO_LINK) {
            call->out.link = hop.link;
            call->out.route_id = hop.import == NULL ? call->out.route_id : hop.import->route_id;
        }
        finish_with_error(bridge, call, &error);
    }
}
