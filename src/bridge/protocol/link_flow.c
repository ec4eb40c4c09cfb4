/* SPDX-License-Identifier: Apache-2.0 */
/* link_flow.c - see link_flow.h. */
#include "bridge/protocol/link_flow.h"

#include "base/minmax.h"

#define PIECE_SIZE_MIN ((size_t)4 * 1024)
#define BURST_SIZE_MAX ((size_t)256 * 1024)

/* A window is acknowledged in about so many steps. */
#define MARKS_PER_WINDOW 16u

/* A call leaves at most so long after a MARK, from which the receiver knows its age. */
#define STAMP_NS (10 * MS_NS)

/* For a while after each call the link is tested often, so that its silent loss shows within a second. */
#define WATCH_NS          (10 * SEC_NS)
#define WATCH_INTERVAL_NS (250 * MS_NS)
#define OVERDUE_MIN_NS    (400 * MS_NS)

/* Timers are late, so pacing allows a burst of this duration. */
#define PACING_BURST_NS (10 * MS_NS)

static uint64_t
clock_ns(const struct link_session *session, struct instant now)
{
    return instant_between(session->sender.began_at, now);
}

uint64_t
link_flow_offer_features(struct link_session *session)
{
    uint64_t features = LINK_FEATURES_REQUIRED;
    if (session->config.compressor != NULL) {
        /* It stays when a reload turns compression off: compressed frames may be in transit. */
        session->assembly.compressor = session->config.compressor;
        features |= LINK_FEATURE_ZSTD;
    }
    return session->limits_updates ? features : features | LINK_FEATURE_LARGE_BATCHES;
}

void
link_flow_reset(struct link_session *session)
{
    struct link_sender *sender = &session->sender;
    sender->flow = (struct link_flow){
        .asked_at = INSTANT_NEVER,
        .unechoed_at = INSTANT_NEVER,
        .release_at = INSTANT_NEVER,
        .watch_until =
            sender->flow.watch_until, /* a busy link is watched on its next connection too */
    };
    link_outbox_rewind(&sender->outbox);
    link_path_restart(&sender->path);
    link_admission_interrupt(&sender->admission);
    session->stats.socket = (struct link_progress){ .retransmissions = 0 };
    session->stats.traffic.send_rate = 0;
    session->stats.traffic.receive_rate = 0;
}

static size_t
window_size(const struct link_session *session, bool urgent)
{
    const struct link_path *path = &session->sender.path;
    size_t limit = session->config.resume_buffer_size;
    size_t window = urgent          ? path->window + max_u64(path->window / 2, LINK_WINDOW_MIN)
                    : path->probing ? path->probe_window
                                    : path->window;
    return limit == 0 ? window : min_u64(window, limit);
}

/* Bytes that may wait in the host for the socket. */
static size_t
burst_size(const struct link_session *session)
{
    const struct link_path *path = &session->sender.path;
    return link_path_is_short(path)
               ? BURST_SIZE_MAX / 2
               : min_u64(max_u64(path->window / (2 * MARKS_PER_WINDOW), PIECE_SIZE_MIN),
                     BURST_SIZE_MAX);
}

/* Bytes a second; 0: no limit. */
static uint64_t
pace_of(const struct link_session *session)
{
    uint64_t bandwidth = session->config.bandwidth;
    const struct link_sender *sender = &session->sender;
    uint64_t pace = sender->outbox.in_flight > sender->path.unpaced ? sender->path.pace : 0;
    return bandwidth > 0 && pace > 0 ? min_u64(bandwidth, pace) : bandwidth + pace;
}

