/* SPDX-License-Identifier: Apache-2.0 */
/* link_tunnel.c - see link_tunnel.h. */
#include "host/link/link_tunnel.h"

#include <string.h>

#include <openssl/rand.h>
#include <openssl/ssl.h>

#include "base/ascii.h"
#include "base/minmax.h"
#include "host/system/address.h"
#include "host/tls/tls.h"
#include "host/tls/tls_front.h"
#include "host/ws/http_reply.h"

#define HTTPS_PORT 443

/* RFC 6455 7.4.1. */
enum close_code {
    CODE_NORMAL = 1000,
    CODE_PROTOCOL_ERROR = 1002,
    CODE_BAD_TEXT = 1007,
    CODE_TOO_LARGE = 1009,
};

#define SENT_MESSAGE_SIZE_MAX     (TLS_RECORD_SIZE_MAX - WS_FRAME_HEAD_MAX)
#define RECEIVED_MESSAGE_SIZE_MAX ((size_t)64 * 1024)

/* The limit of each direction's buffer. It holds a read from the socket, or an inner handshake with the longest chain. */
#define STREAM_SIZE_MAX ((size_t)320 * 1024)

/* A head is parsed again with each piece. Thousands of tiny TLS records would hold up the loop before any authentication. */
#define HEAD_PIECES_MAX 64u

enum link_opening
link_tunnel_classify(struct span first)
{
    if (first.size > 0 && !tls_stream_is_handshake(first)) {
        return first.data[0] >= 'A' && first.data[0] <= 'Z' ? LINK_OPENING_HTTP
                                                            : LINK_OPENING_DIRECT;
    }
    if (first.size < SSL3_RT_HEADER_LENGTH) {
        return LINK_OPENING_INCOMPLETE;
    }
    size_t size = SSL3_RT_HEADER_LENGTH +
                  min_u64((size_t)first.data[3] << 8 | first.data[4], TLS_RECORD_SIZE_MAX);
    if (first.size < size) {
        return LINK_OPENING_INCOMPLETE;
    }
    /* A bridge's ClientHello is one record, and offers the link's protocol. */
    return memmem(first.data, size, TLS_ALPN, strlen(TLS_ALPN)) != NULL ? LINK_OPENING_DIRECT
                                                                        : LINK_OPENING_HTTPS;
}

/* The first reason stays. */
static void
end(struct link_tunnel *tunnel, enum link_tunnel_state state, enum conn_cause cause,
    const char *reason)
{
    if (!link_tunnel_is_over(tunnel)) {
        tunnel->state = state;
        tunnel->cause = cause;
        reason_set(&tunnel->reason, "%s", reason);
    }
}

static bool
wants_certificate(const struct link_tunnel *tunnel)
{
    return tunnel->is_client && tunnel->outer.ssl != NULL &&
           tls_front_wants_certificate(tunnel->outer.ssl);
}

/* In TLS 1.3, the refusal of a client certificate comes in place of the first answer. */
enum conn_cause
link_tunnel_cause_of_close(const struct link_tunnel *tunnel)
{
    return !tunnel->was_open && wants_certificate(tunnel) ? CONN_CAUSE_FRONT_CLIENT_CERTIFICATE
                                                          : CONN_CAUSE_FRONT_END;
}

/* Returns whether a call of the outer TLS has succeeded. */
static bool
check_outer(struct link_tunnel *tunnel, enum tls_stream_result result, const struct reason *error)
{
    if (result == TLS_STREAM_ENDED) {
        end(tunnel, LINK_TUNNEL_ENDED, link_tunnel_cause_of_close(tunnel),
            "the front end closed the connection");
    } else if (result == TLS_STREAM_FAILED) {
        struct reason reason;
        enum conn_cause cause = link_tunnel_cause_of_close(tunnel);
        long verdict = SSL_get_verify_result(tunnel->outer.ssl);
        if (verdict == X509_V_OK) {
            reason_set(&reason, "TLS with the front end failed: %s", error->text);
        } else if (verdict == X509_V_ERR_HOSTNAME_MISMATCH ||
                   verdict == X509_V_ERR_IP_ADDRESS_MISMATCH) {
            reason_set(&reason, "the front end's certificate is for another host");
            cause = CONN_CAUSE_FRONT_WRONG_HOST;
        } else {
            reason_set(&reason, "the front end's certificate is not trusted: %s",
                X509_verify_cert_error_string(verdict));
            cause =
                verdict == X509_V_ERR_CERT_HAS_EXPIRED || verdict == X509_V_ERR_CERT_NOT_YET_VALID
                    ? CONN_CAUSE_FRONT_EXPIRED
                    : CONN_CAUSE_FRONT_UNTRUSTED;
        }
        end(tunnel, LINK_TUNNEL_FAILED, cause, reason.text);
    }
    return result == TLS_STREAM_DONE;
}

