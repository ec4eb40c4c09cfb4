/* SPDX-License-Identifier: Apache-2.0 */
/*
 * workers.h - the exec workers of a node. Each is a pool of equal processes (worker.h).
 *
 *     workers_add() --> TRIAL --workers_use()--> IN_USE --workers_retire()--> RETIRED
 *                         +----------------------------workers_retire()----------^
 *
 * The engine gets no events of a pool on trial, so a reload can try one while its predecessor serves.
 */
#ifndef HOST_LOOP_WORKERS_H
#define HOST_LOOP_WORKERS_H

#include "base/buf.h"
#include "base/tickets.h"
#include "core/io.h"
#include "host/loop/worker.h"
#include "host/loop/worker_program.h"

/* Pools in all phases together. */
#define WORKERS_MAX 128u

enum pool_phase {
    POOL_TRIAL = 0,
    POOL_IN_USE,
    POOL_RETIRED,
};

struct worker_pool {
    struct workers *workers;
    uint32_t index;
    enum pool_phase phase;
    bool is_held;        /* set by the owner: although retired, it may still get calls, and stays */
    bool is_kept;        /* set by the owner: the last reload has not replaced it */
    bool has_registered; /* a function, at any time */
    bool
        has_blocked_calls; /* without `concurrency`, a call has waited for one process while another was idle */
    char name[WORKER_NAME_SIZE];
    struct buf said;      /* on trial: its different lines about functions, each with a line end */
    size_t last_said_at;  /* where the last of them begins */
    uint32_t concurrency; /* open calls of a process; 0: no limit */
    struct list waiting;  /* worker_queue.h */
    struct tickets waiting_by_ticket;
    size_t waiting_size;
    uint32_t last_chosen;
    uint32_t process_count;
    struct worker *processes[WORKER_PROCESSES_MAX];
};

/* Zeroed; then the owner sets the first three members, and initialises `failed`. */
struct workers {
    struct worker_host host;
    void *owner;
    void (*on_event)(void *owner, const struct event *event);
    void *observer;
    void (*on_poll)(void *observer); /* in each loop iteration, between engine steps; or NULL */
    struct worker_pool *pools[WORKERS_MAX]; /* NULL: a free index */
    struct list failed;                     /* calls, until the engine is told */
    size_t waiting_count;                   /* in all pools */
    uint32_t last_index;
    uint32_t retired_count;
    uint64_t former_restarts; /* of processes that are gone */
    bool is_stopped;
};

/* Start a pool on trial. `program` is copied. false: no memory, or no free index. */
MUST_CHECK bool workers_add(
    struct workers *workers, const struct worker_program *program, uint32_t *index);

/* End its trial, if it is on one, and take the name and concurrency of `program`. */
void workers_use(struct workers *workers, uint32_t index, const struct worker_program *program);

/* The pool gets no further call. Each process ends when it has finished its calls. */
void workers_retire(struct workers *workers, uint32_t index);

/* Send a call to the least busy process of a pool, as soon as one has room. */
void workers_call(struct workers *workers, uint32_t index, const struct worker_question *question);
void workers_cancel(struct workers *workers, uint32_t index, uint64_t ticket);

/* Once in each loop iteration. */
void workers_poll(struct workers *workers);

/* Before the loop waits: dispatch waiting calls, and report those that have failed. */
void workers_serve(struct workers *workers);

/* End all processes, and free the pools. */
void workers_stop(struct workers *workers);

/* Since the start. */
uint64_t workers_restarts(const struct workers *workers);

/* Whether one of its processes is expected to answer calls. */
bool worker_pool_is_serving(const struct worker_pool *pool);

#endif
