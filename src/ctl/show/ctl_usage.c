/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_usage.c - `mpregctl usage`. */
#include "ctl/common/ctl_table.h"
#include "ctl/show/ctl_figures.h"
#include "ctl/show/ctl_records.h"

struct cell {
    char text[32];
};

static struct cell
count_of(const json_t *row, const char *key)
{
    struct cell cell;
    (void)snprintf(cell.text, sizeof(cell.text), "%" JSON_INTEGER_FORMAT, ctl_integer(row, key));
    return cell;
}

static struct cell
size_of(const json_t *row, const char *key)
{
    static const char *const units[] = { "B", "KiB", "MiB", "GiB", "TiB" };
    struct cell cell;
    double size = ctl_real(row, key);
    size_t unit = 0;
    for (; size >= 1024 && unit + 1 < COUNT_OF(units); unit++) {
        size /= 1024;
    }
    (void)snprintf(cell.text, sizeof(cell.text), "%.*f%s", unit > 0, size, units[unit]);
    return cell;
}

static void
add_row(struct ctl_table *table, const json_t *row)
{
    const struct ctl_latency latency = ctl_latency_of(row);
    const struct cell cells[] = { count_of(row, "calls"), count_of(row, "failed"),
        count_of(row, "refused"), size_of(row, "args_bytes"), size_of(row, "result_bytes") };
    double calls = ctl_real(row, "calls");
    const struct ctl_duration mean = ctl_duration(calls > 0 ? ctl_real(row, "seconds") / calls : 0);
    const struct ctl_duration max = ctl_duration(ctl_real(row, "max_seconds"));
    const char *texts[] = { ctl_text(row, "link"), ctl_text(row, "direction"),
        ctl_latency_subject(row), cells[0].text, cells[1].text, cells[2].text, cells[3].text,
        cells[4].text, mean.text, max.text, latency.cells[0], latency.cells[1], latency.cells[2] };
    ctl_table_add(table, texts);
}

static void
print_usage(const json_t *answer)
{
    static const char *const heads[] = { "LINK", "DIRECTION", "FUNCTION", "CALLS", "FAILED",
        "REFUSED", "ARGS", "RESULTS", "MEAN", "MAX", CTL_LATENCY_HEADS };
    static const uint8_t ranks[] = { 0, 0, 0, 0, 0, 0, 6, 5, 3, 4, 1, 2, 2 };
    const json_t *rows = json_object_get(answer, "functions");
    const json_t *links = json_object_get(answer, "links");
    json_t *gaps = ctl_records_gaps(answer);
    struct ctl_table table;
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.ranks = ranks;
    for (size_t i = 0; i < json_array_size(rows); i++) {
        add_row(&table, json_array_get(rows, i));
    }
    for (size_t i = 0; i < json_array_size(links); i++) {
        add_row(&table, json_array_get(links, i));
    }
    (void)fputs(table.row_count > 0 ? "calls since " : "no call since ", stdout);
    ctl_print_text(ctl_text(answer, "from"));
    (void)putchar('\n');
    if (table.row_count > 0) {
        ctl_table_print(&table, stdout);
    }
    ctl_records_print_lines("incomplete: ", gaps);
    json_decref(gaps);
    ctl_table_destroy(&table);
}

int
ctl_usage(struct ctl *ctl, int argc, char **argv)
{
    struct ctl_records_query query = { .since = NULL };
    int code = APP_OK;
    if (!ctl_records_read(ctl, argc, argv, &query, &code)) {
        return code;
    }
    json_t *answer = ctl_records_get(ctl, "/v1/usage", &query);
    if (answer == NULL) {
        return APP_FAILED;
    }
    if (ctl->json) {
        ctl_print_answer(ctl, answer, "functions");
    } else {
        print_usage(answer);
        json_decref(answer);
    }
    return APP_OK;
}
