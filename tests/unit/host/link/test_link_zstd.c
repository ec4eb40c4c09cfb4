/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_zstd.c - the memo of shared blocks returns the bytes of the block that was asked for. */
#include <stdlib.h>
#include <string.h>

#include "host/link/link_zstd.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define BLOCK_SIZE ((size_t)100 * 1000)

static uint8_t block[BLOCK_SIZE];
static uint8_t packed[BLOCK_SIZE];
static uint8_t unpacked[BLOCK_SIZE];

/* Blocks differ in their last byte only. */
static void
expect_round_trip(uint64_t key, uint8_t mark)
{
    block[BLOCK_SIZE - 1] = mark;
    size_t size = link_zstd.compress_shared(key, span_from(block, BLOCK_SIZE), packed, BLOCK_SIZE);
    ck_assert_uint_gt(size, 0);
    ck_assert_uint_eq(
        link_zstd.decompress(span_from(packed, size), unpacked, BLOCK_SIZE), BLOCK_SIZE);
    ck_assert_mem_eq(unpacked, block, BLOCK_SIZE);
}

TEST(blocks_with_one_key_keep_their_own_bytes)
{
    for (uint8_t i = 0; i < 6; i++) {
        expect_round_trip(1, i / 2);
    }
}

/* 100 blocks are more than twice the memo. */
TEST(blocks_that_were_overwritten_are_compressed_again)
{
    for (uint8_t i = 0; i < 100; i++) {
        expect_round_trip(i, i);
        expect_round_trip(i / 2, i / 2);
    }
}

TEST(a_known_block_does_not_exceed_a_smaller_room)
{
    expect_round_trip(1, 1);
    ck_assert_uint_eq(link_zstd.compress_shared(1, span_from(block, BLOCK_SIZE), packed, 4), 0);
}

/* The second call could compress the block, so its result shows that the compressor has not run. */
TEST(a_block_that_did_not_shrink_enough_is_not_tried_again)
{
    const struct span input = span_from(block, BLOCK_SIZE);
    ck_assert_uint_eq(link_zstd.compress_shared(5, input, packed, 4), 0);
    ck_assert_uint_eq(link_zstd.compress_shared(5, input, packed, BLOCK_SIZE), 0);
    ck_assert_uint_gt(link_zstd.compress_shared(6, input, packed, BLOCK_SIZE), 0);
}
