/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_session_frames.c - what a link session makes of the frames that it receives.
 *
 * A fault ends the session (link_session_break_off); what is left is counted and delivered.
 */
#include "base/cursor.h"
#include "base/minmax.h"
#include "base/reason.h"
#include "bridge/protocol/link_flow.h"
#include "bridge/protocol/link_scheduler.h"
#include "bridge/protocol/link_session_parts.h"
#include "core/conn_cause_wire.h"

/* Missed intervals that are death. */
#define HOLD_FACTOR 3u

static void
deliver(const struct link_turn *turn, enum link_delivery_kind kind, const struct link_frame *frame)
{
    turn->delivery->kind = kind;
    turn->delivery->frame = *frame;
}

static void
refuse_type(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    link_session_refuse_frame(session, turn, LINK_ERROR_PROTOCOL,
        SPAN("a frame that is not allowed in this state"),
        span_from_text(link_frame_type_name(frame->type)));
}

/* The far side ends the session. */
/* Longer than the pauses between the dials of two processes that displace each other. */
#define CLONE_NS (120 * SEC_NS)

/* Another connection with our name has replaced ours, although we had not dialed one. */
static void
note_displaced(struct link_session *session, struct instant now)
{
    struct link_session_stats *stats = &session->stats;
    if (!instant_reached(stats->displaced_until, now)) {
        stats->clone_until = instant_after(now, CLONE_NS);
        stats->is_own_clone = true;
    }
    stats->displaced_until = instant_after(now, CLONE_NS);
}

/* A process that returns after another one was not restarted, so both run. */
static void
note_far_boot(struct link_session *session, uint64_t boot, struct instant now)
{
    struct link_session_stats *stats = &session->stats;
    if (boot != stats->far_boots[0]) {
        if (boot == stats->far_boots[1] && stats->last_error == LINK_ERROR_REPLACED) {
            stats->clone_until = instant_after(now, CLONE_NS);
            stats->is_own_clone = false;
        }
        stats->far_boots[1] = stats->far_boots[0];
        stats->far_boots[0] = boot;
    }
}

static void
receive_error(
    struct link_session *session, const struct link_turn *turn, const struct link_error *error)
{
    /* A code of a later version is known to be an error, no more. */
    bool known = error->code < LINK_ERROR_CODE_COUNT;
    enum link_error_code code = known ? (enum link_error_code)error->code : LINK_ERROR_PROTOCOL;
    struct span text = error->text;
    if (text.size == 0) {
        text = span_from_text(link_error_code_name(code));
    }
    enum conn_cause cause =
        conn_cause_from_wire(error->cause, known ? conn_cause_of_error(code) : CONN_CAUSE_OTHER);
    if (cause == CONN_CAUSE_REPLACED && link_session_is_greeted(session) && session->dialed &&
        session->dial_ticket == 0) {
        note_displaced(session, turn->now.mono);
    }
    session->retry_asked_ns = error->retry_after_ns;
    session->was_asked_on_dial = session->dialed;
    link_session_note_end(session, code, SPAN("the far side says"), text);
    session->stats.ended_far = true;
    session->stats.last_cause = cause;
    /* A bridge that has disabled the link has forgotten our suspended session, so its calls need not wait. */
    bool ends_suspended = code == LINK_ERROR_DISABLED && !link_session_is_greeted(session) &&
                          link_session_is_suspended_with(session, session->far.bridge);
    actions_close(turn->actions, session->conn, 0, span_from_text(session->stats.last_reason));
    link_session_fall(session, turn);
    if (ends_suspended) {
        link_session_end_suspended(session, turn);
    }
}

static void
hear(struct link_session *session, struct instant now)
{
    session->stats.heard_at = now;
    session->sender.flow.asked_at = INSTANT_NEVER;
    if (link_session_is_greeted(session)) {
        uint64_t slower_ns = max_u64(session->config.keepalive_ns, session->far.keepalive_ns);
        session->silent_at = instant_after(now, HOLD_FACTOR * slower_ns);
    }
}