size_t
link_flow_room(struct link_session *session, bool urgent, struct instant now)
{
    struct link_sender *sender = &session->sender;
    size_t window = window_size(session, urgent);
    size_t burst = burst_size(session);
    size_t excess = link_path_is_short(&sender->path) ? window : LINK_MEDIUM_SIZE_MAX;
    sender->flow.release_at = INSTANT_NEVER;
    if (!link_session_is_greeted(session) || sender->outbox.in_flight >= window ||
        (sender->flow.awaited > 0 && sender->flow.unwritten >= burst + (urgent ? excess : 0))) {
        return 0;
    }
    size_t room = min_u64(window - sender->outbox.in_flight, burst);
    uint64_t pace = urgent ? session->config.bandwidth : pace_of(session);
    if (pace > 0) {
        if (instant_between(now, sender->paid_until) > PACING_BURST_NS) {
            sender->flow.release_at.ns = sender->paid_until.ns - PACING_BURST_NS / 2;
            return 0;
        }
        room = min_u64(room, pace / (SEC_NS / PACING_BURST_NS));
    }
    return max_u64(room, PIECE_SIZE_MIN);
}

static void
send_mark(struct link_session *session, struct link_mark mark, struct instant now,
    struct actions *actions)
{
    uint8_t *frame = arena_take_raw(actions->arena, LINK_MARK_SIZE);
    if (frame == NULL) {
        actions->lost++;
        return;
    }
    mark.received = session->stats.sequence_received;
    mark.clock_ns = clock_ns(session, now);
    mark.features = (uint8_t)link_flow_offer_features(session);
    mark.calls_done = session->sender.flow.calls_done;
    link_encode_mark(frame, &mark);
    actions_send(actions, session->conn, span_from(frame, LINK_MARK_SIZE));
    session->stats.traffic.bytes_sent += LINK_MARK_SIZE;
    session->unacked = 0;
    session->unacked_size = 0;
}

void
link_flow_mark(struct link_session *session, struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    struct link_mark mark = { .in_flight = (uint32_t)sender->outbox.in_flight };
    if (mark.in_flight > 0) {
        mark.flight_us = (uint32_t)min_u64(
            instant_between(sender->outbox.oldest->sent_at, now) / US_NS, UINT32_MAX);
    }
    send_mark(session, mark, now, actions);
    sender->flow.unmarked = 0;
    sender->flow.marked_at = now;
    sender->flow.asked_at = instant_earlier(sender->flow.asked_at, now);
    sender->flow.unechoed_at = instant_earlier(sender->flow.unechoed_at, now);
    sender->path.probing =
        sender->path.probing && sender->outbox.in_flight >= sender->path.probe_window;
}

/* Count the frame of the last action against the socket and the pace. */
static void
count_sent(struct link_session *session, size_t size, struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    struct link_flow *flow = &sender->flow;
    session->stats.traffic.bytes_sent += size;
    /* Acknowledged bytes need neither a MARK nor the socket's confirmation. */
    flow->unmarked = min_u64(flow->unmarked + size, sender->outbox.in_flight);
    flow->unwritten = min_u64(flow->unwritten + size, flow->awaited + sender->outbox.in_flight);
    if (flow->awaited == 0 && flow->unwritten >= burst_size(session)) {
        actions->list[actions->count - 1].tell_drained = true;
        flow->awaited = flow->unwritten;
    }
    uint64_t pace = pace_of(session);
    if (pace > 0) {
        sender->paid_until.ns = max_u64(sender->paid_until.ns, now.ns) + size * SEC_NS / pace;
    }
    struct instant *shared = session->shared_paid_until;
    if (shared != NULL && session->config.bandwidth > 0) {
        shared->ns = max_u64(shared->ns, now.ns) + size * SEC_NS / session->config.bandwidth;
        sender->paid_until.ns = max_u64(sender->paid_until.ns, shared->ns);
    }
}

void
link_session_watch(struct link_session *session, struct instant now)
{
    session->sender.flow.watch_until = instant_after(now, WATCH_NS);
}

