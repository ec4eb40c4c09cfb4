/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_usage.c - `mpregctl usage`. */
#include <string.h>

#include "base/reason.h"
#include "ctl/show/ctl_figures.h"
#include "ctl/show/ctl_ledger.h"
#include "ctl/show/ctl_records.h"

static void
add_row(struct ctl_table *table, const json_t *row)
{
    const struct ctl_latency latency = ctl_latency_of(row);
    double calls = ctl_real(row, "calls");
    CTL_ROW(table, ctl_text(row, "bridge"), ctl_latency_link(row), ctl_text(row, "direction"),
        ctl_latency_subject(row), ctl_count(row, "calls").text, ctl_count(row, "failed").text,
        ctl_count(row, "refused").text, ctl_size(row, "args_bytes").text,
        ctl_size(row, "result_bytes").text,
        ctl_duration(calls > 0 ? ctl_real(row, "seconds") / calls : 0).text,
        ctl_duration(ctl_real(row, "max_seconds")).text, latency.cells[0], latency.cells[1],
        latency.cells[2]);
}

static void
print_not_stored(const json_t *answer)
{
    struct ctl_table table;
    CTL_TABLE(&table, "BRIDGE", "LINK", "FUNCTION", "NOT STORED");
    table.omits_first = ctl_at(answer, "bridges") == NULL;
    CTL_EACH (row, ctl_at(answer, "cache")) {
        const struct reason list = ctl_list_counts(row, "not_stored");
        if (list.text[0] != '\0') {
            CTL_ROW(&table, ctl_text(row, "bridge"), ctl_text(row, "link"),
                ctl_text(row, "function"), list.text);
        }
    }
    ctl_table_show_below(&table);
}

static void
print_cache(const json_t *answer)
{
    struct ctl_table table;
    CTL_TABLE(
        &table, "BRIDGE", "LINK", "CACHED FUNCTION", "HITS", "STALE", "SHARED", "MISSES", "SAVED");
    table.omits_first = ctl_at(answer, "bridges") == NULL;
    CTL_EACH (row, ctl_at(answer, "cache")) {
        CTL_ROW(&table, ctl_text(row, "bridge"), ctl_text(row, "link"), ctl_text(row, "function"),
            ctl_count(row, "hits").text, ctl_count(row, "stale").text,
            ctl_count(row, "shared").text, ctl_count(row, "misses").text,
            ctl_duration(ctl_real(row, "saved_seconds")).text);
    }
    ctl_table_show_below(&table);
    print_not_stored(answer);
}

static void
print_usage(const json_t *answer, bool has_end)
{
    static const uint8_t ranks[] = { 0, 0, 0, 0, 0, 0, 0, 6, 5, 3, 4, 1, 2, 2 };
    static const struct ctl_column topic_columns[] = { { "BRIDGE", "bridge", 0 },
        { "LINK", "link", 0 }, { "DIRECTION", "direction", 0 }, { "TOPIC RULE", "rule", 0 },
        { "PUBLICATIONS", "passed", 0 }, { "BYTES", "bytes", 0 }, { "DROPPED", "dropped", 0 },
        { 0 } };
    static const struct ctl_column stream_columns[] = { { "BRIDGE", "bridge", 0 },
        { "LINK", "link", 0 }, { "STREAM", "rule", 0 }, { "DELIVERED", "delivered", 0 },
        { "LOST", "lost", 0 }, { "UNCERTAIN", "uncertain", 0 }, { "RELEASED", "released", 0 },
        { 0 } };
    const json_t *topics = ctl_at(answer, "topics");
    struct ctl_table table;
    CTL_TABLE(&table, "BRIDGE", "LINK", "DIRECTION", "FUNCTION", "CALLS", "FAILED", "REFUSED",
        "ARGS", "RESULTS", "MEAN", "MAX", CTL_LATENCY_HEADS);
    table.ranks = ranks;
    table.omits_first = ctl_at(answer, "bridges") == NULL;
    CTL_EACH (item, ctl_at(answer, "functions")) {
        add_row(&table, item);
    }
    CTL_EACH (item, ctl_at(answer, "links")) {
        add_row(&table, item);
    }
    ctl_print_line("%s since %s%s%s", table.row_count > 0 ? "calls" : "no call",
        ctl_text(answer, "from"), has_end ? " until " : "",
        has_end ? ctl_text(answer, "until") : "");
    ctl_table_show_rows(&table);
    print_cache(answer);
    CTL_EACH (item, topics) {
        (void)json_object_set_new(
            json_array_get(topics, item_at), "link", json_string(ctl_latency_link(item)));
    }
    ctl_print_rows(topics, topic_columns, true);
    ctl_print_rows(ctl_at(answer, "streams"), stream_columns, true);
}

static void
print_until_now(const json_t *answer)
{
    print_usage(answer, false);
}

static void
print_period(const json_t *answer)
{
    print_usage(answer, true);
}

/* A removed link keeps its usage, so an unknown name is no error. But a misspelt one must not read as "nobody calls". */
static void
warn_of_unknown_link(const struct ctl *ctl, const char *name)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *answer = ctl_get(&quiet, "/v1/links", NULL);
    bool is_known = answer == NULL;
    CTL_EACH (link, ctl_at(answer, "links")) {
        is_known = is_known || strcmp(ctl_text(link, "name"), name) == 0;
    }
    if (!is_known) {
        ctl_warn(ctl, "this bridge has no link %s now; see mpregctl links", value_quote(name).text);
    }
    json_decref(answer);
}

static int
show(struct ctl *ctl, void *owner)
{
    const struct ctl_records_query *query = owner;
    json_t *answer = ctl_records_get(ctl, "/v1/usage", query);
    if (answer != NULL && query->link != NULL &&
        json_array_size(ctl_at(answer, "functions")) == 0) {
        warn_of_unknown_link(ctl, query->link);
    }
    return ctl_present_part(ctl, answer, "functions",
        query->until == NULL ? print_until_now : print_period, CTL_USAGE_MORE);
}

int
ctl_usage(struct ctl *ctl)
{
    struct ctl_records_query query;
    if (!ctl_records_read(ctl, &query)) {
        return ctl->exit_code;
    }
    if (ctl_option(ctl, "recent") != NULL) {
        return query.since == NULL && query.until == NULL
                   ? ctl_ledger_show(ctl, query.link, query.limit)
                   : options_fault(&ctl->line, "--recent takes no --since or --until");
    }
    query.view = ctl->json ? NULL : "partners";
    return ctl_siblings_show(ctl, show, &query);
}
