/* SPDX-License-Identifier: Apache-2.0 */
/* inbound.c - see inbound.h. */
#include "bridge/calls/inbound.h"

#include "base/minmax.h"
#include "bridge/calls/dispatch.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/path_limits.h"

/* From the cluster. */

static bool
is_addressed_to_us(const struct bridge *bridge, const struct fabric_request *request)
{
    const struct member_config *own = &bridge->config.member;
    return (request->target_node.size == 0 || span_equal(request->target_node, own->url)) &&
           (request->target_cluster.size == 0 ||
               span_equal(request->target_cluster, own->cluster_id));
}

/* Whether the caller has seen the tag `idempotent` on our offer. */
static bool
was_offered_idempotent(const struct rib_offer *offer, struct span target)
{
    return offer != NULL && offer->made != NULL && call_route_is_idempotent(offer->made) &&
           (target.size == 0 || span_equal(target, kept_attributes(&offer->made->in)->origin));
}

void
inbound_from_cluster(void *owner, const struct member_incoming *incoming, struct member_back *back)
{
    struct bridge *bridge = owner;
    const struct fabric_request *asked = &incoming->request;
    const struct rib_offer *offer = incoming->context;
    if (offer == NULL && span_is(asked->command, "rpc_describe_local")) {
        member_describe_offers(bridge->member, incoming, back);
        return;
    }
    work_scheduler_note_call(&bridge->scheduler);
    struct span target = asked->headers.target_federation;
    bool from_sibling = (bridge->siblings.offers > 0 || target.size > 0) &&
                        member_is_bridge(bridge->member, incoming->from_url);
    const struct call_request request = {
        .message = {
            .trace = asked->headers.traceparent,
            .tracestate = asked->headers.tracestate,
            .target = target,
            /* A sibling that cannot see our import asks each bridge in turn. */
            .has_other_way = from_sibling && target.size > 0,
            .args = asked->args,
            .kwargs = asked->kwargs,
        },
        .function_id = asked->function_id,
        .version_constraint = asked->version_constraint,
        .resources = asked->resources,
        .request_id = asked->request_id,
        .reply_to = asked->reply_to,
        .offer = offer != NULL && offer->state == RIB_OFFER_MADE && target.size == 0 ? offer : NULL,
    };
    bool for_us = offer != NULL || is_addressed_to_us(bridge, asked);
    struct call *call =
        for_us ? call_table_add(&bridge->calls, CALL_FROM_CLUSTER, asked->command, bridge->now.mono)
               : NULL;
    if (call == NULL) {
        struct call refused = { .function = asked->command, .in.back = back };
        struct call_error error =
            for_us ? bridge_call_error(bridge, CALL_OVERLOADED, "too many calls are under way")
                   : bridge_call_error(bridge, CALL_NOT_FOUND, "this bridge forwards no calls");
        error.not_run = !for_us;
        call_take_request(&refused, &request);
        finish_refuse(bridge, &refused, &error);
        return;
    }
    if ((asked->version_constraint.size > 0 || asked->resources.count > 0) && offer != NULL &&
        bridge->observer.required != NULL) {
        bridge->observer.required(bridge->observer.owner, asked->command, asked->version_constraint,
            &asked->resources, bridge->now);
    }
    call_take_request(call, &request);
    call->in.back = back;
    call->in.from_sibling = from_sibling;
    call->idempotent = was_offered_idempotent(offer, target);
    call->deadline = asked->headers.timeout_ms > 0
                         ? incoming->deadline
                         : instant_earlier(incoming->deadline,
                               instant_after(bridge->now.mono, bridge->config.call_timeout_ns));
    call_note_callers_time(call, bridge->config.call_timeout_ns);
    member_track(back, call->ticket.number);
    dispatch_call(bridge, call);
}

