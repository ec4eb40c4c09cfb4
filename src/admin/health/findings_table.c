/* SPDX-License-Identifier: Apache-2.0 */
/* findings_table.c - one row for each kind of finding. After a change, run tools/render_findings.py. */
#include "admin/health/findings.h"
#include "host/link/link_remedy.h"

#define CLUSTER     "the-cluster-cannot-use-a-bridge"
#define NOT_READY   "a-bridge-is-down-or-not-ready"
#define LINK        "a-link-is-down"
#define TOPICS      "a-publication-or-service-does-not-arrive"
#define CERTIFICATE "a-certificate-expires-or-is-refused"
#define MEMORY      "memory-or-connections-run-out"
#define SLOW        "calls-are-slow"
#define DIRECT_PATH "clusters-are-joined-directly"
#define VERSIONS    "the-servers-have-another-version"
#define SETTINGS    "the-servers-settings-keep-a-bridge-out"
#define STRANGERS   "strangers-connect"
#define CHECK_DISK                                                                                 \
    "check that the folder exists, its free space and its permissions; the bridge tries again by " \
    "itself"
#define RENEW            "run mpregctl cert renew, or write a new one over it; the bridge takes it by itself"
#define REMEDY(text)     .remedy = (text)
#define EXPLAINS(scope_) .explains = SCOPE_##scope_
#define SUCCEEDS(kind_)  .succeeds = FINDING_##kind_
#define SYMPTOM          .is_symptom = true
#define ALERT(condition_, severity_, after_s_)                                                     \
    .condition = (condition_), .severity = (severity_), .fires_after_s = (after_s_)

