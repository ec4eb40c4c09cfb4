/* SPDX-License-Identifier: Apache-2.0 */
/* ws_handshake.c - see ws_handshake.h. */
#include "host/ws/ws_handshake.h"

#include <openssl/evp.h>
#include <openssl/sha.h>

#include "host/ws/http_reply.h"

/* The size of Sec-WebSocket-Key: 16 bytes in base64. */
#define KEY_SIZE ((size_t)24)

static void
answer_key(struct span key, char accept[static WS_HANDSHAKE_ACCEPT_SIZE + 1])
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

void
ws_handshake_begin_request(struct buf *out, const char *host, const char *path, struct prng *prng,
    char accept[static WS_HANDSHAKE_ACCEPT_SIZE + 1])
{
    uint64_t random[2];
    char key[KEY_SIZE + 1];
    for (size_t i = 0; i < COUNT_OF(random); i++) {
        random[i] = prng_next(prng);
    }
    (void)EVP_EncodeBlock((uint8_t *)key, (const uint8_t *)random, sizeof(random));
    answer_key(span_from_text(key), accept);
    const char *const parts[] = { "GET ", path, " HTTP/1.1\r\nHost: ", host,
        "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: ", key,
        "\r\nSec-WebSocket-Version: 13\r\n" };
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        buf_add_text(out, parts[i]);
    }
}

const char *
ws_handshake_request_fault(const struct http_head *head, uint16_t *status)
{
    const struct http_upgrade *upgrade = &head->upgrade;
    *status = HTTP_REPLY_UPGRADE_REQUIRED;
    if (head->method != HTTP_GET || head->is_head || !upgrade->is_wanted) {
        return "this port speaks WebSocket: connect to it with ws:// or wss://\n";
    }
    if (!span_is(upgrade->version, "13")) {
        return "this port speaks version 13 of WebSocket\n";
    }
    *status = HTTP_REPLY_BAD_REQUEST;
    if (upgrade->key.size != KEY_SIZE || head->content_length > 0 || head->in_chunks) {
        return "a request to upgrade has no body, and a Sec-WebSocket-Key of 24 characters\n";
    }
    return NULL;
}

void
ws_handshake_begin_answer(struct buf *out, const struct http_head *head)
{
    char accept[WS_HANDSHAKE_ACCEPT_SIZE + 1];
    answer_key(head->upgrade.key, accept);
    buf_add_text(out, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                      "Connection: Upgrade\r\n");
    http_reply_header(out, "Sec-WebSocket-Accept", accept);
}

const char *
ws_handshake_answer_fault(const struct http_answer_head *head, const char *accept)
{
    if (!head->upgrade.is_wanted || !span_is(head->upgrade.accept, accept)) {
        return "the server's answer is not the one to our request for WebSocket";
    }
    return head->upgrade.extensions.size == 0
               ? NULL
               : "the server uses an extension of WebSocket that was not offered";
}
