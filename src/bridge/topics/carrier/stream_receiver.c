/* SPDX-License-Identifier: Apache-2.0 */
/* stream_receiver.c - see stream_receiver.h. */
#include "bridge/topics/carrier/stream_receiver.h"

#include "base/cursor.h"
#include "bridge/topics/coverage/local_readers.h"
#include "bridge/topics/streams/checkpoints.h"
#include "bridge/topics/streams/stream_gaps.h"
#include "bridge/topics/topics.h"

/* A fence costs a server about as much as one publication. It follows this many, or this size, or else the next review. */
#define BATCH_COUNT 256u
#define BATCH_SIZE  ((size_t)1024 * 1024)

/* A KILL can lose the newest checkpoint before it has left the process, so the carrier uses half of the limit. */
#define KEPT_TAKEN_MAX (LINK_KEPT_UNCONFIRMED_MAX / 2)

/* One batch of kept publications is fed while the fence of the previous one is open. */
#define KEPT_BATCH_COUNT (KEPT_TAKEN_MAX / 2)

/* A server that fails on the same kept publications more often loses them, or it would stop their stream for ever. */
#define REPEATS_MAX 3u

/*
 * A subscriber that leaves drops what it has not read, and the news of it can follow the answer to a fence. So kept publications
 * are confirmed this long after that answer, or when the next batch is complete.
 */
#define DEPARTURE_NS (250 * MS_NS)

/* Another term's closed checkpoint is overwritten before the next review, since a successor would continue there and repeat what we have fed. */
#define CLOSED_OVERWRITE_PAUSE_NS (20 * MS_NS)

/* No log has a publication that is so much older than the newest. */
#define POSITION_AGE_MAX_NS (4 * PUBLICATION_WAIT_MAX_NS)

static struct checkpoint *
checkpoint_of(const struct session *session)
{
    return session->link->topics.checkpoints[POLICY_IMPORT];
}

void
stream_receiver_destroy(struct bridge *bridge, struct stream_receiver *receiver)
{
    mem_give_copy(&bridge->mem, receiver->origins);
    buf_destroy(&receiver->fed_kept);
    positions_destroy(&receiver->taken, &bridge->mem);
    positions_destroy(&receiver->fenced, &bridge->mem);
    import_queue_clear(&receiver->queue, &bridge->mem);
}

/* false: no memory. */
static bool
write_checkpoint(struct bridge *bridge, struct stream_receiver *receiver,
    const struct session *session, const struct positions *positions)
{
    struct checkpoint *checkpoint = checkpoint_of(session);
    /* A bridge that has returned may bring a term that we did not know of, and siblings that are apart both carry. */
    if (checkpoint->is.term != receiver->own.term) {
        receiver->own.epoch = checkpoint_next_epoch(checkpoint);
        /* The other carrier may feed the members that we cannot reach. */
        if (receiver->own.revision > 0) {
            feeds_end_waiting(bridge->member, &session->topics.feed);
        }
    }
    receiver->written_at = bridge->now.mono;
    receiver->own.revision++;
    receiver->own.origins = receiver->origins;
    receiver->own.positions = positions->items;
    receiver->own.position_count = positions->count;
    return checkpoint_write(bridge, checkpoint, &receiver->own, receiver->break_at);
}

bool
stream_receiver_set_origins(
    struct bridge *bridge, struct stream_receiver *receiver, struct span origins)
{
    const struct span copy = mem_copy(&bridge->mem, origins);
    if (copy.size < origins.size) {
        return false;
    }
    mem_give_copy(&bridge->mem, receiver->origins);
    receiver->origins = copy;
    return true;
}

bool
stream_receiver_begin(
    struct bridge *bridge, struct stream_receiver *receiver, struct session *session)
{
    const struct checkpoint *last = checkpoint_of(session);
    if (receiver->own.term == 0) {
        stream_gaps_note_first_import(bridge, last);
    }
    import_queue_clear(&receiver->queue, &bridge->mem);
    mem_give_copy(&bridge->mem, receiver->origins);
    buf_reset(&receiver->fed_kept);
    *receiver = (struct stream_receiver){
        .fed_kept = receiver->fed_kept,
        .generation = session_generation(session),
        .own = { .term = checkpoints_draw_term(bridge), .state = LINK_TERM_OPEN },
        .taken = receiver->taken,
        .fenced = receiver->fenced,
        .repeat_count = receiver->repeat_count + (receiver->intake == KEPT_REPEATED),
    };
    bool is_exact = last->is.state == LINK_TERM_CLOSED;
    receiver->own.break_term = is_exact ? last->is.break_term : receiver->own.term;
    receiver->own.unclosed_term = is_exact ? last->is.unclosed_term : last->is.term;
    receiver->break_at = is_exact ? last->break_at : bridge->now.mono;
    session->topics.term = receiver->own.term;
    const struct positions *start = &last->positions;
    return stream_receiver_set_origins(bridge, receiver, last->is.origins) &&
           positions_assign(&receiver->taken, &bridge->mem, start->items, start->count) &&
           positions_assign(&receiver->fenced, &bridge->mem, start->items, start->count) &&
           write_checkpoint(bridge, receiver, session, &receiver->fenced);
}

