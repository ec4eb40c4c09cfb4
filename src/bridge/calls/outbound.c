/* SPDX-License-Identifier: Apache-2.0 */
/* outbound.c - see outbound.h. */
#include "bridge/calls/outbound.h"

#include "base/minmax.h"
#include "base/sha256.h"
#include "bridge/calls/attempts.h"
#include "bridge/calls/call_classes.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/path_limits.h"
#include "bridge/state/veto.h"
#include "core/member/catalog/facts.h"

/* The far side alone cannot make our callers wait longer; an import rule can. */
#define EXPORTED_TIME_MAX_NS (600 * SEC_NS)

/* Returns false. */
static bool
refuse(const struct bridge *bridge, enum call_code code, const char *text, struct call_error *error)
{
    *error = bridge_call_error(bridge, code, text);
    return false;
}

/* A session's calls in flight are those on it and those held for it. SESSION_NONE: the call is neither. */
static void
count_on_session(struct bridge *bridge, struct call *call, uint32_t session)
{
    if (call->out.counted) {
        bridge_session(bridge, call->out.session)->counters.to_link.in_flight--;
    }
    call->out.counted = session != SESSION_NONE;
    if (call->out.counted) {
        call->out.session = session;
        bridge_session(bridge, session)->counters.to_link.in_flight++;
    }
}

static struct call_limits *
limits_of(const struct bridge *bridge, const struct rib_import *import)
{
    return &bridge_link(bridge, rib_import_link(import))->call_limits;
}

static void
release_import_rule(struct call *call)
{
    if (call->out.limit != NULL) {
        call_limit_release(call->out.limit);
        call->out.limit = NULL;
        call->out.rule_timeout_ns = 0;
    }
}

void
outbound_leave(struct bridge *bridge, struct call *call, bool cancel)
{
    uint64_t ticket = call->ticket.number;
    count_on_session(bridge, call, SESSION_NONE);
    switch (call->state) {
    case CALL_AT_LINK:
        if (cancel) {
            (void)link_calls_cancel(bridge, bridge_session(bridge, call->out.session), ticket);
        }
        break;
    case CALL_AT_NODE:
    case CALL_AT_SIBLING:
        if (call_awaits_handover(call)) {
            list_remove(&call->queue);
        } else if (cancel) {
            member_abandon(bridge->member, ticket);
        }
        break;
    case CALL_HELD:
    case CALL_ASKING:
        list_remove(&call->queue);
        break;
    case CALL_ANSWERED:
    case CALL_IDLE:
        break;
    }
    call->state = CALL_IDLE;
}

/* A call that may be running on the link before is not cancelled: its repeat may join that execution, or it may still answer. */
static void
enter(struct bridge *bridge, struct call *call, enum call_state state)
{
    if (call->state != CALL_IDLE) {
        outbound_leave(bridge, call,
            call->state == CALL_AT_LINK &&
                link_calls_is_unsent(
                    bridge_session(bridge, call->out.session), call->ticket.number));
    }
    call->state = state;
    if (state != CALL_HELD) {
        call->out.hop = state;
        call->out.is_recalled = false;
        call->out.has_tried_link = call->out.has_tried_link || state == CALL_AT_LINK;
        call->out.sent_at = bridge->now.mono;
    }
}

static void
note_served_as(struct call *call, struct identity *function)
{
    identity_release(call->out.served_as);
    call->out.served_as = identity_retain(function);
}

static void
enter_link(struct bridge *bridge, struct call *call, const struct rib_import *import)
{
    enter(bridge, call, CALL_AT_LINK);
    count_on_session(bridge, call, import->session);
    call->out.route_id = import->route_id;
    call->out.generation = session_generation(bridge_session(bridge, import->session));
    if (call->origin == CALL_FROM_LINK) {
        note_served_as(call, import->in.identity);
    }
}

