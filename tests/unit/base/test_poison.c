/* SPDX-License-Identifier: Apache-2.0 */
/* test_poison.c - AddressSanitizer sees the use of what an arena or a pool has taken back. Other builds run the same steps. */
#include <stdlib.h>

#include "base/arena.h"
#include "base/poison.h"
#include "base/pool.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#if defined(__has_feature)
#if __has_feature(address_sanitizer)
#define WITH_ASAN
#endif
#elif defined(__SANITIZE_ADDRESS__)
#define WITH_ASAN
#endif

static void
expect_poisoned(const char *byte)
{
#ifdef WITH_ASAN
    ck_assert(__asan_address_is_poisoned(byte));
#else
    (void)byte;
#endif
}

TEST(an_arena_poisons_what_it_has_not_handed_out)
{
    struct mem mem;
    struct arena arena;
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    char *first = arena_take(&arena, 32);
    char *second = arena_take(&arena, 32);
    expect_poisoned(&second[32]);
    arena_reset(&arena);
    expect_poisoned(first);
    expect_poisoned(&second[31]);
    ck_assert_ptr_eq(arena_take(&arena, 32), first);
    ck_assert_int_eq(first[31], 0);
    expect_poisoned(second);
    arena_destroy(&arena);
}

TEST(a_pool_poisons_free_records_and_the_rest_of_a_block)
{
    struct mem mem;
    struct pool pool;
    mem_init(&mem, SIZE_MAX);
    pool_init(&pool, &mem, 64);
    char *record = pool_take(&pool, 24);
    memset(record, 1, 24);
    expect_poisoned(&record[24]);
    pool_give(&pool, record, 24);
    expect_poisoned(record);
    ck_assert_uint_eq(mem.used, 0);
    pool_destroy(&pool);
}
