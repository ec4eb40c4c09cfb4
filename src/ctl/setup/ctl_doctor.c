/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor.c - `mpregctl doctor`: all that goes wrong between two federations in practice, in order. */
#include "ctl/setup/ctl_doctor.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_local.h"

/* For an answer of the running bridge. */
#define ANSWER_MS 3000

/* ---- Findings ---- */

static const char *
state_name(enum doctor_state state)
{
    switch (state) {
    case DOCTOR_OK:
        return "ok";
    case DOCTOR_SKIPPED:
        return "skipped";
    case DOCTOR_WARNING:
        return "warning";
    case DOCTOR_FAULT:
        return "failed";
    }
    return "unknown";
}

void
doctor_begin(struct doctor *doctor, const char *group)
{
    doctor->group = group;
    doctor->group_is_printed = false;
}

static void
print_finding(struct doctor *doctor, enum doctor_state state, const char *what, const char *help)
{
    if (!doctor->group_is_printed) {
        (void)printf("%s\n", doctor->group);
        doctor->group_is_printed = true;
    }
    ctl_print_line("  %-8s %s", state_name(state), what);
    if (help != NULL) {
        ctl_print_line("           > %s", help);
    }
    (void)fflush(stdout); /* the next one may take a while */
}

void
doctor_find(
    struct doctor *doctor, enum doctor_state state, const char *help, const char *format, ...)
{
    char what[4 * REASON_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(what, sizeof(what), format, arguments);
    va_end(arguments);
    doctor->warnings += state == DOCTOR_WARNING ? 1 : 0;
    doctor->faults += state == DOCTOR_FAULT ? 1 : 0;
    if (doctor->findings == NULL) {
        print_finding(doctor, state, what, help);
        return;
    }
    (void)json_array_append_new(
        doctor->findings, json_pack("{s:s,s:s,s:s,s:s?}", "group", doctor->group, "state",
                              state_name(state), "text", what, "help", help));
}

/* ---- The running bridge ---- */

json_t *
doctor_ask(const struct doctor *doctor, const char *page)
{
    struct ctl_local local;
    if (!ctl_local_init(&local, doctor->ctl, &doctor->config->admin)) {
        return NULL;
    }
    local.ctl.quiet = true;
    local.ctl.timeout_ms = ANSWER_MS;
    return ctl_get(&local.ctl, page, NULL);
}

void
doctor_prepare_ask(const struct doctor *doctor, struct ctl_ask *ask, const struct value_url *node,
    const char *function)
{
    const struct config_cluster *cluster = &doctor->config->cluster;
    ctl_ask_init(ask);
    ask->function = function;
    ask->url = *node;
    ask->url_text = node->text;
    ask->tls = (struct ws_tls){ .ca_file = cluster->tls.ca_file,
        .cert_file = cluster->tls.cert_file,
        .key_file = cluster->tls.key_file };
}

const json_t *
doctor_link(const struct doctor *doctor, const char *name)
{
    return ctl_local_link(doctor->links, name);
}

bool
doctor_link_is_up(const struct doctor *doctor, const char *name)
{
    return ctl_is(doctor_link(doctor, name), "state", "up");
}

bool
doctor_link_is_closed(const json_t *link)
{
    const char *state = ctl_text(link, "state");
    return strcmp(state, "disabled") == 0 || strcmp(state, "drained") == 0;
}

/* ---- The verb ---- */

static int
conclude(struct doctor *doctor)
{
    int code = doctor->faults > 0 ? APP_FAILED : doctor->warnings > 0 ? APP_DIFFERENT : APP_OK;
    if (doctor->findings != NULL) {
        ctl_print_json(json_pack("{s:b,s:I,s:I,s:O}", "ok", doctor->faults == 0, "failed",
            (json_int_t)doctor->faults, "warnings", (json_int_t)doctor->warnings, "checks",
            doctor->findings));
    } else if (code == APP_OK) {
        (void)puts(doctor->status != NULL ? "\nnothing is wrong"
                                          : "\nthe bridge does not run; nothing else is wrong");
    } else {
        (void)printf("\nNext steps by symptom: docs/runbook/symptoms.md\n");
        (void)printf("%zu failed, %zu warning%s\n", doctor->faults, doctor->warnings,
            doctor->warnings == 1 ? "" : "s");
    }
    return code;
}

static int
examine(struct doctor *doctor)
{
    doctor->findings = doctor->ctl->json ? json_array() : NULL;
    if (doctor_look_at_files(doctor)) {
        doctor_look_at_access(doctor);
        doctor_look_at_ports(doctor);
        doctor_look_at_names(doctor);
        doctor_look_at_clocks(doctor);
        doctor_look_at_certificates(doctor);
        doctor_look_at_policies(doctor);
        doctor_look_at_exports(doctor);
        doctor_look_at_topics(doctor);
        doctor_look_at_state(doctor);
        doctor_look_at_siblings(doctor);
        doctor_look_at_paths(doctor);
        doctor_look_at_alerts(doctor);
        doctor_look_at_calls(doctor);
    }
    int code = conclude(doctor);
    json_decref(doctor->findings);
    json_decref(doctor->links);
    json_decref(doctor->status);
    tls_context_unref(doctor->tls);
    config_bridge_free(doctor->config);
    return code;
}

/* FILE, then a function and its arguments. */
static int
take_argument(void *owner, const struct options *line, int code)
{
    struct doctor *doctor = owner;
    if (code == 'U') {
        doctor->user = line->value;
    } else if (doctor->path == NULL) {
        doctor->path = line->value;
    } else if (doctor->call_size == COUNT_OF(doctor->call)) {
        return options_fault(line, "more than %zu arguments", COUNT_OF(doctor->call) - 1);
    } else {
        doctor->call[doctor->call_size++] = line->value;
    }
    return APP_OK;
}

int
ctl_doctor(struct ctl *ctl)
{
    struct doctor doctor = { .ctl = ctl };
    ctl->line.takes_numbers = true;
    if (!ctl_read(ctl, take_argument, &doctor)) {
        return ctl->exit_code;
    }
    ctl->config_file = doctor.path != NULL ? doctor.path : ctl->config_file;
    doctor.path = ctl_local_config_file(ctl);
    return ctl_local_check_owner(ctl) ? examine(&doctor) : APP_FAILED;
}