bool
outbound_resume(struct bridge *bridge, struct call *call, uint32_t session)
{
    const struct rib_import *import = NULL;
    struct attempt *open = attempts_find_open(bridge, call, session, &import);
    if (open == NULL || !call_table_set_timer(&bridge->calls, call, call->deadline)) {
        return false;
    }
    open->outcome =
        ATTEMPT_LOST; /* it is the present attempt again, and its end gets a new entry */
    call->out.may_leave_freely = false;
    outbound_leave(bridge, call, true);
    enter_link(bridge, call, import);
    call->out.has_other_way = open->had_other_way;
    reachability_note_waiting_call(bridge, bridge_session(bridge, import->session));
    call->out.provider_totals = breakers_totals(
        bridge->breakers, call_link_breaker(call, import->session, import->route_id));
    release_import_rule(call);
    call->out.limit = call_limit_hold(attempt_limit(bridge, import));
    return true;
}

/* The import rule. */

static uint64_t
find_rule_time(
    const struct bridge *bridge, const struct rib_import *import, const struct call_limit *limit)
{
    uint64_t time_ns = bridge_call_time(bridge, limit);
    if (limit == NULL || limit->limits.timeout_ns == 0) {
        uint64_t exported_ns = kept_attributes(&import->in)->timeout_ms * MS_NS;
        time_ns = max_u64(time_ns, min_u64(exported_ns, EXPORTED_TIME_MAX_NS));
    }
    return time_ns;
}

uint64_t
outbound_rule_time(const struct bridge *bridge, const struct rib_import *import)
{
    return find_rule_time(bridge, import, attempt_limit(bridge, import));
}

/* If policy gives the function more time than the default, a caller of the cluster is asked to wait that long. */
static void
apply_rule_time(struct bridge *bridge, struct call *call, const struct rib_import *import,
    const struct call_limit *limit)
{
    uint64_t time_ns = find_rule_time(bridge, import, limit);
    struct instant longer = instant_after(call->started_at, time_ns);
    if (time_ns > bridge->config.call_timeout_ns && call->origin == CALL_FROM_CLUSTER &&
        longer.ns > call->deadline.ns &&
        member_extend(bridge->member, call_caller(call)->back, longer)) {
        call->deadline = longer;
    }
    call->deadline =
        call_limit_deadline(limit, call->started_at, call->deadline, &call->out.rule_timeout_ns);
}

/* A rule counts a call once, also if the call waits and is sent later. From its first attempt on a link, its deadline stays. */
static bool
admit(struct bridge *bridge, struct call *call, const struct rib_import *import,
    struct call_error *error)
{
    const struct call_rule rule = {
        .direction = POLICY_IMPORT,
        .id = rib_import_rule_id(bridge->rib, import),
        .generation = import->policy_number,
    };
    struct call_limit *limit = call->out.limit;
    if (limit != NULL && limit == attempt_limit(bridge, import)) {
        return true;
    }
    enum call_limit_result result = call_limits_admit(
        limits_of(bridge, import), &rule, call->args_size, bridge->now.mono, &limit);
    if (result != CALL_LIMIT_OK) {
        *error = bridge_limit_error(bridge, limit, result, call->args_size);
        return false;
    }
    release_import_rule(call);
    call->out.limit = limit;
    if (!call->out.has_tried_link) {
        apply_rule_time(bridge, call, import, limit);
    }
    return true;
}

static bool
is_vetoed(struct bridge *bridge, const struct rib_import *import)
{
    const struct link *link = bridge_link(bridge, rib_import_link(import));
    if (!link->has_veto) {
        return false;
    }
    const struct advertisement in = rib_import_announced(import);
    return veto_rejects(bridge, link, POLICY_FUNCTIONS, POLICY_IMPORT, &in);
}

/* A slot, the import rule if there is one, and the timer. */
static bool
reserve(struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    if (!call_table_charge(&bridge->calls, call, hop->session)) {
        return refuse(bridge, CALL_OVERLOADED, "too many calls are under way", error);
    }
    if (hop->import != NULL && is_vetoed(bridge, hop->import)) {
        return refuse(bridge, CALL_POLICY_REJECTED, VETO_TEXT, error);
    }
    if (hop->import != NULL && !admit(bridge, call, hop->import, error)) {
        return false;
    }
    return call_table_set_timer(
               &bridge->calls, call, instant_earlier(call->deadline, hop->until)) ||
           refuse(bridge, CALL_OVERLOADED, "the bridge is out of memory", error);
}

