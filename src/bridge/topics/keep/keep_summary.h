/* SPDX-License-Identifier: Apache-2.0 */
/* keep_summary.h - the state of a backlog, as its file and the journal have it. It is a format on disk, so a change needs a new KEEP_DB_VERSION. */
#ifndef BRIDGE_TOPICS_KEEP_KEEP_SUMMARY_H
#define BRIDGE_TOPICS_KEEP_KEEP_SUMMARY_H

#include "bridge/topics/keep/keep.h"

#define KEEP_SUMMARY_SIZE_MAX ((size_t)4096)

struct keep_summary {
    uint64_t id;
    uint64_t age_max_ns;
    uint64_t size_max;
    uint64_t consent_ns;
    struct spool_place head;
    struct spool_place next;
    uint64_t newest_stamp;
    uint64_t stamp; /* the backlog is complete up to this time */
    bool is_closed; /* the process exits, and has saved all */
    uint32_t gap_count;
    struct keep_gap gaps[KEEP_GAPS_MAX];
    struct span rule_id; /* borrowed */
};

/* The backlog ends at `rest`, which spool_seek_unsaved() has returned for the first record that the disk will lack. */
void keep_summary_encode(struct buf *out, const struct bridge *bridge,
    const struct kept_stream *stream, struct spool_cursor rest, bool closes);

/* false: it is invalid. */
MUST_CHECK bool keep_summary_decode(struct span bytes, struct keep_summary *summary);

#endif