bool
stream_receiver_may_take_kept(const struct stream_receiver *receiver)
{
    return receiver->unfenced_kept + receiver->fenced_kept < KEPT_TAKEN_MAX;
}

/* The next review ends the term. So a faulty exporter cannot cause more than one term a second. */
void
stream_receiver_refuse_kept(struct stream_receiver *receiver)
{
    receiver->intake = receiver->intake == KEPT_TAKEN ? KEPT_REFUSED : receiver->intake;
}

bool
stream_receiver_repeat_kept(struct bridge *bridge, struct stream_receiver *receiver)
{
    if (receiver->unfenced_kept + receiver->fenced_kept > 0 &&
        receiver->repeat_count < REPEATS_MAX) {
        receiver->intake = KEPT_REPEATED;
        import_queue_clear(&receiver->queue, &bridge->mem);
        topics_wake(bridge);
    }
    return receiver->intake == KEPT_REPEATED;
}

/* Set this kept stream, or with LINK_ALL_STREAMS each one, back to its confirmed positions. */
static void
forget_unconfirmed_kept(struct positions *taken, const struct positions *confirmed, uint64_t stream)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < taken->count; i++) {
        const struct link_position position = taken->items[i];
        uint32_t index = positions_seek(confirmed, position.source, position.stream);
        if (!link_position_is_kept(&position) ||
            (stream != LINK_ALL_STREAMS && position.stream != stream)) {
            taken->items[count++] = position;
        } else if (index < confirmed->count &&
                   !link_position_sorts_before(&position, &confirmed->items[index])) {
            taken->items[count++] = confirmed->items[index];
        }
    }
    taken->count = count;
}

/* An entry is the u64 of the stream, a u32 size and the topic. KEPT_TAKEN_MAX bounds their number. */
void
stream_receiver_note_fed(struct stream_receiver *receiver, uint64_t stream, struct span topic)
{
    size_t size = sizeof(uint64_t) + sizeof(uint32_t) + topic.size;
    uint8_t *entry = buf_reserve(&receiver->fed_kept, size);
    if (entry != NULL) {
        memcpy(buf_store(buf_store(entry, stream, sizeof(uint64_t)), topic.size, sizeof(uint32_t)),
            topic.data, topic.size);
        buf_commit(&receiver->fed_kept, size);
    }
}

static bool
is_still_read(struct bridge *bridge, const struct stream_receiver *receiver, uint64_t stream)
{
    for (struct cursor fed = cursor_over(buf_span(&receiver->fed_kept)); fed.rest.size > 0;) {
        bool is_of_stream = cursor_u64(&fed) == stream;
        const struct span topic = cursor_bytes(&fed, cursor_u32(&fed));
        if (is_of_stream && local_readers_match(bridge, topic) != NULL) {
            return true;
        }
    }
    return false;
}

void
stream_receiver_note_departure(struct bridge *bridge, struct carrier *carrier)
{
    struct stream_receiver *receiver = &carrier->receiver;
    uint64_t previous = LINK_ALL_STREAMS;
    if (carrier->session == NULL || carrier->checkpoint->is.term != receiver->own.term) {
        return;
    }
    for (struct cursor fed = cursor_over(buf_span(&receiver->fed_kept)); fed.rest.size > 0;) {
        uint64_t stream = cursor_u64(&fed);
        (void)cursor_bytes(&fed, cursor_u32(&fed));
        if (stream != previous && !is_still_read(bridge, receiver, stream)) {
            forget_unconfirmed_kept(&receiver->taken, &carrier->checkpoint->positions, stream);
            forget_unconfirmed_kept(&receiver->fenced, &carrier->checkpoint->positions, stream);
            import_queue_clear(&receiver->queue, &bridge->mem);
            stream_receiver_refuse_kept(receiver);
            topics_wake(bridge);
        }
        previous = stream;
    }
}

