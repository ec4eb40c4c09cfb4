/* SPDX-License-Identifier: Apache-2.0 */
/* findings_dialects.c - findings about the versions and settings of the cluster's MPREG servers. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/admin_topics.h"
#include "core/member/topics/namespace_policy.h"

/* The names that a finding lists. */
constexpr uint32_t HIDDEN_NAMES_MAX = 10;

static void
check_server(struct admin_bridge *admin, const struct member_node *node)
{
    if (node->is_dialect_unknown && (node->dialed_up || node->inbound_up)) {
        findings_say(admin, FINDING_OF(FINDING_DIALECT_UNKNOWN, node->url),
            "Server %.*s lists other built-in commands than MPREG 0.1 and 0.3. The bridge takes it "
            "for %s, and calls may fail",
            SPAN_ARGS(node->url), dialect_name(node->dialect));
    }
    if (node->keeps_closing) {
        findings_say(admin, FINDING_OF(FINDING_SERVER_CLOSES, node->url),
            "Server %.*s keeps running, but the bridge's connection to it keeps closing, and open "
            "calls fail with it",
            SPAN_ARGS(node->url));
    }
    if (node->is_drained) {
        findings_say(admin, FINDING_OF(FINDING_SERVER_DRAINED, node->url),
            "Server %.*s is drained, so it gets no calls and no publications",
            SPAN_ARGS(node->url));
    }
}

/* The finding ends when the server's policy allows the topic, or when the topic has not come for a while. */
static void
check_denial(struct admin_bridge *admin, uint32_t link)
{
    const struct server_denial *denial = bridge_view_topics(admin->bridge, link).denial;
    struct span rule;
    if (denial == NULL || denial->at.ns == 0 ||
        instant_between(denial->at, admin->alerts.findings.now.mono) > ADMIN_TOPICS_LOSS_NS ||
        !namespace_policy_denies(bridge_member(admin->bridge), peer_text_span(&denial->server),
            peer_text_span(&denial->topic), &rule)) {
        return;
    }
    const struct span name = bridge_link_stats(admin->bridge, link).name;
    struct reason cause;
    reason_set(&cause, "link %.*s: ", SPAN_ARGS(name));
    if (denial->rule_id.size > 0) {
        reason_add(&cause, "our import rule '%s' passes",
            reason_escape(peer_text_span(&denial->rule_id)).text);
    } else {
        reason_add(&cause, "a reply comes for");
    }
    reason_add(&cause, " %s, but the namespace policy of the server %.*s drops it",
        reason_escape(peer_text_span(&denial->topic)).text,
        SPAN_ARGS(peer_text_span(&denial->server)));
    if (rule.size > 0) {
        reason_add(&cause, " by its rule '%s'", reason_escape(rule).text);
    } else {
        reason_add(&cause, " by default");
    }
    findings_report(admin, FINDING_OF_LINK(FINDING_SERVER_DENIES_TOPIC, name, .cause = cause.text,
                               .topic = peer_text_span(&denial->topic)));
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
        findings_report(admin, FINDING_OF_BRIDGE(FINDING_BARE_IMPORTS_HIDDEN, .cause = cause.text));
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
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        check_denial(admin, i);
    }
}
