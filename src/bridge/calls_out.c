/* SPDX-License-Identifier: Apache-2.0 */
/* calls_out.c - from a node to a link, and from a reply, an error or the deadline to whoever waits. */
#include "bridge/calls_out.h"

#include "bridge/calls_again.h"
#include "bridge/link_calls.h"
#include "bridge/near_calls.h"
#include "bridge/probe_calls.h"
#include "bridge/providers.h"
#include "bridge/transit_calls.h"
#include "core/limits.h"

/* What a far bridge says for people is cut to this: it goes into an error object. */
#define FAR_TEXT_MAX ((size_t)1024)

static void
refuse_call(struct bridge *bridge, struct member_back *back, struct span command,
    const struct call_error *error, struct now now)
{
    buf_reset(&bridge->out);
    call_error_encode(&bridge->out, error, command);
    struct span body = bridge_composed(bridge);
    member_answer(
        bridge->member, back, false, body.size == 0 ? SPAN("{}") : body, now, &bridge->actions);
}

/* Whether the call may go out at all; if not, *error says why. */
static bool
may_leave(struct bridge *bridge, const struct rib_import *import,
    const struct member_incoming *incoming, struct call_error *error)
{
    const struct fabric_request *request = &incoming->request;
    if (bridge->stopping) {
        *error = near_calls_error(bridge, CALL_DRAINING, "this bridge is shutting down");
        return false;
    }
    if (import == NULL) {
        *error = near_calls_error(bridge, CALL_NOT_FOUND,
            "this bridge does not offer the function any more; look it up again");
        return false;
    }
    size_t args_size = request->args.size + request->kwargs.size;
    return link_calls_accepts(bridge, import->link, args_size, error);
}

/* The offer that a call for a chosen federation means, or NULL. */
static const struct rib_offer *
find_offer(const struct bridge *bridge, const struct fabric_request *request)
{
    struct catalog_query query = {
        .function = request->command,
        .function_id = request->function_id,
        .resources = request->resources,
    };
    return version_constraint_parse(request->version_constraint, &query.constraint)
               ? rib_find_offer_from(bridge->rib, &query, request->headers.target_federation)
               : NULL;
}

void
calls_out_called(void *owner, const struct member_incoming *incoming, struct member_back *back,
    struct now now, struct actions *actions)
{
    struct bridge *bridge = owner;
    (void)actions; /* the bridge's own list: the member was given it */
    const struct rib_offer *offer = incoming->context;
    if (offer == NULL && span_is(incoming->request.command, "rpc_describe_local")) {
        member_describe_offers(bridge->member, incoming, back, now, &bridge->actions);
        return;
    }
    bridge->looking.is_call = true;
    const struct fabric_request *asked = &incoming->request;
    struct span origin = asked->headers.target_federation;
    offer = origin.size > 0 ? find_offer(bridge, asked) : offer;
    const struct rib_import *import =
        offer == NULL || (origin.size == 0 && offer->state != RIB_OFFER_MADE)
            ? NULL
            : calls_again_route(bridge, offer, origin);
    struct call_error error;
    if (may_leave(bridge, import, incoming, &error)) {
        const struct near_request request = {
            .import = import,
            .back = back,
            .command = asked->command,
            .message = {
                .hops_left = near_calls_hops_back(import),
                .path = { .items = &bridge->config.federation, .count = 1 },
                .id = near_calls_retries(import) > 0 ? calls_again_id(bridge, asked) : SPAN_NONE,
                .trace = asked->headers.traceparent, .tracestate = asked->headers.tracestate,
                .args = asked->args,
                .kwargs = asked->kwargs,
            },
            .origin = origin, .deadline = asked->headers.timeout_ms > 0 ? incoming->deadline : instant_earlier(incoming->deadline, instant_after(now.mono, bridge->config.call_timeout_ns)),
        };
        if (near_calls_send(bridge, &request, now, &error)) {
            return;
        }
    }
    const struct call_record failed = {
        .link = import == NULL ? BRIDGE_EVENT_NO_LINK : import->link,
        .direction = POLICY_IMPORT,
        .function = asked->command,
        .started_at = now.mono,
        .result = call_result_index(error.code),
        .error = &error,
    };
    bridge_record_call(bridge, &failed);
    refuse_call(bridge, back, asked->command, &error, now);
}

void
calls_out_fail(
    struct bridge *bridge, struct near_call *call, const struct call_error *error, struct now now)
{
    if (call->far_ticket != 0) {
        transit_calls_fail(bridge, call, error, now);
    } else if (call->probe != 0) {
        probe_calls_failed(bridge, call, error, now);
    } else {
        refuse_call(bridge, call->back, call->command, error, now);
        near_calls_trace(bridge, call, call_result_index(error->code), SPAN_NONE);
    }
    near_calls_end(bridge, call, call_result_index(error->code), error);
}

