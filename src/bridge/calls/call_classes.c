/* SPDX-License-Identifier: Apache-2.0 */
/* call_classes.c - see call_classes.h. */
#include "bridge/calls/call_classes.h"

#include "base/minmax.h"
#include "bridge/cache/cache.h"
#include "bridge/calls/attempts.h"
#include "policy/policy_class_rule.h"

static struct link *
link_of(const struct bridge *bridge, const struct call *call)
{
    return bridge_session(bridge, call_caller(call)->session)->link;
}

/* NULL: the rule has no limits, or the call is not from a link. */
static const struct call_limit *
limit_of(const struct bridge *bridge, const struct call *call, struct rib_rule rule)
{
    if (call->origin != CALL_FROM_LINK) {
        return NULL;
    }
    const struct link *link = link_of(bridge, call);
    return call_limits_find(
        &link->call_limits, POLICY_EXPORT, rib_rule_id(bridge->rib, link->index, rule));
}

bool
call_classes_would_admit(const struct bridge *bridge, const struct call *call, struct rib_rule rule)
{
    const struct call_limit *limit = limit_of(bridge, call, rule);
    return limit == call_caller(call)->limit ||
           call_limit_would_admit(limit, call->args_size, bridge->now.mono);
}

/* The classes that a call may reach, and the limits of their export rules. */
struct candidates {
    struct rib_class classes[PROVIDER_CLASSES_MAX];
    const struct call_limit *limits[PROVIDER_CLASSES_MAX];
    uint32_t count;
};

static bool
are_same_limits(const struct call_limit *a, const struct call_limit *b)
{
    return a == b ||
           (a != NULL && b != NULL && policy_limits_are_shareable(&a->limits, &b->limits));
}

/* A hub does not learn which provider runs a call, so it names only classes of the same limits. */
static void
gather(const struct candidates *all, uint32_t first, struct call_classes *chosen)
{
    chosen->rule = all->classes[first].rule;
    chosen->digest = chosen->count = 0;
    chosen->is_idempotent = true;
    for (uint32_t i = 0; i < all->count; i++) {
        if (are_same_limits(all->limits[i], all->limits[first])) {
            provider_class_write_id(chosen->ids[chosen->count++], all->classes[i].id);
            chosen->digest += all->classes[i].id;
            chosen->is_idempotent &= all->classes[i].is_idempotent;
        }
    }
}

void
call_classes_choose(const struct bridge *bridge, const struct call *call,
    const struct rib_export *exported, const struct rib_import *import, bool may_have_run,
    struct call_classes *chosen)
{
    struct candidates all;
    bool needs_idempotent = call->idempotent || (may_have_run && import->retries == 0);
    uint32_t count =
        rib_import_classes(bridge->rib, import, exported, &call->request->message, all.classes);
    all.count = chosen->count = 0;
    for (uint32_t i = 0; i < count; i++) {
        if (all.classes[i].is_idempotent || !needs_idempotent) {
            all.limits[all.count] = limit_of(bridge, call, all.classes[i].rule);
            all.classes[all.count++] = all.classes[i];
        }
    }
    /* Each class comes first equally often, so a rule's share follows its number of classes. */
    uint64_t start = hash_number(&bridge->hash_key, call->ticket.number) >> 32;
    for (uint32_t i = 0; i < all.count; i++) {
        gather(&all, (uint32_t)((start + i) % all.count), chosen);
        chosen->is_admitted = call_classes_would_admit(bridge, call, chosen->rule);
        if (chosen->is_admitted && !attempts_were_refused(bridge, call, import, chosen->digest)) {
            break;
        }
    }
}

uint64_t
call_classes_reached(const struct rib_import *import, bool is_call_idempotent)
{
    const struct span tag = SPAN(FUNCTION_TAG_IDEMPOTENT);
    const struct advertisement *out = kept_attributes(&import->out);
    /* Without a list the owner decides, by its oldest class and by whether the call has an id. */
    bool needs_tag = import->names_classes
                         ? is_call_idempotent
                         : call_route_is_idempotent(import) &&
                               !cache_terms_of(import)->is_allowed &&
                               text_list_has(&kept_attributes(&import->in)->tags, tag);
    struct provider_classes classes;
    uint64_t reached = 0;
    provider_classes_begin(&classes, out);
    for (uint64_t rest = import->classes; rest != 0; rest &= rest - 1) {
        if (!needs_tag || text_list_has(&classes.one.tags, tag)) {
            reached |= UINT64_C(1) << __builtin_ctzll(rest);
        }
        (void)provider_classes_next(&classes);
    }
    return reached;
}

/* From its first attempt on a link the deadline of a call can only become earlier. */
static void
apply_timeout(const struct bridge *bridge, struct call *call, struct caller *caller)
{
    uint64_t time_ns =
        min_u64(call->request->message.timeout_ms * MS_NS, bridge_call_time(bridge, caller->limit));
    caller->deadline = call_limit_deadline(caller->limit, caller->started_at,
        instant_after(caller->started_at, time_ns), &caller->rule_timeout_ns);
    bool is_bound = call->out.has_tried_link || call->out.limit != NULL;
    call->deadline =
        is_bound ? instant_earlier(call->deadline, caller->deadline) : caller->deadline;
}

bool
call_classes_charge(
    struct bridge *bridge, struct call *call, struct rib_rule rule, struct call_error *error)
{
    struct link *link = link_of(bridge, call);
    struct caller *caller = call_caller(call);
    const struct call_rule wanted = { POLICY_EXPORT, rib_rule_id(bridge->rib, link->index, rule),
        rule.policy_number };
    struct call_limit *limit = caller->limit;
    call->export_rule = rule;
    if (limit != NULL && span_equal(limit->rule_id, wanted.id)) {
        return true;
    }
    enum call_limit_result result =
        call_limits_admit(&link->call_limits, &wanted, call->args_size, bridge->now.mono, &limit);
    if (result != CALL_LIMIT_OK) {
        *error = bridge_limit_error(bridge, limit, result, call->args_size);
        return false;
    }
    if (limit != caller->limit) {
        call_limit_release(caller->limit);
        caller->limit = limit;
        apply_timeout(bridge, call, caller);
    }
    return true;
}

void
call_classes_update_caller(
    struct bridge *bridge, const struct call *call, const struct rib_export *exported)
{
    struct session *session = bridge_session(bridge, call_caller(call)->session);
    (void)rib_announce_at_once(bridge->rib, session->id, exported);
    bridge->flush_table(bridge, session);
}
