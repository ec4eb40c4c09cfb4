/* SPDX-License-Identifier: Apache-2.0 */
/* findings_process.c - findings about the bridge itself: its reloads, webhook, database, access log and applied policies. */
#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"

/* The error is the alert's item, so that an acknowledgement covers no later, different refusal. */
static void
check_reloads(struct admin_bridge *admin)
{
    const struct reloader *reloader = admin->admin.reloader;
    const char *what = "The policies have not passed their checks";
    const char *error = admin_bridge_policy_refusal(admin);
    if (error[0] == '\0' && reloader != NULL) {
        what = "The last reload was refused";
        error = reloader_status(reloader)->refusal.text;
    }
    if (error[0] != '\0') {
        findings_say(admin,
            FINDING_OF_BRIDGE(FINDING_RELOAD_REFUSED, .alert_item = span_from_text(error)),
            "%s: %s", what, error);
    }
}

void
findings_check_process(struct admin_bridge *admin)
{
    const struct alert_sender *sender = &admin->alerts.sender;
    check_reloads(admin);
    if (admin->state != NULL) {
        crashes_check(admin, &admin->state->crashes);
    }
    findings_report_error(admin, FINDING_WEBHOOK_FAILING, "alerts do not reach the webhook",
        sender->target.url == NULL ? NULL : sender->fault.text, NULL);
}

static void
check_policies(struct admin_bridge *admin)
{
    const struct policy_set_bridge *bridge = policy_store_files(admin->policies)->bridge;
    const char *remedy = span_from_text(admin->state->directory).size > 0
                             ? NULL
                             : "put the change into the files: without state_dir the next reload "
                               "or restart drops it";
    for (uint32_t i = 0; i < bridge->link_count; i++) {
        const char *link = bridge->links[i].name;
        if (policy_store_is_applied(admin->policies, i)) {
            findings_say(admin,
                FINDING_OF_LINK(FINDING_POLICY_DIFFERS, span_from_text(link), .remedy = remedy),
                "the policy in use on link %s differs from the files, as the bridge last read them",
                link);
        }
    }
}

void
findings_check_records(struct admin_bridge *admin, struct now now)
{
    struct admin_state *state = admin->state;
    if (state == NULL) {
        return;
    }
    const struct line_file_status log = access_log_status(&state->access_log);
    bool is_damaged = state->disk != NULL && state_status(state->disk).is_damaged;
    findings_report_error(admin, FINDING_STATE_NOT_STORED, "Changes and records are not stored",
        state->fault.text,
        is_damaged ? "stop the bridge, restore a backup or move state.db* away, and start it"
                   : NULL);
    findings_report_error(admin, FINDING_ACCESS_LOG_FAILING, "The access log is not written",
        log.fault.text,
        log.has_lost_opener ? "restart the bridge; it cannot open a log without that process"
                            : NULL);
    findings_report_error(admin, FINDING_STATE_ON_NETWORK,
        "state_dir is on a network file system, which can damage its database",
        state->is_remote ? state->directory : NULL, NULL);
    check_policies(admin);
    flows_check(admin);
    ledger_findings_evaluate(state, now);
}
