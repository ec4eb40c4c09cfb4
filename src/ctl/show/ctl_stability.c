/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_stability.c - see ctl_stability.h. */
#include "ctl/show/ctl_stability.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "ctl/show/ctl_figures.h"

#define QUERY_SIZE_MAX ((size_t)8 * 1024)

json_t *
ctl_stability_get(const struct ctl *ctl, const char *const (*arguments)[2], size_t count)
{
    struct ctl alone = *ctl;
    alone.all = false;
    alone.bridges = NULL;
    return ctl_get_query(
        &alone, "/v1/stability", arguments, count, QUERY_SIZE_MAX, "an option is too long");
}

/* ---- The report ---- */

/* It is rounded down, so 100% had no outage. */
static struct ctl_cell
percent_of(const json_t *row, const char *key)
{
    return json_is_number(ctl_at(row, key))
               ? ctl_cell("%.6g%%", floor(round(ctl_real(row, key) * 1e6) / 10) / 1e3)
               : (struct ctl_cell){ "" };
}

static struct ctl_cell
time_of(const json_t *row, const char *key)
{
    return ctl_cell("%.19sZ", ctl_text(row, key));
}

static struct ctl_duration
length_of(const json_t *row, const char *key)
{
    return ctl_real(row, key) > 0 ? ctl_seconds(row, key) : (struct ctl_duration){ "" };
}

/* An export has a row for each name that it has had on the link, so that name tells its rows apart. */
static struct reason
name_of(const json_t *function)
{
    struct reason name;
    const char *version = ctl_text(function, "version");
    const char *on_link = ctl_text(function, "link_function");
    bool is_renamed =
        ctl_is(function, "direction", "export") && !ctl_is(function, "function", on_link);
    reason_set(&name, "%s%s%s%s%s", ctl_text(function, "function"), version[0] == '\0' ? "" : " ",
        version, is_renamed ? " as " : "", is_renamed ? on_link : "");
    return name;
}

static void
print_links(const json_t *links)
{
    struct ctl_table table;
    CTL_TABLE(&table, "LINK", "UP", "DOWN", "RECORDED", "OUTAGES", "IN USE", "THEIR UP", "PRUNED");
    CTL_EACH (link, links) {
        CTL_ROW(&table, ctl_text(link, "link"), percent_of(link, "availability").text,
            length_of(link, "down_seconds").text, length_of(link, "recorded_seconds").text,
            ctl_count(link, "outage_count").text, ctl_count(link, "functions_in_use").text,
            percent_of(link, "functions_availability").text, ctl_list_counts(link, "prunes").text);
    }
    ctl_table_show(&table);
}

/* A row of a table with its sort keys, since looking them up at each comparison is slow. */
struct row {
    double rank;
    const char *text;
    size_t position; /* keeps equal rows in the bridge's order */
    const json_t *link;
    const json_t *function; /* NULL: an outage of the link */
    const json_t *outage;
};

static int
compare_rows(const void *left, const void *right)
{
    const struct row *a = left;
    const struct row *b = right;
    int order = (a->rank > b->rank) - (a->rank < b->rank);
    order = order != 0 ? order : strcmp(a->text, b->text);
    return order != 0 ? order : (a->position > b->position) - (a->position < b->position);
}

static void
add_row(struct buf *rows, struct row row)
{
    row.position = rows->size;
    buf_add(rows, span_from(&row, sizeof(row)));
}

/* Returns the number of rows. */
static size_t
sort_rows(struct buf *rows)
{
    size_t count = rows->size / sizeof(struct row);
    if (count > 0) {
        qsort(rows->data, count, sizeof(struct row), compare_rows);
    }
    return count;
}

static void
print_functions(const json_t *links, struct buf *rows)
{
    struct ctl_table table;
    CTL_TABLE(&table, "LINK", "DIRECTION", "FUNCTION", "IN USE", "UP", "DOWN");
    CTL_EACH (link, links) {
        buf_reset(rows);
        CTL_EACH (function, ctl_at(link, "functions")) {
            add_row(rows, (struct row){ .rank = -ctl_real(function, "down_seconds"),
                              .text = ctl_text(function, "function"),
                              .function = function });
        }
        const struct row *sorted = (const void *)rows->data;
        for (size_t i = 0, count = sort_rows(rows); i < count; i++) {
            const json_t *function = sorted[i].function;
            CTL_ROW(&table, ctl_text(link, "link"), ctl_text(function, "direction"),
                name_of(function).text, ctl_flag(function, "in_use") ? "yes" : "no",
                percent_of(function, "availability").text,
                length_of(function, "down_seconds").text);
        }
    }
    ctl_table_show_below(&table);
}