/* Both ends have greeted. */
static void
enter_greeted(
    struct link_session *session, const struct link_turn *turn, const struct link_hello *hello)
{
    struct link_session_stats *stats = &session->stats;
    struct span bridge = session->far.bridge;
    session->far = *hello;
    session->far_frame_size_max = hello->frame_size_max;
    session->far.bridge = bridge;
    session->far.federation = session->config.federation;
    session->far.keepalive_ns = link_session_keepalive_ns(hello->keepalive_ns);
    session->state = LINK_SYNCING;
    session->greet_by = INSTANT_NEVER;
    session->ping_at = instant_after(turn->now.mono, session->config.keepalive_ns);
    session->ping_number = 0;
    session->deferred_pause_ns = 0;
    session->dials_before_pause = 0;
    stats->far_cannot_resume = hello->cannot_resume;
    stats->up_since = turn->now.mono;
    stats->broke_at = INSTANT_NEVER;
    stats->rtt_ns = 0;
    link_session_recall_end(session);
    hear(session, turn->now.mono);
    link_session_note_greeting(session);
    LOG_INFO(session->log, "link.greeted", LOG_SPAN("link", session->config.name),
        LOG_SPAN("bridge", bridge), LOG_U64("dialed", session->dialed),
        LOG_U64("session", session->number), LOG_U64("far_session", hello->session),
        LOG_U64("far_boot", hello->boot), LOG_MS("far_keepalive_ms", session->far.keepalive_ns));
}

static void
begin_session(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    struct link_session_stats *stats = &session->stats;
    if (link_session_is_reconnecting(session) && !link_session_is_moving(session)) {
        link_session_end_reconnecting(session, turn);
    }
    stats->flaps += link_session_is_moving(session);
    link_session_forget_suspended(session, turn->actions->arena);
    stats->began_at = session->sender.began_at = turn->now.mono;
    session->sender.features = frame->hello.features;
    session->has_table = false;
    stats->far_site = (struct link_site){ .bridge_count = 0 };
    enter_greeted(session, turn, &frame->hello);
    link_health_note_session(&stats->health);
    stats->sessions++;
    stats->sequence_sent = 0;
    stats->sequence_acked = 0;
    stats->sequence_received = 0;
    link_flow_mark(session, turn->now.mono, turn->actions);
    deliver(turn, LINK_DELIVERS_GREETED, frame);
}

/* The session cannot go on, although both ends meant it to. */
static void
give_up(struct link_session *session, const struct link_turn *turn, enum link_error_code error,
    struct span what)
{
    link_session_refuse_frame(session, turn, error, what, SPAN_NONE);
    link_session_end_suspended(session, turn);
}

/* Both HELLOs say that the suspended session goes on: take up its place in the sequence. */
static void
resume_session(
    struct link_session *session, const struct link_turn *turn, const struct link_hello *hello)
{
    struct link_session_stats *stats = &session->stats;
    struct link_outbox *outbox = &session->sender.outbox;
    if (hello->received > outbox->acked && link_session_far_may_pause(session)) {
        link_session_clear_stalls(session); /* the far side was reading, only slowly */
    }
    if (hello->received < outbox->acked || hello->received > outbox->added) {
        give_up(session, turn, LINK_ERROR_SEQUENCE,
            SPAN("HELLO has received a number that was not sent, or less than an earlier ACK"));
        return;
    }
    link_outbox_acknowledge(outbox, hello->received);
    stats->sequence_acked = hello->received;
    if (session->sender.overflowed) {
        give_up(session, turn, LINK_ERROR_OVERLOADED,
            SPAN("no room to keep what the partner has not received"));
        return;
    }
    stats->traffic.frames_resent += outbox->added - outbox->acked;
    bool far_synced = session->suspension.far_synced;
    bool moved = link_session_is_moving(session);
    session->suspension.until = INSTANT_NEVER;
    enter_greeted(session, turn, hello);
    if (!moved) {
        /* Else the far side is as far away as it was, and what goes by that stays. */
        link_health_note_session(&stats->health);
    }
    session->far_synced = far_synced;
    session->state = far_synced ? LINK_UP : LINK_SYNCING;
    stats->resumes++;
    turn->delivery->kind = LINK_DELIVERS_RESUMED;
    LOG_INFO(session->log, "link.resumed", LOG_SPAN("link", session->config.name),
        LOG_SPAN("bridge", session->far.bridge), LOG_U64("session", session->number),
        LOG_U64("sent_again", stats->sequence_sent - stats->sequence_acked));
    link_flow_mark(session, turn->now.mono, turn->actions);
}

/* Both operators read this text: ours as the link's reason, the partner's in the ERROR. */
static void
refuse_old_bridge(struct link_session *session, const struct link_turn *turn)
{
    struct reason remedy;
    reason_set(&remedy, "upgrade bridge %.*s of federation %.*s", SPAN_ARGS(session->far.bridge),
        SPAN_ARGS(session->config.federation));
    link_session_refuse_frame(session, turn, LINK_ERROR_VERSION,
        SPAN("version 0.8.0 or later is needed"), span_from_text(remedy.text));
}

