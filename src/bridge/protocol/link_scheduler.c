/* SPDX-License-Identifier: Apache-2.0 */
/* link_scheduler.c - see link_scheduler.h. */
#include "bridge/protocol/link_scheduler.h"

#include "base/minmax.h"
#include "bridge/protocol/link_flow.h"

/* Smaller messages gain less from compression than a segment's head costs. */
#define COMPRESS_SIZE_MIN ((size_t)512)

/* So many bytes a second take the compressor about half of a core. More are sent as they are, unless the path is the limit. */
#define COMPRESS_RATE_MAX (UINT64_C(200) * 1000 * 1000)
#define COMPRESS_BURST_NS (100 * MS_NS)

/* A short path counts as fast until messages have had to wait for it at less than this rate. */
#define SHORT_PATH_RATE (UINT64_C(60) * 1000 * 1000)

/* Checking and forwarding a message of this size holds the far side for tens of milliseconds. */
#define HEAVY_SIZE ((size_t)4 * 1024 * 1024)

#define SAMPLE_INTERVAL_NS (500 * MS_NS)

/* Small messages may exceed the link's share by this much, so that calls can still be refused. */
#define SMALL_RESERVE ((size_t)256 * 1024)

/* If the message is a publication, tell its owner that it will not be sent. */
static void
report_drop(
    struct link_session *session, const struct link_message *message, enum link_drop_reason reason)
{
    const struct link_topic_owner *owner = &session->topic_owner;
    if (message->type == LINK_FRAME_PUBLISH && owner->dropped != NULL) {
        owner->dropped(owner, message->topic_queue, reason);
    }
}

void
link_scheduler_reset(struct link_session *session, struct arena *step)
{
    struct link_sender *sender = &session->sender;
    buf_reset(&session->unsent_calls);
    for (size_t i = 0; i < LINK_LANES; i++) {
        LIST_EACH (const struct link_message, message, &sender->queue.lanes[i].messages, in_lane) {
            if (message->type == LINK_FRAME_CALL) {
                buf_add_u64(&session->unsent_calls, message->call_id);
            }
            report_drop(session, message, LINK_DROP_SESSION_ENDED);
        }
    }
    link_queue_clear(&sender->queue);
    link_outbox_reset(&sender->outbox, step);
    link_path_init(&sender->path);
    sender->admission = (struct link_admission){ .busy = false };
    sender->features = 0;
    sender->last_essential = 0;
    sender->sample_at = INSTANT_NEVER;
    sender->overflowed = false;
    session->stats.traffic.queued_bytes = 0;
    session->stats.traffic.queue_delay_ns = 0;
}

struct share_pool
link_scheduler_pool(const struct link_session *session)
{
    const struct mem *mem = session->sender.queue.mem;
    /* Emptying a queue takes memory too. */
    return (struct share_pool){
        .capacity = mem->cap - mem->cap / 16,
        .used = mem->used,
        .parties = session->link_count,
    };
}

size_t
link_scheduler_memory(const struct link_session *session)
{
    return session->sender.queue.memory + session->sender.outbox.size + session->assembly.memory;
}

bool
link_scheduler_compresses(const struct link_session *session, struct instant now)
{
    const struct link_sender *sender = &session->sender;
    uint64_t bandwidth = session->config.bandwidth;
    if (session->config.compressor == NULL || (sender->features & LINK_FEATURE_ZSTD) == 0) {
        return false;
    }
    if (link_path_is_short(&sender->path)) {
        return (bandwidth > 0 && bandwidth < SHORT_PATH_RATE) ||
               (sender->path.rate < SHORT_PATH_RATE &&
                   link_admission_rate(&sender->admission, now) > 0);
    }
    return instant_between(now, sender->compressed_until) < COMPRESS_BURST_NS ||
           sender->outbox.in_flight > sender->path.window * 7 / 8;
}

static size_t
segment_size(const struct link_session *session)
{
    return session->config.segment_size == 0 ? LINK_SEGMENT_SIZE : session->config.segment_size;
}

/* Whether a message of this size can go as one frame when link_flow_room() is `room`. */
static bool
fits_whole(const struct link_session *session, enum link_frame_type type, size_t size, size_t room)
{
    return !link_frame_is_divisible(type) || (size <= room && size <= 2 * segment_size(session));
}

