/* SPDX-License-Identifier: Apache-2.0 */
/* tls_stream.c - see tls_stream.h. */
#include "host/tls/tls_stream.h"

#include <poll.h>
#include <string.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "base/minmax.h"
#include "host/tls/tls.h"
#include "host/tls/tls_cause.h"

/*
 * The BIO over buffers. OpenSSL's memory BIO would copy the input once more, and never shrinks. An incomplete record stays inside
 * OpenSSL, so `input` is used up when a read returns TLS_STREAM_WANTS_READ.
 */

static int
read_input(BIO *bio, char *place, int room)
{
    struct tls_stream *stream = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    if (stream->input.size == 0) {
        BIO_set_retry_read(bio);
        return -1;
    }
    CHECK(room > 0);
    size_t size = min_u64((size_t)room, stream->input.size);
    memcpy(place, stream->input.data, size);
    stream->input = span_after(stream->input, size);
    return (int)size;
}

static int
write_output(BIO *bio, const char *bytes, int size)
{
    const struct tls_stream *stream = BIO_get_data(bio);
    BIO_clear_retry_flags(bio);
    CHECK(size >= 0);
    buf_add(stream->output, span_from(bytes, (size_t)size));
    return stream->output->overflowed ? -1 : size;
}

static long
control(BIO *bio, int command, long number, void *pointer)
{
    (void)bio;
    (void)number;
    (void)pointer;
    return command == BIO_CTRL_FLUSH ? 1 : 0;
}

static BIO *
create_bio(struct tls_stream *stream)
{
    /* The method takes no BIO type index: a process has few, and nothing finds this BIO by its type. */
    BIO_METHOD *method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "buffers");
    stream->method = method;
    bool has_method = method != NULL && BIO_meth_set_read(method, read_input) == 1 &&
                      BIO_meth_set_write(method, write_output) == 1 &&
                      BIO_meth_set_ctrl(method, control) == 1;
    return has_method ? BIO_new(method) : NULL;
}

/* Opening and closing. */

bool
tls_stream_open_buffers(struct tls_stream *stream, SSL *ssl, struct buf *output)
{
    CHECK(stream->ssl == NULL);
    stream->ssl = ssl;
    stream->output = output;
    BIO *bio = ssl == NULL ? NULL : create_bio(stream);
    if (bio == NULL) {
        tls_stream_close(stream);
        ERR_clear_error();
        return false;
    }
    BIO_set_data(bio, stream);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl, bio, bio);
    return true;
}

bool
tls_stream_open_socket(struct tls_stream *stream, SSL *ssl, int descriptor)
{
    CHECK(stream->ssl == NULL);
    stream->ssl = ssl;
    if (ssl == NULL || SSL_set_fd(ssl, descriptor) != 1) {
        tls_stream_close(stream);
        ERR_clear_error();
        return false;
    }
    (void)SSL_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_set_read_ahead(ssl, 1);
    return true;
}

void
tls_stream_close(struct tls_stream *stream)
{
    SSL_free(stream->ssl);
    BIO_meth_free(stream->method);
    *stream = (struct tls_stream){ .ssl = NULL };
}

void
tls_stream_shutdown(struct tls_stream *stream)
{
    if (stream->ssl != NULL && !stream->has_failed && SSL_is_init_finished(stream->ssl) == 1) {
        ERR_clear_error();
        (void)SSL_shutdown(stream->ssl);
        ERR_clear_error();
    }
}

/* Records. */

/* SSL_get_error() needs an empty error queue. Clearing it costs far more than this check. */
static void
clear_stale_errors(void)
{
    if (ERR_peek_error() != 0) {
        ERR_clear_error();
    }
}

