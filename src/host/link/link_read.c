/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_read.c - what comes to a connection: the handshake, the peer's verdict on us, frames.
 *
 * What has arrived and is left over stays where it is: ciphertext in `later`, and whole
 * frames in `in`. Nothing more is read meanwhile, so that the peer feels it.
 */
#include "base/minmax.h"
#include "core/conn_cause_wire.h"
#include "host/link/link_conn.h"

#define IDLE_MS 100u

/* While a link carries single calls, one that floods is read in small pieces. Less than LIGHT_SIZE_MIN is a ping or a mark. */
#define LIGHT_SIZE_MIN      ((size_t)200)
#define LIGHT_SIZE_MAX      ((size_t)4 * 1024)
#define CONTENDED_MS        5u
#define CONTENDED_READ_SIZE ((size_t)8 * 1024)
#define CONTENDED_TURN_NS   (40 * US_NS)

/*
 * The end of a turn writes to each connection that has output. A frame that goes to many of them makes the turn longer, by this much
 * for each. Otherwise a hub would write each publication to each spoke on its own.
 */
#define FAN_OUT_MIN     8u
#define FAN_OUT_MAX     200u
#define FAN_OUT_TURN_NS (100 * US_NS)

static void
open_up(struct link_conn *conn)
{
    const struct link_callbacks *callbacks = &conn->host->callbacks;
    link_conn_leave_handshake(conn);
    (void)uv_timer_stop(&conn->timer);
    conn->state = LINK_CONN_OPEN;
    conn->was_open = true;
    conn->host->handshakes[LINK_HANDSHAKE_OPENED] += conn->dialed ? 0 : 1;
    struct link_peer peer = link_conn_peer(conn);
    callbacks->on_opened(callbacks->owner, conn, &peer);
}

static void
on_verdict(struct link_conn *conn, const struct link_piece *frame)
{
    struct reason reason;
    if (frame->type != LINK_FRAME_TYPE_TRANSPORT || frame->flags > LINK_FLAGS_REFUSED) {
        link_conn_fail(conn, CONN_CAUSE_PROTOCOL, "the other end sent something else before READY");
    } else if (frame->flags == LINK_FLAGS_REFUSED) {
        struct link_refusal refusal = link_refusal_read(frame->payload);
        conn->was_refused = true;
        conn->retry_after_ns = refusal.retry_after_ns;
        reason_set(&reason, "the other end refused: %s", reason_escape(refusal.text).text);
        link_conn_fail(conn, link_refusal_cause(&refusal), reason.text);
    } else if (frame->payload.size > 0) {
        link_conn_fail(conn, CONN_CAUSE_PROTOCOL, "the other end sent READY with a payload");
    } else {
        open_up(conn);
    }
}

static void
on_whole_frame(struct link_conn *conn, const struct link_piece *frame)
{
    const struct link_callbacks *callbacks = &conn->host->callbacks;
    if (conn->state == LINK_CONN_ADMITTING) {
        on_verdict(conn, frame);
    } else if (frame->type == LINK_FRAME_TYPE_TRANSPORT) {
        link_conn_fail(
            conn, CONN_CAUSE_PROTOCOL, "the other end sent a frame of type 0 after READY");
    } else {
        conn->stats.frames_in++;
        if (callbacks->on_frame != NULL) {
            callbacks->on_frame(callbacks->owner, conn, frame->whole);
        }
    }
}

static size_t
payload_max(const struct link_conn *conn)
{
    return conn->state == LINK_CONN_OPEN ? conn->frame_size_max : LINK_REFUSAL_MAX;
}

static bool
can_wait(const struct link_conn *conn, const struct link_piece *frame)
{
    return frame->type < 32 && (conn->host->config.patient_frames >> frame->type & 1u) != 0;
}

/*
 * Deliver the first frame of *rest and step over it. false: there is none, or it can wait, or the peer is at fault.
 */