static bool
add_whole(struct link_session *session, const struct link_outgoing *outgoing)
{
    struct link_outbox *outbox = &session->sender.outbox;
    uint8_t *frame = link_outbox_add(outbox, outgoing->size, outgoing->deadline);
    if (frame == NULL) {
        return false;
    }
    link_outgoing_copy(outgoing, frame);
    link_frame_set_sequence(frame, outbox->added);
    session->stats.sequence_sent = outbox->added;
    if (outgoing->type != LINK_FRAME_PUBLISH && outgoing->type != LINK_FRAME_CHECKPOINT &&
        outgoing->type != LINK_FRAME_WAYS && outgoing->type != LINK_FRAME_SAMPLE &&
        outgoing->type != LINK_FRAME_INQUIRY) {
        session->sender.last_essential = outbox->added;
    }
    return true;
}

/* The next `size` bytes of the message, after `head`. */
static bool
add_piece(
    struct link_session *session, const struct link_message *message, struct span head, size_t size)
{
    const struct link_outgoing piece = {
        .type = message->type,
        .parts = { head, span_from(&message->frame[message->offset], size) },
        .size = head.size + size,
        .deadline = message->deadline,
    };
    return add_whole(session, &piece);
}

static bool
add_segment(struct link_session *session, const struct link_message *message,
    enum link_segment_kind kind, size_t size)
{
    uint8_t head[LINK_SEGMENT_HEAD_SIZE];
    const struct link_segment segment = {
        .call_id = message->call_id,
        .message_size = (uint32_t)message->size,
        .message_type = message->type,
        .lane = message->lane,
        .kind = kind,
        .data = { .size = size },
    };
    link_encode_segment_head(head, &segment);
    return add_piece(session, message, span_from(head, sizeof(head)), size);
}

/* Replace the next block by its compressed form, which ends where the block did. */
static void
compress_block(struct link_session *session, struct link_message *message, struct instant now)
{
    struct mem *mem = session->sender.queue.mem;
    size_t size = min_u64(message->size - message->offset, LINK_BLOCK_SIZE);
    size_t room = size - size / 16;
    uint8_t *output = mem_resize(mem, NULL, 0, room);
    if (output == NULL) {
        return;
    }
    struct instant *until = &session->sender.compressed_until;
    until->ns = min_u64(max_u64(until->ns, now.ns), now.ns + COMPRESS_BURST_NS) +
                size * SEC_NS / COMPRESS_RATE_MAX;
    const struct compressor *compressor = session->config.compressor;
    const struct span block = span_from(&message->frame[message->offset], size);
    size_t compressed =
        message->shared_key == 0 || message->offset < message->head_size
            ? compressor->compress(block, output, room)
            : compressor->compress_shared(
                  message->shared_key + (message->offset - message->head_size) / LINK_BLOCK_SIZE,
                  block, output, room);
    if (compressed == 0) {
        message->uncompressed = true;
    } else {
        message->block_end = message->offset + size;
        message->offset = message->block_end - compressed;
        memcpy(&message->frame[message->offset], output, compressed);
    }
    mem_give(mem, output, room);
}

static void
note_piece(
    struct link_session *session, struct link_message *message, size_t size, struct instant now)
{
    session->sender.backlog_until = now;
    session->stats.traffic.message_bytes +=
        link_queue_advance(&session->sender.queue, message, size);
    session->stats.traffic.compressed_bytes += size;
}

/* The head of a shared publication differs between links, so it leaves uncompressed before the blocks. false: no memory. */
static bool
add_own_head(struct link_session *session, struct link_message *message, struct instant now)
{
    if (message->shared_key == 0 || message->offset > 0 ||
        message->size - message->head_size < COMPRESS_SIZE_MIN / 2 ||
        message->head_size > segment_size(session)) {
        return true;
    }
    bool added = add_segment(session, message, LINK_SEGMENT_PLAIN, message->head_size);
    if (added) {
        note_piece(session, message, message->head_size, now);
    }
    return added;
}

/* Move the next piece of the message to the outbox. false: no memory. */
static bool
add_next(
    struct link_session *session, struct link_message *message, size_t room, struct instant now)
{
    bool overtakes = link_queue_overtakes(&session->sender.queue, message);
    if (message->block_end <= message->offset && !message->uncompressed && !overtakes &&
        message->size - message->offset >= COMPRESS_SIZE_MIN &&
        link_scheduler_compresses(session, now)) {
        if (!add_own_head(session, message, now)) {
            return false;
        }
        compress_block(session, message, now);
    }
    bool in_block = message->block_end > message->offset;
    size_t rest = (in_block ? message->block_end : message->size) - message->offset;
    /* A short tail is not worth a frame of its own. */
    size_t size = min_u64(rest <= room + room / 4 ? rest : room, segment_size(session));
    bool added;
    if (overtakes || (message->offset == 0 && !message->needs_segments &&
                         fits_whole(session, message->type, rest, room))) {
        size = rest;
        added = add_piece(session, message, SPAN_NONE, size);
    } else {
        enum link_segment_kind kind =
            size < rest ? LINK_SEGMENT_BLOCK_PART : LINK_SEGMENT_BLOCK_END;
        added = add_segment(session, message, in_block ? kind : LINK_SEGMENT_PLAIN, size);
    }
    if (added) {
        note_piece(session, message, size, now);
    }
    return added;
}

