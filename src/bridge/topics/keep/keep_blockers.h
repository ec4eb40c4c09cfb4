/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_blockers.h - the origins that block the partner of a hub's backlog (docs/internals/keep.md).
 *
 * A record names only the blocks of its own time. A later block arrives with the origin's way, which
 * goes with the origin's link. So each backlog remembers who has blocked its partner.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_BLOCKERS_H
#define BRIDGE_TOPICS_KEEP_KEEP_BLOCKERS_H

#include "bridge/topics/keep/keep_books.h"

enum keep_block {
    KEEP_BLOCK_NONE = 0,
    KEEP_BLOCK_POSSIBLE, /* the origin hides the names of its blocks, or too many origins block */
    KEEP_BLOCK_CERTAIN,
};

/* Whether the record's origin, or a hub on its way, blocks the partner now. */
enum keep_block keep_blockers_check(const struct bridge *bridge, const struct kept_stream *stream,
    const struct spool_record *record);

#endif
