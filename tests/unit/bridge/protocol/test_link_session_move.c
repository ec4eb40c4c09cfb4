/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_session_move.c - a session goes over to a new connection: at once, on request, or because it is cut off. */
#include "tests/support/link_world.h"
#include "tests/support/test.h"

/* The longest pause between the dials of a move. CAP_NS is longer. */
#define MOVE_RETRY_NS (30 * SEC_NS)

static void
set_up(void)
{
    setup();
    struct link_session_config config = sample_config();
    config.resume_window_ns = 20 * SEC_NS;
    config.resume_buffer_size = 4096;
    renew(&config);
    begin_step();
}

TEST_FIXTURE(set_up, teardown)

static struct conn_id
dial_and_bring_up(void)
{
    start();
    struct conn_id conn = open_to(SPAN("eu"), SPAN("eu-1"));
    hear_hello();
    hear_sequence(LINK_FRAME_END_OF_SYNC, 1);
    expect_state("dialed", LINK_UP);
    return conn;
}

static void
expect_dial_of(struct span address)
{
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 1);
    for (uint32_t i = 0; i < actions.count; i++) {
        if (actions.list[i].kind == ACTION_DIAL) {
            ck_assert(span_equal(actions.list[i].address, address));
        }
    }
}

TEST(who_has_dialed_dials_again_and_the_session_resumes)
{
    struct conn_id old = dial_and_bring_up();
    uint64_t number = session.number;
    ck_assert_uint_eq(send_numbered(), 1);
    link_session_move(&session);
    pass_to_deadline();
    expect_dial_of(addresses[0]);
    expect_state("while it dials", LINK_UP);
    ck_assert_uint_eq(send_numbered(), 2);

    struct conn_id fresh = open_to(SPAN("eu"), SPAN("eu-1"));
    expect_told("the old connection", old, LINK_ERROR_REPLACED);
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_MOVING);
    ck_assert_int_eq(link_session_shown_state(&session), LINK_UP);
    ck_assert_uint_eq(sent(LINK_FRAME_HELLO, fresh)->hello.session, number);
    struct link_frame hello = sample_hello();
    hello.hello.resume = number;
    hello.hello.received = 1;
    hear(&hello);
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_RESUMED);
    ck_assert_uint_eq(count_sent(LINK_FRAME_REPLY, fresh), 1);
    expect_state("moved", LINK_UP);
    ck_assert_uint_eq(session.move_at.ns, INSTANT_NEVER.ns);
    ck_assert_uint_eq(session.stats.flaps, 0);
    ck_assert(!was_logged("link.down"));
}

TEST(a_move_that_comes_to_nothing_is_a_cut_after_a_while)
{
    (void)dial_and_bring_up();
    (void)accept();
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_MOVING);
    close_conn(session.conn);
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_NOTHING);
    ck_assert_int_eq(link_session_shown_state(&session), LINK_UP);
    pass(LINK_MOVE_WITHIN_NS);
    tick();
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_CUT);
    ck_assert_uint_eq(session.stats.flaps, 1);
    ck_assert(link_session_is_suspended(&session));
    ck_assert_int_ne(link_session_shown_state(&session), LINK_UP);
    ck_assert(was_logged("link.down"));
}

TEST(a_session_that_is_new_after_a_move_is_a_flap)
{
    (void)dial_and_bring_up();
    (void)accept();
    ck_assert_uint_eq(session.stats.flaps, 0);
    hear_hello();
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_GREETED);
    ck_assert_uint_eq(session.stats.flaps, 1);
}

TEST(a_connection_that_is_being_made_is_replaced_too)
{
    /* The first time while it is dialed, the second time while it greets. */
    start();
    link_session_move(&session);
    for (int i = 0; i < 2; i++) {
        (void)open_to(SPAN("eu"), SPAN("eu-1"));
        if (i == 1) {
            link_session_move(&session);
        }
        expect_state("greets", LINK_GREETING);
        tick();
        ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
        hear_hello();
        tick();
        expect_dial_of(addresses[0]);
    }
    (void)open_to(SPAN("eu"), SPAN("eu-1"));
    hear_hello();
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
}