static bool
deliver_one(struct link_conn *conn, struct span *rest)
{
    struct link_piece frame;
    struct reason reason;
    switch (link_piece_split(*rest, payload_max(conn), &frame)) {
    case LINK_PIECE_OK:
        conn->patient = !conn->at_leisure && can_wait(conn, &frame);
        if (conn->patient) {
            conn->waits = true;
            return false;
        }
        *rest = span_after(*rest, frame.whole.size);
        on_whole_frame(conn, &frame);
        return true;
    case LINK_PIECE_INCOMPLETE:
        return false;
    case LINK_PIECE_TOO_LARGE:
        reason_set(&reason, "the other end announced a frame of %zu bytes, at most %zu are allowed",
            link_piece_announced(*rest), payload_max(conn));
        link_conn_fail(conn, CONN_CAUSE_PROTOCOL, reason.text);
        return false;
    case LINK_PIECE_BAD_HEADER:
        link_conn_fail(conn, CONN_CAUSE_PROTOCOL,
            "the other end sent a frame whose reserved bytes are not zero");
        return false;
    }
    return false;
}

/* What the peer sent is looked at now, and not later. */
static bool
goes_on(const struct link_conn *conn)
{
    return link_conn_is_identified(conn) && !conn->waits;
}

static void
deliver(struct link_conn *conn)
{
    struct span rest = buf_span(&conn->in);
    uint64_t touch_count = conn->host->touch_count;
    while (goes_on(conn) && deliver_one(conn, &rest)) {
        uint64_t fan_out = conn->host->touch_count - touch_count;
        touch_count = conn->host->touch_count;
        if (fan_out >= FAN_OUT_MIN && !conn->at_leisure) {
            yield_extend(conn->yield, min_u64(fan_out, FAN_OUT_MAX) * FAN_OUT_TURN_NS);
        }
        conn->waits = conn->waits || yield_is_due(conn->yield);
    }
    buf_drop(&conn->in, conn->in.size - rest.size);
    link_conn_slim(&conn->in);
}

/* Only another certificate or configuration can help, so the peer need not ask often. */
static void
say_refused(struct link_conn *conn, enum conn_cause cause, const struct reason *reason)
{
    uint8_t payload[LINK_REFUSAL_MAX];
    const struct link_refusal refusal = {
        .text = span_from_text(reason->text),
        .retry_after_ns = LINK_REFUSAL_PAUSE_NS,
        .cause = conn_cause_to_wire(cause),
    };
    link_write_own(
        conn, LINK_FLAGS_REFUSED, span_from(payload, link_refusal_write(payload, &refusal)));
}

static void
on_handshaken(struct link_conn *conn)
{
    struct reason reason;
    struct span expected = span_from_text(conn->expected);
    bool is_identified =
        tls_session_identify(conn->tls, conn->stream.ssl, expected, &conn->identity, &reason);
    if (!is_identified || !link_front_is_allowed(conn, &reason)) {
        enum conn_cause cause =
            is_identified ? CONN_CAUSE_NO_WSS_ACCEPT : tls_session_cause(conn->stream.ssl);
        say_refused(conn, cause, &reason);
        link_conn_fail(conn, cause, reason.text);
        return;
    }
    if (!link_claim_admit(conn)) {
        return;
    }
    conn->peer_expiry = tls_session_peer_expiry(conn->stream.ssl);
    conn->state = LINK_CONN_ADMITTING;
    link_write_own(conn, LINK_FLAGS_READY, SPAN_NONE);
}

/* One step of the handshake. false: it waits for more bytes, or has failed. */
static bool
shake_hands(struct link_conn *conn)
{
    if (conn->setup.state != LINK_SETUP_DONE) {
        return false;
    }
    struct reason reason;
    enum tls_stream_result result = tls_stream_handshake(&conn->stream, &reason);
    if (result == TLS_STREAM_DONE) {
        on_handshaken(conn);
    } else if (result == TLS_STREAM_ENDED) {
        link_conn_fail(
            conn, CONN_CAUSE_OTHER, "the other end closed the connection during the handshake");
    } else if (result == TLS_STREAM_FAILED) {
        link_conn_fail(conn, conn->stream.cause, reason.text);
    }
    return result == TLS_STREAM_DONE;
}