bool
outbound_hold(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    if (!reserve(bridge, call, hop, error)) {
        return false;
    }
    if (!call_table_copy(&bridge->calls, call)) {
        (void)refuse(bridge, CALL_OVERLOADED,
            call->origin == CALL_FROM_LINK
                ? "the partner's bridge is out of memory"
                : "the link is interrupted, and too many calls wait for it",
            error);
        error->is_link_full = call->origin != CALL_FROM_LINK;
        return false;
    }
    if (call->state != CALL_HELD) {
        enter(bridge, call, CALL_HELD);
        list_move(&bridge->calls.held, &call->queue);
        if (call->origin == CALL_FROM_LINK) {
            bridge_session(bridge, call_caller(call)->session)->counters.calls_held++;
        }
    }
    if (hop->import != NULL) {
        call->out.route_id = hop->import->route_id;
    } else if (hop->session != call->out.session) {
        release_import_rule(call);
    }
    count_on_session(bridge, call, hop->session);
    return true;
}

/* Links. */

/*
 * The id by which a bridge recognises a call that comes twice (repeats.h). It is the same for the same request of the same
 * node, in each bridge of our federation. Without memory an id is empty.
 */
static struct span
call_id_of_request(struct bridge *bridge, const struct call_request *request)
{
    static const struct hash_key open_keys[] = { { 1, 0 }, { 2, 0 } };
    uint64_t halves[COUNT_OF(open_keys)];
    for (size_t i = 0; i < COUNT_OF(open_keys); i++) {
        halves[i] = hash_fold(&open_keys[i], 0, bridge->config.federation);
        halves[i] = hash_fold(&open_keys[i], halves[i], request->reply_to);
        halves[i] = hash_fold(&open_keys[i], halves[i], request->request_id);
    }
    return arena_copy(&bridge->arena, span_from(halves, LINK_CALL_ID_SIZE));
}

/*
 * The next bridge sees all calls in transit as ours, so ids of different partners must differ whatever they choose. The hash has
 * no secret, since our siblings must derive the same id. An empty `id` stays empty.
 */
static struct span
call_id_in_transit(struct bridge *bridge, uint32_t session, struct span id)
{
    uint8_t *onward = id.size == 0 ? NULL : arena_take(&bridge->arena, LINK_CALL_ID_SIZE);
    buf_reset(&bridge->out);
    buf_add(&bridge->out, id);
    buf_add(&bridge->out, bridge->link_federations[session_id_link(session)]);
    if (onward == NULL || bridge->out.overflowed) {
        return SPAN_NONE;
    }
    char hex[SHA256_TEXT_SIZE];
    sha256_write(buf_span(&bridge->out), hex);
    for (size_t i = 0; i < (size_t)2 * LINK_CALL_ID_SIZE; i++) {
        int digit = hex[i] <= '9' ? hex[i] - '0' : hex[i] - 'a' + 10;
        onward[i / 2] = (uint8_t)(i % 2 == 0 ? digit << 4 : onward[i / 2] | digit);
    }
    return span_from(onward, LINK_CALL_ID_SIZE);
}

