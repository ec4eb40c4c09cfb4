/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_publications.c - publications on a link: their order, their queue, and calls beside them. */
#include "core/limits.h"
#include "tests/support/link_pair.h"

/* false: the queue is full. */
static bool
publish(size_t size)
{
    if (!link_session_has_room_for_publication(pair_session(NEAR), 0, size)) {
        return false;
    }
    const struct link_publish frame = {
        .term = ++pair.published,
        .topic = SPAN("t"),
        .message_id = SPAN("m"),
        .headers = SPAN("{}"),
        .payload = pair_payload(pair.published, size),
    };
    ck_assert(link_session_send_publication(
        pair_session(NEAR), &frame, pair_now(NEAR), &pair.ends[NEAR].actions));
    pair_perform(NEAR);
    return true;
}

static size_t
queued(void)
{
    return pair_session(NEAR)->sender.queue.lanes[LINK_LANE_TOPICS].backlog;
}

static void
inject(struct span bytes)
{
    pair_step(FAR, (struct event){ .kind = EVENT_MESSAGE, .bytes = bytes });
}

START_TEST(all_sizes_keep_their_order_across_a_cut)
{
    static const size_t sizes[] = { 2 * MB, 10, 70 * KB, 600, 5 * KB, 1 };
    pair_open(80, 100);
    pair_fill(_i == 0 ? 8 : 2);
    for (size_t i = 0; i < 3 * COUNT_OF(sizes); i++) {
        ck_assert(publish(sizes[i % COUNT_OF(sizes)]));
    }
    pair_pass(150);
    ck_assert_uint_lt(pair.delivered, pair.published);
    pair_cut();
    ck_assert(publish(100));
    pair_connect();
    pair_pass(10000);
    ck_assert_uint_eq(pair.delivered, pair.published);
}
END_TEST

START_TEST(a_flood_neither_delays_nor_refuses_calls)
{
    pair_open(80, 20);
    for (int round = 0; round < 100; round++) {
        while (publish(16 * KB)) {
        }
        (void)CALL(.args_size = 500, .result_size = 500, .timeout_ms = 2000);
        pair_pass(200);
    }
    pair_pass(1000);
    for (uint32_t i = 0; i < pair.call_count; i++) {
        ck_assert(pair.calls[i].ok);
        ck_assert_uint_le(pair.calls[i].took_ns, pair.round_trip_ns * 5 / 2);
    }
}
END_TEST

START_TEST(the_queue_is_bounded_and_leaves_room_for_calls)
{
    static const size_t caps[] = { 256 * MB, 16 * MB };
    pair_open(80, 1);
    pair.ends[NEAR].mem.cap = caps[_i];
    while (publish(100 * KB)) {
    }
    ck_assert_uint_le(queued(), min_u64(PUBLICATIONS_QUEUE_MAX + KB, caps[_i] / 4));
    ck_assert_uint_gt(queued(), min_u64(PUBLICATIONS_QUEUE_MAX, caps[_i] / 4) * 3 / 4);
    ck_assert(link_session_has_room(pair_session(NEAR), MB));
}
END_TEST

START_TEST(what_waits_for_our_cluster_counts_too)
{
    pair_open(80, 100);
    ck_assert(
        link_session_has_room_for_publication(pair_session(NEAR), PUBLICATIONS_QUEUE_MAX - 10, 10));
    ck_assert(!link_session_has_room_for_publication(
        pair_session(NEAR), PUBLICATIONS_QUEUE_MAX - 10, 11));
}
END_TEST

START_TEST(publications_expire_in_the_queue)
{
    pair_open(80, 1);
    for (int i = 0; i < 100; i++) {
        ck_assert(publish(100 * KB));
    }
    if (_i == 1) {
        link_session_limit_publications(pair_session(NEAR), instant_after(pair.now, 2 * SEC_NS));
    }
    pair_pass(_i == 1 ? 5000 : 35000);
    uint64_t expired = pair_session(NEAR)->stats.traffic.publications_expired;
    ck_assert_uint_gt(expired, 50);
    ck_assert_uint_gt(pair.delivered, 0);
    ck_assert_uint_eq(pair.delivered + expired, 100);
    ck_assert(publish(100 * KB));
    pair_pass(3000);
    ck_assert_uint_eq(pair.last_delivered, 101);
}
END_TEST

START_TEST(publications_of_a_session_that_ends_are_counted)
{
    pair_open(80, 100);
    pair_cut();
    pair_pass(10000);
    ck_assert(publish(10));
    pair_pass(25000);
    ck_assert(!link_session_is_suspended(pair_session(NEAR)));
    ck_assert_uint_eq(pair_session(NEAR)->stats.traffic.publications_lost, 1);
}
END_TEST

START_TEST(an_unreadable_publication_is_dropped_alone)
{
    pair_open(80, 100);
    inject(SPAN("\0\0\0\x08\x13\0\0\0\0\0\0\x09\0\0\0\0"));
    ck_assert_uint_eq(pair.unreadable, 1);
    ck_assert_uint_eq(pair_session(FAR)->stats.sequence_received, 1);
    ck_assert(link_session_is_greeted(pair_session(FAR)));
}
END_TEST

START_TEST(the_frames_are_refused_unless_agreed)
{
    const struct link_frame frames[] = {
        { .type = LINK_FRAME_INTEREST },
        { .type = LINK_FRAME_PUBLISH, .publish = { .topic = SPAN("t") } },
        { .type = LINK_FRAME_PUBLISH },
        { .type = LINK_FRAME_SERVICES, .services = SPAN("[]") },
        { .type = LINK_FRAME_SEGMENT,
            .segment = { .message_type = LINK_FRAME_PUBLISH,
                .message_size = 99,
                .data = SPAN("x") } },
    };
    pair_open(80, 100);
    pair_session(FAR)->sender.features &= ~LINK_FEATURE_TOPICS;
    struct buf wire;
    buf_init(&wire, &pair.ends[NEAR].mem, MB);
    link_frames_encode(&wire, &frames[_i]);
    inject(buf_span(&wire));
    buf_destroy(&wire);
    ck_assert_int_eq(pair_session(FAR)->state, LINK_DOWN);
    ck_assert_int_eq(pair_session(FAR)->stats.last_error, LINK_ERROR_PROTOCOL);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("link_publications");
    TCase *tcase = tcase_create("link_publications");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, NULL, pair_close);
    tcase_add_loop_test(tcase, all_sizes_keep_their_order_across_a_cut, 0, 2);
    tcase_add_test(tcase, a_flood_neither_delays_nor_refuses_calls);
    tcase_add_loop_test(tcase, the_queue_is_bounded_and_leaves_room_for_calls, 0, 2);
    tcase_add_test(tcase, what_waits_for_our_cluster_counts_too);
    tcase_add_loop_test(tcase, publications_expire_in_the_queue, 0, 2);
    tcase_add_test(tcase, publications_of_a_session_that_ends_are_counted);
    tcase_add_test(tcase, an_unreadable_publication_is_dropped_alone);
    tcase_add_loop_test(tcase, the_frames_are_refused_unless_agreed, 0, 5);
    suite_add_tcase(suite, tcase);

    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
