/* SPDX-License-Identifier: Apache-2.0 */
/* gaps.h - the times of which an answer lacks records: its member "gaps". */
#ifndef ADMIN_STABILITY_GAPS_H
#define ADMIN_STABILITY_GAPS_H

#include "admin/common/admin_json.h"
#include "admin/stability/record.h"

/* Beyond it, the two gaps that are nearest to each other become one. */
#define GAPS_LISTED_MAX 16u

struct gaps {
    struct window asked; /* gaps are cut to it */
    uint32_t count;
    struct window list[GAPS_LISTED_MAX + 1]; /* apart from each other, the oldest first */
};

/*
 * Begin with the times in which no bridge has recorded. The time before the record counts only if
 * the request names its start, since a new bridge would otherwise warn for a day.
 */
void gaps_begin(
    struct gaps *gaps, const struct record *record, struct window asked, bool has_start);

/* An empty window adds nothing. */
void gaps_add(struct gaps *gaps, struct window gap);

/* [{"from", "until"}] */
json_t *gaps_describe(const struct gaps *gaps);

#endif