static void
measure_round_trip(uint64_t rtt_ns)
{
    pass_to_deadline();
    pass(rtt_ns);
    hear_ping(LINK_FRAME_PONG, session.ping_number);
    ck_assert_uint_eq(session.stats.rtt_ns, rtt_ns);
}

TEST(the_far_side_is_as_far_away_as_before)
{
    (void)dial_and_bring_up();
    measure_round_trip(100 * MS_NS);
    ck_assert_int_eq(link_health_rtt_band(&session.stats.health), LINK_RTT_BELOW_200_MS);
    uint64_t number = session.number;
    (void)accept();
    struct link_frame hello = sample_hello();
    hello.hello.resume = number;
    hear(&hello);
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_RESUMED);
    measure_round_trip(MS_NS);
    ck_assert_int_eq(link_health_rtt_band(&session.stats.health), LINK_RTT_BELOW_200_MS);
}

TEST(a_dial_that_fails_is_repeated_and_costs_nothing)
{
    (void)dial_and_bring_up();
    link_session_move(&session);
    tick();
    expect_dial_of(addresses[0]);
    refuse("connection refused");
    expect_state("refused", LINK_UP);
    pass(MOVE_RETRY_NS - 1);
    hear_ping(LINK_FRAME_PING, 1);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
    pass(1);
    tick();
    expect_dial_of(addresses[0]);
}

TEST(who_was_dialed_asks_and_then_cuts_off)
{
    bring_up();
    struct conn_id conn = session.conn;
    link_session_move(&session);
    tick();
    for (uint32_t i = 0; i < LINK_MOVE_REQUESTS; i++) {
        ck_assert(last_sent(LINK_FRAME_PING, conn)->ping.move);
        ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
        expect_state("asks", LINK_UP);
        hear_ping(LINK_FRAME_PONG, session.ping_number);
        pass(KEEPALIVE_NS);
        tick();
    }
    expect_told("a far side that does not know the request", conn, LINK_ERROR_REPLACED);
    ck_assert(link_session_is_suspended(&session));
}

static void
answer_pings_for(uint64_t time_ns)
{
    for (uint64_t passed_ns = 0; passed_ns < time_ns; passed_ns += KEEPALIVE_NS) {
        hear_ping(LINK_FRAME_PONG, session.ping_number);
        pass(KEEPALIVE_NS);
        tick();
    }
}

TEST_LOOP(a_session_stays_while_the_far_side_cannot_resume, 0, 2)
{
    struct link_frame ping = { .type = LINK_FRAME_PING,
        .ping = { .number = 1, .cannot_resume = true } };
    if (_i == 0) {
        (void)dial_and_bring_up();
    } else {
        bring_up();
    }
    hear(&ping);
    link_session_move(&session);
    pass(KEEPALIVE_NS);
    tick();
    answer_pings_for((LINK_MOVE_REQUESTS + 1) * KEEPALIVE_NS);
    expect_state("renewed", LINK_UP);
    ck_assert_uint_eq(session.dial_ticket, 0);
    ck_assert(!last_sent(LINK_FRAME_PING, session.conn)->ping.move);

    ping.ping.cannot_resume = false;
    hear(&ping);
    tick();
    ck_assert(
        _i == 0 ? session.dial_ticket != 0 : last_sent(LINK_FRAME_PING, session.conn)->ping.move);
}

TEST(a_session_stays_if_the_hello_says_that_the_far_side_cannot_resume)
{
    struct link_frame hello = sample_hello();
    hello.hello.cannot_resume = true;
    start();
    (void)open_to(SPAN("eu"), SPAN("eu-1"));
    hear(&hello);
    link_session_move(&session);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
}

