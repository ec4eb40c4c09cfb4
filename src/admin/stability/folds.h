/* SPDX-License-Identifier: Apache-2.0 */
/*
 * folds.h - the sums of a subject's time whose marks were dropped for lack of capacity.
 *
 * A *fold* has those of one month or less, so a report of whole months stays exact. The folds are
 * part of their subject's item, so a crash cannot store them without the floor that they belong to.
 */
#ifndef ADMIN_STABILITY_FOLDS_H
#define ADMIN_STABILITY_FOLDS_H

#include <jansson.h>

#include "admin/stability/record.h"
#include "core/json/json_write.h"

/* A fold takes the capacity of this many marks. */
#define FOLD_MARKS 4u

/*
 * Sum up the subject's time until about `floor_ms`, and return the floor that the caller must raise.
 * The time becomes its `lost` if it was never up, or if the folds have half of the marks' capacity.
 */
int64_t folds_add(struct record *record, struct record_subject *subject, int64_t floor_ms);

/* Drop the folds that begin before this time. */
void folds_drop(struct record *record, struct record_subject *subject, int64_t before_ms);

/*
 * An array of [since, until, recorded, down, outages, own outages, flaps, stalls, returns,
 * carried reason, carried kind, reason, prunes, reason, prunes, ...].
 */
void folds_write(struct json_writer *json, const struct record_subject *subject);
/* Into a subject that has its floor and no folds. false: they are not valid, or do not all fit. */
bool folds_read(struct record *record, struct record_subject *subject, const json_t *folds);

#endif