struct instant
stream_receiver_deadline(const struct stream_receiver *receiver)
{
    return instant_earlier(
        receiver->queue.retry_at.ns == 0 ? INSTANT_NEVER : receiver->queue.retry_at,
        receiver->confirms_at.ns == 0 ? INSTANT_NEVER : receiver->confirms_at);
}

bool
stream_receiver_take(
    struct bridge *bridge, struct carrier *carrier, const struct link_publish *publish)
{
    struct stream_receiver *receiver = &carrier->receiver;
    if (publish->position.source == 0) {
        return true;
    }
    receiver->last_stamp = publish->position.stamp;
    receiver->unfenced_count++;
    receiver->unfenced_kept += link_position_is_kept(&publish->position);
    receiver->unfenced_size += publish->payload.size;
    return positions_advance(&receiver->taken, &bridge->mem, &publish->position);
}

static void
begin_fence(struct bridge *bridge, struct carrier *carrier)
{
    struct stream_receiver *receiver = &carrier->receiver;
    positions_prune(&receiver->taken, receiver->last_stamp, POSITION_AGE_MAX_NS);
    if (positions_assign(
            &receiver->fenced, &bridge->mem, receiver->taken.items, receiver->taken.count)) {
        receiver->is_fencing = true;
        receiver->unfenced_count = 0;
        receiver->fenced_kept += receiver->unfenced_kept;
        receiver->fed_fenced_size = receiver->fed_kept.size;
        receiver->unfenced_kept = 0;
        receiver->unfenced_size = 0;
        feeds_fence(bridge->member, &carrier->session->topics.feed);
    }
}

/* A checkpoint has all positions, so a batch is large beside it. An exporter that drains waits for its confirmation. */
static bool
has_batch(const struct carrier *carrier)
{
    const struct stream_receiver *receiver = &carrier->receiver;
    return receiver->unfenced_count >= BATCH_COUNT + 4 * receiver->taken.count ||
           receiver->unfenced_size >= BATCH_SIZE || receiver->unfenced_kept >= KEPT_BATCH_COUNT ||
           (receiver->unfenced_count > 0 && carrier->session->protocol.far_drains);
}

/* The fence is answered. true: its checkpoint waits for DEPARTURE_NS. */
static bool
awaits_departures(struct bridge *bridge, struct carrier *carrier)
{
    struct stream_receiver *receiver = &carrier->receiver;
    const struct instant until = receiver->confirms_at.ns != 0
                                     ? receiver->confirms_at
                                     : instant_after(bridge->now.mono, DEPARTURE_NS);
    bool waits = receiver->fed_fenced_size > 0 && !has_batch(carrier) &&
                 stream_receiver_may_take_kept(receiver) &&
                 !carrier->session->protocol.far_drains &&
                 !instant_reached(until, bridge->now.mono);
    receiver->confirms_at.ns = waits ? until.ns : 0;
    if (waits) {
        work_scheduler_mark_by(bridge, carrier->session, until);
    }
    return waits;
}

static void
finish_fence(struct bridge *bridge, struct carrier *carrier)
{
    struct stream_receiver *receiver = &carrier->receiver;
    struct session *session = carrier->session;
    if (receiver->intake == KEPT_REPEATED) {
        receiver->confirms_at.ns = 0;
        return;
    }
    if (receiver->is_fencing && feeds_are_fenced(&session->topics.feed) &&
        !awaits_departures(bridge, carrier) &&
        write_checkpoint(bridge, receiver, session, &receiver->fenced)) {
        receiver->is_fencing = false;
        buf_drop(&receiver->fed_kept, receiver->fed_fenced_size);
        receiver->fed_fenced_size = 0;
        (void)checkpoints_send(bridge, session); /* else the next review does */
    }
    if (!receiver->is_fencing && receiver->fenced_kept > 0 &&
        link_session_is_greeted(&session->protocol) && checkpoints_send(bridge, session)) {
        receiver->fenced_kept = 0;
        receiver->repeat_count = 0;
    }
}

