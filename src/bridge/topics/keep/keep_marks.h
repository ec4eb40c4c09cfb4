/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_marks.h - the partner's positions in a backlog (docs/internals/keep.md).
 *
 * A position is searched by its digest in the window. One that is not found there is judged by its stamp. A doubt is settled for
 * sending, since the partner has consented to duplicates.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_MARKS_H
#define BRIDGE_TOPICS_KEEP_KEEP_MARKS_H

#include "bridge/topics/keep/keep_books.h"

/* Confirm the records that the link's checkpoint covers. false: that has to wait, and nothing may be sent. */
bool keep_marks_follow(struct bridge *bridge, struct kept_stream *stream);

enum keep_coverage {
    KEEP_NOT_COVERED = 0,
    KEEP_COVERED,
    KEEP_UNDECIDED, /* the disk or the record's server may still bring the position */
};

/* For a record that keep_marks_follow() has left. */
enum keep_coverage keep_marks_evaluate(const struct bridge *bridge,
    const struct kept_stream *stream, const struct spool_record *record);

/* A position covers the record. keep_advance() must follow. */
void keep_marks_confirm(
    struct bridge *bridge, struct kept_stream *stream, const struct spool_record *record);

void keep_marks_destroy(struct bridge *bridge, struct kept_stream *stream);

#endif
