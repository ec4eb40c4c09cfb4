/* SPDX-License-Identifier: Apache-2.0 */
/* call_routing.c - see call_routing.h. */
#include "bridge/call_routing.h"

#include "bridge/calls_again.h"
#include "bridge/link_calls.h"
#include "bridge/near_calls.h"
#include "bridge/siblings.h"

/* Held calls are tried this often, and at most this many at a time, so that other calls do not wait for them. */
#define HELD_RETRY_NS (5 * MS_NS)
#define HELD_BATCH    512u

void
call_routing_refuse(struct bridge *bridge, struct member_back *back, struct span command,
    const struct call_error *error)
{
    buf_reset(&bridge->out);
    call_error_encode(&bridge->out, error, command);
    struct span body = bridge_composed(bridge);
    member_answer(bridge->member, back, false, body.size == 0 ? SPAN("{}") : body, bridge->now,
        &bridge->actions);
}

static void
fail(struct bridge *bridge, const struct cluster_call *call, const struct rib_import *import,
    const struct call_error *error)
{
    const struct call_record record = {
        .link = import == NULL ? BRIDGE_EVENT_NO_LINK : import->link,
        .route_id = import == NULL ? 0 : import->route_id,
        .args_size = call->request.args.size + call->request.kwargs.size,
        .trace_id = traceparent_read(call->request.headers.traceparent).id,
        .direction = POLICY_IMPORT,
        .function = call->request.command,
        .started_at = call->started_at,
        .result = call_result_index(error->code),
        .error = error,
    };
    bridge_record_call(bridge, &record);
    call_routing_refuse(bridge, call->back, call->request.command, error);
    detours_end(&bridge->detours, call->detour);
}

static struct catalog_query
query_of(const struct fabric_request *request)
{
    struct catalog_query query = {
        .function = request->command,
        .function_id = request->function_id,
        .resources = request->resources,
    };
    bool valid = version_constraint_parse(request->version_constraint, &query.constraint);
    CHECK(valid); /* the member has refused others */
    return query;
}

static const struct rib_offer *
find_offer(const struct bridge *bridge, const struct fabric_request *request)
{
    const struct catalog_query query = query_of(request);
    return rib_find_offer_from(bridge->rib, &query, request->headers.target_federation);
}

static void
send_over_link(
    struct bridge *bridge, const struct cluster_call *call, const struct rib_import *import)
{
    const struct fabric_request *asked = &call->request;
    struct call_error error;
    if (bridge->stopping) {
        error = near_calls_error(bridge, CALL_DRAINING, "this bridge is shutting down");
    } else if (import == NULL) {
        error = near_calls_error(bridge, CALL_NOT_FOUND,
            "this bridge does not offer the function any more; look it up again");
    } else if (link_calls_accepts(
                   bridge, import->link, asked->args.size + asked->kwargs.size, &error)) {
        bool needs_id = asked->request_id.size > 0 && near_calls_retries(import) > 0;
        const struct near_request request = {
            .import = import,
            .back = call->back,
            .command = asked->command,
            .message = {
                .hops_left = near_calls_hops_back(import),
                .path = { .items = &bridge->config.federation, .count = 1 },
                .id = needs_id ? calls_again_id(bridge, asked) : call->id,
                .trace = asked->headers.traceparent,
                .tracestate = asked->headers.tracestate,
                .args = asked->args,
                .kwargs = asked->kwargs,
            },
            .origin = asked->headers.target_federation,
            .deadline = call->deadline,
            .no_sibling = call->no_sibling, .waited_ns = instant_between(call->started_at, bridge->now.mono),
        };
        if (near_calls_send(bridge, &request, bridge->now, &error)) {
            detours_end(&bridge->detours, call->detour);
            return;
        }
    } else if (call->detour != NULL && error.code == CALL_LINK_DOWN &&
               bridge->ports[import->link].session.restart_until.ns != 0) {
        error.text = SPAN("the far bridge has not returned from its restart; the call did not run");
    }
    error.not_run = call_code_is_outage(error.code);
    fail(bridge, call, import, &error);
}

