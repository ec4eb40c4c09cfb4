/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admission.h - admission by delay, for the calls of one function at a worker or an MPREG server.
 *
 * Nobody knows how many calls such a provider runs at once, so its queue shows only in the time that calls take. A function that
 * is merely slow takes the same time for each; in a queue, all calls take longer and longer. Once that is seen, a call is refused
 * if the open calls before it would use up most of its time. One quick answer, or an empty queue, ends that.
 */
#ifndef CORE_MEMBER_ADMISSION_H
#define CORE_MEMBER_ADMISSION_H

#include "base/instant.h"

/* Functions with open calls. One whose place is taken is admitted unchecked. */
#define ADMISSION_QUEUES 256u

struct admission_queue {
    uint64_t key;
    uint32_t open;           /* 0: the place is free */
    uint32_t answers;        /* counts up, and wraps */
    uint32_t longer;         /* calls in a row that took twice first_delay_ns */
    uint64_t first_delay_ns; /* of the delayed calls in a row; 0: the last call was quick */
    uint64_t per_call_ns;    /* delay that each open call adds; 0: no queue was seen */
};

struct admission {
    struct admission_queue queues[ADMISSION_QUEUES];
};

/* Kept with an open call. All zero: it is not counted. */
struct admission_pass {
    struct admission_queue *queue;
    uint32_t answers; /* of the queue, when the call came */
    struct instant at;
    struct instant deadline;
};

/* `key` is a hash of the function and its provider. */
bool admission_allows(
    const struct admission *admission, uint64_t key, struct instant deadline, struct instant now);
struct admission_pass admission_enter(
    struct admission *admission, uint64_t key, struct instant deadline, struct instant now);

/* The call was answered, or else given up. The pass is cleared. */
void admission_leave(struct admission_pass *pass, bool answered, struct instant now);

#endif
