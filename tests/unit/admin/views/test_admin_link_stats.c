/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_link_stats.c - the table of link statistics feeds JSON, metrics and docs/reference/metrics.md. UPDATE=1 rewrites the last. */
#include <stdio.h>

#include "admin/views/admin_link_stats.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* "counter", "gauge" or "histogram". */
static const char *
kind_of(const struct admin_link_stat *stat)
{
    return stat->is_histogram ? "histogram" : admin_metrics_type(stat->metric);
}

#define DOCUMENT   "docs/reference/metrics.md"
#define TABLE_HEAD "| metric | type | labels | in `/v1/links` | |\n|---|---|---|---|---|\n"

TEST(each_row_is_in_the_json_and_in_the_metrics)
{
    join_both();
    json_t *json = asked("/v1/links", "");
    char *text = metrics_text();
    for (size_t i = 0; i < admin_link_stat_count; i++) {
        const struct admin_link_stat *stat = &admin_link_stats[i];
        struct reason line;
        ck_assert(stat->json == NULL || at(at(json, "links.0"), stat->json) != NULL);
        if (stat->metric != NULL) {
            reason_set(&line, "# TYPE %s %s", stat->metric, kind_of(stat));
            ck_assert_msg(has_line(text, line.text), "%s", line.text);
        }
    }
    free(text);
    json_decref(json);
}

static void
add_row(struct buf *out, const struct admin_link_stat *stat)
{
    struct reason line;
    reason_set(
        &line, "| `%s` | %s | %s", stat->metric, kind_of(stat), stat->by_port ? "port" : "link");
    if (stat->label != NULL) {
        reason_add(&line, ", %s", stat->label);
    }
    if (stat->label_value != NULL) {
        reason_add(&line, ": %s", stat->label_value);
    }
    reason_add(&line, " |");
    if (stat->json != NULL) {
        reason_add(&line, " `%s`", stat->json);
    }
    reason_add(&line, " | %s |\n", stat->help == NULL ? "" : stat->help);
    buf_add_text(out, line.text);
}

TEST(the_documented_list_is_the_table)
{
    static char text[256 * 1024];
    FILE *file = fopen(DOCUMENT, "re");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_gt(fread(text, 1, sizeof(text) - 1, file), 0);
    ck_assert_int_eq(fclose(file), 0);
    const char *table = strstr(text, TABLE_HEAD);
    ck_assert_ptr_nonnull(table);
    buf_add(&desk.body, span_from(text, (size_t)(table - text) + strlen(TABLE_HEAD)));
    for (size_t i = 0; i < admin_link_stat_count; i++) {
        if (admin_link_stats[i].metric != NULL) {
            add_row(&desk.body, &admin_link_stats[i]);
        }
    }
    buf_add_text(&desk.body, strstr(table, "\n\n") + 1);
    if (getenv("UPDATE") == NULL) {
        ck_assert_msg(span_is(buf_span(&desk.body), text),
            "docs/reference/metrics.md is outdated; run with UPDATE=1");
        return;
    }
    file = fopen(DOCUMENT, "we");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_eq(fwrite(desk.body.data, 1, desk.body.size, file), desk.body.size);
    ck_assert_int_eq(fclose(file), 0);
}
