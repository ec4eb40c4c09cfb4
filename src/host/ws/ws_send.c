/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_send.c - from a message's parts to the socket: one copy, few writes.
 *
 * A message is framed straight into the connection's queue, and masked there. At the end of the turn the
 * system gets the queue, a share of it at a time.
 */
#include "host/ws/ws_internal.h"

/* Room to begin with. */
#define FIRST_SIZE ((size_t)4096)
/* Below this the queue's spent head is not worth moving the rest. */
#define COMPACT_ABOVE ((size_t)64 * 1024)

size_t
ws_conn_queued(const struct ws_conn *conn)
{
    return conn->out.size - conn->out_start;
}

static size_t
largest_left(const struct ws_conn *conn)
{
    return conn->largest_size < conn->largest_end ? conn->largest_size : conn->largest_end;
}

size_t
ws_queue_backlog(const struct ws_conn *conn)
{
    size_t queued = ws_conn_queued(conn);
    return queued > largest_left(conn) ? queued - largest_left(conn) : 0;
}

void
ws_queue_drop(struct ws_conn *conn)
{
    ws_host_take_back(conn->door->host, &conn->out);
    conn->out_start = 0;
    conn->out_boundary = 0;
}

void
ws_queue_open(struct ws_conn *conn)
{
    if (conn->out.data == NULL) {
        conn->out = ws_host_lend(conn->door->host, SIZE_MAX);
    }
}

/* The size of the frame at `at`, which we wrote ourselves. */
static size_t
frame_size(const struct ws_conn *conn, size_t at)
{
    struct ws_frame frame;
    enum ws_frame_result result = ws_frame_read(span_after(buf_span(&conn->out), at), &frame);
    CHECK(result == WS_FRAME_OK);
    return frame.head_size + (size_t)frame.size;
}

/* The end of the first frame that ends at `least` or behind it. */
static size_t
boundary_from(const struct ws_conn *conn, size_t least)
{
    size_t at = conn->out_boundary;
    while (at < least) {
        at += frame_size(conn, at);
    }
    return at;
}

void
ws_queue_cut(struct ws_conn *conn)
{
    if (ws_conn_queued(conn) > 0) {
        conn->out.size = boundary_from(conn, conn->out_start + conn->stream.retry_size);
    }
}

/* Forget what has left, as far as the last frame that began before. */
static void
compact(struct ws_conn *conn)
{
    size_t at = conn->out_boundary;
    while (at <= conn->out_start) {
        conn->out_boundary = at;
        at += frame_size(conn, at);
    }
    size_t spent = conn->out_boundary;
    buf_drop(&conn->out, spent);
    conn->out_start -= spent;
    conn->out_boundary = 0;
}

/* Room for one more frame, or NULL. */
static uint8_t *
reserve(struct ws_conn *conn, size_t size)
{
    if (conn->out.data == NULL) {
        ws_queue_open(conn);
        if (buf_reserve(&conn->out, FIRST_SIZE) == NULL) {
            return NULL;
        }
    }
    size_t spent = conn->out_start;
    if (spent > COMPACT_ABOVE && spent > ws_conn_queued(conn) && ws_conn_queued(conn) > 0) {
        compact(conn);
    }
    return buf_reserve(&conn->out, size);
}

/* Queue one frame. false: no memory. */
static bool
put_frame(struct ws_conn *conn, uint8_t opcode, const struct span *parts, size_t part_count)
{
    size_t size = span_total(parts, part_count);
    uint8_t *at = reserve(conn, ws_frame_head_size(size, conn->dialed) + size);
    if (at == NULL) {
        return false;
    }
    uint32_t random = conn->dialed ? (uint32_t)prng_next(&conn->door->host->mask_keys) : 0;
    uint8_t key[4];
    memcpy(key, &random, sizeof(key));
    uint8_t *payload = ws_frame_write_head(at, opcode, size, conn->dialed ? key : NULL);
    uint8_t *end = payload;
    for (size_t i = 0; i < part_count; i++) {
        if (parts[i].size > 0) {
            memcpy(end, parts[i].data, parts[i].size);
        }
        end += parts[i].size;
    }
    if (conn->dialed) {
        (void)ws_frame_mask(payload, payload, size, key, 0);
    }
    buf_commit(&conn->out, (size_t)(end - at));
    return true;
}

void
ws_send(struct ws_conn *conn, const struct span *parts, size_t part_count)
{
    if (conn->state != WS_CONN_OPEN) {
        return;
    }
    size_t size = span_total(parts, part_count);
    size_t queue_max = conn->limits->send_queue_max;
    if (size > queue_max || ws_conn_queued(conn) > queue_max - size) {
        ws_conn_kill(conn, WS_CODE_POLICY, "slow reader: more than %zu bytes queued", queue_max);
        return;
    }
    if (!put_frame(conn, WS_FRAME_BINARY, parts, part_count)) {
        ws_conn_kill(conn, WS_CODE_INTERNAL, "no memory to send %zu bytes", size);
        return;
    }
    if (size >= largest_left(conn)) {
        conn->largest_size = size;
        conn->largest_end = ws_conn_queued(conn);
    }
    conn->door->host->counters.messages_sent++;
    ws_conn_touch(conn);
}

bool
ws_queue_control(struct ws_conn *conn, uint8_t opcode, struct span payload)
{
    CHECK(payload.size <= WS_FRAME_CONTROL_MAX);
    return put_frame(conn, opcode, &payload, 1);
}

bool
ws_queue_close_frame(struct ws_conn *conn)
{
    const uint8_t code[] = { (uint8_t)(conn->close_code >> 8), (uint8_t)conn->close_code };
    const struct span parts[] = { span_from(code, sizeof(code)),
        span_from_text(conn->close_reason) };
    return put_frame(conn, WS_FRAME_CLOSE, parts, COUNT_OF(parts));
}

bool
ws_queue_flush(struct ws_conn *conn)
{
    struct ws_counters *counters = &conn->door->host->counters;
    size_t share = WS_WRITE_SIZE;
    while (ws_conn_queued(conn) > 0 && !conn->is_full && share > 0) {
        struct span bytes = span_after(buf_span(&conn->out), conn->out_start);
        size_t size = 0;
        switch (ws_io_write(
            conn, span_part(bytes, 0, bytes.size < share ? bytes.size : share), &size)) {
        case WS_IO_DONE:
        case WS_IO_WAIT:
            break;
        case WS_IO_ENDED:
        case WS_IO_FAILED:
            ws_conn_kill(conn, WS_CODE_LOST, "connection lost while sending");
            return false;
        }
        conn->out_start += size;
        conn->largest_end -= size < conn->largest_end ? size : conn->largest_end;
        share -= size < share ? size : share;
        counters->bytes_sent += size;
        counters->writes++;
    }
    if (ws_conn_queued(conn) > 0) {
        if (!conn->is_full) {
            ws_conn_touch(conn); /* the rest follows when others have had their turn */
        }
        return false;
    }
    if (conn->out.data != NULL) {
        ws_queue_drop(conn);
    }
    return true;
}