void
stream_receiver_poll(struct bridge *bridge, struct carrier *carrier)
{
    if (stream_receiver_is_closing(&carrier->receiver)) {
        if (stream_receiver_may_end(bridge, carrier)) {
            topics_wake(bridge);
        }
        return;
    }
    finish_fence(bridge, carrier);
    if (!carrier->receiver.is_fencing && has_batch(carrier)) {
        begin_fence(bridge, carrier);
        finish_fence(bridge, carrier);
    }
}

/* While a fence is open, only our own checkpoint has the positions that our servers have confirmed. */
static void
write_again(struct bridge *bridge, struct carrier *carrier)
{
    struct stream_receiver *receiver = &carrier->receiver;
    const struct checkpoint *checkpoint = checkpoint_of(carrier->session);
    if (checkpoint->is.term == receiver->own.term || !receiver->is_fencing) {
        (void)write_checkpoint(bridge, receiver, carrier->session,
            receiver->is_fencing ? &checkpoint->positions : &receiver->fenced);
    }
}

static uint64_t
rewrite_pause_ns(const struct stream_receiver *receiver, const struct checkpoint *checkpoint)
{
    if (checkpoint->is.term == receiver->own.term) {
        return CHECKPOINT_REFRESH_NS;
    }
    return checkpoint->is.state == LINK_TERM_CLOSED ? CLOSED_OVERWRITE_PAUSE_NS : TOPICS_REVIEW_NS;
}

void
stream_receiver_review(struct bridge *bridge, struct carrier *carrier)
{
    struct stream_receiver *receiver = &carrier->receiver;
    struct checkpoint *checkpoint = checkpoint_of(carrier->session);
    if (stream_receiver_is_closing(receiver)) {
        return;
    }
    if (!receiver->is_fencing && receiver->unfenced_count > 0) {
        begin_fence(bridge, carrier);
    }
    finish_fence(bridge, carrier);
    const struct instant due =
        instant_after(receiver->written_at, rewrite_pause_ns(receiver, checkpoint));
    if (instant_reached(due, bridge->now.mono)) {
        write_again(bridge, carrier);
    } else if (checkpoint->is.state == LINK_TERM_CLOSED) {
        topics_review_by(bridge, due);
    }
}

void
stream_receiver_rewrite(struct bridge *bridge, struct carrier *carrier)
{
    /* The checkpoint of another carrier is overwritten by the next review. */
    if (checkpoint_of(carrier->session)->is.term == carrier->receiver.own.term) {
        write_again(bridge, carrier);
    }
}

void
stream_receiver_close(struct bridge *bridge, struct carrier *carrier, struct instant deadline)
{
    struct stream_receiver *receiver = &carrier->receiver;
    if (stream_receiver_is_closing(receiver)) {
        receiver->closes_by = instant_earlier(receiver->closes_by, deadline);
        return;
    }
    receiver->closes_by = deadline;
    receiver->confirms_at.ns = 0;
    import_queue_clear(&receiver->queue, &bridge->mem);
    feeds_fence(bridge->member, &carrier->session->topics.feed);
}

bool
stream_receiver_may_end(const struct bridge *bridge, const struct carrier *carrier)
{
    return feeds_are_fenced(&carrier->session->topics.feed) ||
           instant_reached(carrier->receiver.closes_by, bridge->now.mono);
}

void
stream_receiver_end(struct bridge *bridge, struct carrier *carrier, enum term_successor successor)
{
    struct stream_receiver *receiver = &carrier->receiver;
    struct session *session = carrier->session;
    if (receiver->unfenced_kept + receiver->fenced_kept > 0 &&
        !feeds_are_fenced(&session->topics.feed)) {
        receiver->intake = KEPT_REPEATED;
    }
    if (successor == SUCCESSOR_NONE) {
        feeds_end_waiting(bridge->member, &session->topics.feed);
    } else if (successor == SUCCESSOR_SAME &&
               checkpoint_of(session)->is.term == receiver->own.term) {
        feeds_restart(bridge->member, &session->topics.feed);
    } else {
        feeds_drop(bridge->member, &session->topics.feed, true);
    }
    /* A carrier that has been replaced must not overwrite its successor. Without memory the term stays open, which doubles nothing. */
    if (checkpoint_of(session)->is.term == receiver->own.term) {
        if (receiver->intake == KEPT_REPEATED) {
            forget_unconfirmed_kept(
                &receiver->taken, &checkpoint_of(session)->positions, LINK_ALL_STREAMS);
        }
        receiver->own.state = LINK_TERM_CLOSED;
        (void)write_checkpoint(bridge, receiver, session, &receiver->taken);
    }
}
