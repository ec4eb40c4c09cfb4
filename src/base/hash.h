/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hash.h - SipHash-1-3 with a key that peers cannot know.
 *
 * Peers choose the names we index, so every table is keyed: the host draws the key at start, the
 * simulator from its seed. Source: Aumasson and Bernstein, "SipHash: a fast short-input PRF" (2012).
 */
#ifndef BASE_HASH_H
#define BASE_HASH_H

#include <stdint.h>

#include "base/span.h"

struct hash_key {
    uint64_t k0;
    uint64_t k1;
};

uint64_t hash_bytes(const struct hash_key *key, struct span bytes);

/* Cheaper, and no secret for whoever chooses numbers: for caches, where a collision costs only a miss. */
static inline uint64_t
hash_number(const struct hash_key *key, uint64_t number)
{
    uint64_t mixed = (number ^ key->k0) * UINT64_C(0x9e3779b97f4a7c15);
    mixed = (mixed ^ mixed >> 32) * (key->k1 | 1);
    return mixed ^ mixed >> 32;
}

/* The hash of a sequence: fold each part into `seed`, which starts as 0. ("ab","c") and ("a","bc") differ. */
uint64_t hash_fold(const struct hash_key *key, uint64_t seed, struct span part);

#endif
