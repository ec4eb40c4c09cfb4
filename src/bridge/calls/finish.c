/* SPDX-License-Identifier: Apache-2.0 */
/* finish.c - see finish.h. */
#include "bridge/calls/finish.h"

#include "base/minmax.h"
#include "bridge/cache/cache.h"
#include "bridge/calls/attempts.h"
#include "bridge/calls/call_faults.h"
#include "bridge/calls/calls_view.h"
#include "bridge/calls/link_calls.h"
#include "bridge/calls/outbound.h"
#include "bridge/protocol/link_codec.h"
#include "bridge/siblings/sibling_offers.h"
#include "core/wire/function_rename.h"

/* The size limit of a trace's hop records, which must fit into the header of a REPLY. */
#define HOPS_SIZE_MAX ((size_t)48 * 1024)

/* Records. */

static struct span
trace_id_of(const struct caller *caller)
{
    return caller->trace_id[0] == '\0' ? SPAN_NONE : span_from(caller->trace_id, TRACE_ID_SIZE);
}

/* The first caller of a shared call counts as a miss, since it caused the execution. The others count as shared. */
static struct cache_note
cache_note_of(const struct caller *caller, uint32_t result)
{
    const struct call *call = caller->call;
    if (call->cached.use != CACHE_MISS || caller == &call->first) {
        return call->cached;
    }
    uint64_t head_start_us = instant_between(call->started_at, caller->started_at) / US_NS;
    return (struct cache_note){ .use = CACHE_SHARED,
        .saved_us = result == CALL_RESULT_OK ? (uint32_t)min_u64(head_start_us, UINT32_MAX) : 0 };
}

/* `body` is that of the reply, or empty. */
static struct call_record
record_of(const struct caller *caller, uint32_t result, struct span body)
{
    const struct call *call = caller->call;
    return (struct call_record){
        .started_at = caller->started_at,
        .result = result,
        .function_error = result == CALL_RESULT_FAILED ? body : SPAN_NONE,
        .is_probe = call->origin == CALL_FROM_PROBE,
        .partner_hits = call->origin == CALL_FROM_LINK ? call->hits : 0,
        .args_size = call->args_size,
        .result_size = call->result_size,
        .trace_id = trace_id_of(caller),
    };
}

/* Count the call on the link that it took or waited for, or else that last offered its function. */
static void
count_outbound(struct bridge *bridge, const struct caller *caller, uint32_t result,
    const struct call_error *error, struct span body)
{
    const struct call *call = caller->call;
    struct call_record record = record_of(caller, result, body);
    record.session = call->out.session == SESSION_NONE
                         ? siblings_last_session(bridge, call->function)
                         : call->out.session;
    record.direction = POLICY_IMPORT;
    record.is_transit = call->origin == CALL_FROM_LINK;
    record.cached = cache_note_of(caller, result);
    record.far_us = record.cached.use == CACHE_SHARED ? 0 : call->far_us;
    record.route_id = call->out.route_id;
    record.function =
        call->origin == CALL_FROM_LINK ? identity_name(call->out.served_as) : call->function;
    record.error = call->origin == CALL_FROM_CLUSTER ? error : NULL; /* others report their own */
    if (result != CALL_RESULT_OK) {
        call_faults_assign(bridge, call, error, &record);
    }
    bridge_record_call(bridge, &record);
}

/* Of two siblings, the one that ends the call counts it. A sibling knows only the oldest caller of a shared call. */
static ALWAYS_INLINE void
record_outbound(struct bridge *bridge, const struct caller *caller, uint32_t result,
    const struct call_error *error, struct span body)
{
    const struct call *call = caller->call;
    bool by_sibling =
        call->out.hop == CALL_AT_SIBLING && error == NULL && caller == call_caller(call);
    bool goes_back = call->from_sibling && error != NULL && error->not_run;
    if (call->origin == CALL_FROM_LINK ? call->out.hop == CALL_AT_LINK
                                       : !by_sibling && !goes_back) {
        count_outbound(bridge, caller, result, error, body);
    }
}