/* `idempotent`: we advertised the function so, and the caller may repeat the call. */
static bool
hand_over(struct bridge *bridge, const struct cluster_call *call, uint32_t link, bool idempotent)
{
    const struct catalog_entry *entry =
        call->no_sibling || bridge->siblings.offers == 0
            ? NULL
            : siblings_choose(bridge, query_of(&call->request), idempotent);
    struct detour *detour = entry == NULL ? NULL : detours_keep(&bridge->detours, link, call);
    if (detour == NULL) {
        return false;
    }
    const struct fabric_request *request = &detour->call.request;
    const struct member_call out = {
        .ticket = detour->ticket.number,
        .function = request->command,
        .function_id = request->function_id,
        .version_constraint = request->version_constraint,
        .resources = request->resources,
        .target_node = entry->node->descriptor.key.node_id,
        .args = request->args,
        .kwargs = request->kwargs,
        .deadline = call->deadline,
        .traceparent = request->headers.traceparent,
        .tracestate = request->headers.tracestate,
        .target_federation = request->headers.target_federation,
        .share = link + 1,
    };
    if (member_call(bridge->member, &out, bridge->now, &bridge->actions) != MEMBER_CALL_OK) {
        detours_end(&bridge->detours, call->detour == NULL ? detour : NULL);
        return false;
    }
    detour->call.no_sibling = true;
    bridge->ports[link].stats.handed_over++;
    return true;
}

static bool
hold(struct bridge *bridge, const struct cluster_call *call, uint32_t link)
{
    struct detour *detour = bridge->stopping ? NULL : detours_keep(&bridge->detours, link, call);
    if (detour != NULL) {
        list_push(&bridge->detours.held, &detour->queued);
    }
    return detour != NULL;
}

/* Whether this process is new and some link may yet bring a function that the previous one offered. */
static bool
awaits_tables(const struct bridge *bridge)
{
    if (instant_between(bridge->started_at, bridge->now.mono) >= bridge->config.restart_grace_ns) {
        return false;
    }
    for (uint32_t i = 0; i < bridge->config.link_count; i++) {
        if (bridge->ports[i].wish == LINK_WISH_ON && !bridge->ports[i].session.far_synced) {
            return true;
        }
    }
    return rib_next_offer(bridge->rib) != NULL;
}

static bool
is_restarting(void *owner, const struct rib_import *import)
{
    return near_calls_awaits_restart(owner, import);
}

/* true: a sibling has the call, or it is held. */
static bool
take_detour(struct bridge *bridge, const struct cluster_call *call, const struct rib_import *import)
{
    if (import == NULL) {
        uint32_t link;
        return (siblings_was_lost(bridge, call->request.command, &link) &&
                   hand_over(bridge, call, link, false)) ||
               (!bridge->has_tables && hold(bridge, call, 0));
    }
    bool works = near_calls_route_works(bridge, import);
    if (works && (bridge->siblings.offers == 0 || !link_calls_is_silent(bridge, import->link))) {
        return false;
    }
    return hand_over(bridge, call, import->link, near_calls_idempotent(import)) ||
           (!works && rib_has_route(import->offer, is_restarting, bridge) &&
               hold(bridge, call, import->link));
}

static void
route(struct bridge *bridge, const struct cluster_call *call, const struct rib_offer *offer)
{
    const struct rib_import *import =
        offer == NULL ? NULL
                      : calls_again_route(bridge, offer, call->request.headers.target_federation);
    if (!take_detour(bridge, call, import)) {
        send_over_link(bridge, call, import);
    }
}

static bool
is_addressed_to_us(const struct bridge *bridge, const struct fabric_request *request)
{
    const struct member_config *own = &bridge->config.member;
    return (request->target_node.size == 0 || span_equal(request->target_node, own->url)) &&
           (request->target_cluster.size == 0 ||
               span_equal(request->target_cluster, own->cluster_id));
}

void
call_routing_called(void *owner, const struct member_incoming *incoming, struct member_back *back,
    struct now now, struct actions *actions)
{
    struct bridge *bridge = owner;
    const struct fabric_request *request = &incoming->request;
    const struct rib_offer *offer = incoming->context;
    if (offer == NULL && span_is(request->command, "rpc_describe_local")) {
        member_describe_offers(bridge->member, incoming, back, now, actions);
        return;
    }
    bridge->looking.is_call = true;
    struct instant usual = instant_after(now.mono, bridge->config.call_timeout_ns);
    const struct cluster_call call = {
        .request = *request,
        .back = back,
        .started_at = now.mono,
        .deadline = request->headers.timeout_ms > 0 ? incoming->deadline
                                                    : instant_earlier(incoming->deadline, usual),
        .no_sibling =
            bridge->siblings.offers > 0 && member_is_bridge(bridge->member, incoming->from_url),
    };
    if (offer != NULL && offer->state == RIB_OFFER_MADE &&
        request->headers.target_federation.size == 0) {
        route(bridge, &call, offer);
    } else if (is_addressed_to_us(bridge, request)) {
        route(bridge, &call, find_offer(bridge, request));
    } else {
        send_over_link(bridge, &call, NULL);
    }
}

