/* SPDX-License-Identifier: Apache-2.0 */
/* retry.c - see retry.h. */
#include "bridge/calls/retry.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/calls/attempts.h"
#include "bridge/calls/call_faults.h"
#include "bridge/calls/dispatch.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/inbound.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/outbound.h"
#include "bridge/calls/providers.h"
#include "bridge/calls/store_queries.h"

/* A far bridge's text for people is cut to this size: it goes into an error object. */
#define FAR_TEXT_MAX ((size_t)1024)

/* Only after ATTEMPT_DECLINED may the same call_id be sent in that session again. */
static enum attempt_outcome
outcome_of(const struct call_error *error)
{
    bool is_declined = error->code == CALL_LINK_DOWN || error->code == CALL_DRAINING;
    return !error->not_run ? ATTEMPT_LOST : is_declined ? ATTEMPT_DECLINED : ATTEMPT_REFUSED;
}

static void
end_attempt(struct bridge *bridge, struct call *call, const struct call_error *error)
{
    dispatch_event(
        bridge, call, &(struct call_event){ CALL_EVENT_ENDED, outcome_of(error), error });
}

/* Unlink the next gathered call. NULL: none is left. */
static struct call *
pop(struct list *gathered)
{
    struct list *first = gathered->next;
    if (first == gathered) {
        return NULL;
    }
    list_remove(first);
    return CONTAINER_OF(first, struct call, gathered);
}

/* Shared calls that time out. */

/* A new call for the caller, which is not dispatched yet. NULL: no memory. */
static struct call *
add_successor(struct bridge *bridge, const struct caller *caller, struct instant deadline)
{
    const struct call *ended = caller->call;
    struct call *call =
        call_table_add(&bridge->calls, CALL_FROM_CLUSTER, ended->function, bridge->now.mono);
    if (call == NULL) {
        return NULL;
    }
    call_take_request(call, ended->request);
    call->from_sibling = ended->from_sibling;
    call->idempotent = ended->idempotent;
    call->first.back = caller->back;
    call->first.started_at = caller->started_at;
    call->first.deadline = deadline;
    call->first.sampled = caller->sampled;
    memcpy(call->first.trace_id, caller->trace_id, TRACE_ID_SIZE);
    call->deadline = deadline;
    call->time_class = ended->time_class; /* as a shared call it gets the full time again */
    member_track(caller->back, call->ticket.number);
    return call;
}

/*
 * Each caller is owed as much time as the call had, counted from its own arrival. Those with more than the link's round trip left are
 * marked as gone, and get a call in `successors`. They have arrived before that call began, so they are owed nothing after a second timeout.
 */
static void
detach_late_callers(struct bridge *bridge, struct call *call, struct list *successors)
{
    const uint64_t time_ns = instant_between(call->started_at, bridge->now.mono);
    const uint64_t trip_ns =
        call->out.session == SESSION_NONE
            ? 0
            : bridge_session(bridge, call->out.session)->protocol.stats.health.rtt_smoothed_ns;
    const struct instant answer_at = instant_after(bridge->now.mono, trip_ns);
    /* The successors borrow the copy, which lasts until the next step. Its id and trace are those of the first caller. */
    struct call_request *request = &call->copy->request;
    request->request_id = request->message.trace = request->message.tracestate = SPAN_NONE;
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        const struct instant deadline =
            instant_earlier(caller->deadline, instant_after(caller->started_at, time_ns));
        struct call *successor =
            instant_reached(deadline, answer_at) ? NULL : add_successor(bridge, caller, deadline);
        if (successor != NULL) {
            list_push(successors, &successor->gathered);
            caller->is_gone = true;
        }
    }
}

/* finish_with_error(), but the timeout of a shared call does not end the callers that joined it late. */
static void
fail_call(struct bridge *bridge, struct call *call, const struct call_error *error)
{
    struct list successors;
    list_init(&successors);
    if (call->shared != NULL && error->code == CALL_DEADLINE_EXCEEDED) {
        detach_late_callers(bridge, call, &successors);
    }
    finish_with_error(
        bridge, call, error); /* first, since it has a place in the limits of its rule */
    for (struct call *next; (next = pop(&successors)) != NULL;) {
        dispatch_call(bridge, next);
    }
}

/* Links. */

