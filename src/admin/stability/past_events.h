/* SPDX-License-Identifier: Apache-2.0 */
/* past_events.h - finds the newest prunes and returns of a period in the record, in small steps. */
#ifndef ADMIN_STABILITY_PAST_EVENTS_H
#define ADMIN_STABILITY_PAST_EVENTS_H

#include "admin/stability/gaps.h"
#include "admin/stability/prunes.h"
#include "admin/stability/report.h"

struct past_event {
    int64_t at_ms;
    enum rib_event_kind kind;
    struct period outage;
    struct report_ref function; /* zeroed: it holds the place of an event that the caller has */
};

/* The caller sets the members up to `events` and `gaps`, and zeroes the rest. */
struct past_events {
    struct window window;
    const bool *kinds;              /* by enum rib_event_kind */
    const struct record_link *only; /* or NULL */
    struct span reason;             /* empty: any */
    struct span function;           /* likewise */
    size_t limit;
    struct past_event *events; /* has `limit` items; a heap with the oldest on top */
    size_t count;
    struct gaps gaps; /* the search adds the times of which marks were dropped */
    bool has_more;    /* an event was beyond the limit */
    struct report_ref position;
    bool is_in_link;
};

/* Keep the event if it is among the newest. */
void past_events_offer(struct past_events *past, const struct past_event *event);
/* Read one more function. false: all are read. */
bool past_events_search(struct past_events *past, struct record *record);
/* Remove the oldest one. There is one. */
struct past_event past_events_pop(struct past_events *past);

#endif
