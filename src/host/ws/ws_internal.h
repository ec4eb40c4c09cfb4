/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ws_internal.h - what the files ws*.c and http.c share. Nobody else includes it.
 *
 *   ws.c          the host: turns, time, the way out
 *   ws_door.c     doors, and their certificates
 *   ws_listen.c   listening sockets
 *   ws_dial.c     from a name to a connection
 *   ws_conn.c     the life of a connection
 *   ws_upgrade.c  from HTTP to WebSocket, on both sides
 *   ws_read.c     what comes: frames, messages
 *   ws_send.c     what leaves
 *   ws_handover.c connections that go to another host, or come from one
 *   ws_io.c       bytes from and to a socket, with and without TLS
 *
 * A `door` is a way in or out: a listener, a dialer, or the listener of the HTTP server. It outlives its owner's interest
 * in it until the last guest, a connection that came through it, has gone.
 *
 * A connection is read and written where the loop says that its socket is ready. What others have to tell it waits for the
 * end of the turn (ws_conn_settle()), so that no callback comes from inside a call of the owner's, and many messages leave
 * with one write.
 */
#ifndef HOST_WS_WS_INTERNAL_H
#define HOST_WS_WS_INTERNAL_H

#include <sys/socket.h>

#include <uv.h>

#include "base/buf.h"
#include "base/heap.h"
#include "base/list.h"
#include "base/prng.h"
#include "host/system/address.h"
#include "host/system/descriptors.h"
#include "host/system/names.h"
#include "host/tls/tls_peer.h"
#include "host/tls/tls_stream.h"
#include "host/ws/ws.h"
#include "host/ws/ws_reader.h"

/* As many as connections send in one turn, for without a spare each has to grow a buffer anew. */
#define WS_SPARE_COUNT    256
#define WS_SPARE_SIZE     ((size_t)512 * 1024)
#define WS_SPARE_SIZE_SUM ((size_t)16 * 1024 * 1024)
#define WS_ADDRESSES_MAX  8
/* For TLS to shake hands, and for an upgrade to arrive. */
#define WS_ARRIVAL_MS 20000
#define WS_NEVER      UINT64_MAX

/* One connection's share of a turn, so that small messages need not wait for large ones of others. */
#define WS_READ_SIZE  ((size_t)128 * 1024)
#define WS_WRITE_SIZE ((size_t)128 * 1024)
/*
 * The first read of a burst is smaller, and each full read doubles the next. The next process can then work on the beginning of
 * a short burst while this one reads its end, and a long burst takes few turns.
 */
#define WS_FIRST_READ_SIZE ((size_t)32 * 1024)

enum ws_phase {
    WS_PHASE_RUNNING = 0,
    WS_PHASE_STOPPING, /* connections say goodbye */
    WS_PHASE_LEAVING,  /* doors close */
    WS_PHASE_CLOSING,  /* our own handles close */
    WS_PHASE_STOPPED,
};

struct ws_host {
    uv_loop_t *loop;
    struct mem *mem;
    void *owner;
    void (*on_turned_away)(void *owner, const char *peer, const char *reason);
    void (*on_stopped)(void *owner);
    enum ws_phase phase;
    uint64_t ping_after_ms;
    uint64_t pong_within_ms;

    uv_check_t after_poll;
    uv_prepare_t before_poll;
    uv_idle_t idle; /* active while there is work for another turn: no waiting then */
    uv_timer_t dial_timer;
    uv_timer_t conn_timer;
    int64_t conn_timer_at; /* 0: it is not set */
    struct names names;
    size_t open_handle_count; /* uv handles of ours that are not closed yet */

    struct list doors;
    struct list conns;
    struct list dirty; /* conns to look at at the end of the turn */
    struct list dials;
    struct heap due; /* conns by the time at which something has to happen */
    bool doors_due;  /* look at them at the end of the turn */
    bool dials_due;
    uint64_t dial_turn;

    struct prng mask_keys;
    struct buf spares[WS_SPARE_COUNT]; /* empty buffers with room, lent to conns that need one */
    size_t spare_count;
    size_t spare_size_sum;
    struct ws_counters counters;
    uint8_t read_buffer[WS_READ_SIZE]; /* of any connection, while it reads */
};

struct ws_door {
    struct list link; /* host->doors */
    struct ws_host *host;
    struct ssl_ctx_st *tls; /* NULL: plain */
    enum tls_peer_client_check client_check;
    bool closed;                           /* by its owner; freed when nobody is in it */
    size_t guest_count;                    /* connections that live */
    size_t handle_count;                   /* uv handles of the door that are not closed yet */
    size_t size;                           /* of the struct that begins with this door */
    void (*on_stop)(struct ws_door *door); /* the host stops: accept no more. NULL: nothing to do */
    struct ws_limits limits;               /* of WebSocket connections, without zeros */
    struct ws_events events;
    const char *token; /* of its configuration */
};

