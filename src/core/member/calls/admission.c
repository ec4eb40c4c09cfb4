/* SPDX-License-Identifier: Apache-2.0 */
/* admission.c - see admission.h. */
#include "core/member/calls/admission.h"

#include <stddef.h>

#include "base/minmax.h"

/* A call is delayed if it takes more than this part of its time. */
#define DELAYED_PART 16u

/* So many calls in a row must confirm that the delay has doubled, and one more for each OPEN_PER_SAMPLE open calls. */
#define GROWTH_SAMPLES  3u
#define OPEN_PER_SAMPLE 16u

/* The rest of a call's time is a margin for the estimate and for the way back. */
static uint64_t
usable_ns(struct instant from, struct instant deadline)
{
    return instant_between(from, deadline) / 4 * 3;
}

bool
admission_allows(
    const struct admission *admission, uint64_t key, struct instant deadline, struct instant now)
{
    const struct admission_queue *queue = &admission->queues[key % ADMISSION_QUEUES];
    return queue->per_call_ns == 0 || queue->key != key ||
           queue->open < usable_ns(now, deadline) / queue->per_call_ns;
}

struct admission_pass
admission_enter(
    struct admission *admission, uint64_t key, struct instant deadline, struct instant now)
{
    struct admission_queue *queue = &admission->queues[key % ADMISSION_QUEUES];
    if (queue->open > 0 && queue->key != key) {
        return (struct admission_pass){ .queue = NULL };
    }
    queue->key = key;
    queue->open++;
    return (struct admission_pass){ queue, queue->answers, now, deadline };
}

void
admission_leave(struct admission_pass *pass, bool answered, struct instant now)
{
    struct admission_queue *queue = pass->queue;
    if (queue == NULL) {
        return;
    }
    pass->queue = NULL;
    uint64_t took_ns = instant_between(pass->at, now);
    queue->answers += answered;
    if (--queue->open == 0 ||
        (answered && took_ns <= instant_between(pass->at, pass->deadline) / DELAYED_PART)) {
        queue->longer = 0;
        queue->first_delay_ns = queue->per_call_ns = 0;
        return;
    }
    if (!answered && took_ns < usable_ns(pass->at, pass->deadline)) {
        return; /* its caller left early, which says nothing */
    }
    queue->first_delay_ns = queue->first_delay_ns == 0 ? took_ns : queue->first_delay_ns;
    queue->longer = took_ns >= 2 * queue->first_delay_ns ? queue->longer + 1 : 0;
    if (queue->per_call_ns > 0 || queue->longer >= GROWTH_SAMPLES + queue->open / OPEN_PER_SAMPLE) {
        queue->per_call_ns = max_u64(took_ns / max_u64(queue->answers - pass->answers, 1), 1);
    }
}