/* Decrypt one record behind what is in `in`. false: there is no more now. */
static bool
decrypt(struct link_conn *conn)
{
    if (!tls_stream_has_input(&conn->stream)) {
        return false;
    }
    uint8_t *place = buf_reserve(&conn->in, TLS_RECORD_SIZE_MAX);
    if (place == NULL) {
        link_conn_fail(conn, CONN_CAUSE_NO_MEMORY, "out of memory for a frame of the other end");
        return false;
    }
    size_t size = 0;
    struct reason reason;
    enum tls_stream_result result =
        tls_stream_read(&conn->stream, place, TLS_RECORD_SIZE_MAX, &size, &reason);
    if (result == TLS_STREAM_DONE) {
        buf_commit(&conn->in, size);
    } else if (result == TLS_STREAM_ENDED) {
        conn->outcome =
            LINK_HANDSHAKE_SILENT; /* it has shown a valid certificate, and refused nothing */
        link_conn_fail(conn, CONN_CAUSE_OTHER,
            conn->state == LINK_CONN_OPEN
                ? "the other end closed the link"
                : "the other end closed the connection before it accepted it");
    } else if (result == TLS_STREAM_FAILED) {
        link_conn_fail(conn, conn->stream.cause, reason.text);
    }
    return result == TLS_STREAM_DONE;
}

void
link_read_step(struct link_conn *conn, struct yield *yield)
{
    conn->yield = yield;
    if (conn->state == LINK_CONN_HANDSHAKING) {
        link_setup_step(conn);
    }
    bool unwraps = conn->tunnel != NULL && conn->state != LINK_CONN_CLOSING;
    if (unwraps) {
        link_front_unwrap(conn);
    }
    if (conn->state != LINK_CONN_HANDSHAKING || shake_hands(conn)) {
        deliver(conn);
    }
    while (goes_on(conn) && decrypt(conn)) {
        deliver(conn);
    }
    if (unwraps) {
        link_front_settle(conn);
    }
    if (conn->wire.size > 0) {
        link_conn_touch(conn);
    }
    conn->yield = NULL;
}

/* There is enough to go on with. The socket would be taken for somebody who wants something. */
static void
stop_reading(struct link_conn *conn)
{
    if (conn->state == LINK_CONN_GONE) {
        return;
    }
    (void)uv_read_stop((uv_stream_t *)&conn->socket->tcp);
    if (!conn->paused) {
        list_push(conn->patient ? &conn->host->patient : &conn->host->waiting, &conn->waiting);
    }
}

static const char *
end_meaning(const struct link_conn *conn, ssize_t status)
{
    if (conn->tunnel != NULL && (status == UV_EOF || status == UV_ECONNRESET)) {
        return "the front end closed the connection";
    }
    if (status != UV_EOF) {
        return uv_strerror((int)status);
    }
    return conn->state == LINK_CONN_OPEN
               ? "the other end went away without closing the link"
               : "the other end closed the connection during the handshake";
}

static bool
is_contended(const struct link_conn *conn)
{
    return conn != conn->host->light_reader &&
           uv_now(conn->host->loop) < conn->host->contended_until_ms;
}

static void
lend_buffer(uv_handle_t *handle, size_t suggested, uv_buf_t *place)
{
    struct link_socket *socket = handle->data;
    const struct link_conn *conn = socket->conn;
    (void)suggested;
    /* uv would read 32 times in a row; without a buffer it stops, and says UV_ENOBUFS to on_read(). */
    bool enough = conn->turn == conn->host->turn;
    size_t size = is_contended(conn) ? CONTENDED_READ_SIZE : LINK_READ_SIZE;
    *place = uv_buf_init((char *)conn->host->read_buffer, enough ? 0 : (unsigned)size);
}

