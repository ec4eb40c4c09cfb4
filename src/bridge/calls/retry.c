/* SPDX-License-Identifier: Apache-2.0 */
/* retry.c - see retry.h. */
#include "bridge/calls/retry.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "bridge/calls/dispatch.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/inbound.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/providers.h"

/* A far bridge's text for people is cut to this size: it goes into an error object. */
#define FAR_TEXT_MAX ((size_t)1024)

/* A hub marks its route as unreachable after a second without a next hop. */
#define REFUSAL_LIFETIME_NS (2 * SEC_NS)

/* The pause after a recall doubles, so a call that the other hop keeps refusing does not bounce. */
#define RECALL_PAUSE_NS SEC_NS

/* How an attempt stands when the call leaves it. */
enum attempt {
    ATTEMPT_UNSENT = 0, /* its last byte has not left, so the same session may get the call later */
    ATTEMPT_NOT_RUN,
    ATTEMPT_MAY_HAVE_RUN,
};

/* Further attempts of a call. */

/* Whether the far bridge has refused the call because it drains or lacks a working route. Only then may the same call_id be sent in that session again. */
static bool
is_declined(const struct call_error *error)
{
    return error->not_run && (error->code == CALL_LINK_DOWN || error->code == CALL_DRAINING);
}

/* The link that the call leaves gets an entry in its list of attempts. */
static void
record_attempt(
    struct bridge *bridge, struct call *call, enum attempt attempt, const struct call_error *error)
{
    bool repeats = attempt == ATTEMPT_MAY_HAVE_RUN;
    if (call->out.hop != CALL_AT_LINK || attempt == ATTEMPT_UNSENT) {
        return;
    }
    call->copy->tried[call->copy->tried_count++] = (struct call_tried){ call->out.route_id,
        call->out.session, call->out.generation, .open = repeats && call->state == CALL_AT_LINK,
        .had_other_way = call->out.has_other_way, .may_hold = !repeats && call->out.has_other_way,
        .lapses_at = !repeats && is_declined(error)
                         ? instant_after(bridge->now.mono, REFUSAL_LIFETIME_NS)
                         : INSTANT_NEVER };
}

/* A call is given back although this bridge still has a route. Adjust the error so that the caller can come back for that route. */
static void
mark_temporary(const struct bridge *bridge, const struct call *call, const struct hop *hop,
    struct call_error *error)
{
    if (call->origin == CALL_FROM_CLUSTER) {
        /* A sibling asks again each second. That must not repeat the call to a working route that refuses it. */
        const struct session *tried = bridge_session(bridge, call->out.session);
        bool still_works =
            session_carries(tried) && call->out.generation == session_generation(tried);
        error->expects_way = hop_gives_back_route(hop, HOP_EXPECTED) && !still_works;
    } else if (!is_declined(error)) {
        *error = bridge_call_error(bridge, CALL_LINK_DOWN, DISPATCH_TEXT_LINK_DOWN);
        error->not_run = true;
    }
}

static bool
is_unreachable(const struct rib_import *import)
{
    return import != NULL && kept_attributes(&import->in)->unreachable;
}

/* Several hubs may lead to one silent bridge, and each learns of it only from a call. So a move away from an unreachable route does not use up the repeat of an idempotent call. */
static bool
has_free_repeat(const struct bridge *bridge, const struct call *call)
{
    return call->state == CALL_AT_LINK && call->out.may_leave_freely &&
           is_unreachable(rib_find_import(bridge->rib, call->out.session, call->out.route_id));
}

/* true: the call has a new attempt of the rank `worst` or better. *error changes if only the retry budget forbids that, or if the call is given back. */
static bool
try_again(struct bridge *bridge, struct call *call, enum attempt attempt, enum hop_rank worst,
    struct call_error *error)
{
    struct call_copy *copy = call->copy;
    bool repeats = attempt == ATTEMPT_MAY_HAVE_RUN;
    bool uses_repeat = repeats && !has_free_repeat(bridge, call);
    if (copy == NULL || copy->tried_count == CALL_LINKS_MAX) {
        return false;
    }
    /* The call may go on waiting for an earlier attempt. It must then remember an answer that is final for this session. */
    const bool is_final =
        attempt == ATTEMPT_NOT_RUN ? !is_declined(error) : repeats && call->state != CALL_AT_LINK;
    if (call->in.orphaned || (uses_repeat && call->repeats_left == 0)) {
        if (is_final) {
            record_attempt(bridge, call, attempt, error);
        }
        return false;
    }
    struct session *session =
        call->out.hop == CALL_AT_LINK ? bridge_session(bridge, call->out.session) : NULL;
    const uint32_t tried_before = copy->tried_count;
    const bool ran_before = call->may_have_run;
    record_attempt(bridge, call, attempt, error);
    call->may_have_run = ran_before || repeats;
    struct hop hop = dispatch_choose(bridge, call);
    struct call_error refusal;
    bool same = call->state == CALL_AT_LINK && hop.kind == CALL_AT_LINK &&
                hop.session == call->out.session && hop.rank != HOP_EXPECTED;
    if (hop.rank > worst || same) {
        /* No other hop is good enough. The call keeps its attempt, or the caller ends it. */
    } else if (repeats && session != NULL && !retry_budget_allows(&session->link->retry_budget)) {
        *error = bridge_call_error(bridge, CALL_BREAKER_OPEN,
            "a link went down and the retry budget is spent; the call may have been executed");
    } else if (dispatch_to(bridge, call, &hop, &refusal)) {
        call->repeats_left -= uses_repeat;
        if (session != NULL && repeats) {
            retry_budget_note_repeat(&session->link->retry_budget);
        }
        if (session != NULL && call->state == CALL_AT_LINK) {
            session->counters.retried++;
        }
        return true;
    }
    if (attempt == ATTEMPT_NOT_RUN && dispatch_return_to_hub(bridge, call, &hop)) {
        return true;
    }
    if (!is_final) {
        copy->tried_count = tried_before;
    }
    if (attempt == ATTEMPT_NOT_RUN && !ran_before && hop_gives_back_route(&hop, worst)) {
        mark_temporary(bridge, call, &hop, error);
    }
    call->may_have_run = ran_before;
    return false;
}

