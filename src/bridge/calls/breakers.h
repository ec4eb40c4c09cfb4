/* SPDX-License-Identifier: Apache-2.0 */
/*
 * breakers.h - circuit breakers: which providers of a function have failed so often in a row that calls avoid them.
 *
 *   closed     fewer failures than configured
 *   open       for open_ns after each further failure
 *   half open  after that: one call may try, which opens it again. Any success closes it
 *
 * Whoever chooses a provider takes one with an open breaker when there is no other. The table has a fixed size and holds only
 * providers whose last call failed; one that loses its place starts again as closed. A link never takes a place from a link
 * that holds fewer.
 */
#ifndef BRIDGE_CALLS_BREAKERS_H
#define BRIDGE_CALLS_BREAKERS_H

#include "base/hash.h"
#include "base/instant.h"
#include "core/limits.h"

#define BREAKERS_SETS 128u
#define BREAKERS_WAYS 8u

struct breakers_config {
    uint32_t failures; /* in a row; 0: no breaker opens */
    uint64_t open_ns;
};

/* A function and its provider. */
struct breaker_key {
    uint64_t route_id;
    uint32_t link;
    uint32_t node; /* catalog_node.number, of a route that is exported; 0: the link provides it */
};

struct breaker {
    struct breaker_key key;
    uint32_t failures;    /* 0: the place is free */
    struct instant since; /* the last failure or trial */
};

struct breakers {
    struct breakers_config config;
    struct hash_key hash_key;
    uint32_t count;
    uint16_t count_by_link[RIB_LINKS_MAX];
    struct breaker table[BREAKERS_SETS * BREAKERS_WAYS];
};

/* Whether calls are to avoid it now. */
bool breakers_is_open(const struct breakers *breakers, struct breaker_key key, struct instant now);

/* A call was sent to it. */
void breakers_note_call(struct breakers *breakers, struct breaker_key key, struct instant now);

/* true: the breaker has opened by this; or closed. */
bool breakers_note_failure(struct breakers *breakers, struct breaker_key key, struct instant now);
bool breakers_note_success(struct breakers *breakers, struct breaker_key key);

uint32_t breakers_count_open(const struct breakers *breakers, uint32_t link, struct instant now);
void breakers_forget_link(struct breakers *breakers, uint32_t link);

#endif
