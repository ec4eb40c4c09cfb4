/* SPDX-License-Identifier: Apache-2.0 */
/* origins.h - the table of origins. A partner that is only ever reached directly, and not passed on, has no entry. */
#ifndef BRIDGE_TOPICS_ORIGINS_ORIGINS_H
#define BRIDGE_TOPICS_ORIGINS_ORIGINS_H

#include "bridge/state/bridge_state.h"

/* An origin and its marks are remembered for this long. No way still has an older publication, but for kept ones. */
#define ORIGIN_MEMORY_NS (2 * PUBLICATION_WAIT_MAX_NS)

#define BRIDGE_EACH_ORIGIN(bridge_, origin_)                                                       \
    LIST_EACH (struct origin, origin_, &(bridge_)->topics.transit.origins, in_all)

void origins_init(struct bridge *bridge);
void origins_destroy(struct bridge *bridge);

/* The origin, which is needed now. `sponsor` may be NULL. NULL: no memory, or the sponsor's partner has brought too many. */
struct origin *origins_ensure(
    struct bridge *bridge, struct span federation, struct carrier *sponsor);

/* It must have no claim. */
void origins_free(struct bridge *bridge, struct origin *origin);

/* The carrier is about to be freed. */
void origins_forget_carrier(struct bridge *bridge, const struct carrier *carrier);

/* Whether a way through a hub has been known lately. Only then is there an election, and are marks kept. */
static inline bool
origin_is_indirect(const struct bridge *bridge, const struct origin *origin)
{
    return origin->indirect_at.ns != 0 &&
           instant_between(origin->indirect_at, bridge->now.mono) < ORIGIN_MEMORY_NS;
}

/* Whether somebody beyond this federation may want its publications. */
static inline bool
origin_is_passed_on(const struct bridge *bridge, const struct origin *origin)
{
    return origin != NULL && origin->distance != LINK_DISTANCE_NONE &&
           transit_is_used(&bridge->topics.transit);
}

static inline struct origin *
origins_find(const struct bridge *bridge, uint64_t id)
{
    return map_find(&bridge->topics.transit.origins_by_id, hash_number(&bridge->hash_key, id), &id);
}

#endif