/* Set path, hops and id for the next link. */
static bool
address_onward(struct bridge *bridge, const struct call *call, const struct rib_import *import,
    struct link_call *message, struct call_error *error)
{
    if (call->origin != CALL_FROM_LINK) {
        /* The call goes back the way the advertisement came, so it may cross as many borders as that could at first. */
        const struct advertisement *in = kept_attributes(&import->in);
        message->hops_left =
            (uint8_t)min_u64((uint64_t)in->path.count - 1 + in->hops_left, UINT8_MAX);
        message->path = (struct text_list){ .items = &bridge->config.federation, .count = 1 };
        /* An id could bring a shared call the answer of an earlier copy, whose age is unknown. */
        if (call->request->request_id.size > 0 && call_route_repeats(import) > 0 &&
            call->shared == NULL) {
            message->id = call_id_of_request(bridge, call->request);
        }
        return true;
    }
    const struct text_list *path = &call->request->message.path;
    if (message->hops_left < 2 || path->count >= PATH_COUNT_MAX ||
        text_list_has(path, bridge->link_federations[rib_import_link(import)])) {
        return refuse(bridge, CALL_LOOP,
            "the call already passed that federation, or has no hop left", error);
    }
    message->path = text_list_append(&bridge->arena, path, bridge->config.federation);
    if (message->path.items == NULL) {
        return refuse(bridge, CALL_OVERLOADED, "no memory for the call's path", error);
    }
    message->hops_left--;
    message->id = call_id_in_transit(bridge, call_caller(call)->session, message->id);
    return true;
}

/* Whether the call could take another hop if this one does not run it. A hub that stops refuses calls in transit. */
static bool
may_need_copy(const struct bridge *bridge, const struct call *call, const struct rib_import *import)
{
    return call->origin != CALL_FROM_PROBE &&
           (call->out.repeats > 0 || call->out.classes != 0 || bridge->siblings.offers > 0 ||
               rib_name_has_choice(import->offer) || call->request->message.target.size > 0 ||
               kept_attributes(&import->in)->path.count > 1);
}

/* The providers that an attempt over a link may reach. */
struct reach {
    uint64_t classes; /* as in struct call_outbound */
    bool is_idempotent;
};

/* Name the attempt's classes in `message`, and charge their export rule. */
static bool
name_classes(struct bridge *bridge, struct call *call, const struct hop *hop,
    struct link_call *message, struct reach *reach, struct call_error *error)
{
    struct call_classes classes;
    call_classes_choose(bridge, call, hop->exported, hop->import, hop->may_have_run, &classes);
    message->classes =
        arena_copy(&bridge->arena, span_from(classes.ids, classes.count * PROVIDER_CLASS_ID_SIZE));
    /* The search has found a class, so only memory can be lacking. */
    if (classes.count == 0 || message->classes.size == 0) {
        return refuse(bridge, CALL_OVERLOADED, "the bridge is out of memory", error);
    }
    if (!kept_attributes(&hop->import->in)->has_classes) {
        message->classes = SPAN_NONE;
    }
    *reach = (struct reach){ classes.digest, classes.is_idempotent };
    return hop->exported == NULL || call_classes_charge(bridge, call, classes.rule, error);
}

static inline bool
choose_reach(struct bridge *bridge, struct call *call, const struct hop *hop,
    struct link_call *message, struct reach *reach, struct call_error *error)
{
    const struct rib_export *exported = hop->exported;
    if (call_classes_apply(bridge, call, exported, hop->import)) {
        return name_classes(bridge, call, hop, message, reach, error);
    }
    *reach = (struct reach){ .is_idempotent = call_route_is_idempotent(hop->import) };
    return exported == NULL || !call->awaits_rule ||
           call_classes_charge(
               bridge, call, (struct rib_rule){ exported->rule, exported->policy_number }, error);
}

/* A session must not see the id of a call again that it has refused. */
static void
renew_call_id(struct bridge *bridge, struct call *call)
{
    const struct attempt *tried = attempts_find(bridge, call, call->out.session);
    if (tried != NULL && tried->lacked_provider) {
        call_table_renumber(&bridge->calls, call);
    }
}

/* A copy is optional, so it must not take the memory of the `unqueued_size` bytes that the link has admitted. */
static bool
try_copy(
    struct bridge *bridge, struct call *call, const struct session *session, size_t unqueued_size)
{
    return call->copy != NULL || (link_calls_can_spare(session, call->args_size + unqueued_size) &&
                                     call_table_copy(&bridge->calls, call));
}

