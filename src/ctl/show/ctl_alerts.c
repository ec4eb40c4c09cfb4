/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_alerts.c - `mpregctl alerts`: what a bridge finds wrong by its rules, and who knows of it. */
#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_watch.h"
#include "ctl/show/ctl_view.h"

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
        const char *state = ctl_text(alert, "state");
        bool is_known = json_is_string(json_object_get(alert, "acknowledged_at"));
        fires = fires || (strcmp(state, "firing") == 0 && !is_known);
        if (*all || strcmp(state, "resolved") != 0) {
            CTL_ROW(&table, ctl_text(alert, "id"), is_known ? "acknowledged" : state,
                ctl_text(alert, "severity"), ctl_text(alert, "began_at"), ctl_text(alert, "rule"),
                ctl_text(alert, "message"));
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

static void
print_acknowledged(const json_t *answer)
{
    ctl_print_line("alert %s is acknowledged", ctl_text(answer, "alert_id"));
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
    if (acknowledged == NULL) {
        return ctl_show(ctl, show, &all);
    }
    json_t *answer =
        ctl_post(ctl, "/alerts/acknowledge", json_pack("{s:s}", "alert_id", acknowledged));
    return ctl_present(ctl, answer, NULL, print_acknowledged);
}
