/* SPDX-License-Identifier: Apache-2.0 */
/*
 * answer_store.h - a table of answers with a size limit, which a scan of keys that are used once cannot flush.
 *
 * Eviction is S3-FIFO (Yang and others, "FIFO queues are all you need for cache eviction", SOSP 2023):
 *
 *     new key --> probation (a tenth) --used again--> main --used again--> main
 *                     | not used                       ^
 *                     v                                |
 *                   ghosts --the key returns-----------+
 *
 * A ghost is 32 bits of the hash of an evicted key. The store never takes its memory account above half of the cap, so the
 * rest stays for tables and calls. At that limit, the largest store of a group evicts.
 */
#ifndef BRIDGE_CACHE_ANSWER_STORE_H
#define BRIDGE_CACHE_ANSWER_STORE_H

#include "base/hash.h"
#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"

/* No answer may take more than this part of its store. */
#define ANSWER_STORE_LARGEST_PART 4u

/* Arguments are compared byte for byte. The texts are borrowed. */
struct answer_key {
    uint64_t scope; /* stands for the partner and the function */
    struct span args;
    struct span kwargs;
    uint64_t hash;
};

/* Its arguments and its body follow the struct. */
struct stored_answer {
    struct list in_queue;
    struct list in_scope; /* the owner may link it; the store unlinks it before it is freed */
    uint64_t scope;
    uint64_t hash;
    uint32_t args_size;
    uint32_t kwargs_size;
    uint32_t body_size;
    uint8_t uses; /* since it was last considered for eviction */
    bool is_in_main;
    /* The owner sets these: */
    uint16_t session;
    struct instant asked_at;
    uint32_t took_us;
};

struct answer_store {
    struct mem *mem;
    struct list *group; /* or NULL */
    struct list in_group;
    size_t size_max;
    size_t size; /* bytes of the answers, with their part of the index and the ghosts */
    size_t probation_size;
    struct map by_key;
    struct list probation; /* the oldest first */
    struct list main;
    uint32_t *ghosts;   /* by hash; a later one replaces an earlier one */
    size_t ghost_count; /* 0, or a power of two */
};

struct answer_key answer_key_make(
    const struct hash_key *secret, uint64_t scope, struct span args, struct span kwargs);
bool answer_key_equal(const struct answer_key *a, const struct answer_key *b);

void answer_store_init(struct answer_store *store, struct mem *mem, size_t size_max);
/* Join the stores in this list, which have the same account. */
void answer_store_join(struct answer_store *store, struct list *group);
/* Frees all answers. */
void answer_store_destroy(struct answer_store *store);

/* NULL: there is none. Counts as a use. The answer lives until the store changes. */
struct stored_answer *answer_store_find(struct answer_store *store, const struct answer_key *key);

bool answer_store_is_too_large(
    const struct answer_store *store, const struct answer_key *key, struct span body);

/* Copy the key and the body, in place of an answer with this key. Others may be evicted. NULL: it is too large, or memory is short. */
struct stored_answer *answer_store_put(
    struct answer_store *store, const struct answer_key *key, struct span body);

void answer_store_remove(struct answer_store *store, struct stored_answer *answer);

struct span answer_body(const struct stored_answer *answer);

#endif
