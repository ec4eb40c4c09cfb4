/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http_head.h - the head of one HTTP/1.1 request or answer, and the arguments of a query (RFC 9110, RFC 9112).
 *
 * Nothing here owns or allocates: texts borrow from the bytes that were read.
 */
#ifndef HOST_WS_HTTP_HEAD_H
#define HOST_WS_HTTP_HEAD_H

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/span.h"

/* Of a head, its last empty line included: two names of 512 bytes fit, with every byte escaped, and a token. */
#define HTTP_HEAD_SIZE_MAX ((size_t)16 * 1024)

/* Of a query. Pages have at most five. */
#define HTTP_ARGUMENTS_MAX 16u

enum http_method {
    HTTP_GET = 0, /* HEAD too */
    HTTP_POST,
    HTTP_OPTIONS,
    HTTP_OTHER, /* PUT, PATCH, DELETE */
};

enum http_head_result {
    HTTP_HEAD_OK = 0,
    HTTP_HEAD_PART, /* more has to come */
    HTTP_HEAD_MALFORMED, /* breaks the grammar of RFC 9112, or leaves open what the host is or where the body ends */
    HTTP_HEAD_TOO_LARGE,      /* above HTTP_HEAD_SIZE_MAX */
    HTTP_HEAD_BAD_VERSION,    /* HTTP/2 and other protocols */
    HTTP_HEAD_UNKNOWN_METHOD, /* also CONNECT and TRACE, which nothing here has */
    HTTP_HEAD_BAD_EXPECT,     /* another expectation than 100-continue */
    HTTP_HEAD_UNKNOWN_CODING, /* another transfer coding than "chunked", such as gzip */
};

/* What one side says about going on with WebSocket (RFC 6455 4). Absent headers are empty. */
struct http_upgrade {
    bool is_wanted;     /* "Connection: Upgrade" and "Upgrade: websocket" */
    struct span key;    /* the client's */
    struct span accept; /* the server's answer to it */
    struct span version;
    struct span protocols;
    struct span extensions;
};

struct http_head {
    enum http_method method;
    bool is_head;          /* the method is HEAD */
    bool is_http_1_0;      /* the client does not know chunked responses */
    bool closes;           /* the connection ends with the answer */
    bool expects_continue; /* the client waits for "100 Continue" before it sends the body */
    bool has_length;       /* there is a Content-Length */
    bool in_chunks;        /* the body is: http_chunks.h */
    uint64_t content_length;
    size_t size;        /* bytes of the head; the body follows */
    struct span path;   /* escaped, from "/" on */
    struct span query;  /* escaped; what followed "?" */
    struct span host;   /* of the target if that has one, else the Host header */
    struct span accept; /* these are empty when absent */
    struct span authorization;
    struct span api_key; /* X-API-Key */
    struct span content_type;
    struct span turn; /* Mpreg-Turn */
    struct span origin;
    struct http_upgrade upgrade;
};

struct http_answer_head {
    uint16_t status;
    size_t size;
    struct span location; /* these are empty when absent */
    struct span retry_after;
    struct span date;
    struct http_upgrade upgrade;
};

/* Read the head at the beginning of `bytes`. Anything but HTTP_HEAD_OK leaves *head without a meaning. */
MUST_CHECK enum http_head_result http_head_read(struct span bytes, struct http_head *head);

/*
 * The same for what a server answers: HTTP_HEAD_OK, _PART, _MALFORMED, _TOO_LARGE or _BAD_VERSION.
 * Interim answers other than 101 are skipped, and count in `size`. A folded value keeps its folds.
 */
MUST_CHECK enum http_head_result http_answer_head_read(
    struct span bytes, struct http_answer_head *head);

/* The seconds that Retry-After asks for. A time counts from the answer's Date, or else from now. 0: none. */
uint64_t http_answer_retry_after_s(const struct http_answer_head *head);

/* Append the values of all lines with this name in a request's head, as one list (RFC 9110 5.3). */
void http_head_join(struct span bytes, const char *name, struct buf *list);

/* Whether a list such as "keep-alive, Upgrade" has the word, in any case. */
bool http_list_has(struct span list, const char *word);

/*
 * Undo percent-encoding from `text` into `room`, which has as many bytes. false: an escape is not whole.
 * `room` may be where `text` is.
 */
MUST_CHECK bool http_unescape(struct span text, uint8_t *room, struct span *plain);

struct http_argument {
    struct span name;
    struct span value;
};

struct http_arguments {
    struct http_argument items[HTTP_ARGUMENTS_MAX];
    size_t count;
    uint8_t texts[HTTP_HEAD_SIZE_MAX]; /* what the items borrow from */
};

/*
 * Which of two media types ("text/plain") an Accept header likes better (RFC 9110 12.5.1): true: `type`; false: `other`, or
 * none of them more.
 */
bool http_accept_prefers(struct span accept, const char *type, const char *other);

/* The arguments of a query, unescaped. One without "=" is left out. false: too many, too long, or a broken escape. */
MUST_CHECK bool http_arguments_read(struct span query, struct http_arguments *arguments);

/* The value of the first argument with this name. .data NULL: there is none. */
struct span http_argument(const struct http_arguments *arguments, const char *name);

/* The token in the value of an Authorization header. Empty: it has another scheme than Bearer. */
struct span http_bearer_token(struct span authorization);

#endif
