/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ctl_status.c - `mpregctl status`: one program at a glance.
 */
#include <stdio.h>

#include "ctl/show/ctl_records.h"
#include "ctl/show/ctl_verdict.h"
#include "ctl/show/ctl_view.h"

/* A member that is a time. A terminal gets it without milliseconds. */
static struct ctl_cell
time_in(const json_t *object, const char *key)
{
    const char *text = ctl_text(object, key);
    const char *dot = ctl_screen_of(stdout).is_terminal ? strchr(text, '.') : NULL;
    return dot == NULL ? ctl_cell("%s", text) : ctl_cell("%.*sZ", (int)(dot - text), text);
}

static void
print_ready(const json_t *status)
{
    bool ready = ctl_flag(status, "ready");
    struct ctl_screen screen = ctl_screen_of(stdout);
    enum ctl_tone tone = ready ? CTL_TONE_GOOD : CTL_TONE_BAD;
    (void)printf("%-10s %s%s%s\n", "ready", ctl_tone_begin(&screen, tone), ready ? "yes" : "no",
        ctl_tone_end(&screen, tone));
    CTL_EACH (reason, ctl_at(status, "reasons")) {
        ctl_print_line("           %s", json_is_string(reason) ? json_string_value(reason) : "");
    }
}

static void
print_identity(const json_t *status)
{
    ctl_print_line("program    %s %s", ctl_text(status, "program"), ctl_text(status, "version"));
    if (ctl_at(status, "bridge") != NULL) {
        ctl_print_line("bridge     %s of federation %s", ctl_text(status, "bridge"),
            ctl_text(status, "federation"));
    }
    ctl_print_line("started    %s, %s ago", time_in(status, "started_at").text,
        ctl_duration(ctl_real(status, "uptime_seconds")).text);
}

/* "2 of 3 up (1 silent), 1 suspended; 12 functions stale" */
static void
print_links(const json_t *status, const json_t *links)
{
    (void)printf(
        "links      %s of %s up", ctl_count(links, "up").text, ctl_count(links, "total").text);
    if (ctl_integer(links, "silent") > 0) {
        (void)printf(" (%s silent)", ctl_count(links, "silent").text);
    }
    if (ctl_integer(links, "suspended") > 0) {
        (void)printf(", %s suspended", ctl_count(links, "suspended").text);
    }
    if (ctl_integer(status, "functions_stale") > 0) {
        (void)printf("; %s function%s stale", ctl_count(status, "functions_stale").text,
            ctl_integer(status, "functions_stale") == 1 ? "" : "s");
    }
    (void)putchar('\n');
}

static void
print_cluster(const json_t *status)
{
    const json_t *cluster = ctl_at(status, "cluster");
    const json_t *links = ctl_at(status, "links");
    ctl_print_line(
        "cluster    %s as %s", ctl_text(cluster, "cluster_id"), ctl_text(cluster, "url"));
    ctl_print_line("functions  %s known, %s %s", ctl_count(cluster, "functions_known").text,
        ctl_count(status, links == NULL ? "functions_local" : "functions_offered").text,
        links == NULL ? "served here" : "imported over links");
    if (links != NULL) {
        print_links(status, links);
    }
    ctl_print_line("memory     %.1f MiB, peak %.1f MiB",
        ctl_real(status, "memory.used_bytes") / 1048576.0,
        ctl_real(status, "memory.peak_bytes") / 1048576.0);
}

static const char *
fault_label(const json_t *subject)
{
    return ctl_text(subject, "fault")[0] == '\0' ? "" : "; FAILING: ";
}

/* state_dir, applied policies and the access log. A line appears only if its subject is in use. */
static void
print_state(const json_t *state)
{
    const json_t *log = ctl_at(state, "access_log");
    if (ctl_text(state, "directory")[0] != '\0') {
        ctl_print_line("state      %s, %.1f of %.0f MiB%s%s", ctl_text(state, "directory"),
            ctl_real(state, "size_bytes") / 1048576.0,
            ctl_real(state, "size_max_bytes") / 1048576.0, fault_label(state),
            ctl_text(state, "fault"));
    }
    ctl_records_print_lines(
        "policy     differs from the files, as the bridge last read them, on link ",
        ctl_at(state, "policy_differs"));
    if (ctl_text(log, "file")[0] != '\0') {
        ctl_print_line("access log %s, %s lines written, %s dropped%s%s", ctl_text(log, "file"),
            ctl_count(log, "written").text, ctl_count(log, "dropped").text, fault_label(log),
            ctl_text(log, "fault"));
    }
}

/* NULL: a node. */
static void
print_confinement(const json_t *confinement)
{
    if (confinement == NULL) {
        return;
    }
    bool has_seccomp = ctl_flag(confinement, "seccomp");
    bool has_landlock = ctl_flag(confinement, "landlock");
    if (has_seccomp && has_landlock) {
        ctl_print_line("confined   yes, by seccomp and Landlock");
    } else {
        ctl_print_line("confined   %s; %s", has_seccomp || has_landlock ? "partly" : "no",
            ctl_flag(confinement, "enabled") ? ctl_text(confinement, "reason")
                                             : "the key confine is false");
    }
}

