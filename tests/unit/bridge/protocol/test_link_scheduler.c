/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_scheduler.c - how a session shares, fills and spares a slow path. All times are virtual. */
#include "tests/support/link_pair.h"
#include "tests/support/test.h"

TEST_FIXTURE(NULL, pair_close)

/* A call whose payload is sent by this end. */
static struct pair_call *
transfer(int from, size_t size, uint32_t timeout_ms)
{
    return CALL(.args_size = from == NEAR ? size : 0, .result_size = from == FAR ? size : 0,
        .timeout_ms = timeout_ms);
}

static void
expect_done(const struct pair_call *call, uint64_t within_ms)
{
    ck_assert_msg(call->ok, "call %d: code %u", (int)(call - pair.calls), call->code);
    ck_assert_uint_eq(call->runs, 1);
    ck_assert_uint_le(call->took_ns / MS_NS, within_ms);
}

static void
expect_small_calls(uint32_t seconds, uint64_t within_ms)
{
    for (uint32_t i = 0; i < seconds; i++) {
        const struct pair_call *call = CALL(.args_size = 300);
        pair_pass(1000);
        expect_done(call, within_ms);
    }
}

TEST_LOOP(small_calls_pass_a_transfer_that_fills_the_path, 0, 2)
{
    pair_open(300, 2);
    const struct pair_call *large = transfer(_i, 4 * MB, 0);
    expect_small_calls(20, 550);
    expect_done(large, 17500);
}

TEST(both_directions_are_filled_at_once)
{
    pair_open(300, 2);
    const struct pair_call *first = transfer(NEAR, 4 * MB, 0);
    pair_pass(3000);
    const struct pair_call *second = transfer(FAR, 3 * MB, 0);
    expect_small_calls(20, 750);
    expect_done(first, 18500);
    expect_done(second, 14500);
}

TEST_LOOP(transfers_interleave, 0, 2)
{
    pair_open(200, 10);
    const struct pair_call *large = transfer(_i, 4 * MB, 0);
    pair_pass(1500);
    const struct pair_call *other = transfer(_i, 100 * KB, 0);
    pair_pass(4000);
    expect_done(other, 550);
    expect_done(large, 4400);
}

TEST(small_calls_do_not_starve_a_transfer)
{
    pair_open(200, 10);
    for (int i = 0; i < 4000; i++) {
        CALL(.args_size = 2 * KB);
    }
    const struct pair_call *large = transfer(NEAR, MB, 0);
    pair_pass(3000);
    expect_done(large, 2800);
}

TEST_LOOP(window_follows_a_path_that_changes, 0, 2)
{
    pair_open(100, 10);
    for (int i = 0; i < 10; i++) {
        transfer(NEAR, 4 * MB, 300000);
    }
    pair_pass(3000);
    pair.rate /= _i == 0 ? 5 : 1;
    pair.round_trip_ns *= _i == 0 ? 1 : 3;
    pair_pass(12000);
    uint64_t before = pair_session(NEAR)->stats.traffic.message_bytes;
    expect_small_calls(5, 2 * pair.round_trip_ns / MS_NS);
    ck_assert_uint_gt(
        pair_session(NEAR)->stats.traffic.message_bytes - before, 5 * pair.rate * 9 / 10);
}

TEST_LOOP(window_follows_a_rate_that_falls_a_hundredfold, 0, 2)
{
    pair_open(40, 20);
    for (int i = 0; i < 10; i++) {
        transfer(_i, 4 * MB, 300000);
    }
    pair_pass(3000);
    pair.rate /= 100;
    pair_pass(3000);
    ck_assert_uint_le(pair_session(_i)->sender.path.window, LINK_WINDOW_MIN);
    pair_pass(7000);
    expect_small_calls(20, 800);
}

TEST(queue_of_a_slow_path_does_not_creep_up)
{
    pair_open(80, 1);
    for (int i = 0; i < 5; i++) {
        transfer(NEAR, 4 * MB, 300000);
    }
    pair_pass(120000);
    expect_small_calls(10, 400);
    ck_assert_uint_le(pair_session(NEAR)->sender.path.round_trip_ns, 120 * MS_NS);
}

