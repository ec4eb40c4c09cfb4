/* SPDX-License-Identifier: Apache-2.0 */
/* findings_records.c - the checks that need the bridge's records: its database, access log, applied policies and usage. */
#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"

static void
check_database(struct admin_bridge *admin)
{
    const struct admin_state *state = admin->state;
    bool is_damaged = state->disk != NULL && state_status(state->disk).is_damaged;
    const char *remedy = "stop the bridge, restore a backup or move state.db* away, and start it";
    findings_report_error(admin, FINDING_STATE_NOT_STORED, "Changes and records are not stored",
        state->fault.text, is_damaged ? remedy : NULL);
}

static void
check_access_log(struct admin_bridge *admin)
{
    const struct line_file_status log = access_log_status(&admin->state->access_log);
    const char *remedy = "restart the bridge; it cannot open a log without that process";
    findings_report_error(admin, FINDING_ACCESS_LOG_FAILING, "The access log is not written",
        log.fault.text, log.has_lost_opener ? remedy : NULL);
}

static void
check_policies(struct admin_bridge *admin)
{
    const struct policy_set_bridge *bridge = policy_store_files(admin->policies)->bridge;
    for (uint32_t i = 0; i < bridge->link_count; i++) {
        if (!policy_store_is_applied(admin->policies, i)) {
            continue;
        }
        const char *link = bridge->links[i].name;
        struct reason cause;
        struct finding finding = { FINDING_POLICY_DIFFERS, span_from_text(link),
            .cause = cause.text, .link = span_from_text(link) };
        reason_set(&cause,
            "the policy in use on link %s differs from the files, as the bridge last read them",
            link);
        if (span_from_text(admin->state->directory).size == 0) {
            finding.remedy = "put the change into the files: without state_dir the next reload or "
                             "restart drops it";
        }
        findings_report(admin, &finding);
    }
}

void
findings_check_records(struct admin_bridge *admin, struct now now)
{
    struct admin_state *state = admin->state;
    if (state == NULL) {
        return;
    }
    check_database(admin);
    check_access_log(admin);
    findings_report_error(admin, FINDING_STATE_ON_NETWORK,
        "state_dir is on a network file system, which can damage its database",
        state->is_remote ? state->directory : NULL, NULL);
    check_policies(admin);
    flows_check(admin);
    ledger_findings_evaluate(state, now);
}