/* A busy connection keeps 50 kB of buffers, to save allocations. One that only exchanges pings gives them back. */
static void
fit_buffers(struct link_conn *conn, size_t count)
{
    uint64_t now_ms = uv_now(conn->host->loop);
    conn->recent_size = count + (now_ms - conn->read_at_ms < IDLE_MS ? conn->recent_size : 0);
    conn->read_at_ms = now_ms;
    bool is_busy = conn->recent_size > TLS_RECORD_SIZE_MAX;
    tls_stream_set_busy(&conn->stream, is_busy);
    if (conn->tunnel != NULL) {
        link_tunnel_set_busy(conn->tunnel, is_busy);
    }
    if (!is_busy && conn->in.size == 0) {
        buf_destroy(&conn->in);
    }
}

static void
on_read(uv_stream_t *stream, ssize_t count, const uv_buf_t *place)
{
    struct link_socket *socket = stream->data;
    struct link_conn *conn = socket->conn;
    if (count == 0 || count == UV_ENOBUFS) {
        return;
    }
    if (count < 0) {
        bool is_closed = count == UV_EOF || count == UV_ECONNRESET;
        bool is_silent = conn->stats.bytes_in == 0 && is_closed;
        conn->was_closed_by_peer = is_closed && conn->state != LINK_CONN_CLOSING;
        conn->outcome = is_silent ? LINK_HANDSHAKE_SILENT : conn->outcome;
        link_conn_drop(conn,
            is_closed && conn->tunnel != NULL ? link_tunnel_cause_of_close(conn->tunnel)
                                              : conn_cause_of_status((int)count),
            end_meaning(conn, count));
        return;
    }
    conn->turn = conn->host->turn;
    if (conn->state == LINK_CONN_CLOSING) {
        return;
    }
    conn->read_size = (15 * conn->read_size + (size_t)count) / 16;
    if ((size_t)count >= LIGHT_SIZE_MIN && conn->read_size < LIGHT_SIZE_MAX) {
        conn->host->light_reader = conn;
        conn->host->contended_until_ms = uv_now(conn->host->loop) + CONTENDED_MS;
    }
    conn->stats.bytes_in += (uint64_t)count;
    conn->stream.input = span_from(place->base, (size_t)count);
    if (conn->state == LINK_CONN_HANDSHAKING) {
        /* A handshake step takes milliseconds, and hundreds can be ready at once: open links go first. */
        conn->waits = conn->patient = true;
    } else {
        struct yield yield = yield_after(is_contended(conn) ? CONTENDED_TURN_NS : LINK_TURN_NS);
        link_read_step(conn, &yield);
    }
    if (conn->waits) {
        buf_add(&conn->later, conn->stream.input);
        stop_reading(conn);
    }
    conn->stream.input = SPAN_NONE;
    if (conn->later.overflowed) {
        link_conn_fail(conn, CONN_CAUSE_NO_MEMORY, "out of memory for what the other end sent");
    }
    fit_buffers(conn, (size_t)count);
    link_tcp_report(conn);
}

void
link_read_rest(struct link_conn *conn, bool at_leisure, struct yield *yield)
{
    conn->waits = conn->patient = false;
    conn->at_leisure = at_leisure;
    conn->stream.input = buf_span(&conn->later);
    struct yield brief = yield_after(CONTENDED_TURN_NS);
    bool is_brief = !at_leisure && is_contended(conn);
    link_read_step(conn, is_brief ? &brief : yield);
    if (is_brief) {
        *yield = brief; /* else the caller would come back at once */
    }
    conn->at_leisure = false;
    bool keeps_input = conn->waits || conn->setup.state == LINK_SETUP_OPENING;
    buf_drop(&conn->later, conn->later.size - (keeps_input ? conn->stream.input.size : 0));
    conn->stream.input = SPAN_NONE;
    int status = 0;
    if (conn->waits) {
        stop_reading(conn);
    } else if (conn->state != LINK_CONN_GONE) {
        status = link_read_start(conn);
    }
    if (status < 0) {
        link_conn_drop(conn, conn_cause_of_status(status), uv_strerror(status));
    }
}

void
link_read_resume(struct link_conn *conn)
{
    conn->paused = false;
    list_push(&conn->host->waiting, &conn->waiting);
}

int
link_read_start(struct link_conn *conn)
{
    return uv_read_start((uv_stream_t *)&conn->socket->tcp, lend_buffer, on_read);
}