TEST(compressor_gets_a_share_of_the_time_on_a_path_with_room)
{
    pair_open(20, 100000);
    pair_fill(2);
    const struct link_traffic *traffic = &pair_session(NEAR)->stats.traffic;
    transfer(NEAR, 4 * MB, 0);
    pair_pass(2000);
    ck_assert_uint_lt(traffic->compressed_bytes, traffic->message_bytes / 2);
    /* 1 GB a second is five times the compressor's share. */
    for (int i = 0; i < 400; i++) {
        transfer(NEAR, MB, 0);
        pair_pass(1);
    }
    pair_pass(2000);
    ck_assert_uint_gt(traffic->message_bytes, 400 * MB);
    ck_assert_uint_gt(traffic->compressed_bytes, traffic->message_bytes * 2 / 3);
    ck_assert_uint_lt(traffic->compressed_bytes, traffic->message_bytes * 9 / 10);
}

TEST_LOOP(full_uplink_does_not_slow_the_downlink, 0, 2)
{
    pair_open(_i == 0 ? 1 : 40, 20);
    pair.uplink_rate = 32 * KB;
    for (int i = 0; i < 105; i++) {
        if (i % 10 == 0) {
            transfer(NEAR, 68 * KB, 0);
        }
        if (i >= 5) {
            transfer(FAR, 300 * KB, 0);
        }
        pair_pass(200);
    }
    pair_pass(10000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        expect_done(&pair.calls[i], pair.calls[i].result_size > 0 ? 6000 : 10000);
    }
}

/* The caller waits for each answer, so the path is never busy. */
TEST_LOOP(lone_transfer_takes_one_round_trip_on_a_fast_path, NEAR, FAR + 1)
{
    pair_open(80, 1000);
    for (int i = 0; i < 4; i++) {
        transfer(_i, 500 * KB, 0);
        pair_pass(1000);
    }
    for (int i = 0; i < 3; i++) {
        if (i == 1) {
            pair_pass(20000);
        } else if (i == 2) {
            pair_cut();
            pair_connect();
            pair_pass(200);
        }
        const struct pair_call *call = transfer(_i, 500 * KB, 0);
        pair_pass(200);
        expect_done(call, 85);
    }
}

/* Its bytes take 39 ms on the line. */
TEST_LOOP(end_of_a_heavy_transfer_does_not_wait_on_a_path_with_room, NEAR, FAR + 1)
{
    pair_open(80, 1000);
    for (int i = 0; i < 8; i++) {
        transfer(_i, 4900 * KB, 0);
        pair_pass(1000);
    }
    expect_done(&pair.calls[7], 130);
}

TEST(path_that_was_slow_for_a_while_does_not_hold_later_bursts_back)
{
    pair_open(80, 40);
    transfer(NEAR, 4 * MB, 0);
    pair_pass(2000);
    pair.rate = 125 * MB;
    for (int i = 0; i < 6; i++) {
        transfer(NEAR, 400 * KB, 0);
        pair_pass(500);
    }
    expect_done(&pair.calls[6], 95);
}

TEST(bandwidth_caps_the_rate)
{
    pair_open(20, 100);
    pair_session(NEAR)->config.bandwidth = 500 * KB;
    const struct pair_call *large = transfer(NEAR, 2 * MB, 0);
    expect_small_calls(5, 70);
    expect_done(large, 4200);
    ck_assert_uint_gt(large->took_ns, 3950 * MS_NS);
}

TEST(two_sessions_can_share_one_bandwidth)
{
    static struct instant shared;
    pair_open(20, 100);
    for (int end = NEAR; end <= FAR; end++) {
        pair_session(end)->config.bandwidth = 500 * KB;
        pair_session(end)->shared_paid_until = &shared;
        transfer(end, MB, 0);
    }
    pair_pass(5000);
    for (int end = NEAR; end <= FAR; end++) {
        expect_done(&pair.calls[end], 4200);
        ck_assert_uint_gt(pair.calls[end].took_ns, 3500 * MS_NS);
    }
}

