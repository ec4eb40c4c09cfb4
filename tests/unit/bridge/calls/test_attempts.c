/* SPDX-License-Identifier: Apache-2.0 */
/* test_attempts.c - whether a call may have run, and whether it may run again, follow from its log. */
#include <stdlib.h>

#include "bridge/calls/attempts.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct {
    const char *name;
    struct attempt log[3];
    bool may_have_run;
    bool allows_another;
} logs[] = {
    { "an unsent call has no entry", { { .outcome = ATTEMPT_UNSENT } }, false, true },
    { "refusals use no repeat", { { .outcome = ATTEMPT_DECLINED }, { .outcome = ATTEMPT_REFUSED } },
        false, true },
    { "an ordinary function runs once", { { .outcome = ATTEMPT_LOST } }, true, false },
    { "so it does at a member", { { .outcome = ATTEMPT_LOST, .session = SESSION_NONE } }, true,
        false },
    { "an idempotent one twice", { { .outcome = ATTEMPT_OPEN, .repeats = 1 } }, true, true },
    { "but not three times",
        { { .outcome = ATTEMPT_OPEN, .repeats = 1 }, { .outcome = ATTEMPT_LOST, .repeats = 1 } },
        true, false },
    { "the first run sets the limit",
        { { .outcome = ATTEMPT_LOST, .repeats = 1 }, { .outcome = ATTEMPT_LOST, .repeats = 3 } },
        true, false },
    { "a refusal does not",
        { { .outcome = ATTEMPT_REFUSED, .repeats = 3 }, { .outcome = ATTEMPT_LOST } }, true,
        false },
    { "leaving an unreachable route is free",
        { { .outcome = ATTEMPT_OPEN, .repeats = 1, .is_free = true }, { .outcome = ATTEMPT_LOST } },
        true, true },
};

TEST_LOOP(the_log_decides, 0, COUNT_OF(logs))
{
    struct call_copy copy = { .attempt_count = 0 };
    struct call call = { .copy = &copy };
    for (size_t i = 0; i < COUNT_OF(logs[_i].log); i++) {
        attempts_add(&call, &logs[_i].log[i]);
    }
    ck_assert_msg(attempts_may_have_run(&call) == logs[_i].may_have_run, "%s", logs[_i].name);
    ck_assert_msg(
        attempts_allow_another(&call, NULL) == logs[_i].allows_another, "%s", logs[_i].name);
}

TEST(the_present_attempt_counts_if_the_call_would_leave_it)
{
    struct call_copy copy = { .attempt_count = 0 };
    struct call call = { .copy = &copy };
    const struct attempt open = { .outcome = ATTEMPT_OPEN };
    ck_assert(!attempts_allow_another(&call, &open));
    call.out.repeats = 1;
    ck_assert(attempts_allow_another(&call, &open));
    call.copy = NULL;
    ck_assert_msg(
        !attempts_allow_another(&call, &open), "without a copy, nothing can be sent again");
}

TEST(a_full_log_allows_no_attempt_and_keeps_the_last_run)
{
    struct call_copy copy = { .attempt_count = 0 };
    struct call call = { .copy = &copy };
    for (uint32_t i = 0; i < CALL_LINKS_MAX; i++) {
        attempts_add(&call, &(struct attempt){ .outcome = ATTEMPT_DECLINED });
        ck_assert(attempts_allow_another(&call, NULL));
    }
    for (uint32_t i = 0; i < 2; i++) {
        attempts_add(&call, &(struct attempt){ .outcome = ATTEMPT_LOST, .repeats = 3 });
        ck_assert(attempts_may_have_run(&call) && !attempts_allow_another(&call, NULL));
    }
}
