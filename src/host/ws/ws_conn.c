/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_conn.c - the life of a connection.
 *
 *   connecting -> shaking -> greeting -> open -> closing -> ending -> closed     ws_close(): the queue, then a close frame
 *    (dialed)      (TLS)        |          \-> ending -> closed                  the peer closes
 *                               |           \-> killed -> closed                 slow reader, no memory, broken
 *                               \-> ending -> closed                             refused with an HTTP answer
 *
 * The memory lives a little longer than `closed`, until the loop has let go of its handle.
 */
#include "host/tls/tls_peer.h"
#include "host/ws/ws_internal.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>

#include <unistd.h>

void
ws_conn_touch(struct ws_conn *conn)
{
    if (list_empty(&conn->dirty)) {
        list_push(&conn->door->host->dirty, &conn->dirty);
    }
}

void
ws_conn_set_due(struct ws_conn *conn, uint64_t delay_ms)
{
    struct ws_host *host = conn->door->host;
    int64_t at = delay_ms == WS_NEVER ? INT64_MAX : (int64_t)(uv_now(host->loop) + delay_ms);
    heap_move(&host->due, &conn->due, at); /* it has its place in the heap since its creation */
}

void
ws_conn_note_close(struct ws_conn *conn, uint16_t code, struct span reason)
{
    size_t size = reason.size < WS_REASON_MAX ? reason.size : WS_REASON_MAX;
    conn->close_code = code;
    if (size > 0) {
        memcpy(conn->close_reason, reason.data, size);
    }
    conn->close_reason[size] = '\0';
}

void
ws_conn_kill(struct ws_conn *conn, uint16_t code, const char *format, ...)
{
    if (conn->state >= WS_CONN_KILLED) {
        return;
    }
    if (conn->state <= WS_CONN_OPEN) {
        char text[WS_REASON_MAX + 1];
        va_list values;
        va_start(values, format);
        (void)vsnprintf(text, sizeof(text), format, values);
        va_end(values);
        ws_conn_note_close(conn, code, span_from_text(text));
    }
    conn->state = WS_CONN_KILLED;
    ws_conn_touch(conn);
}

void
ws_conn_lose(struct ws_conn *conn)
{
    ws_conn_kill(conn, WS_CODE_LOST, "connection lost");
}

void
ws_conn_give_up(struct ws_conn *conn)
{
    conn->dial = NULL;
    ws_conn_kill(conn, WS_CODE_LOST, "given up");
}

void
ws_close(struct ws_conn *conn, uint16_t code, const char *reason)
{
    conn->keeps_reading = false;
    if (conn->state != WS_CONN_OPEN || conn->detaches) {
        return;
    }
    ws_conn_note_close(conn, code, span_from_text(reason));
    conn->state = WS_CONN_CLOSING;
    ws_resume(conn); /* the peer's close frame must be read */
}

void
ws_close_reading(struct ws_conn *conn, uint16_t code, const char *reason)
{
    if (conn->state == WS_CONN_OPEN) {
        ws_close(conn, code, reason);
        conn->keeps_reading = true;
    }
}

void
ws_conn_end(struct ws_conn *conn)
{
    conn->state = WS_CONN_ENDING;
    ws_conn_set_due(conn, WS_CLOSE_WITHIN_NS / MS_NS);
    ws_conn_touch(conn);
}

void *
ws_conn_user(const struct ws_conn *conn)
{
    return conn->user;
}

void
ws_conn_set_user(struct ws_conn *conn, void *user)
{
    conn->user = user;
}

bool
ws_conn_is_dialed(const struct ws_conn *conn)
{
    return conn->dialed;
}

const struct ssl_st *
ws_conn_session(const struct ws_conn *conn)
{
    return conn->stream.ssl;
}

const char *
ws_conn_peer(const struct ws_conn *conn)
{
    return conn->peer;
}

/* ---- The end ---- */

static void
on_poll_closed(uv_handle_t *handle)
{
    struct ws_conn *conn = handle->data;
    struct ws_door *door = conn->door;
    list_remove(&conn->link);
    mem_give(door->host->mem, conn, sizeof(*conn));
    ws_door_leave(door);
}

/* Nothing is said or heard any more. From the loop only: it tells the owner. */
static void
finish(struct ws_conn *conn)
{
    conn->state = WS_CONN_CLOSED;
    heap_remove(&conn->door->host->due, &conn->due);
    list_remove(&conn->dirty);
    tls_stream_close(&conn->stream);
    uv_close((uv_handle_t *)&conn->poll, on_poll_closed);
    (void)close(conn->descriptor);
    ws_queue_drop(conn);
    ws_reader_destroy(&conn->reader);
    buf_destroy(&conn->greeting);
    buf_destroy(&conn->unread);
    if (conn->dial != NULL) {
        ws_dial_fail(conn->dial);
    }
    if (conn->was_open) {
        conn->events->on_closed(conn->events->owner, conn, conn->close_code, conn->close_reason);
    }
}

