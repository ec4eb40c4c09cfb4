/* SPDX-License-Identifier: Apache-2.0 */
/*
 * block_set.h - the decisions to block partners, which siblings exchange
 * (docs/internals/failover.md#blocks).
 *
 * The set is one JSON object, in the same form in memory, in state_dir and on the sibling channel:
 *
 *     {FEDERATION: {"active": {ID: {"counter", "bridge", "author"}}, "ended": {ID: counter}}}
 *
 * Each decision has a counter above all that its bridge knows for the partner, and ends the blocks that its bridge knows. A partner
 * is blocked while it has an active block. So a block wins over every decision that was made without knowing it, even if a lost
 * state folder has reset its counter. Merging is commutative and idempotent.
 */
#ifndef ADMIN_FEDERATION_BLOCK_SET_H
#define ADMIN_FEDERATION_BLOCK_SET_H

#include <jansson.h>

#include "base/span.h"

/* Ended blocks that are kept for one partner, by highest counter. A dropped one that an old backup has as active blocks again. */
#define BLOCK_SET_ENDED_MAX 256u

struct block_origin {
    const char *id; /* unique among all blocks */
    struct span bridge;
    struct span author; /* may be empty */
};

/* The active block with the highest counter; borrowed. NULL: the partner is not blocked. */
const json_t *block_set_find(const json_t *set, struct span federation);

/* Each of these returns false if there is no memory, and leaves the set unchanged then. */
MUST_CHECK bool block_set_block(json_t *set, const char *federation, struct block_origin origin);
MUST_CHECK bool block_set_unblock(json_t *set, const char *federation);
/* Add what another set has for this partner. Members of the wrong type are ignored. */
MUST_CHECK bool block_set_merge(json_t *set, const char *federation, const json_t *other);

#endif
