/* SPDX-License-Identifier: Apache-2.0 */
/* worker_call.h - a call on its way through a pool: it waits there (worker_queue.c), is open at a process (worker.c), or has failed. */
#ifndef HOST_LOOP_WORKER_CALL_H
#define HOST_LOOP_WORKER_CALL_H

#include "base/tickets.h"
#include "host/loop/worker_input.h"

struct worker_call {
    struct list link;     /* in the list of its holder */
    struct ticket ticket; /* in the index of its holder */
    struct worker_line line;
    uint64_t number;        /* among the calls of its process; 0: nobody waits for it */
    uint64_t deadline_ns;   /* by the loop's clock */
    bool is_repeatable;     /* idempotent, and no process has begun it before */
    bool is_abandoned;      /* cancelled, and its process may still run it */
    bool may_have_begun;    /* set when its process has ended */
    bool was_cut;           /* a process has ended after reading some of it */
    const char *error_type; /* once it has failed */
    char message[WORKER_ERROR_SIZE];
};

static inline void
worker_call_free(struct mem *mem, struct worker_call *call)
{
    list_remove(&call->link);
    buf_destroy(&call->line.bytes);
    mem_give(mem, call, sizeof(*call));
}

#endif
