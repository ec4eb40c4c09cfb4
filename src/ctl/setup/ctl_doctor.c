/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor.c - `mpregctl doctor`: all that goes wrong between two federations in practice, in order. */
#include "ctl/setup/ctl_doctor.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "ctl/common/ctl_http.h"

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
    (void)printf("  %-8s ", state_name(state));
    ctl_print_text(what);
    (void)putchar('\n');
    if (help != NULL) {
        (void)printf("           > ");
        ctl_print_text(help);
        (void)putchar('\n');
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
    char address[VALUE_HOST_SIZE_MAX + 32];
    struct ctl ctl = *doctor->ctl;
    const struct value_address *listen = &doctor->config->admin.listen;
    bool is_any = strcmp(listen->host, "0.0.0.0") == 0 || strcmp(listen->host, "::") == 0;
    if (ctl.admin == NULL) {
        (void)snprintf(address, sizeof(address),
            listen->is_ipv6 ? "http://[%s]:%u" : "http://%s:%u",
            !is_any           ? listen->host
            : listen->is_ipv6 ? "::1"
                              : "127.0.0.1",
            (unsigned)listen->port);
        ctl.admin = address;
    }
    ctl.quiet = true;
    ctl.timeout_ms = ANSWER_MS;
    return listen->port == 0 && doctor->ctl->admin == NULL ? NULL : ctl_get(&ctl, page, NULL);
}

const json_t *
doctor_link(const struct doctor *doctor, const char *name)
{
    size_t index = 0;
    const json_t *link = NULL;
    json_array_foreach(doctor->links, index, link)
    {
        if (strcmp(ctl_text(link, "name"), name) == 0) {
            return link;
        }
    }
    return NULL;
}

bool
doctor_link_is_up(const struct doctor *doctor, const char *name)
{
    const json_t *link = doctor_link(doctor, name);
    return link != NULL && strcmp(ctl_text(link, "state"), "up") == 0;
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
        (void)printf("\nnothing is wrong\n");
    } else {
        (void)printf("\n%zu failed, %zu warning%s\n", doctor->faults, doctor->warnings,
            doctor->warnings == 1 ? "" : "s");
    }
    return code;
}

static int
examine(struct doctor *doctor)
{
    doctor->findings = doctor->ctl->json ? json_array() : NULL;
    if (doctor_look_at_files(doctor)) {
        doctor_look_at_ports(doctor);
        doctor_look_at_names(doctor);
        doctor_look_at_clocks(doctor);
        doctor_look_at_certificates(doctor);
        doctor_look_at_policies(doctor);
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

int
ctl_doctor(struct ctl *ctl, int argc, char **argv)
{
    struct options line = ctl_read(ctl, argc, argv);
    struct doctor doctor = { .ctl = ctl };
    char *call[64];
    int code = 0;
    line.takes_numbers = true;
    while ((code = options_next(&line)) != OPTIONS_END) {
        if (code != OPTIONS_ARGUMENT) {
            enum ctl_common common = ctl_take_common(ctl, &line, code);
            if (common != CTL_COMMON_TAKEN) {
                return common == CTL_COMMON_HELP ? APP_OK : APP_USAGE;
            }
        } else if (doctor.path == NULL) {
            doctor.path = line.value;
        } else if (doctor.call_size == COUNT_OF(call)) {
            return options_fault(&line, "more than %zu arguments", COUNT_OF(call) - 1);
        } else {
            call[doctor.call_size++] = line.value;
        }
    }
    if (doctor.path == NULL) {
        doctor.path = "bridge.yaml";
    }
    doctor.call = call;
    return examine(&doctor);
}
