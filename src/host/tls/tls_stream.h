/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tls_stream.h - the byte stream of a TLS session: handshake, records, key renewal and shutdown.
 *
 * Links, WebSockets and HTTPS all use it. The owner creates the session, which decides whom to trust, and chooses the transport:
 *
 *   socket    the stream reads and writes a non-blocking descriptor, so a write may have to wait
 *   buffers   the owner sets `input` to the ciphertext that has arrived, and sends what the stream appends to its output
 *
 * Each function leaves OpenSSL's error queue empty.
 */
#ifndef HOST_TLS_TLS_STREAM_H
#define HOST_TLS_TLS_STREAM_H

#include "base/buf.h"
#include "base/reason.h"
#include "core/conn_cause.h"

/* The most plaintext in one record. */
#define TLS_RECORD_SIZE_MAX ((size_t)16 * 1024)

/* With AES-GCM a key may encrypt about 24 million records (RFC 8446 5.5), and OpenSSL does not count them. This is a sixth of that. */
#define TLS_KEY_RECORDS_MAX (UINT64_C(1) << 22)

struct bio_method_st;
struct ssl_st;

/* Zero is a stream without a session. An open stream must stay at its address. */
struct tls_stream {
    struct ssl_st *ssl;
    struct span input;            /* buffers: ciphertext that TLS has not consumed yet */
    struct buf *output;           /* buffers; reads append to it too, such as alerts */
    struct bio_method_st *method; /* buffers */
    size_t retry_size; /* socket: the next write must begin with so many bytes of the last one */
    uint64_t records;  /* sent and received since the last key renewal */
    bool has_failed;   /* only tls_stream_shutdown() and tls_stream_close() may follow */
    bool has_alert;    /* the failure is an alert of the peer */
    enum conn_cause cause; /* of the failure */
};

enum tls_stream_result {
    TLS_STREAM_DONE = 0,
    TLS_STREAM_WANTS_READ,
    TLS_STREAM_WANTS_WRITE, /* only over a socket */
    TLS_STREAM_ENDED,       /* the peer has sent close_notify */
    TLS_STREAM_FAILED,      /* *reason says why; it is empty if only the socket has failed */
};

/* The stream takes the session, even if this fails. false: no memory, or `ssl` is NULL. */
MUST_CHECK bool tls_stream_open_socket(
    struct tls_stream *stream, struct ssl_st *ssl, int descriptor);
MUST_CHECK bool tls_stream_open_buffers(
    struct tls_stream *stream, struct ssl_st *ssl, struct buf *output);

/* Free the session, if there is one. The descriptor and the buffers stay the owner's. */
void tls_stream_close(struct tls_stream *stream);

/* Whether the first bytes of a connection can be a TLS handshake. */
bool tls_stream_is_handshake(struct span bytes);

/* Continue the handshake. A read does that too. */
MUST_CHECK enum tls_stream_result tls_stream_handshake(
    struct tls_stream *stream, struct reason *reason);

/* Whether a read may succeed although nothing more arrives. */
bool tls_stream_has_input(const struct tls_stream *stream);

/* Read or write at most one record. With TLS_STREAM_DONE, *size is the size of its plaintext. `bytes` must not be empty. */
MUST_CHECK enum tls_stream_result tls_stream_read(
    struct tls_stream *stream, uint8_t *place, size_t room, size_t *size, struct reason *reason);
MUST_CHECK enum tls_stream_result tls_stream_write(
    struct tls_stream *stream, struct span bytes, size_t *size, struct reason *reason);

/*
 * After `records_max` records (0: TLS_KEY_RECORDS_MAX), renew our key and ask the peer to renew its own. true: done.
 *
 * OpenSSL does not read until a key update is written, so two full sockets would wait for each other for ever. The stream therefore
 * begins one only while its socket takes it at once. The peer's answer may still wait, so over a socket only one side may call this.
 */
bool tls_stream_renew_keys(struct tls_stream *stream, uint64_t records_max);

/* A busy stream keeps OpenSSL's record buffers, to save allocations. Otherwise they are freed whenever they are empty. */
void tls_stream_set_busy(struct tls_stream *stream, bool is_busy);

/* Write close_notify, if the stream has a session that is established and has not failed. */
void tls_stream_shutdown(struct tls_stream *stream);

#endif
