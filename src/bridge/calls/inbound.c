/* SPDX-License-Identifier: Apache-2.0 */
/* inbound.c - see inbound.h. */
#include "bridge/calls/inbound.h"

#include "base/minmax.h"
#include "bridge/cache/purges.h"
#include "bridge/calls/attempts.h"
#include "bridge/calls/dispatch.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/path_limits.h"
#include "bridge/calls/store_queries.h"
#include "bridge/rib/rib_classes.h"
#include "bridge/state/veto.h"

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
    return offer != NULL && offer->made != NULL && offer->is_idempotent &&
           (target.size == 0 || span_equal(target, kept_attributes(&offer->made->in)->origin));
}

/* The name of the called function in the RIB. A node that names a target may have a client of 0.3, whatever its cluster has. */
static struct span
find_called_name(const struct bridge *bridge, const struct member_incoming *incoming)
{
    const struct fabric_request *asked = &incoming->request;
    if (incoming->context != NULL) {
        return identity_name(((const struct rib_offer *)incoming->context)->key.identity);
    }
    return rib_offer_name(bridge->rib,
        asked->headers.target_federation.size > 0 ? member_config_of(bridge->member)->namespace
                                                  : rib_namespace(bridge->rib),
        asked->command);
}

void
inbound_from_cluster(void *owner, const struct member_incoming *incoming, struct member_back *back)
{
    struct bridge *bridge = owner;
    const struct fabric_request *asked = &incoming->request;
    const struct rib_offer *offer = incoming->context;
    if (offer == NULL && dialect_find_command(asked->command) == BUILT_IN_RPC_DESCRIBE_LOCAL) {
        member_describe_offers(bridge->member, incoming, back);
        return;
    }
    work_scheduler_note_call(&bridge->scheduler);
    struct span target = asked->headers.target_federation;
    bool from_sibling = (!list_empty(&bridge->siblings.table) || target.size > 0) &&
                        member_is_bridge(bridge->member, incoming->from_url);
    bool is_store_query = from_sibling && store_queries_unwrap(&target);
    const struct span name = find_called_name(bridge, incoming);
    const struct call_request request = {
        .message = {
            .trace = asked->headers.traceparent,
            .tracestate = asked->headers.tracestate,
            .target = target,
            /* A sibling that cannot see our import asks each bridge in turn. */
            .has_other_way = from_sibling && asked->headers.target_federation.size > 0,
            .args = asked->args,
            .kwargs = asked->kwargs,
        },
        .function_id = span_equal(asked->function_id, asked->command) ? name : asked->function_id,
        .version_constraint = asked->version_constraint,
        .resources = asked->resources,
        .request_id = asked->request_id,
        .reply_to = asked->reply_to,
        .offer = offer != NULL && offer->state == RIB_OFFER_MADE && target.size == 0 ? offer : NULL,
    };
    bool for_us = offer != NULL || is_addressed_to_us(bridge, asked);
    struct call *call =
        for_us ? call_table_add(&bridge->calls, CALL_FROM_CLUSTER, name, bridge->now.mono) : NULL;
    if (call == NULL) {
        struct call refused = { .function = name, .first.back = back };
        struct call_error error =
            for_us ? bridge_call_error(bridge, CALL_OVERLOADED, "too many calls are under way")
                   : bridge_call_error(bridge, CALL_NOT_FOUND, "this bridge forwards no calls");
        error.not_run = !for_us;
        call_init(&refused, CALL_FROM_CLUSTER, bridge->now.mono);
        call_take_request(&refused, &request);
        finish_refuse(bridge, &refused, &error);
        return;
    }
    if ((asked->version_constraint.size > 0 || asked->resources.count > 0) && offer != NULL &&
        bridge->observer.required != NULL) {
        bridge->observer.required(bridge->observer.owner, name, asked->version_constraint,
            &asked->resources, bridge->now);
    }
    call_take_request(call, &request);
    call->first.back = back;
    call->from_sibling = from_sibling;
    call->is_store_query = is_store_query;
    call->idempotent = was_offered_idempotent(offer, target);
    call->first.deadline =
        asked->headers.timeout_ms > 0
            ? incoming->deadline
            : instant_earlier(incoming->deadline,
                  instant_after(bridge->now.mono, bridge->config.call_timeout_ns));
    call_set_deadline(call, call->first.deadline, bridge->config.call_timeout_ns);
    member_track(back, call->ticket.number);
    dispatch_call(bridge, call);
}

void
inbound_cancelled(void *owner, uint64_t ticket)
{
    struct bridge *bridge = owner;
    struct caller *caller = call_table_find_tracked(&bridge->calls, ticket);
    const struct call *call = caller->call;
    if (call->state != CALL_AT_SIBLING && call->out.session != SESSION_NONE) {
        bridge_session(bridge, call->out.session)->counters.calls_cancelled++;
    }
    finish_caller(bridge, caller, NULL);
}

