/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link.h - the transport of the links between bridges: whole frames over TLS 1.3 on one uv loop.
 *
 * It dials and accepts, shakes hands, learns from the certificate who the peer is, cuts the stream
 * into frames (link_piece.h), sends many frames in one TLS record, and bounds everything a peer can
 * make us keep. What frames mean is the bridge's business, but for one type:
 *
 *   Type 0 is the transport's own. In TLS 1.3 a dialer has finished its handshake before the
 *   acceptor has judged the dialer's certificate. So after its own handshake, once it accepts the
 *   peer's identity, each side sends one frame of type 0, flags 0, without payload: READY. A side
 *   that does not accept sends type 0, flags 1 with a text that says why (REFUSED, at most
 *   LINK_REFUSAL_MAX bytes of UTF-8) and closes. A link is open when READY has been sent and
 *   received; the dialer's goes out with the end of its handshake, so this costs no round trip.
 *   Nothing else may come before READY, and nothing of type 0 after it.
 *
 * Through an HTTPS front end, the same TLS runs inside a WebSocket (link_tunnel.h).
 *
 * States of a connection:
 *   dialed:   resolving -> connecting -> handshaking -> admitting -> open -> closing -> gone
 *   accepted:                            handshaking -> admitting -> open -> closing -> gone
 * Any state goes to closing (bytes and the alert still leave, within close_timeout_ns) or, when the
 * peer does not take them, to gone at once. One of three callbacks ends each connection, exactly
 * once: on_refused (dialed, never open), on_rejected (accepted, never open), on_closed (was open). None is called for an
 * accepted connection that its peer closes without having sent a byte: so do load balancers and monitors look
 * whether the port is open, every few seconds. It is only counted.
 *
 * Callbacks come from the loop only, never from inside a function of this header. In a callback
 * every function may be called, save link_host_free() (allowed in on_stopped).
 *
 * The door. A handshake costs a signature and some certificates, so a listener lets in so many a second, and a
 * few at once after a pause; likewise so many that are under way. Whoever comes beyond that is reset at once, which costs
 * nothing to speak of. It gets no word of when to come back: before the handshake there is no way to say
 * it, a plain answer to a TLS ClientHello would be an alert without a number, and whoever cannot prove who it is need not
 * be advised. A dialer of ours takes it for a failed dial and comes again after a random pause that grows
 * (bridge/protocol/link_retry.h). Who has proved its identity and is refused for it, is told (link_refusal.h), as is whom
 * the engine refuses later (ERROR): `retry_after`, so that it does not cost us a handshake every few seconds.
 * Each source address has a share of the limits (link_gate.h); names are known only after the handshake.
 *
 * The process must ignore SIGPIPE: uv writes to sockets that the peer may have closed.
 */
#ifndef HOST_LINK_LINK_H
#define HOST_LINK_LINK_H

#include <stdint.h>

#include "base/instant.h"
#include "base/mem.h"
#include "base/reason.h"
#include "base/span.h"
#include "base/token_bucket.h"
#include "core/io.h"
#include "core/session_id.h"
#include "host/link/link_piece.h"
#include "host/link/link_proxy.h"
#include "host/link/link_refusal.h"
#include "host/tls/tls.h"

#define LINK_FRAME_TYPE_TRANSPORT 0

#define LINK_FRAME_SIZE_MAX_DEFAULT       ((size_t)16 * 1024 * 1024)
#define LINK_SEND_QUEUE_MAX_DEFAULT       ((size_t)64 * 1024 * 1024)
#define LINK_CONNECT_TIMEOUT_NS_DEFAULT   (5 * SEC_NS)
#define LINK_HANDSHAKE_TIMEOUT_NS_DEFAULT (5 * SEC_NS)
#define LINK_CLOSE_TIMEOUT_NS_DEFAULT     (2 * SEC_NS)
#define LINK_HANDSHAKES_MAX_DEFAULT       ((size_t)128)
#define LINK_HANDSHAKE_RATE_DEFAULT       100 /* a second */
#define LINK_HANDSHAKE_BURST_DEFAULT      200

#define LINK_LINKS_MAX 1024u
#define LINK_NAME_SIZE 65u  /* with its NUL */
#define LINK_PATH_SIZE 201u /* likewise */

/* A peer whose chain has expired has so long to connect with another. */
#define LINK_EXPIRED_GRACE_NS (4 * SEC_NS)

