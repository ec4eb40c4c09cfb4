/* SPDX-License-Identifier: Apache-2.0 */
/* ws_read.c - what comes from a peer: the greeting, then frames. */
#include <stdio.h>

#include "core/io.h"
#include "host/ws/ws_internal.h"

static void
deliver(struct ws_conn *conn, struct span message)
{
    struct ws_counters *counters = &conn->door->host->counters;
    counters->messages_received++;
    counters->bytes_received += message.size;
    conn->events->on_message(conn->events->owner, conn, message);
}

/* Each ping has its pong. Who sends pings and never reads is a slow reader as any other. */
static void
answer_ping(struct ws_conn *conn, struct span payload)
{
    if (conn->state != WS_CONN_OPEN) {
        return;
    }
    if (ws_conn_queued(conn) > conn->limits->send_queue_max) {
        ws_conn_kill(conn, WS_CODE_POLICY, "slow reader: more than %zu bytes queued",
            conn->limits->send_queue_max);
    } else if (ws_queue_control(conn, WS_FRAME_PONG, payload)) {
        ws_conn_touch(conn);
    } else {
        ws_conn_kill(conn, WS_CODE_INTERNAL, "no memory to answer a ping");
    }
}

/* It closes first: our answer repeats what it said, or says what is wrong with it. */
static void
answer_close(struct ws_conn *conn, struct span payload)
{
    static const uint8_t bad_code[] = { WS_CODE_PROTOCOL >> 8, WS_CODE_PROTOCOL & 0xff };
    static const uint8_t bad_text[] = { WS_CODE_BAD_DATA >> 8, WS_CODE_BAD_DATA & 0xff };
    uint16_t code = WS_CODE_NONE;
    struct span reason = SPAN_NONE;
    switch (ws_frame_read_close(payload, &code, &reason)) {
    case WS_CLOSE_OK:
    case WS_CLOSE_EMPTY:
        break;
    case WS_CLOSE_BAD_CODE:
        payload = span_from(bad_code, sizeof(bad_code));
        code = WS_CODE_PROTOCOL;
        reason = SPAN("closed by the other end, with a code that must not be sent");
        break;
    case WS_CLOSE_BAD_TEXT:
        payload = span_from(bad_text, sizeof(bad_text));
        code = WS_CODE_BAD_DATA;
        reason = SPAN("closed by the other end, with a reason that is not UTF-8");
        break;
    }
    ws_conn_note_close(conn, code, reason.size > 0 ? reason : SPAN(CLOSE_WITHOUT_REASON));
    if (ws_queue_control(conn, WS_FRAME_CLOSE, payload)) {
        ws_conn_end(conn);
    } else {
        ws_conn_kill(conn, WS_CODE_INTERNAL, "no memory to close");
    }
}

static void
hear_close(struct ws_conn *conn, struct span payload)
{
    conn->has_heard = true;
    conn->is_deaf = true;
    if (conn->state < WS_CONN_ENDING) {
        ws_queue_cut(conn);
    }
    if (conn->state == WS_CONN_OPEN) {
        answer_close(conn, payload);
    }
    ws_conn_touch(conn);
}

static void
refuse_size(struct ws_conn *conn)
{
    char reason[WS_REASON_MAX];
    (void)snprintf(reason, sizeof(reason), "message exceeds limit of %zu bytes",
        conn->reader.message_size_max);
    ws_close(conn, WS_CODE_TOO_BIG, reason);
}

