/* SPDX-License-Identifier: Apache-2.0 */
/* cached_calls.c - see cached_calls.h. */
#include "bridge/calls/cached_calls.h"

#include "base/minmax.h"
#include "bridge/calls/attempts.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/outbound.h"
#include "bridge/calls/path_limits.h"

/* A search among the imports of one function. Several links may bring it, and each has a scope of its own. */
struct lookup {
    struct bridge *bridge;
    const struct call *call;
    const struct decision *decision;
    const struct rib_import *chosen;
    bool allows_stale;
    bool may_join;
    uint64_t variant; /* these two are set by prepare_sharing() */
    uint64_t time_ns;
    /* The results: */
    const struct stored_answer *answer;
    const struct rib_import *source; /* of the answer */
    bool is_fresh;
    struct shared_call *running;
};

static bool
has_same_origin(const struct rib_import *a, const struct rib_import *b)
{
    return span_equal(kept_attributes(&a->in)->origin, kept_attributes(&b->in)->origin);
}

/* Whether this import brings the same function as the chosen one, and the call could take it. NULL is allowed. */
static bool
is_equivalent(const struct lookup *lookup, const struct rib_import *import)
{
    return cache_covers(lookup->bridge, import) && import->offer == lookup->chosen->offer &&
           has_same_origin(import, lookup->chosen) &&
           path_limits_allow_import(lookup->bridge, &lookup->call->request->message, import);
}

/* Stored answers. */

static bool
reaches_origin(void *owner, const struct rib_import *import)
{
    const struct lookup *lookup = owner;
    return has_same_origin(import, lookup->chosen) && cache_reaches(lookup->bridge, import);
}

static bool
is_partner_away(struct lookup *lookup, const struct call_event *event)
{
    const struct decision *decision = lookup->decision;
    if ((decision->action == DECISION_SEND && decision->step <= HOP_STEP_DEGRADED) ||
        decision->action == DECISION_GIVE_BACK) {
        return false;
    }
    /* A hub may report its outage in a reply before it announces it. */
    bool has_lost_link =
        event->kind == CALL_EVENT_ENDED &&
        (event->error->code == CALL_LINK_DOWN || event->error->code == CALL_DRAINING);
    return has_lost_link || !rib_has_route(lookup->chosen->offer, reaches_origin, lookup);
}

/* Keep the newest answer that may be served. */
static void
consider_answer(
    struct lookup *lookup, const struct cache_scope *scope, const struct stored_answer *answer)
{
    const struct bridge *bridge = lookup->bridge;
    const struct rib_import *source =
        rib_find_import(bridge->rib, answer->session, scope->route_id);
    if (!is_equivalent(lookup, source) ||
        (lookup->answer != NULL && lookup->answer->asked_at.ns > answer->asked_at.ns)) {
        return;
    }
    const struct cache_terms *terms = cache_terms_of(source);
    uint64_t age_ms = instant_between(answer->asked_at, bridge->now.mono) / MS_NS;
    bool is_fresh = age_ms < terms->for_ms && answer->asked_at.ns >= scope->fresh_since.ns &&
                    cache_reaches(bridge, source);
    if (is_fresh || (lookup->allows_stale && age_ms < max_u64(terms->for_ms, terms->stale_ms))) {
        lookup->answer = answer;
        lookup->source = source;
        lookup->is_fresh = is_fresh;
    }
}