static bool
send_over_link(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    const struct rib_import *import = hop->import;
    struct session *session = bridge_session(bridge, import->session);
    struct link_call message = call->request->message;
    /* The first rule sets the deadline. A later one must not replace it for an attempt that comes to nothing. */
    bool is_first = call->out.hop == CALL_IDLE;
    struct reach reach = { .classes = 0 };
    if (!address_onward(bridge, call, import, &message, error) ||
        (hop->rank >= HOP_FULL && !link_calls_accepts(bridge, session, call->args_size, error)) ||
        !choose_reach(bridge, call, hop, &message, &reach, error) ||
        (is_first && !reserve(bridge, call, hop, error)) ||
        !link_calls_in_time(bridge, session, call->args_size, call->deadline, error) ||
        (!is_first && !reserve(bridge, call, hop, error))) {
        return false;
    }
    call->out.classes = reach.classes;
    call->out.repeats = import->retries > 0 ? import->retries : reach.is_idempotent;
    call->has_retry_rule = call->has_retry_rule || import->retries > 0;
    call->out.may_leave_freely = !call->has_retry_rule && reach.is_idempotent;
    if (call->origin != CALL_FROM_PROBE && call->out.hop == CALL_IDLE) {
        retry_budget_note_call(&session->link->retry_budget);
    }
    enter_link(bridge, call, import);
    if (!is_first) {
        renew_call_id(bridge, call);
    }
    call->uncompressed = call->uncompressed || kept_attributes(&import->out)->uncompressed;
    /* Without memory for a copy, the call has only this attempt. */
    bool copied =
        may_need_copy(bridge, call, import) && try_copy(bridge, call, session, call->args_size);
    message.call_id = call->ticket.number;
    message.route_id = import->announced_id;
    message.uncompressed = call->uncompressed;
    message.has_other_way = call->out.has_other_way = copied && hop->has_other_way;
    path_limits_write(bridge, call, import, &hop->wish, &message);
    message.timeout_ms =
        (uint32_t)min_u64(instant_between(bridge->now.mono, call->deadline) / MS_NS, UINT32_MAX);
    call->out.provider_totals = breakers_note_call(bridge->breakers,
        call_link_breaker(call, import->session, import->route_id), bridge->now.mono);
    if (hop->rank == HOP_UNREACHABLE) {
        reachability_note_waiting_call(bridge, session);
    }
    link_calls_send(bridge, session, &message);
    /* A call in the link's queue has not left, and outlives the session. */
    if (call->origin != CALL_FROM_PROBE && link_calls_is_unsent(session, message.call_id)) {
        (void)try_copy(bridge, call, session, 0);
    }
    return true;
}

/* Nodes and siblings. */

enum member_call_result
outbound_call_sibling(struct bridge *bridge, const struct member_call *out)
{
    struct deliveries *deliveries = &bridge->calls.deliveries;
    enum member_call_result result = deliveries_has_budget(deliveries)
                                         ? member_call(bridge->member, out)
                                         : MEMBER_CALL_CONGESTED;
    if (result == MEMBER_CALL_OK) {
        deliveries_count(deliveries, out->args.size + out->kwargs.size);
    }
    return result;
}

static inline void
enter_member(struct bridge *bridge, struct call *call, enum call_state state)
{
    enter(bridge, call, state);
    call->out.repeats = call->idempotent;
    release_import_rule(call);
}

