/* SPDX-License-Identifier: Apache-2.0 */
/*
 * overload.h - the state of a queue that refuses calls, for the admission of functions and of links.
 *
 * A queue is overloaded from the first call that it has to refuse, until it has refused none for a while. Steady overload is served
 * best by a short queue. Batches need a long one, or the queue would run empty between them. So this module also measures the pause:
 * how far a queue that took every call would have drained between them. It is about zero for steady overload, and the interval for
 * batches. A new overload starts with the longest pause, so a short surge may fill the queue.
 *
 * An overload applies only to calls with about the timeout that caused it, or less. A caller with a short timeout cannot start one for
 * the others.
 */
#ifndef CORE_OVERLOAD_H
#define CORE_OVERLOAD_H

#include "base/instant.h"

/* Zero is the initial state. */
struct overload {
    uint64_t timeout_ns; /* of the call that started it; 0: there is no overload */
    struct instant refused_at;
    struct instant arrived_at; /* the last call, admitted or not */
    uint64_t drained_ns;       /* work that a full queue would have lost by then */
    uint64_t pause_ns;         /* the highest recent value of drained_ns, at most a timeout */
    struct instant pause_at;
    struct instant paused_until; /* the last arrival after a pause of at least half a timeout */
};

struct overload_arrival {
    uint64_t cost_ns; /* for which the call would occupy the queue's server */
    uint64_t timeout_ns;
    uint64_t memory_ns; /* for which the longest pause is remembered */
};

/* Call it for each call, before the decision. */
void overload_note_arrival(
    struct overload *overload, const struct overload_arrival *arrival, struct instant now);

static inline bool
overload_applies(const struct overload *overload, uint64_t timeout_ns)
{
    return overload->timeout_ns > 0 && timeout_ns <= 2 * overload->timeout_ns;
}

void overload_begin(struct overload *overload, uint64_t timeout_ns, struct instant now);
void overload_note_refusal(struct overload *overload, uint64_t timeout_ns, struct instant now);

/* End the overload if no call was refused for `quiet_ns`. */
void overload_expire(struct overload *overload, uint64_t quiet_ns, struct instant now);

#endif
