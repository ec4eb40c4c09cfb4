/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_handover.c - an open connection leaves this host, or comes from another one.
 *
 * All of its state travels as bytes of the stream: messages that nobody has taken, and the part of a message that was read,
 * are written as frames again. The next host reads those before the socket.
 */
#include "host/ws/ws_internal.h"

#include <fcntl.h>

bool
ws_detach(struct ws_conn *conn, const struct span *messages, size_t count)
{
    if (conn->state != WS_CONN_OPEN || conn->stream.ssl != NULL || conn->dialed) {
        return false;
    }
    CHECK(count == 0 || conn->unread.size == 0); /* nothing was delivered before those bytes */
    for (size_t i = 0; i < count; i++) {
        ws_reader_save_message(&conn->unread, messages[i]);
    }
    conn->detaches = true;
    ws_conn_touch(conn);
    return true;
}

void
ws_conn_finish_detach(struct ws_conn *conn)
{
    /* The next host cannot continue a frame that has left in part. */
    (void)ws_queue_flush(conn);
    ws_queue_cut(conn);
    ws_reader_save(&conn->reader, &conn->unread);
    bool whole =
        conn->state == WS_CONN_OPEN && ws_conn_queued(conn) == 0 && !conn->unread.overflowed;
    int descriptor = whole ? fcntl(conn->descriptor, F_DUPFD_CLOEXEC, 0) : -1;
    if (descriptor >= 0) {
        conn->events->on_detached(conn->events->owner, conn, descriptor, &conn->unread);
    }
    ws_conn_kill(conn, WS_CODE_GOING_AWAY, descriptor >= 0 ? "handed over" : "not handed over");
}

struct ws_conn *
ws_adopt(struct ws_dialer *dialer, int descriptor, struct span unread)
{
    union address from = { .v6.sin6_family = AF_UNSPEC };
    socklen_t size = sizeof(from);
    char peer[ADDRESS_TEXT_SIZE];
    CHECK(!dialer->is_tls);
    (void)getpeername(descriptor, &from.any, &size);
    address_show(&from, peer);
    struct buf copy;
    buf_init(&copy, dialer->door.host->mem, SIZE_MAX);
    buf_add(&copy, unread);
    struct ws_conn *conn = copy.overflowed ? NULL : ws_conn_create(&dialer->door, descriptor, peer);
    if (conn == NULL) {
        buf_destroy(&copy);
        return NULL;
    }
    conn->unread = copy;
    conn->is_paused = true;
    ws_conn_set_open(conn);
    return conn;
}

void
ws_resume(struct ws_conn *conn)
{
    conn->is_paused = false;
    conn->reads_on = conn->reads_on || conn->unread.size > 0;
    ws_conn_touch(conn);
}