static uint8_t
choose_lane(
    const struct link_session *session, const struct link_outgoing *outgoing, struct instant now)
{
    const struct link_sender *sender = &session->sender;
    enum link_frame_type type = outgoing->type;
    if (type != LINK_FRAME_CALL && type != LINK_FRAME_REPLY && type != LINK_FRAME_CANCEL &&
        type != LINK_FRAME_RECALL) {
        return type == LINK_FRAME_PUBLISH ? LINK_LANE_TOPICS : LINK_LANE_TABLE;
    }
    return link_queue_choose_lane(
        &sender->queue, outgoing->size, link_admission_rate(&sender->admission, now), now);
}

static bool
enqueue(struct link_session *session, const struct link_outgoing *outgoing, struct instant now)
{
    struct link_sender *sender = &session->sender;
    uint8_t lane = choose_lane(session, outgoing, now);
    /* The bridge has admitted a publication or a call. */
    bool allowed =
        outgoing->type == LINK_FRAME_CALL || lane == LINK_LANE_TABLE || lane == LINK_LANE_TOPICS ||
        (outgoing->size <= LINK_SMALL_SIZE_MAX &&
            sender->queue.lanes[lane].backlog < SMALL_RESERVE) ||
        share_allows(link_scheduler_pool(session), link_scheduler_memory(session), outgoing->size);
    sender->backlog_since = sender->queue.memory == 0 ? now : sender->backlog_since;
    return allowed && link_queue_add(&sender->queue, outgoing, lane, now);
}

void
link_scheduler_queue_error(struct link_session *session, uint64_t call_id, uint16_t code,
    struct span text, struct instant now)
{
    const struct link_reply reply = {
        .call_id = call_id,
        .status = LINK_REPLY_ERROR,
        .code = code,
        .body = text,
    };
    buf_reset(&session->scratch);
    link_encode_reply_head(&session->scratch, &reply);
    const struct link_outgoing outgoing = {
        .type = LINK_FRAME_REPLY,
        .call_id = call_id,
        .deadline = INSTANT_NEVER,
        .parts = { buf_span(&session->scratch), text },
        .size = session->scratch.size + text.size,
    };
    if (session->scratch.overflowed || !enqueue(session, &outgoing, now)) {
        session->sender.overflowed = true;
    }
}

/* Tell the far side to discard what it has of the message. false: no memory, so it must be sent to its end. */
static bool
abort_message(struct link_session *session, const struct link_message *message)
{
    return !message->started || add_segment(session, message, LINK_SEGMENT_ABORT, 0);
}

bool
link_scheduler_drop(struct link_session *session, struct link_message *message)
{
    if (!abort_message(session, message)) {
        return false;
    }
    link_queue_remove(&session->sender.queue, message);
    return true;
}

/* true: the message has expired and is gone. */
static bool
expire(struct link_session *session, struct link_message *message, struct instant now)
{
    bool is_reply = message->type == LINK_FRAME_REPLY;
    uint64_t call_id = message->call_id;
    if (!instant_reached(message->deadline, now) || !abort_message(session, message)) {
        return false;
    }
    report_drop(session, message, LINK_DROP_EXPIRED);
    link_queue_remove(&session->sender.queue, message);
    session->stats.traffic.messages_expired++;
    if (is_reply) {
        /* An export rule's timeout may be shorter than the caller's. */
        link_scheduler_queue_error(session, call_id, LINK_CODE_DEADLINE_EXCEEDED,
            SPAN("the call was executed, but its result did not cross the link in time"), now);
    }
    return true;
}

/* The far side may be heard while nothing reaches it. */
static bool
is_stalled(const struct link_session *session, struct instant now)
{
    const struct link_sender *sender = &session->sender;
    return link_session_is_silent(session, now) ||
           (sender->outbox.in_flight > 0 && instant_between(sender->outbox.oldest->sent_at, now) >
                                                SEC_NS + 4 * sender->path.round_trip_ns);
}