/* ---- Sending ---- */

static void
send_bytes(struct link_tunnel *tunnel, struct span bytes)
{
    struct reason reason;
    size_t size = 0;
    if (tunnel->outer.ssl == NULL) {
        buf_add(tunnel->wire, bytes);
        return;
    }
    while (bytes.size > 0 && !tunnel->outer.has_failed &&
           check_outer(tunnel, tls_stream_write(&tunnel->outer, bytes, &size, &reason), &reason)) {
        bytes = span_after(bytes, size);
    }
}

static void
send_head(struct link_tunnel *tunnel)
{
    if (tunnel->own_head.overflowed) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_NO_MEMORY, "out of memory for the handshake");
    } else {
        send_bytes(tunnel, buf_span(&tunnel->own_head));
    }
    buf_destroy(&tunnel->own_head);
}

static void
send_frame(struct link_tunnel *tunnel, uint8_t opcode, struct span payload)
{
    uint8_t record[TLS_RECORD_SIZE_MAX];
    uint8_t key[4] = { 0 };
    size_t size = ws_frame_head_size(payload.size, tunnel->is_client) + payload.size;
    CHECK(size <= sizeof(record));
    uint8_t *frame = tunnel->outer.ssl == NULL ? buf_reserve(tunnel->wire, size) : record;
    if (frame == NULL || tunnel->has_sent_close) {
        return;
    }
    if (tunnel->is_client) {
        (void)buf_store(key, prng_next(&tunnel->mask_keys), sizeof(key));
    }
    uint8_t *place =
        ws_frame_write_head(frame, opcode, payload.size, tunnel->is_client ? key : NULL);
    (void)ws_frame_mask(place, payload.data, payload.size, key, 0);
    if (frame == record) {
        send_bytes(tunnel, span_from(record, size));
    } else {
        buf_commit(tunnel->wire, size);
    }
}

static void
send_close(struct link_tunnel *tunnel, unsigned code)
{
    uint8_t payload[2];
    (void)buf_store(payload, code, sizeof(payload));
    send_frame(tunnel, WS_FRAME_CLOSE, span_from(payload, sizeof(payload)));
    tunnel->has_sent_close = true;
}

void
link_tunnel_flush(struct link_tunnel *tunnel)
{
    struct span rest = buf_span(&tunnel->unsent);
    CHECK(tunnel->was_open || rest.size == 0);
    while (rest.size > 0) {
        size_t size = min_u64(rest.size, SENT_MESSAGE_SIZE_MAX);
        send_frame(tunnel, WS_FRAME_BINARY, span_part(rest, 0, size));
        rest = span_after(rest, size);
    }
    buf_reset(&tunnel->unsent);
}

void
link_tunnel_close(struct link_tunnel *tunnel)
{
    if (tunnel->was_open) {
        link_tunnel_flush(tunnel);
        send_close(tunnel, CODE_NORMAL);
    }
    tls_stream_shutdown(&tunnel->outer);
}

/* ---- The upgrade ---- */

static void
write_request(struct link_tunnel *tunnel, const struct link_tunnel_request *request)
{
    struct buf *out = &tunnel->own_head;
    struct reason host = address_join(request->host, request->port);
    /* Front ends compare the header Host with their names, often as plain text. */
    if (request->port == HTTPS_PORT) {
        host.text[strlen(host.text) - strlen(":443")] = '\0';
    }
    ws_handshake_begin_request(out, host.text, request->path, &tunnel->mask_keys, tunnel->accept);
    buf_add(out, request->headers);
    /* Web application firewalls refuse a request without a User-Agent. */
    bool has_agent = false;
    for (struct span rest = request->headers; rest.size > 0 && !has_agent;) {
        has_agent = ascii_starts_with_any_case(span_take_until(&rest, '\n'), SPAN("user-agent:"));
    }
    buf_add_text(out, has_agent ? "\r\n" : "User-Agent: mpreg-bridge\r\n\r\n");
}

struct meaning {
    enum conn_cause cause;
    const char *text;
};

