/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_gaps.h - times in which this bridge may have missed publications (docs/internals/keep.md).
 *
 * Siblings tell each other their oldest stamp of each stream. A reader that comes to a gap *yields* while a sibling has something
 * older: it stops, and its INTEREST says `degraded`, so the partner changes to that sibling.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_GAPS_H
#define BRIDGE_TOPICS_KEEP_KEEP_GAPS_H

#include "bridge/topics/keep/keep_books.h"

/* Note a gap. It joins the last one if they touch, or if there are too many. */
void keep_gaps_add(struct kept_stream *stream, struct keep_gap gap);

/* The disk has lost records between these stamps. They are counted, so the gap only lets a sibling send its copies. */
void keep_gaps_note_loss(
    struct bridge *bridge, struct kept_stream *stream, uint64_t from, uint64_t until);

/* Once a second: end the gap of the start, and forget gaps that no sibling can fill. */
void keep_gaps_review(struct bridge *bridge, struct kept_stream *stream);

/* Whether the reader may send this publication. */
bool keep_gaps_admit(
    struct bridge *bridge, struct kept_stream *stream, const struct publication *publication);

/* The reader has sent all records. It yields if a sibling has later ones, and the partner has a subscriber (`is_read`). */
void keep_gaps_note_end(const struct bridge *bridge, struct kept_stream *stream, bool is_read);

/* Once a second. */
void keep_gaps_notify_siblings(struct bridge *bridge);

/* Whether the backlog reaches back to a time that a running sibling lacks. */
bool keep_gaps_is_only_copy(const struct bridge *bridge, const struct kept_stream *stream);

/* Whether the session sends such a backlog. */
bool keep_gaps_need_session(const struct bridge *bridge, const struct session *session);

#endif
