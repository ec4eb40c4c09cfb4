/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_sender.h - one session reads a backlog while it serves a term (docs/internals/keep.md).
 *
 * Each term begins at the head, so what no checkpoint covers is sent again. The unconfirmed ones are bounded by what the path holds.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_SENDER_H
#define BRIDGE_TOPICS_KEEP_KEEP_SENDER_H

#include "bridge/topics/keep/keep_books.h"

/* Follow terms and checkpoints, and offer the lane what may leave. true: link_session_send_offered() has to follow for the reader. */
bool keep_sender_run(struct bridge *bridge, struct kept_stream *stream);

/* The stream has no reader any more. */
void keep_sender_reset(struct kept_stream *stream);

/* Whether some topic of the stream matches the pattern. A stream without a rule matches all. */
bool keep_sender_overlaps(const struct kept_stream *stream, struct span pattern);

#endif
