/* SPDX-License-Identifier: Apache-2.0 */
/*
 * record_codec.h - the record as JSON items, for the database and for siblings.
 *
 *   a run      [witness, since, until, ends_record]
 *   a subject  {kind, link, name, version, source, rule, renamed_to, floor, first_used, last_used,
 *               arrivals, folds, lost: [since, until], witnesses: [id], marks: [time, code, ...]}
 *
 * The time of a mark is the difference to the one before. Its code has, from the lowest bit on:
 * is_gone (1 bit), the party (3), the reason (6), and an index into `witnesses`.
 */
#ifndef ADMIN_STABILITY_RECORD_CODEC_H
#define ADMIN_STABILITY_RECORD_CODEC_H

#include "admin/common/admin_json.h"
#include "admin/stability/record.h"

typedef void record_emit(void *owner, uint64_t id, struct span item);

/*
 * Emit the items that have changed since the revision `after`, up to about `size_max` bytes.
 * Returns the revision to continue from, which is record.revision when nothing is left.
 */
uint64_t record_encode_changes(
    struct record *record, uint64_t after, size_t size_max, record_emit *emit, void *owner);

/* *subject is NULL for a run. false: the item is not valid, or there is no capacity for it. */
bool record_merge_item(struct record *record, const json_t *item, struct record_subject **subject);

#endif
