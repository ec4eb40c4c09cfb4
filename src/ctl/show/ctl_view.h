/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_view.h - how a verb asks for a page and shows it: queries, lines, cells and tables. */
#ifndef CTL_SHOW_CTL_VIEW_H
#define CTL_SHOW_CTL_VIEW_H

#include "ctl/common/ctl.h"
#include "ctl/common/ctl_siblings.h"
#include "ctl/common/ctl_table.h"

/* As ctl_gather(), with {name, value} arguments; a NULL value is left out. A query above `size_max` bytes fails with `too_long`. */
MUST_CHECK json_t *ctl_get_query(const struct ctl *ctl, const char *path,
    const char *const (*arguments)[2], size_t count, size_t size_max, const char *too_long);

/* Show an answer as JSON, or with `print`, and take it. -o lines shows the items of `list`, unless that is NULL. APP_FAILED: no answer. */
int ctl_present(
    const struct ctl *ctl, json_t *answer, const char *list, void (*print)(const json_t *answer));

/* Where an answer is incomplete, by its "gaps", "more" and "more_skipped": an array of sentences. `more` is that for "more". */
json_t *ctl_incomplete(const json_t *answer, const char *more);

/* Print such a sentence: below a text, or on stderr with -o lines. JSON has members for it. */
void ctl_say_incomplete(const struct ctl *ctl, const char *format, ...) PRINTF(2);
void ctl_print_incomplete(const struct ctl *ctl, const json_t *answer, const char *more);

/* ctl_present() and ctl_print_incomplete(). */
int ctl_present_part(const struct ctl *ctl, json_t *answer, const char *list,
    void (*print)(const json_t *answer), const char *more);

struct ctl_cell {
    char text[96];
};
struct ctl_cell ctl_cell(const char *format, ...) PRINTF(1);

/* A member that is a whole number. */
struct ctl_cell ctl_count(const json_t *object, const char *key);

/* A member in seconds; empty if it is no number. */
struct ctl_duration ctl_seconds(const json_t *object, const char *key);

/* A member in bytes, as "1.5KiB". */
struct ctl_cell ctl_size(const json_t *object, const char *key);

/* Shows the member at `path`: a real as a duration, a name that ends in "bytes" as a size, a list with commas, a flag as yes or no. */
struct ctl_column {
    const char *head; /* NULL ends the columns */
    const char *path;
    uint8_t rank; /* see ctl_table.ranks */
};

/* A table of the objects in `rows`; `is_below` as ctl_table_show_below(). A first column "bridge" is left out if they lack it. */
void ctl_print_rows(const json_t *rows, const struct ctl_column *columns, bool is_below);

/* Below a table: the member `skipped` of an answer, advertisements that the program cannot read. */
void ctl_print_skipped(const json_t *answer);

/* The items of an array in the order of qsort()'s `compare`, followed by NULL; for free(). NULL: no memory. */
const json_t **ctl_sorted(const json_t *list, int (*compare)(const void *a, const void *b));

#define CTL_WATCH_INTERVAL_NS (2 * SEC_NS)

/* Asks, and prints on stdout. Returns the exit code. */
typedef int (*ctl_view)(struct ctl *ctl, void *owner);

/* Once, or with --watch as below. */
int ctl_show(struct ctl *ctl, ctl_view show, void *owner);

/*
 * On a terminal each picture takes the place of the one before, and a program that does not answer is asked again. Elsewhere
 * an empty line stands between them, and the first failure ends it. `times` 0: without end.
 */
int ctl_watch(struct ctl *ctl, ctl_view show, void *owner, uint64_t times);

/* ctl_topics.c */

#define CTL_NO_TRANSIT_TEXT                                                                        \
    "imports do not pass in transit: no export rule has transit: true (docs/tasks/hub.md)"

/* Whether, among the `links` of /v1/links, one federation's topics or services are imported and another's link exports some, but none in transit. */
bool ctl_topics_lack_transit(const json_t *links, bool of_topics);

#endif
