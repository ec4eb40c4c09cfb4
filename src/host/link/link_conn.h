/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_conn.h - one connection of the link transport, from the inside: for link*.c only.
 *
 * A connection does its work in three places. When bytes arrive, link_read.c decrypts and delivers, but
 * no more at a time than LINK_READ_SIZE and LINK_TURN_NS allow, and no frame that can wait. What is left over is gone
 * on with before the loop polls, when what the others had to send is on its way: a little of the host's `waiting`
 * list in any case, and of its `patient` list while nobody wants anything, so whoever floods us waits longest.
 * Everything that leaves, and every callback that is not about arrived bytes, waits for link_conn_turn(), which the
 * host calls for each connection on its `dirty` list before and after the loop polls. So what many sends
 * queue in one turn goes out as few records and one write, and no callback comes from inside a call of
 * the user's.
 *
 * Lifetime: `pins` counts what the loop still holds of it (timer, sockets). It is freed when it is GONE, reported and
 * unpinned.
 */
#ifndef HOST_LINK_LINK_CONN_H
#define HOST_LINK_LINK_CONN_H

#include <uv.h>

#include "base/buf.h"
#include "base/list.h"
#include "host/link/link.h"
#include "host/link/link_gate.h"
#include "host/link/link_tcp.h"
#include "host/link/link_tunnel.h"
#include "host/link/yield.h"
#include "host/system/address.h"
#include "host/system/names.h"
#include "host/tls/tls_stream.h"

#define LINK_HOST_NAME_SIZE ((size_t)256)
/* Of a name: those behind are not tried. */
#define LINK_DIAL_ADDRESSES_MAX 16
/* What one turn reads of one connection at most; the buffer is shared by all of them. */
#define LINK_READ_SIZE ((size_t)64 * 1024)
/* What is encrypted for one connection before others get their turn. */
#define LINK_WRITE_SIZE ((size_t)256 * 1024)
/* Ciphertext of two LINK_WRITE_SIZE, and what TLS itself says while a write is under way. */
#define LINK_WIRE_SIZE_MAX (2 * LINK_WRITE_SIZE + (size_t)64 * 1024)
/* A buffer that grew beyond this gives its memory back when it is empty. */
#define LINK_ROOM_KEPT_MAX ((size_t)512 * 1024)

/* Flags of the transport's own frame, see link.h. */
#define LINK_FLAGS_READY   0
#define LINK_FLAGS_REFUSED 1

enum link_conn_state {
    LINK_CONN_RESOLVING = 0,
    LINK_CONN_CONNECTING,
    LINK_CONN_HANDSHAKING, /* TLS */
    LINK_CONN_ADMITTING,   /* READY is sent, the peer's has not come */
    LINK_CONN_OPEN,
    LINK_CONN_CLOSING, /* what is queued leaves; what comes is thrown away, up to the peer's end */
    LINK_CONN_GONE,    /* handles are closed or closing */
};

struct link_host {
    uv_loop_t *loop;
    struct mem *mem;
    struct tls_context *tls;
    struct link_config config; /* without zeros */
    struct link_callbacks callbacks;
    uv_prepare_t before_poll;
    uv_check_t after_poll;
    uv_idle_t keep_going; /* active while something is left for the next turn: no waiting in poll */
    struct names names;
    size_t open_handles; /* of the four above */
    uint64_t turn;       /* counts how often the loop has polled */
    const struct link_conn
        *light_reader;           /* the last that read only a call or a few; only compared */
    uint64_t contended_until_ms; /* until then, the others get short turns */
    struct list listeners;
    struct list conns;
    struct list dirty;
    uint64_t touch_count;   /* of connections that have entered that list */
    struct list waiting;    /* connections of which something that has arrived is left over */
    struct list patient;    /* and it is a frame that can wait: link_config.patient_frames */
    uint64_t patience_ns;   /* of yield_may_begin() */
    size_t handshake_count; /* accepted connections that are not open yet */
    uint64_t handshakes[LINK_HANDSHAKE_COUNT];
    struct buf places; /* the bridges that each address has led to (link_claim.c) */
    bool is_paused;    /* link_host_pause() */
    bool stopping;
    bool stopped;
    uint8_t read_buffer[LINK_READ_SIZE];
};