static void
record_inbound(struct bridge *bridge, const struct caller *caller, uint32_t result,
    const struct call_error *error, struct span body)
{
    const struct call *call = caller->call;
    const struct identity *function = call->out.served_as;
    if (call->out.hop != CALL_AT_NODE) {
        const struct rib_export *exported =
            rib_find_export(bridge->rib, caller->session, caller->route_id);
        function = exported == NULL ? NULL : exported->source;
    }
    struct call_record record = record_of(caller, result, body);
    record.session = caller->session;
    record.direction = POLICY_EXPORT;
    record.route_id = caller->route_id;
    record.export_rule = call->export_rule;
    record.function = function == NULL ? SPAN_NONE : identity_name(function);
    if (call->out.hop == CALL_AT_NODE) {
        record.function = spelling_bare(rib_namespace(bridge->rib), record.function);
    }
    record.error = caller->is_gone ? NULL : error;
    if (error != NULL && error->distance == 0 && error->rule.size > 0) {
        record.fault = CALL_FAULT_OWN_RULE;
        record.fault_at = bridge->config.federation;
    }
    bridge_record_call(bridge, &record);
}

static uint32_t
microseconds_since(const struct bridge *bridge, struct instant from)
{
    return (uint32_t)min_u64(instant_between(from, bridge->now.mono) / US_NS, UINT32_MAX);
}

/* The hop record of this bridge, and then `further`, in bridge->out. */
static void
compose_hops(
    struct bridge *bridge, const struct caller *caller, struct span rule, struct span further)
{
    const struct call *call = caller->call;
    const uint32_t took_us = microseconds_since(bridge, caller->started_at);
    const struct link_hop hop = {
        .took_us = took_us,
        .next_us = call->out.hop == CALL_IDLE
                       ? 0
                       : (uint32_t)min_u64(microseconds_since(bridge, call->out.sent_at), took_us),
        .bridge = bridge->config.name,
        .rule = rule,
    };
    buf_reset(&bridge->out);
    link_hop_encode(&bridge->out, &hop);
    if (bridge->out.size + further.size <= HOPS_SIZE_MAX) {
        buf_add(&bridge->out, further);
    }
}

/* The hop records of a reply to the far side, which last until the next step. Empty: the call is not traced. */
static struct span
hops_for_reply(struct bridge *bridge, const struct caller *caller, struct span further)
{
    if (!caller->sampled) {
        return SPAN_NONE;
    }
    const struct rib_export *exported =
        rib_find_export(bridge->rib, caller->session, caller->route_id);
    compose_hops(bridge, caller,
        exported == NULL ? SPAN_NONE
                         : rib_charged_rule_id(bridge->rib, exported, caller->call->export_rule),
        further);
    return arena_copy(&bridge->arena, bridge_composed(bridge));
}

/* The hop records behind this bridge of a refused call. A released far bridge sends none, so its error stands in for them. */
static struct span
hops_of_error(struct bridge *bridge, const struct caller *caller, const struct call_error *error)
{
    if (!caller->sampled || span_equal(error->hop, bridge->config.name) || error->hops.size > 0 ||
        error->rule.size > NAME_SIZE_MAX) {
        return error->hops;
    }
    buf_reset(&bridge->out);
    link_hop_encode(&bridge->out, &(struct link_hop){ .bridge = error->hop, .rule = error->rule });
    return arena_copy(&bridge->arena, bridge_composed(bridge));
}

/* Keep the way of a call of the cluster that asked to be traced. Without memory it is forgotten. */
static void
note_trace(struct bridge *bridge, const struct caller *caller, uint32_t result, struct span hops)
{
    const struct call *call = caller->call;
    if (!caller->sampled || call->out.session == SESSION_NONE || call->out.hop == CALL_AT_SIBLING) {
        return;
    }
    const struct rib_import *import =
        rib_find_import(bridge->rib, call->out.session, call->out.route_id);
    compose_hops(
        bridge, caller, import == NULL ? SPAN_NONE : rib_import_rule_id(bridge->rib, import), hops);
    size_t size = trace_id_of(caller).size + call->function.size + bridge->out.size;
    if (bridge->traces.count == TRACES_MAX) {
        fifo_pop(&bridge->traces, session_id_link(call->out.session));
    }
    struct call_trace *trace =
        fifo_push(&bridge->traces, session_id_link(call->out.session), sizeof(*trace) + size);
    if (trace == NULL) {
        return;
    }
    struct packer packer = pack_into(trace + 1, size);
    *trace = (struct call_trace){
        .at = bridge->now.wall, .session = call->out.session, .result = call_result_name(result)
    };
    trace->cached = cache_note_of(caller, result);
    trace->id = pack_text(&packer, trace_id_of(caller));
    trace->function = pack_text(&packer, call->function);
    trace->hops = pack_text(&packer, buf_span(&bridge->out));
    pack_done(&packer);
}

