/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tombstones.h - the most recent removals: for the hash of each key, the newest advertised_at that was removed.
 *
 * There are two generations. When the younger is full the older is dropped, so the last TOMBSTONES_MAX / 2 are always kept.
 * All zero is empty.
 */
#ifndef CORE_MEMBER_TOMBSTONES_H
#define CORE_MEMBER_TOMBSTONES_H

#include <stdint.h>

#include "base/instant.h"
#include "core/limits.h"

struct tombstone {
    uint64_t hash; /* 0: the slot is free */
    struct wall until;
};

struct tombstones {
    uint32_t young; /* index of the generation that grows */
    uint32_t count; /* in that generation; at most half of its slots */
    struct tombstone slots[2][TOMBSTONES_MAX];
};

/* Replaces an earlier time for that hash. The hash must be keyed. */
void tombstones_add(struct tombstones *tombstones, uint64_t hash, struct wall until);

/* NULL: there is none. */
const struct tombstone *tombstones_find(const struct tombstones *tombstones, uint64_t hash);

#endif
