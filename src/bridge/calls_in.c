/* SPDX-License-Identifier: Apache-2.0 */
/* calls_in.c - what a far bridge asks for, judged and given to a node, or to the next link. */
#include "bridge/calls_in.h"

#include "bridge/calls_again.h"
#include "bridge/calls_held.h"
#include "bridge/far_calls.h"
#include "bridge/transit_calls.h"

void
calls_in_refuse(struct bridge *bridge, uint32_t link, const struct link_call *call,
    const struct call_error *error)
{
    struct far_call refused = {
        .link = link,
        .call_id = call->call_id,
        .route_id = call->route_id,
        .started_at = bridge->now.mono,
    };
    call_notes_take(&refused.notes, call);
    far_calls_tell_unsent(bridge, &refused, error);
}

static void
refuse_for(struct bridge *bridge, uint32_t link, const struct link_call *call, enum call_code code,
    const char *text)
{
    const struct call_error error = {
        .code = code,
        .side = CALL_FAR,
        .text = span_from_text(text),
        .hop = bridge->config.name,
    };
    calls_in_refuse(bridge, link, call, &error);
}

static bool
arguments_are_json(struct bridge *bridge, const struct link_call *call)
{
    enum json_kind args;
    enum json_kind kwargs;
    return json_check(call->args, &bridge->tape, &args) == JSON_OK &&
           json_check(call->kwargs, &bridge->tape, &kwargs) == JSON_OK && args == JSON_KIND_ARRAY &&
           kwargs == JSON_KIND_OBJECT;
}

/* Also sets whether that is by its rule. */
static struct instant
far_deadline(const struct bridge *bridge, const struct link_call *call, struct far_call *waiting,
    struct now now)
{
    uint64_t timeout_ns = (uint64_t)call->timeout_ms * MS_NS;
    uint64_t most_ns = bridge_call_time(bridge, waiting->limit);
    timeout_ns = timeout_ns < most_ns ? timeout_ns : most_ns;
    return call_limit_deadline(
        waiting->limit, now.mono, instant_after(now.mono, timeout_ns), &waiting->rule_timeout_ns);
}

static bool
may_enter(struct bridge *bridge, uint32_t link, const struct link_call *call,
    const struct rib_export *exported)
{
    if (exported == NULL) {
        refuse_for(bridge, link, call, CALL_NOT_FOUND, "the function was withdrawn");
    } else if (call->hops_left == 0 || text_list_has(&call->path, bridge->config.federation)) {
        refuse_for(bridge, link, call, CALL_LOOP,
            "the call already passed this federation, or has no hop left");
    } else if (bridge->stop.at_once) {
        refuse_for(bridge, link, call, CALL_DRAINING, "the far bridge is shutting down");
    } else if (call->timeout_ms == 0) {
        refuse_for(bridge, link, call, CALL_DEADLINE_EXCEEDED, "no time was left for the call");
    } else {
        return true;
    }
    return false;
}

/* A call that was admitted waits from now on, and holds `limit` until it ends. NULL: the far side was told. */
static struct far_call *
begin_far(struct bridge *bridge, const struct rib_export *exported, const struct link_call *call,
    struct call_limit *limit, struct now now)
{
    uint32_t link = exported->link;
    struct far_call *waiting = forward_add_far(&bridge->forward, link, call->call_id, now.mono);
    if (waiting == NULL) {
        call_limit_release(limit);
        refuse_for(
            bridge, link, call, CALL_OVERLOADED, "the far bridge has too many calls under way");
        return NULL;
    }
    waiting->route_id = call->route_id;
    waiting->exported_as = identity_retain(exported->out.identity);
    call_notes_take(&waiting->notes, call);
    waiting->sent_at = now.mono;
    waiting->limit = limit;
    waiting->uncompressed = call->uncompressed || exported->uncompressed;
    waiting->deadline = far_deadline(bridge, call, waiting, now);
    if (call->id.size > 0) {
        uint8_t key[LINK_CALL_ID_SIZE];
        waiting->repeat = repeats_begin(&bridge->repeats, link,
            calls_again_key(bridge, exported, call->id, key), waiting->ticket);
    }
    return waiting;
}

/* A node of our cluster is to execute it, or it goes on over another link. */
static void
serve(struct bridge *bridge, const struct rib_export *exported, const struct link_call *call,
    struct call_limit *limit, struct now now)
{
    const struct rib_import *import = rib_export_import(exported);
    if (import == NULL && !arguments_are_json(bridge, call)) {
        call_limit_release(limit);
        refuse_for(bridge, exported->link, call, CALL_INVALID,
            "args must be a JSON array and kwargs a JSON object");
        return;
    }
    struct far_call *waiting = begin_far(bridge, exported, call, limit, now);
    struct call_error error;
    if (waiting == NULL) {
        return;
    }
    bridge->ports[exported->link].stats.from_link.in_flight++;
    enum far_sending sending = import != NULL
                                   ? transit_calls_send(bridge, import, waiting, call, now, &error)
                                   : far_calls_send(bridge, exported, waiting, call, now, &error);
    if (sending == FAR_REFUSED ||
        (sending == FAR_EXPECTED && !calls_held_begin(bridge, waiting, call, now, &error))) {
        far_calls_tell_unsent(bridge, waiting, &error);
        far_calls_end(bridge, waiting);
    }
}

void
calls_in_serve(struct bridge *bridge, uint32_t link, const struct link_call *call, struct now now)
{
    const struct rib_export *exported = rib_find_export(bridge->rib, link, call->route_id);
    if (!may_enter(bridge, link, call, exported) ||
        (call->id.size > 0 && calls_again_recognise(bridge, exported, call, now))) {
        return;
    }
    size_t size = call->args.size + call->kwargs.size;
    const struct call_rule rule = {
        .direction = POLICY_EXPORT,
        .id = rib_export_rule_id(bridge->rib, exported),
        .generation = exported->policy_number,
    };
    struct call_limit *limit;
    /* Before anything that costs more than the call is worth: its arguments were not looked at yet. */
    enum call_limit_result result = bridge_admit(bridge, link, rule, size, &limit);
    if (result != CALL_LIMIT_OK) {
        struct call_error error = bridge_limit_error(bridge, limit, result, size, now);
        calls_in_refuse(bridge, link, call, &error);
        return;
    }
    busy_note(&bridge->busy, POLICY_EXPORT, link, call->route_id, now.mono);
    serve(bridge, exported, call, limit, now);
}

void
calls_in_cancel(struct bridge *bridge, uint32_t link, uint64_t call_id, struct now now)
{
    struct far_call *call = forward_find_asked(&bridge->forward, link, call_id);
    if (call == NULL) {
        return;
    }
    bridge->ports[link].stats.calls_cancelled++;
    if (call->runs_on) {
        /* It counts against limits.in_flight until the node is done. */
        call->orphaned = true;
        bridge->ports[link].stats.from_link.in_flight--;
        return;
    }
    far_calls_record(bridge, call, call_result_index(CALL_TIMED_OUT), NULL);
    if (call->near_call_id != 0) {
        transit_calls_forget(bridge, call, now);
    } else {
        member_abandon(bridge->member, call->ticket, now, &bridge->actions);
    }
    far_calls_end(bridge, call);
}