bool
call_routing_rescue(struct bridge *bridge, const struct near_call *near)
{
    const struct near_again *again = near->again;
    const struct rib_offer *offer =
        again == NULL ? NULL : rib_find_offer(bridge->rib, again->offer_name, again->offer_mark);
    if (offer == NULL || offer->chosen == NULL) {
        return false;
    }
    const struct function_identity identity = rib_offer_identity(offer);
    const struct cluster_call call = {
        .request = {
            .headers = { .traceparent = again->message.trace, .tracestate = again->message.tracestate, .target_federation = again->origin },
            .command = identity.name,
            .function_id = identity.function_id,
            .version_constraint = bridge_exact_version(bridge, identity.version),
            .resources = rib_offer_resources(offer),
            .args = again->message.args,
            .kwargs = again->message.kwargs,
        },
        .id = again->message.id,
        .back = near->back, .started_at = near->started_at,
        .deadline = forward_near_deadline(near),
        .no_sibling = near->no_sibling,
    };
    return call.request.version_constraint.size > 0 &&
           (hand_over(bridge, &call, near->link, near_calls_idempotent(offer->chosen)) ||
               (near_calls_awaits_restart(bridge, offer->chosen) &&
                   hold(bridge, &call, near->link)));
}

bool
call_routing_answered(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    struct detour *detour = detours_find(&bridge->detours, ticket);
    if (detour == NULL) {
        return false;
    }
    const struct cluster_call *call = &detour->call;
    if (outcome == MEMBER_FAILED && member_error_did_not_run(bridge->member, body)) {
        list_push(&bridge->detours.held, &detour->queued);
    } else if (outcome == MEMBER_ANSWERED || outcome == MEMBER_FAILED) {
        member_answer(bridge->member, call->back, outcome == MEMBER_ANSWERED, body, bridge->now,
            &bridge->actions);
        detours_end(&bridge->detours, detour);
    } else {
        const struct call_error error = near_calls_error(bridge,
            outcome == MEMBER_LOST ? CALL_LINK_DOWN : CALL_DEADLINE_EXCEEDED,
            "the sibling bridge that took the call did not answer; it may have been executed");
        fail(bridge, call, NULL, &error);
    }
    return true;
}

void
call_routing_cancelled(void *owner, uint64_t ticket, struct now now, struct actions *actions)
{
    struct bridge *bridge = owner;
    struct near_call *near = forward_find_near(&bridge->forward, ticket);
    struct detour *detour = detours_find(&bridge->detours, ticket);
    if (near != NULL) {
        bridge->ports[near->link].stats.calls_cancelled++;
        (void)link_calls_cancel(bridge, near->link, near->call_id);
        member_drop(bridge->member, near->back);
        near_calls_end(bridge, near, call_result_index(CALL_TIMED_OUT), NULL);
    } else if (detour != NULL) {
        member_abandon(bridge->member, ticket, now, actions);
        member_drop(bridge->member, detour->call.back);
        detours_end(&bridge->detours, detour);
    }
}

void
call_routing_extended(void *owner, uint64_t ticket, struct instant deadline)
{
    struct bridge *bridge = owner;
    struct detour *detour = detours_find(&bridge->detours, ticket);
    if (detour != NULL &&
        member_extend(bridge->member, detour->call.back, deadline, bridge->now, &bridge->actions)) {
        detour->call.deadline = deadline;
    }
}

void
call_routing_step(struct bridge *bridge, struct now now)
{
    struct list *held = &bridge->detours.held;
    if (!bridge->has_tables && !awaits_tables(bridge)) {
        bridge->has_tables = true;
        member_withdraw_former(bridge->member);
    }
    if (list_empty(held) || !instant_reached(bridge->held_retry_at, now.mono)) {
        return;
    }
    bridge->held_retry_at = instant_after(now.mono, HELD_RETRY_NS);
    const struct list *last = held->prev; /* calls that stay held go behind it */
    for (uint32_t i = 0; i < HELD_BATCH && last != NULL && !list_empty(held); i++) {
        last = held->next == last ? NULL : last;
        const struct cluster_call *call = &CONTAINER_OF(held->next, struct detour, queued)->call;
        list_remove(held->next);
        if (instant_reached(call->deadline, now.mono)) {
            const struct call_error error = near_calls_error(
                bridge, CALL_DEADLINE_EXCEEDED, "no route returned in time; the call did not run");
            fail(bridge, call, NULL, &error);
        } else {
            route(bridge, call, find_offer(bridge, &call->request));
        }
    }
}

struct instant
call_routing_deadline(const struct bridge *bridge)
{
    struct instant at = list_empty(&bridge->detours.held) ? INSTANT_NEVER : bridge->held_retry_at;
    return bridge->has_tables ? at
                              : instant_earlier(at, instant_after(bridge->started_at,
                                                        bridge->config.restart_grace_ns));
}
