/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws.h - WebSocket listeners and dialers on a libuv loop that belongs to somebody else.
 *
 * One `struct ws_host` is what one loop has of them: ws_listen() opens a listener, ws_dialer_open() prepares dialing under
 * one set of limits and certificates, ws_dial() dials. Both kinds of connection are a `struct ws_conn` and speak to their
 * owner through the same `struct ws_events`. The parts are listed in ws_internal.h.
 *
 * Conformance (RFC 6455): each ping is answered; texts are UTF-8, or the connection closes with 1007; a client's frames are
 * masked and a server's are not, else it closes with 1002; a close frame is answered with what it said. Extensions, such as
 * permessage-deflate, are declined. Of subprotocols only "mpreg" is chosen, and a client that offers others is served
 * without one.
 *
 * Order of calls: on_opened comes first and on_closed last, each exactly once; nothing is called
 * from inside a function of this header, only from the loop. In a callback every function may be
 * called. Everything here belongs to the loop's thread.
 *
 * What was sent during one turn of the loop goes out in that turn, with few writes a connection, whoever sent it: a timer, a
 * worker's pipe, another connection's message. A connection has no more than its share of a turn, so that large messages do
 * not hold up small ones of others.
 */
#ifndef HOST_WS_WS_H
#define HOST_WS_WS_H

#include <stddef.h>
#include <stdint.h>

#include <uv.h>

#include "base/buf.h"
#include "base/instant.h"
#include "base/mem.h"
#include "base/reason.h"
#include "base/span.h"
#include "core/conn_cause.h"
#include "host/ws/http_host.h"

/* The longest reason that a close frame carries (RFC 6455 5.5: 125 less the code). */
#define WS_REASON_MAX ((size_t)123)

#define WS_MESSAGE_SIZE_MAX_DEFAULT     ((size_t)20 * 1024 * 1024)
#define WS_SEND_QUEUE_MAX_DEFAULT       ((size_t)64 * 1024 * 1024)
#define WS_CONGESTED_ABOVE_DEFAULT      ((size_t)4 * 1024 * 1024)
#define WS_CONNECTION_COUNT_MAX_DEFAULT ((size_t)10000)
#define WS_PING_AFTER_NS_DEFAULT        (20 * SEC_NS)
#define WS_PONG_WITHIN_NS_DEFAULT       (20 * SEC_NS)
#define WS_CLOSE_WITHIN_NS              (5 * SEC_NS)

/* Codes of RFC 6455 7.4.1 that are used here. 1005 and 1006 never travel. */
#define WS_CODE_NORMAL     1000
#define WS_CODE_GOING_AWAY 1001
#define WS_CODE_PROTOCOL   1002
#define WS_CODE_NONE       1005 /* the peer closed without a code */
#define WS_CODE_LOST       1006 /* the connection ended without a close frame */
#define WS_CODE_BAD_DATA   1007 /* a text that is not UTF-8 */
#define WS_CODE_POLICY     1008
#define WS_CODE_TOO_BIG    1009
#define WS_CODE_INTERNAL   1011

struct ws_host;
struct ws_listener;
struct ws_dialer;
struct ws_dial;
struct ws_conn;
struct ssl_ctx_st; /* OpenSSL's SSL_CTX */
struct ssl_st;     /* OpenSSL's SSL */

struct ws_events {
    void *owner; /* handed back in each call */

    /* `conn` may be used from here on until on_closed returns. */
    void (*on_opened)(void *owner, struct ws_conn *conn);
    /* Dialers only: this dial is over. `reason` says what happened and with whom. */
    void (*on_refused)(void *owner, void *user, const char *reason);
    /* Optional. TLS has failed at one address of a dial; see tls_session_sibling_federation(). */
    void (*on_dial_tls_failed)(void *user, enum conn_cause cause, const char *federation);
    /* Optional, listeners only: a web page was refused, see ws_listen_config.origins. */
    void (*on_page_refused)(void *owner, const char *peer, struct span origin);
    /* Second service only: either side has refused the TLS handshake of an accepted connection. */
    void (*on_handshake_refused)(void *owner, const char *peer, const char *reason);
    /* One whole message, text or binary; it borrows and dies with the call. */
    void (*on_message)(void *owner, struct ws_conn *conn, struct span message);
    /* Optional. A message was above the limit of ws_conn_set_message_max(). If this is NULL, it closes the connection. */
    void (*on_discarded)(void *owner, struct ws_conn *conn);
    /* Optional. The queue rose above congested_above, or sank below half of it. Its largest message is not counted. */
    void (*on_congested)(void *owner, struct ws_conn *conn, bool congested);
    /* After ws_detach(), before on_closed. The owner gets the descriptor, and may take the content of `unread`. */
    void (*on_detached)(void *owner, struct ws_conn *conn, int descriptor, struct buf *unread);
    /*
     * Who ended it says `code`: what ws_close() was given, or what the peer sent, or one of
     * WS_CODE_LOST and WS_CODE_POLICY ("slow reader"). The reason may be any bytes that the peer
     * sent.
     */
    void (*on_closed)(void *owner, struct ws_conn *conn, uint16_t code, const char *reason);
};

