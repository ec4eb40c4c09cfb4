/* SPDX-License-Identifier: Apache-2.0 */
/* test_admission.c - a provider with a queue keeps answering under overload, and one that is only slow is never refused. */
#include "core/member/calls/admission.h"

#include <check.h>
#include <stdlib.h>

#include "base/prng.h"
#include "base/span.h"
#include "tests/support/check_failed.h"

#define CALLS_MAX 20000u

/* A provider that starts its calls in order, in virtual milliseconds. */
static const struct load {
    const char *name;
    uint32_t threads;
    uint32_t work_ms;
    uint32_t spread_ms; /* added to work_ms at random */
    uint32_t every_ms;
    uint32_t time_ms; /* of a call */
    uint32_t lasts_ms;
    bool skips_expired;
    bool is_overload;
} loads[] = {
    { "twice the capacity", 1, 50, 0, 25, 2000, 15000, true, true },
    { "and runs expired calls", 1, 50, 0, 25, 2000, 15000, false, true },
    { "eight threads, uneven work", 8, 40, 80, 5, 2000, 20000, false, true },
    { "the default time", 1, 50, 0, 25, 30000, 200000, false, true },
    { "ten times the capacity", 1, 50, 0, 5, 2000, 60000, true, true },
    { "below the capacity", 1, 20, 40, 50, 2000, 60000, false, false },
    { "a batch that fits its time", 1, 50, 0, 1, 30000, 400, false, false },
    { "slow, and without a queue", 9999, 10000, 0, 10, 30000, 60000, false, false },
    { "any duration, without a queue", 9999, 1, 15000, 10, 30000, 120000, false, false },
};

static struct open_call {
    struct admission_pass pass;
    uint32_t deadline_ms;
    uint32_t done_ms;
} calls[CALLS_MAX];

static struct instant
at(uint32_t ms)
{
    return (struct instant){ .ns = ms * MS_NS };
}

/* When the call's answer comes; after its deadline if it is skipped. */
static uint32_t
schedule(const struct load *load, uint32_t *free_ms, uint32_t now_ms, uint32_t work_ms)
{
    uint32_t *first = free_ms;
    for (uint32_t i = 1; i<load->threads && * first> now_ms; i++) {
        first = free_ms[i] < *first ? &free_ms[i] : first;
    }
    uint32_t start_ms = *first > now_ms ? *first : now_ms;
    if (!load->skips_expired || start_ms < now_ms + load->time_ms) {
        *first = start_ms + work_ms;
    }
    return start_ms + work_ms;
}

START_TEST(only_a_queue_that_would_outlast_the_call_refuses_it)
{
    static struct admission admission;
    static uint32_t free_ms[9999];
    const struct load *load = &loads[_i];
    struct prng prng = { .state = 7 };
    uint32_t count = 0;
    uint32_t oldest = 0;
    uint32_t answered = 0;
    uint32_t refused = 0;
    memset(free_ms, 0, sizeof(free_ms));
    for (uint32_t now = 0; now < load->lasts_ms || oldest < count; now += load->every_ms) {
        for (uint32_t i = oldest; i < count; i++) {
            struct open_call *call = &calls[i];
            bool in_time = call->done_ms <= call->deadline_ms;
            if (call->pass.queue != NULL && now >= (in_time ? call->done_ms : call->deadline_ms)) {
                answered += in_time;
                admission_leave(&call->pass, in_time, at(now));
            }
            oldest += i == oldest && call->pass.queue == NULL;
        }
        uint32_t deadline_ms = now + load->time_ms;
        if (now < load->lasts_ms && !admission_allows(&admission, 1, at(deadline_ms), at(now))) {
            refused++;
        } else if (now < load->lasts_ms) {
            uint32_t work_ms = load->work_ms + (uint32_t)prng_below(&prng, load->spread_ms + 1);
            calls[count++] =
                (struct open_call){ admission_enter(&admission, 1, at(deadline_ms), at(now)),
                    deadline_ms, schedule(load, free_ms, now, work_ms) };
        }
    }
    uint32_t capacity = load->threads * load->lasts_ms / (load->work_ms + load->spread_ms / 2);
    if (load->is_overload) {
        ck_assert_msg(
            answered >= capacity * 95 / 100, "%s: %u of %u", load->name, answered, capacity);
        ck_assert_msg(
            count - answered <= refused / 10, "%s: %u expired", load->name, count - answered);
    } else {
        ck_assert_msg(refused == 0 && answered == count, "%s: %u refused", load->name, refused);
    }
    ck_assert(admission_allows(&admission, 1, at(1), at(0)));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("admission");
    TCase *tcase = tcase_create("admission");
    tcase_add_loop_test(
        tcase, only_a_queue_that_would_outlast_the_call_refuses_it, 0, (int)COUNT_OF(loads));
    suite_add_tcase(suite, tcase);

    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