/* Answers. */

static void
send_reply(struct bridge *bridge, const struct caller *caller, struct link_reply reply)
{
    reply.call_id = caller->call_id;
    if (!caller->is_gone) {
        link_calls_reply(bridge, bridge_session(bridge, caller->session), &reply);
    }
}

static void
reply_error(struct bridge *bridge, const struct caller *caller, const struct call_error *error)
{
    const struct span hops = hops_for_reply(bridge, caller, hops_of_error(bridge, caller, error));
    struct call_error told = *error;
    told.side = CALL_FAR;
    /* A reply has no field for the name of the bridge that made the error, so the text names one behind us. */
    if (!span_equal(error->hop, bridge->config.name)) {
        buf_reset(&bridge->out);
        buf_add(&bridge->out, error->hop);
        buf_add_text(&bridge->out, ": ");
        buf_add(&bridge->out, error->text);
        struct span text = bridge_composed(bridge);
        told.text = text.size > 0 ? text : error->text;
    }
    record_inbound(bridge, caller, call_result_index(error->code), &told, SPAN_NONE);
    send_reply(bridge, caller,
        (struct link_reply){
            .status = LINK_REPLY_ERROR,
            .code = (uint16_t)told.code,
            .rule = told.rule,
            .not_run = told.not_run,
            .distance = told.distance,
            .body = told.text,
            .hops = hops,
        });
}

static void
answer_error(struct bridge *bridge, const struct caller *caller, const struct call_error *error)
{
    const struct call *call = caller->call;
    switch (call->origin) {
    case CALL_FROM_CLUSTER: {
        buf_reset(&bridge->out);
        call_error_encode(&bridge->out, error, call->function,
            member_caller_dialect(bridge->member, caller->back));
        struct span body = bridge_composed(bridge);
        member_answer(bridge->member, caller->back, false,
            body.size == 0 ? SPAN(FABRIC_ERROR_UNKNOWN) : body);
        note_trace(
            bridge, caller, call_result_index(error->code), hops_of_error(bridge, caller, error));
        break;
    }
    case CALL_FROM_LINK:
        reply_error(bridge, caller, error);
        break;
    case CALL_FROM_PROBE:
        probes_fail(bridge, bridge_session(bridge, caller->session), caller->probe, error);
        break;
    }
}

/* false: the result may not cross the link, and the far side was told so. */
static bool
reply_result(struct bridge *bridge, const struct caller *caller, struct link_reply reply)
{
    const struct call *call = caller->call;
    struct call_error error;
    if (call_limit_check_result(caller->limit, reply.body.size) != CALL_LIMIT_OK) {
        error = bridge_limit_error(bridge, caller->limit, CALL_LIMIT_RESULT, reply.body.size);
    } else if (reply.body.size > link_calls_body_max(bridge_session(bridge, caller->session))) {
        error = bridge_call_error(
            bridge, CALL_PAYLOAD_TOO_LARGE, "the result is larger than the partner's bridge takes");
    } else {
        reply.hops = hops_for_reply(bridge, caller, reply.hops);
        reply.took_us = (uint32_t)max_u64(microseconds_since(bridge, caller->started_at), 1);
        reply.deadline = caller->deadline;
        reply.route_id = caller->route_id;
        reply.uncompressed = reply.uncompressed || call->uncompressed;
        record_inbound(bridge, caller,
            reply.status == LINK_REPLY_OK ? CALL_RESULT_OK : CALL_RESULT_FAILED, NULL, reply.body);
        send_reply(bridge, caller, reply);
        return true;
    }
    reply_error(bridge, caller, &error);
    return false;
}

