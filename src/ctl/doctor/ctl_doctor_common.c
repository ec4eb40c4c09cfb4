/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_common.c - what all parts of `mpregctl doctor` use: findings, and the running bridge. */
#include "ctl/doctor/ctl_doctor.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config/config_node.h"
#include "ctl/common/ctl_local.h"
#include "ctl/common/ctl_problems.h"

/* For an answer of the running bridge. */
#define ANSWER_MS 3000

/* ---- Findings ---- */

static const char *
state_name(enum doctor_state state)
{
    switch (state) {
    case DOCTOR_OK:
        return "ok";
    case DOCTOR_NOTE:
        return "note";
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
    ctl_print_wrapped(11, "  %-8s %s", state_name(state), what);
    if (help != NULL) {
        ctl_print_wrapped(13, "           > %s", help);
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
    if (doctor->hides_passed && state < DOCTOR_NOTE) {
        doctor->hidden_count++;
        return;
    }
    if (doctor->findings == NULL) {
        print_finding(doctor, state, what, help);
        return;
    }
    (void)json_array_append_new(
        doctor->findings, json_pack("{s:s,s:s,s:s,s:s?}", "group", doctor->group, "state",
                              state_name(state), "text", what, "help", help));
}

void
doctor_find_errors(struct doctor *doctor, struct yaml_errors *errors)
{
    yaml_errors_sort(errors);
    for (size_t i = 0; i < errors->count; i++) {
        const struct yaml_error *error = &errors->list[i];
        doctor_find(doctor, error->severity == YAML_ERROR ? DOCTOR_FAULT : DOCTOR_WARNING,
            error->hint[0] == '\0' ? NULL : error->hint, "%s: %s",
            ctl_problems_place(error->place.file, error->place.line, error->place.column).text,
            error->message);
    }
}

void
doctor_check(struct doctor *doctor, enum doctor_state state, struct config_check check)
{
    json_t *problems = json_array();
    ctl_problems_add(problems, check);
    CTL_EACH (problem, problems) {
        doctor_find(doctor, state, NULL, "%s", json_string_value(problem));
    }
    json_decref(problems);
}

/* ---- The running bridge ---- */

json_t *
doctor_ask(const struct doctor *doctor, const char *page)
{
    struct ctl_local local;
    static const struct config_admin none = { .token = NULL };
    const struct config_bridge *config =
        doctor->config != NULL ? doctor->config : doctor->broken_config;
    const struct config_admin *admin = config == NULL ? &none : &config->admin;
    if (!ctl_local_init(&local, doctor->ctl, doctor->node == NULL ? admin : &doctor->node->admin)) {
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
    const struct config_cluster *cluster =
        doctor->node == NULL ? &doctor->config->cluster : &doctor->node->node;
    ctl_ask_init(ask);
    ask->function = function;
    ask->url = *node;
    ask->url_text = node->text;
    ctl_ask_take_credentials(ask, cluster);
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

struct reason
doctor_session_label(const struct doctor *doctor, const json_t *session)
{
    const struct span link = ctl_link_name(session, "name");
    const char *bridge = ctl_text(session, "far_bridge");
    size_t session_count = 0;
    CTL_EACH (other, doctor->links) {
        session_count += span_equal(ctl_link_name(other, "name"), link);
    }
    struct reason label;
    reason_set(&label, "%.*s", SPAN_ARGS(link));
    if (session_count > 1 && bridge[0] != '\0') {
        reason_add(&label, " (bridge %s)", bridge);
    } else if (session_count > 1 && ctl_flag(session, "spare")) {
        reason_add(&label, " (a bridge that is not connected)");
    }
    return label;
}

bool
doctor_list_functions(
    const struct doctor *doctor, const char *link, const char *side, json_t *functions)
{
    json_t *page = NULL;
    do {
        char path[512];
        (void)snprintf(path, sizeof(path), "/v1/functions?link=%s&side=%s&limit=1000&after=%s",
            link, side, ctl_text(page, "next"));
        json_decref(page);
        page = doctor_ask(doctor, path);
    } while (json_array_extend(functions, ctl_at(page, "functions")) == 0 &&
             ctl_text(page, "next")[0] != '\0');
    bool answered = page != NULL;
    json_decref(page);
    return answered;
}
