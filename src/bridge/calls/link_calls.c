/* SPDX-License-Identifier: Apache-2.0 */
/* link_calls.c - frames of calls on their way out. */
#include "bridge/calls/link_calls.h"

#include "base/minmax.h"

/* Heads and tails of a frame around arguments or a result. */
#define FRAME_SLACK ((size_t)64 * 1024)

size_t
link_calls_body_max(const struct bridge *bridge, uint32_t link)
{
    return link_session_frame_size_max(&bridge->ports[link].session) - FRAME_SLACK;
}

/* Returns false. */
static bool
refuse_overloaded(struct bridge *bridge, uint32_t link, const char *text, struct call_error *error)
{
    bridge->ports[link].session.stats.traffic.calls_refused++;
    *error = bridge_call_error(bridge, CALL_OVERLOADED, text);
    return false;
}

bool
link_calls_fits(const struct bridge *bridge, uint32_t link, size_t args_size)
{
    const struct link_port *port = &bridge->ports[link];
    return !port->congested && args_size <= link_calls_body_max(bridge, link) &&
           link_session_carries_calls(&port->session) &&
           link_session_has_room(&port->session, args_size);
}

bool
link_calls_accepts(struct bridge *bridge, uint32_t link, size_t args_size, struct call_error *error)
{
    if (args_size > link_calls_body_max(bridge, link)) {
        *error = bridge_call_error(bridge, CALL_PAYLOAD_TOO_LARGE,
            "the arguments are larger than the partner's bridge takes");
        return false;
    }
    return link_calls_fits(bridge, link, args_size) ||
           refuse_overloaded(
               bridge, link, "the link cannot take more calls right now; try again", error);
}

bool
link_calls_in_time(struct bridge *bridge, uint32_t link, size_t args_size, struct instant deadline,
    struct call_error *error)
{
    return link_session_admits_call(
               &bridge->ports[link].session, args_size, deadline, bridge->now.mono) ||
           refuse_overloaded(
               bridge, link, "the link cannot carry the call in time; it was not executed", error);
}

bool
link_calls_can_reply(struct bridge *bridge, uint32_t link, const struct link_call *call,
    const struct rib_export *exported, struct call_error *error)
{
    struct link_session *session = &bridge->ports[link].session;
    uint64_t time_ns = call->timeout_ms * MS_NS;
    if (exported != NULL && session->sender.queue.memory > 0) {
        const struct call_limit *limit = bridge_find_limit(
            bridge, link, POLICY_EXPORT, rib_export_rule_id(bridge->rib, exported));
        bool has_timeout = limit != NULL && limit->limits.timeout_ns > 0;
        time_ns = min_u64(
            time_ns, has_timeout ? limit->limits.timeout_ns : bridge->config.call_timeout_ns);
    }
    return link_session_admits_reply(session, call->route_id, time_ns, bridge->now.mono) ||
           refuse_overloaded(bridge, link,
               "the link cannot carry the result in time; the call was not executed", error);
}

bool
link_calls_is_silent(const struct bridge *bridge, uint32_t link)
{
    return link_session_is_silent(&bridge->ports[link].session, bridge->now.mono);
}

void
link_calls_send(struct bridge *bridge, uint32_t link, const struct link_call *call)
{
    link_session_send_call(&bridge->ports[link].session, call, bridge->now, &bridge->actions);
    bridge_note_sent(bridge, link);
}

void
link_calls_reply(struct bridge *bridge, uint32_t link, const struct link_reply *reply)
{
    link_session_send_reply(&bridge->ports[link].session, reply, bridge->now, &bridge->actions);
    bridge_note_sent(bridge, link);
}

bool
link_calls_cancel(struct bridge *bridge, uint32_t link, uint64_t call_id)
{
    bool unsent =
        link_session_cancel(&bridge->ports[link].session, call_id, bridge->now, &bridge->actions);
    bridge_note_sent(bridge, link);
    return unsent;
}

const struct link_message *
link_calls_find_queued(const struct bridge *bridge, uint32_t link, uint64_t call_id)
{
    return link_queue_find(&bridge->ports[link].session.sender.queue, LINK_FRAME_CALL, call_id);
}