struct link_listener {
    struct link_host *host;
    struct list link; /* in host->listeners */
    uv_tcp_t tcp;
    uint16_t port;
    size_t pins; /* what the loop holds: tcp, unwanted */
    struct link_gate gate;
    uv_tcp_t unwanted; /* the connection that is turned away */
    bool turning_away; /* `unwanted` is in use */
    bool is_deferred;  /* uv has announced a connection while the host was paused */
    bool one_waits;    /* uv has announced another meanwhile */
};

/* Apply link_options.mss to the connections that it accepts from now on. */
void link_listener_set_mss(struct link_listener *listener);
/* Accept the connections that have waited for link_host_resume(). */
void link_listener_resume(struct link_listener *listener);

/* A dial has one for each address that it tries, until one of them is connected. */
struct link_socket {
    struct link_conn *conn;
    struct list racing; /* in conn->racing while it connects */
    struct instant give_up_at;
    char address[ADDRESS_TEXT_SIZE];
    uv_tcp_t tcp;
    uv_connect_t connect;
    uv_write_t write;
    uv_shutdown_t shutdown;
};

enum link_setup_state {
    LINK_SETUP_DONE = 0,
    LINK_SETUP_HEADER,   /* accepted from a proxy: its PROXY header comes first */
    LINK_SETUP_RESPONSE, /* dialed to a proxy: its response to CONNECT comes first */
    LINK_SETUP_DIAL,     /* the TLS session needs its link and server name */
    LINK_SETUP_OPENING, /* accepted: the first bytes tell a front end from a bridge; they wait in `later` */
    LINK_SETUP_TUNNEL, /* the WebSocket is not open yet */
};

/* A member of each connection; zero at first. */
struct link_setup {
    enum link_setup_state state;
    struct link_gate *gate;         /* accepted: its listener's, until it has passed */
    struct link_ip ip;              /* accepted: the dialer, as far as it is known */
    uint64_t source;                /* accepted: link_gate_source() */
    char link[LINK_NAME_SIZE];      /* as configured; "": none, or not known yet */
    char member[LINK_NAME_SIZE];    /* dialed: the engine's name for it (link_claim.c) */
    char server_name[256];          /* dialed; "": none */
    char host[LINK_HOST_NAME_SIZE]; /* dialed: the link_address */
    uint16_t port;
    char path[LINK_PATH_SIZE]; /* "": plain TCP */
    bool is_displaced;         /* the link has another address or route, and the session moves */
    uint64_t route;            /* link_setup_hash_route() at the dial */
    bool needs_trial;          /* link_config.try_settings is due */
    bool takes_many;           /* dialed for a link with max_bridges */
    size_t address_first;      /* of the link's addresses */
    size_t address_asked;      /* the one that the engine has named */
    size_t addresses_tried;
    struct reason unreached; /* the address with whose failure the dial's reason begins; "": none */
    uint64_t place;          /* a hash of the address that is dialed */
    uint64_t aliases[4];     /* other addresses that have led to the same bridge */
    size_t alias_count;
    bool has_two_addresses; /* two dialed addresses of one family have led to this bridge */
    bool has_skipped;       /* this dial has left an address to another session */
    bool has_yielded;       /* it has left one to a session that has no open connection yet */
    bool
        is_stranded; /* open, but the link's last dial found neither its address nor a working one */
    struct instant
        expired_until; /* the peer's chain has expired: it is closed then; .ns == 0: it has not */
};

struct link_conn {
    struct link_host *host;
    struct list link;    /* in host->conns, always */
    struct list dirty;   /* in host->dirty when there is work for link_conn_turn() */
    struct list waiting; /* in host->waiting or host->patient when something is left over */
    enum link_conn_state state;
    bool dialed;
    bool is_deferred; /* a dial that begins with link_host_resume() */
    bool counted;     /* in host->handshake_count */
    bool was_open;    /* on_opened was called */
    bool congested;   /* as told by on_congested */
    bool writing;     /* uv_write() has not ended yet */
    bool goodbye;     /* close_notify is in `wire` or sent */
    bool finished;    /* the end of the stream is sent */
    bool reported;    /* on_refused, on_rejected or on_closed was called, or it ended silently */
    bool was_closed_by_peer;     /* before this end had refused it */
    enum link_handshake outcome; /* accepted: how it is counted if it ends before it is open */
    bool paused;  /* link_pause(): nothing is read and nothing delivered until the timer says so */
    bool waits;   /* something that has arrived is left over, or may be */
    bool patient; /* it begins with a frame that can wait */
    bool at_leisure;     /* such frames are heard, too */
    uint64_t turn;       /* the host's, in which something was read last */
    struct yield *yield; /* of the step that is under way */
    size_t pins;
    void *user;
    size_t frame_size_max; /* of what comes; <= host->config.frame_size_max */
    struct reason reason;  /* why it ends */
    enum conn_cause cause;
    bool was_refused;        /* the peer has sent REFUSED */
    uint64_t retry_after_ns; /* the peer that refuses a dial asks for this pause */

