/* SPDX-License-Identifier: Apache-2.0 */
/* test_use_clock.c - the time in use, compared with a model that keeps every call. */
#include "admin/ledger/use_clock.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define CALLS 40u

/* The pauses of a job in hours, which repeat. */
static const uint32_t jobs[][5] = {
    { 1, 1, 1, 1, 1 },           /* all day */
    { 24, 24, 24, 24, 24 },      /* nightly */
    { 24, 24, 24, 24, 72 },      /* on weekdays */
    { 168, 169, 168, 167, 168 }, /* weekly, with changes of summer time */
    { 720, 1, 191, 192, 3 },     /* around the longest pause that counts */
};

static uint64_t
model_hours(const uint64_t *hours, uint32_t last)
{
    uint64_t result = 1;
    for (uint32_t i = 0; i < last; i++) {
        uint64_t pause = hours[i + 1] - hours[i];
        if (hours[last] - hours[i] < 192 && pause > 1 && 2 * pause > result) {
            result = 2 * pause;
        }
    }
    return result;
}

TEST_LOOP(a_job_is_in_use_for_twice_its_longest_recent_pause, 0, COUNT_OF(jobs))
{
    uint64_t hours[CALLS + 1] = { 500000 };
    struct use_clock clock = { .state = USE_SERVED };
    for (uint32_t i = 0; i < CALLS; i++) {
        const struct wall now = { (int64_t)(hours[i] * USE_HOUR_NS + SEC_NS) };
        use_clock_note_call(&clock, 0, now);
        ck_assert_uint_eq(clock.left_ns, model_hours(hours, i) * USE_HOUR_NS);
        struct use_clock replayed = { .state = USE_SERVED };
        for (uint32_t k = i + 1; k-- > 0;) {
            use_clock_note_call(&replayed, (hours[i] - hours[k]) * USE_HOUR_NS, now);
        }
        ck_assert_uint_eq(replayed.left_ns, clock.left_ns);
        hours[i + 1] = hours[i] + jobs[_i][i % 5];
        use_clock_advance(&clock, jobs[_i][i % 5] * USE_HOUR_NS);
        ck_assert(use_clock_is_forgotten(&clock) == (jobs[_i][i % 5] == 720));
    }
}
