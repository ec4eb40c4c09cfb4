/* SPDX-License-Identifier: Apache-2.0 */
/*
 * http.h - a small HTTP/1.1 server for the admin interface, on the loop of a ws_host (RFC 9110, RFC 9112).
 *
 * A handler gets a whole request and fills a response before it returns, or leaves a stream that produces the
 * rest of the body. HEAD comes to the handler as HTTP_GET; its body
 * is measured and left out. A body may come in chunks. Upgrades are ignored: the request is answered as any other.
 * Answered here, after which the connection closes: 400 what is no HTTP, a length that is no number, a body that comes
 * with GET; 413 a body larger than HTTP_BODY_SIZE_MAX; 417 an expectation other than 100-continue; 431 a head larger than
 * HTTP_HEAD_SIZE_MAX; 501 an unknown method or transfer coding; 505 another version than HTTP/1.
 */
#ifndef HOST_HTTP_HTTP_H
#define HOST_HTTP_HTTP_H

#include "base/buf.h"
#include "host/ws/http_head.h"
#include "host/ws/ws.h"

/* Of a request, unless the handler allows this one more. */
#define HTTP_BODY_SIZE_MAX     ((size_t)64 * 1024)
#define HTTP_RESPONSE_SIZE_MAX ((size_t)256 * 1024 * 1024)
#define HTTP_HEADER_COUNT_MAX  8
#define HTTP_HEADER_ROOM       32

/* The body of the 400 for plain HTTP on a port with TLS. */
#define HTTP_USE_HTTPS "this port speaks HTTPS: use https://\n"

struct http_server;

/* Everything borrows and dies with the call. Absent headers are empty. */
struct http_request {
    enum http_method method;
    struct span path;  /* unescaped, from "/" on; of several slashes in a row one is left */
    struct span query; /* what followed "?", escaped: http_arguments_read() */
    struct span host;  /* whom the client asked: a name or address, perhaps with a port */
    struct span accept;
    struct span authorization;
    struct span content_type;
    struct span turn; /* Mpreg-Turn */
    struct span body;
    const char *peer;        /* "127.0.0.1:40312" */
    bool is_loopback;        /* the peer is on this machine */
    struct span client_name; /* of the verified client certificate; empty: there is none */
    /* The server leaves these NULL. They are set when a sibling bridge passes a client's request on. */
    const char *via;        /* the name of that bridge */
    const char *token_name; /* of the client's token there */
};

struct http_header {
    const char *name;
    const char *value; /* a line break in it, and the header is left out */
};

/*
 * Produces a long body in pieces: one in each turn of the loop, and only after the socket has taken the previous one.
 * A body that ends with its first piece is sent with a Content-Length. Others are chunked, or for HTTP/1.0 end with the
 * connection. If a later piece overflows, the connection is cut.
 */
struct http_stream {
    /* Append the next piece, which may be empty. false: it was the last. */
    bool (*next)(struct http_stream *stream, struct buf *body);
    /* Called exactly once, also when the client leaves early. */
    void (*release)(struct http_stream *stream);
    uint32_t pause_ms; /* set by next(): wait so long before the following piece */
};

/* Texts outlive the handler: they are literals, or stand in `room`. */
struct http_response {
    uint16_t status;            /* 200 unless the handler says otherwise */
    const char *content_type;   /* "text/plain; charset=utf-8" unless the handler says otherwise */
    struct buf *body;           /* empty; append to it. Overflowed: the client gets 500 */
    struct http_stream *stream; /* continues `body`; NULL: that is complete */
    struct http_header headers[HTTP_HEADER_COUNT_MAX];
    size_t header_count;
    char room[HTTP_HEADER_ROOM]; /* for the value of a header that is made for this answer */
};

typedef void (*http_handler)(
    void *owner, const struct http_request *request, struct http_response *response);

struct http_config {
    const char *address;         /* numeric */
    uint16_t port;               /* 0: the system chooses */
    size_t connection_count_max; /* 0: 256 */
    const struct ws_tls *tls;    /* NULL: plain HTTP */
    void *owner;
    http_handler on_request;
    /* How many bytes of body this request may have, before any of them came; NULL: HTTP_BODY_SIZE_MAX. */
    size_t (*body_size_max)(void *owner, const struct http_request *request);
};

/* As ws_listen(). */
MUST_CHECK struct http_server *http_listen(
    struct ws_host *host, const struct http_config *config, struct reason *reason);

uint16_t http_server_port(const struct http_server *server);

/* As ws_listener_renew(). */
void http_server_renew(struct http_server *server, struct ssl_ctx_st *fresh);

/*
 * Accept no more. Answers that are under way go out. The handle dies, as it does in ws_host_stop(), where they have two
 * seconds for it.
 */
void http_server_close(struct http_server *server);

#endif
