/* SPDX-License-Identifier: Apache-2.0 */
/* far_calls.c - from the choice of a node to the reply. */
#include "bridge/far_calls.h"

#include "bridge/link/link_hop.h"
#include "bridge/link_calls.h"
#include "bridge/providers.h"
#include "core/wire/function_rename.h"

/* Of all hops together, which have to fit into the head of a REPLY. */
#define FAR_HOPS_MAX ((size_t)48 * 1024)

/* Whether a call can be sent to a node, the best first. */
enum reach {
    REACH_HEALTHY = 0, /* now, and its circuit breaker is not open */
    REACH_CONNECTED,   /* now */
    REACH_EXPECTED,    /* soon: member_connecting() */
    REACH_ANY,
};

struct admission {
    const struct bridge *bridge;
    const struct rib_export *exported;
    enum reach reach; /* only such nodes */
    bool repeats;     /* only functions that may run twice: the call may come again */
    uint32_t except;  /* catalog_node.number of a node that did not run the call; or 0 */
    struct now now;
};

static struct breaker_key
provider_of(const struct rib_export *exported, const struct catalog_entry *entry)
{
    return (struct breaker_key){ exported->route_id, exported->link, entry->node->number };
}

static bool
is_within(const struct admission *admission, const struct catalog_entry *entry)
{
    struct span node_id = entry->node->descriptor.key.node_id;
    const struct member *member = admission->bridge->member;
    switch (admission->reach) {
    case REACH_HEALTHY:
        return member_connected(member, node_id) &&
               !breakers_is_open(&admission->bridge->breakers,
                   provider_of(admission->exported, entry), admission->now.mono);
    case REACH_CONNECTED:
        return member_connected(member, node_id);
    case REACH_EXPECTED:
        return member_connecting(member, node_id, admission->now);
    case REACH_ANY:
        return true;
    }
    return false;
}

static bool
is_exported(void *owner, const struct catalog_entry *entry)
{
    const struct admission *admission = owner;
    const struct bridge *bridge = admission->bridge;
    return entry->node->number != admission->except &&
           rib_export_leads_to(bridge->rib, admission->exported, entry) &&
           (!admission->repeats ||
               text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_IDEMPOTENT))) &&
           is_within(admission, entry) &&
           !rib_has_denied_twin(bridge->rib, admission->exported->link, entry);
}

/* The best node within the first reach that has one: *reach is which. */
static const struct catalog_entry *
choose_node(struct bridge *bridge, const struct rib_export *exported, bool may_repeat,
    uint32_t except, struct now now, enum reach *reach)
{
    static const struct text_list no_more = { .count = 0 };
    struct admission admission = {
        .bridge = bridge,
        .exported = exported,
        /* An export may stand for others that do not have the tag. */
        .repeats = may_repeat && text_list_has(&kept_attributes(&exported->out)->tags,
                                     SPAN(FUNCTION_TAG_IDEMPOTENT)),
        .except = except,
        .now = now,
    };
    struct catalog_query query = {
        .function = rib_export_source_name(exported),
        .functions = exported->merge ? rib_export_sources(exported, &bridge->arena) : no_more,
        .local_cluster = bridge->config.member.cluster_id,
        .target_cluster = bridge->config.member.cluster_id,
        .except_node = bridge->config.member.url,
        .filter_owner = &admission,
        .filter = is_exported,
    };
    const struct catalog_entry *entry = member_select(bridge->member, &query, now);
    while (entry == NULL && admission.reach < REACH_ANY) {
        admission.reach++;
        entry = member_select(bridge->member, &query, now);
    }
    *reach = admission.reach;
    return entry;
}

