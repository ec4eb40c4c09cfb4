/* SPDX-License-Identifier: Apache-2.0 */
/* ws_handshake.h - the HTTP request and answer that open a WebSocket (RFC 6455 4). No I/O. */
#ifndef HOST_WS_WS_HANDSHAKE_H
#define HOST_WS_WS_HANDSHAKE_H

#include "base/buf.h"
#include "base/prng.h"
#include "host/ws/http_head.h"

/* The size of Sec-WebSocket-Accept. */
#define WS_HANDSHAKE_ACCEPT_SIZE ((size_t)28)

/* Append a request, but for the empty line that ends it. `accept` becomes what the server must answer. */
void ws_handshake_begin_request(struct buf *out, const char *host, const char *path,
    struct prng *prng, char accept[static WS_HANDSHAKE_ACCEPT_SIZE + 1]);

/* NULL: the request asks for a WebSocket. Otherwise the body of the refusal, whose status is *status. */
const char *ws_handshake_request_fault(const struct http_head *head, uint16_t *status);

/* Append the answer to a request without a fault, but for the empty line that ends it. */
void ws_handshake_begin_answer(struct buf *out, const struct http_head *head);

/* The fault of an answer of status 101. NULL: it is valid. */
const char *ws_handshake_answer_fault(const struct http_answer_head *head, const char *accept);

#endif
