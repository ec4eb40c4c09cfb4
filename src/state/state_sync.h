/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state_sync.h - the lock of an object that the loop shares with disk threads. A thread may hang in a system call, so nobody
 * joins it: the last holder frees the object.
 */
#ifndef STATE_STATE_SYNC_H
#define STATE_STATE_SYNC_H

#include <pthread.h>

#include "base/check.h"
#include "base/instant.h"

/* A write that takes longer is a fault. */
#define STATE_SLOW_NS (5 * SEC_NS)

struct state_sync {
    pthread_mutex_t mutex;
    pthread_cond_t changed;
    uint32_t holders;
};

/* The caller is the first holder. */
void state_sync_init(struct state_sync *sync);
void state_sync_lock(struct state_sync *sync);
void state_sync_unlock(struct state_sync *sync);

/* The monotonic time after `delay_ns`. */
struct instant state_sync_after(uint64_t delay_ns);

/* Start a thread that is one more holder. false: there is none. */
MUST_CHECK bool state_sync_spawn(struct state_sync *sync, void *(*run)(void *self), void *self);

/* ---- With the lock held ---- */

void state_sync_notify(struct state_sync *sync);

/* Wait for a notification. false: the deadline has passed. */
bool state_sync_wait(struct state_sync *sync, struct instant deadline);

/* Unlock and let go. true: the caller was the last holder, and frees the object. */
MUST_CHECK bool state_sync_release(struct state_sync *sync);

/* The same, after the other holders have had some seconds to finish. */
MUST_CHECK bool state_sync_release_last(struct state_sync *sync);

#endif
