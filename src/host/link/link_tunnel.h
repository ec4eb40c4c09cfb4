/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_tunnel.h - a byte stream inside a WebSocket, with or without outer TLS. No I/O.
 *
 * A link's own TLS passes an HTTPS front end in it (docs/internals/link-sending.md#https-front-ends). The stream travels in binary
 * messages, whose boundaries mean nothing. The accepting side takes any path, and answers a request without an upgrade as a health check.
 */
#ifndef HOST_LINK_LINK_TUNNEL_H
#define HOST_LINK_LINK_TUNNEL_H

#include "host/tls/tls_stream.h"
#include "host/ws/ws_handshake.h"
#include "host/ws/ws_reader.h"

/* An inner TLS record with this much plaintext fits one frame, and that frame fits one outer record. */
#define LINK_TUNNEL_RECORD_SIZE_MAX (TLS_RECORD_SIZE_MAX - 64)

/* The protocol with which a connection to the link port begins. */
enum link_opening {
    LINK_OPENING_INCOMPLETE = 0, /* never for more than one TLS record */
    LINK_OPENING_DIRECT,         /* a link's own TLS, or bytes that this TLS will refuse */
    LINK_OPENING_HTTP,
    LINK_OPENING_HTTPS,
};

enum link_opening link_tunnel_classify(struct span first);

enum link_tunnel_state {
    LINK_TUNNEL_SECURING = 0, /* the outer handshake */
    LINK_TUNNEL_UPGRADING,
    LINK_TUNNEL_OPEN,
    LINK_TUNNEL_ENDED, /* the peer has closed it, or a health check was answered */
    LINK_TUNNEL_FAILED,
};

/* A tunnel must stay at its address. */
struct link_tunnel {
    enum link_tunnel_state state;
    bool is_client;
    bool was_open;
    bool is_unready;      /* set by the owner: /ready gets status 503 */
    struct reason reason; /* why it has ended or failed */
    enum conn_cause cause;
    uint64_t retry_after_s; /* of an answer with status 429 or 503; 0: none */
    bool has_sent_close;    /* no frame may follow (RFC 6455 5.5.1) */
    struct buf received;    /* the incoming stream; the owner drops what it has used */
    struct buf unsent; /* the outgoing stream; the owner appends, and calls link_tunnel_flush() */
    struct buf forwarded_for; /* the request's X-Forwarded-For */
    struct buf *wire;         /* bytes for the socket */
    struct tls_stream outer;  /* without a session: plain HTTP */
    struct buf own_head;      /* our request or answer, until it is sent */
    struct buf peer_head;     /* the peer's, until it is whole */
    unsigned head_piece_count;
    char accept[WS_HANDSHAKE_ACCEPT_SIZE + 1];
    struct ws_reader reader;
    struct prng mask_keys;
};

struct link_tunnel_request {
    const char *host;
    uint16_t port;
    const char *path;
    struct span headers; /* whole lines */
};

/*
 * `outer` is the outer TLS session, or NULL; the tunnel takes it in any case. With a `request` the tunnel is the client.
 * NULL: no memory.
 */
MUST_CHECK struct link_tunnel *link_tunnel_create(struct mem *mem, struct buf *wire,
    struct ssl_st *outer, const struct link_tunnel_request *request);

/* NULL is allowed. */
void link_tunnel_free(struct link_tunnel *tunnel);

/* Consume all of `input`, which came from the socket. A client's first call has none. May append to `received` and `wire`. */
void link_tunnel_receive(struct link_tunnel *tunnel, struct span input);

/* Move `unsent` to `wire`. Without memory, `wire` overflows. */
void link_tunnel_flush(struct link_tunnel *tunnel);

/* Flush, and append the close frame and the end of the outer TLS. */
void link_tunnel_close(struct link_tunnel *tunnel);

/* The cause, should the front end close the connection now. */
enum conn_cause link_tunnel_cause_of_close(const struct link_tunnel *tunnel);

/* A busy tunnel keeps its empty buffers, to save allocations. */
void link_tunnel_set_busy(struct link_tunnel *tunnel, bool is_busy);

static inline bool
link_tunnel_is_over(const struct link_tunnel *tunnel)
{
    return tunnel->state == LINK_TUNNEL_ENDED || tunnel->state == LINK_TUNNEL_FAILED;
}

#endif