/* A terminal gets the time of a loss beside the state, in place of a column that is mostly empty. */
static void
print_nodes(const json_t *status)
{
    static const uint8_t ranks[] = { 0, 4, 0, 1, 3, 2 };
    bool is_terminal = ctl_screen_of(stdout).is_terminal;
    const char *const heads[] = { "NODE", "CLUSTER", "STATE", "LAST STATUS",
        is_terminal ? "MPREG" : "LOST AT", "MPREG" };
    struct ctl_table table;
    ctl_table_init(&table, heads, COUNT_OF(heads) - is_terminal);
    table.ranks = ranks;
    table.state_column = 3;
    CTL_EACH (node, ctl_at(status, "cluster.nodes")) {
        const struct ctl_cell lost_at = time_in(node, "lost_at");
        bool shows_loss = is_terminal && lost_at.text[0] != '\0' && !ctl_is(node, "state", "up");
        const char *dialect = ctl_text(node, "dialect");
        const struct ctl_cell state = ctl_cell("%s%s%s%s", ctl_text(node, "state"),
            ctl_flag(node, "silent") ? ", silent" : "", shows_loss ? ", since " : "",
            shows_loss ? lost_at.text : "");
        CTL_ROW(&table, ctl_text(node, "url"), ctl_text(node, "cluster_id"), state.text,
            time_in(node, "status_at").text, is_terminal ? dialect : lost_at.text, dialect);
    }
    CTL_EACH (node, ctl_at(status, "cluster.missing_seeds")) {
        char state[512];
        (void)snprintf(state, sizeof(state), "never reached: %s", ctl_text(node, "reason"));
        CTL_ROW(&table, ctl_text(node, "url"), "", state, "", "", "");
    }
    ctl_table_show_below(&table);
}

static void
print_workers(const json_t *status)
{
    static const uint8_t ranks[] = { 0, 2, 0, 0, 0, 1 };
    struct ctl_table table;
    CTL_TABLE(&table, "WORKER", "PID", "STATE", "OPEN CALLS", "RESTARTS", "LAST ERROR");
    table.ranks = ranks;
    table.state_column = 3;
    CTL_EACH (worker, ctl_at(status, "workers")) {
        const struct ctl_cell pid = ctl_cell("%lld", (long long)ctl_integer(worker, "pid"));
        CTL_ROW(&table, ctl_text(worker, "name"), ctl_integer(worker, "pid") > 0 ? pid.text : "",
            ctl_text(worker, "state"), ctl_count(worker, "open_calls").text,
            ctl_count(worker, "restarts").text, ctl_text(worker, "last_error"));
    }
    ctl_table_show_below(&table);
}

static void
print_status(const json_t *status)
{
    print_identity(status);
    print_ready(status);
    if (ctl_text(status, "reload_refused")[0] != '\0') {
        (void)puts("reload     REFUSED; see mpregctl reload --dry-run");
        ctl_print_line("           %s", ctl_text(status, "reload_refused"));
    }
    if (ctl_integer(status, "restart_needed_keys") > 0) {
        ctl_print_line("restart    needed for %s of the keys; see mpregctl reload --dry-run",
            ctl_count(status, "restart_needed_keys").text);
    }
    print_cluster(status);
    CTL_EACH (block, ctl_at(status, "blocked_partners")) {
        const char *author = ctl_text(block, "author");
        ctl_print_line("blocked    %s, on all bridges; decided on %s%s%s",
            ctl_text(block, "federation"), ctl_text(block, "bridge"),
            author[0] == '\0' ? "" : " by ", author);
    }
    if (ctl_text(status, "blocks_unconfirmed_by")[0] != '\0') {
        ctl_print_line("blocks     may be incomplete: no answer since the start from %s",
            ctl_text(status, "blocks_unconfirmed_by"));
    }
    print_state(ctl_at(status, "state"));
    print_confinement(ctl_at(status, "confinement"));
    print_nodes(status);
    print_workers(status);
}

static void
print_verdict(const json_t *status)
{
    if (ctl_verdict_print(status) > 0) {
        (void)putchar('\n');
    }
}

static void
print_one(const json_t *status)
{
    print_verdict(status);
    print_status(status);
}

static void
print_all(const json_t *answer)
{
    print_verdict(ctl_at(json_array_get(ctl_at(answer, "bridges"), 0), "status"));
    CTL_EACH (bridge, ctl_at(answer, "bridges")) {
        if (ctl_at(bridge, "status") != NULL) {
            print_status(ctl_at(bridge, "status"));
            (void)putchar('\n');
        }
    }
}

static int
show(struct ctl *ctl, void *owner)
{
    (void)owner;
    if (!ctl->all) {
        return ctl_present(ctl, ctl_get(ctl, "/v1/status", NULL), NULL, print_one);
    }
    for (size_t i = 0; i < json_array_size(ctl->bridges); i++) {
        json_t *bridge = json_array_get(ctl->bridges, i);
        (void)json_object_set_new(
            bridge, "status", ctl_siblings_get(ctl, bridge, "/v1/status", NULL));
    }
    return ctl_present(ctl, json_pack("{s:O}", "bridges", ctl->bridges), "bridges", print_all);
}

int
ctl_status(struct ctl *ctl)
{
    if (!ctl_read(ctl, NULL, NULL)) {
        return ctl->exit_code;
    }
    const char *gone = ctl_option(ctl, "forget");
    return gone == NULL || ctl_siblings_forget(ctl, gone) ? ctl_show(ctl, show, NULL) : APP_FAILED;
}
