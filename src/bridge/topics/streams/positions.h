/* SPDX-License-Identifier: Apache-2.0 */
/*
 * positions.h - how far the streams of one partner have come: a set of struct link_position, sorted by source and stream.
 *
 * A position covers its publication, and the earlier ones of its source in its stream. With LINK_ALL_STREAMS it covers them in all
 * streams, and replaces the source's older positions. So a source has one position while no stream overtakes another.
 */
#ifndef BRIDGE_TOPICS_STREAMS_POSITIONS_H
#define BRIDGE_TOPICS_STREAMS_POSITIONS_H

#include "bridge/protocol/link_codec.h"

struct positions {
    struct link_position *items;
    uint32_t count; /* at most LINK_POSITIONS_MAX */
    uint32_t capacity;
};

void positions_destroy(struct positions *positions, struct mem *mem);

/* Replace the content. false: no memory, and nothing has changed. */
MUST_CHECK bool positions_assign(struct positions *positions, struct mem *mem,
    const struct link_position *items, uint32_t count);

/* Add the position of the next publication. A full set forgets its oldest position. false: no memory, and nothing has changed. */
MUST_CHECK bool positions_advance(
    struct positions *positions, struct mem *mem, const struct link_position *position);

/* The index of the first position that does not sort before this source and stream; or the count. */
uint32_t positions_seek(const struct positions *positions, uint64_t source, uint64_t stream);

/* The stamp up to which the exporter has emptied its log, for all streams without `keep`; 0: unknown. */
uint64_t positions_sent_until(const struct positions *positions);

/* Forget the positions that are more than `age_ns` older than `stamp`, but not those of kept streams. */
void positions_prune(struct positions *positions, uint64_t stamp, uint64_t age_ns);

#endif
