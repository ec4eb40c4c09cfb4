/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_table.h - rows of texts in columns that are as wide as they need to be.
 *
 * Texts may come from anybody: they are made printable (base/printable.h). An empty one is shown as "-".
 *
 * A terminal that is too narrow gets the columns that matter most, and long texts wrapped within their column; files and
 * pipes get everything.
 */
#ifndef CTL_CTL_TABLE_H
#define CTL_CTL_TABLE_H

#include <stdio.h>

#include "base/arena.h"
#include "ctl/common/ctl_screen.h"

#define CTL_TABLE_COLUMNS_MAX 24
#define CTL_TABLE_MEMORY_MAX  ((size_t)2 * 1024 * 1024 * 1024)

struct ctl_table_row;

struct ctl_table {
    struct mem mem;
    struct arena arena;
    size_t column_count;
    size_t row_count; /* the heads are not counted */
    size_t widths[CTL_TABLE_COLUMNS_MAX];
    struct ctl_table_row *first;
    struct ctl_table_row *last;
    /* Set by the caller after ctl_table_init(): */
    const uint8_t *
        ranks; /* one a column: what is left out first has the highest; 0: nothing is. NULL: all 0 */
    size_t state_column; /* plus 1: it is coloured (ctl_tone_of_state()) */
    size_t
        last_width; /* the last column, if its rank is 0, is wrapped to this width before others are left out; 0: it is not */
    bool omits_first; /* the first column is not printed */
    bool clips;       /* texts are cut instead of wrapped, so that each row takes one line */
};

/* `heads` has column_count texts. */
void ctl_table_init(struct ctl_table *table, const char *const *heads, size_t column_count);
void ctl_table_destroy(struct ctl_table *table);

/* The same, with the heads as arguments. */
#define CTL_TABLE(table_, ...)                                                                     \
    ctl_table_init(table_, (const char *const[]){ __VA_ARGS__ },                                   \
        COUNT_OF(((const char *const[]){ __VA_ARGS__ })))

/* One text a column; they are copied. Rows that memory does not allow are left out. */
void ctl_table_add(struct ctl_table *table, const char *const *texts);

/* Add a row. Its texts may be members of returned structs, which live until the row is added. */
#define CTL_ROW(table_, ...) ctl_table_add(table_, (const char *const[]){ __VA_ARGS__ })

void ctl_table_print(const struct ctl_table *table, FILE *out);
void ctl_table_print_on(const struct ctl_table *table, const struct ctl_screen *screen, FILE *out);

/* Print a table on stdout, and destroy it. Only the first form prints a table without rows; the last prints an empty line first. */
void ctl_table_show(struct ctl_table *table);
void ctl_table_show_rows(struct ctl_table *table);
void ctl_table_show_below(struct ctl_table *table);

/* Print a line on stdout. On a terminal it is broken between words, and further lines are indented by `indent`. Returns the number of lines. */
size_t ctl_print_wrapped(int indent, const char *format, ...) PRINTF(2);

#endif
