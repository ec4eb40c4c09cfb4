/* SPDX-License-Identifier: Apache-2.0 */
/* stored_hops.c - see stored_hops.h. */
#include "bridge/calls/stored_hops.h"

#include "base/minmax.h"
#include "bridge/calls/attempts.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/outbound.h"
#include "bridge/calls/path_limits.h"

/* A search among the imports of one function. */
struct lookup {
    const struct bridge *bridge;
    const struct call *call;
    const struct rib_import *chosen;
    const struct shared_call *like; /* NULL: the search is for an answer */
    bool allows_stale;
    bool waits;
    struct stored_hops *found;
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

static bool
reaches_origin(void *owner, const struct rib_import *import)
{
    const struct lookup *lookup = owner;
    return has_same_origin(import, lookup->chosen) && cache_reaches(lookup->bridge, import);
}

bool
stored_hops_reach_origin(const struct bridge *bridge, const struct rib_import *import)
{
    return rib_has_route(
        import->offer, reaches_origin, &(struct lookup){ .bridge = bridge, .chosen = import });
}

const struct rib_import *
stored_hops_find_import(const struct bridge *bridge, const struct call *call, const struct hop *hop)
{
    const struct rib_import *import = hop->import;
    if (import == NULL && call->shared != NULL && !cache_scope_has_ended(call->shared->scope)) {
        import = rib_find_import(bridge->rib, call->shared->session, call->shared->scope->route_id);
    }
    return call->request != NULL && cache_covers(bridge, import) ? import : NULL;
}

/* Keep the newest answer that may be served. */
static void
consider_answer(
    struct lookup *lookup, struct cache_scope *scope, const struct stored_answer *answer)
{
    const struct bridge *bridge = lookup->bridge;
    const struct rib_import *source =
        rib_find_import(bridge->rib, answer->session, scope->route_id);
    if (!is_equivalent(lookup, source) ||
        (lookup->found->answer != NULL &&
            lookup->found->answer->asked_at.ns > answer->asked_at.ns)) {
        return;
    }
    const struct cache_terms *terms = cache_terms_of(source);
    uint64_t age_ms = instant_between(answer->asked_at, bridge->now.mono) / MS_NS;
    bool is_fresh = age_ms < terms->for_ms && answer->asked_at.ns >= scope->fresh_since.ns &&
                    cache_reaches(bridge, source);
    if (is_fresh || (lookup->allows_stale && age_ms < max_u64(terms->for_ms, terms->stale_ms))) {
        lookup->found->answer = answer;
        lookup->found->import = source;
        lookup->found->scope = scope;
        lookup->found->is_fresh = is_fresh;
    }
}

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

struct shared_call
stored_hops_describe_call(
    const struct bridge *bridge, const struct call *call, const struct rib_import *import)
{
    return (struct shared_call){
        .variant = variant_of(bridge, call),
        .time_ns = max_u64(instant_between(call->started_at, call->first.deadline),
            outbound_rule_time(bridge, import)),
    };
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
    if (lookup->like->time_ns > shared->time_ns ||
        running->started_at.ns < shared->scope->fresh_since.ns ||
        instant_between(running->started_at, bridge->now.mono) >
            instant_between(bridge->now.mono, running->deadline) ||
        !is_equivalent(lookup, import) || cache_find_scope(bridge, import) != shared->scope) {
        return false;
    }
    return running->state == CALL_HELD || running->state == CALL_ASKING
               ? lookup->waits && !attempts_may_have_run(running)
               : running->state == CALL_AT_LINK && cache_reaches(bridge, import) &&
                     !link_calls_is_silent(bridge, bridge_session(bridge, import->session));
}

/* true: the search is over. */
static bool
search_import(struct lookup *lookup, const struct rib_import *import)
{
    const struct bridge *bridge = lookup->bridge;
    const struct link_call *message = &lookup->call->request->message;
    struct cache_scope *scope =
        is_equivalent(lookup, import) ? cache_find_scope(bridge, import) : NULL;
    if (scope == NULL) {
        return false;
    }
    const struct answer_key key =
        answer_key_make(&bridge->hash_key, scope->number, message->args, message->kwargs);
    if (lookup->like != NULL) {
        const struct shared_call *shared = cache_find_call(bridge, &key, lookup->like->variant);
        lookup->found->running = shared != NULL && may_join(lookup, shared) ? shared->call : NULL;
        return lookup->found->running != NULL;
    }
    const struct stored_answer *answer = answer_store_find(&scope->rule->store, &key);
    if (answer != NULL) {
        consider_answer(lookup, scope, answer);
    }
    return lookup->found->is_fresh;
}

/* The parts of a route keep their answers apart, but in an outage each stands in for the others. */
static bool
search_other_import(void *owner, const struct rib_import *import)
{
    const struct lookup *lookup = owner;
    bool is_other_part = lookup->allows_stale &&
                         import->announced_id == lookup->chosen->announced_id &&
                         import->route_id != lookup->chosen->route_id;
    return (is_other_part || rib_import_link(import) != rib_import_link(lookup->chosen)) &&
           search_import(owner, import);
}

static void
search(struct lookup *lookup)
{
    if (!search_import(lookup, lookup->chosen) && rib_has_choice(lookup->chosen->offer)) {
        (void)rib_has_route(lookup->chosen->offer, search_other_import, lookup);
    }
}

bool
stored_hops_find_answer(const struct bridge *bridge, const struct call *call, bool allows_stale,
    struct stored_hops *stored)
{
    search(&(struct lookup){
        bridge, call, stored->import, .allows_stale = allows_stale, .found = stored });
    return stored->answer != NULL;
}

bool
stored_hops_find_call(
    const struct bridge *bridge, const struct call *call, bool waits, struct stored_hops *stored)
{
    const struct shared_call like = stored_hops_describe_call(bridge, call, stored->import);
    search(
        &(struct lookup){ bridge, call, stored->import, &like, .waits = waits, .found = stored });
    return stored->running != NULL;
}
