/* SPDX-License-Identifier: Apache-2.0 */
/*
 * arrivals.h - when the versions of a function came that are in the tables.
 *
 * A version gets a subject only once it goes, and the engine knows its age only within one
 * process. So the function's subject has the text "TIME VERSION,TIME VERSION,". Versions that do
 * not fit into NAME_SIZE_MAX bytes are left out.
 */
#ifndef ADMIN_STABILITY_ARRIVALS_H
#define ADMIN_STABILITY_ARRIVALS_H

#include "admin/stability/record.h"

/* INT64_MAX: it is not known. */
int64_t arrivals_find(const struct record_subject *function, struct span version);

/* A version that is known keeps its time. */
void arrivals_add(
    struct record *record, struct record_subject *function, struct span version, int64_t at_ms);

typedef bool arrivals_test(
    const void *owner, const struct record_subject *function, struct span version);

/* Forget the versions that fail the test. */
void arrivals_keep(struct record *record, struct record_subject *function, arrivals_test *stays,
    const void *owner);

#endif
