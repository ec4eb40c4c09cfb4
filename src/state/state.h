/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state.h - the database in state_dir, as the event loop uses it
 * (docs/internals/runtime.md#storing-a-change).
 *
 * At startup the bridge opens and reads it. From state_start() on, threads do all disk access, and the loop polls for their
 * results. A *change* is written durably, and retried until that succeeds. *Statistics* get one attempt.
 */
#ifndef STATE_STATE_H
#define STATE_STATE_H

#include "state/state_db.h"

#define STATE_QUERIES_MAX 2u

struct state;

/* Lock the directory, which is created if its parent exists, and check the database. NULL: *reason says why. */
MUST_CHECK struct state *state_open(
    const char *directory, uint64_t size_max, struct reason *reason);

/* Before state_start(): the rows of a statement without parameters. state_start() reports a failure. */
void state_read(struct state *state, enum state_statement statement, state_row *row, void *owner);

MUST_CHECK bool state_start(struct state *state, struct reason *reason);

/* Waits some seconds for what is not written yet. NULL is allowed. */
void state_close(struct state *state);

struct state_status {
    bool has_change;     /* the last change is not durable yet */
    bool change_failed;  /* and waiting for it is pointless */
    struct reason fault; /* empty: the disk works */
    bool is_damaged;     /* the fault is that of a damaged database */
    uint64_t size;       /* bytes in use */
};
struct state_status state_status(struct state *state);

/* Only one change is under way at a time: see has_change. The batch is complete. */
void state_take_change(struct state *state, struct state_batch *batch);

/* false: they are dropped, since too many wait or the batch is empty. */
bool state_take_statistics(struct state *state, struct state_batch *batch);

/* Block until everything taken so far was attempted, but at most for some seconds. */
void state_flush(struct state *state);

/* ---- Queries ---- */

struct state_query;

/* Whether fewer than STATE_QUERIES_MAX run. */
bool state_can_query(struct state *state);

/* Run one STATE_QUERY_ statement after a flush. NULL: too many run, or no memory. */
MUST_CHECK struct state_query *state_take_query(struct state *state, struct state_batch *batch);

/* Its JSON, which is {"error": ...} after a failure. Empty: it is still running. */
struct span state_query_result(struct state_query *query);

/* Cancels it. At any time, also after state_close(). NULL is allowed. */
void state_query_free(struct state_query *query);

#endif
