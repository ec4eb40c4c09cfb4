/* SPDX-License-Identifier: Apache-2.0 */
/* test_monitor_totals.c - what counts that only grow say of the last minutes, the last hour, and the times between. */
#include "admin/monitor/monitor_totals.h"

#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct admin_history history;
static struct monitor_totals past;
static struct monitor_note note;
static struct now now;
static struct mem mem;
static struct arena arena;

static void
set_up(void)
{
    history.offset_ns = 5000 * HISTORY_STEP_NS; /* as with a state database */
    past = (struct monitor_totals){ .history = &history };
    note = (struct monitor_note){ .health_ppm = 1000000, .connected_count = 2 };
    now = (struct now){ .mono = { 100000 * SEC_NS }, .wall = { (int64_t)(900000 * SEC_NS) } };
    mem_init(&mem, (size_t)16 * 1024 * 1024);
    arena_init(&arena, &mem);
    monitor_totals_note(&past, &note, now.mono);
}

static void
tear_down(void)
{
    arena_destroy(&arena);
    admin_history_free(&history);
    ck_assert_uint_eq(history.mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

/* So many calls, each of this duration; then a slot later it is noted. */
static void
pass_with(uint64_t calls, uint64_t failed, uint64_t each_ns)
{
    note.calls.ended += calls;
    note.calls.failed += failed;
    note.calls.timed += calls;
    note.calls.times[latency_bucket((uint32_t)(each_ns / US_NS))] += calls;
    note.calls.sum_ns += calls * each_ns;
    now.mono = instant_after(now.mono, HISTORY_STEP_NS);
    now.wall = wall_after(now.wall, HISTORY_STEP_NS);
    monitor_totals_note(&past, &note, now.mono);
}

static void
expect(struct monitor_number number, double value)
{
    ck_assert(number.known);
    ck_assert_double_eq_tol((double)number.billionths / (double)MONITOR_BILLION, value, 1e-6);
}

static void
expect_percentile(struct monitor_number number, double time_ms)
{
    ck_assert(number.known);
    ck_assert_double_eq_tol((double)number.billionths / 1e9, time_ms, time_ms / 16 + 1e-6);
}

TEST(percentiles_are_within_a_sixteenth_and_forget_calls_after_five_minutes)
{
    for (uint64_t time_us = 600000000; time_us > 100; time_us = time_us * 5 / 7) {
        pass_with(95, 0, time_us * US_NS);
        pass_with(5, 0, 3 * time_us * US_NS);
        for (uint32_t slot = 2; slot < 30; slot++) {
            pass_with(0, 0, 0);
        }
        const struct monitor_summary lately = monitor_totals_summary(&past, MONITOR_LATELY_NS);
        expect_percentile(lately.p95_ms, (double)time_us / 1000);
        expect_percentile(lately.p99_ms, 3 * (double)time_us / 1000);
    }
}

TEST(calls_of_the_last_minutes_have_a_rate_a_mean_and_percentiles)
{
    pass_with(94, 0, 1 * MS_NS);
    pass_with(6, 5, 100 * MS_NS);
    const struct monitor_summary lately = monitor_totals_summary(&past, MONITOR_LATELY_NS);
    ck_assert_uint_eq(lately.ended, 100);
    expect(lately.metrics[MONITOR_RATE], 5);
    expect(lately.metrics[MONITOR_FAILED], 5);
    expect(lately.metrics[MONITOR_LATENCY], 6.94);
    expect(lately.metrics[MONITOR_HEALTH_SCORE], 1);
    expect(lately.metrics[MONITOR_CONNECTED], 2);
    expect_percentile(lately.p95_ms, 100);
    expect_percentile(lately.p99_ms, 100);
}

TEST(without_calls_their_numbers_are_unknown)
{
    pass_with(0, 0, 0);
    const struct monitor_summary lately = monitor_totals_summary(&past, MONITOR_LATELY_NS);
    expect(lately.metrics[MONITOR_RATE], 0);
    ck_assert(!lately.metrics[MONITOR_LATENCY].known);
    ck_assert(!lately.metrics[MONITOR_FAILED].known);
    ck_assert(!lately.p95_ms.known);
    static struct admin_history empty;
    const struct monitor_totals unused = { .history = &empty };
    ck_assert(!monitor_totals_summary(&unused, MONITOR_LATELY_NS).metrics[MONITOR_RATE].known);
}

TEST(what_is_older_than_five_minutes_counts_for_the_hour_only)
{
    pass_with(10, 0, MS_NS);
    for (uint32_t i = 0; i < 31; i++) {
        pass_with(1, 0, MS_NS);
    }
    ck_assert_uint_eq(monitor_totals_summary(&past, MONITOR_LATELY_NS).ended, 30);
    ck_assert_uint_eq(monitor_totals_summary(&past, 3600 * SEC_NS).ended, 41);
}

TEST(a_link_that_goes_with_its_counts_is_no_rush_of_calls)
{
    pass_with(1000, 10, MS_NS);
    note.calls = (struct monitor_counts){ .ended = 400 };
    pass_with(5, 0, MS_NS);
    ck_assert_uint_eq(monitor_totals_summary(&past, MONITOR_LATELY_NS).ended, 1000);
    pass_with(5, 0, MS_NS);
    ck_assert_uint_eq(monitor_totals_summary(&past, MONITOR_LATELY_NS).ended, 1005);
}

static const struct {
    uint64_t first; /* calls in each slot of the first third, and of the last */
    uint64_t last;
    enum monitor_trend trend;
} trends[] = {
    { 10, 10, MONITOR_STABLE },
    { 100, 109, MONITOR_STABLE },
    { 100, 120, MONITOR_RISING },
    { 100, 80, MONITOR_FALLING },
};

TEST_LOOP(a_trend_is_more_than_a_tenth, 0, COUNT_OF(trends))
{
    ck_assert_int_eq(monitor_totals_trend(&past, MONITOR_RATE), MONITOR_TREND_UNKNOWN);
    for (uint32_t i = 0; i < 30; i++) {
        pass_with(i < 15 ? trends[_i].first : trends[_i].last, 0, MS_NS);
    }
    ck_assert_int_eq(monitor_totals_trend(&past, MONITOR_RATE), trends[_i].trend);
    ck_assert_int_eq(monitor_totals_trend(&past, MONITOR_LATENCY), MONITOR_STABLE);
    ck_assert_int_eq(monitor_totals_trend(&past, MONITOR_FAILED), MONITOR_STABLE);
}

TEST(a_series_has_a_point_for_each_step)
{
    struct monitor_series series;
    const struct monitor_range range = { .hours = 1, .step_minutes = 1 };
    for (uint32_t i = 0; i < 18; i++) {
        pass_with(6, 0, MS_NS);
    }
    ck_assert(monitor_totals_series(&past, MONITOR_RATE, &range, now, &arena, &series));
    ck_assert_uint_ge(series.count, 3);
    ck_assert_uint_le(series.count, 4);
    for (size_t i = 0; i < series.count; i++) {
        ck_assert_int_le(series.list[i].at.ns, now.wall.ns);
        ck_assert(
            i == 0 || series.list[i].at.ns - series.list[i - 1].at.ns == 60 * (int64_t)SEC_NS);
    }
    expect(series.list[1].value, 0.6);
}
