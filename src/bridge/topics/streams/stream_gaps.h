/* SPDX-License-Identifier: Apache-2.0 */
/* stream_gaps.h - the time between two processes, and whether a handover or a sibling covers it (docs/internals/streams.md). */
#ifndef BRIDGE_TOPICS_STREAMS_STREAM_GAPS_H
#define BRIDGE_TOPICS_STREAMS_STREAM_GAPS_H

#include "bridge/siblings/sibling_notes.h"

/* No exporting bridge has logged what was published between these times. If they include our start, the gap lasts until coverage_start(). */
void stream_gaps_report(struct bridge *bridge, struct link *link, struct wall from,
    struct wall until, enum gap_cause cause);

/* Whether the members have had the time to say that they have held publications for this process. */
bool stream_gaps_knows_handover(const struct bridge *bridge);

/* Whether this process has got all that was published since the previous one stopped. */
bool stream_gaps_is_handed_over(const struct bridge *bridge, bool is_of_transit);

/* Whether a sibling may have publications that the link's log lacks, and should therefore serve first. */
bool stream_gaps_prefers_sibling(const struct bridge *bridge, const struct link *link);

/* Whether the link's first term is to wait, so that the partner can change to that sibling. */
bool stream_gaps_awaits_sibling(const struct bridge *bridge, const struct link *link);

/* The entry is dropped before the link has heard whether the partner wants it, so the books count no loss. */
void stream_gaps_note_uncounted(struct link *link, const struct stream_entry *entry);

/* The process exits. With `leaves_log`, it leaves entries to its siblings, which its successor will lack despite a handover. */
void stream_gaps_exit(struct bridge *bridge, struct link *link, bool leaves_log);

/* The session begins the first term of its link, at the link's checkpoint. */
void stream_gaps_note_first_term(struct bridge *bridge, const struct session *session);

/* A carrier begins its first term, after this checkpoint. */
void stream_gaps_note_first_import(struct bridge *bridge, const struct checkpoint *last);

/* In each review of the topics. */
void stream_gaps_review(struct bridge *bridge);

/* A sibling's question about a gap, or its answer. */
void stream_gaps_receive_note(struct bridge *bridge, const struct sibling_note *note);

#endif
