/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_doctor_node.c - `mpregctl doctor` for a node: its file, cluster and workers, and a call. */
#include "config/config_node.h"
#include "ctl/common/ctl_problems.h"
#include "ctl/doctor/ctl_doctor.h"

bool
doctor_is_node_file(const char *path)
{
    static struct yaml_errors errors;
    yaml_errors_init(&errors);
    struct yaml_doc *doc = yaml_load_file(path, &yaml_process_environment, &errors);
    yaml_errors_destroy(&errors);
    if (doc == NULL) {
        return false;
    }
    bool is_node = ctl_local_is_node(doc);
    yaml_doc_free(doc);
    return is_node;
}

static void
check_file(struct doctor *doctor)
{
    static struct yaml_errors errors;
    doctor_begin(doctor, "files");
    yaml_errors_init(&errors);
    doctor->node = config_node_load_file(doctor->path, &yaml_process_environment, &errors);
    if (doctor->node != NULL) {
        config_node_check_programs(doctor->node, &errors);
        doctor_find(doctor, DOCTOR_OK, NULL, "%s can be used", doctor->path);
    }
    doctor_find_errors(doctor, &errors);
    yaml_errors_destroy(&errors);
}

static void
check_cluster(struct doctor *doctor)
{
    const json_t *status = doctor->status;
    if (ctl_flag(status, "ready")) {
        doctor_find(doctor, DOCTOR_OK, NULL, "the node runs, and is ready");
    }
    CTL_EACH (reason, ctl_at(status, "reasons")) {
        doctor_find(doctor, DOCTOR_FAULT, "mpregctl status lists the members",
            "the node is not ready: %s", json_is_string(reason) ? json_string_value(reason) : "");
    }
    CTL_EACH (seed, ctl_at(status, "cluster.missing_seeds")) {
        if (ctl_flag(seed, "turned_away")) {
            doctor_report_turned_away(doctor, ctl_text(seed, "url"));
            continue;
        }
        bool is_secure = span_starts_with(span_from_text(ctl_text(seed, "url")), SPAN("wss:"));
        doctor_find(doctor, DOCTOR_WARNING,
            is_secure ? "if that member runs, correct node.seeds, or the certificates of either end"
                      : "start that server or node, or correct node.seeds",
            "the node has not joined the seed %s: %s", ctl_text(seed, "url"),
            ctl_text(seed, "reason"));
    }
    if (ctl_text(status, "reload_refused")[0] != '\0') {
        doctor_find(doctor, DOCTOR_WARNING, "correct that, and reload again",
            "the last reload was refused: %s", ctl_text(status, "reload_refused"));
    }
    if (ctl_integer(status, "restart_needed_keys") > 0) {
        doctor_find(doctor, DOCTOR_WARNING, "mpregctl reload --dry-run lists them",
            "some changed keys need a restart");
    }
}

static void
check_process(struct doctor *doctor, const json_t *process)
{
    const char *name = ctl_text(process, "name");
    const char *error = ctl_text(process, "last_error");
    if (ctl_is(process, "state", "down")) {
        doctor_find(doctor, DOCTOR_FAULT, "the node's log has the program's own messages",
            "a process of %s is down: %s", name, error[0] == '\0' ? "it is ending" : error);
    } else if (ctl_is(process, "state", "silent")) {
        doctor_find(doctor, DOCTOR_FAULT,
            "unless it runs a long job, kill it; with hang_time, the node does that",
            "process %lld of %s answers nothing, and its calls time out",
            (long long)ctl_integer(process, "pid"), name);
    } else if (error[0] != '\0') {
        doctor_find(doctor, DOCTOR_NOTE, NULL, "a process of %s is %s after restart %s: %s", name,
            ctl_text(process, "state"), ctl_count(process, "restarts").text, error);
    } else {
        doctor_find(
            doctor, DOCTOR_OK, NULL, "a process of %s is %s", name, ctl_text(process, "state"));
    }
}

