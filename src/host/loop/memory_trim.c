/* SPDX-License-Identifier: Apache-2.0 */
/* memory_trim.c - the allocator's part of it is glibc's; others give memory back by themselves, or not at all. */
#include "host/loop/memory_trim.h"

#include <malloc.h>

#include "base/minmax.h"

#define LARGE_SIZE ((size_t)1024 * 1024)
#define KEEP_NS    (2 * SEC_NS)

/* From now on free() leaves large blocks to memory_trim(). */
static void
keep_large_blocks(void)
{
#ifdef __GLIBC__
    (void)mallopt(M_MMAP_THRESHOLD, 32 * LARGE_SIZE);
    (void)mallopt(M_TRIM_THRESHOLD, 128 * LARGE_SIZE);
#endif
}

static void
keep_if_needed_again(struct memory_trim *trim, struct instant now)
{
    if (!instant_reached(trim->watch_until, now)) {
        if (trim->keep_until.ns == 0) {
            keep_large_blocks();
        }
        trim->keep_until = trim->watch_until = instant_after(now, KEEP_NS);
    }
}

void
memory_trim_note_message(struct memory_trim *trim, size_t size, struct instant now)
{
    keep_if_needed_again(trim, now);
    trim->watch_until = instant_after(now, KEEP_NS);
    trim->most = max_u64(trim->most, trim->used + 2 * size); /* as received, and as sent on */
}

bool
memory_trim_is_due(struct memory_trim *trim, size_t used, struct instant now)
{
    if (used >= trim->used + LARGE_SIZE) {
        keep_if_needed_again(trim, now);
    }
    trim->used = used;
    if (used >= trim->most) {
        trim->most = used;
        return false;
    }
    size_t gone = trim->most - used;
    bool much = gone >= MEMORY_TRIM_MIN && gone >= trim->most / 2;
    bool enough = gone >= MEMORY_TRIM_LITTLE && gone >= trim->most / 8 &&
                  instant_between(trim->last, now) >= MEMORY_TRIM_PAUSE_NS;
    if ((!much && !enough) || !instant_reached(trim->keep_until, now)) {
        return false;
    }
    trim->most = used;
    trim->last = now;
    trim->watch_until = instant_after(now, KEEP_NS);
    return true;
}

void
memory_trim(void)
{
#ifdef __GLIBC__
    (void)malloc_trim(0);
#endif
}
