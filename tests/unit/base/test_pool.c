/* SPDX-License-Identifier: Apache-2.0 */
/* test_pool.c - a free list that respects the cap of its account. */
#include <stdlib.h>

#include "base/pool.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST_LOOP(records_count_while_they_are_in_use_and_few_are_kept, 0, 2)
{
    static void *records[2 * POOL_SPARES_MAX];
    size_t size = _i == 0 ? 40 : 100;
    struct mem mem;
    struct pool pool;
    mem_init(&mem, COUNT_OF(records) * size);
    pool_init(&pool, &mem, 64);
    for (int round = 0; round < 2; round++) {
        for (size_t i = 0; i < COUNT_OF(records); i++) {
            records[i] = memset(pool_take(&pool, size), (uint8_t)i, size);
        }
        ck_assert_ptr_null(pool_take(&pool, size));
        for (size_t i = 0; i < COUNT_OF(records); i++) {
            CHECK(*(uint8_t *)records[i] == (uint8_t)i);
            pool_give(&pool, records[i], size);
        }
        ck_assert_uint_eq(mem.used, 0);
        ck_assert_uint_le(pool.blocks.used, POOL_SPARES_MAX * 64);
    }
    mem.cap = 0;
    ck_assert_ptr_null(pool_take(&pool, size));
    ck_assert_uint_eq(mem.denied, 3);
    pool_destroy(&pool);
}
