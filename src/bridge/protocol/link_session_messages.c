/* SPDX-License-Identifier: Apache-2.0 */
/* link_session_messages.c - the calls, replies and table updates that the bridge gives a session, and whether it takes more. */
#include "base/minmax.h"
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_scheduler.h"

/* Further table updates wait in the RIB, where a later change replaces an earlier one. */
#define TABLE_BACKLOG_MAX ((size_t)64 * 1024)
/* The same for all sessions together, since a hub has updates for all of them at once. Each gets an equal part. */
#define TABLE_BACKLOGS_MAX ((size_t)4 * 1024 * 1024)

/* The best compression that a lone message is given the chance to reach. */
#define HOPED_RATIO 4u

/* Replacing a result of this size by an error would save nothing. */
#define TINY_RESULT_SIZE ((size_t)512)

static bool
admits(struct link_session *session, struct link_demand demand, struct instant now)
{
    struct link_sender *sender = &session->sender;
    /* A busy path has a queue of its own. On a short path it is the socket's buffer, and may hold many round trips. */
    uint64_t rate = link_admission_rate(&sender->admission, now);
    uint64_t buffered_ns = rate == 0 ? 0 : sender->outbox.in_flight * SEC_NS / rate;
    uint64_t round_trip_ns = sender->path.round_trip_ns;
    /* A result has only the way back before it. */
    uint64_t transit_ns = demand.kind == LINK_DEMAND_RESULT
                              ? max_u64(round_trip_ns, buffered_ns) - round_trip_ns / 2
                              : max_u64(2 * round_trip_ns, buffered_ns);
    demand.time_ns -= min_u64(demand.time_ns, transit_ns);
    return session->config.admits_all_calls ||
           link_admission_allows(&sender->admission, &sender->queue, &demand, now);
}

/* The head of the message is in session->scratch. */
static bool
submit(struct link_session *session, struct link_outgoing *outgoing, struct now now,
    struct actions *actions)
{
    CHECK(link_session_is_established(session));
    outgoing->parts[0] = buf_span(&session->scratch);
    outgoing->size = outgoing->parts[0].size + outgoing->parts[1].size + outgoing->parts[2].size;
    return !session->scratch.overflowed &&
           link_scheduler_submit(session, outgoing, now.mono, actions);
}

void
link_session_send_call(struct link_session *session, const struct link_call *call, struct now now,
    struct actions *actions)
{
    struct link_outgoing outgoing = {
        .type = LINK_FRAME_CALL,
        .call_id = call->call_id,
        .deadline = instant_after(now.mono, call->timeout_ms * MS_NS),
        .parts = { SPAN_NONE, call->args, call->kwargs },
        .uncompressed = call->uncompressed,
    };
    buf_reset(&session->scratch);
    link_encode_call_head(&session->scratch, call);
    if (!submit(session, &outgoing, now, actions)) {
        actions->lost++;
    }
}

/* The head of the reply is in session->scratch. A result on an idle link delays nothing, so it may always try. */
static bool
admits_result(struct link_session *session, const struct link_reply *reply, struct instant deadline,
    struct instant now)
{
    size_t size = session->scratch.size + reply->body.size;
    link_admission_note_result(&session->sender.admission, reply->route_id, size, now);
    return session->sender.queue.memory == 0 || size <= TINY_RESULT_SIZE ||
           deadline.ns == INSTANT_NEVER.ns ||
           admits(session,
               (struct link_demand){ LINK_DEMAND_RESULT, size, instant_between(now, deadline) },
               now);
}

void
link_session_send_reply(struct link_session *session, const struct link_reply *reply,
    struct now now, struct actions *actions)
{
    bool is_result = reply->status != LINK_REPLY_ERROR;
    struct link_outgoing outgoing = {
        .type = LINK_FRAME_REPLY,
        .call_id = reply->call_id,
        .deadline = is_result && reply->deadline.ns != 0 ? reply->deadline : INSTANT_NEVER,
        .parts = { SPAN_NONE, reply->body },
        .uncompressed = reply->uncompressed,
    };
    buf_reset(&session->scratch);
    link_encode_reply_head(&session->scratch, reply);
    if (is_result && !admits_result(session, reply, outgoing.deadline, now.mono)) {
        session->stats.traffic.messages_expired++;
        link_scheduler_queue_error(session, reply->call_id, LINK_CODE_DEADLINE_EXCEEDED,
            SPAN("the call was executed, but its result would not cross the link in time"),
            now.mono);
    } else if (submit(session, &outgoing, now, actions)) {
        return;
    } else {
        link_scheduler_queue_error(session, reply->call_id,
            is_result ? LINK_CODE_REMOTE_FAILED : reply->code,
            is_result ? SPAN("the call was executed, but the link had no memory for its result")
                      : reply->body,
            now.mono);
    }
    link_scheduler_run(session, now.mono, actions);
}

