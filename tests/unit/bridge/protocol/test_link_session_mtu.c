/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_session_mtu.c - connections without progress, and the segment size of the next dial. */
#include "tests/support/link_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(setup, teardown)

#define FEATURES (LINK_FEATURES_REQUIRED | LINK_FEATURE_LARGE_BATCHES)

static uint64_t far_features;
static uint64_t far_received;

static struct link_session_config
config_with(uint32_t mss)
{
    struct link_session_config config = sample_config();
    config.resume_window_ns = 30 * SEC_NS;
    config.keepalive_ns = 2 * SEC_NS;
    config.mss = mss;
    return config;
}

static void
begin_with(uint32_t mss)
{
    const struct link_session_config config = config_with(mss);
    renew(&config);
    far_features = FEATURES;
    far_received = 0;
    start();
}

/* Time passes without a word from the far side. Returns the size of the next dial. */
static uint32_t
await_dial(void)
{
    while (count_actions(ACTION_DIAL) == 0) {
        pass_to_deadline();
    }
    uint32_t i = 0;
    while (actions.list[i].kind != ACTION_DIAL) {
        i++;
    }
    return actions.list[i].mss;
}

static void
greet(void)
{
    struct link_frame hello = sample_hello();
    (void)open_to(SPAN("eu"), SPAN("eu-1"));
    hello.hello.features = far_features;
    hello.hello.resume = session.offers ? session.number : 0;
    hello.hello.received = far_received;
    hear(&hello);
    ck_assert(link_session_is_greeted(&session));
}

static void
hear_mark(bool is_echo)
{
    uint8_t bytes[LINK_MARK_SIZE];
    const struct link_mark mark = {
        .is_echo = is_echo,
        .features = (uint8_t)far_features,
        .received = far_received,
        .clock_ns = instant_between(session.sender.began_at, now.mono),
        .echoed_ns = instant_between(session.sender.began_at, session.sender.flow.marked_at),
    };
    link_encode_mark(bytes, &mark);
    hear_bytes(span_from(bytes, sizeof(bytes)));
}

/* The far side echoes the next MARK. */
static void
make_progress(void)
{
    pass_to_deadline();
    hear_mark(true);
}

/* Each connection echoes the MARK of its greeting, and then falls silent. */
static void
expect_dials(const uint32_t *sizes, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        ck_assert_uint_eq(await_dial(), sizes[i]);
        greet();
        hear_mark(true);
    }
}

#define EXPECT_DIALS(...)                                                                          \
    expect_dials(                                                                                  \
        (uint32_t[]){ __VA_ARGS__ }, sizeof((uint32_t[]){ __VA_ARGS__ }) / sizeof(uint32_t))

static void
stall_handshake(void)
{
    pass(5 * SEC_NS);
    step(&(struct event){ .kind = EVENT_REFUSED,
        .ticket = session.dial_ticket,
        .reason = SPAN("the handshake was not over"),
        .stalled = true });
}

TEST(stalls_are_flaps_and_the_link_fails_until_it_makes_progress)
{
    begin_with(0);
    EXPECT_DIALS(0, 0);
    ck_assert_uint_eq(session.stats.stalls + session.stats.flaps, 0);
    ck_assert(!link_session_is_silent(&session, now.mono));
    EXPECT_DIALS(0, 1200);
    ck_assert_uint_eq(session.stats.stalls, 2);
    ck_assert_uint_eq(session.stats.flaps, 2);
    ck_assert(link_session_is_silent(&session, now.mono));
    make_progress();
    ck_assert_uint_eq(session.stats.stalls, 0);
    ck_assert(!link_session_is_silent(&session, now.mono));
    ck_assert(session.stats.mss_guessed && was_logged("link.mtu"));
}

TEST(a_silent_connection_is_redialed_although_the_far_side_cannot_resume)
{
    begin_with(0);
    EXPECT_DIALS(0);
    hear(&(struct link_frame){
        .type = LINK_FRAME_PING, .ping = { .number = 1, .cannot_resume = true } });
    (void)await_dial();
    ck_assert(link_session_is_greeted(&session));
    greet();
    ck_assert(!session.stats.far_cannot_resume);
}

TEST(sizes_go_down_from_the_configured_one_and_then_begin_again)
{
    begin_with(0);
    EXPECT_DIALS(0, 0, 0, 1200, 536, 0, 1200);
    begin_with(1000);
    EXPECT_DIALS(1000, 1000, 1000, 536, 1000);
    begin_with(400);
    EXPECT_DIALS(400, 400, 400, 400, 400);
    ck_assert(!session.stats.mss_guessed);
}

