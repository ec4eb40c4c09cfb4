/* SPDX-License-Identifier: Apache-2.0 */
/*
 * checkpoints.h - the newest checkpoint of each partner's streams, in each direction, and how it spreads (docs/internals/streams.md).
 *
 * The carrier writes the checkpoint. Every bridge of both federations keeps the newest that it has seen, and passes it to its
 * sessions and siblings. So it outlives any one process, and reaches an exporter that has no session with the carrier.
 */
#ifndef BRIDGE_TOPICS_STREAMS_CHECKPOINTS_H
#define BRIDGE_TOPICS_STREAMS_CHECKPOINTS_H

#include "bridge/siblings/sibling_notes.h"

/* A term that lasts is confirmed this often, so that exporters know that somebody carries. */
#define CHECKPOINT_REFRESH_NS (5 * SEC_NS)

void checkpoints_init(struct bridge *bridge);
void checkpoints_destroy(struct bridge *bridge);

/* Give the link the checkpoint of its federation for this direction, or none. false: no memory. */
MUST_CHECK bool checkpoints_assign(
    struct bridge *bridge, struct link *link, enum policy_direction direction, bool is_used);

/* An id for a term that no other process or term has. */
uint64_t checkpoints_draw_term(struct bridge *bridge);

/* The epoch for a term that follows the checkpoint. */
uint64_t checkpoint_next_epoch(const struct checkpoint *checkpoint);

/* Replace the checkpoint by one that this bridge has written. false: no memory. */
MUST_CHECK bool checkpoint_write(struct bridge *bridge, struct checkpoint *checkpoint,
    const struct link_checkpoint *fresh, struct instant break_at);

/* A CHECKPOINT of the partner. It counts only if it is newer. */
void checkpoints_receive(
    struct bridge *bridge, struct session *session, const struct link_checkpoint *heard);

/* Send the session the checkpoints that its remote bridge lacks. false: that has to wait. */
bool checkpoints_send(struct bridge *bridge, struct session *session);

/* Send the siblings the checkpoints that have changed. */
void checkpoints_share(struct bridge *bridge);

/* A sibling has come or gone, so the next review sends all, and the notes of stream_gaps.c and transit_siblings.c. */
void checkpoints_reshare(struct bridge *bridge);

/* A sibling's checkpoints_share(). */
void checkpoints_receive_shared(struct bridge *bridge, const struct sibling_note *note);

#endif
