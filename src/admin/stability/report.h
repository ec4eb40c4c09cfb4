/* SPDX-License-Identifier: Apache-2.0 */
/* report.h - the record's intervals in requests and answers. */
#ifndef ADMIN_STABILITY_REPORT_H
#define ADMIN_STABILITY_REPORT_H

#include "admin/admin.h"
#include "admin/stability/timeline.h"
#include "core/json/json_put.h"

#define REPORT_BARS_MAX 400u

/* The query's `since` and `until`; without `since`, the `default_ms` before the end. false: answered with 400. */
MUST_CHECK bool report_read_window(
    const struct admin_call *call, int64_t default_ms, struct window *window);

/* Whether the function has this name, before or after policy. */
static inline bool
report_has_name(const struct record_subject *subject, struct span name)
{
    return span_equal(subject->key.name, name) || span_equal(subject->source, name);
}

/* The part of the window from the day of its first call until a week after its last one. */
struct window report_time_in_use(
    const struct record *record, const struct record_subject *subject, struct window window);
bool report_is_in_use(
    const struct record *record, const struct record_subject *subject, struct window window);

/* In millionths, rounded down. `recorded_ms` is above 0. */
uint32_t report_availability_ppm(int64_t recorded_ms, int64_t down_ms);

/* A function, for a later step of an answer. The record may drop it meanwhile. */
struct report_ref {
    const struct record_link *link;
    uint64_t cursor; /* of map_scan(), before it */
    uint64_t id;
};

/* NULL: it was dropped. */
const struct record_subject *report_resolve(struct report_ref ref);

struct report_options {
    struct window window;
    uint64_t limit;   /* of the outages that are listed; the newest ones are */
    uint64_t bars;    /* equal parts of the window; at most REPORT_BARS_MAX */
    bool is_own_only; /* the list leaves out the outages of the function's link */
};

/* These write members of an open object. A time of 0, and a share of no time, are null. */
void report_put_time(struct json_writer *json, const char *key, int64_t at_ms);
void report_put_availability(
    struct json_writer *json, const char *key, int64_t recorded_ms, int64_t down_ms);
void report_put_names(struct json_writer *json, const struct record_subject *function);
/* `sums` are those of the options' window. false: the list has fewer outages than the count. */
bool report_put_figures(struct json_writer *json, struct record *record,
    const struct record_subject *subject, const struct timeline_sums *sums,
    const struct report_options *options);

#endif