/* What whom we refuse for its certificate is asked to wait. */
#define LINK_REFUSAL_PAUSE_NS (30 * SEC_NS)

/*
 * So long a connection's frames may keep us busy at a time. What is left over waits for the end of the turn, where
 * all such connections take turns. One frame is always delivered whole.
 */
#define LINK_TURN_NS (500 * US_NS)

struct uv_loop_s;
struct link_host;
struct link_listener;
struct link_conn;

/* Who is at the other end. Borrowed from the connection. */
struct link_peer {
    struct span federation;
    struct span bridge;
    const char *address; /* "192.0.2.7:41234", "[2001:db8::7]:9443" */
    struct wall certificate_expiry;
    struct link_certificate certificate;
    bool dialed; /* by us */
};

/* Why a connection did not open. Borrowed from the connection. */
struct link_failure {
    enum conn_cause cause;
    const char *reason;
    /* If a dial chose among several addresses: the one that it has connected to, else the first that `reason` names. Otherwise NULL. */
    const char *address;
    const char *refusing_link;  /* tls_session_refusing_link() */
    const char *claimed_link;   /* tls_session_claimed_link() */
    struct span claimed_bridge; /* tls_session_claimed_bridge() */
    bool is_by_peer;            /* the peer has refused us */
    bool is_alert;              /* it has done so with a TLS alert */
    bool stalled;               /* TCP connected, but the handshake hung */
    bool has_yielded; /* it has left an address to a session that has no open connection yet */
    uint64_t retry_after_ns; /* the least pause that the peer asks for; 0: none */
};

struct link_callbacks {
    void *owner;

    /* Both sides accept each other. A dialed connection has its target's user; an accepted one NULL. */
    void (*on_opened)(void *owner, struct link_conn *conn, const struct link_peer *peer);

    /*
     * A dial has failed. The handle that link_dial() gave dies with this call. An empty reason: its
     * link is connected to each bridge that it could reach.
     */
    void (*on_refused)(void *owner, void *user, const struct link_failure *failure);

    /* Somebody came and was not let in, or turned away at the door: for the log. */
    void (*on_rejected)(void *owner, const char *address, const struct link_failure *failure);

    /* One whole frame, header included, type not 0. It dies when the call returns. May be NULL. */
    void (*on_frame)(void *owner, struct link_conn *conn, struct span frame);

    /* true: more than congested_above bytes wait to be sent. false: fewer than congested_below again. May be NULL. */
    void (*on_congested)(void *owner, struct link_conn *conn, bool congested);

    /* Bytes have arrived; at most every 100 ms. May be NULL. */
    void (*on_progress)(void *owner, struct link_conn *conn, const struct link_progress *progress);

    /* The connection has ended. The handle dies with this call. May be NULL. */
    void (*on_closed)(void *owner, struct link_conn *conn, const char *reason);

    /* After link_host_stop(): nothing is left on the loop, link_host_free() may be called. May be NULL. */
    void (*on_stopped)(void *owner);
};

/* An HTTP proxy to dial through. */
struct link_proxy {
    const char *host; /* NULL: none */
    uint16_t port;
    struct span credentials; /* "user:password"; empty: none */
};

struct link_address {
    const char *host;
    uint16_t port;
    const char *path; /* of a wss:// address; NULL: plain TCP */
};

/* The settings of one link, but for its trust (host/tls/tls.h). */
struct link_options {
    const char *name;
    const char *server_name; /* for SNI; NULL: the host that is dialed */
    struct link_proxy proxy;
    size_t frame_size_max;          /* of what the peer sends */
    const char *congestion_control; /* "": the system's */
    uint32_t mss;                   /* for accepted connections, see link_listen.c; 0: no limit */
    bool expects_dials;             /* otherwise an accepted connection is worth a warning */
    bool takes_many;                /* it takes several bridges, and each dial may try all of: */
    const struct link_address *addresses;
    size_t address_count;
};