TEST_LOOP(the_hello_says_whether_we_can_resume, 0, 2)
{
    struct link_session_config config = session.config;
    config.resume_window_ns = _i == 0 ? 0 : SEC_NS;
    renew(&config);
    start();
    struct conn_id conn = open_to(SPAN("eu"), SPAN("eu-1"));
    ck_assert(sent(LINK_FRAME_HELLO, conn)->hello.cannot_resume == (_i == 0));
}

/* A dialer that has refused our certificate dials only every `retry.cap`, however often it is asked. */
TEST(a_further_renewal_keeps_a_postponed_connection_but_an_expiry_does_not)
{
    const uint64_t patience_ns = (LINK_MOVE_REQUESTS + 1) * KEEPALIVE_NS;
    bring_up();
    struct conn_id conn = session.conn;
    link_session_move(&session);
    tick();
    link_session_postpone_move(&session, instant_after(session.move_at, 10 * patience_ns));

    link_session_move(&session);
    answer_pings_for(patience_ns);
    expect_state("renewed again", LINK_UP);
    ck_assert(last_sent(LINK_FRAME_PING, conn)->ping.move);

    session.must_move = true;
    link_session_move(&session);
    answer_pings_for(patience_ns);
    ck_assert(link_session_is_suspended(&session));
}

TEST(a_refusal_before_the_move_postpones_the_cut_until_its_time_has_passed)
{
    const uint64_t patience_ns = (LINK_MOVE_REQUESTS + 1) * KEEPALIVE_NS;
    bring_up();
    link_session_postpone_move(&session, instant_after(now.mono, 3 * patience_ns));
    link_session_move(&session);
    tick();
    answer_pings_for(2 * patience_ns);
    expect_state("postponed", LINK_UP);
    answer_pings_for(patience_ns);
    ck_assert(link_session_is_suspended(&session));
}

TEST(a_postponement_ends_with_its_connection)
{
    const uint64_t patience_ns = (LINK_MOVE_REQUESTS + 1) * KEEPALIVE_NS;
    bring_up();
    link_session_postpone_move(&session, instant_after(now.mono, 10 * patience_ns));
    (void)accept();
    hear_hello();
    link_session_move(&session);
    tick();
    answer_pings_for(patience_ns);
    ck_assert(link_session_is_suspended(&session));
}

TEST(a_refused_move_is_repeated_within_the_far_sides_patience_and_at_once_after_a_correction)
{
    struct link_session_config config = session.config;
    config.retry.cap_ns = 3600 * SEC_NS;
    renew(&config);
    (void)dial_and_bring_up();
    link_session_move(&session);
    tick();
    refuse("certificate verify failed");
    ck_assert_uint_eq(instant_between(now.mono, session.move_at), MOVE_RETRY_NS);
    link_session_retry_now(&session);
    tick();
    expect_dial_of(addresses[0]);
}

TEST(a_request_is_heard_by_who_has_dialed_and_not_too_often)
{
    struct link_frame ping = { .type = LINK_FRAME_PING, .ping = { .number = 1, .move = true } };
    (void)dial_and_bring_up();
    hear(&ping);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
    pass(LINK_MOVE_PAUSE_NS);
    hear(&ping);
    tick();
    expect_dial_of(addresses[0]);
    hear(&ping);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
}

TEST(a_session_that_cannot_resume_stays)
{
    const struct link_session_config config = sample_config();
    renew(&config);
    (void)dial_and_bring_up();
    link_session_move(&session);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
    expect_state("without a window", LINK_UP);
}

TEST(a_full_buffer_does_not_delay_a_move)
{
    (void)dial_and_bring_up();
    while (session.sender.outbox.size <= session.config.resume_buffer_size) {
        send_numbered();
    }
    link_session_move(&session);
    tick();
    expect_dial_of(addresses[0]);
}

static void
reload_addresses(const struct span *list, uint32_t count)
{
    struct link_session_config config = session.config;
    config.addresses = list;
    config.address_count = count;
    link_session_reconfigure(&session, &config);
}

static void
expect_resume_over_the_dial(void)
{
    struct link_frame hello = sample_hello();
    hello.hello.resume = session.suspension.number;
    (void)open_to(SPAN("eu"), SPAN("eu-1"));
    hear(&hello);
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_RESUMED);
}

