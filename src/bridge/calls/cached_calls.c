/* SPDX-License-Identifier: Apache-2.0 */
/* cached_calls.c - see cached_calls.h. */
#include "bridge/calls/cached_calls.h"

#include "base/minmax.h"
#include "bridge/calls/finish.h"
#include "bridge/calls/outbound.h"

void
cached_calls_answer(struct bridge *bridge, struct call *call, const struct stored_hops *stored)
{
    const struct stored_answer *answer = stored->answer;
    uint64_t age_ns = instant_between(answer->asked_at, bridge->now.mono);
    bool is_hit = age_ns / MS_NS < cache_terms_of(stored->import)->for_ms;
    if (!is_hit) {
        cache_note_stale_answer(bridge, stored->import, age_ns);
    }
    cache_count_hit(stored->scope);
    outbound_leave(bridge, call, true);
    call->cached = (struct cache_note){
        .use = is_hit ? CACHE_HIT : CACHE_STALE,
        .age_ms = (uint32_t)(age_ns / MS_NS),
        .saved_us = is_hit ? answer->took_us : 0,
    };
    call->out.hop = CALL_IDLE;
    call->out.session = stored->import->session;
    call->out.route_id = stored->import->route_id;
    finish_with_result(bridge, call, &(struct link_reply){ .body = answer_body(answer) });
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

void
cached_calls_join(struct bridge *bridge, struct call *call, const struct stored_hops *stored)
{
    struct call *running = stored->running;
    extend_caller(bridge, &call->first, outbound_rule_time(bridge, stored->import));
    const struct instant deadline = call->first.deadline;
    if (!call_table_join(&bridge->calls, call, running)) {
        const struct call_error error =
            bridge_call_error(bridge, CALL_OVERLOADED, "too many calls are under way");
        call->out.session = stored->import->session;
        call->out.route_id = stored->import->route_id;
        finish_with_error(bridge, call, &error);
    } else if (running->state != CALL_AT_LINK && running->out.rule_timeout_ns == 0) {
        /* The running call has told nobody its deadline yet, so it can wait as long as its latest caller. */
        running->deadline.ns = max_u64(running->deadline.ns, deadline.ns);
    }
}

void
cached_calls_share(struct bridge *bridge, struct call *call, const struct rib_import *import)
{
    struct shared_call like = stored_hops_describe_call(bridge, call, import);
    struct cache_scope *scope = cache_ensure_scope(bridge, import);
    extend_caller(bridge, &call->first, outbound_rule_time(bridge, import));
    if (scope == NULL || !call_table_charge(&bridge->calls, call, import->session) ||
        !call_table_copy(&bridge->calls, call) ||
        !call_table_set_caller_timer(&bridge->calls, &call->first)) {
        return;
    }
    struct link_call *message = &call->copy->request.message;
    like.call = call;
    like.scope = scope;
    like.key = answer_key_make(&bridge->hash_key, scope->number, message->args, message->kwargs);
    like.session = import->session;
    call->shared = cache_share_call(bridge, &like);
    if (call->shared != NULL) {
        call->cached.use = CACHE_MISS;
        call->hits = message->hits = scope->hits;
        scope->hits = 0;
        /* At least the usual time, so that a first caller with a short deadline does not end the call for later ones. */
        call->deadline = instant_after(call->started_at, like.time_ns);
    }
}
