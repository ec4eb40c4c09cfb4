/* SPDX-License-Identifier: Apache-2.0 */
/* test_history.c - what a history keeps of its columns, and when it forgets. */
#include "base/history.h"

#include <stdlib.h>

#include "base/span.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define HOUR_SLOTS 360u
#define DAY_SLOTS  288u

static const struct history_column columns[] = {
    { "calls", HISTORY_GROWTH },
    { "functions", HISTORY_LAST },
    { "damped", HISTORY_MOST },
};

static struct mem mem;
static struct history *history;
static struct instant now;

static void
setup(void)
{
    mem_init(&mem, (size_t)1024 * 1024);
    now = (struct instant){ 6000 * SEC_NS }; /* where a slot of both ranges begins */
    history = history_create(&mem, columns, COUNT_OF(columns), now);
    ck_assert_ptr_nonnull(history);
}

static void
teardown(void)
{
    history_free(history);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(setup, teardown)

static void
note_after(uint64_t seconds, uint64_t calls, uint64_t functions, uint64_t damped)
{
    now.ns += seconds * SEC_NS;
    const uint64_t values[] = { calls, functions, damped };
    history_note(history, values, now);
}

static void
expect(enum history_range range, uint64_t slot, const uint32_t *want, uint32_t want_ms)
{
    uint32_t told_ms = 0;
    const uint32_t *got = history_at(history, range, slot, &told_ms);
    ck_assert_ptr_nonnull(got);
    ck_assert_uint_eq(told_ms, want_ms);
    for (size_t i = 0; i < COUNT_OF(columns); i++) {
        ck_assert_msg(got[i] == want[i], "%s of slot %u: %u, want %u", columns[i].name,
            (unsigned)slot, got[i], want[i]);
    }
}
#define EXPECT(range_, slot_, told_ms_, ...)                                                       \
    expect(range_, slot_, (const uint32_t[]){ __VA_ARGS__ }, told_ms_)

static void
expect_nothing(enum history_range range, uint64_t slot)
{
    uint32_t told_ms = 0;
    ck_assert_ptr_null(history_at(history, range, slot, &told_ms));
}

TEST(a_new_history_knows_nothing)
{
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        struct history_slots slots = history_slots(history, (enum history_range)range);
        for (uint64_t slot = slots.first; slot <= slots.last; slot++) {
            expect_nothing((enum history_range)range, slot);
        }
    }
}

TEST(each_kind_keeps_what_it_says)
{
    note_after(10, 5, 100, 1);
    note_after(10, 12, 90, 0);
    EXPECT(HISTORY_HOUR, 600, 10000, 5, 100, 1);
    EXPECT(HISTORY_HOUR, 601, 10000, 7, 90, 0);
    expect_nothing(HISTORY_HOUR, 602);
    EXPECT(HISTORY_DAY, 20, 20000, 12, 90, 1);
}

TEST(a_counter_that_began_again_counts_from_zero)
{
    note_after(10, 50, 0, 0);
    note_after(10, 3, 0, 0);
    EXPECT(HISTORY_HOUR, 601, 10000, 3, 0, 0);
    EXPECT(HISTORY_DAY, 20, 20000, 53, 0, 0);
}

TEST(large_values_are_kept_as_the_largest)
{
    note_after(5, UINT64_MAX, UINT64_MAX, (uint64_t)UINT32_MAX + 1);
    note_after(4, 7, 1, 0);
    EXPECT(HISTORY_HOUR, 600, 9000, UINT32_MAX, 1, UINT32_MAX);
}

TEST(what_was_not_noted_stays_unknown)
{
    note_after(10, 1, 1, 0);
    note_after(50, 9, 2, 0); /* the loop was busy: one note for six slots */
    note_after(10, 10, 3, 0);
    EXPECT(HISTORY_HOUR, 601, 50000, 8, 2, 0);
    for (uint64_t slot = 602; slot < 606; slot++) {
        expect_nothing(HISTORY_HOUR, slot);
    }
    EXPECT(HISTORY_HOUR, 606, 10000, 1, 3, 0);
}

