/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_io.c - bytes from and to a socket, with and without TLS.
 *
 * OpenSSL reads and writes the socket itself. What it has begun to write it wants to be given again, and no less of it;
 * so ws_send.c keeps that much (out_promised).
 */
#include "host/ws/ws_internal.h"

#include <errno.h>
#include <poll.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "host/tls/tls.h"

/* The most plaintext in one TLS record. */
#define RECORD_SIZE ((size_t)16 * 1024)

bool
ws_io_begin_tls(struct ws_conn *conn)
{
    static const uint8_t http_1_1[] = "\x08http/1.1";
    const struct ws_service *service = conn->service;
    SSL *ssl = service == NULL ? SSL_new(conn->door->tls)
                               : service->create_session(service->owner, conn->dialed);
    conn->ssl = ssl;
    if (ssl == NULL || SSL_set_fd(ssl, conn->descriptor) != 1) {
        ERR_clear_error();
        return false;
    }
    (void)SSL_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_set_read_ahead(ssl, 1);
    if (service != NULL) {
        return true;
    }
    if (!conn->dialed) {
        SSL_set_accept_state(ssl);
        return true;
    }
    SSL_set_verify(ssl, SSL_VERIFY_PEER, NULL);
    SSL_set_connect_state(ssl);
    char *name = conn->dial->host_name;
    bool named = names_is_number(name) || SSL_set_tlsext_host_name(ssl, name) == 1;
    return named && SSL_set_alpn_protos(ssl, http_1_1, sizeof(http_1_1) - 1) == 0;
}

/* What OpenSSL says about a call that did nothing. */
static enum ws_io
judge(struct ws_conn *conn, int status)
{
    struct reason reason;
    switch (SSL_get_error(conn->ssl, status)) {
    case SSL_ERROR_WANT_READ:
        return WS_IO_WAIT;
    case SSL_ERROR_WANT_WRITE:
        conn->is_full = true;
        return WS_IO_WAIT;
    case SSL_ERROR_ZERO_RETURN:
        return WS_IO_ENDED;
    default:
        /* Nothing more may be asked of it. */
        conn->is_broken = true;
        if (conn->dial != NULL && ERR_peek_last_error() != 0) {
            tls_session_explain(conn->ssl, &reason);
            ws_dial_note(conn->dial, reason.text);
        } else if (conn->service != NULL && conn->state == WS_CONN_SHAKING &&
                   ERR_peek_last_error() != 0) {
            tls_session_explain(conn->ssl, &reason);
            conn->events->on_handshake_refused(conn->events->owner, conn->peer, reason.text);
        }
        ERR_clear_error();
        return WS_IO_FAILED;
    }
}

enum ws_io
ws_io_shake(struct ws_conn *conn)
{
    ERR_clear_error();
    int status = SSL_do_handshake(conn->ssl);
    return status == 1 ? WS_IO_DONE : judge(conn, status);
}

static enum ws_io
read_tls(struct ws_conn *conn, uint8_t *place, size_t room, size_t *size)
{
    ERR_clear_error();
    int status = SSL_read_ex(conn->ssl, place, room, size);
    conn->reads_on = status == 1 && SSL_has_pending(conn->ssl) == 1;
    if (status != 1) {
        return judge(conn, status);
    }
    tls_keys_count(&conn->keys, *size);
    return WS_IO_DONE;
}

enum ws_io
ws_io_read(struct ws_conn *conn, uint8_t *place, size_t room, size_t *size)
{
    if (conn->ssl != NULL) {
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

/* The dialer does it for both, and only when the socket takes it at once (tls_keys.h). */
static void
renew_keys(struct ws_conn *conn)
{
    uint64_t records_max = conn->limits->key_records_max;
    uint64_t due = records_max == 0 ? TLS_KEYS_RECORDS_MAX : records_max;
    struct pollfd socket = { .fd = conn->descriptor, .events = POLLOUT };
    if (conn->dialed && conn->out_promised == 0 && conn->keys.records >= due &&
        poll(&socket, 1, 0) == 1 && tls_keys_renew(&conn->keys, conn->ssl, records_max)) {
        conn->door->host->counters.key_renewals++;
    }
}

static enum ws_io
write_tls(struct ws_conn *conn, struct span bytes, size_t *size)
{
    size_t record_size = bytes.size < RECORD_SIZE ? bytes.size : RECORD_SIZE;
    if (conn->out_promised > record_size) {
        record_size = conn->out_promised;
    }
    renew_keys(conn);
    ERR_clear_error();
    int status = SSL_write_ex(conn->ssl, bytes.data, record_size, size);
    if (status != 1) {
        enum ws_io result = judge(conn, status);
        conn->out_promised = result == WS_IO_WAIT ? record_size : 0;
        return result;
    }
    conn->out_promised = 0;
    tls_keys_count(&conn->keys, *size);
    return WS_IO_DONE;
}

enum ws_io
ws_io_write(struct ws_conn *conn, struct span bytes, size_t *size)
{
    if (conn->ssl != NULL) {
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
    if (conn->ssl != NULL && !conn->is_broken && SSL_is_init_finished(conn->ssl) == 1) {
        ERR_clear_error();
        (void)SSL_shutdown(conn->ssl);
        ERR_clear_error();
    }
    (void)shutdown(conn->descriptor, SHUT_WR);
}