TEST(full_resume_buffer_holds_messages_back)
{
    pair_open(80, 100);
    pair_session(NEAR)->config.resume_buffer_size = 64 * KB;
    const struct pair_call *large = transfer(NEAR, 2 * MB, 0);
    for (int i = 0; i < 400; i++) {
        pair_pass(10);
        ck_assert_uint_lt(pair_session(NEAR)->sender.outbox.size, 72 * KB);
    }
    expect_done(large, 4000);
}

TEST_LOOP(time_in_the_queue_and_in_transit_counts, 0, 2)
{
    pair_open(300, 2);
    pair.blocked_until = instant_after(pair.now, 3 * SEC_NS);
    const struct pair_call *early = transfer(NEAR, 100, 2000);
    const struct pair_call *call = transfer(NEAR, _i == 0 ? 100 : MB, 10000);
    pair_pass(10000);
    ck_assert_uint_eq(early->runs, 0);
    expect_done(call, 10000);
    uint64_t allowed_ms = instant_between(call->sent_at, call->far_deadline) / MS_NS;
    ck_assert_uint_ge(allowed_ms, 9990);
    ck_assert_uint_le(allowed_ms, 10015);
}

TEST_LOOP(calls_recover_after_a_clock_has_jumped, 0, 2)
{
    pair_open(80, 10);
    pair.ends[_i].clock_lead_ns = 3 * SEC_NS;
    pair_pass(2200);
    const struct pair_call *call = transfer(NEAR, 100, 200);
    pair_pass(200);
    expect_done(call, 100);
}

TEST_LOOP(expired_transfer_frees_the_path, 0, 2)
{
    pair_open(300, 2);
    const struct pair_call *large = transfer(_i, 4 * MB, 2000);
    pair_pass(20000);
    ck_assert_uint_eq(large->runs, _i == FAR);
    ck_assert_uint_eq(large->code, _i == FAR ? LINK_CODE_DEADLINE_EXCEEDED : 0);
    ck_assert_uint_eq(pair_session(_i)->stats.traffic.messages_expired, 1);
    ck_assert_uint_lt(pair_session(_i)->stats.traffic.bytes_sent, 600 * KB);
    ck_assert_uint_eq(pair_session(1 - _i)->assembly.memory, 0);
}

TEST_LOOP(cancelled_transfer_frees_the_path, 0, 2)
{
    pair_open(300, 2);
    const struct pair_call *large = transfer(_i, 4 * MB, 0);
    pair_pass(1000);
    ck_assert(pair_cancel(large) == (_i == NEAR));
    pair_pass(20000);
    ck_assert(large->cancelled == (_i == FAR));
    ck_assert_uint_eq(large->runs, _i == FAR);
    ck_assert_uint_lt(pair_session(_i)->stats.traffic.bytes_sent, 400 * KB);
    ck_assert_uint_eq(pair_session(1 - _i)->assembly.memory, 0);
}

/* A surge may fill the queue first. With a timeout of 30 s that takes a minute to work off, so the second half is measured. */
TEST_LOOP(overload_is_refused_unexecuted_and_goodput_stays, 0, 6)
{
    static const struct {
        size_t size;
        uint32_t timeout_ms;
    } loads[] = { { 20 * KB, 30000 }, { 20 * KB, 1200 }, { 400 * KB, 5000 } };
    size_t size = loads[_i / 2].size;
    size_t delivered = 0;
    pair_open(300, 2);
    while (pair.call_count * size < 2 * pair.rate * 160) {
        transfer(_i % 2, size, loads[_i / 2].timeout_ms);
        pair_pass(size * 1000 / pair.rate / 2);
    }
    pair_pass(size < 100 * KB ? 2000 : 5000);
    ck_assert_uint_eq(pair_session(_i % 2)->sender.queue.memory, 0);
    for (uint32_t i = pair.call_count / 2; i < pair.call_count; i++) {
        const struct pair_call *call = &pair.calls[i];
        ck_assert(call->ok || (call->code == LINK_CODE_OVERLOADED && call->runs == 0));
        delivered += call->ok && call->took_ns < call->timeout_ms * MS_NS ? size : 0;
    }
    ck_assert_uint_gt(delivered, pair.rate * 80 * 9 / 10);
}

