/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_reply.c - heads of HTTP responses, and short refusals.
 */
#include "host/ws/http_reply.h"

#include <string.h>
#include <time.h>

const char *
http_reply_phrase(uint16_t status)
{
    static const struct phrase {
        uint16_t status;
        const char *text;
    } phrases[] = {
        { 200, "OK" },
        { 202, "Accepted" },
        { 204, "No Content" },
        { 304, "Not Modified" },
        { 400, "Bad Request" },
        { 401, "Unauthorized" },
        { 403, "Forbidden" },
        { 404, "Not Found" },
        { 405, "Method Not Allowed" },
        { 406, "Not Acceptable" },
        { 409, "Conflict" },
        { 413, "Content Too Large" },
        { 415, "Unsupported Media Type" },
        { 417, "Expectation Failed" },
        { 421, "Misdirected Request" },
        { 422, "Unprocessable Content" },
        { 426, "Upgrade Required" },
        { 429, "Too Many Requests" },
        { 431, "Request Header Fields Too Large" },
        { 500, "Internal Server Error" },
        { 501, "Not Implemented" },
        { 502, "Bad Gateway" },
        { 503, "Service Unavailable" },
        { 504, "Gateway Timeout" },
        { 505, "HTTP Version Not Supported" },
    };
    for (size_t i = 0; i < COUNT_OF(phrases); i++) {
        if (phrases[i].status == status) {
            return phrases[i].text;
        }
    }
    return "Unknown";
}

void
http_reply_header(struct buf *out, const char *name, const char *value)
{
    if (strpbrk(name, "\r\n:") != NULL || strpbrk(value, "\r\n") != NULL) {
        return;
    }
    buf_add_text(out, name);
    buf_add_text(out, ": ");
    buf_add_text(out, value);
    buf_add_text(out, "\r\n");
}

/* Of this moment, as RFC 9110 5.6.7 writes it. */
static void
add_date(struct buf *out)
{
    char text[64];
    struct tm parts;
    time_t now = time(NULL);
    if (gmtime_r(&now, &parts) != NULL &&
        strftime(text, sizeof(text), "%a, %d %b %Y %H:%M:%S GMT", &parts) > 0) {
        http_reply_header(out, "date", text);
    }
}

void
http_reply_begin(struct buf *out, const struct http_reply_head *head)
{
    buf_add_text(out, "HTTP/1.1 ");
    buf_add_decimal(out, head->status);
    buf_add_text(out, " ");
    buf_add_text(out, http_reply_phrase(head->status));
    if (!head->is_streamed) {
        buf_add_text(out, "\r\ncontent-length: ");
        buf_add_decimal(out, head->body_size);
    }
    buf_add_text(out, "\r\n");
    add_date(out);
    http_reply_header(out, "content-type", head->content_type);
    http_reply_header(out, "cache-control", "no-store");
    http_reply_header(out, "x-content-type-options", "nosniff");
    bool upgrades = head->status == HTTP_REPLY_UPGRADE_REQUIRED;
    if (head->closes) {
        http_reply_header(out, "connection", upgrades ? "close, upgrade" : "close");
    }
    if (upgrades) {
        http_reply_header(out, "upgrade", "websocket");
        http_reply_header(out, "sec-websocket-version", "13");
    }
}

void
http_reply_refuse(struct buf *out, uint16_t status, const char *text)
{
    const struct http_reply_head head = {
        .status = status,
        .content_type = "text/plain; charset=utf-8",
        .body_size = strlen(text),
        .closes = true,
    };
    http_reply_begin(out, &head);
    buf_add_text(out, "\r\n");
    buf_add_text(out, text);
}
