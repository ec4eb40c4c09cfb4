/* SPDX-License-Identifier: Apache-2.0 */
/* dispatch.c - see dispatch.h. */
#include "bridge/calls/dispatch.h"

#include "bridge/calls/attempts.h"
#include "bridge/calls/cached_calls.h"
#include "bridge/calls/call_classes.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/outbound.h"
#include "bridge/calls/path_limits.h"
#include "bridge/calls/store_queries.h"

static void
advance_round_robin(struct bridge *bridge, enum round_robin_use use)
{
    struct round_robin *state = &bridge->round_robin;
    if (use != ROUND_ROBIN_UNUSED) {
        bool in_burst = use == ROUND_ROBIN_SAME;
        state->used_at = bridge->now.mono;
        state->burst_size = in_burst ? state->burst_size + 1 : 1;
        state->counter += !in_burst;
    }
}

static bool
take_hop(struct bridge *bridge, struct call *call, const struct decision *decision,
    struct call_error *error)
{
    if (decision->action == DECISION_SEND) {
        return outbound_send(bridge, call, &decision->hop, error);
    }
    if (call->origin == CALL_FROM_CLUSTER) {
        call_begin_round(call, next_hop_next_round(bridge, call));
    }
    return outbound_hold(bridge, call, &decision->hop, error);
}

/* take_hop() for a call that has had an attempt. If it leaves that attempt only now, the attempt enters the log. */
static bool
move(struct bridge *bridge, struct call *call, const struct call_event *event,
    const struct decision *decision, struct call_error *error)
{
    const struct attempt left = attempts_describe(bridge, call, event->outcome);
    if (!take_hop(bridge, call, decision, error)) {
        return false;
    }
    if (event->kind != CALL_EVENT_ENDED) {
        attempts_add(call, &left);
    }
    if (left.session != SESSION_NONE && decision->step != HOP_STEP_RECALLED_HUB) {
        struct session *session = bridge_session(bridge, left.session);
        if (attempt_may_have_run(left.outcome)) {
            retry_budget_note_repeat(&session->link->retry_budget);
        }
        session->counters.retried += call->state == CALL_AT_LINK;
    }
    return true;
}

static void
keep(struct bridge *bridge, struct call *call, const struct call_event *event, bool recalls)
{
    struct session *session = bridge_session(bridge, call->out.session);
    if (event->kind == CALL_EVENT_UNREACHABLE) {
        reachability_note_waiting_call(bridge, session);
    }
    if (recalls && link_calls_recall(bridge, session, call->ticket.number)) {
        call->out.is_recalled = call->out.has_other_way = true;
        call_begin_round(call, bridge->now.mono);
    }
}

static void
end(struct bridge *bridge, struct call *call, const struct call_event *event,
    const struct decision *decision)
{
    const struct hop *hop = &decision->hop;
    outbound_leave(bridge, call, false);
    if (event->kind == CALL_EVENT_READY && call->origin != CALL_FROM_LINK &&
        hop->session != SESSION_NONE) {
        call->out.session = hop->session;
        call->out.route_id = hop->import == NULL ? call->out.route_id : hop->import->route_id;
    }
    /* The caller's cache covers a missing provider only once the route shows the outage. */
    if (hop->exported != NULL &&
        (call->request->message.classes.size > 0 || decision->error.code == CALL_NOT_FOUND)) {
        call_classes_update_caller(bridge, call, hop->exported);
    }
    finish_with_error(bridge, call, &decision->error);
}

/* false: no sibling could be asked. */
static bool
ask(struct bridge *bridge, struct call *call, const struct call_event *event,
    const struct decision *decision)
{
    if (call_table_charge(&bridge->calls, call, decision->hop.session) &&
        call_table_copy(&bridge->calls, call)) {
        return store_queries_ask(bridge, call, event, decision->stored.import);
    }
    const struct call_error error =
        bridge_call_error(bridge, CALL_OVERLOADED, "too many calls are under way");
    finish_with_error(bridge, call, &error);
    return true;
}

/* false: the call has its old state, and *error says what has refused. */
static bool
apply(struct bridge *bridge, struct call *call, const struct call_event *event,
    const struct decision *decision, struct call_error *error)
{
    bool is_done = true;
    if (decision->action < DECISION_ANSWER) {
        advance_round_robin(bridge, decision->hop.round_robin);
    }
    if (decision->stored.may_share && decision->action != DECISION_JOIN) {
        cached_calls_share(bridge, call, decision->stored.import);
    }
    if (event->kind == CALL_EVENT_READY && decision->hop.exported != NULL &&
        call->request->message.via.count > 0) {
        path_limits_update_caller(bridge, call, decision->hop.exported);
    }
    switch (decision->action) {
    case DECISION_SEND:
    case DECISION_HOLD:
        is_done = event->kind == CALL_EVENT_READY ? take_hop(bridge, call, decision, error)
                                                  : move(bridge, call, event, decision, error);
        if (is_done && call->copy == NULL) {
            call->request = NULL; /* it was borrowed for this step */
        }
        break;
    case DECISION_KEEP:
    case DECISION_RECALL:
        keep(bridge, call, event, decision->action == DECISION_RECALL);
        break;
    case DECISION_RESUME:
        is_done = outbound_resume(bridge, call, SESSION_NONE);
        break;
    case DECISION_GIVE_BACK:
    case DECISION_FAIL:
        end(bridge, call, event, decision);
        break;
    case DECISION_ANSWER:
        cached_calls_answer(bridge, call, &decision->stored);
        break;
    case DECISION_ASK:
        is_done = ask(bridge, call, event, decision);
        break;
    case DECISION_JOIN:
        cached_calls_join(bridge, call, &decision->stored);
        break;
    }
    return is_done;
}

void
dispatch_decide(struct bridge *bridge, struct call *call, const struct call_event *event)
{
    struct decision decision;
    struct decision_refusal refusal;
    decision_make(bridge, call, event, NULL, &bridge->arena, &decision);
    while (!apply(bridge, call, event, &decision, &refusal.error)) {
        const struct decision refused = decision;
        refusal.decision = &refused;
        decision_make(bridge, call, event, refused.action == DECISION_ASK ? NULL : &refusal,
            &bridge->arena, &decision);
    }
}

void
dispatch_event(struct bridge *bridge, struct call *call, const struct call_event *event)
{
    if (event->kind == CALL_EVENT_ENDED) {
        struct attempt ended = attempts_describe(bridge, call, event->outcome);
        ended.lacked_provider =
            event->outcome == ATTEMPT_REFUSED &&
            (event->error->code == CALL_NOT_FOUND || event->error->code == CALL_REMOTE_FAILED);
        outbound_leave(bridge, call, false);
        attempts_add(call, &ended);
    }
    dispatch_decide(bridge, call, event);
}
