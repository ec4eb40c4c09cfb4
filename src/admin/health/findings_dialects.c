/* SPDX-License-Identifier: Apache-2.0 */
/* findings_dialects.c - findings about the versions of the cluster's MPREG servers. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

/* The names that a finding lists. */
constexpr uint32_t HIDDEN_NAMES_MAX = 10;

static void
check_server(struct admin_bridge *admin, const struct member_node *node)
{
    struct reason cause;
    if (node->is_dialect_unknown && (node->dialed_up || node->inbound_up)) {
        reason_set(&cause,
            "Server %.*s lists other built-in commands than MPREG 0.1 and 0.3. The bridge takes it "
            "for %s, and calls may fail",
            SPAN_ARGS(node->url), dialect_name(node->dialect));
        findings_report(
            admin, &(struct finding){ FINDING_DIALECT_UNKNOWN, node->url, .cause = cause.text });
    }
    if (node->keeps_closing) {
        reason_set(&cause,
            "Server %.*s keeps running, but the bridge's connection to it keeps closing, and open "
            "calls fail with it",
            SPAN_ARGS(node->url));
        findings_report(
            admin, &(struct finding){ FINDING_SERVER_CLOSES, node->url, .cause = cause.text });
    }
}

/* Clients of 0.1 ask for `total`, which a cluster with a server of 0.3 has only as `app.total`. */
static void
check_bare_imports(struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    struct span names[HIDDEN_NAMES_MAX];
    if (!member_has_dialect(member, DIALECT_0_1)) {
        return;
    }
    const uint32_t count = member_list_qualified(member, names, HIDDEN_NAMES_MAX);
    struct reason cause;
    reason_set(&cause, "The cluster has servers of MPREG 0.1 and 0.3, so clients of 0.1 find these "
                       "imports only with the namespace before their names:");
    for (uint32_t i = 0; i < count; i++) {
        reason_add(&cause, "%s %s", i == 0 ? "" : ",", reason_escape(names[i]).text);
    }
    reason_add(&cause, "%s", count == HIDDEN_NAMES_MAX ? ", and any others without a dot" : "");
    if (count > 0) {
        findings_report(
            admin, &(struct finding){ .kind = FINDING_BARE_IMPORTS_HIDDEN, .cause = cause.text });
    }
}

void
findings_check_dialects(struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    struct member_node node;
    for (size_t cursor = 0; member_next_node(member, &cursor, admin->alerts.findings.now, &node);) {
        check_server(admin, &node);
    }
    check_bare_imports(admin);
}
