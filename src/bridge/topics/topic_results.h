/* SPDX-License-Identifier: Apache-2.0 */
/* topic_results.h - what can become of a publication, and the books of a stream. */
#ifndef BRIDGE_TOPICS_TOPIC_RESULTS_H
#define BRIDGE_TOPICS_TOPIC_RESULTS_H

#include <stdint.h>

/* The result of a publication on one link. */
enum topic_result {
    TOPIC_PASSED = 0,
    TOPIC_DENIED,
    TOPIC_NO_INTEREST, /* export: the partner has not asked for it; import: no subscriber */
    TOPIC_NOT_CARRIER, /* another link or a sibling carries it */
    /* From here on, a subscriber misses the publication. */
    TOPIC_LINK_DOWN,
    TOPIC_RATE_LIMITED,
    TOPIC_TOO_LARGE,
    TOPIC_QUEUE_FULL,
    TOPIC_EXPIRED,
    TOPIC_NODE_DOWN,
    TOPIC_INVALID,
    TOPIC_LATE_REPLY, /* its request is unknown or too old, or has had too many replies */
    TOPIC_NO_MEMORY,
    TOPIC_DISCARDED,     /* with its backlog */
    TOPIC_DISK_FAILED,   /* it could not be saved, or not be read again */
    TOPIC_SERVER_DENIED, /* by the namespace policy of a subscriber's server */
    TOPIC_UNCERTAIN,     /* it was never confirmed, and sending it again could double it */
};
#define TOPIC_FIRST_LOSS   TOPIC_LINK_DOWN
#define TOPIC_RESULT_COUNT (TOPIC_UNCERTAIN + 1)

/*
 * The publications that an export rule has accepted while the partner may have wanted them. Each of them waits, or has exactly one
 * result. TOPIC_PASSED means that the partner has confirmed it, whichever sibling has sent it.
 */
struct stream_books {
    uint64_t accepted;
    uint64_t waiting;
    uint64_t results[TOPIC_RESULT_COUNT];
};

static inline void
stream_books_add(struct stream_books *sum, const struct stream_books *books)
{
    sum->accepted += books->accepted;
    sum->waiting += books->waiting;
    for (uint32_t i = 0; i < TOPIC_RESULT_COUNT; i++) {
        sum->results[i] += books->results[i];
    }
}

#endif