TEST(after_a_cut_the_address_of_the_session_is_dialed_first)
{
    close_conn(dial_and_bring_up());
    pass_to_deadline();
    expect_dial_of(addresses[0]);
    expect_resume_over_the_dial();
    close_conn(session.conn);
    pass_to_deadline();
    expect_dial_of(addresses[0]);
    refuse("connection refused");
    pass_to_deadline();
    expect_dial_of(addresses[1]);
    (void)open_to(SPAN("eu"), SPAN("eu-2"));
    expect_state("the alternative", LINK_GREETING);
}

/* 0: a move follows the reload; 1: a cut does; 2: the cut comes first. */
TEST_LOOP(a_reload_that_reorders_the_addresses_keeps_that_of_the_session, 0, 3)
{
    const struct span reordered[] = { addresses[1], SPAN("eu-3.example:9443"), addresses[0] };
    struct conn_id conn = dial_and_bring_up();
    if (_i == 2) {
        close_conn(conn);
    }
    reload_addresses(reordered, COUNT_OF(reordered));
    if (_i == 0) {
        link_session_move(&session);
    } else if (_i == 1) {
        close_conn(conn);
    }
    pass_to_deadline();
    expect_dial_of(addresses[0]);
}

/* 0: the second address leads to its bridge; 1: none does. */
TEST_LOOP(a_session_that_was_dialed_looks_for_its_bridge_at_each_address, 0, 2)
{
    bring_up();
    close_conn(session.conn);
    pass_to_deadline();
    struct conn_id other = open_to(SPAN("eu"), SPAN("eu-2"));
    expect_told("another bridge", other, LINK_ERROR_REPLACED);
    ck_assert(link_session_is_suspended(&session));
    pass_to_deadline();
    expect_dial_of(addresses[1]);
    if (_i == 0) {
        expect_resume_over_the_dial();
    } else {
        (void)open_to(SPAN("eu"), SPAN("eu-3"));
        expect_state("the last address", LINK_GREETING);
    }
}

TEST(who_has_lost_its_addresses_moves_like_one_that_was_dialed)
{
    struct link_frame ping = { .type = LINK_FRAME_PING, .ping = { .number = 1, .move = true } };
    struct conn_id conn = dial_and_bring_up();
    reload_addresses(NULL, 0);
    pass(LINK_MOVE_PAUSE_NS);
    hear(&ping);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
    link_session_move(&session);
    for (uint32_t i = 0; i < LINK_MOVE_REQUESTS; i++) {
        tick();
        ck_assert(last_sent(LINK_FRAME_PING, conn)->ping.move);
        hear_ping(LINK_FRAME_PONG, session.ping_number);
        pass(KEEPALIVE_NS);
    }
    tick();
    expect_told("its own renewal", conn, LINK_ERROR_REPLACED);
    ck_assert(link_session_is_suspended(&session));
}

static void
cut_a_working_connection(void)
{
    hear_ping(LINK_FRAME_PING, 1);
    pass(LINK_RECONNECT_NS);
    close_conn(session.conn);
    ck_assert_int_eq(delivery.kind, LINK_DELIVERS_CUT);
    ck_assert_int_eq(link_session_shown_state(&session), LINK_UP);
    tick();
    expect_dial_of(addresses[0]);
}

TEST(routine_cuts_are_redialed_at_once_and_are_no_flaps)
{
    (void)dial_and_bring_up();
    struct link_frame hello = sample_hello();
    hello.hello.resume = session.number;
    for (int i = 0; i < 20; i++) {
        cut_a_working_connection();
        (void)open_to(SPAN("eu"), SPAN("eu-1"));
        hear(&hello);
        ck_assert_int_eq(delivery.kind, LINK_DELIVERS_RESUMED);
    }
    ck_assert_uint_eq(session.stats.flaps, 0);
    ck_assert_uint_eq(session.stats.resumes, 20);
    ck_assert(!was_logged("link.down"));
}