/* Complete `out` and send it, or let it wait for a sibling's connection. Once it is sent, the member keeps the deadline. */
static bool
call_member(struct bridge *bridge, struct call *call, const struct hop *hop,
    struct member_call *out, struct call_error *error)
{
    const struct link_call *message = &call->request->message;
    out->ticket = call->ticket.number;
    out->target_node = hop->node->descriptor.key.node_id;
    out->args = message->args;
    out->deadline = call->deadline;
    out->traceparent = message->trace;
    out->tracestate = message->tracestate;
    out->again = call->round.count > 1;
    bool is_handover = hop->kind == CALL_AT_SIBLING;
    enum member_call_result result =
        is_handover ? outbound_call_sibling(bridge, out) : member_call(bridge->member, out);
    if (is_handover && result == MEMBER_CALL_CONGESTED &&
        call_table_set_timer(&bridge->calls, call, call->deadline)) {
        enter_member(bridge, call, hop->kind);
        list_move(&bridge->calls.deliveries.for_siblings, &call->queue);
        return true;
    }
    switch (result) {
    case MEMBER_CALL_OK:
        enter_member(bridge, call, hop->kind);
        list_remove(&call->queue); /* its store query may have waited */
        heap_remove(&bridge->calls.timers, &call->timer);
        return true;
    case MEMBER_CALL_NOT_CONNECTED:
        return refuse(bridge, CALL_REMOTE_FAILED,
            "the node that serves it is not connected to the partner's bridge", error);
    case MEMBER_CALL_CONGESTED:
    case MEMBER_CALL_TOO_MANY:
        return refuse(
            bridge, CALL_OVERLOADED, "the partner's cluster has too many calls under way", error);
    case MEMBER_CALL_OVERLOADED:
        *error = bridge_overload_error(bridge);
        return false;
    case MEMBER_CALL_TOO_LARGE:
        return refuse(bridge, CALL_PAYLOAD_TOO_LARGE,
            "the arguments are larger than the provider's node accepts", error);
    }
    return false;
}

/* Arguments from a link become part of a message of ours, so they must be JSON. In transit nobody looks at them. */
static bool
arguments_are_json(struct bridge *bridge, const struct link_call *message)
{
    enum json_kind args;
    enum json_kind kwargs = JSON_KIND_OBJECT;
    return json_check(message->args, &bridge->tape, &args) == JSON_OK &&
           (span_is(message->kwargs, "{}") ||
               json_check(message->kwargs, &bridge->tape, &kwargs) == JSON_OK) &&
           args == JSON_KIND_ARRAY && kwargs == JSON_KIND_OBJECT;
}

/* The search prefers providers whose rule admits the call, so a refusal ends the round. */
static bool
charge_provider(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    struct rib_rule rule;
    bool is_exported =
        rib_find_provider_rule(bridge->rib, hop->exported->link, hop->entry, SPAN_NONE, &rule);
    CHECK(is_exported);
    if (!call_classes_charge(bridge, call, rule, error)) {
        call->round.count = CALL_NODES_MAX;
        return false;
    }
    return true;
}

/*
 * Refuse a partner's own value, and add ours for a provider with the tag. The stored request stays unchanged, since the next attempt
 * may reach a provider without it.
 */
static bool
set_caller_keyword(struct bridge *bridge, struct call *call, const struct catalog_entry *entry,
    struct span *kwargs, struct call_error *error)
{
    if (entry->facts->caller == CALLER_PARAMETER_POSITIONAL) {
        return refuse(bridge, CALL_REMOTE_FAILED,
            "the function must declare " CALLER_KEYWORD " as a keyword-only parameter", error);
    }
    /* An unread signature may be positional too. The request for it may have failed. */
    if (entry->facts->caller == CALLER_PARAMETER_PENDING) {
        bridge->specs.wanted = true;
        *error = bridge_call_error(bridge, CALL_REMOTE_FAILED,
            "the partner's bridge has not read the function's signature yet; try again");
        error->not_run = true;
        return false;
    }
    const struct link_call *message = &call->request->message;
    const enum caller_result result = caller_parameter_is_tagged(entry->facts->caller)
                                          ? caller_append(kwargs, &message->path, &bridge->arena)
                                          : caller_check_absent(message->args, *kwargs,
                                                entry->facts->caller_position, &bridge->mem);
    switch (result) {
    case CALLER_OK:
        return true;
    case CALLER_GIVEN:
        *error = bridge_call_error(bridge, CALL_INVALID,
            "only the partner's bridge may set " CALLER_KEYWORD "; leave that argument out");
        break;
    case CALLER_BAD_PATH:
        *error = bridge_call_error(bridge, CALL_INVALID, "the call's path has an invalid name");
        break;
    case CALLER_TOO_LARGE:
        *error =
            bridge_call_error(bridge, CALL_PAYLOAD_TOO_LARGE, "the arguments have too many values");
        break;
    case CALLER_NO_MEMORY:
        *error =
            bridge_call_error(bridge, CALL_OVERLOADED, "the partner's bridge is out of memory");
        break;
    }
    call->round.count = CALL_NODES_MAX; /* no other node gets these arguments either */
    return false;
}

