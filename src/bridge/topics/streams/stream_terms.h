/* SPDX-License-Identifier: Apache-2.0 */
/* stream_terms.h - how a link's log follows the partner's checkpoints and terms, and the time (docs/internals/streams.md). */
#ifndef BRIDGE_TOPICS_STREAMS_STREAM_TERMS_H
#define BRIDGE_TOPICS_STREAMS_STREAM_TERMS_H

#include "bridge/topics/streams/streams.h"

/* Remove what the link's checkpoint has confirmed. A large log is searched less often, unless `is_urgent`. false: that has to wait. */
bool streams_follow_checkpoint(struct bridge *bridge, struct link *link, bool is_urgent);

/* Prepare the log for the term that the session's INTEREST names. false: it cannot be served yet. */
MUST_CHECK bool streams_begin_term(struct bridge *bridge, struct session *session);

/* Once a second: follow the checkpoint, and drop what is too old or blocked. */
void streams_review(struct bridge *bridge, struct link *link);

/* The bridge exits: count all entries. A sibling has those that arrived at or after `sibling_since`. */
void streams_abandon(struct bridge *bridge, struct link *link, struct instant sibling_since);

#endif
