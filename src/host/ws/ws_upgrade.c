/* SPDX-License-Identifier: Apache-2.0 */
/* ws_upgrade.c - from HTTP to WebSocket (RFC 6455 4), as a server and as a client. */
#include "host/ws/ws_internal.h"

#include <stdio.h>

#include <openssl/evp.h>
#include <openssl/sha.h>

#include "host/ws/http_head.h"
#include "host/ws/http_reply.h"

/* What we are called where a client asks for a name (Sec-WebSocket-Protocol). */
#define SUBPROTOCOL "mpreg"
/* In base64: of the 16 bytes that a client chooses, and of the 20 that answer them. */
#define KEY_SIZE    ((size_t)24)
#define ACCEPT_SIZE ((size_t)28)

static void
answer_key(struct span key, char accept[static ACCEPT_SIZE + 1])
{
    static const char suffix[] = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    uint8_t text[KEY_SIZE + sizeof(suffix) - 1];
    uint8_t digest[SHA_DIGEST_LENGTH];
    CHECK(key.size == KEY_SIZE);
    memcpy(text, key.data, KEY_SIZE);
    memcpy(&text[KEY_SIZE], suffix, sizeof(suffix) - 1);
    (void)SHA1(text, sizeof(text), digest);
    (void)EVP_EncodeBlock((uint8_t *)accept, digest, sizeof(digest));
}

/* ---- As a server ---- */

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
    const struct http_upgrade *upgrade = &head->upgrade;
    if (head->method != HTTP_GET || head->is_head || !upgrade->is_wanted) {
        refuse(conn, HTTP_REPLY_UPGRADE_REQUIRED,
            "this port speaks WebSocket: connect to it with ws:// or wss://\n");
        return false;
    }
    if (!span_is(upgrade->version, "13")) {
        refuse(conn, HTTP_REPLY_UPGRADE_REQUIRED, "this port speaks version 13 of WebSocket\n");
        return false;
    }
    if (upgrade->key.size != KEY_SIZE || head->content_length > 0 || head->in_chunks) {
        refuse(conn, HTTP_REPLY_BAD_REQUEST,
            "a request to upgrade has no body, and a Sec-WebSocket-Key of 24 characters\n");
        return false;
    }
    return true;
}

/* Extensions are declined, and so are subprotocols that we do not know: the client hears so by their absence. */
static void
accept_client(struct ws_conn *conn, const struct http_head *head)
{
    char accept[ACCEPT_SIZE + 1];
    answer_key(head->upgrade.key, accept);
    ws_queue_open(conn);
    buf_add_text(&conn->out, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                             "Connection: Upgrade\r\nSec-WebSocket-Accept: ");
    buf_add_text(&conn->out, accept);
    if (http_list_has(head->upgrade.protocols, SUBPROTOCOL)) {
        buf_add_text(&conn->out, "\r\nSec-WebSocket-Protocol: " SUBPROTOCOL);
    }
    buf_add_text(&conn->out, "\r\n\r\n");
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
    uint64_t random[2];
    char key[KEY_SIZE + 1];
    const struct reason host = address_join(dial->host_name, dial->port);
    for (size_t i = 0; i < COUNT_OF(random); i++) {
        random[i] = prng_next(&conn->door->host->mask_keys);
    }
    (void)EVP_EncodeBlock((uint8_t *)key, (const uint8_t *)random, sizeof(random));
    answer_key(span_from_text(key), conn->accept);
    ws_queue_open(conn);
    const char *const parts[] = { "GET ", dial->path, " HTTP/1.1\r\nHost: ", host.text,
        "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: ", key,
        "\r\nSec-WebSocket-Version: 13\r\n\r\n" };
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_add_text(&conn->out, parts[i]);
    }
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
    if (!head->upgrade.is_wanted || !span_is(head->upgrade.accept, conn->accept)) {
        return "the server's answer is not the one to our request for WebSocket";
    }
    return head->upgrade.extensions.size == 0
               ? NULL
               : "the server uses an extension of WebSocket that was not offered";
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