    struct link_socket *socket; /* the one in use */
    uv_timer_t timer;
    char address[ADDRESS_TEXT_SIZE]; /* of the peer */

    /* A dial's own. */
    char host_name[LINK_HOST_NAME_SIZE];
    uint16_t port;
    uint32_t mss;
    bool stalled;                             /* for on_refused */
    char expected[TLS_IDENTITY_NAME_MAX + 1]; /* federation; empty: any */
    uint64_t connect_timeout_ns;
    uint64_t handshake_timeout_ns;
    struct names_lookup lookup;
    union address places[LINK_DIAL_ADDRESSES_MAX]; /* in the order in which they are tried */
    size_t place_count;
    size_t place_next;
    struct instant next_at; /* when the next attempt begins, if there are more addresses */
    struct list racing;     /* sockets that connect */

    struct link_setup setup;
    struct link_tunnel *tunnel; /* NULL: the TLS runs directly on the socket */
    struct tls_context *tls;
    struct tls_stream stream; /* its input is set during a turn only */
    struct tls_identity identity;
    struct wall peer_expiry;
    bool is_outdated; /* our certificate was renewed after the handshake began */
    bool needs_move;  /* that happened during the handshake, or it is displaced; not yet reported */
    struct buf later; /* ciphertext that TLS has not taken yet, between two turns */
    struct buf in;    /* plaintext: less than one frame and one record between two turns */
    struct buf out;   /* plaintext to send */
    size_t out_used;  /* bytes of `out` that are encrypted */
    bool tells_drained;   /* link_tell_drained(), after: */
    size_t until_drained; /* bytes of `out` that are not encrypted yet */
    struct buf wire;      /* ciphertext to send; TLS writes here at any time */
    struct buf flying;    /* ciphertext that uv_write() is reading */
    size_t flying_used;   /* bytes of `flying` that were sent before uv_write() got it */
    struct link_stats stats;
    uint64_t read_at_ms;  /* by the loop's clock */
    uint64_t recent_size; /* bytes read since the connection was last idle */
    size_t read_size;     /* smoothed */
    struct link_tcp tcp;
};

/* The peer is verified, and its frames are read. */
static inline bool
link_conn_is_identified(const struct link_conn *conn)
{
    return conn->state == LINK_CONN_ADMITTING || conn->state == LINK_CONN_OPEN;
}

/* A connection without socket, in LINK_CONN_RESOLVING. NULL: no memory. */
MUST_CHECK struct link_conn *link_conn_create(struct link_host *host, bool dialed);

/* A new socket of the connection, which is not yet the one in use. NULL: no memory. */
MUST_CHECK struct link_socket *link_socket_open(struct link_conn *conn);
void link_socket_close(struct link_socket *socket);

/* The socket is connected: begin to shake hands. */
void link_conn_start(struct link_conn *conn);

/* Something to do at the next turn. */
void link_conn_touch(struct link_conn *conn);
void link_conn_turn(struct link_conn *conn);

void link_conn_arm(struct link_conn *conn, uint64_t delay_ns);

/*
 * Four ways to an end. The first reason stays; what ends already goes on ending.
 * close: what is queued leaves first, then the goodbye. fail: the peer is at fault, only what TLS has to
 * say (an alert, the goodbye, our own verdict) leaves.
 * drop: nothing leaves, also when it was ending. go: drop for the reason there is.
 */
void link_conn_close(struct link_conn *conn, enum conn_cause cause, const char *reason);
void link_conn_fail(struct link_conn *conn, enum conn_cause cause, const char *reason);
void link_conn_drop(struct link_conn *conn, enum conn_cause cause, const char *reason);
void link_conn_go(struct link_conn *conn);

/* The cause of an error of libuv. */
enum conn_cause conn_cause_of_status(int status);