static void
check_running(struct doctor *doctor)
{
    doctor_begin(doctor, "ports");
    doctor->status = doctor_ask(doctor, "/v1/status");
    if (doctor->status == NULL) {
        doctor_find(doctor, DOCTOR_SKIPPED, "start the node with admin.listen, then run this again",
            "the node's admin interface does not answer, so its workers are not checked");
        return;
    }
    if (!ctl_is(doctor->status, "program", "mpreg-node") ||
        !ctl_is(doctor->status, "cluster.url", doctor->node->node.advertise.text)) {
        doctor_find(doctor, DOCTOR_FAULT,
            "give each program its own admin.listen, or restart a node whose address has changed",
            "%s of %s answers at admin.listen", ctl_text(doctor->status, "program"),
            ctl_text(doctor->status, "cluster.url"));
        return;
    }
    check_cluster(doctor);
    doctor_look_at_dialects(doctor);
    for (size_t i = 0;
         ctl_is(doctor->status, "cluster.names", "qualified") && i < doctor->node->node.seed_count;
         i++) {
        doctor_check_namespace(doctor, &doctor->node->node.seeds[i]);
    }
    doctor_begin(doctor, "workers");
    if (ctl_at(doctor->status, "workers") == NULL) {
        doctor_find(doctor, DOCTOR_SKIPPED, NULL, "a node before 0.8.0 does not list its workers");
    }
    const char *last_name = "";
    CTL_EACH (process, ctl_at(doctor->status, "workers")) {
        check_process(doctor, process);
        if (ctl_flag(process, "blocks_calls") && !ctl_is(process, "name", last_name)) {
            last_name = ctl_text(process, "name");
            doctor_find(doctor, DOCTOR_WARNING,
                "if it runs one call at a time, write concurrency: 1",
                "calls of %s have waited for a busy process while another was idle", last_name);
        }
    }
}

static void
check_certificates_in_use(struct doctor *doctor)
{
    json_t *answer = doctor_ask(doctor, "/v1/certificates");
    CTL_EACH (item, ctl_at(answer, "ending")) {
        struct wall end;
        bool has_expired = value_read_time(ctl_text(item, "not_after"), &end) == VALUE_OK &&
                           end.ns <= log_sink_now().wall.ns;
        doctor_find(doctor, has_expired ? DOCTOR_FAULT : DOCTOR_WARNING,
            "write a new one over it; the node takes it by itself", "%s %s %s at %s",
            ctl_text(item, "kind"), ctl_text(item, "name"), has_expired ? "expired" : "expires",
            ctl_text(item, "not_after"));
    }
    json_decref(answer);
}

static void
check_certificates(struct doctor *doctor)
{
    const struct config_node *config = doctor->node;
    if (config->node.tls.yaml == NULL && config->admin.tls.yaml == NULL) {
        return;
    }
    doctor_begin(doctor, "certificates");
    size_t count = doctor->faults + doctor->warnings;
    struct config_check check = {
        .node = &config->node, .admin = &config->admin, .kinds = CTL_PROBLEMS_FAULTS
    };
    doctor_check(doctor, DOCTOR_FAULT, check);
    check.kinds = CTL_PROBLEMS_WARNINGS;
    doctor_check(doctor, DOCTOR_WARNING, check);
    if (doctor->faults + doctor->warnings == count) {
        doctor_find(doctor, DOCTOR_OK, NULL, "the certificate files can be used");
    }
    if (ctl_is(doctor->status, "cluster.url", config->node.advertise.text)) {
        check_certificates_in_use(doctor);
    }
}

void
doctor_check_node(struct doctor *doctor)
{
    check_file(doctor);
    if (doctor->node == NULL) {
        return;
    }
    check_running(doctor);
    check_certificates(doctor);
    if (doctor->call_size > 0) {
        doctor->hides_passed = false;
        doctor_begin(doctor, "calls");
        doctor_call(doctor, &doctor->node->node.advertise, 1);
    }
}
