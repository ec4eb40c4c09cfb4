/* SPDX-License-Identifier: Apache-2.0 */
/* absences.h - what the record says of a function that is gone now. Each `subject` may be NULL. */
#ifndef ADMIN_STABILITY_ABSENCES_H
#define ADMIN_STABILITY_ABSENCES_H

#include "admin/stability/timeline.h"
#include "core/wire/version.h"

/* When and why this bridge has lost it. Zeroed: it is not gone. */
struct record_mark absences_last_loss(
    const struct record *record, const struct record_subject *subject);

/* Whether the provider has taken the function away, or has failed. */
bool absences_is_of_provider(struct record_state state);

/* The start of its open outage, or with `of_version` the latest of its versions. .ns 0: none. */
struct instant absences_since(
    struct record *record, const struct record_subject *subject, bool of_version);

/* Count today as a day of use for the last lost version that callers with this constraint could get. */
void absences_note_missed_version(struct record *record, struct record_subject *subject,
    const struct version_constraint *constraint);

/*
 * Whether it usually comes and goes, like a batch worker's: in the 4 weeks before this loss, its
 * provider has left and returned at least twice, and was away for a third of the time.
 */
bool absences_are_usual(struct record *record, const struct record_subject *subject);

/*
 * The time in the window for which the provider was away, if it usually comes and goes; else 0.
 * The window, extended back to 4 weeks, must show that habit without its longest absence.
 */
int64_t absences_usual_ms(
    struct record *record, const struct record_subject *subject, struct window window);

/* Whether the policy of a bridge beyond the link withheld the import at that time. `subject` may be NULL. */
bool absences_was_by_partners_policy(
    const struct record *record, const struct record_subject *subject, int64_t at_ms);

/* Whether the function's link was down at that time, through the path or the partner's bridge. `subject` may be NULL. */
bool absences_was_link_lost(
    const struct record *record, const struct record_subject *subject, int64_t at_ms);

/* Whether a setting or command of this bridge withheld the function or its link at that time. */
bool absences_was_by_setting(
    const struct record *record, const struct record_subject *subject, int64_t at_ms);

/* Whether a local function has displaced the import, unless that had only stood in for one. */
bool absences_is_displaced(const struct record *record, const struct record_subject *subject);

#endif