void
link_flow_transmit(struct link_session *session, struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    struct link_kept *kept = sender->outbox.unsent;
    bool is_call = link_frame_set_timeout(kept->frame, instant_between(now, kept->deadline));
    if (is_call) {
        link_session_watch(session, now);
    }
    /* A MARK before a burst sees the path without the burst's own queue. */
    bool begins_burst = sender->queue.memory > 0 && sender->outbox.in_flight == 0;
    if (((is_call || begins_burst) && instant_between(sender->flow.marked_at, now) > STAMP_NS) ||
        (sender->path.probing && sender->outbox.in_flight < sender->path.probe_window)) {
        link_flow_mark(session, now, actions);
    }
    link_outbox_take(&sender->outbox)->sent_at = now;
    /* A frame that has a number must be sent, but need not take the path's time. */
    size_t size = kept->size > LINK_SMALL_SIZE_MAX && instant_reached(kept->deadline, now)
                      ? link_frame_expire(kept->frame)
                      : kept->size;
    uint64_t lost = actions->lost;
    /* After a lost frame the far side would give later ones the wrong numbers. */
    if (!sender->overflowed) {
        actions_send(actions, session->conn, span_from(kept->frame, size));
    }
    sender->overflowed = sender->overflowed || actions->lost != lost;
    if (sender->overflowed) {
        return;
    }
    count_sent(session, size, now, actions);
    size_t window = window_size(session, false);
    size_t step = link_path_is_short(&sender->path) ? window / 2 : window / MARKS_PER_WINDOW;
    if (sender->flow.unmarked >= min_u64(step, BURST_SIZE_MAX) || session->state == LINK_DRAINING) {
        link_flow_mark(session, now, actions);
    }
}

static struct instant
watch_at(const struct link_session *session)
{
    const struct link_flow *flow = &session->sender.flow;
    return flow->marked_at.ns < flow->watch_until.ns && link_session_is_greeted(session)
               ? instant_after(flow->marked_at, WATCH_INTERVAL_NS)
               : INSTANT_NEVER;
}

void
link_flow_finish(struct link_session *session, struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    struct link_flow *flow = &sender->flow;
    bool last_call = session->far_drains && !flow->calls_done && sender->queue.call_count == 0 &&
                     sender->outbox.unsent == NULL;
    /* If the window has shrunk, the MARKs in transit may not acknowledge enough to open it. */
    bool stuck = flow->unmarked >= window_size(session, false) / 2;
    flow->calls_done = flow->calls_done || last_call;
    if (last_call || stuck || instant_reached(watch_at(session), now)) {
        link_flow_mark(session, now, actions);
    }
}

/* After this time an answer of the far side is overdue. */
static uint64_t
overdue_ns(const struct link_session *session)
{
    const struct link_path *path = &session->sender.path;
    uint64_t round_trip_ns = path->measured ? path->round_trip_ns : session->stats.rtt_ns;
    return max_u64(round_trip_ns + max_u64(round_trip_ns, OVERDUE_MIN_NS), 2 * path->slow_echo_ns);
}

void
link_flow_note_delivery(struct link_session *session, struct instant now)
{
    struct link_flow *flow = &session->sender.flow;
    if (flow->unechoed_at.ns != INSTANT_NEVER.ns) {
        flow->unechoed_at = now;
    }
}

bool
link_flow_receive_mark(struct link_session *session, const struct link_mark *mark,
    struct instant now, struct actions *actions)
{
    struct link_sender *sender = &session->sender;
    sender->features = (sender->features & ~LINK_FEATURES_OF_MARK) | mark->features;
    sender->flow.far_clock_ns = mark->clock_ns;
    sender->flow.far_calls_done = mark->calls_done;
    sender->flow.unechoed_at = mark->is_echo ? INSTANT_NEVER : sender->flow.unechoed_at;
    /* An echo would have come before this MARK, however long the MARK was on its way. */
    sender->flow.one_way = sender->path.measured &&
                           instant_between(sender->flow.unechoed_at, now) >
                               overdue_ns(session) + link_path_age_ns(&sender->path, mark->clock_ns,
                                                         clock_ns(session, now));
    if (!mark->is_echo) {
        const struct link_mark echo = {
            .is_echo = true,
            .echoed_ns = mark->clock_ns,
            .in_flight = mark->in_flight,
            .flight_us = mark->flight_us,
        };
        send_mark(session, echo, now, actions);
        return true;
    }
    if (mark->echoed_ns > clock_ns(session, now)) {
        return false;
    }
    uint64_t added = session->stats.traffic.compressed_bytes;
    const struct link_delivered delivered = {
        .total = added - min_u64(sender->outbox.size, added),
        .had_backlog = (sender->queue.memory > 0 ||
                           mark->echoed_ns <= clock_ns(session, sender->backlog_until)) &&
                       mark->echoed_ns >=
                           clock_ns(session, sender->backlog_since) + sender->path.round_trip_ns,
    };
    link_path_sample(&sender->path, mark, delivered, clock_ns(session, now));
    return true;
}