/* The result of a call of OpenSSL that has not succeeded. */
static enum tls_stream_result
classify_error(struct tls_stream *stream, int status, struct reason *reason)
{
    switch (SSL_get_error(stream->ssl, status)) {
    case SSL_ERROR_WANT_READ:
        return TLS_STREAM_WANTS_READ;
    case SSL_ERROR_WANT_WRITE:
        return TLS_STREAM_WANTS_WRITE;
    case SSL_ERROR_ZERO_RETURN:
        return TLS_STREAM_ENDED;
    default:
        break;
    }
    stream->has_failed = true;
    stream->has_alert = tls_error_is_alert(ERR_peek_last_error());
    if (stream->output != NULL && stream->output->overflowed) {
        stream->cause = CONN_CAUSE_NO_MEMORY;
        reason_set(reason, "out of memory for what waits to be sent");
    } else if (stream->output != NULL || ERR_peek_last_error() != 0) {
        stream->cause = tls_session_explain(stream->ssl, reason);
    } else {
        reason->text[0] = '\0';
    }
    ERR_clear_error();
    return TLS_STREAM_FAILED;
}

bool
tls_stream_is_handshake(struct span bytes)
{
    return bytes.size > 0 && bytes.data[0] == SSL3_RT_HANDSHAKE;
}

enum tls_stream_result
tls_stream_handshake(struct tls_stream *stream, struct reason *reason)
{
    clear_stale_errors();
    int status = SSL_do_handshake(stream->ssl);
    if (status != 1) {
        return classify_error(stream, status, reason);
    }
    clear_stale_errors();
    return TLS_STREAM_DONE;
}

bool
tls_stream_has_input(const struct tls_stream *stream)
{
    return stream->input.size > 0 || SSL_has_pending(stream->ssl) == 1;
}

enum tls_stream_result
tls_stream_read(
    struct tls_stream *stream, uint8_t *place, size_t room, size_t *size, struct reason *reason)
{
    clear_stale_errors();
    int status = SSL_read_ex(stream->ssl, place, room, size);
    if (status != 1) {
        return classify_error(stream, status, reason);
    }
    stream->records++;
    return TLS_STREAM_DONE;
}

enum tls_stream_result
tls_stream_write(struct tls_stream *stream, struct span bytes, size_t *size, struct reason *reason)
{
    size_t record_size = min_u64(bytes.size, TLS_RECORD_SIZE_MAX);
    /* The owner may offer less than last time, but keeps those bytes behind it. */
    record_size = max_u64(record_size, stream->retry_size);
    stream->retry_size = 0;
    clear_stale_errors();
    int status = SSL_write_ex(stream->ssl, bytes.data, record_size, size);
    if (status == 1) {
        stream->records++;
        return TLS_STREAM_DONE;
    }
    enum tls_stream_result result = classify_error(stream, status, reason);
    if (result == TLS_STREAM_WANTS_READ || result == TLS_STREAM_WANTS_WRITE) {
        stream->retry_size = record_size;
    }
    return result;
}

static bool
can_write_at_once(const struct tls_stream *stream)
{
    struct pollfd socket = { .fd = SSL_get_wfd(stream->ssl), .events = POLLOUT };
    return stream->retry_size == 0 && (socket.fd < 0 || poll(&socket, 1, 0) == 1);
}

bool
tls_stream_renew_keys(struct tls_stream *stream, uint64_t records_max)
{
    if (stream->records < (records_max == 0 ? TLS_KEY_RECORDS_MAX : records_max) ||
        !can_write_at_once(stream)) {
        return false;
    }
    clear_stale_errors();
    bool has_begun = SSL_key_update(stream->ssl, SSL_KEY_UPDATE_REQUESTED) == 1;
    if (has_begun) {
        stream->records = 0;
        (void)SSL_do_handshake(stream->ssl); /* a failure shows again in the next write */
    }
    ERR_clear_error();
    return has_begun;
}

void
tls_stream_set_busy(struct tls_stream *stream, bool is_busy)
{
    if (is_busy) {
        (void)SSL_clear_mode(stream->ssl, SSL_MODE_RELEASE_BUFFERS);
    } else {
        (void)SSL_set_mode(stream->ssl, SSL_MODE_RELEASE_BUFFERS);
    }
}
