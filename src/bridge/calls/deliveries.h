/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deliveries.h - flow control where one event causes many messages to the cluster.
 *
 * One result can go to thousands of callers, and the host closes a connection whose queue overflows. So a copy is sent only while its
 * connection is not congested. The host reports congestion only between its turns, so each turn has a budget too. The other callers
 * wait, and share one copy of the answer.
 *
 * The loss of a link sends all its calls to a sibling, as handovers or store queries. Those wait in the same way.
 */
#ifndef BRIDGE_CALLS_DELIVERIES_H
#define BRIDGE_CALLS_DELIVERIES_H

#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"
#include "base/span.h"

/* About the size of an answer's envelope. */
#define DELIVERIES_ENVELOPE_SIZE ((size_t)1024)

struct waiting_answer {
    struct span body; /* follows the struct */
    uint64_t hash;
    uint32_t holder_count;
};

struct deliveries {
    struct mem *mem;
    struct list calls;        /* in CALL_ANSWERED, the oldest first */
    struct list for_siblings; /* calls whose handover or query has not left, the oldest first */
    struct map answers;       /* by their body */
    size_t sent_size;         /* in this turn */
    struct instant turn_at;   /* when it began */
    bool is_due;              /* a caller may wait only for the next turn */
};

void deliveries_init(struct deliveries *deliveries, struct mem *mem);
void deliveries_destroy(struct deliveries *deliveries);

/* false: the turn's budget is spent, and the next turn becomes due. */
bool deliveries_has_budget(struct deliveries *deliveries);

static inline void
deliveries_count(struct deliveries *deliveries, size_t body_size)
{
    deliveries->sent_size += body_size + DELIVERIES_ENVELOPE_SIZE;
}

/* Make a turn due if calls wait, since a connection or a route may have become usable. */
static inline void
deliveries_wake(struct deliveries *deliveries)
{
    deliveries->is_due |= !list_empty(&deliveries->calls) || !list_empty(&deliveries->for_siblings);
}

/* At a tick. false: no new turn is due yet. */
bool deliveries_begin_turn(struct deliveries *deliveries, struct instant now);
struct instant deliveries_deadline(const struct deliveries *deliveries);

/* A copy of `body`, which is shared with the holders of an equal body and hash. NULL: no memory. */
MUST_CHECK struct waiting_answer *deliveries_hold(
    struct deliveries *deliveries, struct span body, uint64_t hash);
void deliveries_release(struct deliveries *deliveries, struct waiting_answer *answer);

#endif