void
link_flow_receive_progress(struct link_session *session, const struct link_progress *progress)
{
    struct link_session_stats *stats = &session->stats;
    if (progress->retransmissions > stats->socket.retransmissions) {
        stats->traffic.retransmissions += progress->retransmissions - stats->socket.retransmissions;
    }
    link_path_note_socket(&session->sender.path,
        progress->retransmissions > stats->socket.retransmissions, progress->queue_us * US_NS);
    stats->socket = *progress;
}

void
link_flow_receive_drained(struct link_session *session)
{
    struct link_flow *flow = &session->sender.flow;
    flow->unwritten -= flow->awaited;
    flow->awaited = 0;
}

uint32_t
link_flow_remaining_ms(const struct link_session *session, uint32_t timeout_ms, struct instant now)
{
    const struct link_sender *sender = &session->sender;
    uint64_t age_ns = link_path_age_ns(
        &sender->path, sender->flow.far_clock_ns + STAMP_NS, clock_ns(session, now));
    return timeout_ms - (uint32_t)min_u64(age_ns / MS_NS, timeout_ms);
}

void
link_flow_update_traffic(struct link_session *session, struct instant now)
{
    struct link_traffic *traffic = &session->stats.traffic;
    struct link_traffic_sample *sample = &session->traffic_sample;
    uint64_t elapsed_ms = instant_between(sample->at, now) / MS_NS;
    traffic->path_rate = session->sender.path.rate;
    traffic->window_bytes = link_session_is_greeted(session) ? window_size(session, false) : 0;
    traffic->queued_bytes = session->sender.queue.backlog;
    traffic->queue_delay_ns = link_queue_delay_ns(&session->sender.queue, now);
    if (elapsed_ms >= 1000 && link_session_is_greeted(session)) {
        traffic->send_rate = (traffic->bytes_sent - sample->bytes_sent) * 1000 / elapsed_ms;
        traffic->receive_rate =
            (traffic->bytes_received - sample->bytes_received) * 1000 / elapsed_ms;
        *sample = (struct link_traffic_sample){ now, traffic->bytes_sent, traffic->bytes_received };
    }
}

bool
link_flow_is_overdue(const struct link_session *session, struct instant now)
{
    const struct link_flow *flow = &session->sender.flow;
    return flow->one_way || instant_between(flow->asked_at, now) > overdue_ns(session);
}

bool
link_session_is_silent(const struct link_session *session, struct instant now)
{
    /* A move that takes this long has not found its new connection. */
    if (link_session_is_moving(session)) {
        return session->stats.stalls > 0 ||
               instant_between(now, session->suspension.cut_at) + 2 * overdue_ns(session) <
                   LINK_MOVE_WITHIN_NS;
    }
    return (session->stats.stalls > 0 && link_session_is_greeted(session)) ||
           link_flow_is_overdue(session, now);
}

struct instant
link_session_send_deadline(const struct link_session *session)
{
    const struct link_sender *sender = &session->sender;
    if (sender->overflowed) {
        return (struct instant){ .ns = 0 };
    }
    return instant_earlier(
        instant_earlier(sender->sample_at, sender->flow.release_at), watch_at(session));
}
