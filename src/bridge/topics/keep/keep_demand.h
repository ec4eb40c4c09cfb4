/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_demand.h - whether the partner wants any record of a backlog (docs/internals/keep.md).
 *
 * A backlog leaves in order. So a record without a subscriber waits, unless it holds up one that has a subscriber.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_DEMAND_H
#define BRIDGE_TOPICS_KEEP_KEEP_DEMAND_H

#include "bridge/topics/keep/keep_books.h"

/* Whether the reader's session wants a record after this number. false also while the disk is being searched. */
bool keep_demand_exists(struct bridge *bridge, struct kept_stream *stream, uint64_t after);

/* Whether the search waits for the blocks from demand.number on. */
static inline bool
keep_demand_awaits_disk(const struct kept_stream *stream)
{
    return stream->demand.state == DEMAND_ON_DISK && stream->reader.session != NULL;
}

/* The store has read the blocks after the number `from`. */
void keep_demand_continue(struct bridge *bridge, struct kept_stream *stream, uint64_t from,
    const struct store_result *result);

#endif