void
inbound_cancelled(void *owner, uint64_t ticket)
{
    struct bridge *bridge = owner;
    struct call *call = call_table_find(&bridge->calls, ticket);
    if (call->state != CALL_AT_SIBLING && call->out.session != SESSION_NONE) {
        bridge_session(bridge, call->out.session)->counters.calls_cancelled++;
    }
    finish_unanswered(bridge, call, CALL_TIMED_OUT);
}

/* From a link. */

static void
refuse(struct bridge *bridge, struct session *session, const struct call_request *request,
    struct call_error error)
{
    struct call refused = {
        .origin = CALL_FROM_LINK,
        .in = { .session = session->id,
            .call_id = request->message.call_id,
            .route_id = request->message.route_id },
    };
    error.not_run =
        call_code_is_outage(error.code) || (error.code == CALL_OVERLOADED && error.rule.size == 0);
    call_take_request(&refused, request);
    finish_refuse(bridge, &refused, &error);
}

void
inbound_refuse_unread(
    struct bridge *bridge, struct session *session, const struct link_reply *reply)
{
    struct call_error error = bridge_call_error(bridge, call_code_from_wire(reply->code), "");
    error.text = reply->body;
    refuse(bridge, session, &(struct call_request){ .message.call_id = reply->call_id }, error);
}

static bool
may_enter(struct bridge *bridge, struct session *session, const struct call_request *request,
    struct call_error *error)
{
    const struct link_call *message = &request->message;
    if (!link_calls_can_reply(bridge, session, message, request->exported, error)) {
        return false;
    }
    if (request->exported == NULL) {
        *error = bridge_call_error(bridge, CALL_NOT_FOUND, "the function was withdrawn");
    } else if (message->hops_left == 0 ||
               text_list_has(&message->path, bridge->config.federation)) {
        *error = bridge_call_error(
            bridge, CALL_LOOP, "the call already passed this federation, or has no hop left");
    } else if (!span_equal(
                   message->path.items[message->path.count - 1], link_federation(session->link))) {
        /* Dispatch relies on the path to keep a call in transit from returning to its caller's federation. */
        *error = bridge_call_error(
            bridge, CALL_INVALID, "the call's path does not end with the federation that sent it");
    } else if (path_limits_block_caller(bridge, message)) {
        *error = bridge_call_error(bridge, CALL_POLICY_REJECTED, PATH_LIMITS_TEXT_BLOCKED);
    } else if (bridge->stop.at_once) {
        *error = bridge_call_error(bridge, CALL_DRAINING, "the partner's bridge is shutting down");
    } else if (message->timeout_ms == 0) {
        *error = bridge_call_error(bridge, CALL_DEADLINE_EXCEEDED, "no time was left for the call");
    } else {
        return true;
    }
    return false;
}

