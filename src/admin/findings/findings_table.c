/* SPDX-License-Identifier: Apache-2.0 */
/* findings_table.c - one row for each kind of finding. */
#include "admin/findings/findings.h"

#define CLUSTER      "the-cluster-cannot-use-a-bridge"
#define NOT_READY    "a-bridge-is-down-or-not-ready"
#define LINK         "a-link-is-down"
#define TOPICS       "a-publication-or-service-does-not-arrive"
#define CERTIFICATE  "a-certificate-expires-or-is-refused"
#define CHECK_DISK   "check the free space and the permissions; the bridge tries again by itself"
#define REMEDY(text) .remedy = (text)
#define ALERT(condition_, severity_, after_s_)                                                     \
    .condition = (condition_), .severity = (severity_), .fires_after_s = (after_s_)

/* clang-format off */
static const struct finding_row rows[FINDING_KIND_COUNT] = {
    [FINDING_CLOCK_DIFFERS] = { "clock-differs", "clocks", FINDING_WARNING, "clocks-differ",
        REMEDY("enable NTP on both hosts: timedatectl set-ntp true") },
    [FINDING_SEED_NOT_JOINED] = { "seed-not-joined", "ports", FINDING_WARNING, NOT_READY,
        REMEDY("start that server or node, or correct cluster.seeds") },
    [FINDING_MEMBER_DISCONNECTED] = { "member-disconnected", "ports", FINDING_BRIDGE_FAILS, CLUSTER,
        REMEDY("let both addresses through the firewalls between the two hosts"),
        ALERT("cluster", "critical", 30), .shown_after_s = 3 },
    [FINDING_MEMBER_SILENT] = { "member-silent", "ports", FINDING_BRIDGE_FAILS, CLUSTER,
        REMEDY("look for a frozen process or a function that blocks, then for a firewall that drops packets"),
        ALERT("cluster", "critical", 30), .shown_after_s = 3 },
    [FINDING_SERVER_CANNOT_DIAL] = { "server-cannot-dial", "ports", FINDING_BRIDGE_FAILS, CLUSTER,
        REMEDY("open that port for the server in the firewalls, or set cluster.advertise to an address that it can dial"),
        ALERT("cluster", "critical", 30) },
    [FINDING_OFFERS_NOT_LISTED] = { "offers-not-listed", "ports", FINDING_BRIDGE_FAILS, CLUSTER,
        REMEDY("compare the clocks of both hosts, then check the member's namespace policy and function ids"),
        ALERT("cluster", "critical", 30) },
    [FINDING_SERVER_NOT_DIALED] = { "server-not-dialed", "ports", FINDING_BRIDGE_FAILS, CLUSTER,
        REMEDY("open the server's port for this bridge in the firewalls"),
        ALERT("cluster", "error", 60), .shown_after_s = 3 },
    [FINDING_CLUSTER_LOST] = { "cluster-lost", "ports", FINDING_BRIDGE_FAILS, NOT_READY,
        REMEDY("start the cluster's servers or nodes, or let this bridge reach them; mpregctl status lists them"),
        ALERT("cluster", "critical", 60) },
    [FINDING_DEFERRED] = { "deferred", "ports", FINDING_WARNING, CLUSTER,
        REMEDY("compare the members in mpregctl status on both bridges") },
    [FINDING_SIBLING_UNREACHABLE] = { "sibling-unreachable", "siblings", FINDING_WARNING, NOT_READY,
        REMEDY("start it, or let both bridges reach each other at cluster.listen") },
    [FINDING_BRIDGE_CLONED] = { "bridge-cloned", "alerts", FINDING_WARNING, "siblings-differ",
        REMEDY("stop the copy, and set it up with mpregctl backup --sibling NAME"),
        ALERT("clone", "error", 0) },
    [FINDING_FUNCTIONS_DROPPED] = { "functions-dropped", "alerts", FINDING_WARNING, "memory-or-connections-run-out",
        REMEDY("raise memory_max in bridge.yaml, or lower import.limits"),
        ALERT("memory", "critical", 0) },
    [FINDING_LINK_STALLS] = { "link-stalls", "network", FINDING_BRIDGE_FAILS, LINK,
        REMEDY("correct the MTU of the path") },
    [FINDING_LINK_DOWN] = { "link-down", "certificates", FINDING_BRIDGE_FAILS, LINK,
        REMEDY("run mpregctl doctor on the partner's host, which dials and is told what is wrong") },
    [FINDING_RECONNECT_FAILING] = { "reconnect-failing", "alerts", FINDING_WARNING, LINK,
        REMEDY("the link fails at its next break; run mpregctl doctor on both sides"),
        ALERT("connection", "error", 60), .shown_after_s = 10 },
    [FINDING_LINK_DAMPED] = { "link-damped", "network", FINDING_WARNING, LINK,
        REMEDY("other links are preferred meanwhile; to see why it broke: mpregctl events --kind link") },
    [FINDING_TABLE_DIVERGED] = { "table-diverged", "alerts", FINDING_WARNING, "a-function-is-not-found",
        REMEDY("if it stays: mpregctl link refresh LINK") },
    [FINDING_FUNCTION_LOST] = { "function-lost", "alerts", FINDING_TRAFFIC_FAILS, "a-function-is-not-found",
        REMEDY("mpregctl events --kind pruned shows when it went; if that was intended, acknowledge the alert"),
        ALERT("function_lost", "warning", 10), .fails_after_s = 10 },
    [FINDING_FUNCTION_FAILING] = { "function-failing", "alerts", FINDING_TRAFFIC_FAILS, "calls-fail",
        REMEDY("mpregctl usage and mpregctl events --kind call show the errors"),
        ALERT("function_failing", "warning", 300), .fails_after_s = 10 },
    [FINDING_PROBE_FAILING] = { "probe-failing", "calls", FINDING_BRIDGE_FAILS, "calls-fail",
        REMEDY("mpregctl events --kind call") },
    [FINDING_TOPICS_STOPPED] = { "topics-stopped", "topics", FINDING_TRAFFIC_FAILS, TOPICS,
        REMEDY("mpregctl topics"),
        ALERT("topics", "warning", 60), .fails_after_s = 15 },
    [FINDING_PUBLICATIONS_LOST] = { "publications-lost", "topics", FINDING_TRAFFIC_FAILS, TOPICS,
        REMEDY("mpregctl topics"),
        ALERT("publications", "warning", 0), .fails_after_s = 15 },
    [FINDING_TOPICS_BLOCKED] = { "topics-blocked", "topics", FINDING_WARNING, TOPICS,
        REMEDY("mpregctl topics") },
    [FINDING_RULE] = { "rule", "alerts", FINDING_WARNING, "calls-fail",
        REMEDY("mpregctl links --wide and mpregctl events show the link's state and past") },
    [FINDING_STATE_NOT_STORED] = { "state-not-stored", "state", FINDING_BRIDGE_FAILS, "state-is-not-stored",
        REMEDY(CHECK_DISK),
        ALERT("disk", "error", 0) },
    [FINDING_ACCESS_LOG_FAILING] = { "access-log-failing", "state", FINDING_BRIDGE_FAILS, "alerts-or-log-lines-are-lost",
        REMEDY(CHECK_DISK),
        ALERT("disk", "error", 0) },
    [FINDING_WEBHOOK_FAILING] = { "webhook-failing", "alerts", FINDING_BRIDGE_FAILS, "alerts-or-log-lines-are-lost",
        REMEDY("correct alerts.webhook, or start its receiver") },
    [FINDING_RELOAD_REFUSED] = { "reload-refused", "alerts", FINDING_WARNING, "a-change-is-refused",
        REMEDY("correct the files, and run mpregctl reload"),
        ALERT("reload", "error", 0) },
    [FINDING_CERTIFICATE_REFUSED] = { "certificate-refused", "alerts", FINDING_WARNING, CERTIFICATE,
        REMEDY("put a whole certificate and its key in place; the bridge takes them by itself"),
        ALERT("certificate", "error", 0) },
    [FINDING_CERTIFICATE_ENDING] = { "certificate-ending", "certificates", FINDING_WARNING, CERTIFICATE,
        REMEDY("mpregctl cert renew") },
    [FINDING_RENEWAL_OVERDUE] = { "renewal-overdue", "certificates", FINDING_WARNING, CERTIFICATE,
        REMEDY("mpregctl cert renew"),
        ALERT("certificate", "warning", 0) },
    [FINDING_SIBLINGS_DIFFER] = { "siblings-differ", "siblings", FINDING_WARNING, "siblings-differ",
        REMEDY("on the bridge with the right files: mpregctl backup --sibling NAME - | ssh NAME mpregctl restore -; "
               "for a block: mpregctl link disable|enable LINK --all") },
    [FINDING_POLICY_DIFFERS] = { "policy-differs", "state", FINDING_WARNING, "a-change-is-refused",
        REMEDY("put the change into the files, or return to them with mpregctl policy reload") },
    [FINDING_STATE_ON_NETWORK] = { "state-on-network", "state", FINDING_WARNING, "state-is-not-stored",
        REMEDY("move it to a local disk or a block volume"),
        ALERT("disk", "error", 0) },
};
/* clang-format on */

const struct finding_row *
finding_row(enum finding_kind kind)
{
    CHECK(kind < FINDING_KIND_COUNT && rows[kind].id != NULL);
    return &rows[kind];
}