/* nginx refuses a client certificate after the handshake, with 400, 495 or 496. */
static struct meaning
explain_status(const struct link_tunnel *tunnel, unsigned status)
{
    if (status / 100 == 3) {
        return (struct meaning){ CONN_CAUSE_FRONT_REDIRECT, "a redirect, as to a login" };
    }
    if (wants_certificate(tunnel) && (status == 400 || status == 495 || status == 496)) {
        return (struct meaning){ CONN_CAUSE_FRONT_CLIENT_CERTIFICATE,
            status == 400 ? "it wants a client certificate that it trusts, or the WebSocket "
                            "upgrade is missing"
                          : "it wants a client certificate that it trusts" };
    }
    if (status == 401 || status == 403) {
        return (struct meaning){ CONN_CAUSE_FRONT_DENIED,
            wants_certificate(tunnel) && !tls_front_has_certificate(tunnel->outer.ssl)
                ? "access is denied; it also asks for a client certificate"
                : "access is denied" };
    }
    if (status == 404 || status == 421) {
        return (
            struct meaning){ CONN_CAUSE_FRONT_NO_ROUTE, "it has no route for this host and path" };
    }
    if (status == 429) {
        return (struct meaning){ CONN_CAUSE_FRONT_BUSY, "too many requests" };
    }
    if (status == 431) {
        return (struct meaning){ CONN_CAUSE_FRONT_HEADERS_TOO_LARGE,
            "the request's headers are too large" };
    }
    if (status >= 500) {
        return (
            struct meaning){ CONN_CAUSE_FRONT_NO_BRIDGE, "it cannot reach the partner's bridge" };
    }
    if (status < 300 || status == 400 || status == 426) {
        return (struct meaning){ CONN_CAUSE_FRONT_NO_UPGRADE, "the WebSocket upgrade is missing" };
    }
    return (struct meaning){ CONN_CAUSE_FRONT_END, "it refuses the request" };
}

/* Returns the size of an answer that opens the WebSocket, otherwise 0. */
static size_t
read_answer(struct link_tunnel *tunnel)
{
    struct http_answer_head head;
    struct reason reason;
    enum http_head_result result = http_answer_head_read(buf_span(&tunnel->peer_head), &head);
    if (result == HTTP_HEAD_PART) {
        return 0;
    }
    if (result == HTTP_HEAD_TOO_LARGE) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_HEADERS_TOO_LARGE,
            "the headers of the front end's answer exceed 16 KiB");
        return 0;
    }
    if (result != HTTP_HEAD_OK) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_END,
            "the front end sent no valid HTTP/1.1 response");
        return 0;
    }
    struct meaning meaning = explain_status(tunnel, head.status);
    if (head.status == 101) {
        meaning.text = ws_handshake_answer_fault(&head, tunnel->accept);
        if (meaning.text == NULL) {
            return head.size;
        }
    }
    reason_set(&reason, "the front end answered %u: %s", (unsigned)head.status, meaning.text);
    if (head.location.size > 0) {
        /* The query of a login page may hold a token. */
        reason_add(&reason, " (%s)", reason_escape(span_take_until(&head.location, '?')).text);
    }
    if (head.status == 429 || head.status == 503) {
        tunnel->retry_after_s = http_answer_retry_after_s(&head);
    }
    end(tunnel, LINK_TUNNEL_FAILED, meaning.cause, reason.text);
    return 0;
}

/* Returns the size of a request that opens the WebSocket, otherwise 0. */
static size_t
read_request(struct link_tunnel *tunnel)
{
    struct http_head head;
    uint16_t status = 0;
    enum http_head_result result = http_head_read(buf_span(&tunnel->peer_head), &head);
    if (result == HTTP_HEAD_PART) {
        return 0;
    }
    const char *fault = result == HTTP_HEAD_OK ? ws_handshake_request_fault(&head, &status) : NULL;
    if (result == HTTP_HEAD_TOO_LARGE) {
        http_reply_refuse(
            &tunnel->own_head, HTTP_REPLY_HEADER_TOO_LARGE, "the headers exceed 16 KiB\n");
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_HEADERS_TOO_LARGE,
            "the headers of a request exceed 16 KiB");
    } else if (result != HTTP_HEAD_OK) {
        http_reply_refuse(
            &tunnel->own_head, HTTP_REPLY_BAD_REQUEST, "this is no HTTP/1.1 request\n");
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_NOT_A_BRIDGE,
            "the other end does not speak TLS or HTTP/1.1");
    } else if (fault == NULL) {
        http_head_join(span_part(buf_span(&tunnel->peer_head), 0, head.size), "x-forwarded-for",
            &tunnel->forwarded_for);
        if (tunnel->forwarded_for.overflowed) {
            buf_reset(&tunnel->forwarded_for); /* the first lines alone may be the dialer's own */
        }
        ws_handshake_begin_answer(&tunnel->own_head, &head);
        buf_add_text(&tunnel->own_head, "\r\n");
    } else if ((head.method == HTTP_GET || head.method == HTTP_OPTIONS) &&
               !head.upgrade.is_wanted && head.upgrade.key.size == 0) {
        bool fails = tunnel->is_unready && span_is(head.path, "/ready");
        http_reply_refuse(&tunnel->own_head, fails ? HTTP_REPLY_UNAVAILABLE : HTTP_REPLY_OK, "");
        end(tunnel, LINK_TUNNEL_ENDED, CONN_CAUSE_NONE, "a health check");
    } else {
        http_reply_refuse(&tunnel->own_head, status, fault);
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_NO_UPGRADE,
            "the WebSocket upgrade is missing in a request; a front end must pass on the headers "
            "Upgrade and Connection");
    }
    send_head(tunnel);
    return link_tunnel_is_over(tunnel) ? 0 : head.size;
}

