/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime.h - runs one engine (core/io.h) on libuv: sockets, TLS, workers, clock, signals.
 *
 * The runtime owns the loop. It turns what the transports tell into events, performs the engine's
 * actions in order, and wakes the engine at its deadline. The engine never learns what a socket is.
 *
 * Life: create, open listeners, run. TERM and INT become EVENT_STOP; the loop ends after the engine's
 * ACTION_FINISHED, or RUNTIME_STOP_MAX_NS after the signal whatever happens. Then connections and workers are closed; if
 * that takes longer than RUNTIME_CLOSE_MAX_NS, as when a thread waits for a disk that does not answer, the process exits
 * with code 1. HUP is for the program: runtime_set_engine().
 */
#ifndef HOST_LOOP_RUNTIME_H
#define HOST_LOOP_RUNTIME_H

#include <stdint.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/reason.h"
#include "core/io.h"
#include "host/http/http.h"
#include "host/link/link.h"
#include "host/system/notify.h"
#include "host/ws/ws.h"

/* Longer than any engine's drain: 5 s for calls, 30 s more for a transfer that still moves, 1 s to leave. */
#define RUNTIME_STOP_MAX_NS (UINT64_C(40) * SEC_NS)
/* Longer than any connection or worker takes to end. */
#define RUNTIME_CLOSE_MAX_NS (UINT64_C(10) * SEC_NS)

/* The engine, whichever it is. */
struct runtime_engine {
    void *self;
    const struct actions *(*step)(void *self, const struct event *event, struct now now);
    struct instant (*deadline)(void *self, struct now now);
    size_t (*memory_used)(void *self); /* bytes */
};

struct handover;
struct log_writer;
struct tls_context;
struct runtime;
struct workers;

struct runtime_config {
    struct runtime_engine engine;
    struct log *log;
    struct log_writer *log_writer; /* for runtime_stats(); NULL: none */
    struct mem *mem;               /* of transports and queues; not the engine's */
    bool
        is_forked; /* the process has closed the descriptors for signals: it takes none, and starts no worker */
};

/* What the program does when it gets HUP, or when a file changes. `owner` outlives the runtime. */
struct runtime_hangup {
    void *owner;
    void (*handle)(void *owner);
};

/* NULL: *reason says why. */
MUST_CHECK struct runtime *runtime_create(
    const struct runtime_config *config, struct reason *reason);
/* After runtime_run() has returned, or before it was called. NULL is allowed. */
void runtime_free(struct runtime *runtime);

/*
 * Run `work` in a thread of its own, then `done` on the loop; the runtime does not end before. false: it cannot,
 * and neither is called.
 */
MUST_CHECK bool runtime_work(
    struct runtime *runtime, void *self, void (*work)(void *self), void (*done)(void *self));

/* The exec workers (workers.h). Their indexes are those of ACTION_EXECUTE. */
struct workers *runtime_workers(struct runtime *runtime);

/* Sets of watched files, each with its own callback. */
enum runtime_watch_set {
    RUNTIME_WATCH_CONFIG = 0,
    RUNTIME_WATCH_TOKENS,
};
#define RUNTIME_WATCH_SET_COUNT   2u
#define RUNTIME_WATCHES_MAX       2304u /* a policy and a peer file for each link, and some more */
#define RUNTIME_TOKEN_WATCHES_MAX 35u

/*
 * Watch these files (NULL: none) and no others in this set; one that is watched already misses no change. `change` is called
 * within a second or two after one changed, and also when it vanishes or comes back. false: *reason says which is not watched.
 */
MUST_CHECK bool runtime_watch_files(struct runtime *runtime, enum runtime_watch_set set,
    const char *const *paths, size_t path_count, const struct runtime_hangup *change,
    struct reason *reason);

/* The engine is often created after the runtime (it needs the port numbers): set it before running. Without this call, HUP is only logged. */
void runtime_set_engine(struct runtime *runtime, const struct runtime_engine *engine,
    const struct runtime_hangup *hangup);

/* TLS inside the cluster: for the listener and for dialing wss:// peers. NULL: none. */
struct runtime_cluster_port {
    const char *address; /* numeric; NULL: only dial */
    uint16_t port;
    struct http_origins origins;   /* ws_listen_config */
    const struct ws_tls *tls;      /* of the listener; NULL: plain */
    const struct ws_tls *dial_tls; /* for wss:// URLs; NULL: they cannot be dialed */
    const char *
        token; /* of the cluster, or "" for none; borrowed, and may change between events. NULL: never one */
};
MUST_CHECK bool runtime_open_cluster(
    struct runtime *runtime, const struct runtime_cluster_port *config, struct reason *reason);

/*
 * Before running, for a cluster port without TLS. The engine inherits the connections in `handover`, or else those that the
 * previous process has left. What it hands over is in `handover` after runtime_run().
 */
void runtime_use_handover(struct runtime *runtime, struct handover *handover);

/* Links. The context is shared (ref'd). */
struct runtime_link_port {
    const char *address; /* numeric; NULL: only dial */
    uint16_t port;
    struct link_config transport;
};
MUST_CHECK bool runtime_open_links(struct runtime *runtime, struct tls_context *tls,
    const struct runtime_link_port *config, struct reason *reason);

/* Other settings of the links, for connections that open from now on. Borrowed until others are set. */
void runtime_set_links(struct runtime *runtime, const struct link_config *config);

/* link_host_is_stranded(), if there are links. */
bool runtime_link_is_stranded(const struct runtime *runtime, struct span link);

/* link_host_pause() and link_host_resume(), if there are links. */
void runtime_pause_links(const struct runtime *runtime);
void runtime_resume_links(const struct runtime *runtime);

/* The admin interface: a handler on its own port (admin/admin.h). */
MUST_CHECK bool runtime_open_admin(
    struct runtime *runtime, const struct http_config *config, struct reason *reason);

/* Both clocks now. */
struct now runtime_now(const struct runtime *runtime);

/* 64 bits from the operating system: seeds and keys. Aborts when it has none. */
uint64_t runtime_entropy(void);

/* Returns the exit code: 0 after a clean stop, 1 when the engine had to be cut off. */
int runtime_run(struct runtime *runtime);

/* After TERM the engine may take this much longer than RUNTIME_STOP_MAX_NS. */
void runtime_set_leave_time(struct runtime *runtime, uint64_t leave_time_ns);

/* As TERM would; with `for_good`, as INT would. */
void runtime_stop(struct runtime *runtime, bool for_good);

/* Counts since start, for the admin interface. */
struct runtime_stats {
    uint64_t link_handshakes[LINK_HANDSHAKE_COUNT];
    uint64_t worker_restarts;
    uint64_t log_lines_dropped;
    uint64_t events;
    struct ws_counters ws;
};
struct runtime_stats runtime_stats(const struct runtime *runtime);

/* ---- The service manager (runtime_notify.c) ---- */

/* How often the STATUS line is checked for a change. */
#define RUNTIME_NOTIFY_LOOK_NS (2 * SEC_NS)

struct runtime_notify_config {
    const struct notify *notify; /* outlives the runtime */
    void *owner;
    /* Set *line: how the program is now. No line breaks, and nothing that a peer chose. */
    void (*describe)(void *owner, struct reason *line);
};

/* Before running. Nothing happens where nobody listens. */
void runtime_notify(struct runtime *runtime, const struct runtime_notify_config *config);

/* Another configuration is being read; or it is in use, or was refused. */
void runtime_notify_reload(struct runtime *runtime, bool reloads);

#endif