static bool
send_to_node(struct bridge *bridge, const struct catalog_entry *entry, struct far_call *waiting,
    const struct link_call *call, struct now now, struct call_error *error)
{
    const struct function_key key = catalog_endpoint(entry).key;
    /* Exactly this version: the node may serve others under the same name that policy keeps in. */
    struct span constraint = bridge_exact_version(bridge, key.identity.version);
    if (constraint.size == 0) {
        error->code = CALL_OVERLOADED;
        error->text = SPAN("the far bridge is out of memory");
        return false;
    }
    struct member_call out = {
        .ticket = waiting->ticket,
        .function = key.identity.name,
        .function_id = key.identity.function_id,
        .version_constraint = constraint,
        .again = waiting->second_node,
        .resources = key.resources,
        .target_node = key.node_id,
        .args = call->args,
        .kwargs = call->kwargs,
        .deadline = waiting->deadline,
        .traceparent = call->trace,
        .tracestate = call->tracestate,
        .federation = bridge->link_federations[waiting->link],
        .share = waiting->link + 1,
    };
    waiting->sent_at = now.mono;
    switch (member_call(bridge->member, &out, now, &bridge->actions)) {
    case MEMBER_CALL_OK:
        return true;
    case MEMBER_CALL_NOT_CONNECTED:
        error->code = CALL_REMOTE_FAILED;
        error->text = SPAN("the node that serves it is not connected to the far bridge");
        return false;
    case MEMBER_CALL_CONGESTED:
    case MEMBER_CALL_TOO_MANY:
        error->code = CALL_OVERLOADED;
        error->text = SPAN("the far cluster has too many calls under way");
        return false;
    case MEMBER_CALL_TOO_LARGE:
        error->code = CALL_PAYLOAD_TOO_LARGE;
        error->text = SPAN("the arguments are larger than the far node accepts");
        return false;
    }
    return false;
}

void
far_calls_note_server(struct far_call *call, struct identity *function)
{
    identity_release(call->served_as);
    call->served_as = function == call->exported_as ? NULL : identity_retain(function);
}

enum far_sending
far_calls_send(struct bridge *bridge, const struct rib_export *exported, struct far_call *waiting,
    const struct link_call *call, struct now now, struct call_error *error)
{
    enum reach reach;
    const struct catalog_entry *entry =
        choose_node(bridge, exported, call->id.size > 0, waiting->provider.node, now, &reach);
    *error = (struct call_error){ .side = CALL_FAR, .hop = bridge->config.name };
    if (entry == NULL) {
        error->code = CALL_NOT_FOUND;
        error->text = SPAN("no node serves it right now");
        return FAR_REFUSED;
    }
    if (send_to_node(bridge, entry, waiting, call, now, error)) {
        waiting->provider = provider_of(exported, entry);
        far_calls_note_server(waiting, entry->identity);
        waiting->runs_on = waiting->limit != NULL && !member_runs_exactly(bridge->member,
                                                         entry->node->descriptor.key.node_id);
        bool has_other = exported->merge || entry->in_name.next != entry->in_name.prev;
        if (has_other && !waiting->second_node) {
            forward_copy_far(&bridge->forward, waiting, call);
        }
        breakers_note_call(&bridge->breakers, waiting->provider, now.mono);
        return FAR_SENT;
    }
    return reach == REACH_EXPECTED ? FAR_EXPECTED : FAR_REFUSED;
}

void
far_calls_record(struct bridge *bridge, const struct far_call *call, uint32_t result,
    const struct call_error *error)
{
    const struct identity *function = call->served_as != NULL ? call->served_as : call->exported_as;
    if (call->provider.node == 0) {
        const struct rib_export *exported =
            rib_find_export(bridge->rib, call->link, call->route_id);
        function = exported == NULL ? NULL : exported->source;
    }
    const struct call_record record = {
        .link = call->link,
        .direction = POLICY_EXPORT,
        .function = function == NULL ? SPAN_NONE : identity_name(function),
        .started_at = call->started_at,
        .result = result,
        .error = call->orphaned ? NULL : error,
        .route_id = call->route_id,
        .args_size = call->notes.args_size,
        .result_size = call->notes.result_size,
        .trace_id = call_notes_trace_id(&call->notes),
    };
    bridge_record_call(bridge, &record);
}

static void
remove_call(struct bridge *bridge, struct far_call *call)
{
    if (call->repeat != NULL) {
        repeats_forget(&bridge->repeats, call->repeat);
    }
    forward_end_far(&bridge->forward, call);
}