static void
receive_hello(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    const struct link_hello *hello = &frame->hello;
    const struct link_session_config *config = &session->config;
    note_far_boot(session, hello->boot, turn->now.mono);
    if (hello->version_min > LINK_VERSION || hello->version_max < LINK_VERSION) {
        link_session_refuse_frame(session, turn, LINK_ERROR_VERSION,
            SPAN("no common version; this side speaks version 1 only"), SPAN_NONE);
    } else if (!span_equal(hello->federation, config->federation)) {
        link_session_refuse_frame(session, turn, LINK_ERROR_IDENTITY,
            SPAN("HELLO names another federation than the certificate"), hello->federation);
    } else if (!span_equal(hello->bridge, session->far.bridge)) {
        link_session_refuse_frame(session, turn, LINK_ERROR_IDENTITY,
            SPAN("HELLO names another bridge than the certificate"), hello->bridge);
    } else if ((hello->features & LINK_FEATURES_REQUIRED) != LINK_FEATURES_REQUIRED) {
        refuse_old_bridge(session, turn);
    } else if (link_session_both_resume(session, hello)) {
        resume_session(session, turn, hello);
    } else {
        begin_session(session, turn, frame);
    }
}

/* A numbered frame has come. */
static void
count_numbered(struct link_session *session, const struct link_turn *turn)
{
    session->stats.sequence_received++;
    session->unacked++;
    session->unacked_size += turn->event->bytes.size;
    if (session->unacked >= LINK_ACK_EVERY || session->unacked_size >= LINK_ACK_EVERY_SIZE) {
        link_session_send_ack(session, turn->actions);
    }
}

/* Whether it is the next one; otherwise the session has ended. */
static bool
take_sequence(struct link_session *session, const struct link_turn *turn, uint64_t sequence)
{
    if (sequence != session->stats.sequence_received + 1) {
        link_session_refuse_frame(session, turn, LINK_ERROR_SEQUENCE,
            SPAN("a number of the sequence is missing or repeated"), SPAN_NONE);
        return false;
    }
    count_numbered(session, turn);
    return true;
}

static void
receive_end_of_sync(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    /* The one of the session's beginning comes first, and once. */
    bool initial = frame->end_of_sync.refresh == 0;
    if (session->far_synced == initial) {
        refuse_type(session, turn, frame);
        return;
    }
    if (!take_sequence(session, turn, frame->end_of_sync.sequence)) {
        return;
    }
    link_session_send_ack(session, turn->actions);
    deliver(turn, LINK_DELIVERS_SYNCED, frame);
    if (!initial) {
        return;
    }
    session->far_synced = true;
    if (session->state == LINK_SYNCING) {
        session->state = LINK_UP;
    }
    LOG_INFO(session->log, "link.up", LOG_SPAN("link", session->config.name),
        LOG_SPAN("bridge", session->far.bridge),
        LOG_MS("sync_ms", instant_between(session->stats.up_since, turn->now.mono)));
}

/* false: the session has ended. */
static bool
acknowledge(struct link_session *session, const struct link_turn *turn, uint64_t sequence)
{
    struct link_session_stats *stats = &session->stats;
    if (sequence < stats->sequence_acked || sequence > stats->sequence_sent) {
        link_session_refuse_frame(session, turn, LINK_ERROR_SEQUENCE,
            SPAN("ACK of a number that was not sent, or below an earlier ACK"), SPAN_NONE);
        return false;
    }
    link_outbox_acknowledge(&session->sender.outbox, sequence);
    if (sequence > stats->sequence_acked) {
        link_flow_note_delivery(session, turn->now.mono);
    }
    stats->sequence_acked = sequence;
    return true;
}