/* Zero means the default, in every field. */
struct link_config {
    size_t frame_size_max;  /* payload bytes of one frame, both ways; <= UINT32_MAX */
    size_t send_queue_max;  /* bytes that may wait for a slow peer; >= frame_size_max + header.
                             * They may take up to twice as much memory, and ciphertext 1.2 MB. */
    size_t congested_above; /* a quarter of send_queue_max */
    size_t congested_below; /* half of congested_above */
    size_t handshakes_max; /* accepted connections that are not open yet; one more is turned away */
    struct rate handshake_rate; /* of each listener: accepted connections; more are turned away */
    uint64_t handshake_burst;
    uint64_t connect_timeout_ns;   /* for the lookup of the name, and again for each address */
    uint64_t handshake_timeout_ns; /* from the TCP connection to READY */
    uint64_t close_timeout_ns;     /* to send what is queued, the close and to see the peer's end */
    /* Bit n: frames of type n are heard while nobody else wants anything, and a few of them in any case
     * (yield_may_begin). What is behind one waits with it. */
    uint32_t patient_frames;
    uint64_t key_records_max; /* after so many a session renews its keys (host/tls/tls_stream.h) */
    const struct link_network *proxies; /* who dials from here sends a PROXY header; borrowed */
    size_t proxy_count;
    const struct link_network
        *front_ends; /* whose X-Forwarded-For counts; borrowed as `links` is */
    size_t front_end_count;
    const struct link_options *links; /* borrowed, until others are set */
    size_t link_count;
    /* Whether a session may keep its dial to this bridge: no other session has that bridge. NULL: it may. */
    bool (*may_hold)(void *owner, const char *session, const char *bridge);
    /* The least number of the partner's bridges; 0: this session seeks none. NULL: always 1. */
    uint32_t (*count_sought)(void *owner, const char *session);
    /* Whether a front end's health check passes. NULL: it does. */
    bool (*can_serve)(void *owner);
    /* A session was dialed with settings that have changed since. May be NULL. */
    void (*try_settings)(void *owner, const char *session);
    /* The proxy, server name, certificate or trust of a link has changed, so a failed dial may work now. May be NULL. */
    void (*retry_link)(void *owner, const char *link);
    void *engine; /* the owner of these five */
};

/* Whom to dial. The texts are copied. */
struct link_target {
    struct span link; /* the configured link that dials; empty: none */
    const char *host; /* a name or an IP address */
    uint16_t port;
    const char *path;              /* as in link_address */
    const char *federation;        /* what the peer's certificate must name; NULL: any */
    uint64_t connect_timeout_ns;   /* 0: the configuration's */
    uint64_t handshake_timeout_ns; /* 0: the configuration's */
    uint32_t mss;                  /* the largest TCP segment, in both directions; 0: no limit */
    void *user;
};

/* How accepted connections went. */
enum link_handshake {
    LINK_HANDSHAKE_OPENED = 0,
    LINK_HANDSHAKE_FAILED,  /* begun, never open: a stranger, a wrong certificate, a timeout */
    LINK_HANDSHAKE_LIMITED, /* turned away at the door: the rate */
    LINK_HANDSHAKE_BUSY,   /* the same: too many under way, no memory or too few file descriptors */
    LINK_HANDSHAKE_SILENT, /* the peer closed without a byte, or a partner gave up its dial */
    LINK_HANDSHAKE_NO_LINK, /* a bridge of a federation without a link here: a future or former partner */
};
#define LINK_HANDSHAKE_COUNT 6u
const char *link_handshake_name(enum link_handshake result);

/* Counts since the connection was made. */
struct link_stats {
    uint64_t frames_in; /* without the transport's own */
    uint64_t bytes_in;  /* of TLS, as the network sees them */
    uint64_t bytes_out;
    uint64_t key_renewals; /* by this side */
    size_t queued;         /* bytes that wait now */
};

/*
 * Memory of connections is taken from `mem`. The context is shared (ref'd). The loop has a reason to
 * run until link_host_stop() has done its work. NULL: no memory.
 */
MUST_CHECK struct link_host *link_host_create(struct uv_loop_s *loop, struct mem *mem,
    struct tls_context *tls, const struct link_config *config,
    const struct link_callbacks *callbacks);

/*
 * Connections made from now on use `tls`. Those there are stay as they are, but for peers that it does not trust: their
 * connections are closed.
 */
void link_host_set_tls(struct link_host *host, struct tls_context *tls);

/* For the handshakes that begin from now on. */
void link_host_set_handshake_timeout(struct link_host *host, uint64_t timeout_ns);

/* Take `links` and `front_ends` from this configuration. The present `links` must still be valid. */
void link_host_set_options(struct link_host *host, const struct link_config *config);
/* NULL: there is no such link. */
const struct link_options *link_host_options(const struct link_host *host, struct span name);

