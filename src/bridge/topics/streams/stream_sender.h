/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stream_sender.h - a session reads the link's log while its INTEREST has a term (docs/internals/streams.md).
 *
 * Each stream has at most one publication in the link's lane, which shares the bandwidth between the streams. The lane asks for the
 * next one when that has left. So a backlog stays in the log, where a later term finds it.
 */
#ifndef BRIDGE_TOPICS_STREAMS_STREAM_SENDER_H
#define BRIDGE_TOPICS_STREAMS_STREAM_SENDER_H

#include "bridge/topics/rules/topic_rules.h"

/* Follow the session's term, and send what the lane takes. */
void stream_sender_run(struct bridge *bridge, struct session *session);

/* For link_topic_owner.refill. */
void stream_sender_refill(const struct link_topic_owner *owner);

/*
 * A session that has sent DRAIN is about to end. What the log has now may leave until `deadline`. Later publications leave only
 * while another stream still sends its backlog. Further calls change nothing.
 */
void stream_sender_close(struct bridge *bridge, struct session *session, struct instant deadline);

/* After stream_sender_close(): whether all of that is sent, and confirmed by a partner that confirms. */
bool stream_sender_is_flushed(const struct session *session);

#endif