/* The pong that was awaited: how far away the far side is, and what time it is there. */
static void
measure(struct link_session *session, const struct link_turn *turn, struct wall far_clock)
{
    struct link_session_stats *stats = &session->stats;
    stats->rtt_ns = instant_between(session->ping_sent_at, turn->now.mono);
    session->ping_sent_at = INSTANT_NEVER;
    link_health_note_round_trip(&stats->health, stats->rtt_ns);
    int64_t offset_ns = 0;
    if (far_clock.ns != 0 &&
        link_health_note_clock(&stats->health, far_clock, stats->rtt_ns, turn->now.wall) &&
        link_health_clock_offset(&stats->health, &offset_ns)) {
        LOG_WARN(session->log, "link.clock_offset", LOG_SPAN("link", session->config.name),
            LOG_SPAN("bridge", session->far.bridge),
            LOG_TEXT("far_clock", offset_ns < 0 ? "behind" : "ahead"),
            LOG_MS("offset_ms", (uint64_t)(offset_ns < 0 ? -offset_ns : offset_ns)),
            LOG_TEXT("advice", "set the clocks of both bridges (NTP): certificates and rules with "
                               "a validity go by them"));
    }
}

static void
receive_pong(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    const struct link_pong *pong = &frame->pong;
    if (pong->number == 0 || pong->number > session->ping_number) {
        link_session_refuse_frame(
            session, turn, LINK_ERROR_PROTOCOL, SPAN("PONG without its PING"), SPAN_NONE);
        return;
    }
    bool awaited = session->ping_sent_at.ns != INSTANT_NEVER.ns;
    if (awaited && pong->number == session->ping_number) {
        measure(session, turn, pong->clock);
    }
}

static void
receive_drain(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    if (session->far_drains) {
        refuse_type(session, turn, frame);
        return;
    }
    session->far_drains = true;
    session->far_restart_ns = min_u64(frame->restart_ns, LINK_RESTART_MAX_NS);
    session->restart_until.ns =
        frame->restart_ns > 0 ? turn->now.mono.ns + session->far_restart_ns : 0;
    session->state = LINK_DRAINING;
    deliver(turn, LINK_DELIVERS_DRAIN, frame);
}

static void
deliver_call(const struct link_session *session, const struct link_turn *turn,
    const struct link_frame *frame, uint32_t timeout_ms)
{
    deliver(turn, LINK_DELIVERS_CALL, frame);
    turn->delivery->frame.call.timeout_ms =
        link_flow_remaining_ms(session, timeout_ms, turn->now.mono);
}

/* A whole or joined frame that was counted. */
static void
deliver_message(const struct link_turn *turn, const struct link_frame *frame)
{
    static const enum link_delivery_kind kinds[] = {
        [LINK_FRAME_ANNOUNCE] = LINK_DELIVERS_ANNOUNCE,
        [LINK_FRAME_REPLY] = LINK_DELIVERS_REPLY,
        [LINK_FRAME_INTEREST] = LINK_DELIVERS_INTEREST,
        [LINK_FRAME_PUBLISH] = LINK_DELIVERS_PUBLISH,
        [LINK_FRAME_SERVICES] = LINK_DELIVERS_SERVICES,
        [LINK_FRAME_RECALL] = LINK_DELIVERS_RECALL,
        [LINK_FRAME_CHECKPOINT] = LINK_DELIVERS_CHECKPOINT,
        [LINK_FRAME_PURGE] = LINK_DELIVERS_PURGE,
        [LINK_FRAME_WAYS] = LINK_DELIVERS_WAYS,
        [LINK_FRAME_SAMPLE] = LINK_DELIVERS_SAMPLE,
        [LINK_FRAME_INQUIRY] = LINK_DELIVERS_INQUIRY,
    };
    deliver(turn, kinds[frame->type], frame);
}

/* A CALL, REPLY or PUBLISH that cannot be read fails alone. Any other such frame ends the session. */
static void
receive_unreadable(struct link_session *session, const struct link_turn *turn,
    enum link_frame_type type, uint64_t call_id, enum link_result result)
{
    bool no_memory = result == LINK_NO_MEMORY;
    struct link_frame frame = {
        .type = LINK_FRAME_REPLY,
        .reply = { .call_id = call_id, .status = LINK_REPLY_ERROR },
    };
    if (type == LINK_FRAME_CALL) {
        frame.reply.code = no_memory ? LINK_CODE_OVERLOADED : LINK_CODE_INVALID;
        frame.reply.body = no_memory ? SPAN("the partner's bridge has no memory for the arguments")
                                     : SPAN("the partner's bridge cannot decode the call");
    } else if (type == LINK_FRAME_REPLY) {
        frame.reply.code = no_memory ? LINK_CODE_OVERLOADED : LINK_CODE_REMOTE_FAILED;
        frame.reply.body = no_memory ? SPAN("the call was executed, but the bridge that received "
                                            "its result had no memory for it")
                                     : SPAN("the reply of the partner's bridge cannot be decoded");
    } else if (type == LINK_FRAME_PUBLISH) {
        frame = (struct link_frame){ .type = type, .publish = { .term = 0 } };
    } else if (no_memory) {
        link_session_refuse_frame(
            session, turn, LINK_ERROR_OVERLOADED, SPAN("no memory for a frame"), SPAN_NONE);
        return;
    } else {
        link_session_refuse_frame(session, turn, LINK_ERROR_PROTOCOL, SPAN("an invalid frame"),
            span_from_text(link_result_name(result)));
        return;
    }
    session->stats.frames_refused++;
    count_numbered(session, turn);
    if (type == LINK_FRAME_CALL) {
        deliver(turn, LINK_DELIVERS_BAD_CALL, &frame);
    } else {
        deliver_message(turn, &frame);
    }
}

