/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admission.h - whether a worker or an MPREG server gets one more call of a function.
 *
 * Every call is admitted until the provider's answers prove that it has a queue (provider_queue.h), and that queue would make the
 * call late. That starts an overload (core/overload.h), during which the queue is kept just long enough to keep the provider busy.
 * Admitted calls keep measuring the provider, and the overload ends when no call is refused any more.
 */
#ifndef CORE_MEMBER_ADMISSION_H
#define CORE_MEMBER_ADMISSION_H

#include "core/member/calls/provider_queue.h"
#include "core/overload.h"

/* Functions with open calls. One whose slot is taken is admitted unchecked. */
#define ADMISSION_QUEUES 256u

/* Calls that were given up, whose late answers are recognised. The others only make the evidence coarser. */
#define ADMISSION_ABANDONED 1024u

struct admission_queue {
    uint64_t key;
    uint64_t generation; /* changes when another function takes the slot */
    struct provider_queue provider;
    struct overload overload;
    bool is_sustained; /* the overload has outlasted a surge */
};

/* Kept with an open call. All zero: it is not counted. */
struct admission_pass {
    struct admission_queue *queue;
    struct provider_call call;
};

struct admission_abandoned {
    uint64_t ticket;
    uint64_t generation;
    struct admission_pass pass; /* all zero: the slot is free */
};

struct admission {
    bool admits_all;
    uint64_t generations;
    struct admission_queue queues[ADMISSION_QUEUES];
    struct admission_abandoned abandoned[ADMISSION_ABANDONED];
};

/* Call it once for each call. `key` is a hash of the function and its provider. */
bool admission_allows(
    struct admission *admission, uint64_t key, struct instant deadline, struct instant now);
struct admission_pass admission_enter(
    struct admission *admission, uint64_t key, struct instant deadline, struct instant now);

/* The call was answered; or it was given up, and the provider may still answer it. Both clear the pass. */
void admission_note_answer(struct admission_pass *pass, bool succeeded, struct instant now);
void admission_abandon(
    struct admission *admission, struct admission_pass *pass, uint64_t ticket, struct instant now);

/* The call has waited in a queue of ours, and goes to the provider now. */
void admission_note_forwarded(struct admission_pass *pass);

/* The call was given up before it reached the provider. This clears the pass too. */
void admission_note_unsent(struct admission_pass *pass);

/* An answer for which nobody waits. Unknown tickets are ignored. */
void admission_note_late_answer(
    struct admission *admission, uint64_t ticket, bool succeeded, struct instant now);

#endif
