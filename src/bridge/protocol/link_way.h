/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_way.h - the ways of publications through hubs, and the origins of a CHECKPOINT, in their
 * wire form (docs/internals/streams.md#publications-through-hubs).
 */
#ifndef BRIDGE_PROTOCOL_LINK_WAY_H
#define BRIDGE_PROTOCOL_LINK_WAY_H

#include "bridge/protocol/link_codec.h"
#include "core/limits.h"

/* The ways of one WAYS, and the origins of one CHECKPOINT. */
#define LINK_ORIGINS_MAX   2048u
#define LINK_WAYS_SIZE_MAX ((size_t)256 * 1024)

/* ---- Ways ---- */

/* How the publications of one origin travel. */
struct link_way {
    struct text_list path;  /* the origin first */
    struct text_list avoid; /* federations that one on the path has blocked */
    uint8_t hops_left;      /* links that they may cross, the last one included */
};

/* Room for the lists of a way. The path may grow by one name. */
struct link_way_names {
    struct span path[PATH_COUNT_MAX + 1];
    struct span avoid[LINK_CALL_AVOID_MAX];
};

/* The size of the encoding: u8 hops_left, u8 for the count of each list, and each name behind its u16 size. */
size_t link_way_size(const struct link_way *way);

/* `place` has link_way_size() bytes. Returns their end. */
uint8_t *link_way_store(uint8_t *place, const struct link_way *way);

void link_way_encode(struct buf *out, const struct link_way *way);

/* Take the first way off `bytes`. Its names borrow from them, and are not checked. false: there is none, or it is malformed. */
MUST_CHECK bool link_way_next(
    struct span *bytes, struct link_way_names *names, struct link_way *way);

/* LINK_OK: the bytes are at most LINK_ORIGINS_MAX whole ways with valid names. */
MUST_CHECK enum link_result link_ways_check(struct span bytes);

/* ---- The origins of a checkpoint ---- */

enum link_origin_use {
    LINK_ORIGIN_UNLISTED = 0, /* the importer has not decided; it is never on the wire */
    LINK_ORIGIN_TAKEN,
    LINK_ORIGIN_STANDBY, /* the importer takes the origin over another way, or not at all */
};

/* No subscriber is within reach. A greater distance is impossible, so interest that runs in a circle ends here. */
#define LINK_DISTANCE_NONE 8u

/* A checkpoint's entry for one origin: whether the importer takes it over this link. */
struct link_origin {
    uint64_t id; /* link_origin_id() */
    enum link_origin_use use;
    uint8_t distance; /* links from the importer to its nearest subscriber */
    uint64_t
        stamp; /* the birth of the last publication that a former way has brought; 0: unknown */
};

/* u64 id, u8 use, u8 distance and u64 stamp. A list is in ascending order of the ids. */
#define LINK_ORIGIN_SIZE ((size_t)18)

/* The same number on every bridge; never 0. */
uint64_t link_origin_id(struct span federation);

static inline uint32_t
link_origins_count(struct span origins)
{
    return (uint32_t)(origins.size / LINK_ORIGIN_SIZE);
}

struct link_origin link_origins_at(struct span origins, uint32_t index);

/* An origin that the list lacks is LINK_ORIGIN_UNLISTED, with distance 0. */
struct link_origin link_origins_find(struct span origins, uint64_t id);

void link_origin_encode(struct buf *out, struct link_origin origin);

/* LINK_OK: the bytes are a sorted list of at most `count_max` valid origins. */
MUST_CHECK enum link_result link_origins_check(struct span origins, uint32_t count_max);

#endif