void
calls_out_expire(struct bridge *bridge, struct near_call *call, struct now now)
{
    struct far_call *far =
        call->far_ticket == 0 ? NULL : forward_find_far(&bridge->forward, call->far_ticket);
    bool by_far_rule = far != NULL && call->rule_timeout_ns == 0 && far->rule_timeout_ns > 0;
    struct call_error error =
        by_far_rule ? bridge_timeout_error(bridge, far->limit, far->rule_timeout_ns, now)
        : call->rule_timeout_ns > 0
            ? bridge_timeout_error(bridge, call->limit, call->rule_timeout_ns, now)
            : near_calls_error(
                  bridge, CALL_DEADLINE_EXCEEDED, "no answer came over the link in time");
    providers_note_error(bridge, provider_of_near(call), CALL_DEADLINE_EXCEEDED);
    calls_out_fail(bridge, call, &error, now);
}

/* What a far bridge sends is embedded into a message of ours: it must be JSON first. */
static bool
body_is(struct bridge *bridge, struct span body, bool object)
{
    enum json_kind kind;
    return json_check(body, &bridge->tape, &kind) == JSON_OK &&
           (!object || kind == JSON_KIND_OBJECT);
}

/* The call did not reach a function, or the far bridge has lost it. */
static void
take_error(
    struct bridge *bridge, struct near_call *call, const struct link_reply *reply, struct now now)
{
    struct call_error error = {
        .code = call_code_from_wire(reply->code),
        .side = CALL_FAR,
        .text = span_part(
            reply->body, 0, reply->body.size < FAR_TEXT_MAX ? reply->body.size : FAR_TEXT_MAX),
        .hop = bridge->ports[call->link].session.far.bridge,
        .rule = reply->rule,
    };
    if (error.rule.size == 0 || error.code == CALL_DEADLINE_EXCEEDED) {
        providers_note_error(bridge, provider_of_near(call), error.code);
    }
    bool executed = error.code == CALL_LINK_DOWN;
    bool may_go_again = executed || error.code == CALL_DRAINING || error.code == CALL_NOT_FOUND;
    if (!may_go_again || !calls_again_go(bridge, call, executed, now, &error)) {
        calls_out_fail(bridge, call, &error, now);
    }
}

void
calls_out_answer(
    struct bridge *bridge, struct near_call *call, const struct link_reply *reply, struct now now)
{
    if (reply->status == LINK_REPLY_ERROR) {
        take_error(bridge, call, reply, now);
        return;
    }
    bool ok = reply->status == LINK_REPLY_OK;
    struct call_error error;
    if (call_limit_check_result(call->limit, reply->body.size) != CALL_LIMIT_OK) {
        error = bridge_limit_error(bridge, call->limit, CALL_LIMIT_RESULT, reply->body.size, now);
        calls_out_fail(bridge, call, &error, now);
        return;
    }
    if (call->far_ticket != 0) {
        /* Nothing of ours is made of it: whoever embeds it looks at it. */
        providers_note_answer(bridge, provider_of_near(call), ok, reply->body);
        transit_calls_answer(bridge, call, reply, now);
        near_calls_end(bridge, call, ok ? CALL_RESULT_OK : CALL_RESULT_FAILED, NULL);
        return;
    }
    if (!body_is(bridge, reply->body, !ok)) {
        error = near_calls_error(
            bridge, CALL_REMOTE_FAILED, "the far bridge sent a result that is not JSON");
        providers_note_error(bridge, provider_of_near(call), error.code);
        calls_out_fail(bridge, call, &error, now);
        return;
    }
    providers_note_answer(bridge, provider_of_near(call), ok, reply->body);
    if (call->probe != 0) {
        probe_calls_answered(bridge, call, ok, now);
    } else {
        member_answer(bridge->member, call->back, ok, reply->body, now, &bridge->actions);
        near_calls_trace(bridge, call, ok ? CALL_RESULT_OK : CALL_RESULT_FAILED, reply->hops);
    }
    near_calls_end(bridge, call, ok ? CALL_RESULT_OK : CALL_RESULT_FAILED, NULL);
}

void
calls_out_cancelled(void *owner, uint64_t ticket, struct now now, struct actions *actions)
{
    struct bridge *bridge = owner;
    struct near_call *call = forward_find_near(&bridge->forward, ticket);
    (void)now;
    (void)actions;
    if (call != NULL) {
        bridge->ports[call->link].stats.calls_cancelled++;
        member_drop(bridge->member, call->back);
        near_calls_end(bridge, call, call_result_index(CALL_TIMED_OUT), NULL);
    }
}