/* The call did not reach a function, or the far side has lost it. */
static void
take_error(struct bridge *bridge, struct call *call, const struct link_reply *reply)
{
    struct call_error error = {
        .code = call_code_from_wire(reply->code),
        .side = CALL_FAR,
        .distance = call_faults_distance(reply),
        .text = span_part(reply->body, 0, min_u64(reply->body.size, FAR_TEXT_MAX)),
        .hop = bridge_session(bridge, call->out.session)->protocol.far.bridge,
        .rule = reply->rule,
        .hops = reply->hops,
    };
    /* Released bridges have no flag, but use these two codes only for calls that did not run. */
    error.not_run = reply->not_run || error.code == CALL_DRAINING || error.code == CALL_NOT_FOUND;
    bool is_returned = call->out.is_recalled && outcome_of(&error) == ATTEMPT_DECLINED;
    if (!is_returned && (error.rule.size == 0 || error.code == CALL_DEADLINE_EXCEEDED)) {
        providers_note_error(bridge, call, error.code);
    }
    call->out.has_other_way &= reply->not_run;
    /* The loss of a provider is an outage, which a stale answer may cover. */
    if (error.not_run || error.code == CALL_LINK_DOWN ||
        (error.code == CALL_REMOTE_FAILED && call->shared != NULL)) {
        end_attempt(bridge, call, &error);
    } else {
        outbound_leave(bridge, call, false);
        fail_call(bridge, call, &error);
    }
}

/* The body becomes part of a message of ours, so it must be JSON. In transit nobody looks at it. */
static bool
is_valid_result(struct bridge *bridge, const struct call *call, const struct link_reply *reply)
{
    enum json_kind kind;
    return call->origin == CALL_FROM_LINK ||
           (json_check(reply->body, &bridge->tape, &kind) == JSON_OK &&
               (reply->status == LINK_REPLY_OK || kind == JSON_KIND_OBJECT));
}

static void
take_result(struct bridge *bridge, struct call *call, const struct link_reply *reply)
{
    struct call_limit *limit = call->out.limit;
    struct call_error error;
    call->result_size = (uint32_t)reply->body.size;
    if (call_limit_check_result(limit, reply->body.size) != CALL_LIMIT_OK) {
        error = bridge_limit_error(bridge, limit, CALL_LIMIT_RESULT, reply->body.size);
    } else if (!is_valid_result(bridge, call, reply)) {
        error = bridge_call_error(
            bridge, CALL_REMOTE_FAILED, "the partner's bridge sent a result that is not JSON");
        providers_note_error(bridge, call, error.code);
    } else {
        providers_note_result(bridge, call, reply);
        finish_with_result(bridge, call, reply);
        return;
    }
    finish_with_error(bridge, call, &error);
}

void
retry_take_reply(struct bridge *bridge, struct session *session, const struct link_reply *reply)
{
    struct call *call = call_table_find(&bridge->calls, reply->call_id);
    if (call == NULL) {
        return;
    }
    if (call->state != CALL_AT_LINK || call->out.session != session->id) {
        /* A link that the call has left may be faster than the repeat. Its result counts, by its own import rule. */
        struct attempt *left = attempts_find(bridge, call, session->id);
        if (reply->status == LINK_REPLY_ERROR || !outbound_resume(bridge, call, session->id)) {
            if (left != NULL && left->outcome == ATTEMPT_OPEN) {
                left->outcome = ATTEMPT_LOST;
            }
            return;
        }
    }
    if (call->origin != CALL_FROM_PROBE) {
        work_scheduler_note_call(&bridge->scheduler);
    }
    if (reply->status == LINK_REPLY_ERROR) {
        take_error(bridge, call, reply);
    } else {
        outbound_leave(bridge, call, false);
        take_result(bridge, call, reply);
    }
}

static void
tell_call(struct bridge *bridge, struct call *call, enum call_event_kind kind)
{
    struct session *session = bridge_session(bridge, call->out.session);
    const struct link_message *queued = link_calls_find_queued(session, call->ticket.number);
    enum attempt_outcome outcome = queued == NULL    ? ATTEMPT_OPEN
                                   : queued->started ? ATTEMPT_UNSENT
                                                     : ATTEMPT_QUEUED;
    dispatch_event(bridge, call, &(struct call_event){ kind, outcome, NULL });
}

/* Tell the calls on the session of an event that does not end their attempts. */
static void
tell_calls(struct bridge *bridge, struct session *session, enum call_event_kind kind)
{
    struct list gathered;
    rib_pass_on(bridge->rib);
    call_table_gather(&bridge->calls, session->id, &gathered);
    for (struct call *call; (call = pop(&gathered)) != NULL;) {
        if (call->state != CALL_AT_LINK || call->out.session != session->id ||
            (kind == CALL_EVENT_UNREACHABLE &&
                !call_route_is_unreachable(
                    rib_find_import(bridge->rib, session->id, call->out.route_id)))) {
            continue;
        }
        tell_call(bridge, call, kind);
    }
}

void
retry_link_interrupted(struct bridge *bridge, struct session *session)
{
    tell_calls(bridge, session, CALL_EVENT_INTERRUPTED);
}

void
retry_routes_unreachable(struct bridge *bridge, struct session *session)
{
    tell_calls(bridge, session, CALL_EVENT_UNREACHABLE);
}

