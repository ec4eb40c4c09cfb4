/* SPDX-License-Identifier: Apache-2.0 */
/* decision.c - see decision.h. */
#include "bridge/calls/decision.h"

#include "bridge/calls/attempts.h"
#include "bridge/calls/path_limits.h"
#include "bridge/calls/store_queries.h"

/* The pause after a recall doubles, so a call that the other hop keeps refusing does not bounce. */
#define RECALL_PAUSE_NS SEC_NS

/* The inputs of one decision. */
struct situation {
    const struct bridge *bridge;
    const struct call *call;
    const struct call_event *event;
    struct arena *scratch;
};

static bool
has_present_attempt(const struct call_event *event)
{
    return event->kind == CALL_EVENT_INTERRUPTED || event->kind == CALL_EVENT_UNREACHABLE;
}

/* Whether a new attempt would follow one that may have run just now. */
static bool
is_repeat(const struct call_event *event)
{
    return event->kind != CALL_EVENT_READY && attempt_may_have_run(event->outcome);
}

/* Errors. */

/* Why a call that is READY has no hop. */
static struct call_error
explain_closed(const struct bridge *bridge, const struct call *call, const struct hop *hop)
{
    const struct link_session *session =
        hop->session == SESSION_NONE ? NULL : &bridge_session(bridge, hop->session)->protocol;
    enum call_code code = CALL_LINK_DOWN;
    const char *text = DECISION_TEXT_LINK_DOWN;
    if (hop->kind == CALL_AT_NODE) {
        code = CALL_REMOTE_FAILED;
        text = "the node that serves it is not connected to the partner's bridge, or is drained";
    } else if (call->origin == CALL_FROM_LINK && hop->import == NULL) {
        code = CALL_NOT_FOUND;
        text = hop->exported == NULL ? "the function was withdrawn"
               : path_limits_exclude_export(bridge, &call->request->message, hop->exported)
                   ? "its route has changed, and the caller's blocks and policy have not accepted "
                     "the new one"
                   : "no node serves it right now";
    } else if (bridge->stopping) {
        code = CALL_DRAINING;
        text = "this bridge is shutting down";
    } else if (hop->import == NULL &&
               (call->state != CALL_HELD || session == NULL || session->state == LINK_UP)) {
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
    error.expects_way = hop_gives_back_route(hop, HOP_EXPECTED);
    return error;
}

/* A call is given back although this bridge still has a route. Adjust the error so that the caller can come back for that route. */
static void
mark_temporary(const struct situation *at, struct decision *decision)
{
    const struct call *call = at->call;
    if (call->origin == CALL_FROM_CLUSTER) {
        /* A sibling asks again each second. That must not repeat the call to a working route that refuses it. */
        const struct session *tried = bridge_session(at->bridge, call->out.session);
        bool still_works =
            session_carries(tried) && call->out.generation == session_generation(tried);
        decision->error.expects_way =
            hop_gives_back_route(&decision->hop, HOP_EXPECTED) && !still_works;
    } else if (at->event->outcome != ATTEMPT_DECLINED) {
        decision->error = bridge_call_error(at->bridge, CALL_LINK_DOWN, DECISION_TEXT_LINK_DOWN);
        decision->error.not_run = true;
    }
}

/* A new attempt. */

static bool
may_leave(const struct situation *at)
{
    const struct call *call = at->call;
    if (at->event->kind == CALL_EVENT_READY) {
        return true;
    }
    if (call_caller(call)->is_gone) {
        return false;
    }
    if (!has_present_attempt(at->event)) {
        return attempts_allow_another(call, NULL);
    }
    const struct attempt present = attempts_describe(at->bridge, call, at->event->outcome);
    return attempts_allow_another(call, &present);
}

/* The worst hop that is better than what the call has. */
static enum hop_rank
find_worst_rank(const struct call_event *event)
{
    switch (event->kind) {
    case CALL_EVENT_READY:
        break;
    case CALL_EVENT_ENDED:
        /* An overloaded function refuses early, so its calls take another hop only if that works now. */
        return event->error->code == CALL_OVERLOADED ? HOP_FAILING : HOP_UNREACHABLE;
    case CALL_EVENT_INTERRUPTED:
    case CALL_EVENT_UNREACHABLE:
        /* Only a call of which nothing has left is held. For others, waiting would throw away what a resume keeps. */
        return event->outcome == ATTEMPT_QUEUED ? HOP_EXPECTED : HOP_FAILING;
    }
    return HOP_UNREACHABLE;
}

static bool
is_better(const struct situation *at, const struct hop *hop)
{
    enum hop_rank worst = find_worst_rank(at->event);
    if (hop->step == HOP_STEP_HOLD) {
        return worst >= HOP_EXPECTED;
    }
    bool is_same = has_present_attempt(at->event) && hop->kind == CALL_AT_LINK &&
                   hop->session == at->call->out.session;
    return hop->step != HOP_STEP_GIVE_BACK && hop->step != HOP_STEP_REFUSE && hop->rank <= worst &&
           !is_same;
}

static bool
is_over_budget(const struct situation *at)
{
    const struct call *call = at->call;
    return is_repeat(at->event) && call->out.hop == CALL_AT_LINK &&
           !retry_budget_allows(&bridge_session(at->bridge, call->out.session)->link->retry_budget);
}

/* A held call is looked at again when it may ask its siblings, and when a refusal of a session lapses. */
static struct instant
find_end_of_hold(const struct situation *at, struct instant until)
{
    const struct call *call = at->call;
    const struct instant now = at->bridge->now.mono;
    const struct instant round_at = next_hop_next_round(at->bridge, call);
    until = instant_reached(round_at, now) ? until : instant_earlier(until, round_at);
    for (uint32_t i = 0; i < attempts_count(call); i++) {
        const struct instant lapses_at = attempt_lapses_at(&call->copy->attempts[i]);
        until = instant_reached(lapses_at, now) ? until : instant_earlier(until, lapses_at);
    }
    return until;
}

/* false: the call does not take decision->hop. */
static bool
take_best_hop(const struct situation *at, struct decision *decision)
{
    const struct hop *hop = &decision->hop;
    if (!is_better(at, hop)) {
        if (at->event->kind == CALL_EVENT_READY && decision->error.code == 0) {
            decision->error = explain_closed(at->bridge, at->call, hop);
        } else if (at->event->kind == CALL_EVENT_ENDED && !attempts_may_have_run(at->call) &&
                   hop_gives_back_route(hop, find_worst_rank(at->event))) {
            mark_temporary(at, decision);
        }
        return false;
    }
    if (is_over_budget(at)) {
        decision->error = bridge_call_error(at->bridge, CALL_BREAKER_OPEN,
            "a link went down and the retry budget is spent; the call may have been executed");
        return false;
    }
    decision->step = hop->step;
    decision->action = hop->step == HOP_STEP_HOLD ? DECISION_HOLD : DECISION_SEND;
    if (decision->action == DECISION_HOLD) {
        decision->hop.until = find_end_of_hold(at, hop->until);
    }
    return true;
}

/* Step 10. A recall must not cost the call its place at the hub. The call is not held for a hub whose link is interrupted. */
static bool
take_recalled_hub(const struct situation *at, struct decision *decision)
{
    uint32_t count = 0;
    const struct attempt *recalled = attempts_find_recalled(at->call, &count);
    if (recalled == NULL || has_present_attempt(at->event) || is_repeat(at->event) ||
        decision->hop.step == HOP_STEP_GIVE_BACK) {
        return false;
    }
    const struct hop hop = next_hop_over_session(at->bridge, at->call, recalled->session);
    if (hop.step == HOP_STEP_HOLD || hop.step == HOP_STEP_REFUSE) {
        return false;
    }
    const enum round_robin_use round_robin = decision->hop.round_robin;
    decision->step = HOP_STEP_RECALLED_HUB;
    decision->action = DECISION_SEND;
    decision->hop = hop;
    decision->hop.round_robin = round_robin; /* of the search for the best hop */
    return true;
}

/* Step 11. */

/* A hub may hold the call. It is asked for the call if another hop works now, and if an attempt remains for returning to it. */
static bool
is_worth_recalling(const struct situation *at)
{
    const struct call *call = at->call;
    uint32_t count = 0;
    const struct attempt *last = attempts_find_recalled(call, &count);
    return at->event->kind == CALL_EVENT_UNREACHABLE && at->event->outcome == ATTEMPT_OPEN &&
           !call->out.has_other_way && call->copy != NULL && !call_caller(call)->is_gone &&
           attempts_count(call) + 1 < CALL_LINKS_MAX &&
           (last == NULL || instant_between(last->left_at, at->bridge->now.mono) >=
                                RECALL_PAUSE_NS << (count - 1)) &&
           next_hop_avoids_hub(at->bridge, call, at->scratch);
}

/* Other calls may have taken the place that the attempt had in its import rule. */
static bool
may_resume(const struct situation *at)
{
    const struct rib_import *import = NULL;
    if (attempts_find_open(at->bridge, at->call, SESSION_NONE, &import) == NULL) {
        return false;
    }
    const struct call_limit *limit = attempt_limit(at->bridge, import);
    return limit == at->call->out.limit || !call_limit_is_full(limit);
}

static bool
take_open_attempt(const struct situation *at, struct decision *decision)
{
    if (has_present_attempt(at->event)) {
        decision->action = is_worth_recalling(at) ? DECISION_RECALL : DECISION_KEEP;
    } else if (may_resume(at)) {
        decision->action = DECISION_RESUME;
    } else {
        return false;
    }
    decision->step = HOP_STEP_OPEN_ATTEMPT;
    return true;
}

/* The order of the steps. */

/*
 * A refusal by a limit is final, so that a sibling is no way around a policy. Only after a node or sibling that could not take the
 * call is the next best hop sought; the round of the call ends that search.
 */
static bool
seeks_hop(const struct decision_refusal *refusal)
{
    return refusal == NULL ||
           (refusal->decision->action == DECISION_SEND && refusal->decision->hop.node != NULL);
}

/* A call whose attempt has ended reports that end. One that had none reports what has refused it, unless that was a sibling. */
static void
follow_refusal(
    const struct call_event *event, const struct decision_refusal *refusal, struct decision *next)
{
    const struct decision *refused = refusal->decision;
    *next = *refused;
    next->stored = (struct stored_hops){ .import = NULL };
    next->hop.round_robin = ROUND_ROBIN_UNUSED;
    if (event->kind == CALL_EVENT_READY && refused->step < HOP_STEP_RECALLED_HUB &&
        !(seeks_hop(refusal) && refused->hop.kind == CALL_AT_SIBLING)) {
        next->error = refusal->error;
    }
}

static bool
take_new_attempt(
    const struct situation *at, const struct decision_refusal *refusal, struct decision *decision)
{
    const struct call *call = at->call;
    if (seeks_hop(refusal)) {
        bool leaves_run = has_present_attempt(at->event) && is_repeat(at->event);
        next_hop_choose(at->bridge, call, leaves_run, at->scratch, &decision->hop);
    }
    /* A block may have begun since the call arrived. */
    if (path_limits_block_caller(at->bridge, &call->request->message)) {
        if (at->event->kind == CALL_EVENT_READY) {
            decision->error =
                bridge_call_error(at->bridge, CALL_POLICY_REJECTED, PATH_LIMITS_TEXT_BLOCKED);
        }
        return false;
    }
    return (seeks_hop(refusal) && take_best_hop(at, decision)) || take_recalled_hub(at, decision);
}

/* The steps without a stored answer. */
static inline void
choose_way(const struct bridge *bridge, const struct call *call, const struct call_event *event,
    const struct decision_refusal *refusal, struct arena *scratch, struct decision *decision)
{
    const struct situation at = { bridge, call, event, scratch };
    *decision = (struct decision){ .hop = { .step = HOP_STEP_REFUSE, .session = SESSION_NONE } };
    if (refusal != NULL) {
        follow_refusal(event, refusal, decision);
    } else if (event->error != NULL) {
        decision->error = *event->error;
    }
    const enum hop_step refused = decision->step;
    if ((refused < HOP_STEP_RECALLED_HUB && may_leave(&at) &&
            take_new_attempt(&at, refusal, decision)) ||
        (refused < HOP_STEP_OPEN_ATTEMPT && take_open_attempt(&at, decision))) {
        return;
    }
    bool gives_back = decision->hop.step == HOP_STEP_GIVE_BACK;
    decision->step = gives_back ? HOP_STEP_GIVE_BACK : HOP_STEP_REFUSE;
    decision->action = gives_back ? DECISION_GIVE_BACK : DECISION_FAIL;
}

/* A hub or the partner may report an outage in a reply before it announces it. */
static bool
reports_outage(const struct call_event *event)
{
    return event->kind == CALL_EVENT_ENDED &&
           (event->error->code == CALL_LINK_DOWN || event->error->code == CALL_DRAINING ||
               event->error->code == CALL_REMOTE_FAILED);
}

/* Whether the unmarked offer of a sibling shows that its route works. Just after the loss of our link, it may have yet to notice its own. */
static bool
trusts_sibling(const struct bridge *bridge, const struct rib_import *import)
{
    return bridge->stopping || call_route_is_unreachable(import) ||
           reachability_allows_withdrawal(bridge, bridge_session(bridge, import->session));
}

/* Whether the call has come as far as step 6, and an outage is the cause. */
static bool
is_in_outage(const struct situation *at, const struct decision *decision)
{
    const struct rib_import *import = decision->stored.import;
    /* A sibling would reach the same lost provider. A new bridge of the partner may still announce it as working. */
    bool is_for_sibling =
        decision->step == HOP_STEP_SIBLING || decision->step == HOP_STEP_GIVE_BACK;
    if ((is_for_sibling && at->event->kind == CALL_EVENT_ENDED &&
            at->event->error->code == CALL_REMOTE_FAILED) ||
        (decision->step == HOP_STEP_BROKEN_ROUTE && call_route_is_unreachable(import))) {
        return true;
    }
    if (decision->step == HOP_STEP_SIBLING ? trusts_sibling(at->bridge, import)
                                           : decision->step < HOP_STEP_STALE_ANSWER) {
        return false;
    }
    return reports_outage(at->event) || !stored_hops_reach_origin(at->bridge, import);
}

/* Steps 1, 6 and 7. They need the import that the other steps have found, since policy and blocks apply to it. */
static void
choose_stored(const struct situation *at, struct decision *decision)
{
    const struct bridge *bridge = at->bridge;
    const struct call *call = at->call;
    struct stored_hops *stored = &decision->stored;
    *stored =
        (struct stored_hops){ .import = stored_hops_find_import(bridge, call, &decision->hop) };
    /*
     * A bridge that has started during the outage has no import, and only its siblings know the function. A held call stays held,
     * since only that state shows which link it waits for.
     */
    bool is_outage = stored->import != NULL
                         ? call->is_store_query || is_in_outage(at, decision)
                         : decision->hop.import == NULL && decision->hop.wants_sibling &&
                               call->state != CALL_HELD;
    if (stored->import != NULL && stored_hops_find_answer(bridge, call, is_outage, stored)) {
        decision->step = stored->is_fresh ? HOP_STEP_FRESH_ANSWER : HOP_STEP_STALE_ANSWER;
        decision->action = DECISION_ANSWER;
        return;
    }
    if (call->is_store_query) {
        decision->step = HOP_STEP_GIVE_BACK;
        decision->action = DECISION_GIVE_BACK;
        decision->error = bridge_call_error(bridge, CALL_NOT_FOUND, "no answer is stored");
        decision->error.not_run = true;
        return;
    }
    bool is_blocked = stored->import != NULL &&
                      session_is_blocked(bridge_session(bridge, stored->import->session));
    if (is_outage && !is_blocked && decision->step > HOP_STEP_SIBLING_STORE &&
        store_queries_remain(bridge, call, stored->import)) {
        decision->step = HOP_STEP_SIBLING_STORE;
        decision->action = DECISION_ASK;
    }
    bool waits = decision->action == DECISION_HOLD || decision->action == DECISION_ASK;
    stored->may_share =
        stored->import != NULL && call->shared == NULL && call->state == CALL_IDLE &&
        call->out.hop == CALL_IDLE &&
        (decision->action == DECISION_ASK ||
            (decision->hop.kind == CALL_AT_LINK && (waits || decision->action == DECISION_SEND)));
    if (stored->may_share && call->copy == NULL &&
        stored_hops_find_call(bridge, call, waits, stored)) {
        decision->action = DECISION_JOIN;
    }
}

void
decision_make(const struct bridge *bridge, const struct call *call, const struct call_event *event,
    const struct decision_refusal *refusal, struct arena *scratch, struct decision *decision)
{
    choose_way(bridge, call, event, refusal, scratch, decision);
    if (stored_hops_may_apply(call, &decision->hop)) {
        choose_stored(&(struct situation){ bridge, call, event, scratch }, decision);
    }
}
