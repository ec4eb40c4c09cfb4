/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ledger_merge.h - adds up the ledgers of a federation's bridges, as JSON (docs/reference/usage.md).
 *
 * A bridge's part has "seconds", "functions" and "links". Its rows have the members of /v1/usage/recent, and "buckets" with their
 * latency histograms.
 */
#ifndef ADMIN_LEDGER_LEDGER_MERGE_H
#define ADMIN_LEDGER_LEDGER_MERGE_H

#include "admin/common/admin_json.h"
#include "state/latency.h"

/* "buckets" of a row: for each part of the latency, a list of bucket, count, bucket, count and so on. */
json_t *ledger_merge_buckets(void);
void ledger_merge_add_buckets(json_t *buckets, const struct latency *latency);

/*
 * Add the row `index` of a bridge's part to `sum`, which begins as an empty object. The links count after the functions. Rows are
 * matched by federation, direction and function. false: the part has no such row.
 */
bool ledger_merge_add(json_t *sum, const json_t *part, size_t index);

/* The answer: "functions" and "partners" with up to `limit` rows each, the worst first, and "more". Takes `sum`. */
json_t *ledger_merge_order(json_t *sum, size_t limit);

/* Each of those rows still needs this, which replaces its histograms by the figures. */
void ledger_merge_finish_row(json_t *row);

/* The order of rows is by this number, the highest first. `state` may be NULL. */
uint64_t ledger_merge_rank(const char *state, uint64_t errors, uint64_t calls);

#endif