/* Add the outages of a function, or with NULL of the link. */
static void
collect_outages(struct buf *rows, const json_t *link, const json_t *function)
{
    const json_t *subject = function != NULL ? function : link;
    const json_t *outages = ctl_at(subject, "outages");
    CTL_EACH (outage, outages) {
        add_row(rows, (struct row){ .text = ctl_text(outage, "since"),
                          .link = link,
                          .function = function,
                          .outage = outage });
    }
}

static void
print_outages(const json_t *links, struct buf *rows)
{
    struct ctl_table table;
    buf_reset(rows);
    CTL_EACH (link, links) {
        collect_outages(rows, link, NULL);
        CTL_EACH (function, ctl_at(link, "functions")) {
            collect_outages(rows, link, function);
        }
    }
    CTL_TABLE(&table, "OUTAGE", "LENGTH", "LINK", "OF", "REASON", "PARTY");
    const struct row *sorted = (const void *)rows->data;
    for (size_t i = 0, count = sort_rows(rows); i < count; i++) {
        const json_t *outage = sorted[i].outage;
        CTL_ROW(&table, time_of(outage, "since").text,
            ctl_cell("%s%s", ctl_seconds(outage, "seconds").text,
                ctl_is(outage, "until", "") ? ", open" : "")
                .text,
            ctl_text(sorted[i].link, "link"),
            sorted[i].function == NULL ? "(link)" : name_of(sorted[i].function).text,
            ctl_text(outage, "reason"), ctl_text(outage, "party"));
    }
    ctl_table_show_below(&table);
}

void
ctl_stability_print(const json_t *report)
{
    struct buf rows = ctl_buf(SIZE_MAX / 2);
    ctl_print_line("From %s to %s", time_of(report, "since").text, time_of(report, "until").text);
    print_links(ctl_at(report, "links"));
    print_functions(ctl_at(report, "links"), &rows);
    print_outages(ctl_at(report, "links"), &rows);
    buf_destroy(&rows);
}

/* ---- The last prune of a function ---- */

json_t *
ctl_stability_find_prunes(
    const struct ctl *ctl, const char *function, const char *link, const char *direction)
{
    const char *const arguments[][2] = { { "function", function }, { "link", link },
        { "since", "397d" } };
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *report = ctl_stability_get(&quiet, arguments, COUNT_OF(arguments));
    json_t *prunes = json_array();
    CTL_EACH (partner, ctl_at(report, "links")) {
        CTL_EACH (found, ctl_at(partner, "functions")) {
            const json_t *last = NULL;
            CTL_EACH (outage, ctl_at(found, "outages")) {
                last = ctl_is(outage, "pruned_at", "") ? last : outage;
            }
            if (last != NULL && (direction == NULL || ctl_is(found, "direction", direction))) {
                (void)json_array_append_new(prunes,
                    json_pack("{s:O,s:O,s:O,s:O,s:O,s:O}", "link", ctl_at(partner, "link"),
                        "direction", ctl_at(found, "direction"), "function",
                        ctl_at(found, "function"), "link_function", ctl_at(found, "link_function"),
                        "version", ctl_at(found, "version"), "outage", last));
            }
        }
    }
    json_decref(report);
    return prunes;
}

void
ctl_stability_print_prunes(const json_t *prunes)
{
    CTL_EACH (prune, prunes) {
        const json_t *outage = ctl_at(prune, "outage");
        ctl_print_wrapped(2, "%s, %s over link %s, went at %s: %s (%s). It %s %s.",
            name_of(prune).text, ctl_text(prune, "direction"), ctl_text(prune, "link"),
            time_of(outage, "since").text, ctl_text(outage, "reason"), ctl_text(outage, "party"),
            ctl_is(outage, "until", "")   ? "has been missing for"
            : ctl_flag(outage, "retired") ? "was retired after"
                                          : "was missing for",
            ctl_seconds(outage, "seconds").text);
    }
}
