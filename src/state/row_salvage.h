/* SPDX-License-Identifier: Apache-2.0 */
/*
 * row_salvage.h - finds the rows in an SQLite file that SQLite cannot read, since its header, schema or root pages are damaged.
 *
 * It looks at each page alone, by SQLite's documented file format. So it also finds deleted rows and damaged ones, and cannot tell
 * a row's table. The caller must check each row by a checksum.
 */
#ifndef STATE_ROW_SALVAGE_H
#define STATE_ROW_SALVAGE_H

#include "base/span.h"

#define SALVAGED_COLUMNS_MAX 5u

/* Columns that the row lacks are 0 and empty. */
struct salvaged_row {
    uint64_t id;
    int64_t numbers[SALVAGED_COLUMNS_MAX];
    struct span blobs[SALVAGED_COLUMNS_MAX];
};

/* The row is borrowed. false ends the search. */
typedef bool row_salvage_found(void *owner, const struct salvaged_row *row);

/* A page that cannot be read is skipped. false: `found` has ended the search, or there is no memory. */
MUST_CHECK bool row_salvage(
    int descriptor, size_t page_size, size_t row_size_max, row_salvage_found *found, void *owner);

#endif