static void
receive_segment(
    struct link_session *session, const struct link_turn *turn, const struct link_segment *segment)
{
    const struct link_assembly_limits limits = {
        .payload_max =
            session->told_frame_size_max > 0 ? session->told_frame_size_max : LINK_FRAME_SIZE_MAX,
        .pool = link_scheduler_pool(session),
        .held = link_scheduler_memory(session),
    };
    struct span message = SPAN_NONE;
    enum link_result result =
        link_assembly_add(&session->assembly, segment, &limits, turn->actions->arena, &message);
    if (result != LINK_OK && result != LINK_NO_MEMORY) {
        link_session_refuse_frame(session, turn, LINK_ERROR_PROTOCOL, SPAN("invalid segments"),
            span_from_text(link_result_name(result)));
        return;
    }
    struct link_frame frame = { .type = LINK_FRAME_SEGMENT };
    if (message.size > 0) {
        result = link_decode_joined(message, turn->actions->arena, &frame);
    }
    if (result != LINK_OK) {
        receive_unreadable(session, turn, segment->message_type, segment->call_id, result);
        return;
    }
    count_numbered(session, turn);
    if (frame.type == LINK_FRAME_CALL) {
        deliver_call(session, turn, &frame, segment->timeout_ms);
    } else if (message.size > 0) {
        deliver_message(turn, &frame);
    }
}

static void
receive_cancel(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    struct link_message *reply =
        link_queue_find(&session->sender.queue, LINK_FRAME_REPLY, frame->cancel);
    if (reply != NULL) {
        (void)link_scheduler_drop(session, reply);
    }
    count_numbered(session, turn);
    deliver(turn, LINK_DELIVERS_CANCEL, frame);
}

static void
receive_mark(
    struct link_session *session, const struct link_turn *turn, const struct link_mark *mark)
{
    if (!acknowledge(session, turn, mark->received)) {
        return;
    }
    if (!link_flow_receive_mark(session, mark, turn->now.mono, turn->actions)) {
        link_session_refuse_frame(
            session, turn, LINK_ERROR_PROTOCOL, SPAN("an echo without its MARK"), SPAN_NONE);
    } else if (mark->is_echo) {
        link_session_note_echo(session, mark->echoed_ns);
    }
}

static void
receive_greeting_frame(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    switch (frame->type) {
    case LINK_FRAME_HELLO:
        receive_hello(session, turn, frame);
        break;
    case LINK_FRAME_ERROR:
        receive_error(session, turn, &frame->error);
        break;
    case LINK_FRAME_READY:
    case LINK_FRAME_ANNOUNCE:
    case LINK_FRAME_WITHDRAW:
    case LINK_FRAME_END_OF_SYNC:
    case LINK_FRAME_ACK:
    case LINK_FRAME_CALL:
    case LINK_FRAME_REPLY:
    case LINK_FRAME_PING:
    case LINK_FRAME_PONG:
    case LINK_FRAME_DRAIN:
    case LINK_FRAME_REFRESH:
    case LINK_FRAME_REPORT:
    case LINK_FRAME_SEGMENT:
    case LINK_FRAME_MARK:
    case LINK_FRAME_CANCEL:
    case LINK_FRAME_INTEREST:
    case LINK_FRAME_PUBLISH:
    case LINK_FRAME_SERVICES:
    case LINK_FRAME_RECALL:
    case LINK_FRAME_CHECKPOINT:
    case LINK_FRAME_PURGE:
    case LINK_FRAME_WAYS:
    case LINK_FRAME_SAMPLE:
    case LINK_FRAME_INQUIRY:
        refuse_type(session, turn, frame);
        break;
    }
}