static bool
send_to_node(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    const struct catalog_entry *entry = hop->entry;
    const struct function_key key = catalog_key(entry);
    call->checked = call->checked || arguments_are_json(bridge, &call->request->message);
    if (!call->checked) {
        call->round.count = CALL_NODES_MAX; /* no other node gets them either */
        return refuse(
            bridge, CALL_INVALID, "args must be a JSON array and kwargs a JSON object", error);
    }
    struct span kwargs = call->request->message.kwargs;
    if (entry->facts->caller != CALLER_PARAMETER_NONE &&
        !set_caller_keyword(bridge, call, entry, &kwargs, error)) {
        return false;
    }
    if ((call->awaits_rule || hop->exported->has_several_rules) &&
        !charge_provider(bridge, call, hop, error)) {
        return false;
    }
    struct member_call out = {
        .function = key.identity.name,
        .function_id = key.identity.function_id,
        /* Exactly this version: the node may serve others under the same name that policy keeps in. */
        .version_constraint = bridge_exact_version(bridge, key.identity.version),
        .resources = key.resources,
        .kwargs = kwargs,
        .federation = bridge->link_federations[session_id_link(call_caller(call)->session)],
        .share = session_id_link(call_caller(call)->session) + 1,
    };
    if (out.version_constraint.size == 0) {
        return refuse(bridge, CALL_OVERLOADED, "the partner's bridge is out of memory", error);
    }
    if (!call_member(bridge, call, hop, &out, error)) {
        return false;
    }
    note_served_as(call, entry->identity);
    call->out.runs_on =
        call_caller(call)->limit != NULL && !member_runs_exactly(bridge->member, key.node_id);
    if (hop->exported->merge || entry->in_name.next != entry->in_name.prev ||
        (member_has_servers(bridge->member) && !member_runs_exactly(bridge->member, key.node_id))) {
        (void)call_table_copy(&bridge->calls, call); /* for another node, or the end of a drain */
    }
    call->out.provider_totals = breakers_note_call(
        bridge->breakers, call_node_breaker(call, entry->node->number), bridge->now.mono);
    return true;
}

/* The sibling's policy and limits apply, not ours. */
static bool
send_to_sibling(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    if (!call_table_charge(&bridge->calls, call, hop->session) ||
        !call_table_copy(&bridge->calls, call)) {
        return refuse(bridge, CALL_OVERLOADED, "too many calls are under way", error);
    }
    struct member_call out = {
        .function = call->function,
        .function_id = call->request->function_id,
        .version_constraint = call->request->version_constraint,
        .resources = call->request->resources,
        .kwargs = call->request->message.kwargs,
        .target_federation = call->request->message.target,
        .share = hop->session == SESSION_NONE ? 0 : session_id_link(hop->session) + 1,
    };
    if (!call_member(bridge, call, hop, &out, error)) {
        return false;
    }
    call->out.session = hop->session;
    if (hop->session != SESSION_NONE && !call_awaits_handover(call)) {
        bridge_session(bridge, hop->session)->counters.handed_over++;
    }
    return true;
}

bool
outbound_send(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error)
{
    if (hop->kind == CALL_AT_LINK) {
        return send_over_link(bridge, call, hop, error);
    }
    call->round.expects_route &= call->round.count > 0;
    call->round.nodes[call->round.count++] = hop->node->number;
    return hop->kind == CALL_AT_NODE ? send_to_node(bridge, call, hop, error)
                                     : send_to_sibling(bridge, call, hop, error);
}