/* What comes next in *bytes. false: nothing does. */
static bool
take_frame(struct ws_conn *conn, struct ws_bytes *bytes)
{
    struct span payload = SPAN_NONE;
    switch (ws_reader_next(&conn->reader, bytes, &payload)) {
    case WS_READING_MORE:
        return false;
    case WS_READING_MESSAGE:
        deliver(conn, payload);
        return true;
    case WS_READING_PING:
        answer_ping(conn, payload);
        return true;
    case WS_READING_PONG:
        return true;
    case WS_READING_CLOSE:
        hear_close(conn, payload);
        return true;
    case WS_READING_MALFORMED:
        ws_close(conn, WS_CODE_PROTOCOL, "this is no WebSocket frame of this side");
        conn->is_deaf = true;
        ws_conn_touch(conn);
        return true;
    case WS_READING_TOO_LARGE:
        refuse_size(conn);
        return true;
    case WS_READING_DISCARDED:
        conn->events->on_discarded(conn->events->owner, conn);
        return true;
    case WS_READING_BAD_TEXT:
        ws_close(conn, WS_CODE_BAD_DATA, "a text message is not UTF-8");
        return true;
    case WS_READING_NO_MEMORY:
        ws_close(conn, WS_CODE_INTERNAL, "no memory to receive the message");
        return true;
    }
    return false;
}

static void
hear(struct ws_conn *conn, struct ws_bytes bytes)
{
    bool more = true;
    if (conn->state == WS_CONN_GREETING) {
        bytes = ws_upgrade_hear(conn, bytes);
    }
    while (more && conn->state >= WS_CONN_OPEN && conn->state < WS_CONN_KILLED && !conn->is_deaf) {
        if (conn->detaches) {
            /* A delivered message has ended here, so the reader holds nothing that comes before these bytes. */
            buf_add(&conn->unread, span_from(bytes.data, bytes.size));
            break;
        }
        if (conn->state != WS_CONN_OPEN && !conn->keeps_reading && !conn->reader.skips) {
            ws_reader_skip(&conn->reader);
        }
        more = take_frame(conn, &bytes);
    }
    if (conn->state > WS_CONN_GREETING && conn->greeting.data != NULL) {
        buf_destroy(&conn->greeting);
    }
}

/* Read once, at most `room` bytes. */
static enum ws_io
read_once(struct ws_conn *conn, size_t room, size_t *size)
{
    struct ws_host *host = conn->door->host;
    size_t frame_room = room;
    uint8_t *place = conn->is_deaf ? NULL : ws_reader_place(&conn->reader, &frame_room);
    room = place == NULL ? room : frame_room;
    place = place == NULL ? host->read_buffer : place;
    enum ws_io result = ws_io_read(conn, place, room, size);
    if (result == WS_IO_DONE) {
        conn->heard_ms = uv_now(host->loop);
        hear(conn, (struct ws_bytes){ .data = place, .size = *size });
    }
    return result;
}

static void
hear_unread(struct ws_conn *conn)
{
    struct buf unread = conn->unread;
    buf_init(&conn->unread, unread.mem, unread.size_max);
    conn->reads_on = false;
    hear(conn, (struct ws_bytes){ .data = unread.data, .size = unread.size });
    buf_destroy(&unread);
}

bool
ws_read(struct ws_conn *conn)
{
    const size_t share = WS_FIRST_READ_SIZE << conn->read_doublings;
    size_t sum = 0;
    enum ws_io result;
    if (conn->is_paused || conn->detaches) {
        return false;
    }
    if (conn->unread.size > 0) {
        hear_unread(conn);
        return true;
    }
    do {
        size_t size = 0;
        result = read_once(conn, share, &size);
        sum += size;
    } while (conn->reads_on && sum < share && conn->state < WS_CONN_KILLED);
    conn->read_doublings = sum < share ? 0u : conn->read_doublings + (share < WS_READ_SIZE);
    if (result == WS_IO_ENDED || result == WS_IO_FAILED) {
        conn->reads_on = false;
        ws_conn_lose(conn);
    } else if (conn->reads_on) {
        ws_conn_touch(conn);
    }
    return sum > 0;
}

void
ws_conn_set_message_max(struct ws_conn *conn, size_t size_max)
{
    conn->reader.discards_large = conn->events->on_discarded != NULL;
    if (size_max > conn->reader.message_size_max) {
        conn->reader.message_size_max = size_max;
        conn->reader.message.size_max = size_max;
    }
}