/* It is open, or gone: it no longer counts as a handshake. */
void link_conn_leave_handshake(struct link_conn *conn);

/* Bytes that wait to be sent. */
size_t link_conn_queued(const struct link_conn *conn);

static inline void
link_conn_slim(struct buf *buf)
{
    if (buf->size == 0 && buf->room > LINK_ROOM_KEPT_MAX) {
        buf_destroy(buf);
    }
}

/* link_write.c: send what can be sent now; and the transport's own frame, encrypted at once, so that
 * failing right afterwards does not lose it. */
void link_write_turn(struct link_conn *conn);
void link_write_own(struct link_conn *conn, uint8_t flags, struct span payload);

/* link_read.c: begin to read, also after a pause (0, or what uv says); take the first step of the
 * handshake; go on with what was left over; the pause is over. */
MUST_CHECK int link_read_start(struct link_conn *conn);
void link_read_step(struct link_conn *conn, struct yield *yield);
void link_read_rest(struct link_conn *conn, bool at_leisure, struct yield *yield);
void link_read_resume(struct link_conn *conn);

/* link_dial.c: start; what the timer means to a dial that has no connection yet; close what races. */
void link_dial_begin(struct link_conn *conn);
void link_dial_late(struct link_conn *conn);
void link_dial_stop(struct link_conn *conn);
/* The order in which a resolver's addresses are tried, families in turns. How many they are. */
size_t link_dial_order(
    const struct addrinfo *found, const struct addrinfo *order[LINK_DIAL_ADDRESSES_MAX]);

/* link.c: a connection or listener was freed; the host may be at its end. */
void link_host_settle(struct link_host *host);

/* ---- link_setup.c ---- */

bool link_address_equal(const struct link_address *a, const struct link_address *b);

/* A hash of the settings by which a dial reaches an address: the proxy and the server name. */
uint64_t link_setup_hash_route(const struct link_options *link);

/* Set whom a new connection dials: the target, or its link's proxy. NULL, or why it cannot. */
MUST_CHECK const char *link_setup_aim(struct link_conn *conn, const struct link_target *target);

/* With max_bridges, go on to the link's next address. false: there is none. */
MUST_CHECK bool link_setup_aim_next(struct link_conn *conn);
/* The address that a dial is aimed at: HOST:PORT, or wss://HOST:PORT/PATH. */
struct reason link_setup_show_address(const struct link_setup *setup);

/* An accepted connection, which is counted already, comes from setup.ip. false: it was reset. */
MUST_CHECK bool link_setup_accept(struct link_conn *conn);

/* Apply the handshake limits to setup.ip, unless the connection has passed them. false: it was reset. */
MUST_CHECK bool link_setup_admit(struct link_conn *conn);

/* Call before each step of the handshake, which waits for LINK_SETUP_DONE. May consume conn->stream.input. */
void link_setup_step(struct link_conn *conn);

/* ---- link_front.c ---- */

/* Give a dial its tunnel; likewise an accepted connection, if its first bytes are those of a front end. */
void link_front_dial(struct link_conn *conn);
void link_front_accept(struct link_conn *conn);

/* Before a step of reading: replace conn->stream.input with what the tunnel carries. After it: keep the rest, and act on an end. */
void link_front_unwrap(struct link_conn *conn);
void link_front_settle(struct link_conn *conn);

/* Whether the link of an identified peer accepts the way by which it came. false: *reason says why not. */
MUST_CHECK bool link_front_is_allowed(const struct link_conn *conn, struct reason *reason);

/* The links have new options. Ask for another dial if the connection's address or route is gone. */
void link_front_follow_addresses(struct link_conn *conn);

/* ---- link_claim.c ---- */

void link_claim_init(struct link_host *host);

/*
 * The index of the address at which a dial begins. A session that names the address of its last connection again gets the one that
 * this connection really had, since the engine does not know which addresses that dial has skipped.
 */
size_t link_claim_choose_first(const struct link_conn *conn);

/* Whether a dial may try this address. If so, it is the dial's from now on. Always true without max_bridges. */
bool link_claim_claim(struct link_conn *conn, const char *address);

/* After the peer is identified, before READY. false: the connection is not needed, and has ended. */
bool link_claim_admit(struct link_conn *conn);

/* The dial has tried or skipped all addresses of its link. */
void link_claim_note_exhausted(const struct link_conn *conn);

#endif
