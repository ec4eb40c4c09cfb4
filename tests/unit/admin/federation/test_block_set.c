/* SPDX-License-Identifier: Apache-2.0 */
/* test_block_set.c - the order of blocks and their ends, and what a merge keeps. */
#include "admin/federation/block_set.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/prng.h"
#include "tests/support/test.h"

#define SET_COUNT 3u

static json_t *sets[SET_COUNT];
static unsigned block_count;

static void
set_up(void)
{
    for (size_t i = 0; i < SET_COUNT; i++) {
        sets[i] = json_object();
    }
}

static void
tear_down(void)
{
    for (size_t i = 0; i < SET_COUNT; i++) {
        json_decref(sets[i]);
    }
}

TEST_FIXTURE(set_up, tear_down)

static void
block(json_t *set)
{
    char id[16];
    (void)snprintf(id, sizeof(id), "%x", ++block_count);
    ck_assert(
        block_set_block(set, "eu", (struct block_origin){ .id = id, .bridge = SPAN("us-1") }));
}

static void
unblock(json_t *set)
{
    ck_assert(block_set_unblock(set, "eu"));
}

static void
exchange(json_t *a, json_t *b)
{
    ck_assert(block_set_merge(a, "eu", b));
    ck_assert(block_set_merge(b, "eu", a));
}

static bool
is_blocked(const json_t *set)
{
    return block_set_find(set, SPAN("eu")) != NULL;
}

TEST(end_reaches_a_set_that_has_the_block)
{
    block(sets[0]);
    exchange(sets[0], sets[1]);
    ck_assert(is_blocked(sets[1]));
    ck_assert_ptr_null(block_set_find(sets[1], SPAN("ap")));
    unblock(sets[1]);
    exchange(sets[0], sets[1]);
    ck_assert(!is_blocked(sets[0]) && !is_blocked(sets[1]));
}

TEST(repeated_block_wins_over_the_end_of_the_first)
{
    block(sets[0]);
    exchange(sets[0], sets[1]);
    block(sets[0]);
    unblock(sets[1]);
    exchange(sets[0], sets[1]);
    ck_assert(is_blocked(sets[0]) && is_blocked(sets[1]));
}

TEST(block_of_an_empty_set_wins_over_a_long_history_and_can_be_ended)
{
    for (size_t i = 0; i < (size_t)2 * BLOCK_SET_ENDED_MAX; i++) {
        block(sets[0]);
        unblock(sets[0]);
    }
    ck_assert_uint_eq(json_object_size(json_object_get(json_object_get(sets[0], "eu"), "ended")),
        BLOCK_SET_ENDED_MAX);
    block(sets[1]);
    exchange(sets[0], sets[1]);
    ck_assert(is_blocked(sets[0]));
    unblock(sets[0]);
    exchange(sets[0], sets[1]);
    ck_assert(!is_blocked(sets[0]) && !is_blocked(sets[1]));
}

TEST_LOOP(random_histories_converge, 0, 3)
{
    struct prng prng = { .state = (uint64_t)_i };
    for (size_t step = 0; step < 1500; step++) {
        json_t *set = sets[prng_below(&prng, SET_COUNT)];
        uint64_t kind = prng_below(&prng, 4);
        if (kind < 2) {
            block(set);
        } else if (kind == 2) {
            unblock(set);
        } else {
            exchange(set, sets[prng_below(&prng, SET_COUNT)]);
        }
    }
    for (size_t i = 0; i < (size_t)2 * SET_COUNT; i++) {
        exchange(sets[i % SET_COUNT], sets[(i + 1) % SET_COUNT]);
    }
    ck_assert(json_equal(sets[0], sets[1]) && json_equal(sets[1], sets[2]));
}

TEST_LOOP(malformed_entries_are_ignored, 0, 4)
{
    static const char *const texts[] = { "[]", "{\"eu\":1}",
        "{\"eu\":{\"active\":[1],\"ended\":2}}",
        "{\"eu\":{\"active\":{\"a\":1},\"ended\":{\"b\":\"1\"}}}" };
    json_t *other = json_loads(texts[_i], 0, NULL);
    ck_assert(block_set_merge(sets[0], "eu", other));
    unblock(sets[0]);
    ck_assert_uint_eq(json_object_size(sets[0]), 0);
    json_decref(other);
}

TEST(largest_counter_does_not_overflow)
{
    json_t *other =
        json_loads("{\"eu\":{\"active\":{\"a\":{\"counter\":9223372036854775807}}}}", 0, NULL);
    ck_assert(block_set_merge(sets[0], "eu", other));
    ck_assert(is_blocked(sets[0]));
    unblock(sets[0]);
    ck_assert(block_set_merge(sets[0], "eu", other));
    ck_assert(!is_blocked(sets[0]));
    json_decref(other);
}