TEST(outages_with_progress_between_them_are_no_stalls)
{
    begin_with(0);
    for (int i = 0; i < 5; i++) {
        EXPECT_DIALS(0);
        make_progress();
    }
    ck_assert_uint_eq(session.stats.flaps, 0);
    ck_assert(!was_logged("link.stalled"));
}

TEST(a_far_side_that_reads_slowly_does_not_stall)
{
    begin_with(0);
    far_features = LINK_FEATURES_REQUIRED;
    for (int i = 0; i < 5; i++) {
        ck_assert_uint_eq(await_dial(), 0);
        greet();
        ck_assert_uint_eq(session.stats.stalls, 0);
        far_received = send_numbered();
    }
}

TEST(a_far_side_that_is_heard_but_hears_nothing_is_dialed_again)
{
    begin_with(0);
    EXPECT_DIALS(0);
    while (session.sender.outbox.in_flight < 1500) {
        (void)send_numbered();
    }
    pass_to_deadline();
    for (int i = 0; i < 4; i++) {
        ck_assert_uint_eq(session.stats.dials, 1);
        pass(250 * MS_NS);
        hear_mark(false);
        tick();
    }
    ck_assert_uint_eq(session.stats.dials, 2);
}

TEST_LOOP(a_guess_ends_with_an_old_connection_or_a_new_setting, 0, 2)
{
    const struct link_session_config changed = config_with(1300);
    begin_with(0);
    EXPECT_DIALS(0, 0, 0, 1200);
    make_progress();
    EXPECT_DIALS(1200);
    make_progress();
    if (_i == 0) {
        pass(3600 * SEC_NS);
        hear_mark(false);
    } else {
        link_session_reconfigure(&session, &changed);
    }
    EXPECT_DIALS(_i == 0 ? 0 : 1300);
    ck_assert(!session.stats.mss_guessed);
}

TEST_LOOP(a_stalled_handshake_is_a_black_hole_only_if_it_repeats_beside_a_live_connection, 0, 2)
{
    bool is_hole = _i == 0;
    begin_with(0);
    stall_handshake();
    EXPECT_DIALS(536, 1200);
    ck_assert(!session.stats.mss_guessed);
    ck_assert_uint_eq(await_dial(), 0);
    if (is_hole) {
        pass(5 * SEC_NS);
        hear_mark(true);
        stall_handshake();
    } else {
        hear_mark(true);
        greet();
    }
    ck_assert_uint_eq(session.stats.mss, is_hole ? 1200 : 0);
    ck_assert(session.stats.mss_guessed == is_hole && was_logged("link.mtu") == is_hole);
    ck_assert_uint_eq(session.stats.flaps, 0);
    ck_assert_uint_eq(await_dial(), is_hole ? 1200 : 0);
}

TEST(a_hole_below_the_size_of_tunnels_costs_one_stalled_handshake)
{
    begin_with(0);
    stall_handshake();
    EXPECT_DIALS(536);
    ck_assert_uint_eq(await_dial(), 1200);
    pass(5 * SEC_NS);
    hear_mark(true);
    stall_handshake();
    ck_assert(session.stats.mss_guessed && session.stats.mss == 536);
    ck_assert_uint_eq(await_dial(), 536);
}

static void
report_socket(struct event report)
{
    report.conn = session.conn;
    step(&report);
    tick();
}

TEST(an_outdated_socket_is_replaced_once_a_minute_at_most)
{
    const struct link_progress outdated = {
        .replaces_bbr = true, .round_trip_us = 20000, .queue_us = 180000
    };
    const struct event report = { .kind = EVENT_MESSAGE, .progress = &outdated };
    begin_with(0);
    EXPECT_DIALS(0);
    session.sender.path.round_trip_ns = 20 * MS_NS; /* the wait is a queue */
    report_socket(report);
    ck_assert_uint_eq(session.stats.dials, 1);
    for (int second = 0; second <= 70; second++) {
        session.sender.path.round_trip_ns = 200 * MS_NS;
        report_socket(report);
        if (count_actions(ACTION_DIAL) > 0) {
            greet();
        }
        ck_assert_uint_eq(session.stats.dials, second < 60 ? 2 : 3);
        pass(SEC_NS);
        hear_mark(true);
    }
    ck_assert_uint_eq(session.stats.flaps, 0);
}