/* The attempt is over. The call takes any other hop, or ends with the error of this one. */
static void
retry_or_fail(struct bridge *bridge, struct call *call, struct call_error error)
{
    outbound_leave(bridge, call, false);
    if (!try_again(bridge, call, error.not_run ? ATTEMPT_NOT_RUN : ATTEMPT_MAY_HAVE_RUN,
            HOP_UNREACHABLE, &error) &&
        !outbound_return(bridge, call, SESSION_NONE)) {
        finish_with_error(bridge, call, &error);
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
        .text = span_part(reply->body, 0, min_u64(reply->body.size, FAR_TEXT_MAX)),
        .hop = bridge_session(bridge, call->out.session)->protocol.far.bridge,
        .rule = reply->rule,
        .hops = reply->hops,
    };
    /* Released bridges have no flag, but use these two codes only for calls that did not run. */
    error.not_run = reply->not_run || error.code == CALL_DRAINING || error.code == CALL_NOT_FOUND;
    bool is_returned = call->recall.is_recent && is_declined(&error);
    if (!is_returned && (error.rule.size == 0 || error.code == CALL_DEADLINE_EXCEEDED)) {
        providers_note_error(bridge, call, error.code);
    }
    call->out.has_other_way &= reply->not_run && is_declined(&error);
    if (error.code == CALL_LINK_DOWN || (error.not_run && error.code != CALL_OVERLOADED)) {
        retry_or_fail(bridge, call, error);
    } else {
        outbound_leave(bridge, call, false);
        /* An overloaded function refuses early, so its calls take another link only if that works now. */
        if (!error.not_run || (!try_again(bridge, call, ATTEMPT_NOT_RUN, HOP_FAILING, &error) &&
                                  !outbound_return(bridge, call, SESSION_NONE))) {
            finish_with_error(bridge, call, &error);
        }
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
        struct call_tried *tried = next_hop_find_tried(bridge, call, session->id);
        if (reply->status == LINK_REPLY_ERROR || !outbound_return(bridge, call, session->id)) {
            if (tried != NULL) {
                tried->open = false;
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

/* A hub may hold the call. Ask for it back if another hop works now, and if an attempt remains for returning to this hub. */
static void
recall(struct bridge *bridge, struct session *session, struct call *call)
{
    if (call->out.has_other_way || call->copy == NULL || call->in.orphaned ||
        call->copy->tried_count + 1 >= CALL_LINKS_MAX ||
        !instant_reached(call->recall.next_at, bridge->now.mono)) {
        return;
    }
    if (next_hop_avoids_hub(bridge, call, &bridge->arena) &&
        link_calls_recall(bridge, session, call->ticket.number)) {
        call->recall = (struct call_recall){
            .count = (uint8_t)(call->recall.count + 1),
            .is_recent = true,
            .session = session->id,
            .next_at = instant_after(
                bridge->now.mono, RECALL_PAUSE_NS << min_u64(call->recall.count, CALL_LINKS_MAX)),
        };
        call->out.has_other_way = true;
        call->out.node_count = 0; /* the siblings may be asked again */
        call->out.siblings_after = bridge->now.mono;
    }
}

static void
leave_link(struct bridge *bridge, struct session *session, bool only_unreachable)
{
    struct list gathered;
    struct call_error unused;
    rib_pass_on(bridge->rib);
    call_table_gather(&bridge->calls, session->id, &gathered);
    for (struct call *call; (call = pop(&gathered)) != NULL;) {
        if (call->state != CALL_AT_LINK || call->out.session != session->id ||
            (only_unreachable &&
                !is_unreachable(rib_find_import(bridge->rib, session->id, call->out.route_id)))) {
            continue;
        }
        const struct link_message *queued = link_calls_find_queued(session, call->ticket.number);
        /* Only a call of which nothing has left is held; for others, waiting would throw away what a resume keeps. */
        bool has_left =
            try_again(bridge, call, queued != NULL ? ATTEMPT_UNSENT : ATTEMPT_MAY_HAVE_RUN,
                queued != NULL && !queued->started ? HOP_EXPECTED : HOP_FAILING, &unused);
        if (!has_left && only_unreachable) {
            reachability_note_waiting_call(bridge, session);
            if (queued == NULL) {
                recall(bridge, session, call);
            }
        }
    }
}

void
retry_link_interrupted(struct bridge *bridge, struct session *session)
{
    leave_link(bridge, session, false);
}

void
retry_routes_unreachable(struct bridge *bridge, struct session *session)
{
    leave_link(bridge, session, true);
}

static void
lose_attempt(struct bridge *bridge, struct call *call, bool unsent)
{
    struct call_error error = bridge_call_error(bridge, CALL_LINK_DOWN,
        unsent ? "the link went down before the call was sent"
               : "the link went down before the answer came; the call may have been executed");
    error.not_run = unsent;
    retry_or_fail(bridge, call, error);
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
        if (call->origin == CALL_FROM_LINK && call->in.session == session->id) {
            inbound_caller_lost(bridge, call);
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
    switch (call->state) {
    case CALL_AT_NODE:
        return "the partner's node did not answer in time";
    case CALL_AT_SIBLING:
        return "the sibling bridge that took the call did not answer; it may have been executed";
    case CALL_HELD:
        return call->may_have_run ? "no route returned in time; the call may have been executed"
               : call->origin == CALL_FROM_LINK && call->out.session == SESSION_NONE
                   ? "the node that serves it was not connected to the partner's bridge in time"
                   : "no route returned in time; the call did not run";
    case CALL_AT_LINK:
    case CALL_IDLE:
    case CALL_JOINED:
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
    } else if (call->in.rule_timeout_ns > 0) {
        error = bridge_timeout_error(bridge, call->in.limit, call->in.rule_timeout_ns);
    }
    if (call->state == CALL_AT_NODE ||
        (call->state == CALL_AT_LINK &&
            !link_calls_is_unsent(
                bridge_session(bridge, call->out.session), call->ticket.number))) {
        providers_note_error(bridge, call, CALL_DEADLINE_EXCEEDED);
    }
    finish_with_error(bridge, call, &error);
}

/* Nodes and siblings. */

/* The node or sibling has refused the call without running it. */
static void
take_refusal(struct bridge *bridge, struct call *call, struct span body)
{
    struct call_error error = bridge_overload_error(bridge);
    bool overloaded = fabric_error_is_overload(body, &bridge->tape);
    if (call->state == CALL_AT_SIBLING && !overloaded) {
        call->out.sibling_expects |= call_error_expects_way(body, &bridge->tape);
        outbound_leave(bridge, call, false);
        dispatch_call(bridge, call);
        return;
    }
    if (span_is(body, MEMBER_ERROR_POOL_FULL)) {
        error.text = SPAN("all connections to the partner's server are busy; the call did not run");
    } else if (!overloaded) {
        error.code = CALL_NOT_FOUND;
        error.text = SPAN("the partner's node does not serve it now; the call did not run");
    }
    outbound_leave(bridge, call, false);
    if (!try_again(
            bridge, call, ATTEMPT_NOT_RUN, overloaded ? HOP_FAILING : HOP_EXPECTED, &error) &&
        !outbound_return(bridge, call, SESSION_NONE)) {
        finish_with_error(bridge, call, &error);
    }
}

void
retry_take_answer(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body)
{
    struct call *call = call_table_find(&bridge->calls, ticket);
    const struct link_reply result = {
        .status = outcome == MEMBER_ANSWERED ? LINK_REPLY_OK : LINK_REPLY_FAILED,
        .body = body,
    };
    work_scheduler_note_call(&bridge->scheduler);
    switch (outcome) {
    case MEMBER_ANSWERED:
    case MEMBER_FAILED:
        if (outcome == MEMBER_FAILED && member_error_did_not_run(bridge->member, body)) {
            take_refusal(bridge, call, body);
        } else {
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
                      "the connection to the partner's node broke before it answered");
        retry_or_fail(bridge, call, error);
        break;
    }
}

void
retry_take_extension(void *owner, uint64_t ticket, struct instant deadline)
{
    struct bridge *bridge = owner;
    struct call *call = call_table_find(&bridge->calls, ticket);
    if (call != NULL && call->state == CALL_AT_SIBLING &&
        member_extend(bridge->member, call->in.back, deadline)) {
        call->deadline = deadline;
    }
}