TEST_LOOP(overload_of_a_short_path_is_refused_too, 0, 4)
{
    static const uint64_t mbit[] = { 1, 4, 10, 40 };
    pair_open(1, mbit[_i]);
    for (int i = 0; i < 1000; i++) {
        transfer(NEAR, pair.rate / 50, 4000);
        pair_pass(10);
    }
    pair_pass(4000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        ck_assert(pair.calls[i].ok || pair.calls[i].code == LINK_CODE_OVERLOADED);
    }
}

TEST_LOOP(burst_that_can_be_answered_in_time_is_accepted, 0, 2)
{
    pair_open(300, 2);
    for (int i = 0; i < 230; i++) {
        transfer(_i, 20 * KB, 0);
        pair_pass(i < 200 ? 1 : 300);
    }
    pair_pass(20000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        expect_done(&pair.calls[i], 20000);
    }
}

TEST_LOOP(batch_that_can_finish_in_time_is_no_overload, 0, 4)
{
    const uint32_t seconds = _i < 2 ? 6 : 12;
    pair_open(200, 10);
    for (uint32_t i = 0; i < 30 * seconds; i++) {
        transfer(_i % 2, 100 * KB, 0);
        pair_pass(33);
    }
    pair_pass(30000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        expect_done(&pair.calls[i], 30000);
    }
}

TEST(wrong_guess_of_a_result_ends_within_two_seconds)
{
    pair_open(300, 2);
    transfer(FAR, 4 * MB, 0);
    pair_pass(5000);
    for (int i = 0; i < 32; i++) {
        link_admission_note_result(&pair_session(FAR)->sender.admission, 2, 16 * MB, pair.now);
    }
    for (int i = 0; i < 40; i++) {
        transfer(FAR, 100, 0);
        pair_pass(100);
    }
    pair_pass(1000);
    ck_assert_uint_eq(pair.calls[1].code, LINK_CODE_OVERLOADED);
    for (uint32_t i = 19; i < pair.call_count; i++) {
        expect_done(&pair.calls[i], 1000);
    }
}

TEST(old_guess_of_a_result_refuses_no_call)
{
    pair_open(300, 2);
    transfer(FAR, 5 * MB, 0);
    pair_pass(12000);
    const struct pair_call *call = transfer(FAR, 100, 10000);
    pair_pass(1000);
    expect_done(call, 1000);
}

/* The call's way has taken half a round trip, and its result needs only the other half. */
TEST_LOOP(result_with_little_time_left_crosses_a_busy_link, 0, 2)
{
    pair_open(300, 2);
    transfer(FAR, 4 * MB, 0);
    pair_pass(8000);
    struct link_admission *admission = &pair_session(FAR)->sender.admission;
    ck_assert_uint_gt(link_admission_rate(admission, pair.now), 0);
    const struct link_reply reply = {
        .call_id = 99,
        .route_id = 9,
        .body = _i == 0 ? SPAN("1") : span_from(pair.payload, 2000),
        .deadline = instant_after(pair.now, 450 * MS_NS),
    };
    link_session_send_reply(
        pair_session(FAR), &reply, (struct now){ .mono = pair.now }, &pair.ends[FAR].actions);
    pair_perform(FAR);
    ck_assert_uint_eq(pair_session(FAR)->stats.traffic.messages_expired, 0);
}

TEST_LOOP(surge_that_fills_the_queue_to_its_deadlines_is_answered, NEAR, FAR + 1)
{
    pair_open(80, 2);
    for (int i = 0; i < 650; i++) {
        transfer(_i, 20 * KB, 0);
        pair_pass(40);
    }
    pair_pass(30000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        expect_done(&pair.calls[i], 30000);
    }
}

