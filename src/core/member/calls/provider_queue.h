/* SPDX-License-Identifier: Apache-2.0 */
/*
 * provider_queue.h - what a provider's answers reveal about its queue of calls of one function.
 *
 * Nobody knows how many calls a worker or an MPREG server runs at once, and a delay alone does not tell a slow function from a queue.
 * The order of the answers does. The front is the newest call that has been answered: older calls have started. Only the calls
 * behind the front can be waiting, and its delay is about the shortest that any call has now. A function without a queue keeps that
 * delay, however many calls are open and however long some of them take.
 *
 * A jumper is a call that is answered much sooner than the others, as from a cache or by a check of its arguments. Jumpers are left
 * out of all measurements, unless over 30 % of the calls succeed this way: refusing calls would then lose more than it saves. That
 * ends a limit, and lasts until the share is below 24 %.
 *
 * A straggler is a call that expires without a queue: newer calls were answered in time, or it was alone. Stragglers weigh against the
 * evidence of a queue, and many of them end a limit.
 *
 * Answers that come after their deadline count too. They show that the provider works for nothing.
 */
#ifndef CORE_MEMBER_PROVIDER_QUEUE_H
#define CORE_MEMBER_PROVIDER_QUEUE_H

#include "base/instant.h"

/* A few answers of the front in a row. The queue grows if both values rise from round to round. */
struct provider_round {
    uint64_t least_delay_ns;
    uint64_t behind; /* calls behind the front, at the round's end */
};

struct provider_sample {
    uint64_t ahead;
    uint64_t delay_ns;
};

/* Zero is the initial state. */
struct provider_queue {
    uint32_t open; /* calls for which somebody waits */
    uint64_t sent; /* calls are numbered from 1 */
    struct instant sent_at;
    uint64_t front; /* the number of that call */
    struct instant front_at;
    uint64_t front_delay_ns;
    uint64_t overtakers;    /* answered calls behind the front that are no jumpers, in sixteenths */
    uint64_t base_delay_ns; /* of a call that does not wait */
    uint64_t error_ns;      /* the mean error of predicted delays */
    bool runs_expired;      /* the provider has started a call after its deadline */

    uint64_t usual_delay_ns; /* a moving average, without jumpers */
    uint32_t recent_calls;
    uint32_t recent_quick_results; /* of those, whether taken for jumpers or not */
    bool has_many_quick;           /* so none of them is a jumper */
    uint32_t jumpers;              /* a running total */
    uint32_t front_jumpers;        /* when the front was sent */
    uint32_t quick_answers;        /* in a row, of calls that were alone */
    struct provider_sample
        deepest_late; /* the late call with the most calls ahead, since the last timely answer */

    /* Throughput while calls wait. Both sums decay. */
    struct instant answered_at;
    uint64_t busy_ns;
    uint64_t busy_answers; /* in sixteenths */
    uint64_t per_call_ns;  /* their quotient; 0: unknown */

    struct provider_round round;
    struct provider_round last_round;
    struct instant round_began;
    uint32_t round_answers;
    uint32_t growing_rounds;

    /* Answers of about the last two timeouts. */
    uint32_t timely;
    uint32_t wasted;     /* calls that waited until they expired, while other calls waited */
    uint32_t stragglers; /* in sixteenths; they fade more slowly */
    struct instant halved_at;
    struct instant progress_at;     /* the last answer; of a slow function, the last timely one */
    uint32_t unanswered;            /* calls that have expired since */
    uint64_t unanswered_timeout_ns; /* of those, within a factor of two */
};

struct provider_call {
    uint64_t number;
    uint64_t timeout_ns;
    uint64_t predicted_ns;
    struct instant sent_at;
    uint32_t jumpers; /* when it was sent */
    uint64_t ahead;   /* calls behind the front then, expired ones included */
    bool was_alone;   /* no call was waiting before it */
};

/* The calls that a new one would wait for. */
uint64_t provider_queue_length(
    const struct provider_queue *queue, uint64_t timeout_ns, struct instant now);

/* The delay of a new call if the provider's throughput is at its limit. */
uint64_t provider_queue_predict(
    const struct provider_queue *queue, uint64_t timeout_ns, struct instant now);

/* Evidence of a queue: the delay grows with the number of calls; or calls wait while the provider works for expired ones. */
bool provider_queue_is_growing(const struct provider_queue *queue);
bool provider_queue_wastes_work(const struct provider_queue *queue, uint64_t timeout_ns);

/*
 * Evidence of a queue at a provider that stops expired calls: it starts each call too late to finish it, so it answers none. Only a
 * function that needs a large part of its timeout gets there without other evidence.
 */
bool provider_queue_has_stalled(
    const struct provider_queue *queue, uint64_t timeout_ns, struct instant now);

/* A provider that has been idle for one and a half timeouts may have changed, and is measured anew. */
void provider_queue_forget_if_idle(
    struct provider_queue *queue, uint64_t timeout_ns, struct instant now);

/* The call counts as open until provider_queue_close(). */
struct provider_call provider_queue_send(
    struct provider_queue *queue, uint64_t timeout_ns, struct instant now);
void provider_queue_close(struct provider_queue *queue);

enum provider_answer {
    PROVIDER_ANSWER_TIMELY = 0,
    PROVIDER_ANSWER_ERROR,   /* in time */
    PROVIDER_ANSWER_LATE,    /* a result for a call that was given up */
    PROVIDER_ANSWER_SKIPPED, /* an error for such a call, which probably has not run */
};

/* For a closed call that was not answered. */
void provider_queue_note_abandoned(
    struct provider_queue *queue, const struct provider_call *call, struct instant now);

/* The call reaches the provider only now. Calls that were given up meanwhile are taken for older ones, and so not behind it. */
void provider_queue_note_forwarded(const struct provider_queue *queue, struct provider_call *call);

/* For a closed call that has never reached the provider. Like a jumper, it takes no place in the queue. */
void provider_queue_note_unsent(struct provider_queue *queue, const struct provider_call *call);

/* For a closed call. */
void provider_queue_note_answer(struct provider_queue *queue, const struct provider_call *call,
    enum provider_answer answer, struct instant now);

#endif