/* The socket of a listening door. */
struct ws_socket {
    struct ws_door *door;
    int descriptor;
    uint16_t port;
    size_t guest_count_max;
    int descriptors_kept; /* descriptors_are_short() */
    uv_poll_t poll;
    uv_timer_t pause; /* after accept() failed for lack of something */
    /* Somebody came from `peer`. true: the descriptor is taken. false: no memory. */
    bool (*on_socket)(struct ws_door *door, int descriptor, const char *peer);
};

struct ws_listener {
    struct ws_door door;
    struct ws_socket socket;
    struct http_origins origins;
    const struct ws_dialer *second; /* has the second service; or NULL */
};

struct ws_dialer {
    struct ws_door door;
    bool is_tls;
    bool any_host_name;
    struct ws_service service;
};

enum ws_dial_state {
    WS_DIAL_STARTING = 0,
    WS_DIAL_RESOLVING,
    WS_DIAL_READY,      /* to try the next address */
    WS_DIAL_CONNECTING, /* `conn` tries one */
};

struct ws_dial {
    struct list link; /* host->dials */
    struct ws_host *host;
    struct ws_dialer *dialer;
    enum ws_dial_state state;
    struct ws_conn *conn;
    uint64_t turn;        /* in which it was advanced last */
    uint64_t deadline_ms; /* of the loop's clock */
    uint64_t timeout_ms;
    struct names_lookup lookup;
    char addresses[WS_ADDRESSES_MAX][ADDRESS_TEXT_SIZE]; /* numeric */
    size_t address_count;
    size_t address_index; /* the next to try */
    bool withholds_token;
    bool rotates; /* ws_dial_config.after */
    char after[ADDRESS_TEXT_SIZE];
    uint16_t port;
    void *user;
    struct reason reason; /* why the last try failed */
    size_t size;          /* of this, with its texts */
    const char *path;     /* behind `host_name`, in the same memory */
    char host_name[];
};

enum ws_conn_state {
    WS_CONN_CONNECTING = 0, /* dialed: TCP. Accepted: the first byte will choose the service */
    WS_CONN_SHAKING,        /* TLS */
    WS_CONN_GREETING,       /* HTTP */
    WS_CONN_OPEN,
    WS_CONN_CLOSING, /* sends what is queued, then a close frame */
    WS_CONN_ENDING,  /* our last word is queued; then it waits for the peer's */
    WS_CONN_KILLED,  /* cut off at the end of the turn */
    WS_CONN_CLOSED,  /* on_closed was called, or never will */
};

struct ws_conn {
    struct ws_door *door;
    struct list link;  /* host->conns */
    struct list dirty; /* host->dirty */
    enum ws_conn_state state;
    struct ws_dial *dial; /* waits for this; NULL once it is over */
    bool dialed;
    bool has_token;
    bool was_open; /* on_opened was called */
    bool congested;
    bool keeps_reading; /* ws_close_reading() */
    bool detaches;      /* ws_detach() */
    bool is_paused;     /* from ws_adopt() to ws_resume() */
    bool is_deaf;   /* what comes cannot be read any more, or means nothing: it is thrown away */
    bool has_heard; /* the peer's close frame */
    bool has_ended; /* our side of the stream: the peer knows that nothing follows */
    bool is_full;   /* the system takes no more for now */
    bool reads_on;  /* TLS may hold more that has come */
    uint32_t read_doublings; /* of WS_FIRST_READ_SIZE, for the next turn */
    int poll_events;         /* what `poll` waits for */
    int descriptor;
    uv_poll_t poll;
    struct heap_node due; /* host->due: see on_due() in ws_conn.c */
    uint16_t close_code;
    char close_reason[WS_REASON_MAX + 1];
    const struct ws_limits *limits; /* the door's */
    const struct ws_events *events;
    const struct ws_service *service; /* NULL: the ordinary one */
    struct buf greeting;              /* what has come of it */
    struct buf unread; /* frames that come before those in the socket (ws_handover.c) */
    struct ws_reader reader;
    struct buf out;      /* frames */
    size_t out_start;    /* what is before it was taken by the system */
    size_t out_boundary; /* <= out_start: there a frame begins */
    size_t
        largest_size; /* of the message in `out` that had the most left to send when it was queued */
    size_t largest_end;       /* queued bytes up to its end */
    uint64_t heard_ms;        /* when something came last */
    uint64_t doubted_ms;      /* heard_ms when we pinged last */
    struct tls_stream stream; /* without a session: plain */
    char accept[32];          /* dialed: what the server has to answer to our key */
    void *user;
    char peer[ADDRESS_TEXT_SIZE];
};

/* ws.c */
struct buf ws_host_lend(struct ws_host *host, size_t size_max);
void ws_host_take_back(struct ws_host *host, struct buf *buf);

/* ws_door.c */
/* A guest counts in its door from enter to leave. */
void ws_door_enter(struct ws_door *door);
void ws_door_leave(struct ws_door *door);
/*
 * A zeroed struct of `size` bytes that begins with its door. `tls` may be NULL. A listener has `on_stop`, and a dialer has none.
 * NULL: *reason says why not.
 */
