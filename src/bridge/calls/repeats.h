/* SPDX-License-Identifier: Apache-2.0 */
/*
 * repeats.h - calls that may come again: by another bridge of the caller's federation, or over another link, after the
 * one they came by broke. Each has an id that is the same each time (link_call.id).
 *
 * A call that is under way is not executed a second time: everybody who asked gets its answer. One that was answered is
 * answered the same again, for REPEATS_KEEP_NS. Bounded in number and bytes; what is forgotten is executed again if
 * it comes again, as its function allows. A link within an even share of the bounds loses no answer to another link.
 *
 * A far side chooses its ids freely, so the table is indexed by call_id_key() of inbound.c, not by the id as it came.
 */
#ifndef BRIDGE_CALLS_REPEATS_H
#define BRIDGE_CALLS_REPEATS_H

#include "base/hash.h"
#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"
#include "base/mem.h"
#include "bridge/protocol/link_codec.h"
#include "core/limits.h"

/* Whoever sends a call again does so within its deadline. */
#define REPEATS_KEEP_NS   (60 * SEC_NS)
#define REPEATS_COUNT_MAX 65536u
#define REPEATS_SIZE_MAX  ((size_t)32 * 1024 * 1024)

/* One call. Open for reading. */
struct repeat {
    uint8_t id[LINK_CALL_ID_SIZE];
    uint64_t ticket;         /* of the call that executes it; 0: it was answered, with: */
    struct link_reply reply; /* its body is the repeat's own; call_id means nothing */
    struct instant forget_at;
    struct list in_order;
    struct list in_link;
    uint32_t link; /* charged for the answer */
};

/* The answers that are kept for one link. */
struct repeats_account {
    struct list answered; /* the oldest first */
    size_t count;
    size_t size;
};

struct repeats {
    struct mem *mem;
    struct hash_key hash_key;
    struct map by_id;
    struct list answered; /* the oldest first */
    size_t size;          /* bytes of answers */
    size_t answer_count;
    uint32_t active_links; /* accounts that hold answers */
    uint32_t victim;       /* the search for an answer to drop starts at this account */
    struct repeats_account accounts[RIB_LINKS_MAX];
};

void repeats_init(struct repeats *repeats, struct mem *mem, struct hash_key hash_key);
void repeats_destroy(struct repeats *repeats);

/* NULL: it did not come before, as far as is known. */
struct repeat *repeats_find(const struct repeats *repeats, struct span id);

/* Record that the call with this id runs under `ticket`. NULL: no room, so a repeat of the call will run again. */
struct repeat *repeats_begin(
    struct repeats *repeats, uint32_t link, struct span id, uint64_t ticket);

/* This is the function's answer, whose only text is its body. The repeat may be forgotten at once. */
void repeats_answered(struct repeats *repeats, struct repeat *repeat,
    const struct link_reply *reply, struct instant now);

/* It was not executed, or nobody knows. */
void repeats_forget(struct repeats *repeats, struct repeat *repeat);

/* Forget what has been kept for long enough. */
void repeats_expire(struct repeats *repeats, struct instant now);

#endif