TEST_LOOP(a_cut_is_one_flap_if_the_dial_hangs_or_is_refused_or_finds_a_new_process, 0, 3)
{
    (void)dial_and_bring_up();
    cut_a_working_connection();
    if (_i == 0) {
        pass(LINK_RECONNECT_NS);
        tick();
    } else if (_i == 1) {
        refuse("connection refused");
    } else {
        (void)open_to(SPAN("eu"), SPAN("eu-1"));
        hear_hello();
    }
    ck_assert_uint_eq(session.stats.flaps, 1);
    ck_assert_int_ne(link_session_shown_state(&session), LINK_UP);
    ck_assert(was_logged("link.down"));
}

TEST(a_connection_that_closes_after_its_greeting_is_redialed_after_a_pause)
{
    close_conn(dial_and_bring_up());
    ck_assert_uint_eq(session.stats.flaps, 1);
    tick();
    ck_assert_uint_eq(count_actions(ACTION_DIAL), 0);
}

/* The link is up at `first`. Without `second`, that is its only address. */
static void
bring_up_at(const char *first, const char *second)
{
    static struct span list[2];
    list[0] = span_from_text(first);
    list[1] = second == NULL ? SPAN_NONE : span_from_text(second);
    struct link_session_config config = sample_config();
    config.resume_window_ns = 20 * SEC_NS;
    config.resume_buffer_size = 4096;
    config.addresses = list;
    config.address_count = second == NULL ? 1 : 2;
    renew(&config);
    (void)dial_and_bring_up();
}

/* Let time pass until the next dial of a move, while the far side stays alive. */
static void
await_dial(void)
{
    for (int i = 0; i < 100 && session.dial_ticket == 0; i++) {
        hear(&(struct link_frame){ .type = LINK_FRAME_PING, .ping = { .number = 1 } });
        if (session.dial_ticket == 0) {
            pass_to_deadline();
        }
    }
    ck_assert_uint_ne(session.dial_ticket, 0);
    expect_state("while it dials", LINK_UP);
}

static void
meet_another_bridge(int times)
{
    for (int i = 0; i < times; i++) {
        await_dial();
        refuse("");
    }
}

TEST(a_move_that_meets_another_bridge_tries_the_next_address)
{
    bring_up_at("wss://gateway/a", "wss://gateway/b");
    link_session_move(&session);
    meet_another_bridge(1);
    await_dial();
    ck_assert_uint_eq(session.address_dialed, 1);
}

TEST(a_move_that_keeps_meeting_other_bridges_slows_down_and_says_why)
{
    bring_up_at("wss://gateway/any", NULL);
    link_session_move(&session);
    meet_another_bridge(16);
    ck_assert_uint_eq(instant_between(now.mono, session.move_at), MOVE_RETRY_NS);
    ck_assert_str_eq(session.stats.dial_refusal, "the address leads to another bridge");
}

TEST_LOOP(a_trial_that_meets_only_other_bridges_ends, 0, 2)
{
    bring_up_at(_i == 0 ? "wss://gateway/a" : "eu.example:9443", "wss://gateway/b");
    link_session_try_settings(&session);
    meet_another_bridge(_i == 0 ? 16 : 1);
    ck_assert_uint_eq(session.move_at.ns, INSTANT_NEVER.ns);
}

TEST(the_search_for_a_silent_bridge_behind_a_balancer_is_short)
{
    bring_up_at("wss://gateway/any", NULL);
    while (session.state == LINK_UP || session.dial_ticket == 0) {
        pass_to_deadline();
    }
    const struct instant began = now.mono;
    ck_assert(link_session_redials_past(&session, SPAN("eu-2")));
    while (link_session_redials_past(&session, SPAN("eu-2"))) {
        if (session.dial_ticket == 0) {
            pass_to_deadline();
        } else {
            refuse("");
        }
    }
    ck_assert_uint_le(instant_between(began, now.mono), 16 * LINK_RESTART_PAUSE_NS);
}
