/* SPDX-License-Identifier: Apache-2.0 */
/* cache_use.h - what the cache has done for a call, as records, traces and counters show it. */
#ifndef BRIDGE_STATE_CACHE_USE_H
#define BRIDGE_STATE_CACHE_USE_H

#include <stdbool.h>
#include <stdint.h>

enum cache_use {
    CACHE_UNUSED = 0,
    CACHE_MISS,   /* the call went on, and equal ones could join it */
    CACHE_HIT,    /* a stored answer within `for` */
    CACHE_STALE,  /* a stored answer within `stale`, since the partner could not be reached */
    CACHE_SHARED, /* the call joined an equal one */
};
#define CACHE_USE_COUNT (CACHE_SHARED + 1)

struct cache_note {
    enum cache_use use;
    uint32_t age_ms;   /* HIT, STALE: since the call that fetched the answer began */
    uint32_t saved_us; /* HIT: the time that call took. SHARED: its head start */
};

/* All members are uint64_t. */
struct cache_counters {
    uint64_t by_use[CACHE_USE_COUNT];
    uint64_t saved_ns;
};

/* Whether the caller caused no execution of its own. */
static inline bool
cache_use_saves_call(enum cache_use use)
{
    return use >= CACHE_HIT;
}

static inline const char *
cache_use_name(enum cache_use use)
{
    switch (use) {
    case CACHE_UNUSED:
        break;
    case CACHE_MISS:
        return "miss";
    case CACHE_HIT:
        return "hit";
    case CACHE_STALE:
        return "stale";
    case CACHE_SHARED:
        return "shared";
    }
    return "unused";
}

#endif