void
far_calls_reply(struct bridge *bridge, const struct far_call *call, const struct link_reply *reply,
    const struct call_error *error)
{
    uint32_t answered = reply->status == LINK_REPLY_OK ? CALL_RESULT_OK : CALL_RESULT_FAILED;
    far_calls_record(
        bridge, call, error == NULL ? answered : call_result_index(error->code), error);
    if (!call->orphaned) {
        link_calls_reply(bridge, call->link, reply);
    }
}

void
far_calls_tell_error(
    struct bridge *bridge, const struct far_call *call, const struct call_error *error)
{
    const struct link_reply reply = {
        .call_id = call->call_id,
        .status = LINK_REPLY_ERROR,
        .code = (uint16_t)error->code,
        .rule = error->rule,
        .not_run = error->not_run,
        .body = error->text,
    };
    far_calls_reply(bridge, call, &reply, error);
}

void
far_calls_tell_unsent(
    struct bridge *bridge, const struct far_call *call, const struct call_error *error)
{
    struct call_error told = *error;
    told.not_run = call_code_is_outage(error->code);
    far_calls_tell_error(bridge, call, &told);
}

static void
tell_error(
    struct bridge *bridge, const struct far_call *call, enum call_code code, const char *text)
{
    const struct call_error error = {
        .code = code,
        .side = CALL_FAR,
        .text = span_from_text(text),
        .hop = bridge->config.name,
    };
    far_calls_tell_error(bridge, call, &error);
}

static uint32_t
microseconds(struct instant from, struct instant to)
{
    uint64_t us = instant_between(from, to) / US_NS;
    return us < UINT32_MAX ? (uint32_t)us : UINT32_MAX;
}

/* Ours, and those of the bridges behind us. */
static struct span
tell_hops(struct bridge *bridge, const struct far_call *call, struct span further, struct now now)
{
    const struct rib_export *exported = rib_find_export(bridge->rib, call->link, call->route_id);
    const struct link_hop hop = {
        .took_us = microseconds(call->started_at, now.mono),
        .next_us = microseconds(call->sent_at, now.mono),
        .bridge = bridge->config.name,
        .rule = exported == NULL ? SPAN_NONE : rib_export_rule_id(bridge->rib, exported),
    };
    buf_reset(&bridge->out);
    link_hop_encode(&bridge->out, &hop);
    if (bridge->out.size + further.size <= FAR_HOPS_MAX) {
        buf_add(&bridge->out, further);
    }
    return bridge_composed(bridge);
}

/* A function's error, under the name that the far side knows. */
static struct span
renamed_error(struct bridge *bridge, const struct far_call *call, struct span error)
{
    if (call->served_as == NULL) {
        return error;
    }
    const struct function_identity from = identity_view(call->served_as);
    const struct function_identity to = identity_view(call->exported_as);
    return function_rename_json(error, SPAN_NONE, &from, &to, &bridge->arena);
}

/* A node answered, or the next bridge: the far side gets it, or hears why not. */
void
far_calls_reply_result(struct bridge *bridge, struct far_call *call, bool ok, struct span body,
    struct span hops, struct now now)
{

    body = ok ? body : renamed_error(bridge, call, body);
    call->notes.result_size = (uint32_t)body.size;
    struct link_reply reply = {
        .call_id = call->call_id,
        .status = ok ? LINK_REPLY_OK : LINK_REPLY_FAILED,
        .body = body.size > 0 ? body : SPAN("{}"),
        .hops = call->notes.sampled ? tell_hops(bridge, call, hops, now) : SPAN_NONE,
        .deadline = call->deadline,
        .route_id = call->route_id,
        .uncompressed = call->uncompressed,
    };
    if (call_limit_check_result(call->limit, reply.body.size) != CALL_LIMIT_OK) {
        struct call_error error =
            bridge_limit_error(bridge, call->limit, CALL_LIMIT_RESULT, reply.body.size, now);
        far_calls_tell_error(bridge, call, &error);
    } else if (reply.body.size > link_calls_body_max(bridge, call->link)) {
        tell_error(
            bridge, call, CALL_PAYLOAD_TOO_LARGE, "the result is larger than the far bridge takes");
    } else {
        far_calls_reply(bridge, call, &reply, NULL);
        reply.hops = SPAN_NONE; /* whoever asks again gets the answer, not its way */
        if (call->repeat != NULL) {
            repeats_answered(&bridge->repeats, call->repeat, &reply, now.mono);
            call->repeat = NULL;
        }
    }
}

