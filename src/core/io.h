/* SPDX-License-Identifier: Apache-2.0 */
/*
 * io.h - how engines meet the world: one event in, a list of actions out.
 *
 * The node's and the bridge's engine are pure. A host (src/host on libuv, or the simulator) gives them one event at a
 * time with the time it happened, performs the actions in order, and calls again by the engine's deadline with
 * EVENT_TICK. Everything an action points to lives until the next step of the same engine: the host copies what it sends,
 * once, into its own frame buffer.
 *
 * Connections are named by the host (struct conn_id), also dialed ones: ACTION_DIAL carries the engine's ticket and is
 * answered by exactly one EVENT_OPENED or EVENT_REFUSED with that ticket. For each connection that was ACCEPTED or OPENED
 * exactly one EVENT_CLOSED comes, also after ACTION_CLOSE; no MESSAGE follows it.
 *
 * If EVENT_STOP says `can_hand_over`, ACTION_HAND_OVER may take the place of ACTION_CLOSE for an accepted connection of the
 * cluster. The engine of the next process gets it as EVENT_ACCEPTED with the note in `bytes`, and no MESSAGE before ACTION_RESUME.
 */
#ifndef CORE_IO_H
#define CORE_IO_H

#include <stdint.h>

#include "base/arena.h"
#include "base/instant.h"
#include "base/span.h"
#include "core/conn_cause.h"
#include "core/execution.h"

/* The low 32 bits are a small slot number that is used again, the high 32 a generation; 0 is no connection. */
struct conn_id {
    uint64_t v;
};

static inline uint32_t
conn_slot(struct conn_id conn)
{
    return (uint32_t)conn.v;
}

static inline bool
conn_equal(struct conn_id a, struct conn_id b)
{
    return a.v == b.v;
}

#define CONN_NONE ((struct conn_id){ .v = 0 })

/* The codes with which engines close a WebSocket (RFC 6455 section 7.4). */
#define CLOSE_NORMAL      1000
#define CLOSE_GOING_AWAY  1001
#define CLOSE_BAD_MESSAGE 1007
#define CLOSE_POLICY      1008
#define CLOSE_AGAIN       1013

/* The reason of EVENT_CLOSED after a close frame of the far side that has none. */
#define CLOSE_WITHOUT_REASON "closed by the other end"

/* What speaks on a connection. */
enum port_kind {
    PORT_CLUSTER = 0, /* MPREG: WebSocket messages, each a JSON document */
    PORT_LINK,        /* bridge to bridge: frames of docs/internals/link-protocol.md */
};

enum event_kind {
    EVENT_START = 0, /* first of all */
    EVENT_TICK,      /* the engine's deadline has come */
    EVENT_ACCEPTED,  /* conn, port, address; on PORT_LINK also identity */
    EVENT_OPENED,    /* conn, port, ticket, address; on PORT_LINK also identity */
    EVENT_REFUSED, /* port, ticket, reason, retry_after_ns: the dial failed; no reason: it was not needed */
    EVENT_MESSAGE,   /* conn, port, bytes: one whole message; or, on PORT_LINK, progress */
    EVENT_CLOSED,    /* conn, port, reason */
    EVENT_CONGESTED, /* conn, port: much is queued; the engine should hold back what can wait */
    EVENT_DRAINED,   /* conn, port: little is queued again */
    EVENT_RESULT, /* ticket of ACTION_EXECUTE, success; bytes: result JSON, or error_type and reason */
    EVENT_WORKER_SAID, /* worker, bytes: a JSON object that answers no call (docs/node/exec-workers.md) */
    EVENT_WORKER_ENDED, /* worker, retry_after_ns: its program ended; it is started again. success: it was recycled */
    EVENT_STOP, /* say goodbye, finish calls, then ACTION_FINISHED */
};

/* What tells one certificate from another, as hexadecimal texts. */
struct link_certificate {
    char serial[64];
    char fingerprint[65]; /* SHA-256 */
};

/* Who the far end of a link proved to be, by its certificate. */
struct link_identity {
    struct span federation;
    struct span bridge;
    struct wall certificate_end;
    const struct link_certificate *certificate; /* NULL: unknown */
};

/* Bytes have arrived on a link, perhaps only part of a frame. The counters are the socket's; 0 where unknown. */
struct link_progress {
    char congestion_control[16]; /* NUL-terminated */
    uint64_t segments_sent;
    uint64_t retransmissions;
    uint32_t round_trip_us; /* the shortest */
    uint64_t queue_us;      /* TCP's smoothed round trip, less its minimum */
    uint64_t busy_us;       /* time with unacknowledged data, which includes: */
    uint64_t send_buffer_limited_us;
    uint64_t receive_window_limited_us;
    uint32_t unacknowledged; /* segments */
    bool replaces_bbr;       /* see link_tcp_starves_bbr() */
};

