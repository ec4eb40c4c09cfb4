/* SPDX-License-Identifier: Apache-2.0 */
/* link_topic_lane.c - see link_topic_lane.h. */
#include "bridge/protocol/link_topic_lane.h"

#include "base/minmax.h"
#include "bridge/protocol/link_queue.h"

void
link_topic_lane_init(struct link_topic_lane *lane)
{
    *lane = (struct link_topic_lane){ .partial = NULL };
    for (size_t i = 0; i < LINK_TOPIC_QUEUES; i++) {
        list_init(&lane->queues[i].messages);
    }
}

void
link_topic_lane_add(struct link_topic_lane *lane, struct link_message *message)
{
    CHECK(message->topic_queue < LINK_TOPIC_QUEUES);
    struct link_topic_queue *queue = &lane->queues[message->topic_queue];
    /* An idle queue saves up no share. */
    if (list_empty(&queue->messages)) {
        queue->served = max_u64(queue->served, lane->served);
    }
    list_push(&queue->messages, &message->in_index);
    queue->size += message->size;
    lane->active |= UINT64_C(1) << message->topic_queue;
}

void
link_topic_lane_remove(struct link_topic_lane *lane, struct link_message *message)
{
    struct link_topic_queue *queue = &lane->queues[message->topic_queue];
    list_remove(&message->in_index);
    queue->size -= message->size;
    if (list_empty(&queue->messages)) {
        lane->active &= ~(UINT64_C(1) << message->topic_queue);
    }
    if (lane->partial == message) {
        lane->partial = NULL;
    }
}

/* A compressed message has an offset above 0, and can only be sent in segments. */
static bool
may_send(const struct link_topic_lane *lane, const struct link_message *message)
{
    return lane->partial == NULL || lane->partial == message ||
           (message->size <= LINK_SMALL_SIZE_MAX && message->offset == 0);
}

struct link_message *
link_topic_lane_next(const struct link_topic_lane *lane)
{
    struct link_message *best = NULL;
    for (uint64_t active = lane->active; active != 0; active &= active - 1) {
        const struct link_topic_queue *queue = &lane->queues[__builtin_ctzll(active)];
        struct link_message *first = LIST_FIRST(struct link_message, &queue->messages, in_index);
        if (may_send(lane, first) &&
            (best == NULL || queue->served < lane->queues[best->topic_queue].served)) {
            best = first;
        }
    }
    CHECK(best != NULL);
    return best;
}

void
link_topic_lane_advance(struct link_topic_lane *lane, struct link_message *message, size_t size)
{
    struct link_topic_queue *queue = &lane->queues[message->topic_queue];
    lane->served = max_u64(lane->served, queue->served);
    queue->served += size;
    if (lane->partial == NULL) {
        lane->partial = message;
    }
}
