/* SPDX-License-Identifier: Apache-2.0 */
/*
 * transit_calls.c - calls that only pass through: in over one link, out over another.
 *
 * Such a call waits in both tables of forward.h. Its end comes from the link it went on over; when the one it came
 * from is gone, nobody waits for it any more. Arguments and results are handed on as they are.
 */
#include "bridge/transit_calls.h"

#include "base/sha256.h"
#include "bridge/far_calls.h"
#include "bridge/link_calls.h"
#include "bridge/near_calls.h"

/* The path it came by, and us behind it. .items NULL: no memory. */
static struct text_list
longer_path(struct bridge *bridge, const struct text_list *path)
{
    struct span *items = arena_take(&bridge->arena, (path->count + 1) * sizeof(*items));
    for (uint32_t i = 0; items != NULL && i < path->count; i++) {
        items[i] = path->items[i];
    }
    if (items != NULL) {
        items[path->count] = bridge->config.federation;
    }
    return (struct text_list){ .items = items, .count = path->count + 1 };
}

/*
 * The next bridge sees all calls in transit as ours, so ids of different partners must differ whatever they choose. The hash has
 * no secret, since our sibling bridges must derive the same id. Empty: the call has no id, or there is no memory.
 */
static struct span
onward_id(struct bridge *bridge, uint32_t link, struct span id)
{
    uint8_t *onward = id.size == 0 ? NULL : arena_take(&bridge->arena, LINK_CALL_ID_SIZE);
    buf_reset(&bridge->out);
    buf_add(&bridge->out, id);
    buf_add(&bridge->out, bridge->link_federations[link]);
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

static bool
may_pass(struct bridge *bridge, const struct rib_import *import, const struct link_call *call,
    struct call_error *error)
{
    struct span next = bridge->config.links[import->link].session.federation;
    if (call->hops_left < 2 || call->path.count >= PATH_COUNT_MAX ||
        text_list_has(&call->path, next)) {
        *error = near_calls_error(
            bridge, CALL_LOOP, "the call already passed that federation, or has no hop left");
        return false;
    }
    size_t args_size = call->args.size + call->kwargs.size;
    return link_calls_accepts(bridge, import->link, args_size, error);
}

enum far_sending
transit_calls_send(struct bridge *bridge, const struct rib_import *import, struct far_call *waiting,
    const struct link_call *call, struct now now, struct call_error *error)
{
    if (!bridge->stopping && near_calls_awaits_restart(bridge, import)) {
        *error = near_calls_error(
            bridge, CALL_LINK_DOWN, "the next bridge announced a restart and has not returned");
        return FAR_EXPECTED;
    }
    far_calls_note_server(waiting, import->in.identity);
    struct text_list path = longer_path(bridge, &call->path);
    if (path.items == NULL) {
        *error = near_calls_error(bridge, CALL_OVERLOADED, "no memory for the call's path");
        return FAR_REFUSED;
    }
    if (!may_pass(bridge, import, call, error)) {
        return FAR_REFUSED;
    }
    const struct near_request request = {
        .import = import,
        .far_ticket = waiting->ticket,
        .command = identity_name(import->in.identity),
        .message = {
            .hops_left = (uint8_t)(call->hops_left - 1),
            .path = path,
            .id = onward_id(bridge, waiting->link, call->id),
            .trace = call->trace, .tracestate = call->tracestate, .uncompressed = waiting->uncompressed,
            .args = call->args,
            .kwargs = call->kwargs,
        },
        .federation = bridge->config.links[import->link].session.federation,
        .deadline = waiting->deadline,
    };
    return near_calls_send(bridge, &request, now, error) ? FAR_SENT : FAR_REFUSED;
}

void
transit_calls_answer(struct bridge *bridge, const struct near_call *call,
    const struct link_reply *reply, struct now now)
{
    struct far_call *far = forward_find_far(&bridge->forward, call->far_ticket);
    if (far != NULL) {
        far_calls_reply_result(
            bridge, far, reply->status == LINK_REPLY_OK, reply->body, reply->hops, now);
        far_calls_end(bridge, far);
    }
}

/* Errors of bridges behind the next one name it in their text, since a reply has no other place for it. */
void
transit_calls_fail(struct bridge *bridge, const struct near_call *call,
    const struct call_error *error, struct now now)
{
    struct far_call *far = forward_find_far(&bridge->forward, call->far_ticket);
    (void)now;
    if (far == NULL) {
        return;
    }
    struct call_error told = *error;
    if (call->may_have_run && call_code_is_outage(told.code)) {
        told.code = CALL_LINK_DOWN; /* the other two promise that it did not run */
    }
    if (!span_equal(error->hop, bridge->config.name)) {
        buf_reset(&bridge->out);
        buf_add(&bridge->out, error->hop);
        buf_add_text(&bridge->out, ": ");
        buf_add(&bridge->out, error->text);
        struct span text = bridge_composed(bridge);
        told.text = text.size > 0 ? text : error->text;
    }
    far_calls_tell_error(bridge, far, &told);
    far_calls_end(bridge, far);
}

void
transit_calls_forget(struct bridge *bridge, const struct far_call *call, struct now now)
{
    struct near_call *near = forward_find_near(&bridge->forward, call->near_call_id);
    (void)now;
    if (near != NULL) {
        (void)link_calls_cancel(bridge, near->link, near->call_id);
        near_calls_end(bridge, near, call_result_index(CALL_LINK_DOWN), NULL);
    }
}
