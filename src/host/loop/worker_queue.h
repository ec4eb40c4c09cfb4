/* SPDX-License-Identifier: Apache-2.0 */
/*
 * worker_queue.h - the calls of a pool that no process has, and the choice of a process for each. Private to workers.c.
 *
 * A call waits here while each suitable process has `concurrency` open calls, or is about to start again. It comes back here if its
 * process ends before reading it.
 */
#ifndef HOST_LOOP_WORKER_QUEUE_H
#define HOST_LOOP_WORKER_QUEUE_H

#include "host/loop/workers.h"

/* A new call. It may fail at once, by entering workers->failed. */
void worker_queue_add(struct worker_pool *pool, const struct worker_question *question);

/* Put the calls of a process that has ended in front, or fail those that must not run again. */
void worker_queue_take_back(struct worker_pool *pool, const struct worker_end *end);

/* Give calls to the processes that have room. If none is expected to run soon, all calls fail. */
void worker_queue_dispatch(struct worker_pool *pool);

/* false: the call does not wait here. */
bool worker_queue_cancel(struct worker_pool *pool, uint64_t ticket);

/* Forget all calls. */
void worker_queue_clear(struct worker_pool *pool);

#endif