/* From a link. */

static void
refuse(struct bridge *bridge, struct session *session, const struct call_request *request,
    struct call_error error)
{
    struct call refused = {
        .first = { .session = session->id,
            .call_id = request->message.call_id,
            .route_id = request->message.route_id },
    };
    error.not_run =
        call_code_is_outage(error.code) || (error.code == CALL_OVERLOADED && error.rule.size == 0);
    call_init(&refused, CALL_FROM_LINK, bridge->now.mono);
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
    } else if (session->link->has_veto &&
               veto_rejects_export(bridge, session->link, request->exported)) {
        *error = bridge_call_error(bridge, CALL_POLICY_REJECTED, VETO_TEXT);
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

/* A caller of `running`; or, if that is NULL, the first one of a new call. NULL: there is no room. */
static struct caller *
add_caller(struct bridge *bridge, const struct session *session, struct call *running)
{
    if (running != NULL) {
        return call_table_add_caller(&bridge->calls, running, session->id, bridge->now.mono);
    }
    struct call *call = call_table_add(&bridge->calls, CALL_FROM_LINK, SPAN_NONE, bridge->now.mono);
    if (call != NULL && !call_table_charge(&bridge->calls, call, session->id)) {
        call_table_remove(&bridge->calls, call);
        return NULL;
    }
    return call == NULL ? NULL : &call->first;
}

/* NULL: the far side was told why not. A repeated copy costs no execution, so it needs no room in its rule; the other limits hold. */
static struct caller *
admit(struct bridge *bridge, struct session *session, const struct call_request *request,
    bool is_repeated, struct call *running)
{
    const struct rib_export *exported = request->exported;
    const struct link_call *message = &request->message;
    struct call_rule rule = { .direction = POLICY_EXPORT, .generation = exported->policy_number };
    /* With several rules the next hop decides (call_classes.h), and a copy follows its call. */
    if (!exported->has_several_rules) {
        rule.id = rib_export_rule_id(bridge->rib, exported);
    } else if (running != NULL) {
        rule.id = rib_charged_rule_id(bridge->rib, exported, running->export_rule);
    }
    size_t size = message->args.size + message->kwargs.size;
    struct call_limit *limit;
    enum call_limit_result result =
        call_limits_admit(&session->link->call_limits, &rule, size, bridge->now.mono, &limit);
    if (result != CALL_LIMIT_OK && (!is_repeated || result == CALL_LIMIT_ARGS)) {
        refuse(bridge, session, request, bridge_limit_error(bridge, limit, result, size));
        return NULL;
    }
    limit = result == CALL_LIMIT_OK ? limit : call_limit_hold(limit);
    struct instant now = bridge->now.mono;
    struct caller *caller = add_caller(bridge, session, running);
    if (caller == NULL) {
        call_limit_release(limit);
        refuse(bridge, session, request,
            bridge_call_error(
                bridge, CALL_OVERLOADED, "the partner's bridge has too many calls under way"));
        return NULL;
    }
    const struct advertisement *out = kept_attributes(&exported->out);
    uint64_t time_ns = min_u64(message->timeout_ms * MS_NS, bridge_call_time(bridge, limit));
    call_table_address(&bridge->calls, caller, session->id, message->call_id);
    caller->route_id = message->route_id;
    caller->exported_as = identity_retain(exported->out.identity);
    caller->limit = limit;
    caller->deadline =
        call_limit_deadline(limit, now, instant_after(now, time_ns), &caller->rule_timeout_ns);
    caller->call->uncompressed |= message->uncompressed || out->uncompressed;
    session->counters.from_link.in_flight++;
    if (bridge->stopping) {
        /* A session that connects during a stop brings calls before its DRAIN arrives. They get the usual time to finish. */
        struct bridge_stop *stop = &bridge->stop;
        stop->phase_ends.ns = max_u64(stop->phase_ends.ns,
            instant_after(instant_earlier(now, stop->calls_end), BRIDGE_DRAIN_NS).ns);
    }
    return caller;
}

static void
mark_gone(struct bridge *bridge, struct caller *caller)
{
    bridge_session(bridge, caller->session)->counters.from_link.in_flight -= !caller->is_gone;
    caller->is_gone = true;
}

/* The copies of a call count as one call, so a caller that leaves another one behind is not recorded. */
static void
remove_caller(struct bridge *bridge, struct caller *caller)
{
    mark_gone(bridge, caller);
    call_table_remove_caller(&bridge->calls, caller);
}

/* The function does not run again. Each copy gets the answer, since only the far side knows which one it still waits for. */
static void
take_copy(struct bridge *bridge, struct session *session, const struct call_request *request,
    const struct repeat *repeat)
{
    struct call *running = call_table_find(&bridge->calls, repeat->ticket);
    bool is_abandoned = running != NULL && call_caller(running)->is_gone;
    bool joins = is_abandoned || (running != NULL && running->repeated < CALL_LINKS_MAX);
    struct caller *caller = admit(bridge, session, request, true, joins ? running : NULL);
    if (caller == NULL) {
        return;
    }
    bridge->counters.calls_recognised++;
    if (joins) {
        caller_take_trace(caller, request);
        running->repeated += !is_abandoned;
        if (is_abandoned) {
            remove_caller(bridge, call_caller(running));
        }
        return;
    }
    call_take_request(caller->call, request);
    if (running == NULL) {
        finish_with_result(bridge, caller->call, &repeat->reply);
    } else {
        const struct call_error error =
            bridge_call_error(bridge, CALL_OVERLOADED, "the same call has come too often");
        finish_with_error(bridge, caller->call, &error);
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
    if (repeat != NULL) {
        take_copy(bridge, session, &request, repeat);
        return;
    }
    struct caller *caller = admit(bridge, session, &request, false, NULL);
    if (caller == NULL) {
        return;
    }
    struct call *call = caller->call;
    call_take_request(call, &request);
    call->awaits_rule = request.exported->has_several_rules;
    if (purges_cover_export(request.exported)) {
        call->hits = message->hits;
    }
    call_set_deadline(call, caller->deadline, bridge->config.call_timeout_ns);
    if (key.size > 0) {
        call->idempotent = message->classes.size > 0
                               ? rib_classes_are_idempotent(request.exported, message->classes)
                               : is_exported_idempotent(request.exported);
        call->repeat =
            repeats_begin(&bridge->repeats, session->link->index, key, call->ticket.number);
    }
    dispatch_call(bridge, call);
}

static bool
is_at_server(const struct call *call)
{
    return call->state == CALL_AT_NODE && call->out.runs_on;
}

void *
inbound_overrun_begins(void *owner, uint64_t ticket)
{
    struct bridge *bridge = owner;
    const struct call *call = call_table_find(&bridge->calls, ticket);
    if (call == NULL || !is_at_server(call)) {
        return NULL;
    }
    const struct caller *caller = call_caller(call);
    return call_limit_begin_overrun(caller->limit != NULL ? caller->limit : caller->overrun);
}

void
inbound_overrun_ends(void *context)
{
    call_limit_end_overrun(context);
}

/* The call goes on for its other callers, or for nobody if it `outlives` the last one; else it ends by `code`. */
static void
lose_caller(struct bridge *bridge, struct caller *caller, bool outlives, enum call_code code)
{
    if (!call_has_one_caller(caller->call)) {
        remove_caller(bridge, caller);
    } else if (outlives) {
        mark_gone(bridge, caller);
    } else {
        finish_unanswered(bridge, caller->call, code);
    }
}

void
inbound_cancel(struct bridge *bridge, struct session *session, uint64_t call_id)
{
    struct caller *caller = call_table_find_inbound(&bridge->calls, session->id, call_id);
    if (caller != NULL) {
        const struct call *call = caller->call;
        session->counters.calls_cancelled++;
        lose_caller(bridge, caller, is_at_server(call), CALL_TIMED_OUT);
    }
}

void
inbound_recall(struct bridge *bridge, struct session *session, uint64_t call_id)
{
    struct caller *caller = call_table_find_inbound(&bridge->calls, session->id, call_id);
    struct call *call = caller == NULL ? NULL : caller->call;
    /* Only a call that has not run is safe to send elsewhere. Another caller may have no other route. */
    if (call == NULL || call->copy == NULL || attempts_may_have_run(call) ||
        !call_has_one_caller(call)) {
        return;
    }
    call->copy->request.message.has_other_way = true;
    if (call->state == CALL_HELD) {
        dispatch_call(bridge, call);
    }
}

void
inbound_callers_lost(struct bridge *bridge, struct call *call, const struct session *session)
{
    /* The caller of a call with an id may ask again over another session. */
    bool outlives = call->repeat != NULL && call->state != CALL_HELD && !bridge->stopping;
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        if (caller->session == session->id) {
            bool is_last = call_has_one_caller(call);
            if (caller->limit != NULL && is_at_server(call)) {
                caller->overrun = call_limit_begin_overrun(caller->limit);
            }
            call_limit_release(caller->limit);
            caller->limit = NULL;
            caller->rule_timeout_ns = 0;
            lose_caller(bridge, caller, outlives, CALL_LINK_DOWN);
            if (is_last) {
                break; /* the call may have been freed */
            }
        }
    }
}
