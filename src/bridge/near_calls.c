/* SPDX-License-Identifier: Apache-2.0 */
/* near_calls.c - a call over a link: what its rule allows, its place in the table, its end. */
#include "bridge/near_calls.h"

#include "bridge/link/link_hop.h"
#include "bridge/link_calls.h"
#include "bridge/providers.h"

/* Of what may be called twice. */
#define RETRIES_IDEMPOTENT 1u

/* The far side alone cannot make our callers wait longer; an import rule can. */
#define EXPORTED_TIME_MAX_NS (600 * SEC_NS)

struct call_error
near_calls_error(const struct bridge *bridge, enum call_code code, const char *text)
{
    return (struct call_error){
        .code = code,
        .side = CALL_NEAR,
        .text = span_from_text(text),
        .hop = bridge->config.name,
    };
}

bool
near_calls_idempotent(const struct rib_import *import)
{
    return text_list_has(&kept_attributes(&import->out)->tags, SPAN(FUNCTION_TAG_IDEMPOTENT));
}

uint32_t
near_calls_retries(const struct rib_import *import)
{
    uint32_t idempotent = near_calls_idempotent(import) ? RETRIES_IDEMPOTENT : 0;
    return import->retries > idempotent ? import->retries : idempotent;
}

/* The call goes back the way the advertisement came, so it may cross as many borders as that could at first. */
uint8_t
near_calls_hops_back(const struct rib_import *import)
{
    const struct advertisement *in = kept_attributes(&import->in);
    uint64_t hops = (uint64_t)in->path.count - 1 + in->hops_left;
    return hops > UINT8_MAX ? UINT8_MAX : (uint8_t)hops;
}

bool
near_calls_route_works(const struct bridge *bridge, const struct rib_import *import)
{
    return bridge_port_carries(&bridge->ports[import->link]) &&
           !rib_import_is_stale(bridge->rib, import);
}

bool
near_calls_awaits_restart(const struct bridge *bridge, const struct rib_import *import)
{
    return bridge->ports[import->link].session.restart_until.ns > bridge->now.mono.ns &&
           !near_calls_route_works(bridge, import);
}

static uint32_t
remaining_ms(struct instant deadline, struct instant now)
{
    uint64_t ms = instant_between(now, deadline) / MS_NS;
    return ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
}

enum call_limit_result
near_calls_admit(struct bridge *bridge, const struct rib_import *import, size_t args_size,
    struct call_limit **limit)
{
    const struct call_rule rule = {
        .direction = POLICY_IMPORT,
        .id = rib_import_rule_id(bridge->rib, import),
        .generation = import->policy_number,
    };
    return bridge_admit(bridge, import->link, rule, args_size, limit);
}

/* The caller's deadline. If policy gives the function more time than the default, the caller is asked to wait that long. */
static struct instant
deadline_of(struct bridge *bridge, const struct near_request *request,
    const struct call_limit *limit, struct now now)
{
    uint64_t time_ns = bridge_call_time(bridge, limit);
    uint64_t exported_ns = kept_attributes(&request->import->in)->timeout_ms * MS_NS;
    if ((limit == NULL || limit->limits.timeout_ns == 0) && exported_ns > time_ns) {
        time_ns = exported_ns < EXPORTED_TIME_MAX_NS ? exported_ns : EXPORTED_TIME_MAX_NS;
    }
    struct instant longer = instant_after(now.mono, time_ns);
    bool extended = time_ns > bridge->config.call_timeout_ns && request->back != NULL &&
                    longer.ns > request->deadline.ns &&
                    member_extend(bridge->member, request->back, longer, now, &bridge->actions);
    return extended ? longer : request->deadline;
}

static struct near_call *
begin_near(struct bridge *bridge, const struct near_request *request, struct now now,
    struct call_error *error)
{
    const struct rib_import *import = request->import;
    size_t args_size = request->message.args.size + request->message.kwargs.size;
    struct call_limit *limit;
    enum call_limit_result result = near_calls_admit(bridge, import, args_size, &limit);
    if (result != CALL_LIMIT_OK) {
        *error = bridge_limit_error(bridge, limit, result, args_size, now);
        return NULL;
    }
    uint64_t rule_timeout_ns;
    struct instant deadline = call_limit_deadline(
        limit, now.mono, deadline_of(bridge, request, limit, now), &rule_timeout_ns);
    if (!link_calls_in_time(bridge, import->link, args_size, deadline, error)) {
        call_limit_release(limit);
        return NULL;
    }
    struct far_call *far =
        request->far_ticket == 0 ? NULL : forward_find_far(&bridge->forward, request->far_ticket);
    struct near_call *call =
        forward_add_near(&bridge->forward, far == NULL ? import->link : far->account, request->back,
            request->command, deadline, now.mono);
    if (call == NULL) {
        call_limit_release(limit);
        *error = near_calls_error(bridge, CALL_OVERLOADED, "too many calls are under way");
        return NULL;
    }
    call->link = import->link;
    call->started_at.ns -= request->waited_ns;
    call->limit = limit;
    call->rule_timeout_ns = rule_timeout_ns;
    call->far_ticket = request->far_ticket;
    call->probe = request->probe;
    call->no_sibling = request->no_sibling;
    if (request->back != NULL) {
        member_track(request->back, call->call_id);
    }
    if (far != NULL) {
        far->near_call_id = call->call_id;
    }
    call->tried[call->tried_count++] = import->link;
    call->route_id = import->route_id;
    call_notes_take(&call->notes, &request->message);
    bridge->ports[import->link].stats.to_link.in_flight++;
    return call;
}