/* The end. */

static inline void
cancel_open_attempts(struct bridge *bridge, const struct call *call)
{
    struct attempt *open;
    while (attempts_count(call) > 0 && (open = attempts_find(bridge, call, SESSION_NONE)) != NULL) {
        open->outcome = ATTEMPT_LOST;
        (void)link_calls_cancel(bridge, bridge_session(bridge, open->session), call->ticket.number);
    }
}

static void
release_cached(struct bridge *bridge, struct call *call)
{
    if (call->shared != NULL) {
        cache_release_call(bridge, call->shared);
        call->shared = NULL;
    }
    if (call->waiting != NULL) {
        deliveries_release(&bridge->calls.deliveries, call->waiting);
        call->waiting = NULL;
    }
}

static void
remove_call(struct bridge *bridge, struct call *call)
{
    cancel_open_attempts(bridge, call);
    if (call->origin == CALL_FROM_LINK) {
        LIST_EACH (struct caller, caller, &call->callers, in_call) {
            bridge_session(bridge, caller->session)->counters.from_link.in_flight -=
                !caller->is_gone;
        }
    }
    if (call->repeat != NULL) {
        repeats_forget(&bridge->repeats, call->repeat);
    }
    if (call->cached.use != CACHE_UNUSED) {
        release_cached(bridge, call);
    }
    call_table_remove(&bridge->calls, call);
}

/* The callers from links and the table of repeats all get the result. */
static void
reply_to_all(struct bridge *bridge, struct call *call, const struct link_reply *result)
{
    struct identity *exported_as = call_caller(call)->exported_as;
    struct link_reply reply = {
        .status = result->status,
        .body = result->body.size > 0             ? result->body
                : result->status == LINK_REPLY_OK ? SPAN("null")
                                                  : SPAN(FABRIC_ERROR_UNKNOWN),
        .hops = result->hops,
        .uncompressed = call->uncompressed || result->uncompressed,
    };
    if (reply.status != LINK_REPLY_OK && call->out.served_as != NULL &&
        call->out.served_as != exported_as) {
        /* A function's error gets the name that the far side knows. */
        const struct function_identity from = identity_view(call->out.served_as);
        const struct function_identity to = identity_view(exported_as);
        struct span body = function_rename_json(reply.body, SPAN_NONE, &from, &to, &bridge->arena);
        reply.body = body.size > 0 ? body : SPAN(FABRIC_ERROR_UNKNOWN);
    }
    call->result_size = (uint32_t)reply.body.size;
    bool passed = false;
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        passed |= reply_result(bridge, caller, reply);
    }
    if (passed && call->repeat != NULL) {
        reply.hops = SPAN_NONE; /* whoever asks again gets the answer, not its way */
        repeats_answered(&bridge->repeats, call->repeat, &reply, bridge->now.mono);
        call->repeat = NULL;
    }
}

/* Answers from the cache, and of shared calls (deliveries.h). */

static uint32_t
result_of_delivery(const struct call *call, enum member_call_result sent)
{
    switch (sent) {
    case MEMBER_CALL_OK:
        return call->has_failed ? CALL_RESULT_FAILED : CALL_RESULT_OK;
    case MEMBER_CALL_NOT_CONNECTED:
        return call_result_index(CALL_TIMED_OUT); /* like any caller that has left */
    case MEMBER_CALL_TOO_LARGE:
        return call_result_index(CALL_PAYLOAD_TOO_LARGE);
    case MEMBER_CALL_CONGESTED:
    case MEMBER_CALL_TOO_MANY:
    case MEMBER_CALL_OVERLOADED:
        break;
    }
    return call_result_index(CALL_OVERLOADED);
}