static void
lose_attempt(struct bridge *bridge, struct call *call, bool unsent)
{
    struct call_error error = bridge_call_error(bridge, CALL_LINK_DOWN,
        unsent ? "the link went down before the call was sent"
               : "the link went down before the answer came; the call may have been executed");
    error.not_run = unsent;
    end_attempt(bridge, call, &error);
}

void
retry_session_ended(struct bridge *bridge, struct session *session)
{
    struct buf *unsent = &session->protocol.unsent_calls;
    struct list gathered;
    rib_pass_on(bridge->rib);
    call_table_gather(&bridge->calls, session->id, &gathered);
    for (struct cursor ids = cursor_over(buf_span(unsent)); ids.rest.size > 0;) {
        struct call *call = call_table_find(&bridge->calls, cursor_u64(&ids));
        if (call != NULL && call->state == CALL_AT_LINK && call->out.session == session->id) {
            list_remove(&call->gathered);
            lose_attempt(bridge, call, true);
        }
    }
    buf_destroy(unsent);
    for (struct call *call; (call = pop(&gathered)) != NULL;) {
        if (call->origin == CALL_FROM_LINK &&
            (call->state != CALL_AT_LINK || call->out.session != session->id)) {
            inbound_callers_lost(bridge, call, session);
        } else {
            /* When this bridge leaves, the session still has its queue. */
            bool queued = link_calls_is_unsent(session, call->ticket.number);
            outbound_leave(bridge, call, queued);
            lose_attempt(bridge, call, queued);
        }
    }
}

/* Deadlines. */

static const char *
why_expired(const struct call *call)
{
    enum call_state state = call_awaits_handover(call) ? CALL_HELD : call->state;
    switch (state) {
    case CALL_AT_NODE:
        return "the provider's node did not answer in time";
    case CALL_AT_SIBLING:
        return "the bridge or member that took the call did not answer; it may have been executed";
    case CALL_ANSWERED:
        return "the caller's server or node did not read its answers in time";
    case CALL_ASKING:
    case CALL_HELD:
        return attempts_may_have_run(call)
                   ? "no route returned in time; the call may have been executed"
               : call->origin == CALL_FROM_LINK && call->out.session == SESSION_NONE
                   ? "the node that serves it was not connected to the partner's bridge in time"
                   : "no route returned in time; the call did not run";
    case CALL_AT_LINK:
    case CALL_IDLE:
        break;
    }
    return "no answer came over the link in time";
}

void
retry_expire(struct bridge *bridge, struct call *call)
{
    struct call_error error = bridge_call_error(bridge, CALL_DEADLINE_EXCEEDED, why_expired(call));
    if (call->out.rule_timeout_ns > 0) {
        error = bridge_timeout_error(bridge, call->out.limit, call->out.rule_timeout_ns);
    } else if (call_caller(call) == &call->first && call->first.rule_timeout_ns > 0) {
        error = bridge_timeout_error(bridge, call->first.limit, call->first.rule_timeout_ns);
    }
    if (call->state == CALL_AT_NODE ||
        (call->state == CALL_AT_LINK &&
            !link_calls_is_unsent(
                bridge_session(bridge, call->out.session), call->ticket.number))) {
        providers_note_error(bridge, call, CALL_DEADLINE_EXCEEDED);
    }
    fail_call(bridge, call, &error);
}

void
retry_expire_caller(struct bridge *bridge, struct caller *caller)
{
    struct call *call = caller->call;
    const struct call_error error =
        bridge_call_error(bridge, CALL_DEADLINE_EXCEEDED, why_expired(call));
    /* The circuit breaker of a call judges by the time that its first caller allows. */
    if (call_has_one_caller(call) && caller == &call->first) {
        call->out.rule_timeout_ns = 0;
        retry_expire(bridge, call);
    } else {
        finish_caller(bridge, caller, &error);
    }
}

/* Nodes and siblings. */

/* The node or sibling has refused the call without running it. */
static void
take_refusal(struct bridge *bridge, struct call *call, struct span body)
{
    struct call_error error = bridge_overload_error(bridge);
    bool overloaded = fabric_error_is_overload(body, &bridge->tape);
    if (call->state == CALL_AT_SIBLING && !overloaded) {
        call->round.expects_route |= call_error_expects_way(body, &bridge->tape);
        outbound_leave(bridge, call, false);
        dispatch_call(bridge, call);
        return;
    }
    if (span_is(body, MEMBER_ERROR_DRAINED) && call->copy != NULL && !call_caller(call)->is_gone) {
        call->round.count--; /* the call may wait for that server */
        outbound_leave(bridge, call, false);
        dispatch_call(bridge, call);
        return;
    }
    error.is_provider_busy = overloaded && call->state != CALL_AT_SIBLING;
    if (call->state == CALL_AT_SIBLING) {
        /* The sibling knows whether the function, a link or a bridge is overloaded. */
        struct span text = call_error_text(body, &bridge->tape, error.text);
        error.text = span_part(text, 0, min_u64(text.size, FAR_TEXT_MAX));
    } else if (span_is(body, MEMBER_ERROR_POOL_FULL)) {
        error.text = SPAN("all connections to the partner's server are busy; the call did not run");
    } else if (!overloaded) {
        error.code = CALL_NOT_FOUND;
        error.text = SPAN("the provider's node does not serve it now; the call did not run");
    }
    end_attempt(bridge, call, &error);
}

