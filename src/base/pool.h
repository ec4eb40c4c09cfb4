/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pool.h - a free list for records that come and go with each call. glibc keeps only seven free blocks of a size at hand.
 *
 * A record counts in the account while it is in use, with the size that was asked for. At most POOL_SPARES_MAX free ones are
 * kept, and count nowhere, like those that the allocator keeps.
 */
#ifndef BASE_POOL_H
#define BASE_POOL_H

#include "base/mem.h"

#define POOL_SPARES_MAX 1024u

struct pool {
    struct mem *mem;
    struct mem blocks; /* in use or free */
    size_t block_size; /* larger records bypass the list */
    struct pool_spare *spares;
    uint32_t spare_count;
};

void pool_init(struct pool *pool, struct mem *mem, size_t block_size);
/* All records were given back. */
void pool_destroy(struct pool *pool);

/* As mem_take(), but the bytes are not zeroed. */
MUST_CHECK void *pool_take(struct pool *pool, size_t size);
void pool_give(struct pool *pool, void *record, size_t size);

#endif
