/* SPDX-License-Identifier: Apache-2.0 */
/* cache_view.h - the stored answers of each link, for admin. */
#ifndef BRIDGE_CACHE_CACHE_VIEW_H
#define BRIDGE_CACHE_CACHE_VIEW_H

#include "bridge/rib/rib.h"
#include "bridge/state/cache_use.h"

struct bridge;

static inline const struct cache_terms *
cache_terms_of(const struct rib_import *import)
{
    return &kept_attributes(&import->out)->cache;
}

struct cache_stats {
    uint64_t answers;
    uint64_t size;
    uint64_t stale_count;     /* served in the present outage; 0: none, or it is over */
    uint64_t stale_oldest_ns; /* of those */
};
struct cache_stats bridge_cache_stats(const struct bridge *bridge, uint32_t link);

/* Why the last result of an accepted import was not stored, if that was in the last minutes. */
enum cache_refusal bridge_cache_refusal(
    const struct bridge *bridge, const struct rib_import *import);

struct purge_counts {
    uint64_t answers;   /* that this bridge had stored of the partner */
    uint64_t functions; /* of ours, whose answers the partner is told to drop */
    bool is_waiting;    /* a bridge of the partner that may have answers cannot be told now */
};

/* End all stored answers of a link, at both ends. Within a step, or between two. */
struct purge_counts bridge_purge_link(struct bridge *bridge, uint32_t link);

/* Whether a rule of this direction has `cache`. NULL is allowed. */
bool cache_is_in_policy(const struct policy *policy, enum policy_direction direction);

#endif
