/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_outbox.c - frames that are not acknowledged are kept, in order. */
#include "bridge/protocol/link_outbox.h"

#include <stdlib.h>

#include "base/prng.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static struct mem mem;
static struct link_outbox outbox;
static const struct instant early = { 1 };

static void
set_up(void)
{
    mem_init(&mem, (size_t)16 * 1024 * 1024);
    link_outbox_init(&outbox, &mem);
}

static void
reset(void)
{
    struct arena step;
    arena_init(&step, &mem);
    link_outbox_reset(&outbox, &step);
    arena_destroy(&step);
}

static void
tear_down(void)
{
    reset();
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

/* A frame whose bytes say its number. */
static void
add(size_t size)
{
    uint8_t *frame = link_outbox_add(&outbox, size, early);
    ck_assert_ptr_nonnull(frame);
    memset(frame, (int)(outbox.added & 0xff), size);
}

/* From `first` on to the last one sent, each whole. */
static void
expect_kept(uint64_t first)
{
    uint64_t want = first;
    size_t size = 0;
    for (const struct link_kept *kept = outbox.oldest; kept != NULL; kept = kept->next) {
        size_t same = 0;
        while (same < kept->size && kept->frame[same] == (uint8_t)want) {
            same++;
        }
        ck_assert_uint_eq(same, kept->size);
        size += kept->size;
        want++;
    }
    ck_assert_uint_eq(want, outbox.added + 1);
    ck_assert_uint_eq(size, outbox.size);
}

TEST(frames_are_kept_until_they_are_acknowledged)
{
    expect_kept(1);
    for (size_t size = 0; size < 10; size++) {
        add(size);
    }
    expect_kept(1);
    link_outbox_acknowledge(&outbox, 4);
    expect_kept(5);
    link_outbox_acknowledge(&outbox, 4);
    expect_kept(5);
    link_outbox_acknowledge(&outbox, 10);
    expect_kept(11);
    add(3);
    expect_kept(11);
}

TEST(oldest_frames_stay_however_many_follow)
{
    for (int i = 0; i < 1200; i++) {
        add(100);
    }
    expect_kept(1);
}

TEST(frame_that_is_larger_than_a_chunk_is_kept_with_all_before_it)
{
    add(10);
    add(200000);
    add(10);
    expect_kept(1);
    link_outbox_acknowledge(&outbox, 2);
    ck_assert_uint_lt(mem.used, 200000);
}

TEST(little_in_flight_takes_little_memory)
{
    add(4096);
    for (int i = 0; i < 40; i++) {
        add(4096);
        link_outbox_acknowledge(&outbox, outbox.added - 1);
        ck_assert_uint_lt(mem.used, 3 * ARENA_BLOCK_SIZE);
    }
}

TEST(without_memory_a_frame_gets_no_number)
{
    mem.cap = 0;
    ck_assert_ptr_null(link_outbox_add(&outbox, 10, early));
    mem.cap = (size_t)1024 * 1024;
    add(10);
    expect_kept(1);
}

TEST(only_frames_that_were_taken_are_in_flight)
{
    add(10);
    add(20);
    add(30);
    link_outbox_take(&outbox);
    ck_assert_uint_eq(outbox.in_flight, 10);
    link_outbox_acknowledge(&outbox, 2);
    ck_assert_uint_eq(outbox.in_flight, 0);
    ck_assert_uint_eq(link_outbox_take(&outbox)->size, 30);
}

TEST(reset_starts_from_one)
{
    add(10);
    add(10);
    link_outbox_acknowledge(&outbox, 1);
    reset();
    ck_assert_uint_eq(mem.used, 0);
    add(10);
    expect_kept(1);
}

TEST(frame_that_is_sent_again_keeps_its_deadline)
{
    add(10);
    link_outbox_take(&outbox);
    link_outbox_rewind(&outbox);
    ck_assert_uint_eq(link_outbox_take(&outbox)->deadline.ns, early.ns);
    expect_kept(1);
}

/* Sizes around that of a chunk, and acknowledgements of all kinds. */
TEST_LOOP(any_order_of_sending_and_acknowledging_keeps_the_rest, 0, 20)
{
    struct prng prng = { .state = (uint64_t)_i + 1 };
    for (int i = 0; i < 300; i++) {
        bool large = prng_below(&prng, 20) == 0;
        add((size_t)prng_below(&prng, large ? 160 * 1024 : 2000));
        if (_i % 2 == 0) {
            link_outbox_take(&outbox);
        }
        if (prng_below(&prng, 4) == 0) {
            uint64_t open = outbox.added - outbox.acked;
            link_outbox_acknowledge(&outbox, outbox.acked + prng_below(&prng, open + 1));
        }
        expect_kept(outbox.acked + 1);
    }
}
