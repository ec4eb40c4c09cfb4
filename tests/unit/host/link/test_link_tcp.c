/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_tcp.c - when a link's socket gives up BBR. */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/io.h"
#include "host/link/link_tcp.h"
#include "host/link/link_tcp_info.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static bool
starves(struct link_tcp *tcp, uint32_t round_trip_ms, uint64_t queue_ms, uint64_t now_ms)
{
    const struct link_progress progress = { .round_trip_us = round_trip_ms * 1000,
        .queue_us = queue_ms * 1000 };
    return link_tcp_starves_bbr(tcp, &progress, now_ms);
}

TEST(bbr_stays_with_a_queue_of_one_round_trip_or_a_short_delay)
{
    struct link_tcp tcp = { .chose_bbr = true };
    ck_assert(!starves(&tcp, 300, 300, 1000));
    ck_assert(!starves(&tcp, 1, 60, 1000));
}

TEST(bbr_returns_ten_seconds_after_the_last_long_wait)
{
    struct link_tcp tcp = { .chose_bbr = true };
    ck_assert(starves(&tcp, 20, 250, 1000));
    ck_assert(starves(&tcp, 20, 250, 5000));
    ck_assert(starves(&tcp, 20, 0, 14999));
    ck_assert(!starves(&tcp, 20, 0, 15000));
}

static bool
kernel_allows(const char *algorithm)
{
    int descriptor = socket(AF_INET, SOCK_STREAM, 0);
    bool allowed = setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, algorithm,
                       (socklen_t)strlen(algorithm)) == 0;
    (void)close(descriptor);
    return allowed;
}

TEST_IF(a_socket_goes_from_bbr_to_reno_to_cubic_and_back,
    kernel_allows("bbr") && kernel_allows("cubic"))
{
    static const struct {
        uint64_t at_ms;
        uint64_t queue_ms;
        uint64_t retransmissions;
        const char *algorithm;
    } reports[] = {
        { 1000, 0, 3, "bbr" },
        { 2000, 500, 3, "reno" },
        { 3000, 500, 3, "reno" },
        { 4000, 500, 4, "cubic" },
        { 13000, 0, 4, "cubic" },
        { 14000, 0, 4, "bbr" },
    };
    struct link_tcp tcp = { .chose_bbr = true, .uses_bbr = true };
    int descriptor = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(setsockopt(descriptor, IPPROTO_TCP, TCP_CONGESTION, "bbr", 3), 0);
    for (size_t i = 0; i < COUNT_OF(reports); i++) {
        struct link_progress progress = { .round_trip_us = 20000,
            .queue_us = reports[i].queue_ms * 1000,
            .retransmissions = reports[i].retransmissions };
        link_tcp_tend_bbr(&tcp, descriptor, &progress, reports[i].at_ms);
        (void)link_tcp_info_read(descriptor, &progress);
        ck_assert_str_eq(progress.congestion_control, reports[i].algorithm);
    }
    (void)close(descriptor);
}

TEST(only_lone_transfers_on_a_long_path_without_loss_are_unpaced)
{
    static const struct {
        uint64_t at_ms;
        uint32_t round_trip_ms;
        uint32_t unacknowledged;
        uint64_t pause_ms;
        uint64_t retransmissions;
        uint64_t window_megabytes;
        bool bursts;
    } reports[] = {
        { 1000, 80, 0, 0, 0, 1, true },
        { 1500, 80, 300, 5, 0, 1, true },
        { 2000, 80, 300, 5, 0, 1, false },
        { 3000, 80, 300, 60, 0, 1, true },
        { 4000, 1, 0, 0, 0, 1, false },
        { 5000, 80, 0, 0, 0, 100, false },
        { 6000, 80, 0, 0, 1, 1, false },
        { 15999, 80, 0, 0, 1, 1, false },
        { 16000, 80, 0, 0, 1, 1, true },
    };
    struct link_tcp tcp = { .chose_bbr = true, .uses_bbr = true };
    for (size_t i = 0; i < COUNT_OF(reports); i++) {
        const struct link_progress progress = { .round_trip_us = reports[i].round_trip_ms * 1000,
            .unacknowledged = reports[i].unacknowledged,
            .retransmissions = reports[i].retransmissions };
        tcp.pause_ms = reports[i].pause_ms;
        bool bursts = link_tcp_sends_bursts(
            &tcp, &progress, reports[i].window_megabytes * 1000000, reports[i].at_ms);
        ck_assert_msg(bursts == reports[i].bursts, "report %zu", i);
    }
}