void
near_calls_send_message(struct bridge *bridge, const struct near_call *call,
    const struct rib_import *import, const struct link_call *message, struct now now)
{
    struct link_call out = *message;
    out.call_id = call->call_id;
    out.route_id = import->route_id;
    out.uncompressed = out.uncompressed || import->uncompressed;
    out.timeout_ms = remaining_ms(forward_near_deadline(call), now.mono);
    breakers_note_call(&bridge->breakers, provider_of_near(call), now.mono);
    link_calls_send(bridge, import->link, &out);
}

bool
near_calls_send(struct bridge *bridge, const struct near_request *request, struct now now,
    struct call_error *error)
{
    struct near_call *call = begin_near(bridge, request, now, error);
    if (call == NULL) {
        return false;
    }
    const struct rib_offer *offer = request->import->offer;
    /* A hub that stops refuses calls in transit, which then wait for its restart. */
    bool may_go_again = rib_has_choice(offer) || bridge->siblings.offers > 0 ||
                        kept_attributes(&request->import->in)->path.count > 1;
    if (may_go_again && call->probe == 0) {
        const struct near_again again = {
            .offer_name = rib_offer_identity(offer).name,
            .offer_mark = rib_offer_mark(bridge->rib, offer),
            .federation = request->federation,
            .origin = request->origin,
            .message = request->message,
            .retries_left = near_calls_retries(request->import),
        };
        (void)forward_keep_near(&bridge->forward, call, &again); /* without memory it goes once */
    }
    near_calls_send_message(bridge, call, request->import, &request->message, now);
    if (call->probe == 0) {
        retry_budget_note_call(&bridge->ports[call->link].retry_budget);
        busy_note(&bridge->busy, POLICY_IMPORT, call->link, request->import->route_id, now.mono);
    }
    return true;
}

void
near_calls_trace(
    struct bridge *bridge, const struct near_call *call, uint32_t result, struct span hops)
{
    if (!call->notes.sampled) {
        return;
    }
    const struct rib_import *import = rib_find_import(bridge->rib, call->link, call->route_id);
    uint64_t took_us = instant_between(call->started_at, bridge->now.mono) / US_NS;
    uint32_t shown_us = took_us < UINT32_MAX ? (uint32_t)took_us : UINT32_MAX;
    const struct link_hop hop = {
        .took_us = shown_us,
        .next_us = shown_us, /* it is sent in the step in which it comes */
        .bridge = bridge->config.name,
        .rule = import == NULL ? SPAN_NONE : rib_import_rule_id(bridge->rib, import),
    };
    buf_reset(&bridge->out);
    link_hop_encode(&bridge->out, &hop);
    buf_add(&bridge->out, hops);
    const struct call_trace trace = {
        .id = call_notes_trace_id(&call->notes),
        .at = bridge->now.wall,
        .link = call->link,
        .result = call_result_name(result),
        .function = call->command,
        .hops = buf_span(&bridge->out),
    };
    traces_note(&bridge->traces, &trace);
}

void
near_calls_end(
    struct bridge *bridge, struct near_call *call, uint32_t result, const struct call_error *error)
{
    const struct call_record record = {
        .link = call->link,
        .direction = POLICY_IMPORT,
        .function = call->command,
        .started_at = call->started_at,
        .result = result,
        .is_probe = call->probe != 0,
        .route_id = call->route_id,
        .args_size = call->notes.args_size,
        .result_size = call->notes.result_size,
        .trace_id = call_notes_trace_id(&call->notes),
        .error = call->back == NULL ? NULL : error, /* probes and far calls report their own */
    };
    bridge->ports[call->link].stats.to_link.in_flight--;
    bridge_record_call(bridge, &record);
    forward_end_near(&bridge->forward, call);
}
