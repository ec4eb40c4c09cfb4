/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_publications.c - publications on a link: their order, their queue, and calls beside them. */
#include "core/limits.h"
#include "tests/support/link_pair.h"
#include "tests/support/test.h"

enum { BULK, ALARM };

static const char *const topics[] = { [BULK] = "bulk", [ALARM] = "alarm" };
static uint64_t drops[2][LINK_DROP_SESSION_ENDED + 1]; /* by queue and reason */

static void
count_drop(const struct link_topic_owner *owner, uint8_t queue, enum link_drop_reason reason)
{
    (void)owner;
    drops[queue][reason]++;
}

static uint64_t shared_key; /* of all publications */

static void
reset_drops(void)
{
    memset(drops, 0, sizeof(drops));
    shared_key = 0;
}

TEST_FIXTURE(reset_drops, pair_close)

static size_t
queued(void)
{
    return pair_session(NEAR)->sender.queue.lanes[LINK_LANE_TOPICS].backlog;
}

static void
offer(uint8_t queue, size_t size)
{
    const struct link_topic_class topic_class = { queue,
        instant_after(pair.now, PUBLICATION_WAIT_MAX_NS), shared_key };
    const struct link_publish frame = {
        .term = ++pair.published,
        .topic = span_from_text(topics[queue]),
        .message_id = SPAN("m"),
        .headers = SPAN("{}"),
        .payload = pair_payload(pair.published, size),
    };
    ck_assert(link_session_offer_publication(
        pair_session(NEAR), &frame, topic_class, pair.now, &pair.ends[NEAR].actions));
}

/* false: bulk has filled the queue. */
static bool
publish_in(uint8_t queue, size_t size)
{
    struct link_session *session = pair_session(NEAR);
    session->topic_owner.dropped = count_drop;
    if (queue == BULK && !link_session_has_topic_capacity(session, queued(), 0, size)) {
        return false;
    }
    offer(queue, size);
    link_session_send_offered(session, pair.now, &pair.ends[NEAR].actions);
    pair_perform(NEAR);
    return true;
}

static bool
publish(size_t size)
{
    return publish_in(BULK, size);
}

static void
inject(struct span bytes)
{
    pair_step(FAR, (struct event){ .kind = EVENT_MESSAGE, .bytes = bytes });
}