/* Each caller is a call of its own in the records. true: it was the last one, and the call is freed. */
static bool
answer_caller(struct bridge *bridge, struct caller *caller, struct span body, struct span hops)
{
    struct call *call = caller->call;
    uint32_t counted = result_of_delivery(
        call, member_answer(bridge->member, caller->back, !call->has_failed, body));
    note_trace(bridge, caller, counted, hops);
    record_outbound(bridge, caller, counted, NULL, body);
    if (call_has_one_caller(call)) {
        remove_call(bridge, call);
        return true;
    }
    if (call->out.hop == CALL_AT_SIBLING && caller == call_caller(call)) {
        call->out.hop = CALL_IDLE; /* the sibling has counted only this one */
    }
    call_table_remove_caller(&bridge->calls, caller);
    return false;
}

static void
fail_for_memory(struct bridge *bridge, struct call *call)
{
    const struct call_error error =
        bridge_call_error(bridge, CALL_OVERLOADED, "the bridge has no memory for the answer");
    finish_with_error(bridge, call, &error);
}

/* Answer the callers that need not wait. true: none is left, and the call is freed. */
static bool
deliver(struct bridge *bridge, struct call *call, struct span body, struct span hops)
{
    struct deliveries *deliveries = &bridge->calls.deliveries;
    /* Actions point to the body. One that has not arrived in this step may be freed before they are performed. */
    bool outlasts_step = call->cached.use == CACHE_MISS && call->waiting == NULL;
    bool is_multiplied =
        !call_has_one_caller(call) || (!outlasts_step && body.size > DELIVERIES_ENVELOPE_SIZE);
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        if (is_multiplied) {
            if (!deliveries_has_budget(deliveries)) {
                break;
            }
            if (member_is_caller_congested(bridge->member, caller->back)) {
                continue;
            }
            deliveries_count(deliveries, body.size);
        }
        if (!outlasts_step) {
            body = arena_copy(&bridge->arena, body);
            outlasts_step = true;
            if (body.size == 0) {
                fail_for_memory(bridge, call);
                return true;
            }
        }
        if (answer_caller(bridge, caller, body, hops)) {
            return true;
        }
    }
    return false;
}

/* The call gives up all but its callers, who keep their deadlines. false: no memory. */
static bool
await_callers(struct bridge *bridge, struct call *call, struct span body)
{
    struct call_table *table = &bridge->calls;
    const struct link_call *message = &call->request->message;
    const struct answer_key key =
        answer_key_make(&bridge->hash_key, call->out.route_id, message->args, message->kwargs);
    outbound_leave(bridge, call, false);
    cancel_open_attempts(bridge, call);
    release_cached(bridge, call);
    heap_remove(&table->timers, &call->timer);
    call_limit_release(call->out.limit);
    call->out.limit = NULL;
    call->out.rule_timeout_ns = 0;
    call->request = NULL;
    call->state = CALL_ANSWERED;
    call->waiting = deliveries_hold(&table->deliveries, body, key.hash);
    list_move(&table->deliveries.calls, &call->queue);
    return call->waiting != NULL && call_table_set_caller_timer(table, call_caller(call));
}

static void
note_shared_result(struct bridge *bridge, struct call *call, const struct link_reply *result)
{
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        if (!call->has_failed && caller != call_caller(call)) {
            cache_count_hit(call->shared->scope);
        }
    }
    /* A sibling does not say how old its answer is. */
    if (call->out.hop == CALL_AT_LINK) {
        call->cached.refusal = cache_store_result(bridge, call->shared,
            rib_find_import(bridge->rib, call->out.session, call->out.route_id), call->started_at,
            result);
    }
}

static void
finish_cached(struct bridge *bridge, struct call *call, const struct link_reply *result)
{
    call->has_failed = result->status != LINK_REPLY_OK;
    if (call->shared != NULL) {
        note_shared_result(bridge, call, result);
    }
    if (!deliver(bridge, call, result->body, result->hops) &&
        !await_callers(bridge, call, result->body)) {
        fail_for_memory(bridge, call);
    }
}

void
finish_deliver_waiting(struct bridge *bridge)
{
    struct deliveries *deliveries = &bridge->calls.deliveries;
    LIST_EACH (struct call, call, &deliveries->calls, queue) {
        if (!deliveries_has_budget(deliveries)) {
            break;
        }
        (void)deliver(bridge, call, call->waiting->body, SPAN_NONE);
    }
}

