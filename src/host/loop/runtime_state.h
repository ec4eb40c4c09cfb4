/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime_state.h - what the parts of the runtime share. Private to runtime*.c.
 *
 *   runtime.c          birth and death, the engine's time, signals
 *   runtime_events.c   the ports of the transports, and their events
 *   runtime_actions.c  what the engine asks for, done by the transports
 *   runtime_conns.c    names of connections
 *   runtime_handover.c connections that outlive a process
 *   runtime_workers.c  exec workers
 *   runtime_certificates.c  certificates follow their files
 *   runtime_notify.c   what the service manager hears
 */
#ifndef HOST_LOOP_RUNTIME_STATE_H
#define HOST_LOOP_RUNTIME_STATE_H

#include <stdint.h>

#include "base/list.h"
#include "base/mem.h"
#include "core/io.h"
#include "host/loop/child.h"
#include "host/loop/file_watches.h"
#include "host/loop/memory_trim.h"
#include "host/loop/runtime.h"
#include "host/loop/signals.h"
#include "host/loop/workers.h"
#include "host/system/handover.h"

/* One open connection; its transport's user pointer points here. */
struct runtime_conn {
    struct conn_id id;
    enum port_kind port;
    struct ws_conn *ws;     /* PORT_CLUSTER */
    struct link_conn *link; /* PORT_LINK */
    struct handover_connection
        *handed; /* after ACTION_HAND_OVER; it has no descriptor until the transport lets go */
};

struct runtime_slot {
    struct runtime_conn *conn; /* NULL: free */
    uint32_t generation;
    uint32_t next_free;
};

struct runtime_conns {
    struct mem *mem;
    struct runtime_slot *slots;
    uint32_t room;
    uint32_t first_free; /* room: none */
};

/* runtime_conns.c */
void runtime_conns_destroy(struct runtime_conns *conns);

/* NULL: no memory. */
MUST_CHECK struct runtime_conn *runtime_conns_add(struct runtime_conns *conns, enum port_kind port);
void runtime_conns_remove(struct runtime_conns *conns, struct runtime_conn *conn);

/* NULL: it is gone. */
struct runtime_conn *runtime_conns_find(const struct runtime_conns *conns, struct conn_id id);

/* A dial under way; the transport's user pointer until it opens. */
struct runtime_dial {
    struct list link;
    uint64_t ticket;
    enum port_kind port;
    const char *refusal; /* why the transport did not take it */
};

enum notifier_state {
    NOTIFIER_STARTING = 0,
    NOTIFIER_READY,
    NOTIFIER_RELOADING,
    NOTIFIER_STOPPING,
};

struct runtime_notifier {
    struct runtime_notify_config config; /* .notify NULL: no service manager listens */
    uv_timer_t look;
    uv_timer_t watchdog;
    enum notifier_state state;
    uint64_t
        reloads_since_us; /* on the clock that the manager wants: it suspends with the machine */
    enum notifier_state told_state;
    struct reason told_line;
};

struct runtime {
    struct runtime_config config;
    uv_loop_t loop;
    uv_prepare_t prepare;
    uv_prepare_t last_prepare;
    uint64_t events_prepared; /* stats.events when `timer` was set */
    uv_timer_t timer;
    uv_timer_t hard_stop;
    struct signals signals;
    struct children children;
    struct runtime_hangup hangup;
    struct runtime_watches {
        const struct runtime *runtime;
        struct file_watches files;
        struct runtime_hangup change;
    } watches[RUNTIME_WATCH_SET_COUNT];
    struct file_watch watched_config[RUNTIME_WATCHES_MAX];
    struct file_watch watched_tokens[RUNTIME_TOKEN_WATCHES_MAX];
    struct ws_host *ws;
    struct ws_listener *listener;     /* of the cluster; NULL: closed */
    struct ws_listener *tls_listener; /* of the cluster; NULL: it is plain */
    struct ws_dialer *dialer;         /* ws:// */
    struct ws_dialer *tls_dialer;     /* wss:// or NULL */
    struct ws_dialer *sibling_dialer; /* NULL in a node */
    struct link_host *links;
    struct http_server *tls_admin; /* NULL: there is none, or it is plain */
    struct handover *handover;     /* NULL: connections end with this process */
    struct runtime_conns conns;
    struct mem dial_mem; /* without a cap, since the engine waits for the answer to each dial */
    struct list dials;
    struct list refused; /* dials that failed before the transport had them */
    struct workers workers;
    struct now clocks;  /* when both were last read for the engine */
    uint64_t ticked_ns; /* of yield_may_begin() */
    uint64_t leave_time_ns;
    const char *cluster_token; /* runtime_cluster_port.token */
    bool started;
    bool stopping;
    bool finished;
    bool cut_off;
    struct runtime_keeper *keeper; /* NULL: there are no certificates */
    struct runtime_notifier notifier;
    struct memory_trim trim;
    struct runtime_stats stats;
};

/* Step the engine with one event, now, and do what it asks for. Nothing once it has finished. */
void runtime_run_event(struct runtime *runtime, const struct event *event);

/* Let go of everything on the loop, which then runs empty. */
void runtime_shut_down(struct runtime *runtime);

/* runtime_workers.c */
void runtime_init_workers(struct runtime *runtime);

/* runtime_handover.c */
void runtime_hand_over(struct runtime *runtime, const struct action *action);
void runtime_ws_detached(void *owner, struct ws_conn *ws, int descriptor, struct buf *unread);
/* `conn` has closed. If it was to be handed over and is lost instead, `reason` is logged. */
void runtime_end_handover(
    struct runtime *runtime, const struct runtime_conn *conn, const char *reason);
/* After EVENT_START: give the engine the connections of the previous process. */
void runtime_inherit(struct runtime *runtime);

/* runtime_events.c */
/* Accept no more connections of the cluster. A second call has no effect. */
void runtime_close_cluster_listener(struct runtime *runtime);
void runtime_ws_turned_away(void *owner, const char *peer, const char *reason);
void runtime_dial_refused(void *owner, void *user, const char *reason);

/* runtime_certificates.c; NULL is allowed. Stopped on a loop that still runs, freed after it. */
void runtime_keeper_stop(struct runtime_keeper *keeper);
void runtime_keeper_free(struct runtime_keeper *keeper);

/* runtime_certificates.c: log what ends soon in the chain of a new connection; call on_peer_refused. */
void runtime_warn_of_peer(const struct runtime *runtime, const struct link_conn *conn);
void runtime_report_refusal(
    const struct runtime *runtime, const struct link_failure *failure, bool dialed);
/* Log an accepted connection of a link, and call on_peer_accepted. */
void runtime_report_accepted(
    const struct runtime *runtime, const char *link, const struct link_peer *peer);

/* runtime_notify.c. Closed on a loop that still runs. */
void runtime_notifier_start(struct runtime_notifier *notifier);
void runtime_notifier_say_goodbye(struct runtime_notifier *notifier);
void runtime_notifier_close(struct runtime_notifier *notifier);

/* runtime_actions.c */
/* Dial "ws://HOST:PORT" or "wss://HOST:PORT", whatever `config` has as host and port. NULL: no such URL, or no memory. */
struct ws_dial *runtime_dial_url(
    struct ws_dialer *dialer, struct span url, struct ws_dial_config config);
void runtime_perform(struct runtime *runtime, const struct actions *actions);

/* For event.lacks_token. */
static inline bool
runtime_lacks_token(const struct runtime *runtime, const struct ws_conn *ws)
{
    return runtime->cluster_token != NULL && runtime->cluster_token[0] != '\0' &&
           !ws_conn_has_token(ws);
}

#endif
