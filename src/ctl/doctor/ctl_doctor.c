/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor.c - `mpregctl doctor`: all that goes wrong between two federations in practice, in order. */
#include "ctl/doctor/ctl_doctor.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "config/config_node.h"
#include "ctl/common/ctl_local.h"
#include "ctl/show/ctl_verdict.h"

static void
print_summary(const struct doctor *doctor, int code)
{
    if (code != APP_OK || doctor->group_is_printed || doctor->hidden_count == 0) {
        (void)putchar('\n');
    }
    if (doctor->symptom_count > 0) {
        (void)printf("%zu further finding%s from those above\n", doctor->symptom_count,
            doctor->symptom_count == 1 ? " follows" : "s follow");
    }
    if (doctor->hidden_count > 0) {
        (void)printf("%zu check%s not shown; --verbose lists all\n", doctor->hidden_count,
            doctor->hidden_count == 1 ? " is" : "s are");
    }
    if (doctor->hidden_count > 0 && doctor->known_count > 0) {
        (void)printf(
            "%zu of them found a fault that is silenced or acknowledged\n", doctor->known_count);
    }
    if (code == APP_OK) {
        (void)puts(doctor->status != NULL ? "nothing is wrong"
                   : doctor->node != NULL ? "the node was not reached; nothing else is wrong"
                                          : "the bridge does not run; nothing else is wrong");
    } else {
        (void)printf("Next steps by symptom: docs/runbook/symptoms.md\n");
        (void)printf("%zu failed, %zu warning%s\n", doctor->faults, doctor->warnings,
            doctor->warnings == 1 ? "" : "s");
    }
    /* The bridges do not see what doctor finds in the files, so their good verdict would mislead. */
    if (code == APP_OK || !ctl_is(ctl_at(doctor->report, "verdict"), "state", "ok")) {
        (void)ctl_verdict_print(doctor->report);
    }
}

static int
conclude(struct doctor *doctor)
{
    int code = doctor->faults > 0 ? APP_FAILED : doctor->warnings > 0 ? APP_DIFFERENT : APP_OK;
    if (doctor->findings == NULL) {
        print_summary(doctor, code);
        return code;
    }
    ctl_print_json(json_pack("{s:b,s:I,s:I,s:O,s:O?}", "ok", doctor->faults == 0, "failed",
        (json_int_t)doctor->faults, "warnings", (json_int_t)doctor->warnings, "checks",
        doctor->findings, "verdict", ctl_at(doctor->report, "verdict")));
    return code;
}

/* Whether --admin names a bridge from a host that has no configuration. */
static bool
is_remote(const struct doctor *doctor)
{
    return doctor->ctl->admin != NULL && doctor->ctl->config_file == NULL &&
           access(doctor->path, F_OK) != 0 && errno == ENOENT;
}

static void
examine_remote(struct doctor *doctor)
{
    doctor_begin(doctor, "files");
    doctor_find(doctor, DOCTOR_SKIPPED, "run mpregctl doctor on the bridge's host for all checks",
        "%s does not exist, so only the bridge's findings are checked", doctor->path);
    doctor_show_findings_without_files(doctor);
    if (!doctor->has_findings) {
        doctor_begin(doctor, "findings");
        doctor_find(doctor, DOCTOR_FAULT,
            "mpregctl status with the same options shows what answers there",
            "no bridge reports its findings at %s", doctor->ctl->admin);
    }
}

static int
examine(struct doctor *doctor)
{
    doctor->findings = doctor->ctl->json ? json_array() : NULL;
    doctor->hides_passed = !doctor->ctl->json && !doctor->is_verbose;
    if (is_remote(doctor)) {
        examine_remote(doctor);
    } else if (doctor_is_node_file(doctor->path)) {
        doctor_check_node(doctor);
    } else if (doctor_look_at_files(doctor)) {
        doctor_look_at_access(doctor);
        doctor_find_running(doctor);
        doctor_show_findings(doctor);
        doctor_look_at_ports(doctor);
        doctor_look_at_names(doctor);
        doctor_look_at_clocks(doctor);
        doctor_look_at_certificates(doctor);
        doctor_look_at_policies(doctor);
        doctor_look_at_exports(doctor);
        doctor_look_at_keys(doctor);
        doctor_look_at_topics(doctor);
        doctor_look_at_state(doctor);
        doctor_look_at_siblings(doctor);
        doctor_look_at_paths(doctor);
        /* The result of a call that the operator has asked for is always shown. */
        doctor->hides_passed &= doctor->call_size == 0;
        doctor_look_at_calls(doctor);
    } else {
        doctor_show_findings_without_files(doctor);
    }
    int code = conclude(doctor);
    json_decref(doctor->findings);
    json_decref(doctor->report);
    json_decref(doctor->links);
    json_decref(doctor->siblings);
    json_decref(doctor->status);
    tls_context_unref(doctor->tls);
    config_node_free(doctor->node);
    config_bridge_free(doctor->config);
    return code;
}

/* FILE, then a function and its arguments. */
static int
take_argument(void *owner, const struct options *line)
{
    struct doctor *doctor = owner;
    if (options_is(line, "user")) {
        doctor->user = line->value;
    } else if (options_is(line, "verbose") || options_is(line, "passed")) {
        doctor->is_verbose = true;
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
