/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_segments.c - when messages are compressed, and what a receiver makes of invalid segments. */
#include "tests/support/link_pair.h"
#include "tests/support/test.h"

TEST_FIXTURE(NULL, pair_close)

static const struct {
    uint64_t round_trip_ms;
    uint64_t mbit;
    unsigned bits;
    bool off_at_far;
    bool off_by_rule;
    bool shrinks;
} choices[] = {
    { 80, 100, 2, .shrinks = true },
    { 80, 100, 8, .shrinks = false },
    { 80, 100, 2, .off_at_far = true },
    { 80, 100, 2, .off_by_rule = true },
    { 1, 10000, 2, .shrinks = false },
    { 1, 4, 2, .shrinks = true },
};

static void
inject(struct link_frame frame)
{
    struct buf wire;
    buf_init(&wire, &pair.ends[NEAR].mem, MB);
    link_frames_encode(&wire, &frame);
    pair_step(FAR, (struct event){ .kind = EVENT_MESSAGE, .bytes = buf_span(&wire) });
    buf_destroy(&wire);
}

static void
inject_segment(enum link_segment_kind kind, size_t message_size, struct span data)
{
    inject((struct link_frame){
        .type = LINK_FRAME_SEGMENT,
        .segment = { .message_type = LINK_FRAME_CALL,
            .message_size = (uint32_t)message_size,
            .kind = kind,
            .data = data },
    });
}

static void
expect_protocol_error(void)
{
    ck_assert_int_eq(pair_session(FAR)->state, LINK_DOWN);
    ck_assert_int_eq(pair_session(FAR)->stats.last_error, LINK_ERROR_PROTOCOL);
    ck_assert_uint_lt(pair.ends[FAR].mem.peak, 2 * MB);
}

TEST_LOOP(compression_is_used_where_it_helps_and_is_allowed, 0, COUNT_OF(choices))
{
    pair_open(choices[_i].round_trip_ms, choices[_i].mbit);
    pair_fill(choices[_i].bits);
    pair_session(FAR)->config.compressor = choices[_i].off_at_far ? NULL : &link_zstd;
    pair_pass(2000);
    const struct pair_call *call =
        CALL(.args_size = 4 * MB, .result_size = 4 * MB, .uncompressed = choices[_i].off_by_rule);
    pair_pass(20000);
    ck_assert(call->ok);
    for (int end = NEAR; end <= FAR; end++) {
        const struct link_traffic *traffic = &pair_session(end)->stats.traffic;
        ck_assert_uint_gt(traffic->message_bytes, 4 * MB);
        ck_assert(choices[_i].shrinks ? traffic->bytes_sent < 2 * MB
                                      : traffic->compressed_bytes == traffic->message_bytes);
    }
}

TEST(calls_share_no_compression_context)
{
    pair_open(80, 100);
    pair_fill(6);
    for (int i = 0; i < 10; i++) {
        CALL(.args_size = 4 * KB); /* the same bytes, shifted by one */
    }
    pair_pass(1000);
    ck_assert_uint_gt(pair_session(NEAR)->stats.traffic.compressed_bytes, 30 * KB);
    ck_assert_uint_lt(pair_session(NEAR)->stats.traffic.compressed_bytes, 35 * KB);
}

TEST_LOOP(block_must_expand_to_the_announced_size, 0, 4)
{
    const size_t announced[] = { 1000, 1000, MB, LINK_FRAME_SIZE_MAX + LINK_FRAME_HEADER_SIZE + 1 };
    const size_t real[] = { 999, 4 * MB, MB, LINK_BLOCK_SIZE };
    uint8_t block[900];
    pair_open(80, 100);
    memset(pair.payload, LINK_FRAME_CALL, sizeof(pair.payload));
    size_t size = link_zstd.compress(pair_payload(0, real[_i]), block, sizeof(block));
    ck_assert_uint_gt(size, 0);
    inject_segment(LINK_SEGMENT_BLOCK_END, announced[_i], span_from(block, size));
    expect_protocol_error();
}

TEST_LOOP(segment_must_continue_its_message, 0, 4)
{
    pair_open(80, 100);
    inject_segment(
        _i == 0 ? LINK_SEGMENT_BLOCK_PART : LINK_SEGMENT_PLAIN, 100, pair_payload(0, 50));
    ck_assert(link_session_is_greeted(pair_session(FAR)));
    inject_segment(_i == 1 ? LINK_SEGMENT_BLOCK_END : LINK_SEGMENT_PLAIN, _i == 2 ? 101 : 100,
        pair_payload(0, _i == 3 ? 51 : 10));
    expect_protocol_error();
}

TEST(compressed_segments_are_refused_unless_offered)
{
    pair_open(80, 100);
    pair_session(FAR)->assembly.compressor = NULL;
    inject_segment(LINK_SEGMENT_BLOCK_PART, 100, SPAN("x"));
    expect_protocol_error();
}

TEST(echo_from_the_future_is_refused)
{
    pair_open(80, 100);
    inject((struct link_frame){
        .type = LINK_FRAME_MARK, .mark = { .is_echo = true, .echoed_ns = 100 * SEC_NS } });
    expect_protocol_error();
}

TEST_LOOP(message_beyond_the_memory_share_fails_only_its_call, 0, 4)
{
    pair_open(80, 100);
    pair_fill(2);
    pair.ends[_i / 2].mem.cap = 5 * MB;
    pair_session(_i / 2)->link_count = 4;
    const struct pair_call *large =
        _i % 2 == 0 ? CALL(.args_size = 4 * MB) : CALL(.result_size = 4 * MB);
    pair_pass(5000);
    const struct pair_call *small = CALL(.args_size = 100 * KB);
    pair_pass(1000);
    ck_assert_uint_eq(large->code, _i == 3 ? LINK_CODE_REMOTE_FAILED : LINK_CODE_OVERLOADED);
    ck_assert(small->ok);
}
