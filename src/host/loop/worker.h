/* SPDX-License-Identifier: Apache-2.0 */
/*
 * worker.h - one process of an exec worker, spoken to in JSON lines (docs/node/exec-workers.md).
 *
 *   to stdin:     {"id":7,"function":"math.add","args":[2,3],"kwargs":{}}
 *   from stdout:  {"id":7,"result":5}   or   {"id":7,"error":{"type":"ValueError","message":"..."}}
 *                 {"describe":[...]}, {"register":[...]}, {"withdraw":[...]}: of its functions, at any time
 *
 * Many calls may be open at once and are answered in any order. A worker that ends or hangs is started again with
 * back-off, for ever; its open calls go back to its pool. stderr is ours. A worker ends by itself when
 * its stdin ends; after WORKER_STOP_NS it is killed.
 */
#ifndef HOST_LOOP_WORKER_H
#define HOST_LOOP_WORKER_H

#include <stdint.h>

#include <uv.h>

#include "base/instant.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/span.h"
#include "core/execution.h"

#define WORKER_LINE_MAX     ((size_t)20 * 1024 * 1024)
#define WORKER_QUEUE_MAX    ((size_t)64 * 1024 * 1024)
#define WORKER_CALLS_MAX    ((size_t)65536)
#define WORKER_RETRY_MIN_NS (100 * MS_NS)
#define WORKER_RETRY_MAX_NS (30 * SEC_NS)
#define WORKER_STOP_NS      (2 * SEC_NS)
#define WORKER_ERROR_SIZE   160

/* Calls wait for a process whose pause is at most so long. After that it crashes too often. */
#define WORKER_AWAITED_PAUSE_NS SEC_NS

/*
 * A process has started once it answers, or after MIN if it has registered or waits for input. After MAX, that is assumed
 * of a restarted process, and of one that /proc does not show.
 */
#define WORKER_START_MIN_NS SEC_NS
#define WORKER_START_MAX_NS (10 * SEC_NS)

struct children;
struct worker;
struct worker_call;

/* How a call ended. Everything borrows and dies with the call. */
struct worker_result {
    uint64_t ticket;
    bool success;
    struct span result;     /* JSON, when success */
    struct span error_type; /* else */
    struct span message;
};

/* The context that all worker processes of a node share. It outlives them. */
struct worker_host {
    uv_loop_t *loop;
    struct children *children; /* of the loop */
    struct mem *mem;
    struct log *log;
    uint64_t hang_time_ns; /* the limit of worker_silence.h */
};

/* How a process has ended. */
struct worker_end {
    const char *reason;
    bool is_recycled; /* it has exited with 0 after answering calls, and is started again at once */
    uint64_t outage_ns; /* for how long it is not expected to serve calls */
    struct list *calls; /* whose callers wait; the pool takes all */
};

struct worker_config {
    const struct worker_host *host;
    const char *const *arguments; /* NULL-terminated; copied */
    const char *directory;        /* copied */
    const char *name;             /* borrowed until worker_stop() */
    void *owner;
    /* For each answer, from the loop, never from inside a function of this header. */
    void (*on_result)(void *owner, const struct worker_result *result);
    /* It said something of its functions: a JSON object that dies with the call. From the loop, too. */
    void (*on_said)(void *owner, struct span line);
    /* Its program ended or did not start, and is started again. From the loop, too. */
    void (*on_ended)(void *owner, const struct worker_end *end);
    /* A call has been unread for a second, since the process works on another. Repeated while that lasts. */
    void (*on_blocked)(void *owner);
};

/* Starts it. NULL: no memory. A program that cannot be started is tried again like one that ended. */
MUST_CHECK struct worker *worker_create(const struct worker_config *config);

/* `ticket` is new; args is a JSON array, kwargs an object; both are copied. */
struct worker_question {
    uint64_t ticket;
    struct span function;
    struct span args;                  /* a JSON array */
    struct span kwargs;                /* a JSON object */
    struct span traceparent;           /* or empty */
    const struct execution *execution; /* or NULL */
    uint64_t timeout_ns;
};

/* Give a call to a process that has room (worker_load). false: too many wait for it, and the call is left to the caller. */
MUST_CHECK bool worker_take(struct worker *worker, struct worker_call *call);

/* Drop the call if the worker has not read it, else tell a worker that has asked for it. on_result follows only if neither applies. */
void worker_cancel(struct worker *worker, uint64_t ticket);

/* End the program, forget open calls; the memory goes when the loop has closed the handles. */
void worker_stop(struct worker *worker);

enum worker_state {
    WORKER_STARTING = 0, /* for the first time, or after recycling */
    WORKER_UP,
    WORKER_SILENT,   /* calls have timed out since its last answer */
    WORKER_DOWN,     /* it has ended, and has not started again yet */
    WORKER_DRAINING, /* its pool is retired; worker_status() does not know that */
};
#define WORKER_STATE_COUNT (WORKER_DRAINING + 1)

struct worker_status {
    enum worker_state state;
    uint64_t pid;        /* 0: none */
    uint64_t open_calls; /* whose callers wait */
    uint64_t restarts;   /* after failures */
    uint64_t hangs;
    bool has_registered;
    const char *program;    /* borrowed */
    const char *last_error; /* why it last failed; empty: it has not. Borrowed */
};
struct worker_status worker_status(const struct worker *worker);

/* The parts of a load above the open calls, in rising order. So a call rather waits for a sound process than goes to a silent one. */
constexpr uint64_t WORKER_LOAD_DOUBTED = UINT64_C(1)
                                         << 32;          /* it may be stuck in a cancelled call */
constexpr uint64_t WORKER_LOAD_FULL = UINT64_C(1) << 33; /* it takes no call now */
constexpr uint64_t WORKER_LOAD_DOWN = UINT64_C(1) << 34;
constexpr uint64_t WORKER_LOAD_SILENT = UINT64_C(1) << 35;
constexpr uint64_t WORKER_LOAD_AWAY = UINT64_C(1) << 36; /* see WORKER_AWAITED_PAUSE_NS */

/* Lower is better for a new call. A `concurrency` of 0 is no limit. */
uint64_t worker_load(const struct worker *worker, uint32_t concurrency);

/*
 * Whether a replaced process has no calls left. If it waits for input and has only expired ones, its input is closed,
 * so that it ends once it is done.
 */
bool worker_wind_down(struct worker *worker);

#endif