struct event {
    enum event_kind kind;
    enum port_kind port;
    struct conn_id conn;
    uint64_t ticket;
    struct span bytes;
    const struct link_progress *progress; /* EVENT_MESSAGE without bytes */
    struct span reason;                   /* for people: why it closed or was refused */
    struct span
        error_type;      /* EVENT_RESULT without success: the kind of failure, such as ValueError */
    uint32_t worker;     /* EVENT_WORKER_…: index of the worker in the configuration */
    struct span address; /* the far end's network address, for logs */
    struct link_identity
        identity;   /* EVENT_REFUSED: at most the name that the far bridge has claimed, unproven */
    bool discarded; /* EVENT_MESSAGE without bytes: the message was above action.receive_max */
    bool
        lacks_token; /* EVENT_ACCEPTED on PORT_CLUSTER: the cluster has a token, and this connection has not shown it */
    bool for_good;      /* EVENT_STOP: no restart follows */
    bool can_hand_over; /* EVENT_STOP */
    bool success;       /* EVENT_RESULT, EVENT_WORKER_ENDED */
    bool stalled;       /* EVENT_REFUSED on PORT_LINK: TCP connected, but the handshake hung */
    bool has_yielded; /* likewise: it has left an address to a session without an open connection */
    bool is_of_other_session; /* likewise: the dial has reached the bridge of another session */
    bool is_by_peer;          /* likewise: the far side has refused us, and not we it */
    enum conn_cause cause;    /* of `reason`, on PORT_LINK */
    uint64_t retry_after_ns;  /* EVENT_REFUSED: the far side asks for this pause; 0: for none */
};

enum action_kind {
    ACTION_SEND =
        0, /* conn, parts: one message. Unknown or closing connections: dropped by the host */
    ACTION_CLOSE, /* conn, code (WebSocket close code), reason; what was sent before is delivered first */
    ACTION_PAUSE, /* conn of PORT_LINK, timeout_ns: no MESSAGE comes from it for so long; what waits comes then */
    ACTION_DIAL,    /* ticket, port, address, timeout_ns */
    ACTION_EXECUTE, /* ticket, worker, function, args, kwargs, traceparent: run an exec function; answered by EVENT_RESULT */
    ACTION_HAND_OVER, /* conn, note, parts: messages to be received again, timeout_ns: to wait for the next process */
    ACTION_RESUME, /* conn, receive_max: read a connection that was handed over, or only set its limit */
    ACTION_FINISHED, /* after EVENT_STOP: nothing is left to do */
};

struct action {
    enum action_kind kind;
    enum port_kind port;
    struct conn_id conn;
    const struct span *parts; /* ACTION_SEND: the message is their concatenation */
    uint32_t part_count;
    bool tell_drained; /* ACTION_SEND on a link: EVENT_DRAINED follows when it has left */
    /* ACTION_CLOSE on PORT_CLUSTER: messages still come until the peer has seen the close */
    bool keep_reading;
    bool withholds_token; /* ACTION_DIAL on PORT_CLUSTER */
    uint16_t code;
    uint32_t worker; /* ACTION_EXECUTE: index of the worker in the configuration */
    uint32_t mss;    /* ACTION_DIAL on PORT_LINK: the largest TCP segment; 0: no limit */
    uint64_t ticket;
    uint64_t timeout_ns;
    struct span address; /* ACTION_DIAL: ws://host:port, wss://host:port, or host:port for a link */
    struct span link;    /* ACTION_DIAL on PORT_LINK: the link's name */
    struct span after;   /* ACTION_DIAL on PORT_CLUSTER: see ws_dial_config */
    struct span note;    /* ACTION_HAND_OVER */
    struct span reason;
    struct span function;
    struct span args;                  /* a JSON array */
    struct span kwargs;                /* a JSON object */
    struct span traceparent;           /* ACTION_EXECUTE: of the call; or empty */
    const struct execution *execution; /* ACTION_EXECUTE */
    /* ACTION_SEND on PORT_CLUSTER: from now on the connection accepts messages this large, and discards larger ones; 0: unchanged */
    uint32_t receive_max;
};

/* The actions of one step. Memory comes from the engine's arena and dies with its reset at the next step. */
struct actions {
    struct arena *arena;
    struct action *list;
    uint32_t count;
    uint32_t room;
    uint64_t lost; /* actions that memory did not allow; the engine counts and logs them */
    const struct cancellation *cancellations; /* performed after the list */
    bool stop_listening; /* close the cluster port's listener, before the list */
    bool only_forwards;  /* the step has passed traffic on, and changed nothing else */
};

/* Start an empty list in `arena`, which the caller has reset. */
void actions_begin(struct actions *actions, struct arena *arena);

/* Append a zeroed action of this kind. NULL: no memory (counted in `lost`). */
struct action *actions_add(struct actions *actions, enum action_kind kind);

/* One message that is already whole: `bytes` is borrowed until the next step. */
void actions_send(struct actions *actions, struct conn_id conn, struct span bytes);

/* One message from parts: the list of parts is copied, what they point to is borrowed until the next step. */
void actions_send_parts(
    struct actions *actions, struct conn_id conn, const struct span *parts, uint32_t part_count);

/* `reason` is copied. */
void actions_close(struct actions *actions, struct conn_id conn, uint16_t code, struct span reason);

#endif
