/* SPDX-License-Identifier: Apache-2.0 */
/* state_sync.c - a mutex, a condition on the monotonic clock, and a count of holders. */
#include "state/state_sync.h"

#include <time.h>

#include "host/system/thread.h"

#define FINISH_NS (3 * SEC_NS)

void
state_sync_init(struct state_sync *sync)
{
    pthread_condattr_t attributes;
    (void)pthread_condattr_init(&attributes);
    (void)pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&sync->changed, &attributes);
    (void)pthread_condattr_destroy(&attributes);
    (void)pthread_mutex_init(&sync->mutex, NULL);
    sync->holders = 1;
}

void
state_sync_lock(struct state_sync *sync)
{
    (void)pthread_mutex_lock(&sync->mutex);
}

void
state_sync_unlock(struct state_sync *sync)
{
    (void)pthread_mutex_unlock(&sync->mutex);
}

struct instant
state_sync_after(uint64_t delay_ns)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (struct instant){ (uint64_t)now.tv_sec * SEC_NS + (uint64_t)now.tv_nsec + delay_ns };
}

void
state_sync_notify(struct state_sync *sync)
{
    (void)pthread_cond_broadcast(&sync->changed);
}

bool
state_sync_wait(struct state_sync *sync, struct instant deadline)
{
    const struct timespec until = { .tv_sec = (time_t)(deadline.ns / SEC_NS),
        .tv_nsec = (long)(deadline.ns % SEC_NS) };
    return pthread_cond_timedwait(&sync->changed, &sync->mutex, &until) == 0;
}

bool
state_sync_spawn(struct state_sync *sync, void *(*run)(void *self), void *self)
{
    state_sync_lock(sync);
    bool started = thread_start(run, self);
    sync->holders += started;
    state_sync_unlock(sync);
    return started;
}

bool
state_sync_release(struct state_sync *sync)
{
    bool is_last = --sync->holders == 0;
    state_sync_notify(sync);
    state_sync_unlock(sync);
    if (is_last) {
        (void)pthread_cond_destroy(&sync->changed);
        (void)pthread_mutex_destroy(&sync->mutex);
    }
    return is_last;
}

bool
state_sync_release_last(struct state_sync *sync)
{
    const struct instant deadline = state_sync_after(FINISH_NS);
    state_sync_notify(sync);
    while (sync->holders > 1 && state_sync_wait(sync, deadline)) {
    }
    return state_sync_release(sync);
}