/* Zero takes the default. */
struct ws_limits {
    size_t message_size_max; /* a larger message closes the connection with 1009 */
    size_t send_queue_max;   /* bytes not yet taken by the system; above: "slow reader", closed */
    size_t congested_above;  /* bytes; see on_congested */
    size_t connection_count_max; /* a listener's; further ones are closed as they come */
    uint64_t
        key_records_max; /* a dialer's: after so many, TLS renews its keys (host/tls/tls_stream.h) */
};

/* TLS 1.3 only. The files are PEM and are read when the listener or dialer opens. */
struct ws_tls {
    const char *cert_file; /* a listener needs it and key_file */
    const char *key_file;  /* a dialer has both or none */
    const char *ca_file;   /* whom the other side's certificate must come from; a dialer needs it */
    bool require_client_cert; /* listener: refuse who has none from ca_file */
    bool any_host_name;       /* dialer: the server's names are not compared */
};

/* Zero takes the default. */
struct ws_host_config {
    uv_loop_t *loop;
    struct mem *mem;         /* what connections and queues are counted in */
    uint64_t ping_after_ns;  /* of silence */
    uint64_t pong_within_ns; /* of further silence; then the connection is lost */
    void *owner;
    /* Optional: somebody came and was closed on arrival. */
    void (*on_turned_away)(void *owner, const char *peer, const char *reason);
    /* Optional: after ws_host_stop(), nothing is left on the loop, ws_host_free() may be called. */
    void (*on_stopped)(void *owner);
};

struct ws_listen_config {
    const char *address;         /* numeric, v4 or v6; "::" takes v4 too */
    uint16_t port;               /* 0: the system chooses, see ws_listener_port() */
    const struct ws_tls *tls;    /* NULL: plain */
    struct http_origins origins; /* pages of other addresses that may connect */
    const char *
        token; /* for ws_conn_has_token(); borrowed, and may change between turns. NULL or "": none */
    struct ws_limits limits;
    struct ws_events events;
};

/*
 * A second service on the port of a listener, plain or not, with TLS of its own. Its connections begin with the byte
 * WS_SERVICE_MARK, which begins neither HTTP nor TLS.
 */
#define WS_SERVICE_MARK 0x01
struct ws_service {
    void *owner;
    /* A session without a BIO, which verifies the peer by itself. NULL: the connection is closed. */
    struct ssl_st *(*create_session)(void *owner, bool dials);
};

struct ws_dialer_config {
    const struct ws_tls *tls;  /* NULL: plain */
    struct ws_service service; /* instead of `tls`; zeroed: the ordinary service is dialed */
    const char *token;         /* sent as a Bearer token; borrowed as that of a listener */
    struct ws_limits limits;
    struct ws_events events;
};

/* The texts are copied. */
struct ws_dial_config {
    const char *host; /* a name or a numeric address, v6 without brackets */
    uint16_t port;
    const char *path; /* NULL: "/" */
    /* Unless .data is NULL: try the addresses in the order of their ws_conn_peer() texts, beginning after this one and wrapping around. */
    struct span after;
    uint64_t timeout_ns;  /* for all of it: name, connection, TLS, upgrade. 0: 8 s */
    bool withholds_token; /* of the dialer */
    void *user;           /* for on_refused, and the connection's first ws_conn_user() */
};

/* What passed since the host was created. */
struct ws_counters {
    uint64_t messages_received;
    uint64_t messages_sent;
    uint64_t bytes_received;          /* payloads of whole messages */
    uint64_t bytes_sent;              /* frames, as handed to the system */
    uint64_t writes;                  /* messages_sent / writes is what batching wins */
    uint64_t key_renewals;            /* of TLS, by this side */
    uint64_t connections_turned_away; /* at the door: too many, no memory, no descriptors */
    uint64_t pages_refused;           /* web pages of other addresses */
};

/* NULL: *reason says why. */
MUST_CHECK struct ws_host *ws_host_create(
    const struct ws_host_config *config, struct reason *reason);

/*
 * Close the listeners, refuse the dials, close the connections with 1001, then let go of the loop:
 * on_refused, on_closed and at last on_stopped follow from the loop. The handles of listeners die
 * at once, those of dialers with on_stopped: a dial made until then is refused. A second call has
 * no effect.
 */
