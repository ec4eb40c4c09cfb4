/* SPDX-License-Identifier: Apache-2.0 */
/*
 * keep_journal.h - the file in which all backlogs save their summaries and newest records (docs/internals/keep.md).
 *
 * One write, and so one sync, serves any number of backlogs. A backlog's own file gets only full blocks.
 */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_JOURNAL_H
#define BRIDGE_TOPICS_KEEP_KEEP_JOURNAL_H

#include "base/cursor.h"
#include "bridge/topics/keep/keep_books.h"

/* One backlog in one row. On disk it has these fields in this order, each span after a u32 size. */
struct journal_entry {
    uint64_t key;
    uint64_t since;        /* the offset of the oldest row whose records still count */
    uint64_t closed_stamp; /* as in struct kept_stream */
    bool is_whole;         /* the backlog has no further records until its next entry */
    struct span summary;   /* empty: the backlog is removed */
    struct span blocks;    /* each from spool_encode_rest() */
};

/* When the journal needs its next task. */
struct instant keep_journal_due(const struct bridge *bridge);

/* Fill in bridge->keep.task. keep_journal_finish() must follow, also after false: no memory. */
MUST_CHECK bool keep_journal_compose(struct bridge *bridge);
void keep_journal_finish(struct bridge *bridge, const struct store_result *result);

/* The journal leaves so many new records to the backlog's own file, which saves writing them twice. */
bool keep_journal_is_bypassed(const struct kept_stream *stream);

/* Whether the process exits with so few backlogs, and so fast a disk, that it completes their files, and removes the journal. */
bool keep_journal_is_ending(const struct bridge_keep *keep);

/* false: the journal's own summary is invalid, and *journal is untouched. */
MUST_CHECK bool keep_journal_decode_summary(struct span bytes, struct keep_journal *journal);

/* false: the row has no further valid entry. */
MUST_CHECK bool keep_journal_decode_entry(struct cursor *row, struct journal_entry *entry);

#endif