/* false: no memory. */
static bool
answer_from_store(struct bridge *bridge, struct call *call, const struct lookup *lookup)
{
    const struct stored_answer *answer = lookup->answer;
    uint64_t age_ns = instant_between(answer->asked_at, bridge->now.mono);
    /* The actions of this step point to the body, and the answer may be freed before they are performed. */
    const struct link_reply reply = { .body = arena_copy(&bridge->arena, answer_body(answer)) };
    if (reply.body.size == 0) {
        return false;
    }
    bool is_hit = lookup->is_fresh || age_ns / MS_NS < cache_terms_of(lookup->source)->for_ms;
    if (!is_hit) {
        cache_note_stale_answer(bridge, lookup->source, age_ns);
    }
    outbound_leave(bridge, call, true);
    call->cached = (struct cache_note){
        .use = is_hit ? CACHE_HIT : CACHE_STALE,
        .age_ms = (uint32_t)(age_ns / MS_NS),
        .saved_us = is_hit ? answer->took_us : 0,
    };
    call->out.hop = CALL_IDLE;
    call->out.session = lookup->source->session;
    call->out.route_id = lookup->source->route_id;
    finish_with_result(bridge, call, &reply);
    return true;
}

/* Shared calls. */

/*
 * A hash of what decides where a call may go after its first route. A sibling's call never shares with one of our own, which may
 * be handed to that sibling: each would wait for the other.
 */
static uint64_t
variant_of(const struct bridge *bridge, const struct call *call)
{
    const struct hash_key *secret = &bridge->hash_key;
    const struct call_request *request = call->request;
    uint64_t hash = (uint64_t)call->from_sibling << 1 | call->idempotent;
    hash = hash_fold(secret, hash, request->message.target);
    hash = hash_fold(secret, hash, request->function_id);
    hash = hash_fold(secret, hash, request->version_constraint);
    return text_list_fold(secret, hash, &request->resources);
}

/* Most calls are hits, and need none of this. */
static void
prepare_sharing(struct lookup *lookup)
{
    const struct call *call = lookup->call;
    if (lookup->time_ns == 0) {
        lookup->variant = variant_of(lookup->bridge, call);
        lookup->time_ns = max_u64(instant_between(call->started_at, call->first.deadline),
            outbound_rule_time(lookup->bridge, lookup->chosen));
    }
}

/* A caller joins only a call that is as well off as its own would be, and that has at least half of its time left. */
static bool
may_join(const struct lookup *lookup, const struct shared_call *shared)
{
    const struct bridge *bridge = lookup->bridge;
    const struct call *running = shared->call;
    const struct rib_import *import =
        running->out.session == SESSION_NONE
            ? NULL
            : rib_find_import(bridge->rib, running->out.session, running->out.route_id);
    if (lookup->time_ns > shared->time_ns ||
        running->started_at.ns < shared->scope->fresh_since.ns ||
        instant_between(running->started_at, bridge->now.mono) >
            instant_between(bridge->now.mono, running->deadline) ||
        !is_equivalent(lookup, import) || cache_find_scope(bridge, import) != shared->scope) {
        return false;
    }
    return running->state == CALL_HELD
               ? lookup->decision->action == DECISION_HOLD && !attempts_may_have_run(running)
               : running->state == CALL_AT_LINK && cache_reaches(bridge, import) &&
                     !link_calls_is_silent(bridge, bridge_session(bridge, import->session));
}

/* Give the first caller of a new call the longer time of its rule, as outbound.c does for a call that is not shared. */
static void
extend_caller(struct bridge *bridge, struct caller *caller, uint64_t rule_time_ns)
{
    const struct instant longer = instant_after(caller->started_at, rule_time_ns);
    if (rule_time_ns > bridge->config.call_timeout_ns && longer.ns > caller->deadline.ns &&
        member_extend(bridge->member, caller->back, longer)) {
        caller->deadline = longer;
    }
}

/* The call gets at least the usual time, so that a first caller with a short deadline does not end it for later ones. */
static void
begin_sharing(struct bridge *bridge, struct call *call, const struct lookup *lookup)
{
    const struct rib_import *import = lookup->chosen;
    struct cache_scope *scope = cache_ensure_scope(bridge, import);
    if (scope == NULL || !call_table_charge(&bridge->calls, call, import->session) ||
        !call_table_copy(&bridge->calls, call)) {
        return;
    }
    const struct link_call *message = &call->request->message;
    const struct shared_call like = {
        .call = call,
        .scope = scope,
        .key = answer_key_make(&bridge->hash_key, scope->number, message->args, message->kwargs),
        .variant = lookup->variant,
        .time_ns = lookup->time_ns,
        .session = import->session,
    };
    if (call_table_set_caller_timer(&bridge->calls, &call->first)) {
        call->shared = cache_share_call(bridge, &like);
    }
    if (call->shared != NULL) {
        call->cached.use = CACHE_MISS;
        call->deadline = instant_after(call->started_at, like.time_ns);
    }
}

