/* SPDX-License-Identifier: Apache-2.0 */
/* ws_io.c - bytes from and to a socket, with and without TLS. */
#include "host/ws/ws_internal.h"

#include <errno.h>

#include "host/tls/tls.h"
#include "host/tls/tls_peer.h"

static struct ssl_st *
create_session(const struct ws_conn *conn)
{
    if (conn->service != NULL) {
        return conn->service->create_session(conn->service->owner, conn->dialed);
    }
    if (!conn->dialed) {
        return tls_peer_create_server(conn->door->tls, conn->door->client_check);
    }
    const char *name = conn->dial->host_name;
    return tls_peer_create_client(conn->door->tls, names_is_number(name) ? NULL : name);
}

bool
ws_io_begin_tls(struct ws_conn *conn)
{
    return tls_stream_open_socket(&conn->stream, create_session(conn), conn->descriptor);
}

static void
report_tls_failure(struct ws_conn *conn, const char *reason)
{
    if (reason[0] == '\0') {
        return;
    }
    if (conn->dial != NULL) {
        const struct ws_events *events = &conn->dial->dialer->door.events;
        ws_dial_note(conn->dial, reason);
        if (events->on_dial_tls_failed != NULL) {
            events->on_dial_tls_failed(conn->dial->user, conn->stream.cause,
                tls_session_sibling_federation(conn->stream.ssl));
        }
    } else if (conn->service != NULL && conn->state == WS_CONN_SHAKING) {
        conn->events->on_handshake_refused(conn->events->owner, conn->peer, reason);
    }
}

static enum ws_io
take_tls_result(struct ws_conn *conn, enum tls_stream_result result, const struct reason *reason)
{
    switch (result) {
    case TLS_STREAM_DONE:
        return WS_IO_DONE;
    case TLS_STREAM_WANTS_READ:
        return WS_IO_WAIT;
    case TLS_STREAM_WANTS_WRITE:
        conn->is_full = true;
        return WS_IO_WAIT;
    case TLS_STREAM_ENDED:
        return WS_IO_ENDED;
    case TLS_STREAM_FAILED:
        report_tls_failure(conn, reason->text);
        break;
    }
    return WS_IO_FAILED;
}

enum ws_io
ws_io_shake(struct ws_conn *conn)
{
    struct reason reason;
    return take_tls_result(conn, tls_stream_handshake(&conn->stream, &reason), &reason);
}

static enum ws_io
read_tls(struct ws_conn *conn, uint8_t *place, size_t room, size_t *size)
{
    struct reason reason;
    enum tls_stream_result result = tls_stream_read(&conn->stream, place, room, size, &reason);
    conn->reads_on = result == TLS_STREAM_DONE && tls_stream_has_input(&conn->stream);
    return take_tls_result(conn, result, &reason);
}

enum ws_io
ws_io_read(struct ws_conn *conn, uint8_t *place, size_t room, size_t *size)
{
    if (conn->stream.ssl != NULL) {
        return read_tls(conn, place, room, size);
    }
    ssize_t count = recv(conn->descriptor, place, room, 0);
    if (count > 0) {
        *size = (size_t)count;
        return WS_IO_DONE;
    }
    if (count == 0) {
        return WS_IO_ENDED;
    }
    return errno == EAGAIN || errno == EINTR ? WS_IO_WAIT : WS_IO_FAILED;
}

static enum ws_io
write_tls(struct ws_conn *conn, struct span bytes, size_t *size)
{
    struct reason reason;
    if (conn->dialed && tls_stream_renew_keys(&conn->stream, conn->limits->key_records_max)) {
        conn->door->host->counters.key_renewals++;
    }
    return take_tls_result(conn, tls_stream_write(&conn->stream, bytes, size, &reason), &reason);
}

enum ws_io
ws_io_write(struct ws_conn *conn, struct span bytes, size_t *size)
{
    if (conn->stream.ssl != NULL) {
        return write_tls(conn, bytes, size);
    }
    ssize_t count = send(conn->descriptor, bytes.data, bytes.size, MSG_NOSIGNAL);
    if (count >= 0) {
        *size = (size_t)count;
        conn->is_full = *size < bytes.size;
        return WS_IO_DONE;
    }
    conn->is_full = errno == EAGAIN || errno == EINTR;
    return conn->is_full ? WS_IO_WAIT : WS_IO_FAILED;
}

void
ws_io_end(struct ws_conn *conn)
{
    tls_stream_shutdown(&conn->stream);
    (void)shutdown(conn->descriptor, SHUT_WR);
}