void
far_calls_end(struct bridge *bridge, struct far_call *call)
{
    bridge->ports[call->link].stats.from_link.in_flight -= !call->orphaned;
    remove_call(bridge, call);
}

void
far_calls_forget(struct bridge *bridge, struct far_call *call)
{
    far_calls_record(bridge, call, call_result_index(CALL_LINK_DOWN), NULL);
    remove_call(bridge, call);
}

void
far_calls_tell_timeout(struct bridge *bridge, const struct far_call *call, struct now now)
{
    if (call->rule_timeout_ns > 0) {
        struct call_error error =
            bridge_timeout_error(bridge, call->limit, call->rule_timeout_ns, now);
        far_calls_tell_error(bridge, call, &error);
    } else if (call->held != NULL) {
        tell_error(bridge, call, CALL_DEADLINE_EXCEEDED,
            "the node that serves it was not connected to the far bridge in time");
    } else {
        tell_error(bridge, call, CALL_DEADLINE_EXCEEDED, "the far node did not answer in time");
    }
}

/* The node has refused the call without running it: another node gets it, once, or the far side may try elsewhere. */
static void
take_refusal(struct bridge *bridge, struct far_call *call, struct span body, struct now now)
{
    bool busy = span_is(body, MEMBER_ERROR_POOL_FULL);
    const struct rib_export *exported = rib_find_export(bridge->rib, call->link, call->route_id);
    struct call_error error;
    if (call->copy != NULL && !call->second_node && exported != NULL) {
        call->second_node = true;
        if (far_calls_send(bridge, exported, call, &call->copy->message, now, &error) == FAR_SENT) {
            return;
        }
    }
    error = (struct call_error){
        .code = busy ? CALL_OVERLOADED : CALL_NOT_FOUND,
        .side = CALL_FAR,
        .text = busy ? SPAN("all connections to the far server are busy; the call did not run")
                     : SPAN("the far node does not serve it now; the call did not run"),
        .hop = bridge->config.name,
    };
    far_calls_tell_unsent(bridge, call, &error);
    far_calls_end(bridge, call);
}

void
far_calls_answered(void *owner, uint64_t ticket, enum member_outcome outcome, struct span body,
    struct now now, struct actions *actions)
{
    struct bridge *bridge = owner;
    (void)actions;
    bridge->looking.is_call = true;
    struct far_call *call = forward_find_far(&bridge->forward, ticket);
    if (call == NULL) {
        return;
    }
    switch (outcome) {
    case MEMBER_ANSWERED:
    case MEMBER_FAILED:
        if (outcome == MEMBER_FAILED && member_error_did_not_run(bridge->member, body)) {
            take_refusal(bridge, call, body, now);
            return;
        }
        providers_note_answer(bridge, call->provider, outcome == MEMBER_ANSWERED, body);
        far_calls_reply_result(bridge, call, outcome == MEMBER_ANSWERED, body, SPAN_NONE, now);
        break;
    case MEMBER_TIMED_OUT:
        providers_note_error(bridge, call->provider, CALL_DEADLINE_EXCEEDED);
        far_calls_tell_timeout(bridge, call, now);
        break;
    case MEMBER_LOST:
        providers_note_error(bridge, call->provider, CALL_REMOTE_FAILED);
        tell_error(
            bridge, call, CALL_REMOTE_FAILED, "the far node's connection broke before it answered");
        break;
    }
    far_calls_end(bridge, call);
}
