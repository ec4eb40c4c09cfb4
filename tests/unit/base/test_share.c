/* SPDX-License-Identifier: Apache-2.0 */
/* test_share.c - each party gets its guaranteed share, whatever the others hold. */
#include "base/share.h"

#include <stdlib.h>

#include "base/span.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const uint32_t parties[] = { 1, 2, 3, 64, 1024 };

TEST_LOOP(greedy_parties_leave_the_guaranteed_share, 0, COUNT_OF(parties))
{
    struct share_pool pool = { .capacity = 65536, .parties = parties[_i] };
    for (uint32_t party = 0; party < pool.parties; party++) {
        uint64_t held = 0;
        for (; share_allows(pool, held, 1); held++) {
            pool.used++;
        }
        ck_assert_uint_ge(held, pool.capacity / 4 / pool.parties);
        ck_assert(party != 0 || held > pool.capacity * 65 / 100);
        ck_assert(party != 1 || held > pool.capacity * 7 / 100);
        ck_assert(pool.parties > 1 || held == pool.capacity);
    }
    ck_assert_uint_le(pool.used, pool.capacity);
}
