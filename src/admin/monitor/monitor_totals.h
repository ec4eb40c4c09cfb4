/* SPDX-License-Identifier: Apache-2.0 */
/*
 * monitor_totals.h - the totals of the process in the history, and the rates, percentiles and trends that follow from them.
 *
 * They are noted in each round of the history, and also before each page, which then includes the present slot.
 */
#ifndef ADMIN_MONITOR_MONITOR_TOTALS_H
#define ADMIN_MONITOR_MONITOR_TOTALS_H

#include "admin/history/admin_history.h"
#include "admin/monitor/monitor_number.h"
#include "base/arena.h"
#include "base/instant.h"
#include "base/latency_bucket.h"

/* What "lately" means. */
#define MONITOR_LATELY_NS (UINT64_C(300) * SEC_NS)

/* Calls that ended, and other counts, since the start of the program. Numbers of 64 bits only. */
struct monitor_counts {
    uint64_t ended;
    uint64_t failed; /* of them */
    uint64_t timed;  /* of them, those in sum_ns */
    uint64_t sum_ns;
    uint64_t times[LATENCY_BUCKET_COUNT]; /* calls by latency_bucket(), for percentiles */
    uint64_t cpu_us;                      /* of the event loop's thread */
    uint64_t messages;                    /* of topics: published here or received */
    uint64_t deliveries;                  /* of those, to subscribers and nodes */
    uint64_t deliveries_dropped;
};

struct monitor_note {
    struct monitor_counts calls;
    uint32_t health_ppm;
    uint32_t connected_count;
};

/* The call times of one slot of the history, which has no capacity for so many columns. */
struct monitor_times {
    uint64_t slot;
    uint32_t counts[LATENCY_BUCKET_COUNT];
};

/* Zeroed, except for `history`, is new. */
struct monitor_totals {
    struct admin_history *history;
    uint64_t round;             /* of the history, in which they were noted last */
    struct monitor_counts last; /* as they were noted */
    struct monitor_counts
        added; /* to each, so that it never falls: a link that goes takes its counts along */
    struct monitor_times times[MONITOR_LATELY_NS / HISTORY_STEP_NS]; /* a ring */
};

void monitor_totals_note(
    struct monitor_totals *totals, const struct monitor_note *note, struct instant now);

enum monitor_metric {
    MONITOR_HEALTH_SCORE = 0,
    MONITOR_LATENCY, /* mean, in ms */
    MONITOR_RATE,    /* calls a second */
    MONITOR_FAILED,  /* percent */
    MONITOR_CONNECTED,
};
#define MONITOR_METRIC_COUNT (MONITOR_CONNECTED + 1)

/* Numbers are unknown where there was nothing to measure. */
struct monitor_summary {
    struct monitor_number metrics[MONITOR_METRIC_COUNT];
    struct monitor_number p95_ms; /* always of MONITOR_LATELY_NS; off by at most a sixteenth */
    struct monitor_number p99_ms;
    struct monitor_number cpu_percent; /* of one core */
    uint64_t ended;
};
/* The summary of the last `duration_ns`, which is at most an hour. */
struct monitor_summary monitor_totals_summary(
    const struct monitor_totals *totals, uint64_t duration_ns);
/* Of topics: the rate and the dropped share lately, and in `ended` the messages of the last hour. */
struct monitor_summary monitor_totals_topics(const struct monitor_totals *totals);

enum monitor_trend {
    MONITOR_TREND_UNKNOWN = 0,
    MONITOR_STABLE,
    MONITOR_RISING, /* by more than a tenth, from the first third of the last hour to the last */
    MONITOR_FALLING,
};
enum monitor_trend monitor_totals_trend(
    const struct monitor_totals *totals, enum monitor_metric metric);

struct monitor_point {
    struct wall at;
    struct monitor_number value;
};

struct monitor_series {
    struct monitor_point *list; /* the oldest first; without those of which nothing is known */
    size_t count;
};

struct monitor_range {
    uint32_t hours;        /* from now back, 1 to 24 */
    uint32_t step_minutes; /* between two points; longer ranges have none closer than 5 */
};

/* Into the arena. false: no memory. */
MUST_CHECK bool monitor_totals_series(const struct monitor_totals *totals,
    enum monitor_metric metric, const struct monitor_range *range, struct now now,
    struct arena *arena, struct monitor_series *series);

#endif