TEST_LOOP(all_sizes_keep_their_order_across_a_cut, 0, 4)
{
    static const size_t sizes[] = { 2 * MB, 10, 70 * KB, 600, 5 * KB, 1 };
    pair_open(80, 100);
    pair_fill(_i % 2 == 0 ? 8 : 2);
    shared_key = _i < 2 ? 0 : 7;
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

static size_t shared_size;

static size_t
note_shared(uint64_t key, struct span input, uint8_t *output, size_t room)
{
    ck_assert_uint_eq(key, shared_key);
    shared_size += input.size;
    return link_zstd.compress_shared(key, input, output, room);
}

TEST(a_shared_publication_offers_the_compressor_only_what_all_links_send)
{
    static struct compressor compressor;
    compressor = link_zstd;
    compressor.compress_shared = note_shared;
    pair_open(80, 100);
    pair_fill(2);
    pair_session(NEAR)->config.compressor = &compressor;
    shared_key = 7;
    shared_size = 0;
    ck_assert(publish(4 * KB));
    pair_pass(1000);
    ck_assert_uint_eq(pair.delivered, 1);
    ck_assert_uint_eq(shared_size, 4 * KB + strlen("{}"));
    ck_assert_uint_lt(pair_session(NEAR)->stats.traffic.compressed_bytes, 2 * KB);
}

TEST(a_flood_neither_delays_nor_refuses_calls)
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

TEST_LOOP(the_queue_is_bounded_and_leaves_room_for_calls, 0, 2)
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

static const struct {
    const char *name;
    uint64_t round_trip_ms;
    size_t bulk_size;
    uint32_t bits; /* of each byte of the payloads that are random */
} floods[] = {
    { "small publications", 80, 500, 8 },
    { "medium publications", 80, 25 * KB, 8 },
    { "each publication takes 4 s", 80, MB, 8 },
    { "compressed publications", 80, MB, 2 },
    { "a long path", 300, 25 * KB, 8 },
};

TEST_LOOP(alarms_pass_a_full_queue_within_two_and_a_half_round_trips, 0, COUNT_OF(floods))
{
    pair_open(floods[_i].round_trip_ms, 2);
    pair_fill(floods[_i].bits);
    for (int round = 0; round < 60; round++) {
        while (publish(floods[_i].bulk_size)) {
        }
        ck_assert(publish_in(ALARM, 1000));
        pair_pass(floods[_i].round_trip_ms * 5 / 2);
        ck_assert_msg(pair.last_alarm == pair.published, "%s: %d", floods[_i].name, round);
    }
    ck_assert_uint_gt(pair.last_delivered, 0);
    ck_assert_uint_eq(drops[ALARM][LINK_DROP_EXPIRED], 0);
}

TEST_LOOP(busy_queues_get_equal_shares_of_bytes, 0, 2)
{
    static const size_t small_sizes[] = { 2 * KB, 10 * KB };
    pair_open(80, 2);
    for (int i = 0; i < 100; i++) {
        ck_assert(publish(50 * KB));
    }
    for (size_t sent = 0; sent < 5 * MB; sent += small_sizes[_i]) {
        ck_assert(publish_in(ALARM, small_sizes[_i]));
    }
    pair_pass(20000);
    uint64_t bulk_bytes = pair.last_delivered * 50 * KB;
    uint64_t alarm_bytes = (pair.last_alarm - 100) * small_sizes[_i];
    ck_assert_uint_gt(bulk_bytes, 2 * MB);
    ck_assert_uint_gt(alarm_bytes, bulk_bytes * 9 / 10);
    ck_assert_uint_lt(alarm_bytes, bulk_bytes * 11 / 10);
}

static void
refill(const struct link_topic_owner *owner)
{
    (void)owner;
    while (link_session_topic_queues(pair_session(NEAR)) == 0 && pair.published < 2000) {
        offer(BULK, 2 * KB);
    }
}

TEST(a_queue_that_is_refilled_one_by_one_fills_the_path)
{
    pair_open(80, 20);
    pair_session(NEAR)->topic_owner.refill = refill;
    while (link_session_topic_queues(pair_session(NEAR)) == 0) {
        ck_assert(publish(2 * KB));
    }
    pair_pass(2500);
    ck_assert_uint_eq(pair.delivered, 2000);
}

TEST_LOOP(each_direction_has_its_own_bound, 0, 2)
{
    static const size_t caps[] = { 256 * MB, 16 * MB };
    size_t bound = min_u64(PUBLICATIONS_QUEUE_MAX, caps[_i] / 4);
    size_t inbound = 0;
    pair_open(80, 1);
    struct link_session *session = pair_session(NEAR);
    pair.ends[NEAR].mem.cap = caps[_i];
    while (link_session_has_topic_capacity(session, inbound, 0, 100 * KB)) {
        inbound += 100 * KB;
    }
    ck_assert_uint_le(inbound, PUBLICATIONS_QUEUE_MAX);
    ck_assert_uint_gt(inbound, bound * 3 / 4);
    while (link_session_has_topic_capacity(session, queued(), inbound, 100 * KB) &&
           publish(100 * KB)) {
    }
    ck_assert_uint_gt(queued(), bound / 2);
    ck_assert(link_session_has_topic_capacity(session, 100 * KB, 0, 100 * KB));
}

TEST(publications_are_no_transfers_but_are_flushed)
{
    pair_open(80, 2);
    for (int i = 0; i < 100; i++) {
        ck_assert(publish(100 * KB));
    }
    link_session_drain(pair_session(NEAR), &pair.ends[NEAR].actions);
    pair_perform(NEAR);
    pair_pass(3000);
    ck_assert_uint_eq(drops[BULK][LINK_DROP_EXPIRED], 0);
    ck_assert(!link_session_has_transfers(pair_session(NEAR)));
    ck_assert(link_session_is_flushed(pair_session(FAR)));
    ck_assert(!link_session_is_flushed(pair_session(NEAR)));
    link_session_drop_publications(pair_session(NEAR), 1u << BULK, pair.now);
    pair_pass(1000);
    ck_assert(link_session_is_flushed(pair_session(NEAR)));
    ck_assert_uint_eq(pair.delivered + drops[BULK][LINK_DROP_EXPIRED], 100);
}

TEST_LOOP(publications_expire_in_the_queue, 0, 2)
{
    pair_open(80, 1);
    for (int i = 0; i < 100; i++) {
        ck_assert(publish(100 * KB));
    }
    if (_i == 1) {
        pair_pass(2000);
        link_session_drop_publications(pair_session(NEAR), 1u << BULK, pair.now);
    }
    pair_pass(_i == 1 ? 5000 : 35000);
    uint64_t expired = drops[BULK][LINK_DROP_EXPIRED];
    ck_assert_uint_gt(expired, 50);
    ck_assert_uint_gt(pair.delivered, 0);
    ck_assert_uint_eq(pair.delivered + expired, 100);
    ck_assert(publish(100 * KB));
    pair_pass(3000);
    ck_assert_uint_eq(pair.last_delivered, 101);
}

TEST(publications_of_a_session_that_ends_are_counted)
{
    pair_open(80, 100);
    pair_cut();
    pair_pass(10000);
    ck_assert(publish(10));
    pair_pass(25000);
    ck_assert(!link_session_is_suspended(pair_session(NEAR)));
    ck_assert_uint_eq(drops[BULK][LINK_DROP_SESSION_ENDED], 1);
}

TEST(an_unreadable_publication_is_dropped_alone)
{
    pair_open(80, 100);
    inject(SPAN("\0\0\0\x08\x13\0\0\0\0\0\0\x09\0\0\0\0"));
    ck_assert_uint_eq(pair.unreadable, 1);
    ck_assert_uint_eq(pair_session(FAR)->stats.sequence_received, 1);
    ck_assert(link_session_is_greeted(pair_session(FAR)));
}
