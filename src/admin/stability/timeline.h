/* SPDX-License-Identifier: Apache-2.0 */
/*
 * timeline.h - the federation's intervals of a link or function, derived from all witnesses.
 *
 * A witness serves a link while it runs and has the link up, and a function while it also has that
 * up. An outage is an unbroken time in which no witness serves.
 * The record of a link or function begins when the first witness has it.
 */
#ifndef ADMIN_STABILITY_TIMELINE_H
#define ADMIN_STABILITY_TIMELINE_H

#include "admin/stability/record.h"

/* A time in which the subject was up, or an outage. An outage is not cut to the window. */
struct period {
    int64_t since_ms;
    int64_t until_ms;
    struct record_state
        state;         /* of an outage: that of its prune, else the one that lasted longest */
    int64_t pruned_ms; /* 0: it has no prune */
    int64_t held_ms;   /* for how long the function was in the tables before its prune */
    bool is_open;      /* it lasts until now */
    bool has_returned; /* a pruned function was served again at its end */
    bool is_of_link;   /* an outage of the link explains its time, and its prune if it has one */
};

typedef void timeline_visit(void *owner, const struct period *period);

/* Visit the periods that touch the window, the oldest first. `visit` must not use the record. */
void timeline_walk(struct record *record, const struct record_subject *subject,
    struct window window, timeline_visit *visit, void *owner);

/* false: the subject has no open outage, or is NULL. */
bool timeline_find_outage(
    struct record *record, const struct record_subject *subject, struct period *outage);

struct timeline_sums {
    int64_t recorded_ms;
    int64_t down_ms;
    uint32_t outages;
    uint32_t own_outages; /* without is_of_link */
    uint32_t flaps;       /* outages by a broken connection */
    uint32_t stalls;
    uint32_t returns;
    uint32_t prunes[PRUNE_REASON_COUNT];
    struct window own;       /* a part of the window that touches each of the own outages */
    uint32_t folded_outages; /* of `outages`, those that a walk does not visit */
    uint32_t folded_own_outages;
    struct window gap; /* the dropped time that these sums lack; it may exceed the window */
};
/* With the folds that lie within the window. */
struct timeline_sums timeline_sum(
    struct record *record, const struct record_subject *subject, struct window window);

/* The length of the period's part within the window. */
static inline int64_t
window_overlap_ms(struct window window, const struct period *period)
{
    return later_ms(0, earlier_ms(period->until_ms, window.until_ms) -
                           later_ms(period->since_ms, window.since_ms));
}

/* Whether the period is an outage, of which the window has more than the end. */
static inline bool
window_has_outage(struct window window, const struct period *period)
{
    return period->state.reason != RECORD_UP &&
           (period->is_open || period->until_ms > window.since_ms);
}

#endif
