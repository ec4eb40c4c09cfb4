/* SPDX-License-Identifier: Apache-2.0 */
/* calls_out.c - from a reply, an error or the deadline to whoever waits. */
#include "bridge/calls_out.h"

#include "bridge/call_routing.h"
#include "bridge/calls_again.h"
#include "bridge/link_calls.h"
#include "bridge/near_calls.h"
#include "bridge/probe_calls.h"
#include "bridge/providers.h"
#include "bridge/transit_calls.h"
#include "core/limits.h"

/* What a far bridge says for people is cut to this: it goes into an error object. */
#define FAR_TEXT_MAX ((size_t)1024)

void
calls_out_fail(
    struct bridge *bridge, struct near_call *call, const struct call_error *cause, struct now now)
{
    struct call_error told = *cause;
    const struct call_error *error = &told;
    bool unsent = cause->side == CALL_NEAR && link_calls_cancel(bridge, call->link, call->call_id);
    told.not_run =
        (cause->not_run || unsent) && call_code_is_outage(cause->code) && !call->may_have_run;
    if (told.not_run && call->back != NULL && call_routing_rescue(bridge, call)) {
        bridge->ports[call->link].stats.to_link.in_flight--;
        forward_end_near(&bridge->forward, call);
        return;
    }
    if (call->far_ticket != 0) {
        transit_calls_fail(bridge, call, error, now);
    } else if (call->probe != 0) {
        probe_calls_failed(bridge, call, error, now);
    } else {
        call_routing_refuse(bridge, call->back, call->command, error);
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
    if (!link_calls_is_unsent(bridge, call->link, call->call_id)) {
        providers_note_error(bridge, provider_of_near(call), CALL_DEADLINE_EXCEEDED);
    }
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
    /* Released bridges have no flag, but use these two codes only for calls that did not run. */
    error.not_run = reply->not_run || error.code == CALL_DRAINING || error.code == CALL_NOT_FOUND;
    if (!call_code_is_outage(error.code) ||
        !calls_again_go(bridge, call, !error.not_run, now, &error)) {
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
    call->notes.result_size = (uint32_t)reply->body.size;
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