void ws_host_stop(struct ws_host *host);

/* After on_stopped only (CHECK). NULL is allowed. */
void ws_host_free(struct ws_host *host);

const struct ws_counters *ws_host_counters(const struct ws_host *host);

/*
 * Listen. The port is bound and open when this returns, and nobody else can bind it.
 *
 * NULL: *reason says what is wrong and what to do, as in "127.0.0.1:9101: address already in use:
 * stop the program that listens there or choose another port".
 */
MUST_CHECK struct ws_listener *ws_listen(
    struct ws_host *host, const struct ws_listen_config *config, struct reason *reason);

/* Also accept the service of `dialer`, with the events of that dialer, which must stay open. */
void ws_listener_add_service(struct ws_listener *listener, const struct ws_dialer *dialer);

/* The port that is really bound. */
uint16_t ws_listener_port(const struct ws_listener *listener);

/*
 * A listener or a dialer with TLS makes its next connections with `fresh`, from tls_peer_context_create(), and keeps a
 * reference to it. Open connections do not change.
 */
void ws_listener_renew(struct ws_listener *listener, struct ssl_ctx_st *fresh);
void ws_dialer_renew(struct ws_dialer *dialer, struct ssl_ctx_st *fresh);

/* Accept no more; the port is free at once. Connections live on. The handle dies. */
void ws_listener_close(struct ws_listener *listener);

/* NULL: *reason says which file is wrong and how. */
MUST_CHECK struct ws_dialer *ws_dialer_open(
    struct ws_host *host, const struct ws_dialer_config *config, struct reason *reason);

/* Its dials are cancelled; its connections live on. The handle dies. */
void ws_dialer_close(struct ws_dialer *dialer);

/*
 * Dial the addresses of the name one after the other, until one opens or the time is over. Ends
 * with on_opened or on_refused; until then the handle is good for ws_dial_cancel(). NULL: no
 * memory, no call follows.
 */
MUST_CHECK struct ws_dial *ws_dial(struct ws_dialer *dialer, const struct ws_dial_config *config);

/* No call follows. The handle dies. */
void ws_dial_cancel(struct ws_dial *dial);

/*
 * Queue one binary message, the parts in a row. They are copied: nothing is borrowed. Ignored once
 * the connection is closing. When the queue gets too long or memory ends, the connection closes.
 */
void ws_send(struct ws_conn *conn, const struct span *parts, size_t part_count);

/*
 * What was sent before goes out first, then a close frame; a peer that does not take all that
 * within WS_CLOSE_WITHIN_NS is cut off. No on_message comes any more; on_closed comes with this
 * code and reason (cut to WS_REASON_MAX). The first close wins.
 */
void ws_close(struct ws_conn *conn, uint16_t code, const char *reason);

/* As ws_close(), but on_message still comes for what the peer sends before its own close frame. */
void ws_close_reading(struct ws_conn *conn, uint16_t code, const char *reason);

/*
 * End an accepted connection without TLS here, and leave its socket open for ws_adopt() in another host. That host receives
 * `messages` (copied), then all that on_message has not delivered. on_closed follows; on_detached comes first, unless the peer
 * is gone or has not taken what was sent. false: the connection is of another kind or is closing, and nothing was done.
 */
MUST_CHECK bool ws_detach(struct ws_conn *conn, const struct span *messages, size_t count);

/*
 * Take over what on_detached gave. The connection is open, without on_opened, and has the limits and events of `dialer`,
 * a plain one. It is not read until ws_resume(). NULL: no memory; the descriptor stays the caller's.
 */
MUST_CHECK struct ws_conn *ws_adopt(struct ws_dialer *dialer, int descriptor, struct span unread);
void ws_resume(struct ws_conn *conn);

/* Raise message_size_max for this connection alone. A lower value is ignored. */
void ws_conn_set_message_max(struct ws_conn *conn, size_t size_max);

/* Bytes sent but not yet taken by the system; an upper bound. */
size_t ws_conn_queued(const struct ws_conn *conn);

void *ws_conn_user(const struct ws_conn *conn);
void ws_conn_set_user(struct ws_conn *conn, void *user);

/* NULL: the connection is plain. */
const struct ssl_st *ws_conn_session(const struct ws_conn *conn);

/* Whether the request of an accepted connection had the listener's token, as a Bearer token or as X-API-Key. */
bool ws_conn_has_token(const struct ws_conn *conn);

/* true: we dialed it. */
bool ws_conn_is_dialed(const struct ws_conn *conn);

/* "192.0.2.1:40312" or "[2001:db8::1]:40312". Lives as long as the connection. */
const char *ws_conn_peer(const struct ws_conn *conn);

#endif