/* clang-format off */
static const struct finding_row rows[FINDING_KIND_COUNT + 1] = {
    [FINDING_CLUSTERS_MERGED] = { "clusters-merged", "ports", FINDING_TRAFFIC_FAILS, "two-clusters-have-merged", PARTY_CLUSTER, HARM_NONE,
        REMEDY("remove the seed that leads to the other side; then give one side another cluster_id, and restart all its servers, nodes and bridges"),
        ALERT("cluster", "critical", 0), .headline = "Two clusters have merged" },
    [FINDING_CLOCK_DIFFERS] = { "clock-differs", "clocks", FINDING_WARNING, "clocks-differ", PARTY_CLUSTER, HARM_NONE,
        REMEDY("enable NTP on both hosts: timedatectl set-ntp true") },
    [FINDING_SEED_NOT_JOINED] = { "seed-not-joined", "ports", FINDING_WARNING, NOT_READY, PARTY_CLUSTER, HARM_NONE,
        REMEDY("start that server or node, or correct cluster.seeds") },
    [FINDING_DIALECT_UNKNOWN] = { "server-dialect-unknown", "ports", FINDING_WARNING, VERSIONS, PARTY_CLUSTER, HARM_NONE,
        REMEDY("run a version of mpreg-bridge that knows this MPREG, or go back to MPREG 0.3") },
    [FINDING_SERVER_CLOSES] = { "server-closes-connection", "ports", FINDING_WARNING, VERSIONS, PARTY_CLUSTER, HARM_NONE,
        REMEDY("read the server's log; if it has no error, look at the proxies and firewalls between the two") },
    [FINDING_BARE_IMPORTS_HIDDEN] = { "bare-imports-hidden", "ports", FINDING_WARNING, VERSIONS, PARTY_CLUSTER, HARM_NONE,
        REMEDY("upgrade the remaining servers, or give these imports a prefix") },
    [FINDING_SERVER_DRAINED] = { "server-drained", "ports", FINDING_WARNING, SETTINGS, PARTY_CLUSTER, HARM_NONE,
        REMEDY("end the drain, or stop the server") },
    [FINDING_SERVER_DENIES_TOPIC] = { "server-denies-topic", "topics", FINDING_TRAFFIC_FAILS, SETTINGS, PARTY_CLUSTER, HARM_TOPICS,
        REMEDY("let the server's own cluster_id, without a tenant, publish there; or rename the topic in the import rule"),
        ALERT("topics", "warning", 30) },
    [FINDING_MEMBER_DISCONNECTED] = { "member-disconnected", "ports", FINDING_BRIDGE_FAILS, CLUSTER, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("let both addresses through the firewalls between the two hosts"),
        EXPLAINS(LINK), ALERT("cluster", "critical", 30), .shown_after_s = 3, SUCCEEDS(SERVER_NOT_DIALED) },
    [FINDING_MEMBER_SILENT] = { "member-silent", "ports", FINDING_BRIDGE_FAILS, CLUSTER, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("look for a frozen process or a function that blocks, then for a firewall that drops packets"),
        EXPLAINS(LINK), ALERT("cluster", "critical", 30), .shown_after_s = 3, SUCCEEDS(SERVER_NOT_DIALED) },
    [FINDING_SERVER_CANNOT_DIAL] = { "server-cannot-dial", "ports", FINDING_BRIDGE_FAILS, CLUSTER, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("open that port for the server in the firewalls, or set cluster.advertise to an address that it can dial; for wss://, set cluster.tls.require_client_cert: false, and SSL_CERT_FILE on the server"),
        EXPLAINS(LINK), ALERT("cluster", "critical", 30), SUCCEEDS(SERVER_NOT_DIALED) },
    [FINDING_OFFERS_NOT_LISTED] = { "offers-not-listed", "ports", FINDING_BRIDGE_FAILS, CLUSTER, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("compare the clocks of both hosts, then check the member's namespace policy and function ids"),
        EXPLAINS(LINK), ALERT("cluster", "critical", 30), SUCCEEDS(SERVER_NOT_DIALED) },
    [FINDING_GOSSIP_SECRET_DIFFERS] = { "gossip-secret-differs", "ports", FINDING_BRIDGE_FAILS, SETTINGS, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("give all members the same secret, or none: cluster.gossip_secret_file, and the servers' fabric_gossip_hmac_secret"),
        EXPLAINS(LINK), ALERT("cluster", "critical", 30), SUCCEEDS(SERVER_NOT_DIALED) },
    [FINDING_SERVER_NOT_DIALED] = { "server-not-dialed", "ports", FINDING_BRIDGE_FAILS, CLUSTER, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("open the server's port for this bridge in the firewalls"),
        EXPLAINS(LINK), ALERT("cluster", "error", 60), .shown_after_s = 3 },
    [FINDING_CLUSTER_LOST] = { "cluster-lost", "ports", FINDING_BRIDGE_FAILS, NOT_READY, PARTY_CLUSTER, HARM_CLUSTER,
        REMEDY("start the cluster's servers or nodes, or let this bridge reach them; mpregctl status lists them"),
        EXPLAINS(LINK), ALERT("cluster", "critical", 60) },
    [FINDING_DEFERRED] = { "deferred", "ports", FINDING_WARNING, CLUSTER, PARTY_CLUSTER, HARM_NONE,
        REMEDY("compare the members in mpregctl status on both bridges"),
        EXPLAINS(LINK) },
    [FINDING_BRIDGE_CRASHING] = { "bridge-crashing", "alerts", FINDING_WARNING, NOT_READY, PARTY_BRIDGE, HARM_NONE,
        REMEDY("journalctl -u mpreg-bridge on its host, or kubectl describe pod, says how it ended; look for a lack of memory first"),
        .is_about_bridge = true, ALERT("crashes", "error", 0) },
    [FINDING_SIBLING_UNREACHABLE] = { "sibling-unreachable", "siblings", FINDING_WARNING, NOT_READY, PARTY_BRIDGE, HARM_NONE,
        REMEDY("start it, or let both bridges reach each other at cluster.listen"),
        .is_about_bridge = true },
    [FINDING_TWO_CARRIERS] = { "two-carriers", "siblings", FINDING_TRAFFIC_FAILS, TOPICS, PARTY_BRIDGE, HARM_TOPICS,
        REMEDY("let the bridges reach each other at cluster.listen; see mpregctl status --all"),
        .shown_after_s = 15 },
    [FINDING_JOINED_DIRECTLY] = { "joined-directly", "ports", FINDING_WARNING, DIRECT_PATH, PARTY_CLUSTER, HARM_NONE,
        REMEDY("cut the direct path: docs/tasks/migration.md") },
    [FINDING_OTHER_CLUSTER] = { "other-cluster", "ports", FINDING_NOTE, DIRECT_PATH, PARTY_CLUSTER, HARM_NONE,
        REMEDY("to put that path under a policy too: docs/tasks/migration.md") },
    [FINDING_BRIDGE_CLONED] = { "bridge-cloned", "alerts", FINDING_WARNING, "siblings-differ", PARTY_BRIDGE, HARM_NONE,
        REMEDY("stop the copy, and set it up with mpregctl sync NAME --address IP --force"),
        ALERT("clone", "error", 0), .headline = "Two bridges have one name" },
    [FINDING_FUNCTIONS_DROPPED] = { "functions-dropped", "alerts", FINDING_WARNING, MEMORY, PARTY_BRIDGE, HARM_NONE,
        REMEDY("raise memory_max in bridge.yaml, or lower import.limits; then restart the bridge, since a reload may not bring all functions back"),
        ALERT("memory", "critical", 0) },
    [FINDING_MESSAGES_DROPPED] = { "messages-dropped", "alerts", FINDING_WARNING, MEMORY, PARTY_BRIDGE, HARM_NONE,
        REMEDY("raise memory_max in bridge.yaml, and run mpregctl reload") },
    [FINDING_CONNECTIONS_TURNED_AWAY] = { "connections-turned-away", "ports", FINDING_WARNING, MEMORY, PARTY_BRIDGE, HARM_NONE,
        REMEDY("the log says which limit to raise (connection.turned_away)") },
    [FINDING_LINK_STALLS] = { "link-stalls", "network", FINDING_BRIDGE_FAILS, LINK, PARTY_PATH, HARM_LINK,
        REMEDY("correct the MTU of the path"), .impairs_link = true },
    [FINDING_LINK_DOWN] = { "link-down", "certificates", FINDING_BRIDGE_FAILS, LINK, PARTY_PATH, HARM_LINK,
        REMEDY("run mpregctl doctor on the partner's host, which dials and is told what is wrong"),
        EXPLAINS(LINK), .impairs_link = true },
    [FINDING_CERTIFICATE_NOT_ACCEPTED] = { "certificate-not-accepted", "certificates", FINDING_WARNING, CERTIFICATE, PARTY_PARTNER_BRIDGE, HARM_NONE,
        REMEDY("the link fails at its next connection; the log of the side that refuses says why. If the partner lacks our authority, send it "
               "mpregctl peer update NAME --authority FILE. For a missing CRL, send it the new issuer's revocation list for its "
               "crl_file"),
        .shown_after_s = 3 },
    [FINDING_RECONNECT_FAILING] = { "reconnect-failing", "alerts", FINDING_WARNING, LINK, PARTY_PATH, HARM_NONE,
        REMEDY("the link fails at its next break; run mpregctl doctor on both sides"),
        ALERT("connection", "error", 60), .shown_after_s = 10 },
    [FINDING_ADDRESS_FAILING] = { "address-failing", "certificates", FINDING_WARNING, LINK, PARTY_PATH, HARM_NONE,
        REMEDY("start the partner's bridge at that address, or remove the address from connect") },
    [FINDING_LINK_DAMPED] = { "link-damped", "network", FINDING_WARNING, LINK, PARTY_PATH, HARM_NONE,
        REMEDY("other links are preferred meanwhile; to see why it broke: mpregctl events --kind link"), .impairs_link = true },
    [FINDING_LINK_FLAPS] = { "link-flaps", "network", FINDING_NOTE, LINK, PARTY_PATH, HARM_NONE,
        REMEDY("to see why it broke: mpregctl events --kind link") },
    [FINDING_TABLE_DIVERGED] = { "table-diverged", "alerts", FINDING_WARNING, "a-function-is-not-found", PARTY_PARTNER_BRIDGE, HARM_NONE,
        REMEDY("if it stays: mpregctl link refresh LINK"), .is_urgent = true },
    [FINDING_PARTNER_UNREACHABLE] = { "partner-unreachable", "alerts", FINDING_TRAFFIC_FAILS, "a-function-is-not-found", PARTY_PARTNER_BRIDGE, HARM_CALLS,
        REMEDY("ask the partner to run mpregctl doctor"),
        EXPLAINS(PARTNER), SYMPTOM, ALERT("function_lost", "error", 10), .fails_after_s = 10 },
    [FINDING_FUNCTION_LOST] = { "function-lost", "alerts", FINDING_TRAFFIC_FAILS, "a-function-is-not-found", PARTY_PARTNER_CLUSTER, HARM_CALLS,
        REMEDY("mpregctl events --kind pruned shows when it went; if that was intended, acknowledge the alert"),
        EXPLAINS(FUNCTION), SYMPTOM, ALERT("function_lost", "warning", 10), .fails_after_s = 10 },
    [FINDING_IMPORT_DISPLACED] = { "import-displaced", "alerts", FINDING_WARNING, "a-function-is-not-found", PARTY_CLUSTER, HARM_NONE,
        REMEDY("stop or rename the local function; if it is meant to take over: mpregctl silence --function NAME --for 2h") },
    [FINDING_IMPORT_CONFLICTS] = { "import-conflicts", "alerts", FINDING_WARNING, "a-function-is-not-found", PARTY_BRIDGE, HARM_NONE,
        REMEDY("rename the import, or set its function_id, in the import policy; mpregctl functions marks each with conflict") },
    [FINDING_STALE_ANSWERS] = { "stale-answers", "network", FINDING_WARNING, "calls-fail", PARTY_PATH, HARM_NONE,
        REMEDY("see mpregctl links, here and at any hub; if they are up, ask the owner to start the provider; calls without a stored answer fail meanwhile") },
    [FINDING_LINK_OVERLOADED] = { "link-overloaded", "network", FINDING_WARNING, SLOW, PARTY_PATH, HARM_CALLS,
        REMEDY("send less, or give the link more bandwidth or memory_max; mpregctl events --kind call names the cause"),
        SYMPTOM },
    [FINDING_FUNCTION_FAILING] = { "function-failing", "alerts", FINDING_TRAFFIC_FAILS, "calls-fail", PARTY_PARTNER_CLUSTER, HARM_CALLS,
        REMEDY("the function returns errors: ask its owner; mpregctl usage --recent shows their messages"),
        SYMPTOM, ALERT("function_failing", "warning", 300), .fails_after_s = 10, .explains_breaker = true },
    [FINDING_CALLS_REFUSED] = { "calls-refused", "alerts", FINDING_TRAFFIC_FAILS, "calls-fail", PARTY_PARTNER_BRIDGE, HARM_CALLS,
        REMEDY("mpregctl events --kind call names the error, and for a limit its rule"),
        SYMPTOM, .alert = "function-failing", ALERT("function_failing", "warning", 300), .fails_after_s = 10, .explains_breaker = true },
    [FINDING_FUNCTION_SLOW] = { "function-slow", "alerts", FINDING_WARNING, SLOW, PARTY_PARTNER_CLUSTER, HARM_SPEED,
        REMEDY("mpregctl trace shows the hops of a call"),
        SYMPTOM, ALERT("function_slow", "warning", 300) },
    [FINDING_BREAKERS_OPEN] = { "breakers-open", "calls", FINDING_WARNING, "calls-fail", PARTY_PARTNER_CLUSTER, HARM_NONE,
        REMEDY("mpregctl usage shows the failing functions, and the log the provider (breaker.opened); a breaker closes when its provider works again"),
        SYMPTOM },
    [FINDING_PROBE_FAILING] = { "probe-failing", "calls", FINDING_BRIDGE_FAILS, "calls-fail", PARTY_PARTNER_CLUSTER, HARM_CALLS,
        REMEDY("mpregctl events --kind call"),
        SYMPTOM },
    [FINDING_TOPICS_STOPPED] = { "topics-stopped", "topics", FINDING_TRAFFIC_FAILS, TOPICS, PARTY_BRIDGE, HARM_TOPICS,
        REMEDY("mpregctl topics"),
        SYMPTOM, ALERT("topics", "warning", 60), .fails_after_s = 15, SUCCEEDS(PARTNER_TOPICS_FAILING) },
    [FINDING_PUBLICATIONS_LOST] = { "publications-lost", "topics", FINDING_TRAFFIC_FAILS, TOPICS, PARTY_BRIDGE, HARM_TOPICS,
        REMEDY("mpregctl topics"),
        SYMPTOM, ALERT("publications", "warning", 0), .fails_after_s = 15, .is_urgent = true },
    [FINDING_PARTNER_TOPICS_FAILING] = { "partner-topics-failing", "topics", FINDING_TRAFFIC_FAILS, TOPICS, PARTY_PARTNER_BRIDGE, HARM_TOPICS,
        REMEDY("compare the import rules in mpregctl topics with the partner's topics, and ask the partner to run mpregctl doctor"),
        SYMPTOM, ALERT("topics", "warning", 30), .fails_after_s = 30, SUCCEEDS(TOPICS_STOPPED) },
    [FINDING_TOPIC_UNREAD] = { "topic-unread", "topics", FINDING_WARNING, TOPICS, PARTY_CLUSTER, HARM_NONE,
        REMEDY("start its subscriber; if nobody needs the topic any more, take it out of the import rule with keep"),
        SYMPTOM, ALERT("backlog", "warning", 0), .shown_after_s = 60, .is_urgent = true },
    [FINDING_BACKLOG_FILLING] = { "backlog-filling", "topics", FINDING_WARNING, TOPICS, PARTY_BRIDGE, HARM_NONE,
        REMEDY("end the wait that mpregctl topics names, or raise keep.size and keep.for; else the oldest publications will be lost"),
        ALERT("backlog", "warning", 0), .is_urgent = true },
    [FINDING_BACKLOG_NOT_STORED] = { "backlog-not-stored", "topics", FINDING_WARNING, "state-is-not-stored", PARTY_BRIDGE, HARM_NONE,
        REMEDY(CHECK_DISK),
        ALERT("disk", "error", 0), .is_urgent = true },
    [FINDING_BACKLOG_UNSHARED] = { "backlog-unshared", "topics", FINDING_WARNING, TOPICS, PARTY_BRIDGE, HARM_NONE,
        REMEDY("keep the bridge that has them running, with its link enabled, until they are sent; its sibling waits at most 5 minutes for it"),
        .shown_after_s = 5 },
    [FINDING_KEEP_UNUSED] = { "keep-unused", "topics", FINDING_WARNING, TOPICS, PARTY_BRIDGE, HARM_NONE,
        REMEDY("give the rule keep on all siblings and in the partner's import rule; let the siblings reach each other"),
        .shown_after_s = 5 },
    [FINDING_TOPICS_BLOCKED] = { "topics-blocked", "topics", FINDING_WARNING, TOPICS, PARTY_BRIDGE, HARM_NONE,
        REMEDY("mpregctl topics") },
    [FINDING_WAYS_DIFFER] = { "ways-differ", "topics", FINDING_WARNING, TOPICS, PARTY_PARTNER_BRIDGE, HARM_NONE,
        REMEDY("only one path from an origin is used, so let all its paths pass the same topics; mpregctl policy prove compares the policies") },
    [FINDING_SERVICES_BLOCKED] = { "services-blocked", "topics", FINDING_WARNING, TOPICS, PARTY_BRIDGE, HARM_NONE,
        REMEDY("mpregctl services names them; rename them in the import rule, or set merge: true") },
    [FINDING_TOPIC_QUIET] = { "topic-quiet", "topics", FINDING_WARNING, TOPICS, PARTY_PARTNER_CLUSTER, HARM_NONE,
        REMEDY("ask the partner whether its publisher has stopped, or the topic or its export rule has changed"),
        SYMPTOM },
    [FINDING_FAILURES] = { "failures", "alerts", FINDING_WARNING, "calls-fail", PARTY_PATH, HARM_CALLS,
        REMEDY("mpregctl events --kind call names the errors; mpregctl usage --recent also has the callers that gave up, as timed_out"),
        SYMPTOM },
    [FINDING_RULE] = { "rule", "alerts", FINDING_WARNING, "calls-fail", PARTY_PATH, HARM_NONE,
        REMEDY("mpregctl links --wide and mpregctl events show the link's state and past") },
    [FINDING_STATE_NOT_STORED] = { "state-not-stored", "state", FINDING_BRIDGE_FAILS, "state-is-not-stored", PARTY_BRIDGE, HARM_NONE,
        REMEDY(CHECK_DISK),
        ALERT("disk", "error", 0) },
    [FINDING_ACCESS_LOG_FAILING] = { "access-log-failing", "state", FINDING_BRIDGE_FAILS, "alerts-or-log-lines-are-lost", PARTY_BRIDGE, HARM_NONE,
        REMEDY(CHECK_DISK),
        ALERT("disk", "error", 0) },
    [FINDING_WEBHOOK_FAILING] = { "webhook-failing", "alerts", FINDING_BRIDGE_FAILS, "alerts-or-log-lines-are-lost", PARTY_BRIDGE, HARM_NONE,
        REMEDY("correct alerts.webhook, or start its receiver") },
    [FINDING_RELOAD_REFUSED] = { "reload-refused", "alerts", FINDING_WARNING, "a-change-is-refused", PARTY_BRIDGE, HARM_NONE,
        REMEDY("correct the files, and run mpregctl reload"),
        ALERT("reload", "error", 0) },
    [FINDING_CERTIFICATE_REFUSED] = { "certificate-refused", "alerts", FINDING_WARNING, CERTIFICATE, PARTY_BRIDGE, HARM_NONE,
        REMEDY("repair or replace those files, or wait if they are not valid yet; the bridge takes them by itself"),
        ALERT("certificate", "error", 0) },
    [FINDING_CERTIFICATE_EXPIRING] = { "certificate-expiring", "certificates", FINDING_WARNING, CERTIFICATE, PARTY_BRIDGE, HARM_NONE,
        REMEDY(RENEW), .is_urgent = true },
    [FINDING_CERTIFICATE_ENDING] = { "certificate-ending", "certificates", FINDING_WARNING, CERTIFICATE, PARTY_BRIDGE, HARM_NONE,
        REMEDY(RENEW) },
    [FINDING_RENEWAL_OVERDUE] = { "renewal-overdue", "certificates", FINDING_WARNING, CERTIFICATE, PARTY_BRIDGE, HARM_NONE,
        REMEDY("mpregctl cert renew"),
        ALERT("certificate", "warning", 0) },
    [FINDING_STILL_SHARED] = { "still-shared", "siblings", FINDING_BRIDGE_FAILS, "siblings-differ",
        PARTY_BRIDGE, HARM_NONE,
        REMEDY("repeat the unshare with --all; if it should cross again, share it on each bridge"),
        ALERT("siblings", "error", 15) },
    [FINDING_SIBLINGS_DIFFER] = { "siblings-differ", "siblings", FINDING_WARNING, "siblings-differ", PARTY_BRIDGE, HARM_NONE,
        REMEDY("on the bridge with the right files: mpregctl sync; "
               "for a block: mpregctl link disable|enable LINK --all"), .headline = "Siblings differ" },
    [FINDING_POLICY_DIFFERS] = { "policy-differs", "state", FINDING_WARNING, "a-change-is-refused", PARTY_BRIDGE, HARM_NONE,
        REMEDY("put the change into the files, or return to them with mpregctl policy reload") },
    [FINDING_STATE_ON_NETWORK] = { "state-on-network", "state", FINDING_WARNING, "state-is-not-stored", PARTY_BRIDGE, HARM_NONE,
        REMEDY("move it to a local disk or a block volume"),
        ALERT("disk", "error", 0) },
    [FINDING_ADVERTISEMENTS_SKIPPED] = { "advertisements-skipped", "ports", FINDING_WARNING, "a-function-is-not-found", PARTY_CLUSTER, HARM_NONE,
        REMEDY("see SKIPPED in mpregctl functions, topics and services") },
    [FINDING_PATH_LIMITED] = { "path-limited", "network", FINDING_WARNING, SLOW, PARTY_PATH, HARM_NONE,
        REMEDY("see docs/concepts/wide-area.md") },
    [FINDING_HANDSHAKES_LIMITED] = { "handshakes-limited", "ports", FINDING_NOTE, STRANGERS, PARTY_PATH, HARM_NONE,
        REMEDY("find out who dials, or raise link_handshakes") },
    [FINDING_LINK_CLOSED] = { "link-closed", "certificates", FINDING_WARNING, LINK, PARTY_BRIDGE, HARM_NONE,
        REMEDY("to reopen it: mpregctl link enable LINK"), .impairs_link = true },
    [FINDING_RULE_UNUSED] = { "rule-unused", "alerts", FINDING_NOTE, "calls-fail", PARTY_BRIDGE, HARM_NONE,
        REMEDY("a rule takes the names that functions have in our cluster; mpregctl usage --recent lists them") },
    [FINDING_VERSION_LEFT] = { "version-left", "alerts", FINDING_NOTE, "calls-fail", PARTY_PARTNER_CLUSTER, HARM_NONE,
        REMEDY("nothing, unless a caller that runs rarely still asks for it") },
    [FINDING_DIALER_WITHOUT_LINK] = { "dialer-without-link", "ports", FINDING_NOTE, STRANGERS, PARTY_PARTNER_BRIDGE, HARM_NONE,
        REMEDY("for a new partner, run mpregctl peer accept with its reply; the log names the address (link.rejected)") },
    [FINDING_HANDSHAKES_FAILED] = { "handshakes-failed", "ports", FINDING_NOTE, STRANGERS, PARTY_PATH, HARM_NONE,
        REMEDY("the log names the address (link.rejected)") },
    [FINDING_STRANGERS_REFUSED] = { "strangers-refused", "ports", FINDING_NOTE, STRANGERS, PARTY_CLUSTER, HARM_NONE,
        REMEDY("the log names refused connections (peer.refused). mpreg_isolation_rejects_total has all reasons; foreign_entry is normal while the servers are joined with another cluster") },
    [FINDING_CLOCK_STEPPED] = { "clock-stepped", "clocks", FINDING_NOTE, "clocks-differ", PARTY_BRIDGE, HARM_NONE,
        REMEDY("check the host's time service if this happens again") },
    [FINDING_LOG_LINES_DROPPED] = { "log-lines-dropped", "alerts", FINDING_NOTE, "alerts-or-log-lines-are-lost", PARTY_BRIDGE, HARM_NONE,
        REMEDY("the reader of the bridge's standard error is too slow, or does not read") },
    [FINDING_UNKNOWN] = { "", "alerts", FINDING_WARNING, "", PARTY_BRIDGE, HARM_NONE, REMEDY("") },
};
/* clang-format on */

const struct finding_row *
finding_row(enum finding_kind kind)
{
    CHECK(kind <= FINDING_UNKNOWN && rows[kind].id != NULL && rows[kind].party != PARTY_OF_ROW);
    return &rows[kind];
}

struct finding_code
finding_code_of(enum conn_cause cause, bool is_far)
{
    enum finding_side side =
        is_far || cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER ? SIDE_OURS : SIDE_PARTNER;
    if (cause == CONN_CAUSE_UNTRUSTED || cause == CONN_CAUSE_UNTRUSTED_BY_PARTNER) {
        return (struct finding_code){ CAUSE_UNTRUSTED, side };
    }
    return conn_cause_is_invalid_certificate(cause)
               ? (struct finding_code){ CAUSE_INVALID_CERTIFICATE, side }
               : (struct finding_code){};
}
