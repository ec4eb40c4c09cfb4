/* SPDX-License-Identifier: Apache-2.0 */
/*
 * import_queue.h - copies of the PUBLISH frames that a carrier has received and not taken yet, the oldest first.
 *
 * No position covers a queued publication, so its exporter sends it again if the queue is cleared.
 */
#ifndef BRIDGE_TOPICS_CARRIER_IMPORT_QUEUE_H
#define BRIDGE_TOPICS_CARRIER_IMPORT_QUEUE_H

#include "base/arena.h"
#include "bridge/protocol/link_codec.h"

struct queued_import;

/* All zeros is an empty queue. */
struct import_queue {
    struct queued_import *first;
    struct queued_import *last;
    size_t size; /* bytes of memory */
};

/* false: no memory. */
MUST_CHECK bool import_queue_push(
    struct import_queue *queue, struct mem *mem, const struct link_publish *publish);

/* The oldest frame, until the queue changes. NULL: the queue is empty. */
const struct link_publish *import_queue_peek(const struct import_queue *queue);

/* Remove the oldest frame. Its texts are copied into the arena. false: the queue is empty, or there is no memory. */
MUST_CHECK bool import_queue_pop(
    struct import_queue *queue, struct mem *mem, struct arena *arena, struct link_publish *publish);

void import_queue_clear(struct import_queue *queue, struct mem *mem);

#endif
