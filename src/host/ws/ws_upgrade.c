/* SPDX-License-Identifier: Apache-2.0 */
/* ws_upgrade.c - from HTTP to WebSocket (RFC 6455 4), as a server and as a client. */
#include "host/ws/ws_internal.h"

#include <stdio.h>

#include "base/secret.h"
#include "host/ws/http_head.h"
#include "host/ws/http_reply.h"
#include "host/ws/ws_handshake.h"

/* What we are called where a client asks for a name (Sec-WebSocket-Protocol). */
#define SUBPROTOCOL "mpreg"

static struct span
token_of(const struct ws_conn *conn)
{
    return conn->door->token == NULL ? SPAN_NONE : span_from_text(conn->door->token);
}

/* ---- As a server ---- */

bool
ws_conn_has_token(const struct ws_conn *conn)
{
    return conn->has_token;
}

static void
refuse(struct ws_conn *conn, uint16_t status, const char *text)
{
    ws_queue_open(conn);
    http_reply_refuse(&conn->out, status, text);
    conn->is_deaf = true;
    ws_conn_end(conn);
}

static void
refuse_head(struct ws_conn *conn, enum http_head_result result)
{
    switch (result) {
    case HTTP_HEAD_OK:
    case HTTP_HEAD_PART:
        return;
    case HTTP_HEAD_MALFORMED:
        refuse(conn, HTTP_REPLY_BAD_REQUEST, "this is no HTTP/1.1 request\n");
        return;
    case HTTP_HEAD_TOO_LARGE:
        refuse(conn, HTTP_REPLY_HEADER_TOO_LARGE, "the headers are too long\n");
        return;
    case HTTP_HEAD_BAD_VERSION:
        refuse(conn, HTTP_REPLY_BAD_VERSION, "this port speaks HTTP/1.1, and then WebSocket\n");
        return;
    case HTTP_HEAD_UNKNOWN_METHOD:
        refuse(conn, HTTP_REPLY_NOT_IMPLEMENTED, "there is no such method here\n");
        return;
    case HTTP_HEAD_BAD_EXPECT:
        refuse(conn, HTTP_REPLY_EXPECTATION_FAILED, "a request to upgrade expects nothing else\n");
        return;
    case HTTP_HEAD_UNKNOWN_CODING:
        refuse(conn, HTTP_REPLY_NOT_IMPLEMENTED, "a request to upgrade has no body\n");
        return;
    }
}

/* Web pages of other addresses are kept out: see ws_listen_config.origins. */
static bool
may_call(struct ws_conn *conn, const struct http_head *head)
{
    const struct ws_listener *listener = CONTAINER_OF(conn->door, struct ws_listener, door);
    const struct http_visitor visitor = {
        .origin = head->origin,
        .host = head->host,
        .is_loopback = http_host_is_loopback(span_from_text(conn->peer)),
    };
    if (http_origin_may_call(&visitor, &listener->origins)) {
        return true;
    }
    conn->door->host->counters.pages_refused++;
    if (conn->events->on_page_refused != NULL) {
        conn->events->on_page_refused(conn->events->owner, conn->peer, head->origin);
    }
    refuse(conn, HTTP_REPLY_FORBIDDEN,
        "web pages of this origin may not call functions here; to let them, add the origin to "
        "allowed_origins in the configuration\n");
    return false;
}

static bool
is_upgrade(struct ws_conn *conn, const struct http_head *head)
{
    uint16_t status = 0;
    const char *fault = ws_handshake_request_fault(head, &status);
    if (fault != NULL) {
        refuse(conn, status, fault);
    }
    return fault == NULL;
}

/* Extensions are declined, and so are subprotocols that we do not know: the client hears so by their absence. */
static void
accept_client(struct ws_conn *conn, const struct http_head *head)
{
    conn->has_token = secret_matches(http_bearer_token(head->authorization), token_of(conn)) ||
                      secret_matches(head->api_key, token_of(conn));
    ws_queue_open(conn);
    ws_handshake_begin_answer(&conn->out, head);
    if (http_list_has(head->upgrade.protocols, SUBPROTOCOL)) {
        http_reply_header(&conn->out, "Sec-WebSocket-Protocol", SUBPROTOCOL);
    }
    buf_add_text(&conn->out, "\r\n");
    if (conn->out.overflowed) {
        ws_conn_lose(conn);
        return;
    }
    conn->out_boundary = conn->out.size;
    ws_conn_touch(conn);
    ws_conn_open(conn);
}

static size_t
hear_request(struct ws_conn *conn)
{
    struct http_head head;
    enum http_head_result result = http_head_read(buf_span(&conn->greeting), &head);
    if (result != HTTP_HEAD_OK) {
        refuse_head(conn, result);
        return 0;
    }
    if (is_upgrade(conn, &head) && may_call(conn, &head)) {
        accept_client(conn, &head);
    }
    return head.size;
}

/* ---- As a client ---- */

void
ws_upgrade_ask(struct ws_conn *conn)
{
    const struct ws_dial *dial = conn->dial;
    ws_queue_open(conn);
    ws_handshake_begin_request(&conn->out, address_join(dial->host_name, dial->port).text,
        dial->path, &conn->door->host->mask_keys, conn->accept);
    if (token_of(conn).size > 0 && !dial->withholds_token) {
        buf_add_text(&conn->out, "Authorization: Bearer ");
        buf_add(&conn->out, token_of(conn));
        buf_add_text(&conn->out, "\r\n");
    }
    buf_add_text(&conn->out, "\r\n");
    if (conn->out.overflowed) {
        ws_dial_note(conn->dial, "no memory for a request");
        ws_conn_lose(conn);
    }
    conn->out_boundary = conn->out.size;
}

/* NULL: the server goes on with WebSocket. */
static const char *
judge_answer(const struct ws_conn *conn, const struct http_answer_head *head, char room[static 64])
{
    if (head->status != 101) {
        (void)snprintf(room, 64, "the server answers with HTTP %u and not with WebSocket",
            (unsigned int)head->status);
        return room;
    }
    return ws_handshake_answer_fault(head, conn->accept);
}

static size_t
hear_answer(struct ws_conn *conn)
{
    struct http_answer_head head;
    char room[64];
    enum http_head_result result = http_answer_head_read(buf_span(&conn->greeting), &head);
    if (result == HTTP_HEAD_PART || conn->dial == NULL) {
        return 0;
    }
    const char *wrong =
        result == HTTP_HEAD_OK ? judge_answer(conn, &head, room) : "the server does not speak HTTP";
    if (wrong != NULL) {
        ws_dial_note(conn->dial, wrong);
        ws_conn_lose(conn);
        return 0;
    }
    ws_conn_open(conn);
    return head.size;
}

struct ws_bytes
ws_upgrade_hear(struct ws_conn *conn, struct ws_bytes bytes)
{
    struct buf *greeting = &conn->greeting;
    if (greeting->data == NULL) {
        buf_init(greeting, conn->door->host->mem, HTTP_HEAD_SIZE_MAX + WS_READ_SIZE);
    }
    buf_add(greeting, span_from(bytes.data, bytes.size));
    if (greeting->overflowed) {
        ws_conn_lose(conn);
        return (struct ws_bytes){ .data = NULL };
    }
    size_t used = conn->dialed ? hear_answer(conn) : hear_request(conn);
    return (struct ws_bytes){ .data = &greeting->data[used], .size = greeting->size - used };
}