/* Our last word is on its way: is the peer's here, too? */
static void
pursue_end(struct ws_conn *conn)
{
    if (!ws_queue_flush(conn)) {
        return;
    }
    if (conn->has_heard) {
        finish(conn);
    } else if (conn->is_deaf && !conn->has_ended) {
        /* Closing at once could make the system take back what the peer has not read yet. */
        conn->has_ended = true;
        ws_io_end(conn);
    }
}

static void
say_goodbye(struct ws_conn *conn)
{
    ws_conn_end(conn);
    if (ws_queue_close_frame(conn)) {
        pursue_end(conn);
    } else {
        ws_conn_kill(conn, WS_CODE_INTERNAL, "no memory to close");
    }
}

/* ---- Turns ---- */

static void
report_congestion(struct ws_conn *conn)
{
    size_t above = conn->limits->congested_above;
    size_t queued = ws_queue_backlog(conn);
    bool congested = conn->congested ? queued >= above / 2 : queued > above;
    if (congested == conn->congested) {
        return;
    }
    conn->congested = congested;
    if (conn->events->on_congested != NULL) {
        conn->events->on_congested(conn->events->owner, conn, congested);
    }
}

void
ws_conn_settle(struct ws_conn *conn)
{
    if (conn->reads_on && conn->state < WS_CONN_KILLED) {
        (void)ws_read(conn);
    }
    if (conn->detaches && conn->state == WS_CONN_OPEN) {
        ws_conn_finish_detach(conn);
    }
    switch (conn->state) {
    case WS_CONN_CONNECTING:
    case WS_CONN_SHAKING:
    case WS_CONN_CLOSED:
        break;
    case WS_CONN_GREETING:
        (void)ws_queue_flush(conn);
        break;
    case WS_CONN_OPEN:
        (void)ws_queue_flush(conn);
        if (conn->state == WS_CONN_OPEN) {
            report_congestion(conn);
        }
        break;
    case WS_CONN_CLOSING:
        say_goodbye(conn);
        break;
    case WS_CONN_ENDING:
        pursue_end(conn);
        break;
    case WS_CONN_KILLED:
        finish(conn);
        break;
    }
    if (conn->state < WS_CONN_KILLED) {
        ws_conn_watch(conn);
    }
}

/* ---- Time ---- */

/* Is it still there? A ping asks, and whatever comes then answers. */
static void
check_silence(struct ws_conn *conn)
{
    const struct ws_host *host = conn->door->host;
    uint64_t silent_ms = uv_now(host->loop) - conn->heard_ms;
    uint64_t silent_max_ms = host->ping_after_ms + host->pong_within_ms;
    if (silent_ms < host->ping_after_ms) {
        ws_conn_set_due(conn, host->ping_after_ms - silent_ms);
    } else if (conn->doubted_ms != conn->heard_ms) {
        conn->doubted_ms = conn->heard_ms;
        ws_conn_set_due(conn, host->pong_within_ms);
        if (ws_queue_control(conn, WS_FRAME_PING, SPAN_NONE)) {
            ws_conn_touch(conn);
        }
    } else if (silent_ms < silent_max_ms) {
        ws_conn_set_due(conn, silent_max_ms - silent_ms);
    } else {
        ws_conn_kill(conn, WS_CODE_LOST, "nothing heard for %llu s, not even a pong",
            (unsigned long long)((silent_ms + 500) / 1000));
    }
}

void
ws_conn_on_due(struct ws_conn *conn)
{
    if (conn->state == WS_CONN_OPEN) {
        check_silence(conn);
    } else {
        ws_conn_lose(conn);
    }
    if (conn->state == WS_CONN_KILLED) {
        finish(conn);
    }
}

/* ---- The beginning ---- */

void
ws_conn_set_open(struct ws_conn *conn)
{
    const struct ws_host *host = conn->door->host;
    conn->state = WS_CONN_OPEN;
    conn->was_open = true;
    conn->heard_ms = uv_now(host->loop);
    conn->doubted_ms = UINT64_MAX;
    ws_conn_set_due(conn, host->ping_after_ms);
}

void
ws_conn_open(struct ws_conn *conn)
{
    if (conn->dial != NULL) {
        ws_dial_succeed(conn->dial);
    }
    ws_conn_set_open(conn);
    conn->events->on_opened(conn->events->owner, conn);
}

static void
greet(struct ws_conn *conn)
{
    conn->state = WS_CONN_GREETING;
    if (conn->dialed) {
        ws_upgrade_ask(conn);
        ws_conn_touch(conn);
    }
}

