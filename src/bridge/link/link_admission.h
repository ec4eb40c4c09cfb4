/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_admission.h - whether a link's queue can take one more call.
 *
 * A call is refused if it would expire in the queue. A batch may fill the queue up to that point. A queue that takes half
 * of a call's time and keeps growing is overload, though, and waiting helps nobody: then the delay is held to a short target until
 * the overload ends.
 */
#ifndef BRIDGE_LINK_LINK_ADMISSION_H
#define BRIDGE_LINK_LINK_ADMISSION_H

#include "bridge/link/link_queue.h"

#define LINK_RESULT_HISTORY 32u

/* The sizes of a function's last two results. */
struct link_result_sizes {
    uint64_t route_id;
    uint32_t sizes[2];
    bool is_refused; /* the function's calls have all been refused since `refused_since` */
    struct instant refused_since;
};

/* Zero is the initial state. Bytes are counted before compression. */
struct link_admission {
    bool busy; /* the queue has not been empty since the last sample */
    struct instant sampled_at;
    uint64_t sampled_sent;
    size_t sampled_backlog;
    uint64_t sampled_rate; /* 0: the link was not busy */
    uint32_t growing;      /* samples in a row in which the backlog grew, or calls were refused */
    struct instant growing_since;
    bool has_refused;    /* a call was refused as too late since the last sample */
    uint64_t longest_ns; /* the most time that a call has had since the queue was empty */
    uint64_t rate;       /* bytes a second that leave a busy queue; valid until: */
    struct instant rate_until;
    struct instant overloaded_until;
    struct link_result_sizes results[LINK_RESULT_HISTORY];
};

/* Call it at intervals while messages wait. `sent` is a running total. */
void link_admission_sample(struct link_admission *admission, const struct link_queue *queue,
    uint64_t sent, struct instant now);

/* The path is interrupted. The backlog that this causes says nothing about the load. */
void link_admission_interrupt(struct link_admission *admission);

/* 0: the path has not been the bottleneck lately. */
static inline uint64_t
link_admission_rate(const struct link_admission *admission, struct instant now)
{
    return instant_reached(admission->rate_until, now) ? 0 : admission->rate;
}

/* Whether to accept a message that must be sent within `time_ns`. */
bool link_admission_allows(struct link_admission *admission, const struct link_queue *queue,
    size_t size, uint64_t time_ns, struct instant now);

/*
 * A call must be refused before it runs, so the size of its result is guessed from earlier ones. When a function's calls have been
 * refused for a while, one is expected to be small, so that its result tests the guess.
 */
void link_admission_note_result(struct link_admission *admission, uint64_t route_id, size_t size);
size_t link_admission_expected_result(
    const struct link_admission *admission, uint64_t route_id, struct instant now);
void link_admission_note_verdict(
    struct link_admission *admission, uint64_t route_id, bool admitted, struct instant now);

#endif