/* Consume *bytes up to the end of the peer's request or answer. */
static void
read_head(struct link_tunnel *tunnel, struct ws_bytes *bytes)
{
    if (++tunnel->head_piece_count > HEAD_PIECES_MAX) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_END,
            "the front end sent its HTTP headers in too many pieces");
        return;
    }
    size_t before = tunnel->peer_head.size;
    buf_add(&tunnel->peer_head,
        span_from(bytes->data, min_u64(bytes->size, HTTP_HEAD_SIZE_MAX - before)));
    if (tunnel->peer_head.overflowed) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_NO_MEMORY, "out of memory for the handshake");
        return;
    }
    size_t size = tunnel->is_client ? read_answer(tunnel) : read_request(tunnel);
    if (size > 0) {
        tunnel->state = LINK_TUNNEL_OPEN;
        tunnel->was_open = true;
        bytes->data += size - before;
        bytes->size -= size - before;
        buf_destroy(&tunnel->peer_head);
    }
}

/* ---- Receiving ---- */

static void
refuse_message(struct link_tunnel *tunnel, enum close_code code)
{
    send_close(tunnel, code);
    end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_END,
        "the front end sent an invalid WebSocket message");
}

/* The answer has the normal code, since the received one may be a code that nobody may send. */
static void
receive_close(struct link_tunnel *tunnel, struct span payload)
{
    struct reason reason = { "the front end closed the connection" };
    /* The cluster port of a bridge or node gives this answer to the link's TLS. */
    if (tunnel->is_client && payload.size > 2 && span_is(span_after(payload, 2), "not_json")) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_FRONT_NO_ROUTE,
            "the front end exposes a cluster port here, in place of the link port");
        return;
    }
    if (payload.size >= 2) {
        reason_add(&reason, " with code %u", (unsigned)payload.data[0] << 8 | payload.data[1]);
    }
    if (payload.size > 2) {
        reason_add(&reason, ": %s", reason_escape(span_after(payload, 2)).text);
    }
    send_close(tunnel, payload.size == 1 ? CODE_PROTOCOL_ERROR : CODE_NORMAL);
    end(tunnel, LINK_TUNNEL_ENDED, CONN_CAUSE_FRONT_END, reason.text);
}

static void
read_frames(struct link_tunnel *tunnel, struct ws_bytes *bytes)
{
    struct span payload;
    while (tunnel->state == LINK_TUNNEL_OPEN) {
        switch (ws_reader_next(&tunnel->reader, bytes, &payload)) {
        case WS_READING_MORE:
            return;
        case WS_READING_MESSAGE:
            buf_add(&tunnel->received, payload);
            break;
        case WS_READING_PING:
            /* Pongs must not fill the memory for a peer that reads nothing. */
            if (tunnel->wire->size < TLS_RECORD_SIZE_MAX) {
                send_frame(tunnel, WS_FRAME_PONG, payload);
            }
            break;
        case WS_READING_PONG:
            break;
        case WS_READING_CLOSE:
            receive_close(tunnel, payload);
            break;
        case WS_READING_MALFORMED:
            refuse_message(tunnel, CODE_PROTOCOL_ERROR);
            break;
        case WS_READING_TOO_LARGE:
        case WS_READING_DISCARDED:
            refuse_message(tunnel, CODE_TOO_LARGE);
            break;
        case WS_READING_BAD_TEXT:
            refuse_message(tunnel, CODE_BAD_TEXT);
            break;
        case WS_READING_NO_MEMORY:
            end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_NO_MEMORY,
                "out of memory for what the other end sent");
            break;
        }
    }
}

