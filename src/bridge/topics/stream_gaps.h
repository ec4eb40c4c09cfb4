/* SPDX-License-Identifier: Apache-2.0 */
/* stream_gaps.h - times in which no exporting bridge was connected to the cluster (docs/internals/streams.md). */
#ifndef BRIDGE_TOPICS_STREAM_GAPS_H
#define BRIDGE_TOPICS_STREAM_GAPS_H

#include "bridge/bridge_state.h"

/* No exporting bridge has logged what was published between these times. */
void stream_gaps_report(struct bridge *bridge, struct link *link, struct wall from,
    struct wall until, enum gap_cause cause);

/* Whether the members have had the time to say that they have held publications for this process. */
bool stream_gaps_knows_handover(const struct bridge *bridge);

/* The link begins to serve its first term, which continues at this checkpoint. */
void stream_gaps_note_first_term(
    struct bridge *bridge, struct link *link, const struct checkpoint *checkpoint);

/* In each review of the topics. */
void stream_gaps_review(struct bridge *bridge);

/* A publication that is not to be exported. It counts only if a sibling has sent it to say since when it has logged. */
void stream_gaps_receive_note(
    struct bridge *bridge, const struct pubsub_publish *message, struct span from_url);

#endif
