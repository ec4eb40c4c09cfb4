/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_totals.c - the columns of the totals, and statistics of their slots. */
#include "admin/monitor/monitor_totals.h"

#include <string.h>

enum column {
    COLUMN_HEALTH = 0,
    COLUMN_CONNECTED,
    COLUMN_ENDED,
    COLUMN_FAILED,
    COLUMN_SUM, /* in microseconds */
    COLUMN_TIMED,
    COLUMN_CPU, /* in microseconds */
    COLUMN_MESSAGES,
    COLUMN_DELIVERIES,
    COLUMN_DROPPED,
    COLUMN_COUNT,
};

static const struct history_column column_list[COLUMN_COUNT] = {
    [COLUMN_HEALTH] = { NULL, HISTORY_LAST },
    [COLUMN_CONNECTED] = { NULL, HISTORY_LAST },
    [COLUMN_ENDED] = { NULL, HISTORY_GROWTH },
    [COLUMN_FAILED] = { NULL, HISTORY_GROWTH },
    [COLUMN_SUM] = { NULL, HISTORY_SUM },
    [COLUMN_TIMED] = { NULL, HISTORY_GROWTH },
    [COLUMN_CPU] = { NULL, HISTORY_GROWTH },
    [COLUMN_MESSAGES] = { NULL, HISTORY_GROWTH },
    [COLUMN_DELIVERIES] = { NULL, HISTORY_GROWTH },
    [COLUMN_DROPPED] = { NULL, HISTORY_GROWTH },
};
static const struct admin_columns columns = { column_list, COLUMN_COUNT };

#define PPM             1000000u
#define TREND_SLOTS_MIN 6u
#define MINUTE_NS       (60 * SEC_NS)

/* ---- Notes ---- */

#define COUNTS (sizeof(struct monitor_counts) / sizeof(uint64_t))

/* The counts with what they have lost: history_note() would take one that falls for one that began again. */
static struct monitor_counts
keep_rising(struct monitor_totals *totals, const struct monitor_counts *calls)
{
    uint64_t present[COUNTS];
    uint64_t last[COUNTS];
    uint64_t added[COUNTS];
    struct monitor_counts rising;
    memcpy(present, calls, sizeof(present));
    memcpy(last, &totals->last, sizeof(last));
    memcpy(added, &totals->added, sizeof(added));
    for (size_t i = 0; i < COUNTS; i++) {
        added[i] += present[i] < last[i] ? last[i] - present[i] : 0;
        present[i] += added[i];
    }
    totals->last = *calls;
    memcpy(&totals->added, added, sizeof(added));
    memcpy(&rising, present, sizeof(rising));
    return rising;
}

static uint64_t
last_slot(const struct monitor_totals *totals)
{
    const struct history *history = totals->history->totals.history;
    return history == NULL ? 0 : history_slots(history, HISTORY_HOUR).last;
}

static void
note_times(struct monitor_totals *totals, const uint64_t *before, const uint64_t *present)
{
    uint64_t slot = last_slot(totals);
    struct monitor_times *times = &totals->times[slot % COUNT_OF(totals->times)];
    if (times->slot != slot) {
        *times = (struct monitor_times){ .slot = slot };
    }
    for (uint32_t i = 0; i < LATENCY_BUCKET_COUNT; i++) {
        times->counts[i] += present[i] > before[i] ? (uint32_t)(present[i] - before[i]) : 0;
    }
}

void
monitor_totals_note(
    struct monitor_totals *totals, const struct monitor_note *note, struct instant now)
{
    const struct monitor_counts before = totals->last;
    const struct monitor_counts calls = keep_rising(totals, &note->calls);
    uint64_t values[COLUMN_COUNT] = {
        [COLUMN_HEALTH] = note->health_ppm,
        [COLUMN_CONNECTED] = note->connected_count,
        [COLUMN_ENDED] = calls.ended,
        [COLUMN_FAILED] = calls.failed,
        [COLUMN_SUM] = calls.sum_ns / US_NS,
        [COLUMN_TIMED] = calls.timed,
        [COLUMN_CPU] = calls.cpu_us,
        [COLUMN_MESSAGES] = calls.messages,
        [COLUMN_DELIVERIES] = calls.deliveries,
        [COLUMN_DROPPED] = calls.deliveries_dropped,
    };
    admin_history_note(totals->history, &totals->history->totals, &columns, SPAN_NONE, values, now);
    note_times(totals, before.times, note->calls.times);
}

/* ---- Sums ---- */

/* Slots from `first` on, `count` of them. */
static struct history_sums
sum_slots(
    const struct monitor_totals *totals, enum history_range range, uint64_t first, uint64_t count)
{
    const struct history *history = count == 0 ? NULL : totals->history->totals.history;
    return history_sum(history, range, (struct history_slots){ first, first + count - 1 });
}

static struct monitor_number
value_of(const struct history_sums *sums, enum monitor_metric metric)
{
    const uint64_t *sum = sums->columns;
    switch (metric) {
    case MONITOR_HEALTH_SCORE:
        return monitor_share(sum[COLUMN_HEALTH], sums->slot_count * PPM, 1);
    case MONITOR_LATENCY:
        return monitor_share(sum[COLUMN_SUM], sum[COLUMN_TIMED] * 1000, 1);
    case MONITOR_RATE:
        return monitor_share(sum[COLUMN_ENDED], sums->covered_ms, 1000);
    case MONITOR_FAILED:
        return monitor_share(sum[COLUMN_FAILED], sum[COLUMN_ENDED], 100);
    case MONITOR_CONNECTED:
        return monitor_share(sum[COLUMN_CONNECTED], sums->slot_count, 1);
    }
    return (struct monitor_number){ .known = false };
}