void
finish_with_result(struct bridge *bridge, struct call *call, const struct link_reply *result)
{
    const struct caller *caller = call_caller(call);
    bool ok = result->status == LINK_REPLY_OK;
    uint32_t counted = ok ? CALL_RESULT_OK : CALL_RESULT_FAILED;
    call->result_size = (uint32_t)result->body.size;
    call->far_us = result->took_us;
    switch (call->origin) {
    case CALL_FROM_CLUSTER:
        if (call->cached.use != CACHE_UNUSED) {
            finish_cached(bridge, call, result);
            return;
        }
        member_answer(bridge->member, caller->back, ok, result->body);
        note_trace(bridge, caller, counted, result->hops);
        break;
    case CALL_FROM_LINK:
        reply_to_all(bridge, call, result);
        break;
    case CALL_FROM_PROBE:
        probes_end(bridge, bridge_session(bridge, caller->session), caller->probe,
            ok ? PROBE_OK : PROBE_FAILED,
            ok ? SPAN_NONE : SPAN("the function answered with an error"));
        break;
    }
    record_outbound(bridge, caller, counted, NULL, result->body);
    remove_call(bridge, call);
}

/* Each caller from the cluster is a call of its own in the records, unless it has moved to another call. */
static void
fail_callers(struct bridge *bridge, const struct call *call, const struct call_error *error)
{
    const uint32_t result = call_result_index(error->code);
    LIST_EACH (struct caller, caller, &call->callers, in_call) {
        if (call->origin != CALL_FROM_CLUSTER) {
            answer_error(bridge, caller, error);
        } else if (!caller->is_gone) {
            answer_error(bridge, caller, error);
            record_outbound(bridge, caller, result, error, SPAN_NONE);
        }
    }
    if (call->origin != CALL_FROM_CLUSTER) {
        record_outbound(bridge, call_caller(call), result, error, SPAN_NONE);
    }
}

void
finish_with_error(struct bridge *bridge, struct call *call, const struct call_error *error)
{
    struct call_error told = *error;
    if (attempts_may_have_run(call)) {
        told.not_run = false;
        /* Released bridges take the other two codes for a promise that the call did not run. */
        told.code = call_code_is_outage(told.code) ? CALL_LINK_DOWN : told.code;
    }
    outbound_leave(bridge, call, true);
    fail_callers(bridge, call, &told);
    remove_call(bridge, call);
}

void
finish_unanswered(struct bridge *bridge, struct call *call, enum call_code code)
{
    const struct caller *caller = call_caller(call);
    CHECK(call_has_one_caller(call));
    outbound_leave(bridge, call, true);
    if (call->origin == CALL_FROM_LINK) {
        record_inbound(bridge, caller, call_result_index(code), NULL, SPAN_NONE);
    } else {
        member_drop(bridge->member, caller->back);
    }
    record_outbound(bridge, caller, call_result_index(code), NULL, SPAN_NONE);
    remove_call(bridge, call);
}

void
finish_caller(struct bridge *bridge, struct caller *caller, const struct call_error *error)
{
    struct call *call = caller->call;
    if (call_has_one_caller(call)) {
        if (error != NULL) {
            finish_with_error(bridge, call, error);
        } else {
            finish_unanswered(bridge, call, CALL_TIMED_OUT);
        }
        return;
    }
    if (error != NULL) {
        answer_error(bridge, caller, error);
    } else {
        member_drop(bridge->member, caller->back);
    }
    /* A sibling that has the call counts one caller, and that is one who stays. */
    list_move(&call->callers, &caller->in_call);
    record_outbound(bridge, caller, call_result_index(error != NULL ? error->code : CALL_TIMED_OUT),
        error, SPAN_NONE);
    call_table_remove_caller(&bridge->calls, caller);
}

void
finish_refuse(struct bridge *bridge, const struct call *call, const struct call_error *error)
{
    answer_error(bridge, &call->first, error);
    record_outbound(bridge, &call->first, call_result_index(error->code), error, SPAN_NONE);
}
