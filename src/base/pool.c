/* SPDX-License-Identifier: Apache-2.0 */
/* pool.c - see pool.h. */
#include "base/pool.h"

#include "base/poison.h"
#include "base/prefetch.h"

/* AddressSanitizer is to see the use of a record that was given back. */
#ifdef MPREG_SANITIZED
#define KEEPS_SPARES false
#else
#define KEEPS_SPARES true
#endif

/* A longer free list is left over from a burst, and its records are not in the CPU cache. */
#define WARM_SPARES 64u

struct pool_spare {
    struct pool_spare *next;
};

void
pool_init(struct pool *pool, struct mem *mem, size_t block_size)
{
    CHECK(block_size >= sizeof(struct pool_spare));
    *pool = (struct pool){ .mem = mem, .block_size = block_size };
    mem_init(&pool->blocks, SIZE_MAX);
}

static void *
pop(struct pool *pool)
{
    struct pool_spare *spare = pool->spares;
    pool->spares = spare->next;
    if (--pool->spare_count > WARM_SPARES) {
        prefetch(pool->spares, pool->block_size);
    }
    return spare;
}

void
pool_destroy(struct pool *pool)
{
    while (pool->spares != NULL) {
        mem_give(&pool->blocks, pop(pool), pool->block_size);
    }
    CHECK(pool->blocks.used == 0);
}

void *
pool_take(struct pool *pool, size_t size)
{
    if (size > pool->block_size) {
        return mem_resize(pool->mem, NULL, 0, size);
    }
    if (!mem_charge(pool->mem, size)) {
        return NULL;
    }
    void *record =
        pool->spares != NULL ? pop(pool) : mem_resize(&pool->blocks, NULL, 0, pool->block_size);
    if (record == NULL) {
        mem_refund(pool->mem, size);
        pool->mem->denied++;
        return NULL;
    }
    ASAN_POISON_MEMORY_REGION((char *)record + size, pool->block_size - size);
    return record;
}

void
pool_give(struct pool *pool, void *record, size_t size)
{
    if (size > pool->block_size) {
        mem_give(pool->mem, record, size);
        return;
    }
    mem_refund(pool->mem, size);
    if (!KEEPS_SPARES || pool->spare_count == POOL_SPARES_MAX) {
        mem_give(&pool->blocks, record, pool->block_size);
        return;
    }
    struct pool_spare *spare = record;
    spare->next = pool->spares;
    pool->spares = spare;
    pool->spare_count++;
}
