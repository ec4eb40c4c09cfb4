/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_alerts.c - `mpregctl alerts`: what a bridge finds wrong by its rules, and who knows of it. */
#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_watch.h"
#include "ctl/show/ctl_view.h"

static bool
is_over(const json_t *alert)
{
    return strcmp(ctl_text(alert, "state"), "resolved") == 0;
}

static void
add_row(struct ctl_table *table, const json_t *alert)
{
    bool is_known = json_is_string(json_object_get(alert, "acknowledged_at"));
    CTL_ROW(table, ctl_text(alert, "id"), is_known ? "acknowledged" : ctl_text(alert, "state"),
        ctl_text(alert, "severity"), ctl_text(alert, "began_at"), ctl_text(alert, "rule"),
        ctl_text(alert, "message"));
}

/* 2: something fires that nobody has acknowledged. */
static int
show(struct ctl *ctl, void *owner)
{
    static const char *const heads[] = { "ID", "STATE", "SEVERITY", "SINCE", "RULE", "MESSAGE" };
    static const uint8_t ranks[] = { 0, 0, 1, 3, 2, 0 };
    const bool *all = owner;
    bool fires = false;
    struct ctl_table table;
    json_t *answer = ctl_get(ctl, "/v1/alerts", NULL);
    if (answer == NULL) {
        return APP_FAILED;
    }
    ctl_table_init(&table, heads, COUNT_OF(heads));
    table.ranks = ranks;
    CTL_EACH (alert, json_object_get(answer, "alerts")) {
        fires = fires || (strcmp(ctl_text(alert, "state"), "firing") == 0 &&
                             !json_is_string(json_object_get(alert, "acknowledged_at")));
        if (*all || !is_over(alert)) {
            add_row(&table, alert);
        }
    }
    if (ctl->json) {
        ctl_print_answer(ctl, answer, "alerts");
    } else {
        if (table.row_count > 0) {
            ctl_table_print(&table, stdout);
        } else {
            (void)puts("no alert");
        }
        json_decref(answer);
    }
    ctl_table_destroy(&table);
    return fires ? APP_DIFFERENT : APP_OK;
}

static int
acknowledge(const struct ctl *ctl, const char *id)
{
    json_t *answer = ctl_post(ctl, "/alerts/acknowledge", json_pack("{s:s}", "alert_id", id));
    if (answer == NULL) {
        return APP_FAILED;
    }
    if (ctl->json) {
        ctl_print_json(answer);
        return APP_OK;
    }
    ctl_print_line("alert %s is acknowledged", id);
    json_decref(answer);
    return APP_OK;
}

int
ctl_alerts(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    const char *acknowledged = NULL;
    bool all = false;
    int code = 0;
    while (ctl_next_option(ctl, &line, &code)) {
        acknowledged = code == 'A' ? line.value : acknowledged;
        all = all || code == 'r';
    }
    if (code != OPTIONS_END) {
        return code;
    }
    return acknowledged != NULL ? acknowledge(ctl, acknowledged) : ctl_show(ctl, show, &all);
}
