/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_ledger.c - see ctl_ledger.h. */
#include "ctl/show/ctl_ledger.h"

#include <math.h>

#include "ctl/show/ctl_figures.h"
#include "ctl/show/ctl_records.h"

struct ctl_cell
ctl_ledger_percent(const json_t *object, const char *path)
{
    double permille = floor(fmin(fmax(ctl_real(object, path), 0), 1) * 1e3 + 1e-6);
    return json_is_number(ctl_at(object, path)) ? ctl_cell("%.4g%%", permille / 10)
                                                : (struct ctl_cell){ "" };
}

bool
ctl_ledger_deviates(const json_t *row)
{
    return ctl_is(row, "state", "failing") || ctl_is(row, "state", "slow");
}

static void
add_row(struct ctl_table *table, const json_t *row)
{
    bool is_gone = ctl_flag(row, "gone") && !ctl_ledger_deviates(row);
    CTL_ROW(table, ctl_text(row, "link"), ctl_text(row, "direction"), ctl_latency_subject(row),
        is_gone ? "gone" : ctl_text(row, "state"), ctl_count(row, "calls").text,
        is_gone ? "" : ctl_ledger_percent(row, "success_ratio").text,
        ctl_ledger_percent(row, "usual.success_ratio").text,
        ctl_seconds(row, "latency.total.p50_seconds").text,
        ctl_seconds(row, "latency.total.p95_seconds").text,
        ctl_ledger_percent(row, "path_share").text, ctl_ledger_percent(row, "provider_share").text,
        ctl_text(row, "since"), ctl_text(row, "rule"));
}

static void
print_calls(const json_t *answer)
{
    static const uint8_t ranks[] = { 0, 1, 0, 0, 0, 0, 3, 0, 0, 2, 4, 5, 1 };
    struct ctl_table table;
    CTL_TABLE(&table, "LINK", "DIRECTION", "FUNCTION", "STATE", "CALLS", "SUCCESS", "USUAL", "p50",
        "p95", "PATH", "PROVIDER", "SINCE", "RULE");
    table.ranks = ranks;
    table.state_column = 4;
    CTL_EACH (row, ctl_at(answer, "functions")) {
        add_row(&table, row);
    }
    CTL_EACH (row, ctl_at(answer, "partners")) {
        add_row(&table, row);
    }
    ctl_print_line("%s in the last minutes", table.row_count > 0 ? "calls" : "no call");
    ctl_table_show_rows(&table);
}

/* Returns the number of its rows. */
static size_t
print_errors(const json_t *answer)
{
    static const uint8_t ranks[] = { 2, 0, 0, 0, 3, 1, 0 };
    struct ctl_table table;
    CTL_TABLE(&table, "LINK", "FUNCTION", "ERROR", "COUNT", "FIRST", "LAST", "MESSAGE");
    table.ranks = ranks;
    table.last_width = 30;
    CTL_EACH (row, ctl_at(answer, "functions")) {
        CTL_EACH (error, ctl_at(row, "errors")) {
            CTL_ROW(&table, ctl_text(row, "link"), ctl_latency_subject(row),
                ctl_text(error, "type"), ctl_count(error, "count").text,
                ctl_text(error, "first_at"), ctl_text(error, "last_at"),
                ctl_text(error, "message"));
        }
    }
    size_t count = table.row_count;
    ctl_table_show_below(&table);
    return count;
}

static void
print_ledger(const json_t *answer)
{
    print_calls(answer);
    if (print_errors(answer) > 0 && !ctl_flag(answer, "has_messages")) {
        ctl_print_line("messages need a token, and error_messages: true in bridge.yaml");
    }
}

int
ctl_ledger_show(const struct ctl *ctl, const char *link, const char *limit)
{
    const char *const arguments[][2] = { { "limit", limit == NULL ? "1000" : limit },
        { "link", link } };
    json_t *answer = ctl_get_query(
        ctl, "/v1/ledger", arguments, COUNT_OF(arguments), 1024, "an option is too long");
    int code =
        ctl_present_part(ctl, json_incref(answer), "functions", print_ledger, CTL_USAGE_MORE);
    bool is_whole = true;
    CTL_EACH (bridge, ctl_at(answer, "bridges")) {
        if (ctl_at(bridge, "error") != NULL) {
            is_whole = false;
            ctl_say_incomplete(ctl, "%s cannot be asked: %s", ctl_text(bridge, "bridge"),
                ctl_text(bridge, "error"));
        }
    }
    json_decref(answer);
    return code == APP_OK && !is_whole ? APP_DIFFERENT : code;
}