/* A sibling has no stored answer, so the event that led to the query is decided on again. */
static void
continue_after_query(struct bridge *bridge, struct call *call)
{
    struct deferred_end *end = call->copy->deferred;
    if (call->state == CALL_AT_LINK) {
        const struct rib_import *import =
            rib_find_import(bridge->rib, call->out.session, call->out.route_id);
        if (import != NULL && !cache_reaches(bridge, import)) {
            tell_call(bridge, call,
                call_route_is_unreachable(import) ? CALL_EVENT_UNREACHABLE
                                                  : CALL_EVENT_INTERRUPTED);
        }
    } else if (instant_reached(call->deadline, bridge->now.mono)) {
        retry_expire(bridge, call);
    } else if (end == NULL) {
        outbound_leave(bridge, call, false);
        dispatch_call(bridge, call);
    } else {
        outbound_leave(bridge, call, false);
        call->copy->deferred = NULL;
        dispatch_decide(
            bridge, call, &(struct call_event){ CALL_EVENT_ENDED, end->outcome, &end->error });
        mem_give(&bridge->mem, end, end->size);
    }
}

void
retry_unsent(struct bridge *bridge, struct call *call)
{
    CHECK(!list_empty(&call->queue));
    list_remove(&call->queue);
    if (call->state == CALL_AT_SIBLING) {
        call->round.count--; /* that sibling has not seen the call */
        outbound_leave(bridge, call, false);
        dispatch_call(bridge, call);
    } else {
        continue_after_query(bridge, call);
    }
}

/* The call may have ended or found a route meanwhile. */
static void
take_query_result(struct bridge *bridge, uint64_t ticket, const struct link_reply *result)
{
    struct call *call = call_table_find(&bridge->calls, ticket & ~STORE_QUERY_TICKET_BIT);
    if (call == NULL || call->state == CALL_ANSWERED) {
        return;
    }
    call->copy->awaits_store = false;
    if (result->status == LINK_REPLY_OK &&
        (call->shared == NULL || !cache_scope_has_ended(call->shared->scope))) {
        outbound_leave(bridge, call, true);
        call->out.hop = CALL_AT_SIBLING;
        finish_with_result(bridge, call, result);
    } else if (call->state == CALL_ASKING || call->state == CALL_AT_LINK) {
        continue_after_query(bridge, call);
    }
}

void
retry_take_answer(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    struct call *call = call_table_find(&bridge->calls, ticket);
    struct link_reply result = {
        .status = outcome == MEMBER_ANSWERED ? LINK_REPLY_OK : LINK_REPLY_FAILED,
        .body = body,
    };
    work_scheduler_note_call(&bridge->scheduler);
    if ((ticket & STORE_QUERY_TICKET_BIT) != 0) {
        take_query_result(bridge, ticket, &result);
        return;
    }
    switch (outcome) {
    case MEMBER_ANSWERED:
    case MEMBER_FAILED:
        if (outcome == MEMBER_FAILED && member_error_did_not_run(bridge->member, body)) {
            take_refusal(bridge, call, body);
        } else {
            if (outcome == MEMBER_FAILED && call->out.served_as != NULL) {
                result.body =
                    member_complete_error(bridge->member, body, identity_name(call->out.served_as));
            }
            providers_note_result(bridge, call, &result);
            finish_with_result(bridge, call, &result);
        }
        break;
    case MEMBER_TIMED_OUT:
        retry_expire(bridge, call);
        break;
    case MEMBER_LOST:
        providers_note_error(bridge, call, CALL_REMOTE_FAILED);
        const struct call_error error =
            call->state == CALL_AT_SIBLING
                ? bridge_call_error(bridge, CALL_LINK_DOWN, why_expired(call))
                : bridge_call_error(bridge, CALL_REMOTE_FAILED,
                      "the connection to the provider's node broke before it answered");
        end_attempt(bridge, call, &error);
        break;
    }
}

void
retry_take_extension(void *owner, uint64_t ticket, struct instant deadline)
{
    struct bridge *bridge = owner;
    struct call *call = call_table_find(&bridge->calls, ticket);
    if (call != NULL && call->state == CALL_AT_SIBLING &&
        member_extend(bridge->member, call_caller(call)->back, deadline)) {
        call->deadline = deadline;
    }
}
