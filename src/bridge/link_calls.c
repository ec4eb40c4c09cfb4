/* SPDX-License-Identifier: Apache-2.0 */
/* link_calls.c - frames of calls on their way out. */
#include "bridge/link_calls.h"

/* Heads and tails of a frame around arguments or a result. */
#define FRAME_SLACK ((size_t)64 * 1024)

size_t
link_calls_body_max(const struct bridge *bridge, uint32_t link)
{
    return link_session_frame_size_max(&bridge->ports[link].session) - FRAME_SLACK;
}

bool
link_calls_accepts(struct bridge *bridge, uint32_t link, size_t args_size, struct call_error *error)
{
    const struct link_port *port = &bridge->ports[link];
    *error = (struct call_error){ .side = CALL_NEAR, .hop = bridge->config.name };
    if (!link_session_carries_calls(&port->session)) {
        bool draining = port->session.state == LINK_DRAINING;
        bool full = link_session_is_suspended(&port->session);
        error->code = draining ? CALL_DRAINING : full ? CALL_OVERLOADED : CALL_LINK_DOWN;
        error->text = draining ? SPAN("the far bridge is shutting down")
                      : full   ? SPAN("the link is interrupted, and too many calls wait for it")
                               : SPAN("the link to the federation that serves it is down");
        return false;
    }
    if (port->congested) {
        error->code = CALL_OVERLOADED;
        error->text = SPAN("the link cannot take more calls right now; try again");
        return false;
    }
    if (args_size > link_calls_body_max(bridge, link)) {
        error->code = CALL_PAYLOAD_TOO_LARGE;
        error->text = SPAN("the arguments are larger than the far bridge takes");
        return false;
    }
    return true;
}

bool
link_calls_usable(const struct bridge *bridge, uint32_t link)
{
    const struct link_port *port = &bridge->ports[link];
    return link_session_carries_calls(&port->session) && !port->congested;
}

void
link_calls_send(struct bridge *bridge, uint32_t link, const struct link_call *call)
{
    buf_reset(&bridge->out);
    link_encode_call_head(&bridge->out, call);
    const struct span parts[] = { bridge_composed(bridge), call->args, call->kwargs };
    bridge_touch(bridge, link);
    /* Without memory for its head a frame is not sent, and gets no number. */
    if (parts[0].size > 0) {
        link_session_send_numbered(
            &bridge->ports[link].session, parts, COUNT_OF(parts), bridge->now, &bridge->actions);
    }
}

void
link_calls_reply(struct bridge *bridge, uint32_t link, const struct link_reply *reply)
{
    buf_reset(&bridge->out);
    link_encode_reply_head(&bridge->out, reply);
    struct span head = bridge_composed(bridge);
    bridge_touch(bridge, link);
    if (head.size > 0) {
        link_session_send_reply(
            &bridge->ports[link].session, head, reply->body, bridge->now, &bridge->actions);
    }
}

void
link_calls_reply_error(
    struct bridge *bridge, uint32_t link, uint64_t call_id, const struct call_error *error)
{
    struct link_reply reply = {
        .call_id = call_id,
        .status = LINK_REPLY_ERROR,
        .code = (uint16_t)error->code,
        .rule = error->rule,
        .body = error->text,
    };
    bridge->ports[link].stats.from_link.by_result[call_result_index(error->code)]++;
    link_calls_reply(bridge, link, &reply);
}
