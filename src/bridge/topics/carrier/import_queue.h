/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import_queue.h - copies of the PUBLISH frames that a carrier has received and not taken yet.
 *
 * Each stream waits in a lane, the oldest frame first, so a stream that waits for a rate or a member holds up no other.
 * No position covers a queued publication, so its exporter sends it again if the queue is cleared.
 */
#ifndef BRIDGE_TOPICS_CARRIER_IMPORT_QUEUE_H
#define BRIDGE_TOPICS_CARRIER_IMPORT_QUEUE_H

#include "base/arena.h"
#include "base/instant.h"
#include "bridge/protocol/link_codec.h"

/* The partner chooses its streams' ids. Further streams share one more lane, which bounds the work for each frame. */
#define IMPORT_LANES_MAX 64u

struct import_lane;

/* All zeros is an empty queue. */
struct import_queue {
    struct import_lane *last; /* of a ring; the lane behind it is the current one */
    uint32_t lane_count;      /* no lane is empty */
    size_t size;              /* bytes of memory */
    struct instant
        retry_at; /* set by the owner: a rate lets a lane go on; .ns 0: none waits for that */
};

/* Whether a new frame of this stream has to wait behind others. */
bool import_queue_has_stream(const struct import_queue *queue, uint64_t stream);

/* false: no memory. */
MUST_CHECK bool import_queue_push(struct import_queue *queue, struct mem *mem,
    const struct link_publish *publish, struct instant now);

/* The oldest frame of the current lane, with its present age. Its texts live until the queue changes. The queue is not empty. */
struct link_publish import_queue_peek(const struct import_queue *queue, struct instant now);

/* Go on to the next lane, if there is any. */
void import_queue_skip(struct import_queue *queue);

/* Remove the frame that was peeked into *publish, and go on to the next lane. The texts move to the arena. false: no memory. */
MUST_CHECK bool import_queue_pop(
    struct import_queue *queue, struct mem *mem, struct arena *arena, struct link_publish *publish);

void import_queue_clear(struct import_queue *queue, struct mem *mem);

#endif