/* The export may stand for other functions that lack the tag. If a rule has added it, no provider has to have it. */
static bool
is_exported_idempotent(const struct rib_export *exported)
{
    struct advertisement source;
    return text_list_has(&kept_attributes(&exported->out)->tags, SPAN(FUNCTION_TAG_IDEMPOTENT)) &&
           rib_export_facts(exported, &source, 1) > 0 &&
           text_list_has(&source.tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

/* NULL: the far side was told why not. A duplicate costs no execution, so it needs no room in its rule; the other limits hold. */
static struct call *
admit(struct bridge *bridge, struct session *session, const struct call_request *request,
    bool is_duplicate)
{
    const struct rib_export *exported = request->exported;
    const struct link_call *message = &request->message;
    const struct call_rule rule = {
        .direction = POLICY_EXPORT,
        .id = rib_export_rule_id(bridge->rib, exported),
        .generation = exported->policy_number,
    };
    size_t size = message->args.size + message->kwargs.size;
    struct call_limit *limit;
    enum call_limit_result result =
        call_limits_admit(&session->link->call_limits, &rule, size, bridge->now.mono, &limit);
    if (result != CALL_LIMIT_OK && (!is_duplicate || result == CALL_LIMIT_ARGS)) {
        refuse(bridge, session, request, bridge_limit_error(bridge, limit, result, size));
        return NULL;
    }
    limit = result == CALL_LIMIT_OK ? limit : call_limit_hold(limit);
    struct instant now = bridge->now.mono;
    struct call *call = call_table_add(&bridge->calls, CALL_FROM_LINK, SPAN_NONE, now);
    if (call == NULL || !call_table_charge(&bridge->calls, call, session->id)) {
        if (call != NULL) {
            call_table_remove(&bridge->calls, call);
        }
        call_limit_release(limit);
        refuse(bridge, session, request,
            bridge_call_error(
                bridge, CALL_OVERLOADED, "the partner's bridge has too many calls under way"));
        return NULL;
    }
    const struct advertisement *out = kept_attributes(&exported->out);
    uint64_t time_ns = min_u64(message->timeout_ms * MS_NS, bridge_call_time(bridge, limit));
    call_take_request(call, request);
    call_table_address(&bridge->calls, call, session->id, message->call_id);
    call->in.route_id = message->route_id;
    call->in.exported_as = identity_retain(exported->out.identity);
    call->in.limit = limit;
    call->deadline =
        call_limit_deadline(limit, now, instant_after(now, time_ns), &call->in.rule_timeout_ns);
    call_note_callers_time(call, bridge->config.call_timeout_ns);
    call->uncompressed = message->uncompressed || out->uncompressed;
    call->idempotent = message->id.size > 0 && is_exported_idempotent(exported);
    session->counters.from_link.in_flight++;
    if (bridge->stopping) {
        /* A session that connects during a stop brings calls before its DRAIN arrives. They get the usual time to finish. */
        struct bridge_stop *stop = &bridge->stop;
        stop->phase_ends.ns = max_u64(stop->phase_ends.ns,
            instant_after(instant_earlier(now, stop->calls_end), BRIDGE_DRAIN_NS).ns);
    }
    return call;
}

/* The first call has lost its caller. It goes on for the caller of this duplicate, within that link's rule. */
static void
adopt(struct bridge *bridge, struct call *first, struct call *duplicate)
{
    bridge_session(bridge, first->in.session)->counters.from_link.in_flight -= !first->in.orphaned;
    call_limit_release(first->in.limit);
    first->in.limit = duplicate->in.limit;
    duplicate->in.limit = NULL;
    first->in.rule_timeout_ns = 0;
    first->in.route_id = duplicate->in.route_id;
    first->in.orphaned = false;
    first->uncompressed = first->uncompressed || duplicate->uncompressed;
    call_table_address(&bridge->calls, first, duplicate->in.session, duplicate->in.call_id);
    /* If the duplicate was gathered with the calls of its link, the first call takes its place there. */
    list_remove(&first->gathered);
    if (!list_empty(&duplicate->gathered)) {
        list_push(&duplicate->gathered, &first->gathered);
    }
    call_table_remove(&bridge->calls, duplicate);
}

/* The function does not run again. Each copy gets the answer, since only the caller knows which one it still waits for. */
static void
join(struct bridge *bridge, struct call *duplicate, const struct repeat *repeat)
{
    struct call *first = call_table_find(&bridge->calls, repeat->ticket);
    bridge->counters.calls_recognised++;
    duplicate->request = NULL;
    if (first == NULL) {
        finish_with_result(bridge, duplicate, &repeat->reply);
    } else if (first->in.orphaned) {
        adopt(bridge, first, duplicate);
    } else if (first->in.duplicates == CALL_LINKS_MAX) {
        const struct call_error error =
            bridge_call_error(bridge, CALL_OVERLOADED, "the same call has come too often");
        finish_with_error(bridge, duplicate, &error);
    } else {
        first->in.duplicates++;
        duplicate->state = CALL_JOINED;
        list_push(&first->joined, &duplicate->queue);
    }
}

/*
 * The key of an inbound id in the table of repeats, written to `room`. It binds the id to the calling federation and to the
 * function, so an id finds only what the same federation was entitled to call.
 */
static struct span
call_id_key(const struct bridge *bridge, const struct rib_export *exported, struct span id,
    uint8_t room[static LINK_CALL_ID_SIZE])
{
    const struct hash_key *secret = &bridge->hash_key;
    uint64_t scope =
        hash_fold(secret, exported->route_id, bridge->link_federations[exported->link]);
    scope = hash_fold(secret, scope, rib_export_source_name(exported));
    const uint64_t halves[] = { hash_fold(secret, scope, id), hash_fold(secret, ~scope, id) };
    return span_from(memcpy(room, halves, LINK_CALL_ID_SIZE), LINK_CALL_ID_SIZE);
}

void
inbound_from_link(struct bridge *bridge, struct session *session, const struct link_call *message)
{
    const struct call_request request = {
        .message = *message,
        .exported = rib_find_export(bridge->rib, session->id, message->route_id),
    };
    struct call_error error;
    work_scheduler_note_call(&bridge->scheduler);
    if (!may_enter(bridge, session, &request, &error)) {
        refuse(bridge, session, &request, error);
        return;
    }
    uint8_t room[LINK_CALL_ID_SIZE];
    struct span key = message->id.size == 0
                          ? SPAN_NONE
                          : call_id_key(bridge, request.exported, message->id, room);
    const struct repeat *repeat = key.size == 0 ? NULL : repeats_find(&bridge->repeats, key);
    struct call *call = admit(bridge, session, &request, repeat != NULL);
    if (call != NULL && repeat != NULL) {
        join(bridge, call, repeat);
    } else if (call != NULL) {
        if (key.size > 0) {
            call->in.repeat =
                repeats_begin(&bridge->repeats, session->link->index, key, call->ticket.number);
        }
        dispatch_call(bridge, call);
    }
}

/* The caller is gone. The call goes on for a duplicate, or as an orphan if it `outlives` the caller; else it ends by `code`. */
static void
lose_caller(struct bridge *bridge, struct call *call, bool outlives, enum call_code code)
{
    if (!list_empty(&call->joined)) {
        adopt(bridge, call, CONTAINER_OF(call->joined.next, struct call, queue));
    } else if (outlives) {
        bridge_session(bridge, call->in.session)->counters.from_link.in_flight -=
            !call->in.orphaned;
        call->in.orphaned = true;
    } else {
        finish_unanswered(bridge, call, code);
    }
}

void
inbound_cancel(struct bridge *bridge, struct session *session, uint64_t call_id)
{
    struct call *call = call_table_find_inbound(&bridge->calls, session->id, call_id);
    if (call != NULL) {
        session->counters.calls_cancelled++;
        lose_caller(bridge, call, call->state == CALL_AT_NODE && call->out.runs_on, CALL_TIMED_OUT);
    }
}

void
inbound_recall(struct bridge *bridge, struct session *session, uint64_t call_id)
{
    struct call *call = call_table_find_inbound(&bridge->calls, session->id, call_id);
    /* Only a call that has not run is safe to send elsewhere. The callers of its duplicates may have no other route. */
    if (call == NULL || call->copy == NULL || call->may_have_run || !list_empty(&call->joined)) {
        return;
    }
    call->copy->request.message.has_other_way = true;
    if (call->state == CALL_HELD) {
        dispatch_call(bridge, call);
    }
}

void
inbound_caller_lost(struct bridge *bridge, struct call *call)
{
    /* The caller of a call with an id may ask again over another session. */
    bool outlives = call->in.repeat != NULL && call->state != CALL_HELD && !bridge->stopping;
    call_limit_release(call->in.limit);
    call->in.limit = NULL;
    call->in.rule_timeout_ns = 0;
    lose_caller(bridge, call, outlives, CALL_LINK_DOWN);
}
