/* SPDX-License-Identifier: Apache-2.0 */
/* record_parts.h - what record_runs.c, record_marks.c and record.c share, in their order of calls. */
#ifndef ADMIN_STABILITY_RECORD_PARTS_H
#define ADMIN_STABILITY_RECORD_PARTS_H

#include "admin/stability/record.h"

/* For ids that are the same in each process. */
#define RECORD_OPEN_KEY (&(const struct hash_key){ .k0 = 0, .k1 = 0 })

/* An array of marks is at least half full. The stored form of a mark is smaller. */
#define RECORD_MARK_COST (2 * sizeof(struct record_mark))

static inline size_t
record_mark_capacity(const struct record *record)
{
    return record->size_max / 2 / RECORD_MARK_COST;
}

/* record_marks.c */
void record_drop_witness_marks(struct record *record, uint8_t witness);

/* record.c. Queue the subject for storage, for siblings and for prunes.c. */
void record_note_change(struct record *record, struct record_subject *subject);
/* A change of this time has found no capacity. `link` may be NULL. */
void record_note_overflow(struct record *record, struct record_link *link, int64_t at_ms);
void record_remove_function(struct record *record, struct record_subject *subject);

#endif
