/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_figures.h - figures of calls that `usage`, `top` and `links` show alike. */
#ifndef CTL_SHOW_CTL_FIGURES_H
#define CTL_SHOW_CTL_FIGURES_H

#include "base/reason.h"
#include "ctl/show/ctl_view.h"

#define CTL_LATENCY_HEADS "p50/p95/p99 ms", "PATH ms", "PARTNER ms"

/* Of a row of /v1/usage or /v1/usage/recent. One cell for each head: "0.85/2.1/14", or empty. */
struct ctl_latency {
    char cells[3][48];
};
struct ctl_latency ctl_latency_of(const json_t *row);

/* The row's function; "(all)" for the row of a link, "(other)" for calls without a name. */
const char *ctl_latency_subject(const json_t *row);

/* The row's link; in a group, its member. */
const char *ctl_latency_link(const json_t *row);

/* The ended calls of an item of /v1/links. */
struct ctl_calls {
    double out;
    double in;
    double failed;  /* of both: the function returned an error */
    double refused; /* the call did not reach it, or no answer came */
};
struct ctl_calls ctl_calls_of(const json_t *link);

/* A window of a link's health.availability, rounded down: 100 is shown for a link that was never away. */
double ctl_up_percent(const json_t *health, const char *window);

/* A member with counts by reason, as "3 error, 20 too_large". */
struct reason ctl_list_counts(const json_t *row, const char *key);

/* The link's state; "unused" for a free place of max_bridges. */
const char *ctl_link_state(const json_t *link);

/* An event of /v1/events as a row of three columns: time, kind and description. */
void ctl_event_add_row(struct ctl_table *table, const json_t *event);

#endif
