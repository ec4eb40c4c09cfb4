/* SPDX-License-Identifier: Apache-2.0 */
/* admin_state_status.c - how state_dir and the access log are doing: status, metrics and alerts. */
#include "admin/store/admin_state_parts.h"

static uint64_t
disk_size(const struct admin_state *state)
{
    return state->disk == NULL ? 0 : state_status(state->disk).size;
}

static json_t *
list_applied(const struct policy_store *store)
{
    const struct policy_set_bridge *bridge = policy_store_files(store)->bridge;
    json_t *links = json_array();
    for (uint32_t i = 0; i < bridge->link_count; i++) {
        if (policy_store_is_applied(store, i)) {
            (void)json_array_append_new(links, json_string(bridge->links[i].name));
        }
    }
    return links;
}

json_t *
admin_state_describe(const struct admin_bridge *admin)
{
    const struct admin_state *state = admin->state;
    if (state == NULL) {
        return json_null();
    }
    const struct line_file_status log = access_log_status(&state->access_log);
    return json_pack("{s:o,s:o,s:o,s:o,s:o,s:{s:o,s:o,s:o,s:o}}", "directory",
        admin_string_or_null(state->directory), "fault", admin_string_or_null(state->fault.text),
        "size_bytes", admin_u64(disk_size(state)), "size_max_bytes", admin_u64(state->size_max),
        "policy_differs", list_applied(admin->policies), "access_log", "file",
        admin_string_or_null(state->access_log.path), "fault", admin_string_or_null(log.fault.text),
        "written", admin_u64(log.written), "dropped", admin_u64(log.dropped));
}

void
admin_state_add_metrics(struct admin_metrics *metrics, const struct admin_bridge *admin)
{
    const struct admin_state *state = admin->state;
    struct line_file_status log = { .written = 0 };
    json_t *applied = NULL;
    if (state != NULL) {
        log = access_log_status(&state->access_log);
        applied = list_applied(admin->policies);
    }
    admin_metrics_one(metrics, "mpreg_state_failing", "1 while state_dir cannot be written.",
        state != NULL && state->fault.text[0] != '\0');
    admin_metrics_one(metrics, "mpreg_state_bytes", "Bytes in use in the database of state_dir.",
        state == NULL ? 0 : disk_size(state));
    admin_metrics_one(metrics, "mpreg_policy_applied_links",
        "Links whose policy in use differs from the files.", json_array_size(applied));
    admin_metrics_family(
        metrics, "mpreg_access_log_lines_total", "Lines of the access log, by result.");
    admin_metrics_by(metrics, "result", "written", log.written);
    admin_metrics_by(metrics, "result", "dropped", log.dropped);
    json_decref(applied);
}

static void
check_database(struct admin_bridge *admin, const char *error)
{
    struct reason cause;
    struct finding finding = { .kind = FINDING_STATE_NOT_STORED, .cause = cause.text };
    if (error[0] == '\0') {
        return;
    }
    reason_set(&cause, "Changes and records are not stored: %s", error);
    if (strstr(error, " is damaged") != NULL) {
        finding.remedy = "stop the bridge, restore a backup or move state.db* away, and start it";
    }
    findings_report(admin, &finding);
}

static void
check_access_log(struct admin_bridge *admin)
{
    const struct line_file_status log = access_log_status(&admin->state->access_log);
    struct reason cause;
    struct finding finding = { .kind = FINDING_ACCESS_LOG_FAILING, .cause = cause.text };
    if (log.fault.text[0] == '\0') {
        return;
    }
    reason_set(&cause, "The access log is not written: %s", log.fault.text);
    if (log.has_lost_opener) {
        finding.remedy = "restart the bridge; it cannot open a log without that process";
    }
    findings_report(admin, &finding);
}

static void
check_policies(struct admin_bridge *admin)
{
    json_t *applied = list_applied(admin->policies);
    for (size_t i = 0; i < json_array_size(applied); i++) {
        const char *link = json_string_value(json_array_get(applied, i));
        struct reason cause;
        struct finding finding = { FINDING_POLICY_DIFFERS, span_from_text(link),
            .cause = cause.text, .link = span_from_text(link) };
        reason_set(&cause, "the policy in use on link %s differs from the files", link);
        if (span_from_text(admin->state->directory).size == 0) {
            finding.remedy = "put the change into the files: without state_dir the next reload or "
                             "restart drops it";
        }
        findings_report(admin, &finding);
    }
    json_decref(applied);
}

void
admin_state_judge(struct admin_bridge *admin, struct now now)
{
    struct admin_state *state = admin->state;
    if (state == NULL) {
        return;
    }
    check_database(admin, state->fault.text);
    check_access_log(admin);
    findings_report_error(admin, FINDING_STATE_ON_NETWORK,
        "state_dir is on a network file system, which can damage its database",
        state->is_remote ? state->directory : NULL);
    check_policies(admin);
    lost_functions_judge(state, now);
    lost_versions_evaluate(state, now);
    ledger_findings_evaluate(state, now);
}
