/* SPDX-License-Identifier: Apache-2.0 */
/*
 * watch.h - changes of the catalog, published to the clients of this node that watch them (catalog_watch).
 *
 * A change is recorded only while somebody subscribes to it, and published by the next tick: on WATCH_TOPIC, and on the topic
 * of its namespace. Refreshes are no changes. Other nodes get none of these messages: each publishes its own view.
 */
#ifndef NODE_WATCH_H
#define NODE_WATCH_H

#include "core/member/member.h"

#define WATCH_TOPIC "mpreg.discovery.delta"

struct watch {
    struct list changes; /* the oldest first */
    size_t size;
};

struct node;

/* Listeners of the catalog; `owner` is the node. They may run between two steps. */
void watch_note_function(void *owner, const struct catalog_change *change);
void watch_note_node(void *owner, const struct node_descriptor *descriptor, bool goes);
void watch_note_item(struct node *node, enum item_change change, const struct item *item);

void watch_publish(struct node *node);
void watch_destroy(struct node *node);

#endif