/* Decrypt or copy the next piece of the input into `piece`, where it can be unmasked. Returns its size; 0: there is none. */
static size_t
take_piece(struct link_tunnel *tunnel, uint8_t piece[static TLS_RECORD_SIZE_MAX])
{
    struct tls_stream *outer = &tunnel->outer;
    struct reason reason;
    size_t size = min_u64(outer->input.size, TLS_RECORD_SIZE_MAX);
    if (outer->ssl != NULL) {
        bool is_read =
            tls_stream_has_input(outer) &&
            check_outer(tunnel, tls_stream_read(outer, piece, TLS_RECORD_SIZE_MAX, &size, &reason),
                &reason);
        return is_read ? size : 0;
    }
    if (size > 0) {
        memcpy(piece, outer->input.data, size);
        outer->input = span_after(outer->input, size);
    }
    return size;
}

void
link_tunnel_receive(struct link_tunnel *tunnel, struct span input)
{
    uint8_t piece[TLS_RECORD_SIZE_MAX];
    struct reason reason;
    tunnel->outer.input = input;
    if (tunnel->state == LINK_TUNNEL_SECURING &&
        (tunnel->outer.ssl == NULL ||
            check_outer(tunnel, tls_stream_handshake(&tunnel->outer, &reason), &reason))) {
        tunnel->state = LINK_TUNNEL_UPGRADING;
        send_head(tunnel); /* a client's request leaves with the end of its handshake */
    }
    while (tunnel->state == LINK_TUNNEL_UPGRADING || tunnel->state == LINK_TUNNEL_OPEN) {
        struct ws_bytes bytes = { .data = piece, .size = take_piece(tunnel, piece) };
        if (bytes.size == 0) {
            break;
        }
        if (tunnel->state == LINK_TUNNEL_UPGRADING) {
            read_head(tunnel, &bytes);
        }
        read_frames(tunnel, &bytes);
    }
    tunnel->outer.input = SPAN_NONE;
    if (tunnel->received.overflowed) {
        end(tunnel, LINK_TUNNEL_FAILED, CONN_CAUSE_NO_MEMORY,
            "out of memory for what the other end sent");
    }
}

/* ---- Memory ---- */

struct link_tunnel *
link_tunnel_create(
    struct mem *mem, struct buf *wire, SSL *outer, const struct link_tunnel_request *request)
{
    struct link_tunnel *tunnel = mem_take(mem, sizeof(*tunnel));
    if (tunnel == NULL) {
        SSL_free(outer);
        return NULL;
    }
    tunnel->is_client = request != NULL;
    tunnel->wire = wire;
    buf_init(&tunnel->received, mem, STREAM_SIZE_MAX);
    buf_init(&tunnel->unsent, mem, STREAM_SIZE_MAX);
    buf_init(&tunnel->forwarded_for, mem, HTTP_HEAD_SIZE_MAX);
    buf_init(&tunnel->own_head, mem, HTTP_HEAD_SIZE_MAX);
    buf_init(&tunnel->peer_head, mem, HTTP_HEAD_SIZE_MAX);
    ws_reader_init(&tunnel->reader, mem, RECEIVED_MESSAGE_SIZE_MAX, !tunnel->is_client);
    if ((outer != NULL && !tls_stream_open_buffers(&tunnel->outer, outer, wire)) ||
        RAND_bytes((uint8_t *)&tunnel->mask_keys, sizeof(tunnel->mask_keys)) != 1) {
        link_tunnel_free(tunnel);
        return NULL;
    }
    if (request != NULL) {
        write_request(tunnel, request);
    }
    return tunnel;
}

void
link_tunnel_free(struct link_tunnel *tunnel)
{
    if (tunnel == NULL) {
        return;
    }
    struct mem *mem = tunnel->received.mem;
    tls_stream_close(&tunnel->outer);
    ws_reader_destroy(&tunnel->reader);
    buf_destroy(&tunnel->received);
    buf_destroy(&tunnel->unsent);
    buf_destroy(&tunnel->forwarded_for);
    buf_destroy(&tunnel->own_head);
    buf_destroy(&tunnel->peer_head);
    mem_give(mem, tunnel, sizeof(*tunnel));
}

void
link_tunnel_set_busy(struct link_tunnel *tunnel, bool is_busy)
{
    if (tunnel->outer.ssl != NULL) {
        tls_stream_set_busy(&tunnel->outer, is_busy);
    }
    if (!is_busy && tunnel->received.size == 0) {
        buf_destroy(&tunnel->received);
    }
}