/* Offer four times the path's rate for 9 s, with a timeout of 10 s. Returns how many calls succeed. */
static uint32_t
run_surge(void)
{
    uint32_t first = pair.call_count;
    uint32_t succeeded = 0;
    for (int i = 0; i < 450; i++) {
        transfer(NEAR, 20 * KB, 10000);
        pair_pass(20);
    }
    pair_pass(60000);
    for (uint32_t i = first; i < pair.call_count; i++) {
        succeeded += pair.calls[i].ok;
    }
    return succeeded;
}

/* The queue is full after 3.3 s, and the first surge counts as steady 2.5 s later. The path carries 40 calls in the other 3.2 s. */
TEST(only_the_first_long_surge_is_taken_for_a_steady_overload)
{
    pair_open(80, 2);
    uint32_t first = run_surge();
    uint32_t second = run_surge();
    ck_assert_uint_gt(second, first + 30);
    ck_assert_uint_lt(second, first + 50);
    ck_assert_uint_gt(run_surge(), first + 30);
}

TEST(old_rate_of_an_idle_link_refuses_no_call)
{
    pair_open(100, 1);
    transfer(NEAR, 500 * KB, 0);
    pair_pass(4500);
    pair.rate = 100 * MB;
    ck_assert_uint_eq(transfer(NEAR, 4 * MB, 5000)->code, LINK_CODE_OVERLOADED);
    pair_pass(2000);
    const struct pair_call *call = transfer(NEAR, 4 * MB, 5000);
    pair_pass(5000);
    expect_done(call, 5000);
}

TEST_LOOP(blackout_fails_no_call, 0, 2)
{
    pair_open(80, 100);
    for (int i = 0; i < 4000; i++) {
        if (i == 500) {
            pair_cut();
        } else if (i == 2500) {
            pair_connect();
        }
        transfer(_i, 20 * KB, 0);
        pair_pass(4);
    }
    pair_pass(10000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        expect_done(&pair.calls[i], 10000);
    }
}

TEST(silence_shows_within_a_second)
{
    pair_open(80, 100);
    expect_small_calls(1, 90);
    ck_assert(!link_session_is_silent(pair_session(NEAR), pair.now));
    pair.blocked_until = instant_after(pair.now, 2 * SEC_NS);
    pair_pass(1000);
    ck_assert(link_session_is_silent(pair_session(NEAR), pair.now));
    pair_pass(1100);
    ck_assert(!link_session_is_silent(pair_session(NEAR), pair.now));
}

/* 0: what we send is held up; 1: what the far side sends is, and arrives late. */
TEST_LOOP(silence_of_one_direction_shows_although_the_far_side_is_heard, 0, 2)
{
    pair_open(80, 100);
    expect_small_calls(1, 90);
    pair.ends[_i == 0 ? NEAR : FAR].busy_until = instant_after(pair.now, 5 * SEC_NS);
    pair_pass(1000);
    for (uint32_t ms = 1000; ms < 5000; ms += 50) {
        ck_assert_msg(link_session_is_silent(pair_session(NEAR), pair.now), "after %u ms", ms);
        pair_pass(50);
    }
    pair_pass(200);
    ck_assert(!link_session_is_silent(pair_session(NEAR), pair.now));
}

TEST(bytes_of_an_incomplete_frame_keep_the_connection)
{
    const struct link_progress progress = { .retransmissions = 3 };
    pair_open(80, 100);
    pair.blocked_until = instant_after(pair.now, 100 * SEC_NS);
    for (int i = 0; i < 20; i++) {
        pair_step(FAR, (struct event){ .kind = EVENT_MESSAGE, .progress = &progress });
        pair_pass(1000);
    }
    ck_assert(link_session_is_greeted(pair_session(FAR)));
    ck_assert(!link_session_is_greeted(pair_session(NEAR)));
    ck_assert_uint_eq(pair_session(FAR)->stats.traffic.retransmissions, 3);
}

