/* SPDX-License-Identifier: Apache-2.0 */
/*
 * topic_queues.h - publications that wait for a link or for a node: which queue of the link takes one, and counting those that
 * a queue drops. A queued publication is labelled with crossing.topic.
 */
#ifndef BRIDGE_TOPICS_TOPIC_QUEUES_H
#define BRIDGE_TOPICS_TOPIC_QUEUES_H

#include "bridge/topics/topic_rules.h"

/* Have the session's queue and feeds report their drops. After link_session_init(). */
void topic_queues_init(struct bridge *bridge, struct session *session);

/* The link's queue for an export that topic_judge() has accepted, or for a reply. */
struct link_topic_class topic_queues_classify(
    struct bridge *bridge, const struct crossing *crossing);

#endif