static void
receive_ping(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    link_session_send_pong(session, turn, frame->ping.number);
    session->stats.far_site = frame->ping.site;
    /* Either side may have left out a move while the far side could not resume. */
    bool can_move_again = session->stats.far_cannot_resume && !frame->ping.cannot_resume;
    session->stats.far_cannot_resume = frame->ping.cannot_resume;
    if (can_move_again) {
        link_session_move(session);
    }
    if (frame->ping.move) {
        link_session_hear_move(session, turn->now.mono);
    }
    if (frame->ping.has_table) {
        deliver(turn, LINK_DELIVERS_TABLE, frame);
    }
}

static void
receive_greeted_frame(
    struct link_session *session, const struct link_turn *turn, const struct link_frame *frame)
{
    switch (frame->type) {
    case LINK_FRAME_ANNOUNCE:
        if (take_sequence(session, turn, frame->announce.sequence)) {
            deliver(turn, LINK_DELIVERS_ANNOUNCE, frame);
        }
        break;
    case LINK_FRAME_WITHDRAW:
        if (take_sequence(session, turn, frame->withdraw.sequence)) {
            deliver(turn, LINK_DELIVERS_WITHDRAW, frame);
        }
        break;
    case LINK_FRAME_END_OF_SYNC:
        receive_end_of_sync(session, turn, frame);
        break;
    case LINK_FRAME_ACK:
        (void)acknowledge(session, turn, frame->sequence);
        break;
    case LINK_FRAME_CALL:
        count_numbered(session, turn);
        deliver_call(session, turn, frame, frame->call.timeout_ms);
        break;
    case LINK_FRAME_SEGMENT:
        receive_segment(session, turn, &frame->segment);
        break;
    case LINK_FRAME_MARK:
        receive_mark(session, turn, &frame->mark);
        break;
    case LINK_FRAME_CANCEL:
        receive_cancel(session, turn, frame);
        break;
    case LINK_FRAME_REPLY:
    case LINK_FRAME_INTEREST:
    case LINK_FRAME_PUBLISH:
    case LINK_FRAME_SERVICES:
    case LINK_FRAME_RECALL:
    case LINK_FRAME_CHECKPOINT:
    case LINK_FRAME_PURGE:
    case LINK_FRAME_WAYS:
    case LINK_FRAME_SAMPLE:
    case LINK_FRAME_INQUIRY:
        count_numbered(session, turn);
        deliver_message(turn, frame);
        break;
    case LINK_FRAME_REFRESH:
        deliver(turn, LINK_DELIVERS_REFRESH, frame);
        break;
    case LINK_FRAME_REPORT:
        deliver(turn, LINK_DELIVERS_REPORT, frame);
        break;
    case LINK_FRAME_PING:
        receive_ping(session, turn, frame);
        break;
    case LINK_FRAME_PONG:
        receive_pong(session, turn, frame);
        break;
    case LINK_FRAME_DRAIN:
        receive_drain(session, turn, frame);
        break;
    case LINK_FRAME_ERROR:
        receive_error(session, turn, &frame->error);
        break;
    case LINK_FRAME_READY:
    case LINK_FRAME_HELLO:
        refuse_type(session, turn, frame);
        break;
    }
}

void
link_session_receive(struct link_session *session, const struct link_turn *turn)
{
    struct link_frame frame;
    struct span bytes = turn->event->bytes;
    hear(session, turn->now.mono);
    if (turn->event->progress != NULL) {
        link_flow_receive_progress(session, turn->event->progress);
        link_session_check_socket(session, turn->now.mono);
        return;
    }
    session->stats.frames_received++;
    session->stats.traffic.bytes_received += bytes.size;
    enum link_result result = link_decode(bytes, turn->actions->arena, &frame);
    if (result != LINK_OK) {
        struct cursor cursor = cursor_over(bytes);
        (void)cursor_bytes(&cursor, LINK_FRAME_HEADER_SIZE);
        uint64_t call_id = cursor_u64(&cursor);
        bool has_call = !cursor.failed && link_session_is_greeted(session);
        receive_unreadable(session, turn,
            has_call ? link_frame_type_of(bytes.data) : LINK_FRAME_READY, call_id, result);
    } else if (link_session_is_greeted(session)) {
        receive_greeted_frame(session, turn, &frame);
    } else {
        receive_greeting_frame(session, turn, &frame);
    }
}
