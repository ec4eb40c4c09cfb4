/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_admission.h - whether a link's queue can take one more call or result.
 *
 * The link knows its queue and measures its rate, so it needs no further evidence: the first message that would expire in the queue
 * starts an overload (core/overload.h). If calls then keep coming faster than they leave, waiting helps nobody, and the wait is held
 * to a short target. A surge or a batch may fill the queue up to its deadlines. After a surge, the next overload is taken for one
 * too, and gets longer to prove otherwise.
 */
#ifndef BRIDGE_LINK_LINK_ADMISSION_H
#define BRIDGE_LINK_LINK_ADMISSION_H

#include "bridge/protocol/link_queue.h"
#include "core/overload.h"

#define LINK_RESULT_HISTORY 32u

/* The smallest of a function's recent results, in the current group of results and in the one before. */
struct link_result_sizes {
    uint64_t route_id;
    uint32_t smallest[2];
    uint32_t group_count;
    struct instant valid_until;
    bool is_refused; /* a call was refused since the last result */
};

/* Zero is the initial state. Bytes are counted before compression. */
struct link_admission {
    bool busy; /* the queue has not been empty since the last sample */
    struct instant sampled_at;
    uint64_t sampled_sent;
    uint64_t sampled_rate; /* 0: the link was not busy */
    uint64_t rate;         /* bytes a second that leave a busy queue; valid until: */
    struct instant rate_until;
    bool rate_is_old;          /* the link has been idle since it was measured */
    size_t doomed[LINK_LANES]; /* bytes that will expire unsent, as of the last sample */
    struct overload overload;
    struct instant overloaded_at;
    bool expects_surge; /* the last overload was short */
    struct link_result_sizes results[LINK_RESULT_HISTORY];
};

enum link_demand_kind {
    LINK_DEMAND_CALL = 0,
    LINK_DEMAND_EXPECTED_RESULT, /* of a call that has not run yet; its size is a guess */
    LINK_DEMAND_RESULT,          /* its call has run, so it may wait longer */
};

struct link_demand {
    enum link_demand_kind kind;
    size_t size;
    uint64_t time_ns; /* within which it must be sent */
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

bool link_admission_allows(struct link_admission *admission, const struct link_queue *queue,
    const struct link_demand *demand, struct instant now);

/*
 * To refuse a call before it runs, the size of its result is guessed: it is the smallest of the function's recent results. The guess
 * lasts for 1.5 s after the last result, or after the first call that it refuses. Then it is 0, so that the next call runs and renews it.
 */
void link_admission_note_result(
    struct link_admission *admission, uint64_t route_id, size_t size, struct instant now);
size_t link_admission_expected_result(
    const struct link_admission *admission, uint64_t route_id, struct instant now);
void link_admission_note_refused_call(
    struct link_admission *admission, uint64_t route_id, struct instant now);

#endif
