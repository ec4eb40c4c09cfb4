/* SPDX-License-Identifier: Apache-2.0 */
/* test_worker_silence.c - which silences of a worker's process are hangs. */
#include "base/instant.h"
#include "host/loop/worker_silence.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static void
cancel(struct worker_silence *silence, uint64_t number, uint64_t of_count, uint64_t deadline_s)
{
    const struct worker_call_counts counts = { .total = of_count, .awaited = of_count };
    worker_silence_note_cancel(silence, counts, number, deadline_s * SEC_NS);
}

/* With a limit of a minute, for a process that has had work from the time 0 on. */
static bool
hangs_at(struct worker_silence *silence, uint64_t now_s)
{
    silence->owed_ns = now_s * SEC_NS;
    return worker_silence_is_hang(silence, 60 * SEC_NS, now_s * SEC_NS);
}

TEST(a_hang_needs_a_timeout_and_the_whole_limit)
{
    struct worker_silence silence = { 0 };
    ck_assert(!hangs_at(&silence, 3600));
    cancel(&silence, 1, 1, 30);
    ck_assert(!hangs_at(&silence, 59));
    ck_assert(hangs_at(&silence, 60));
    ck_assert(!worker_silence_is_hang(&silence, 0, 60 * SEC_NS));
    worker_silence_note_idle(&silence);
    ck_assert(!hangs_at(&silence, 3600));
}

TEST(a_long_call_has_until_its_deadline_even_if_its_caller_leaves)
{
    struct worker_silence silence = { 0 };
    cancel(&silence, 2, 2, 30);
    ck_assert(!hangs_at(&silence, 100));
    cancel(&silence, 1, 2, 600);
    ck_assert(!hangs_at(&silence, 590));
    ck_assert(hangs_at(&silence, 600));
}

TEST(later_calls_do_not_postpone_a_hang)
{
    struct worker_silence silence = { 0 };
    cancel(&silence, 1, 1, 30);
    cancel(&silence, 2, 9, 600);
    ck_assert(hangs_at(&silence, 60));
}

TEST(hangs_in_a_row_double_the_limit_four_times)
{
    static const uint64_t limits_s[] = { 60, 120, 240, 480, 960, 960 };
    struct worker_silence silence = { 0 };
    for (size_t i = 0; i < COUNT_OF(limits_s); i++) {
        worker_silence_note_end(&silence, false);
        cancel(&silence, 1, 1, 30);
        ck_assert(!hangs_at(&silence, limits_s[i] - 1));
        ck_assert(hangs_at(&silence, limits_s[i]));
        worker_silence_note_end(&silence, true);
    }
}