bool
link_session_send_table(struct link_session *session, struct span frame, uint32_t route_count,
    struct now now, struct actions *actions)
{
    const struct link_outgoing outgoing = {
        .type = link_frame_type_of(frame.data),
        .deadline = INSTANT_NEVER,
        .parts = { frame },
        .size = frame.size,
        .uncompressed = !link_frame_is_divisible(link_frame_type_of(frame.data)),
        .needs_segments = route_count > LINK_BATCH_MAX,
    };
    return link_scheduler_submit(session, &outgoing, now.mono, actions) &&
           !session->sender.overflowed;
}

bool
link_session_wants_table(const struct link_session *session)
{
    size_t backlog = session->sender.queue.lanes[LINK_LANE_TABLE].backlog;
    return link_session_is_greeted(session) && backlog < TABLE_BACKLOG_MAX &&
           backlog * session->link_count < TABLE_BACKLOGS_MAX;
}

uint32_t
link_session_batch_max(const struct link_session *session, struct instant now)
{
    bool large = (session->sender.features & LINK_FEATURE_LARGE_BATCHES) != 0 &&
                 link_scheduler_compresses(session, now);
    return large ? LINK_LARGE_BATCH_MAX : LINK_BATCH_MAX;
}

bool
link_session_cancel(
    struct link_session *session, uint64_t call_id, struct now now, struct actions *actions)
{
    struct link_message *message =
        link_queue_find(&session->sender.queue, LINK_FRAME_CALL, call_id);
    if (message != NULL) {
        /* If it cannot be dropped for lack of memory, it arrives without time left. */
        session->stats.traffic.messages_expired += instant_reached(message->deadline, now.mono);
        message->deadline = now.mono;
        (void)link_scheduler_drop(session, message);
        link_scheduler_run(session, now.mono, actions);
        return true;
    }
    struct link_outgoing outgoing = {
        .type = LINK_FRAME_CANCEL,
        .call_id = call_id,
        .deadline = INSTANT_NEVER,
    };
    buf_reset(&session->scratch);
    link_encode_cancel(&session->scratch, call_id);
    if (link_session_is_established(session)) {
        /* Without memory, the call runs to its end. */
        (void)submit(session, &outgoing, now, actions);
    }
    return false;
}

bool
link_session_recall(
    struct link_session *session, uint64_t call_id, struct now now, struct actions *actions)
{
    if (!link_session_is_established(session)) {
        return false;
    }
    struct link_outgoing outgoing = {
        .type = LINK_FRAME_RECALL,
        .call_id = call_id,
        .deadline = INSTANT_NEVER,
    };
    buf_reset(&session->scratch);
    link_encode_recall(&session->scratch, call_id);
    return submit(session, &outgoing, now, actions);
}

bool
link_session_has_room(const struct link_session *session, size_t size)
{
    size_t held = link_scheduler_memory(session);
    /* As much again as the link holds stays free for results: their calls cannot be refused any more. */
    return held + size <= LINK_MEDIUM_SIZE_MAX ||
           share_allows(link_scheduler_pool(session), held, held + size);
}

bool
link_session_admits_call(
    struct link_session *session, size_t size, struct instant deadline, struct instant now)
{
    if (session->sender.queue.memory == 0 &&
        link_admission_rate(&session->sender.admission, now) == 0) {
        return true;
    }
    bool may_shrink = session->sender.queue.memory == 0 && link_scheduler_compresses(session, now);
    return admits(session,
        (struct link_demand){ LINK_DEMAND_CALL, may_shrink ? size / HOPED_RATIO : size,
            instant_between(now, deadline) },
        now);
}

bool
link_session_admits_reply(
    struct link_session *session, uint64_t route_id, uint64_t time_ns, struct instant now)
{
    if (session->sender.queue.memory == 0) {
        return link_session_has_room(session, 0);
    }
    size_t size = link_admission_expected_result(&session->sender.admission, route_id, now);
    bool admitted =
        link_session_has_room(session, size) &&
        admits(session, (struct link_demand){ LINK_DEMAND_EXPECTED_RESULT, size, time_ns }, now);
    if (!admitted) {
        link_admission_note_refused_call(&session->sender.admission, route_id, now);
    }
    return admitted;
}

bool
link_session_has_transfers(const struct link_session *session)
{
    const struct link_sender *sender = &session->sender;
    const struct link_partial *publication = &session->assembly.lanes[LINK_LANE_TOPICS];
    size_t backlog = sender->queue.backlog - sender->queue.lanes[LINK_LANE_TOPICS].backlog;
    if (!link_session_is_greeted(session)) {
        return link_session_is_moving(session) ||
               backlog > sender->queue.lanes[LINK_LANE_TABLE].backlog;
    }
    if (backlog > 0 ||
        session->assembly.memory > (publication->frame != NULL ? publication->size : 0)) {
        return true;
    }
    return sender->outbox.acked < sender->last_essential ||
           (session->drains && !sender->flow.far_calls_done);
}

bool
link_session_is_flushed(const struct link_session *session)
{
    const struct link_sender *sender = &session->sender;
    bool has_publications =
        link_session_is_greeted(session) && (sender->queue.memory > 0 || sender->outbox.size > 0);
    return !has_publications && !link_session_has_transfers(session);
}