/* The time below which `percent` of the recent calls stayed. */
static struct monitor_number
percentile(const struct monitor_totals *totals, uint32_t percent)
{
    uint64_t counts[LATENCY_BUCKET_COUNT] = { 0 };
    uint64_t calls = 0;
    for (size_t at = 0; at < COUNT_OF(totals->times); at++) {
        const struct monitor_times *times = &totals->times[at];
        bool is_recent = last_slot(totals) - times->slot < COUNT_OF(totals->times);
        for (uint32_t i = 0; is_recent && i < LATENCY_BUCKET_COUNT; i++) {
            counts[i] += times->counts[i];
            calls += times->counts[i];
        }
    }
    uint64_t below = 0;
    for (uint32_t i = 0; i < LATENCY_BUCKET_COUNT && calls > 0; i++) {
        below += counts[i];
        if (below * 100 >= calls * percent) {
            return monitor_ms(latency_bucket_middle_us(i) * US_NS);
        }
    }
    return (struct monitor_number){ .known = false };
}

static struct history_sums
sum_last(const struct monitor_totals *totals, uint64_t duration_ns)
{
    return history_sum(totals->history->totals.history, HISTORY_HOUR,
        history_slots_until(last_slot(totals), duration_ns / history_step_ns(HISTORY_HOUR)));
}

struct monitor_summary
monitor_totals_topics(const struct monitor_totals *totals)
{
    const struct history_sums lately = sum_last(totals, MONITOR_LATELY_NS);
    const uint64_t *sum = lately.columns;
    return (struct monitor_summary){
        .metrics[MONITOR_RATE] = monitor_share(sum[COLUMN_MESSAGES], lately.covered_ms, 1000),
        .metrics[MONITOR_FAILED] =
            monitor_share(sum[COLUMN_DROPPED], sum[COLUMN_DELIVERIES] + sum[COLUMN_DROPPED], 100),
        .ended = sum_last(totals, 60 * MINUTE_NS).columns[COLUMN_MESSAGES],
    };
}

struct monitor_summary
monitor_totals_summary(const struct monitor_totals *totals, uint64_t duration_ns)
{
    const struct history_sums sums = sum_last(totals, duration_ns);
    struct monitor_summary summary = { .cpu_percent = monitor_share(
                                           sums.columns[COLUMN_CPU], sums.covered_ms * 1000, 100) };
    for (uint32_t i = 0; i < MONITOR_METRIC_COUNT; i++) {
        summary.metrics[i] = value_of(&sums, (enum monitor_metric)i);
    }
    summary.p95_ms = percentile(totals, 95);
    summary.p99_ms = percentile(totals, 99);
    summary.ended = sums.columns[COLUMN_ENDED];
    return summary;
}

/* ---- Over time ---- */

enum monitor_trend
monitor_totals_trend(const struct monitor_totals *totals, enum monitor_metric metric)
{
    const struct history *history = totals->history->totals.history;
    if (history == NULL) {
        return MONITOR_TREND_UNKNOWN;
    }
    struct history_slots slots = history_slots(history, HISTORY_HOUR);
    uint64_t third = (slots.last - slots.first + 1) / 3;
    struct history_sums before = sum_slots(totals, HISTORY_HOUR, slots.first, third);
    struct history_sums after = sum_slots(totals, HISTORY_HOUR, slots.last + 1 - third, third);
    struct monitor_number early = value_of(&before, metric);
    struct monitor_number late = value_of(&after, metric);
    if (third * 3 < TREND_SLOTS_MIN || !early.known || !late.known) {
        return MONITOR_TREND_UNKNOWN;
    }
    int64_t tenth = early.billionths / 10;
    return late.billionths > early.billionths + tenth   ? MONITOR_RISING
           : late.billionths < early.billionths - tenth ? MONITOR_FALLING
                                                        : MONITOR_STABLE;
}

bool
monitor_totals_series(const struct monitor_totals *totals, enum monitor_metric metric,
    const struct monitor_range *range, struct now now, struct arena *arena,
    struct monitor_series *series)
{
    enum history_range from = range->hours <= 1 ? HISTORY_HOUR : HISTORY_DAY;
    uint64_t slot_ns = history_step_ns(from);
    uint64_t step = range->step_minutes * MINUTE_NS / slot_ns;
    step = step == 0 ? 1 : step;
    uint64_t count = range->hours * 60 * MINUTE_NS / slot_ns;
    const struct history_slots slots =
        admin_history_window(totals->history, from, count * slot_ns, now.mono);
    const struct instant clock = admin_history_clock(totals->history, now.mono);
    *series = (struct monitor_series){ .list = arena_take(
                                           arena, (count / step + 2) * sizeof(*series->list)) };
    for (uint64_t slot = slots.first - slots.first % step;
         series->list != NULL && slot <= slots.last; slot += step) {
        struct history_sums sums = sum_slots(totals, from, slot, step);
        const struct monitor_point point = {
            /* It is a while ago by both clocks. */
            .at = { .ns = now.wall.ns - ((int64_t)clock.ns - (int64_t)(slot * slot_ns)) },
            .value = value_of(&sums, metric),
        };
        if (point.value.known) {
            series->list[series->count++] = point;
        }
    }
    return series->list != NULL;
}
