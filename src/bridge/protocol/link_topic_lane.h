/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_topic_lane.h - fair queueing within the lane of publications. Private to link_queue.c and the session.
 *
 * The bridge assigns each publication to a queue, by its export rule. Each queue is first in, first out, and the queues get
 * equal shares of the lane's bytes, as the lanes do of the link's. So a quiet rule's publication is next in turn, however long
 * the backlog of a busy rule is.
 *
 * A lane carries one segmented message at a time. While one is partly sent, only small publications of other queues can
 * overtake it, as whole frames.
 */
#ifndef BRIDGE_LINK_LINK_TOPIC_LANE_H
#define BRIDGE_LINK_LINK_TOPIC_LANE_H

#include "base/list.h"

#define LINK_TOPIC_QUEUES 64u

struct link_message;

struct link_topic_queue {
    struct list messages;
    size_t size;     /* bytes of its messages, including parts that were sent */
    uint64_t served; /* virtual time, in bytes */
};

struct link_topic_lane {
    uint64_t active;              /* bit n: queue n has messages */
    uint64_t served;              /* virtual time of the last piece sent */
    struct link_message *partial; /* the message that is partly sent; or NULL */
    struct link_topic_queue queues[LINK_TOPIC_QUEUES];
};

void link_topic_lane_init(struct link_topic_lane *lane);

/* Append the message to the queue message->topic_queue. */
void link_topic_lane_add(struct link_topic_lane *lane, struct link_message *message);
void link_topic_lane_remove(struct link_topic_lane *lane, struct link_message *message);

/* The message to send a piece of. The lane must not be empty. */
struct link_message *link_topic_lane_next(const struct link_topic_lane *lane);

/* Account for `size` bytes of the message that were sent. */
void link_topic_lane_advance(
    struct link_topic_lane *lane, struct link_message *message, size_t size);

#endif
