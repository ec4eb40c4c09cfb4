/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_write.c - what leaves a connection: queued frames are encrypted, a bounded piece each turn, and
 * written. Start at link_write_turn().
 */
#include "base/minmax.h"
#include "host/link/link_conn.h"

/* Encrypt up to LINK_WRITE_SIZE of what is queued. */
static void
encrypt(struct link_conn *conn)
{
    size_t left = LINK_WRITE_SIZE;
    size_t record_max = conn->tunnel == NULL ? TLS_RECORD_SIZE_MAX : LINK_TUNNEL_RECORD_SIZE_MAX;
    while (left > 0 && conn->out_used < conn->out.size) {
        size_t size = min_u64(conn->out.size - conn->out_used, record_max);
        const struct span bytes =
            span_part(buf_span(&conn->out), conn->out_used, size < left ? size : left);
        struct reason reason;
        conn->stats.key_renewals +=
            tls_stream_renew_keys(&conn->stream, conn->host->config.key_records_max);
        enum tls_stream_result result = tls_stream_write(&conn->stream, bytes, &size, &reason);
        if (result != TLS_STREAM_DONE) {
            link_conn_fail(conn, conn->stream.cause,
                result == TLS_STREAM_FAILED ? reason.text : "the other end closed the link");
            return;
        }
        if (conn->tunnel != NULL) {
            link_tunnel_flush(conn->tunnel);
        }
        conn->out_used += size;
        conn->until_drained -= size < conn->until_drained ? size : conn->until_drained;
        left -= size;
    }
    if (conn->out_used == conn->out.size) {
        buf_reset(&conn->out);
        conn->out_used = 0;
    }
}

void
link_write_own(struct link_conn *conn, uint8_t flags, struct span payload)
{
    uint8_t header[LINK_PIECE_HEADER_SIZE];
    CHECK(payload.size <= LINK_REFUSAL_MAX);
    link_piece_put_header(header, payload.size, LINK_FRAME_TYPE_TRANSPORT, flags);
    buf_add(&conn->out, span_from(header, sizeof(header)));
    buf_add(&conn->out, payload);
    if (conn->out.overflowed) {
        link_conn_fail(conn, CONN_CAUSE_NO_MEMORY, "out of memory for the handshake");
        return;
    }
    encrypt(conn);
    link_conn_touch(conn);
}

/* A write can learn of the peer's end before a read does. */
static void
drop_unwritable(struct link_conn *conn, int status)
{
    conn->was_closed_by_peer |=
        (status == UV_EPIPE || status == UV_ECONNRESET) && conn->state != LINK_CONN_CLOSING;
    link_conn_drop(conn, conn_cause_of_status(status), uv_strerror(status));
}

static void
on_written(uv_write_t *request, int status)
{
    struct link_socket *socket = request->data;
    struct link_conn *conn = socket->conn;
    conn->writing = false;
    buf_reset(&conn->flying);
    conn->flying_used = 0;
    if (conn->socket != socket) {
        return;
    }
    if (status < 0) {
        drop_unwritable(conn, status);
        return;
    }
    link_conn_touch(conn);
}

/* The socket takes no more now: let uv wait, and TLS write into the other buffer meanwhile. */
static void
write_later(struct link_conn *conn, size_t sent)
{
    struct buf rest = conn->wire;
    conn->wire = conn->flying;
    conn->flying = rest;
    conn->flying_used = sent;
    uv_buf_t bytes =
        uv_buf_init((char *)&conn->flying.data[sent], (unsigned)(conn->flying.size - sent));
    conn->socket->write.data = conn->socket;
    int status =
        uv_write(&conn->socket->write, (uv_stream_t *)&conn->socket->tcp, &bytes, 1, on_written);
    if (status < 0) {
        drop_unwritable(conn, status);
        return;
    }
    conn->writing = true;
}

static void
write_wire(struct link_conn *conn)
{
    uv_buf_t bytes = uv_buf_init((char *)conn->wire.data, (unsigned)conn->wire.size);
    int status = uv_try_write((uv_stream_t *)&conn->socket->tcp, &bytes, 1);
    if (status < 0 && status != UV_EAGAIN) {
        drop_unwritable(conn, status);
        return;
    }
    size_t sent = status < 0 ? 0 : (size_t)status;
    conn->stats.bytes_out += conn->wire.size;
    if (sent < conn->wire.size) {
        write_later(conn, sent);
        return;
    }
    buf_reset(&conn->wire);
}

static void
on_shut_down(uv_shutdown_t *request, int status)
{
    struct link_socket *socket = request->data;
    struct link_conn *conn = socket->conn;
    if (conn->socket == socket && status < 0) {
        drop_unwritable(conn, status);
    }
}

/*
 * Everything is sent: say so, then wait for the peer's end, which comes when it has read all.
 * Closing at once could make the system throw away what the peer has not read yet.
 */
static void
finish(struct link_conn *conn)
{
    conn->finished = true;
    conn->socket->shutdown.data = conn->socket;
    uv_stream_t *stream = (uv_stream_t *)&conn->socket->tcp;
    if (uv_shutdown(&conn->socket->shutdown, stream, on_shut_down) != 0) {
        link_conn_go(conn);
    }
}

static void
transmit(struct link_conn *conn)
{
    if (conn->writing || conn->finished) {
        return;
    }
    if (conn->wire.size < LINK_WRITE_SIZE && conn->out.size > 0 && !conn->stream.has_failed) {
        encrypt(conn);
    }
    bool closing = conn->state == LINK_CONN_CLOSING;
    if (closing && !conn->goodbye && conn->out.size == 0) {
        conn->goodbye = true;
        tls_stream_shutdown(&conn->stream);
        if (conn->tunnel != NULL) {
            link_tunnel_close(conn->tunnel);
        }
    }
    if (conn->tunnel != NULL && conn->wire.overflowed) {
        link_conn_drop(conn, CONN_CAUSE_NO_MEMORY, "out of memory for what waits to be sent");
        return;
    }
    if (conn->wire.size > 0) {
        write_wire(conn);
    }
    if (conn->state == LINK_CONN_GONE || conn->writing) {
        return;
    }
    if (conn->out.size > 0 || conn->wire.size > 0) {
        link_conn_touch(conn);
    } else if (conn->goodbye) {
        finish(conn);
    }
    link_conn_slim(&conn->out);
}

size_t
link_conn_queued(const struct link_conn *conn)
{
    return conn->out.size - conn->out_used + conn->wire.size + conn->flying.size -
           conn->flying_used;
}

static void
tell_congestion(struct link_conn *conn, bool drained)
{
    const struct link_callbacks *callbacks = &conn->host->callbacks;
    size_t queued = link_conn_queued(conn);
    bool rises = !conn->congested && queued > conn->host->config.congested_above;
    bool falls = conn->congested ? queued < conn->host->config.congested_below : drained;
    if (conn->state == LINK_CONN_OPEN && (rises || falls)) {
        conn->congested = rises;
        conn->tells_drained = false; /* the end of a congestion is told anyway */
        if (callbacks->on_congested != NULL) {
            callbacks->on_congested(callbacks->owner, conn, rises);
        }
    }
}

static bool
has_drained(const struct link_conn *conn)
{
    return conn->tells_drained && conn->until_drained == 0 && !conn->writing;
}

void
link_write_turn(struct link_conn *conn)
{
    /* Also before: on a busy connection the next write may be under way at once. */
    bool drained = has_drained(conn);
    transmit(conn);
    tell_congestion(conn, drained || has_drained(conn));
}
