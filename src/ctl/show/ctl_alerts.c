/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_alerts.c - `mpregctl alerts`: what a bridge finds wrong by its rules, and who knows of it. */
#include <stdio.h>
#include <string.h>

#include "base/reason.h"
#include "ctl/show/ctl_view.h"

/* A terminal gets no table, which would break the id that --acknowledge needs. */
static void
print_alert(const json_t *alert, const char *state)
{
    const char *bridge = ctl_text(alert, "bridge");
    ctl_print_line("%s", ctl_text(alert, "id"));
    ctl_print_wrapped(2, "  %s%s%s, %s, since %s", state, bridge[0] == '\0' ? "" : " on ", bridge,
        ctl_text(alert, "severity"), ctl_text(alert, "began_at"));
    ctl_print_wrapped(2, "  %s", ctl_text(alert, "message"));
}

/* 2: something fires that nobody has acknowledged. */
static int
show(struct ctl *ctl, void *owner)
{
    (void)owner;
    bool fires = false;
    bool is_narrow = !ctl->json && ctl_screen_of(stdout).width != SIZE_MAX;
    size_t count = 0;
    bool has_open = false;
    struct ctl_table table;
    json_t *answer = ctl_gather(ctl, "/v1/alerts", NULL);
    if (answer == NULL) {
        return APP_FAILED;
    }
    CTL_TABLE(&table, "BRIDGE", "ID", "STATE", "SEVERITY", "SINCE", "RULE", "MESSAGE");
    table.omits_first = !ctl->all;
    CTL_EACH (alert, ctl_at(answer, "alerts")) {
        const char *state = ctl_text(alert, "state");
        bool is_resolved = strcmp(state, "resolved") == 0;
        /* A resolved alert keeps its acknowledged_at, but must not look as if it still held. */
        bool is_known = !is_resolved && json_is_string(ctl_at(alert, "acknowledged_at"));
        fires = fires || (strcmp(state, "firing") == 0 && !is_known);
        if (ctl_option(ctl, "resolved") == NULL && is_resolved) {
            continue;
        }
        count++;
        has_open = has_open || !is_resolved;
        if (is_narrow) {
            print_alert(alert, is_known ? "acknowledged" : state);
        } else {
            CTL_ROW(&table, ctl_text(alert, "bridge"), ctl_text(alert, "id"),
                is_known ? "acknowledged" : state, ctl_text(alert, "severity"),
                ctl_text(alert, "began_at"), ctl_text(alert, "rule"), ctl_text(alert, "message"));
        }
    }
    if (ctl->json) {
        ctl_print_answer(ctl, json_incref(answer), "alerts");
    } else if (count > 0) {
        if (!is_narrow) {
            ctl_table_print(&table, stdout);
        }
        if (has_open) {
            (void)puts("What to do: mpregctl doctor, and docs/runbook/alerts.md");
        }
    } else {
        (void)puts("no alert");
    }
    if (ctl->json || ctl_option(ctl, "resolved") != NULL) {
        ctl_print_incomplete(ctl, answer, "a bridge keeps only its last 200 resolved alerts");
    }
    json_decref(answer);
    ctl_table_destroy(&table);
    return fires ? APP_DIFFERENT : APP_OK;
}

static void
print_acknowledged(const json_t *answer)
{
    ctl_print_line("alert %s is acknowledged", ctl_text(answer, "alert_id"));
}

/* An id is "RULE:SUBJECT:NUMBER", and each bridge numbers its own. */
static bool
has_id(const char *rule, const char *subject, const char *id)
{
    const char *number = strrchr(id, ':');
    struct reason start;
    reason_set(&start, "%s:%s", rule, subject);
    return number != NULL && span_is(span_from(id, (size_t)(number - id)), start.text);
}

/* Whether a sibling's alert matches `id` of the bridge `own`. An alert about a bridge itself has that bridge as its subject. */
static bool
is_same_alert(const json_t *alert, const json_t *sibling, const char *id, const json_t *own)
{
    const char *rule = ctl_text(alert, "rule");
    return has_id(rule, ctl_text(alert, "subject"), id) ||
           (ctl_is(alert, "subject", ctl_text(sibling, "bridge")) &&
               has_id(rule, ctl_text(own, "bridge"), id));
}

/* An acknowledgement holds on one bridge. */
static void
warn_of_siblings(const struct ctl *ctl, const char *id)
{
    struct ctl quiet = *ctl;
    quiet.quiet = true;
    json_t *siblings = ctl_get(&quiet, "/v1/siblings", NULL);
    json_t *bridges = ctl_at(siblings, "bridges");
    for (size_t i = 1; i < json_array_size(bridges); i++) {
        json_t *bridge = json_array_get(bridges, i);
        json_t *answer = ctl_siblings_get(&quiet, bridge, "/v1/alerts", NULL);
        CTL_EACH (alert, ctl_at(answer, "alerts")) {
            if (is_same_alert(alert, bridge, id, json_array_get(bridges, 0)) &&
                ctl_is(alert, "state", "firing") &&
                !json_is_string(ctl_at(alert, "acknowledged_at"))) {
                ctl_warn(ctl, "this alert also fires on %s, as %s: acknowledge it there too",
                    ctl_text(bridge, "bridge"), ctl_text(alert, "id"));
            }
        }
        json_decref(answer);
    }
    json_decref(siblings);
}

int
ctl_alerts(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    if (ctl_option(ctl, "acknowledge") == NULL) {
        return ctl_show(ctl, show, NULL);
    }
    if (ctl->all) {
        return options_fault(
            &ctl->line, "--acknowledge takes no --all: run it on the bridge that has the alert");
    }
    json_t *body = json_pack("{s:s}", "alert_id", ctl_option(ctl, "acknowledge"));
    int code =
        ctl_present(ctl, ctl_post(ctl, "/alerts/acknowledge", body), NULL, print_acknowledged);
    /* Siblings pass on the acknowledgement of a lost function themselves. */
    const char *id = ctl_option(ctl, "acknowledge");
    if (code == APP_OK && !span_starts_with(span_from_text(id), SPAN("function-lost:"))) {
        warn_of_siblings(ctl, id);
    }
    return code;
}
