/* SPDX-License-Identifier: Apache-2.0 */
/* tombstones.c - see tombstones.h. */
#include "core/member/catalog/tombstones.h"

#include <assert.h>
#include <string.h>

static_assert((TOMBSTONES_MAX & (TOMBSTONES_MAX - 1)) == 0, "slots are found by masking");

/* The slot that holds `hash`, or the free one where it belongs. The lowest bit is set in stored hashes. */
static size_t
find_slot(const struct tombstone *slots, uint64_t hash)
{
    size_t at = (hash >> 1) & (TOMBSTONES_MAX - 1);
    while (slots[at].hash != 0 && slots[at].hash != (hash | 1)) {
        at = (at + 1) & (TOMBSTONES_MAX - 1);
    }
    return at;
}

void
tombstones_add(struct tombstones *tombstones, uint64_t hash, struct wall until)
{
    if (tombstones->count == TOMBSTONES_MAX / 2) {
        tombstones->young = 1 - tombstones->young;
        tombstones->count = 0;
        memset(tombstones->slots[tombstones->young], 0, sizeof(tombstones->slots[0]));
    }
    struct tombstone *slots = tombstones->slots[tombstones->young];
    struct tombstone *slot = &slots[find_slot(slots, hash)];
    tombstones->count += slot->hash == 0;
    *slot = (struct tombstone){ .hash = hash | 1, .until = until };
}

const struct tombstone *
tombstones_find(const struct tombstones *tombstones, uint64_t hash)
{
    for (uint32_t age = 0; age < 2; age++) {
        const struct tombstone *slots = tombstones->slots[tombstones->young ^ age];
        const struct tombstone *slot = &slots[find_slot(slots, hash)];
        if (slot->hash != 0) {
            return slot;
        }
    }
    return NULL;
}