TEST_LOOP(drain_waits_for_transfers_in_both_directions, 0, 2)
{
    pair_open(200, 10);
    const struct pair_call *call = CALL(.args_size = MB, .result_size = MB);
    link_session_drain(pair_session(FAR), &pair.ends[FAR].actions);
    pair_perform(FAR);
    for (int i = 0; i < 1000 && !link_session_is_flushed(pair_session(FAR)); i++) {
        pair_pass(10);
        if (_i == 1 && i == 50) {
            pair_connect(); /* the session moves */
        } else if (_i == 1 && i > 50) {
            link_session_drain(pair_session(FAR), &pair.ends[FAR].actions);
            pair_perform(FAR);
        }
    }
    ck_assert(link_session_is_flushed(pair_session(FAR)));
    expect_done(call, 5000);
}

TEST_LOOP(announced_restart_is_no_flap_and_is_dialed_promptly, 0, 2)
{
    const struct span address = SPAN("eu:1");
    pair_open(80, 100);
    pair_session(NEAR)->config.addresses = &address;
    pair_session(NEAR)->config.address_count = 1;
    pair_session(NEAR)->retry.last_ns = 60 * SEC_NS;
    pair_session(NEAR)->retry.config.stable_ns = 60 * SEC_NS;
    link_session_announce_restart(pair_session(FAR), _i == 0 ? UINT64_MAX : 0);
    link_session_drain(pair_session(FAR), &pair.ends[FAR].actions);
    pair_perform(FAR);
    pair_pass(1000);
    pair_cut();
    ck_assert_uint_eq(pair_session(NEAR)->stats.flaps, _i == 1);
    ck_assert_uint_eq(
        pair_session(NEAR)->restart_until.ns, _i == 0 ? pair.now.ns + LINK_RESTART_MAX_NS : 0);
    ck_assert_uint_le(instant_between(pair.now, pair_session(NEAR)->retry_at),
        _i == 0 ? LINK_RESTART_PAUSE_NS : LINK_UPGRADE_PAUSE_NS);
}

TEST_LOOP(other_bridge_replaces_only_a_silent_one, 0, 2)
{
    pair_open(80, 100);
    pair.blocked_until = instant_after(pair.now, _i == 1 ? 10 * SEC_NS : 0);
    pair_pass(3000);
    pair.conn.v++;
    pair_step(NEAR, (struct event){ .kind = EVENT_ACCEPTED,
                        .identity = { .federation = SPAN("eu"), .bridge = SPAN("eu-2") } });
    ck_assert(conn_equal(pair_session(NEAR)->conn, pair.conn) == (_i == 1));
}

TEST_LOOP(any_mix_of_sizes_cuts_and_cancellations_arrives_once, 0, 12)
{
    struct prng prng = { .state = (uint64_t)_i };
    pair_open(1 + prng_below(&prng, 200), 10 + prng_below(&prng, 100));
    pair_fill(_i % 2 == 0 ? 2 : 8);
    for (int i = 0; i < 150; i++) {
        size_t args_size = prng_below(&prng, UINT64_C(1) << prng_below(&prng, 20));
        CALL(.args_size = args_size,
            .result_size = prng_below(&prng, UINT64_C(1) << prng_below(&prng, 20)));
        pair_pass(prng_below(&prng, 100));
        if (prng_chance(&prng, 50)) {
            pair_cut();
            pair_connect();
        }
        if (i % 7 == 1) {
            pair_cancel(&pair.calls[i - 1]);
        }
        pair_session(i % 2)->config.compressor = prng_chance(&prng, 800) ? &link_zstd : NULL;
    }
    pair_pass(20000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        const struct pair_call *call = &pair.calls[i];
        ck_assert(
            i % 7 == 0 || call->ok || (call->code == LINK_CODE_OVERLOADED && call->runs == 0));
        ck_assert_uint_le(call->runs, 1);
    }
    ck_assert_uint_eq(pair_session(NEAR)->stats.sessions, 1);
    ck_assert(
        link_session_is_flushed(pair_session(NEAR)) && link_session_is_flushed(pair_session(FAR)));
}