TEST(only_the_range_is_remembered)
{
    for (uint64_t i = 1; i <= 10000; i++) {
        note_after(10, i, i, 0);
    }
    ck_assert_uint_lt(mem.used, history_size(COUNT_OF(columns)));
    struct history_slots hour = history_slots(history, HISTORY_HOUR);
    struct history_slots day = history_slots(history, HISTORY_DAY);
    ck_assert_uint_eq(hour.last - hour.first + 1, HOUR_SLOTS);
    ck_assert_uint_eq(day.last - day.first + 1, DAY_SLOTS);
    expect_nothing(HISTORY_HOUR, hour.first - 1);
    EXPECT(HISTORY_HOUR, hour.first, 10000, 1, 10000 - HOUR_SLOTS + 1, 0);
    EXPECT(HISTORY_HOUR, hour.last, 10000, 1, 10000, 0);
    EXPECT(HISTORY_DAY, day.first, 300000, 30, (uint32_t)(day.first - 19) * 30, 0);
}

TEST(a_long_silence_empties_the_rings)
{
    note_after(10, 1, 1, 1);
    note_after(200000, 2, 2, 0);
    note_after(10, 4, 4, 0);
    struct history_slots hour = history_slots(history, HISTORY_HOUR);
    EXPECT(HISTORY_HOUR, hour.last, 10000, 2, 4, 0);
    for (uint64_t slot = hour.first; slot < hour.last; slot++) {
        expect_nothing(HISTORY_HOUR, slot);
    }
}

TEST(memory_grows_with_time_and_columns_up_to_its_limit)
{
    note_after(10, 1, 0, 0);
    ck_assert_uint_lt(mem.used, 512);
    for (uint64_t i = 2; i < 300; i++) {
        note_after(10800, i, i > 100, i > 200);
    }
    ck_assert_uint_eq(mem.used, history_size(COUNT_OF(columns)));
    struct history_slots month = history_slots(history, HISTORY_MONTH);
    for (uint64_t back = 0; back < 240; back++) {
        EXPECT(HISTORY_MONTH, month.last - back, 10800000, 1, 299 - back > 100, 299 - back > 200);
    }
}

TEST(restored_slots_stay_apart_in_any_order)
{
    note_after(10, 7, 0, 0);
    uint64_t last = history_slots(history, HISTORY_HOUR).last;
    static const uint32_t ages[] = { 4, 1, 64, 359, 8 };
    for (size_t i = 0; i < COUNT_OF(ages); i++) {
        history_restore(
            history, HISTORY_HOUR, last - ages[i], 1000, (const uint32_t[]){ 0, ages[i], i > 2 });
    }
    for (size_t i = 0; i < COUNT_OF(ages); i++) {
        EXPECT(HISTORY_HOUR, last - ages[i], 1000, 0, ages[i], i > 2);
    }
    expect_nothing(HISTORY_HOUR, last - 128);
    EXPECT(HISTORY_HOUR, last, 10000, 7, 0, 0);
}

TEST(note_without_memory_leaves_a_gap)
{
    note_after(10, 1, 0, 0);
    uint64_t first = history_slots(history, HISTORY_HOUR).last;
    mem.cap = mem.used;
    note_after(10, 2, 5, 0);
    EXPECT(HISTORY_HOUR, first, 10000, 1, 0, 0);
    mem.cap = SIZE_MAX;
    note_after(10, 3, 6, 0);
    expect_nothing(HISTORY_HOUR, first + 1);
    EXPECT(HISTORY_HOUR, first + 2, 10000, 1, 6, 0);
}

TEST(without_memory_there_is_none)
{
    struct mem small;
    mem_init(&small, 1);
    ck_assert_ptr_null(history_create(&small, columns, COUNT_OF(columns), now));
    ck_assert_uint_eq(small.used, 0);
}