static void
sample_queue(struct link_session *session, struct instant now)
{
    struct link_sender *sender = &session->sender;
    for (size_t i = 0; i < LINK_LANES; i++) {
        LIST_EACH (struct link_message, message, &sender->queue.lanes[i].messages, in_lane) {
            (void)expire(session, message, now);
        }
    }
    /* While a growing window or pace holds messages back, their rate says nothing about the path. */
    bool is_paced = session->config.bandwidth == 0 && !instant_reached(sender->paid_until, now);
    bool is_growing = link_path_is_growing(&sender->path) &&
                      (is_paced || sender->outbox.in_flight >= sender->path.window);
    if (link_session_is_greeted(session) && !is_stalled(session, now) && !is_growing) {
        link_admission_sample(
            &sender->admission, &sender->queue, session->stats.traffic.message_bytes, now);
    } else {
        link_admission_interrupt(&sender->admission);
    }
    uint64_t interval_ns = max_u64(SAMPLE_INTERVAL_NS, 2 * sender->path.round_trip_ns);
    sender->sample_at = sender->queue.memory > 0 ? instant_after(now, interval_ns) : INSTANT_NEVER;
}

/* Ask for more publications if one of these queues has become empty. The backlog goes on, although it waits outside. */
static void
refill_topics(struct link_session *session, uint64_t queues_before)
{
    struct link_sender *sender = &session->sender;
    if (sender->queue.topics->active != queues_before && session->topic_owner.refill != NULL) {
        struct instant backlog_since = sender->backlog_since;
        session->topic_owner.refill(&session->topic_owner);
        sender->backlog_since = backlog_since;
    }
}

/* false: nothing more can be done now. */
static bool
send_next(struct link_session *session, struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    if (sender->outbox.unsent != NULL) {
        if (link_flow_room(session, sender->outbox.unsent == sender->outbox.newest, now) == 0) {
            return false;
        }
        link_flow_transmit(session, now, actions);
        return true;
    }
    struct link_message *message = link_queue_next(&sender->queue);
    if (message == NULL) {
        return false;
    }
    /* Calls behind its last byte wait for that, so they shall not also meet the queue of a full path. */
    if (message->size >= HEAVY_SIZE && message->backlog <= LINK_BLOCK_SIZE &&
        sender->path.pace > 0 && sender->path.full_rate > 0) {
        sender->path.probing = true;
    }
    bool urgent = message->lane == LINK_LANE_SMALL &&
                  sender->queue.lanes[LINK_LANE_SMALL].backlog <= LINK_SMALL_SIZE_MAX;
    size_t room = link_flow_room(session, urgent, now);
    uint64_t topic_queues = message->lane == LINK_LANE_TOPICS ? sender->queue.topics->active : 0;
    if (room == 0) {
        return false;
    }
    if (!expire(session, message, now)) {
        if (!add_next(session, message, room, now)) {
            return false;
        }
        link_flow_transmit(session, now, actions);
    }
    if (topic_queues != 0) {
        refill_topics(session, topic_queues);
    }
    return true;
}

void
link_scheduler_run(struct link_session *session, struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    sender->flow.release_at = INSTANT_NEVER;
    if (instant_reached(sender->sample_at, now)) {
        sample_queue(session, now);
    }
    while (send_next(session, now, actions)) {
    }
    if (sender->queue.memory == 0) {
        sender->admission.busy = false;
    } else if (sender->sample_at.ns == INSTANT_NEVER.ns) {
        sample_queue(session, now);
    }
    if (link_session_is_greeted(session)) {
        link_flow_finish(session, now, actions);
    }
}

/* When nothing waits, a message that needs no work skips the queue. */
static bool
send_directly(struct link_session *session, const struct link_outgoing *outgoing,
    struct instant now, struct actions *actions)
{
    const struct link_sender *sender = &session->sender;
    if (sender->queue.memory > 0 || sender->outbox.unsent != NULL || outgoing->needs_segments ||
        (outgoing->size >= COMPRESS_SIZE_MIN && !outgoing->uncompressed &&
            link_scheduler_compresses(session, now))) {
        return false;
    }
    /* On a short path, the copy into the queue would cost more than a place further ahead gains. */
    size_t room = link_flow_room(session, link_path_is_short(&sender->path), now);
    if (room == 0 || !fits_whole(session, outgoing->type, outgoing->size, room) ||
        !add_whole(session, outgoing)) {
        return false;
    }
    session->stats.traffic.message_bytes += outgoing->size;
    session->stats.traffic.compressed_bytes += outgoing->size;
    link_flow_transmit(session, now, actions);
    return true;
}

bool
link_scheduler_offer(struct link_session *session, const struct link_outgoing *outgoing,
    struct instant now, struct actions *actions)
{
    return send_directly(session, outgoing, now, actions) || enqueue(session, outgoing, now);
}

bool
link_scheduler_submit(struct link_session *session, const struct link_outgoing *outgoing,
    struct instant now, struct actions *actions)
{
    if (send_directly(session, outgoing, now, actions)) {
        return true;
    }
    bool queued = enqueue(session, outgoing, now);
    link_scheduler_run(session, now, actions);
    return queued;
}
