/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_tcp.c - when a link's socket gives up BBR. */
#include <check.h>
#include <stdlib.h>

#include "core/io.h"
#include "host/link/link_tcp.h"
#include "tests/support/check_failed.h"

static bool
starves(struct link_tcp *tcp, uint32_t round_trip_ms, uint64_t queue_ms, uint64_t now_ms)
{
    const struct link_progress progress = { .round_trip_us = round_trip_ms * 1000,
        .queue_us = queue_ms * 1000 };
    return link_tcp_starves_bbr(tcp, &progress, now_ms);
}

START_TEST(bbr_stays_with_a_queue_of_one_round_trip_or_a_short_delay)
{
    struct link_tcp tcp = { .chose_bbr = true };
    ck_assert(!starves(&tcp, 300, 300, 1000));
    ck_assert(!starves(&tcp, 1, 60, 1000));
}
END_TEST

START_TEST(bbr_returns_ten_seconds_after_the_last_long_wait)
{
    struct link_tcp tcp = { .chose_bbr = true };
    ck_assert(starves(&tcp, 20, 250, 1000));
    ck_assert(starves(&tcp, 20, 250, 5000));
    ck_assert(starves(&tcp, 20, 0, 14999));
    ck_assert(!starves(&tcp, 20, 0, 15000));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("link_tcp");
    TCase *tcase = tcase_create("link_tcp");
    tcase_add_test(tcase, bbr_stays_with_a_queue_of_one_round_trip_or_a_short_delay);
    tcase_add_test(tcase, bbr_returns_ten_seconds_after_the_last_long_wait);
    suite_add_tcase(suite, tcase);

    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
