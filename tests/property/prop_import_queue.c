/* SPDX-License-Identifier: Apache-2.0 */
/* prop_import_queue.c - the lanes of the import queue lose nothing, and keep the order of each stream. */
#include "base/prng.h"
#include "bridge/topics/carrier/import_queue.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define STREAM_COUNT (2 * (uint64_t)IMPORT_LANES_MAX)
#define ROUND_COUNT  20000u

/* Phases of filling and draining take turns, so that the shared lane comes and goes. */
TEST_LOOP(each_stream_leaves_in_its_order, 1, 6)
{
    struct prng prng = { .state = (uint64_t)_i };
    struct import_queue queue = { .last = NULL };
    uint64_t pushed[STREAM_COUNT] = { 0 };
    uint64_t popped[STREAM_COUNT] = { 0 };
    const struct instant now = { SEC_NS };
    struct mem mem;
    struct arena arena;
    bool has_shared = false;
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    for (uint32_t round = 0; round < ROUND_COUNT || queue.lane_count > 0; round++) {
        uint64_t index = prng_below(&prng, STREAM_COUNT);
        struct link_publish publish = { .topic = SPAN("a"), .position.stream = 2 * index + 2 };
        CHECK(pushed[index] == popped[index] ||
              import_queue_has_stream(&queue, publish.position.stream));
        if (round < ROUND_COUNT && prng_below(&prng, 10) < (round / 500 % 2 == 0 ? 6u : 1u)) {
            publish.position.stamp = ++pushed[index];
            ck_assert(import_queue_push(&queue, &mem, &publish, now));
        } else if (queue.lane_count == 0 || prng_below(&prng, 4) == 0) {
            import_queue_skip(&queue);
        } else {
            publish = import_queue_peek(&queue, now);
            ck_assert(import_queue_pop(&queue, &mem, &arena, &publish));
            ck_assert_uint_eq(publish.position.stamp, ++popped[publish.position.stream / 2 - 1]);
        }
        CHECK(queue.lane_count <= IMPORT_LANES_MAX + 1);
        has_shared = has_shared || queue.lane_count > IMPORT_LANES_MAX;
    }
    ck_assert(has_shared);
    ck_assert_mem_eq(pushed, popped, sizeof(pushed));
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}
