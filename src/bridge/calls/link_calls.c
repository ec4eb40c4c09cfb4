/* SPDX-License-Identifier: Apache-2.0 */
/* link_calls.c - frames of calls on their way out. */
#include "bridge/calls/link_calls.h"

#include "base/minmax.h"
#include "bridge/protocol/link_scheduler.h"

/* Heads and tails of a frame around arguments or a result. */
#define FRAME_SLACK ((size_t)64 * 1024)

/* The memory of a queued call, apart from its arguments. */
#define QUEUED_HEAD_SIZE ((size_t)2 * 1024)

size_t
link_calls_body_max(const struct session *session)
{
    return link_session_frame_size_max(&session->protocol) - FRAME_SLACK;
}

/* Returns false. */
static bool
refuse_overloaded(
    struct bridge *bridge, struct session *session, const char *text, struct call_error *error)
{
    session->protocol.stats.traffic.calls_refused++;
    *error = bridge_call_error(bridge, CALL_OVERLOADED, text);
    error->is_link_full = true;
    return false;
}

static bool
exceeds_memory_max(const struct session *session, size_t args_size)
{
    const struct mem *mem = session->protocol.sender.queue.mem;
    return mem->used + args_size + QUEUED_HEAD_SIZE > mem->cap;
}

/* A small call may exceed the link's share, but not memory_max. */
static bool
has_memory(const struct session *session, size_t args_size)
{
    return !exceeds_memory_max(session, args_size) &&
           link_session_has_room(&session->protocol, args_size);
}

bool
link_calls_can_spare(const struct session *session, size_t size)
{
    const struct share_pool pool = link_scheduler_pool(&session->protocol);
    return pool.used + size <= pool.capacity;
}

bool
link_calls_fits(const struct session *session, size_t args_size)
{
    return !session->reachability.is_congested && args_size <= link_calls_body_max(session) &&
           link_session_carries_calls(&session->protocol) && has_memory(session, args_size);
}

bool
link_calls_accepts(
    struct bridge *bridge, struct session *session, size_t args_size, struct call_error *error)
{
    if (args_size > link_calls_body_max(session)) {
        *error = bridge_call_error(bridge, CALL_PAYLOAD_TOO_LARGE,
            "the arguments are larger than the partner's bridge takes");
        return false;
    }
    if (link_calls_fits(session, args_size)) {
        return true;
    }
    bool is_memory_full = exceeds_memory_max(session, args_size);
    (void)refuse_overloaded(bridge, session,
        is_memory_full ? "memory_max is reached; try again"
        : has_memory(session, args_size)
            ? "the link cannot take more calls right now; try again"
            : "the link's share of memory_max has no room for the call; try again",
        error);
    error->is_link_full = !is_memory_full;
    return false;
}

bool
link_calls_in_time(struct bridge *bridge, struct session *session, size_t args_size,
    struct instant deadline, struct call_error *error)
{
    return link_session_admits_call(&session->protocol, args_size, deadline, bridge->now.mono) ||
           refuse_overloaded(bridge, session,
               "the link cannot carry the call in time; it was not executed", error);
}

bool
link_calls_can_reply(struct bridge *bridge, struct session *session, const struct link_call *call,
    const struct rib_export *exported, struct call_error *error)
{
    struct link_session *protocol = &session->protocol;
    uint64_t time_ns = call->timeout_ms * MS_NS;
    if (exported != NULL && protocol->sender.queue.memory > 0) {
        const struct call_limit *limit = call_limits_find(
            &session->link->call_limits, POLICY_EXPORT, rib_export_rule_id(bridge->rib, exported));
        bool has_timeout = limit != NULL && limit->limits.timeout_ns > 0;
        time_ns = min_u64(
            time_ns, has_timeout ? limit->limits.timeout_ns : bridge->config.call_timeout_ns);
    }
    return link_session_admits_reply(protocol, call->route_id, time_ns, bridge->now.mono) ||
           refuse_overloaded(bridge, session,
               "the link cannot carry the result in time; the call was not executed", error);
}

bool
link_calls_is_silent(const struct bridge *bridge, const struct session *session)
{
    return link_session_is_silent(&session->protocol, bridge->now.mono);
}

void
link_calls_send(struct bridge *bridge, struct session *session, const struct link_call *call)
{
    link_session_send_call(&session->protocol, call, bridge->now, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
}

void
link_calls_reply(struct bridge *bridge, struct session *session, const struct link_reply *reply)
{
    link_session_send_reply(&session->protocol, reply, bridge->now, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
}

bool
link_calls_cancel(struct bridge *bridge, struct session *session, uint64_t call_id)
{
    bool unsent = link_session_cancel(&session->protocol, call_id, bridge->now, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
    return unsent;
}

bool
link_calls_recall(struct bridge *bridge, struct session *session, uint64_t call_id)
{
    bool sent = link_session_recall(&session->protocol, call_id, bridge->now, &bridge->actions);
    work_scheduler_mark_sent(bridge, session);
    return sent;
}

const struct link_message *
link_calls_find_queued(const struct session *session, uint64_t call_id)
{
    return link_queue_find(&session->protocol.sender.queue, LINK_FRAME_CALL, call_id);
}
