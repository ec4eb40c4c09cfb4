/* SPDX-License-Identifier: Apache-2.0 */
/* findings_process.c - findings about the bridge itself: reloads and the webhook. */
#include "admin/health/findings.h"
#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_bridge.h"
#include "config/policy_store.h"

static void
check_reloads(struct admin_bridge *admin)
{
    const struct admin *base = &admin->admin;
    const char *of_policies =
        admin->policies == NULL ? "" : policy_store_status(admin->policies)->refusal.text;
    findings_report_error(admin, FINDING_RELOAD_REFUSED,
        "The policies have not passed their checks", of_policies, NULL);
    if (of_policies[0] == '\0' && base->reloader != NULL) {
        findings_report_error(admin, FINDING_RELOAD_REFUSED, "The last reload was refused",
            reloader_status(base->reloader)->refusal.text, NULL);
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