static void
shake_hands(struct ws_conn *conn)
{
    struct ws_dial *dial = conn->dial;
    switch (ws_io_shake(conn)) {
    case WS_IO_DONE:
        if (dial != NULL &&
            !tls_peer_accept_server(conn->stream.ssl,
                dial->dialer->any_host_name ? NULL : dial->host_name, &dial->reason)) {
            ws_conn_lose(conn);
            return;
        }
        conn->reads_on = true; /* what came with the end of the handshake */
        greet(conn);
        ws_conn_touch(conn);
        return;
    case WS_IO_WAIT:
        return;
    case WS_IO_ENDED:
    case WS_IO_FAILED:
        ws_conn_lose(conn);
        return;
    }
}

void
ws_conn_start(struct ws_conn *conn)
{
    if (conn->door->tls == NULL && conn->service == NULL) {
        greet(conn);
    } else if (ws_io_begin_tls(conn)) {
        conn->state = WS_CONN_SHAKING;
        shake_hands(conn);
    } else {
        ws_conn_kill(conn, WS_CODE_INTERNAL, "no memory for TLS");
    }
    ws_conn_watch(conn);
}

static void
finish_connecting(struct ws_conn *conn)
{
    int error = 0;
    socklen_t size = sizeof(error);
    if (getsockopt(conn->descriptor, SOL_SOCKET, SO_ERROR, &error, &size) != 0) {
        error = errno;
    }
    if (error == 0 && conn->service != NULL &&
        send(conn->descriptor, &(uint8_t){ WS_SERVICE_MARK }, 1, MSG_NOSIGNAL) != 1) {
        error = errno;
    }
    if (error == 0) {
        ws_conn_start(conn);
        return;
    }
    ws_dial_note_error(conn->dial, error);
    ws_conn_lose(conn);
}

static void
choose_service(struct ws_conn *conn)
{
    const struct ws_dialer *second = CONTAINER_OF(conn->door, struct ws_listener, door)->second;
    uint8_t first = 0;
    if (recv(conn->descriptor, &first, 1, MSG_PEEK) < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    if (first == WS_SERVICE_MARK && recv(conn->descriptor, &first, 1, 0) == 1) {
        conn->service = &second->service;
        conn->events = &second->door.events;
    }
    ws_conn_start(conn);
}

/* The system has given the connection up; what came before can still be read. */
static void
read_last(struct ws_conn *conn)
{
    bool came = conn->state >= WS_CONN_GREETING;
    while (came && conn->state < WS_CONN_KILLED) {
        came = ws_read(conn);
    }
    ws_conn_lose(conn);
}

static void
on_ready(uv_poll_t *poll, int status, int events)
{
    struct ws_conn *conn = poll->data;
    if (status < 0 || (events & UV_WRITABLE) != 0) {
        conn->is_full = false;
    }
    if (conn->state == WS_CONN_CONNECTING && conn->dialed) {
        finish_connecting(conn);
    } else if (conn->state == WS_CONN_CONNECTING) {
        choose_service(conn);
    } else if (status < 0) {
        read_last(conn);
    } else if (conn->state == WS_CONN_SHAKING) {
        shake_hands(conn);
    } else if (conn->state < WS_CONN_KILLED && (events & UV_READABLE) != 0) {
        (void)ws_read(conn);
    }
    /* Its own answers leave at once: the peer can go on while others get their turn. */
    list_remove(&conn->dirty);
    ws_conn_settle(conn);
}

void
ws_conn_watch(struct ws_conn *conn)
{
    int events = (conn->is_paused ? 0 : UV_READABLE) | (conn->is_full ? UV_WRITABLE : 0);
    if (events != conn->poll_events) {
        conn->poll_events = events;
        CHECK(uv_poll_start(&conn->poll, events, on_ready) == 0);
    }
}

struct ws_conn *
ws_conn_create(struct ws_door *door, int descriptor, const char *peer)
{
    struct ws_host *host = door->host;
    struct ws_conn *conn = mem_take(host->mem, sizeof(*conn));
    if (conn == NULL) {
        return NULL;
    }
    int64_t due = (int64_t)(uv_now(host->loop) + WS_ARRIVAL_MS);
    if (!heap_set(&host->due, &conn->due, due) ||
        uv_poll_init(host->loop, &conn->poll, descriptor) != 0) {
        heap_remove(&host->due, &conn->due);
        mem_give(host->mem, conn, sizeof(*conn));
        return NULL;
    }
    ws_door_enter(door);
    list_push(&host->conns, &conn->link);
    list_init(&conn->dirty);
    conn->door = door;
    conn->descriptor = descriptor;
    conn->poll.data = conn;
    conn->limits = &door->limits;
    conn->events = &door->events;
    ws_reader_init(&conn->reader, host->mem, door->limits.message_size_max, true);
    buf_init(&conn->greeting, host->mem, 0);
    buf_init(&conn->unread, host->mem, SIZE_MAX);
    buf_init(&conn->out, host->mem, 0);
    (void)snprintf(conn->peer, sizeof(conn->peer), "%s", peer);
    return conn;
}