/* Whether a link with max_bridges is connected only at addresses that it would not dial again, while all that it dials fail. */
bool link_host_is_stranded(const struct link_host *host, struct span link);

/*
 * Call every second. Tells once of each connection whose peer's chain has expired, and closes it LINK_EXPIRED_GRACE_NS later. Also
 * tells once of one whose handshake began before our certificate was renewed, and of one that has to move to or from a front end.
 * Calls link_config.try_settings.
 */
void link_host_end_expired(struct link_host *host, struct now now,
    void (*on_expired)(void *owner, const char *link), void *owner);

/* The chains in use, own ones and those of peers: one item for each link, side and kind, and others with `is_further`. */
void link_host_list_expiries(const struct link_host *host, tls_visit_expiry visit, void *owner);

/* Each connected bridge of all links, with the authority that vouches for it. */
void link_host_list_anchors(const struct link_host *host, tls_visit_anchor visit, void *owner);

/* Each connected bridge whose connection was made with a certificate of ours that has been replaced since. */
void link_host_list_outdated(const struct link_host *host, tls_visit_peer visit, void *owner);

/* Close listeners and connections (each with its callback, reason "shutting down"), then on_stopped. */
void link_host_stop(struct link_host *host);

/* While the host is paused, new dials wait without a timeout, and incoming connections stay in the listen queue. */
void link_host_pause(struct link_host *host);
void link_host_resume(struct link_host *host);

/* LINK_HANDSHAKE_COUNT counts since the host was created, of all listeners. */
const uint64_t *link_host_handshakes(const struct link_host *host);

/* After on_stopped only. NULL is allowed. */
void link_host_free(struct link_host *host);

/*
 * Listen on an IPv4 or IPv6 address (not a name). Port 0: the system picks one. "::" takes IPv4 too
 * where the system allows it. NULL: *reason says why, e.g. that the port is taken.
 */
MUST_CHECK struct link_listener *link_listen(
    struct link_host *host, const char *address, uint16_t port, struct reason *reason);
uint16_t link_listener_port(const struct link_listener *listener);

/* Accept no more; the connections stay. The handle dies. */
void link_listener_close(struct link_listener *listener);

/*
 * Dial: all addresses of the name, IPv6 and IPv4 in turns, until one takes the TCP connection (link_dial.c); it
 * is looked up anew each time. on_opened or on_refused follows. The handle may be given to link_close() before that. NULL: no memory, no
 * callback follows.
 */
MUST_CHECK struct link_conn *link_dial(struct link_host *host, const struct link_target *target);

/*
 * Queue whole frames, headers included, cut into parts as the caller likes. They are copied and
 * leave before the loop waits again. An open connection only (CHECK), but closing is fine.
 *
 * false: nothing was queued, because the connection is closing or, with this call, the queue went
 * over send_queue_max ("slow reader") or out of memory: on_closed follows.
 */
bool link_send(struct link_conn *conn, const struct span *parts, size_t part_count);

/* on_congested(false) comes once the system has taken all that was sent so far, also if there was no congestion. */
void link_tell_drained(struct link_conn *conn);

/*
 * Send what is queued, then close. From here on no on_frame and no on_congested; the end callback
 * follows with `reason` (copied), also if the peer closes meanwhile. A second call has no effect.
 */
void link_close(struct link_conn *conn, const char *reason);

/* In on_closed: the cause of its reason. */
enum conn_cause link_conn_end_cause(const struct link_conn *conn);

/* Refuse larger frames of this peer than the configuration does; larger ones than that cannot be allowed. */
void link_conn_limit_frames(struct link_conn *conn, size_t frame_size_max);

/*
 * Read nothing and deliver nothing for a while, also of what has arrived already: the peer's sends back up. After that
 * it goes on by itself. Sending is as ever. An open connection; another pause takes the place of this one, and closing
 * ends it. Not for longer than the peer's patience (pings are not heard either).
 */
void link_pause(struct link_conn *conn, uint64_t duration_ns);

void *link_conn_user(const struct link_conn *conn);
void link_conn_set_user(struct link_conn *conn, void *user);
/* An open connection only. */
struct link_peer link_conn_peer(const struct link_conn *conn);
/* The link whose authorities have verified the peer; "": none. Valid until link_host_set_tls(). */
const char *link_conn_link(const struct link_conn *conn);
const struct tls_expiries *link_conn_expiries(const struct link_conn *conn);
struct link_stats link_conn_stats(const struct link_conn *conn);

#endif