/* A held call has told nobody its deadline yet, so it can wait as long as its latest caller. false: no memory. */
static bool
join(struct bridge *bridge, struct call *call, struct call *running)
{
    const struct instant deadline = call->first.deadline;
    if (!call_table_join(&bridge->calls, call, running)) {
        return false;
    }
    if (running->state == CALL_HELD && running->out.rule_timeout_ns == 0) {
        running->deadline.ns = max_u64(running->deadline.ns, deadline.ns);
    }
    return true;
}

/* The order of the steps. */

/* true: the search is over. */
static bool
search_import(void *owner, const struct rib_import *import)
{
    struct lookup *lookup = owner;
    const struct bridge *bridge = lookup->bridge;
    const struct link_call *message = &lookup->call->request->message;
    struct cache_scope *scope =
        is_equivalent(lookup, import) ? cache_find_scope(bridge, import) : NULL;
    if (scope == NULL) {
        return false;
    }
    const struct answer_key key =
        answer_key_make(&bridge->hash_key, scope->number, message->args, message->kwargs);
    const struct stored_answer *answer = answer_store_find(&scope->rule->store, &key);
    if (answer != NULL) {
        consider_answer(lookup, scope, answer);
    }
    if (!lookup->is_fresh && lookup->may_join && lookup->running == NULL) {
        prepare_sharing(lookup);
        struct shared_call *shared = cache_find_call(bridge, &key, lookup->variant);
        lookup->running = shared != NULL && may_join(lookup, shared) ? shared : NULL;
    }
    return lookup->is_fresh;
}

static bool
search_other_link(void *owner, const struct rib_import *import)
{
    const struct lookup *lookup = owner;
    return rib_import_link(import) != rib_import_link(lookup->chosen) &&
           search_import(owner, import);
}

/* A call that may not leave its attempt has no hop in its decision. */
static const struct rib_import *
find_import(const struct bridge *bridge, const struct call *call, const struct decision *decision)
{
    if (decision->hop.import != NULL || call->shared == NULL) {
        return decision->hop.import;
    }
    const struct cache_scope *scope = call->shared->scope;
    return cache_scope_has_ended(scope)
               ? NULL
               : rib_find_import(bridge->rib, call->shared->session, scope->route_id);
}

bool
cached_calls_serve(struct bridge *bridge, struct call *call, const struct call_event *event,
    const struct decision *decision)
{
    struct lookup lookup = { bridge, call, decision,
        .chosen = find_import(bridge, call, decision) };
    if (call->request == NULL || !cache_covers(bridge, lookup.chosen)) {
        return false;
    }
    lookup.allows_stale = is_partner_away(&lookup, event);
    lookup.may_join = call->state == CALL_IDLE && call->out.hop == CALL_IDLE &&
                      decision->hop.kind == CALL_AT_LINK &&
                      (decision->action == DECISION_SEND || decision->action == DECISION_HOLD);
    if (!search_import(&lookup, lookup.chosen) && rib_has_choice(lookup.chosen->offer)) {
        (void)rib_has_route(lookup.chosen->offer, search_other_link, &lookup);
    }
    if (lookup.answer != NULL && answer_from_store(bridge, call, &lookup)) {
        return true;
    }
    if (!lookup.may_join) {
        return false;
    }
    prepare_sharing(&lookup);
    extend_caller(bridge, &call->first, outbound_rule_time(bridge, lookup.chosen));
    if (lookup.running != NULL && join(bridge, call, lookup.running->call)) {
        return true;
    }
    begin_sharing(bridge, call, &lookup);
    return false;
}
