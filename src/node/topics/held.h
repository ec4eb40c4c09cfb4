/* SPDX-License-Identifier: Apache-2.0 */
/* held.h - publications that wait for the next process of a restarting bridge (core/member/topics/publication_hold.h). */
#ifndef NODE_TOPICS_HELD_H
#define NODE_TOPICS_HELD_H

#include "core/member/member.h"

struct node;

void held_destroy(struct node *node);

/* Whether a publication for this member must go to held_add(): it restarts, or earlier ones still wait. */
bool held_is_waiting(const struct node *node, struct span node_id);

/* Keep a copy of the message. If PUBLICATIONS_QUEUE_MAX bytes wait for the bridge, the oldest are dropped. false: no memory. */
MUST_CHECK bool held_add(struct node *node, struct span node_id, struct span message);

/* After each step: send what may leave, and drop what is too old or whose bridge has not returned. Sets topics.held_due. */
void held_step(struct node *node);

#endif
