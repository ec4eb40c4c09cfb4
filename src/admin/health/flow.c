/* SPDX-License-Identifier: Apache-2.0 */
/* flow.c - see flow.h. */
#include "admin/health/flow.h"

#include "admin/views/admin_bridge.h"
#include "bridge/control/inquiry/inquiries_view.h"
#include "bridge/state/availability_view.h"

static void
describe_rule(struct flow_fault *fault, const struct flow *flow, bool is_ours)
{
    fault->party = is_ours ? PARTY_BRIDGE : PARTY_PARTNER_BRIDGE;
    if (is_ours) {
        reason_set(&fault->text, "our import policy rejects it");
        fault->remedy = flow->is_topic
                            ? "compare the import rules in mpregctl topics with the subscriptions"
                            : "mpregctl functions --side rejected names the rule; correct it, or "
                              "acknowledge the alert";
    } else {
        reason_set(&fault->text, "the policy of %s does not pass it", fault->federation.text);
        fault->remedy =
            "ask that federation to share it again; if that was intended, acknowledge the alert";
    }
}

struct flow_fault
flow_find_fault(struct admin_bridge *admin, const struct flow *flow)
{
    const struct link_question question = { flow->is_topic, flow->origin, flow->remote_name };
    const struct link_answer answer =
        bridge_inquire(admin->bridge, flow->link, &question, admin->alerts.findings.now.mono);
    bool is_ours = span_equal(answer.at, admin->federation);
    bool is_of_link = answer.cause == LINK_CAUSE_DISABLED || answer.cause == LINK_CAUSE_DOWN;
    struct flow_fault fault = { .cause = answer.cause,
        .is_own_link = is_ours && is_of_link,
        .remedy = "ask the partner to run mpregctl doctor" };
    const char *federation = fault.federation.text;
    if (is_of_link || !is_ours) {
        reason_set(
            &fault.federation, "%s", reason_escape(is_of_link ? answer.next : answer.at).text);
    }
    switch (answer.cause) {
    case LINK_CAUSE_DISABLED:
    case LINK_CAUSE_DOWN:
        fault.party = PARTY_PATH;
        reason_set(&fault.text, "a link on the way to federation %s is %s", federation,
            answer.cause == LINK_CAUSE_DOWN ? "down" : "closed");
        break;
    case LINK_CAUSE_CLUSTER:
        fault.party = PARTY_PARTNER_CLUSTER;
        reason_set(&fault.text, "no server or node of %s answers its bridges", federation);
        break;
    case LINK_CAUSE_NO_PROVIDER:
        fault.party = PARTY_PARTNER_CLUSTER;
        reason_set(&fault.text, "its provider is gone from the cluster of %s", federation);
        fault.remedy = NULL;
        break;
    case LINK_CAUSE_POLICY:
        describe_rule(&fault, flow, is_ours);
        break;
    case LINK_CAUSE_UNKNOWN:
    case LINK_CAUSE_BEYOND:
    case LINK_CAUSE_NONE:
        return (struct flow_fault){ .cause = answer.cause };
    }
    return fault;
}

struct flow
flow_of_import(const struct admin_bridge *admin, uint32_t link, struct span name)
{
    struct flow flow = { .direction = POLICY_IMPORT, .link = link, .name = name };
    const struct rib_import *import = rib_route_over(
        bridge_rib(admin->bridge), name, bridge_link_stats(admin->bridge, link).session_id);
    if (import != NULL) {
        const struct advertisement route = rib_import_in(import);
        flow.remote_name = route.identity.name;
        flow.origin = route.path.count > 1 ? route.origin : SPAN_NONE;
    }
    return flow;
}

struct record_subject *
flow_subject(const struct admin_bridge *admin, const struct flow *flow)
{
    bool is_import = flow->direction == POLICY_IMPORT;
    const struct record_key key = { is_import ? RECORD_IMPORT : RECORD_EXPORT,
        bridge_link_name(admin->bridge, flow->link),
        .name = is_import ? flow->name : flow->remote_name };
    return record_find(admin->record, &key);
}

struct finding
flow_begin_finding(
    const struct admin_bridge *admin, const struct flow *flow, enum finding_kind kind)
{
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, flow->link);
    struct finding finding = { .kind = kind,
        .link = link.name,
        .origin = flow->origin,
        .party = flow->direction == POLICY_EXPORT ? PARTY_CLUSTER : PARTY_PARTNER_CLUSTER };
    if (flow->direction == POLICY_IMPORT && flow->origin.size == 0) {
        finding.origin = finding.party_federation = link.federation;
    }
    if (flow->is_topic) {
        finding.topic = flow->name;
    } else {
        finding.function.name = flow->name;
        finding.function.direction = admin_bridge_direction(flow->direction);
    }
    return finding;
}

void
flow_blame(const struct admin_bridge *admin, const struct flow *flow, struct finding *finding,
    enum finding_party party, struct span federation)
{
    bool is_partner =
        span_equal(federation, bridge_link_stats(admin->bridge, flow->link).federation);
    finding->party = party;
    finding->party_federation = federation;
    finding->party_link = is_partner ? SPAN_NONE : federation;
}

void
flow_blame_fault(const struct admin_bridge *admin, const struct flow *flow, struct finding *finding,
    const struct flow_fault *fault)
{
    flow_blame(admin, flow, finding, fault->party, span_from_text(fault->federation.text));
    finding->remedy = fault->remedy;
    finding->has_evidence = fault->cause != LINK_CAUSE_UNKNOWN && !fault->is_own_link;
}