MUST_CHECK void *ws_door_create(struct ws_host *host, size_t size, const struct ws_tls *tls,
    void (*on_stop)(struct ws_door *door), struct reason *reason);
void ws_door_configure(
    struct ws_door *door, const struct ws_limits *limits, const struct ws_events *events);
void ws_door_renew(struct ws_door *door, struct ssl_ctx_st *fresh);
void ws_door_close(struct ws_door *door);
/* Free the doors that are closed and empty. */
void ws_door_sweep(struct ws_host *host);

/* ws_listen.c */
MUST_CHECK bool ws_socket_open(
    struct ws_socket *socket, const char *address, uint16_t port, struct reason *reason);
void ws_socket_close(struct ws_socket *listening);

/* ws_conn.c */
/* NULL: no memory; the descriptor stays the caller's. */
MUST_CHECK struct ws_conn *ws_conn_create(struct ws_door *door, int descriptor, const char *peer);
/* The socket is connected: begin to speak. */
void ws_conn_start(struct ws_conn *conn);
/* The upgrade is done. */
void ws_conn_open(struct ws_conn *conn);
/* The same, without on_opened. */
void ws_conn_set_open(struct ws_conn *conn);
void ws_conn_touch(struct ws_conn *conn);
/* The end of a turn. */
void ws_conn_settle(struct ws_conn *conn);
/* Something has to happen in so many milliseconds, or WS_NEVER. */
void ws_conn_set_due(struct ws_conn *conn, uint64_t delay_ms);
void ws_conn_note_close(struct ws_conn *conn, uint16_t code, struct span reason);
/* Our last word is queued. */
void ws_conn_end(struct ws_conn *conn);
/* Cut it off: on_closed gets this code and reason. */
void ws_conn_kill(struct ws_conn *conn, uint16_t code, const char *format, ...) PRINTF(3);
/* The peer has gone, or the system says that it has. */
void ws_conn_lose(struct ws_conn *conn);
/* Nobody waits for it any more, and it never opened. */
void ws_conn_give_up(struct ws_conn *conn);
/* Its time has come: host->due. */
void ws_conn_on_due(struct ws_conn *conn);
/* Wait for the socket to be readable, and writable when it is full. */
void ws_conn_watch(struct ws_conn *conn);

/* ws_handover.c */
/* At the end of the turn of ws_detach(). Leaves the connection killed. */
void ws_conn_finish_detach(struct ws_conn *conn);

/* ws_upgrade.c */
/* Dialed: ask the server for it. */
void ws_upgrade_ask(struct ws_conn *conn);
/* What has come of the greeting. Returns what follows it. */
MUST_CHECK struct ws_bytes ws_upgrade_hear(struct ws_conn *conn, struct ws_bytes bytes);

/* ws_read.c */
/* Read one connection's share of a turn, and tell its owner what came. false: nothing did. */
bool ws_read(struct ws_conn *conn);

/* ws_send.c */
/* Hand to the system what it takes, a turn's share at most. true: nothing is left. */
bool ws_queue_flush(struct ws_conn *conn);
/* Queued bytes without the largest message: one large message is not congestion. */
size_t ws_queue_backlog(const struct ws_conn *conn);
void ws_queue_drop(struct ws_conn *conn);
/* Forget frames of which nothing has left yet. */
void ws_queue_cut(struct ws_conn *conn);
/* An empty queue gets memory. */
void ws_queue_open(struct ws_conn *conn);
/* Queue a control frame. false: no memory. */
MUST_CHECK bool ws_queue_control(struct ws_conn *conn, uint8_t opcode, struct span payload);
/* Queue a close frame with the conn's code and reason. false: no memory. */
MUST_CHECK bool ws_queue_close_frame(struct ws_conn *conn);

/* ws_io.c */
enum ws_io {
    WS_IO_DONE = 0, /* at least one byte, or one step */
    WS_IO_WAIT,     /* nothing now; the loop will say */
    WS_IO_ENDED,    /* the peer has ended the stream */
    WS_IO_FAILED,
};
/* false: no memory. */
MUST_CHECK bool ws_io_begin_tls(struct ws_conn *conn);
MUST_CHECK enum ws_io ws_io_shake(struct ws_conn *conn);
MUST_CHECK enum ws_io ws_io_read(struct ws_conn *conn, uint8_t *place, size_t room, size_t *size);
MUST_CHECK enum ws_io ws_io_write(struct ws_conn *conn, struct span bytes, size_t *size);
/* Tell the peer that nothing follows. */
void ws_io_end(struct ws_conn *conn);

/* ws_dial.c */
void ws_dial_advance(struct ws_host *host);
void ws_dial_succeed(struct ws_dial *dial);
/* Why the address that is tried will fail. The first reason for it stays. */
void ws_dial_note(struct ws_dial *dial, const char *why);
/* The same, as errno. */
void ws_dial_note_error(struct ws_dial *dial, int error);
/* It has failed. */
void ws_dial_fail(struct ws_dial *dial);

#endif
