/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_functions.c - the harm of a function that is in use and gone.
 *
 * Once it is gone, its calls fail at the callers' nodes and never reach a bridge, so no count of failures shows it.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "admin/health/flows.h"
#include "admin/store/admin_state_parts.h"
#include "bridge/control/inquiry/inquiries_view.h"
#include "bridge/state/availability_view.h"

/* Siblings lose an import together, and the cluster drops their offers within this time. */
#define OFFERS_LEAVE_S 5u

struct used_function {
    struct flow flow;
    uint32_t session;
    const struct rib_import *import; /* over that session; or NULL */
    uint64_t route_id;               /* of an export; or 0 */
    struct function_use *use;
    struct record_subject *subject; /* or NULL */
    struct record_mark loss;        /* absences_last_loss() */
    bool is_withdrawn;
};

/* ---- Whether it is lost ---- */

/* A drain is meant to leave the traffic to another link or bridge. If it takes an import away, somebody has forgotten it. */
static bool
is_drained(const struct admin_bridge *admin, uint32_t link)
{
    const struct bridge_link_stats stats = bridge_link_stats(admin->bridge, link);
    return stats.drained && !stats.disabled && !bridge_is_stopping(admin->bridge);
}

/* The far bridge names the rejected functions that its callers miss, unless its import policy has `report: none`. */
static bool
is_rejected_there(const struct bridge *bridge, uint32_t session, uint64_t route_id)
{
    uint64_t ago_ns = 0;
    const struct link_report *report = bridge_link_told(bridge, session, &ago_ns);
    bool found = false;
    for (uint32_t i = 0; report != NULL && i < report->route_count && !found; i++) {
        found = report->routes[i].route_id == route_id;
    }
    return found;
}

/* A member that has lost its connection is remembered for longer than its exports take to go. */
#define MEMBER_REMEMBERED_NS (120 * SEC_NS)

/* By the member's URL. */
struct seen_member {
    struct wall at; /* the last round in which it was connected */
};

/* By the finding's subject. */
struct lost_members {
    struct span urls[4];
    uint32_t count;
};

/* Whether the recorder has yet to evaluate the function's removal. */
static bool
awaits_recorder(const struct used_function *used)
{
    return !used->loss.state.is_gone && used->subject != NULL &&
           !list_empty(&used->subject->in_touched);
}

static bool
has_just_gone(const struct admin_bridge *admin, const struct used_function *used)
{
    return awaits_recorder(used) || wall_between(stored_wall(used->loss.at_ms),
                                        admin->alerts.findings.now.wall) < OFFERS_LEAVE_S * SEC_NS;
}

/* A bridge that has not seen its cluster knows only of the losses whose alerts it has restored. */
static bool
is_provider_unknown(const struct admin_bridge *admin, const struct used_function *used)
{
    if (used->flow.origin.size > 0 || !findings_is_covered_outside_cluster(admin)) {
        return false;
    }
    struct finding finding = flow_begin_finding(admin, &used->flow, FINDING_FUNCTION_LOST);
    const struct reason subject = finding_subject_of_function(&finding);
    finding.subject = span_from_text(subject.text);
    return findings_standing_of(admin, &finding).own == NULL;
}

/* An import is not lost while another link, bridge or node provides its name. */
static bool
is_lost(const struct admin_bridge *admin, const struct used_function *used)
{
    struct bridge *bridge = admin->bridge;
    /* A new loss waits until the recorder has evaluated it. Its first message would otherwise have a wrong cause. */
    if (used->is_withdrawn && !used->use->is_lost && awaits_recorder(used)) {
        return false;
    }
    if (used->flow.direction == POLICY_EXPORT && used->is_withdrawn &&
        is_provider_unknown(admin, used)) {
        return false;
    }
    if (used->flow.direction == POLICY_EXPORT) {
        /* A deferral begins no loss, since the sibling may still reach the provider, and ends none. */
        return (used->is_withdrawn && (used->use->is_lost || cluster_verdict(bridge_member(
                                                                 bridge)) != CLUSTER_DEFERRED)) ||
               (used->route_id != 0 && is_rejected_there(bridge, used->session, used->route_id));
    }
    if (used->import == NULL) {
        /* When an unreachable import is withdrawn, a sibling's leftover offer must not end its alert. */
        return !bridge_cluster_provides(bridge, used->flow.name) ||
               (used->use->is_lost && has_just_gone(admin, used));
    }
    const struct rib_offer *offer = used->import->offer;
    /* A stale route is that of a bridge that restarts, which neither begins nor ends a loss. */
    return offer->chosen != NULL && offer->standing != RIB_WITHDRAWN &&
           rib_import_is_lost(bridge_rib(bridge), offer->chosen) &&
           (!rib_import_is_stale(bridge_rib(bridge), used->import) || used->use->is_lost);
}

static bool
has_other_link(const struct flow_round *round, const struct flow *flow)
{
    const struct rib_crossing any = { RIB_LINKS_MAX, POLICY_IMPORT, flow->name, SPAN_NONE };
    enum function_service best = bridge_function_availability(round->admin->bridge, &any).service;
    return best > FUNCTION_STALE && best != FUNCTION_UNREACHABLE;
}

/* ---- Why ---- */

/* The record has the reason for which the function went. It may have returned since, and been rejected. */
static struct record_state
find_reason(const struct rib *rib, const struct used_function *used)
{
    const struct flow *flow = &used->flow;
    struct span name = flow->direction == POLICY_EXPORT ? flow->name : flow->remote_name;
    for (const struct rib_event *event = rib_newest_event(rib, RIB_EVENT_REJECTED);
         event != NULL && stored_time(event->at) + 1000 >= used->loss.at_ms;
         event = rib_older_event(event)) {
        if (session_id_link(event->session) == flow->link && event->direction == flow->direction &&
            span_equal(event->function, name)) {
            return RECORD_STATE((uint8_t)event->reason, BRIDGE);
        }
    }
    return used->loss.state;
}

/* The roster forgets a member that has left or is dead, unless it is a seed. So the rounds remember who was connected. */
static void
note_members(struct admin_bridge *admin)
{
    struct findings *findings = &admin->alerts.findings;
    const struct member *member = bridge_member(admin->bridge);
    struct member_node node;
    NOTES_EACH (seen_member, last, &findings->notes.last) {
        if (wall_between(last->at, findings->now.wall) < MEMBER_REMEMBERED_NS) {
            *NOTE(findings, seen_member, round_notes_key(last)->name) = *last;
        }
    }
    for (size_t cursor = 0; member_next_node(member, &cursor, findings->now, &node);) {
        if ((node.dialed_up || node.inbound_up) && !member_is_bridge(member, node.url)) {
            NOTE(findings, seen_member, node.url)->at = findings->now.wall;
        }
    }
}

static void
list_member(struct lost_members *members, struct span url)
{
    if (members->count < COUNT_OF(members->urls) &&
        !text_list_has(&(struct text_list){ members->urls, members->count }, url)) {
        members->urls[members->count++] = url;
    }
}

/* Name the members that were lost at about the same time as the export, since nothing records which of them provided it. */
static void
add_lost_members(struct reason *message, struct admin_bridge *admin, const struct finding *finding,
    struct wall pruned_at)
{
    struct findings *findings = &admin->alerts.findings;
    struct lost_members members = *NOTED_LAST(findings, lost_members, finding->subject);
    NOTES_EACH (seen_member, seen, &findings->notes.last) {
        const struct span url = round_notes_key(seen)->name;
        /* Only a silent member keeps its connection for long after its exports have gone. */
        bool left_later = wall_between(pruned_at, seen->at) > FINDINGS_PRESENT_S * SEC_NS &&
                          !NOTED_LAST(findings, member_notes, url)->has_failed;
        if (!member_connected(bridge_member(admin->bridge), url) && !left_later &&
            llabs(pruned_at.ns - seen->at.ns) <= (int64_t)(FINDINGS_AFTERMATH_S * SEC_NS)) {
            list_member(&members, url);
        }
    }
    bool are_several = members.count > 1;
    for (uint32_t i = 0; i < members.count; i++) {
        const struct span url = members.urls[i];
        NOTE(findings, member_notes, url)->is_missed |= !findings_is_silenced(admin, finding);
        reason_add(message, "%s %s",
            i > 0         ? ","
            : are_several ? "; members"
                          : "; member",
            reason_escape(url).text);
        members.urls[i] = round_notes_copy(&findings->notes, url);
    }
    if (members.count > 0) {
        reason_add(message, " %s lost at that time", are_several ? "were" : "was");
        *NOTE(findings, lost_members, finding->subject) = members;
    }
}

/* Whether one of the members has an alert that fires, and all such alerts are acknowledged. A member that has left has none. */
static bool
are_acknowledged(const struct admin_bridge *admin, const struct lost_members *members)
{
    bool is_acknowledged = false;
    for (uint32_t i = 0; i < members->count; i++) {
        const struct span url = members->urls[i];
        const struct finding_standing standing = findings_standing_of(
            admin, FINDING_OF(NOTED(&admin->alerts.findings, member_notes, url)->kind, url));
        if (standing.is_acknowledged) {
            is_acknowledged = true;
        } else if (standing.firing != NULL) {
            return false;
        }
    }
    return is_acknowledged;
}

/* The link that has brought an export in transit. Without the event of its end, that is a link to its origin. false: none is known. */
static bool
find_source_link(const struct admin_bridge *admin, const struct flow *flow, uint32_t *link)
{
    if (bridge_find_source_link(admin->bridge, flow->link, flow->remote_name, link)) {
        return bridge_link_is_there(admin->bridge, *link);
    }
    for (*link = 0; admin_bridge_seek_link(admin, link); ++*link) {
        if (span_equal(bridge_link_stats(admin->bridge, *link).federation, flow->origin)) {
            return true;
        }
    }
    return false;
}

static void
add_lost_transit(struct reason *message, struct finding *finding, const struct admin_bridge *admin,
    const struct flow *flow)
{
    uint32_t link = 0;
    reason_add(
        message, "this bridge no longer reaches it in federation %.*s", SPAN_ARGS(flow->origin));
    if (!find_source_link(admin, flow, &link) || !bridge_link_stats(admin->bridge, link).disabled) {
        flow_blame(admin, flow, finding, PARTY_PATH, flow->origin);
        return;
    }
    reason_add(
        message, ", since link %.*s is disabled", SPAN_ARGS(bridge_link_name(admin->bridge, link)));
    flow_blame(admin, flow, finding, PARTY_BRIDGE, SPAN_NONE);
    finding->remedy = "reopen that link; if it is meant to stay disabled, acknowledge the alert";
}

/* Whether no rule keeps the function out any more. Its provider has then gone while it was rejected. */
static bool
is_rejection_over(const struct admin_bridge *admin, const struct used_function *used)
{
    const struct flow *flow = &used->flow;
    bool can_tell = flow->direction == POLICY_EXPORT
                        ? flow->origin.size == 0
                        : bridge_link_stats(admin->bridge, flow->link).state == LINK_UP;
    return can_tell &&
           !bridge_may_reject(admin->bridge, flow->link, flow->direction, flow->remote_name);
}

static void
add_withdrawal(struct reason *message, struct finding *finding, struct admin_bridge *admin,
    const struct used_function *used)
{
    const struct flow *flow = &used->flow;
    bool is_export = flow->direction == POLICY_EXPORT;
    const struct record_state loss = find_reason(bridge_rib(admin->bridge), used);
    const char *setting = loss.reason == PRUNE_POLICY_REJECTED  ? "policy"
                          : loss.reason == PRUNE_LIMIT_EXCEEDED ? "limit"
                          : loss.reason == PRUNE_DAMPED         ? "damping or hold_down"
                                                                : NULL;
    if (used->loss.state.is_gone && used->subject->renamed_to.size > 0) {
        /* An export is named as in our cluster, which need not be the name that the partner has lost. */
        if (is_export && !span_equal(used->subject->key.name, flow->name)) {
            reason_add(
                message, "its name on the link, %.*s, was ", SPAN_ARGS(used->subject->key.name));
        }
        reason_add(message, "renamed to %.*s", SPAN_ARGS(used->subject->renamed_to));
        flow_blame(admin, flow, finding, PARTY_BRIDGE, SPAN_NONE);
    } else if (loss.party == RECORD_PARTY_BRIDGE && loss.reason == PRUNE_POLICY_REJECTED &&
               is_rejection_over(admin, used)) {
        reason_add(message, "our %s policy had rejected it, and now %s",
            finding->function.direction,
            is_export ? "it has no provider" : "the partner does not offer it");
    } else if (loss.party == RECORD_PARTY_BRIDGE && setting != NULL) {
        /* An export in transit ends for the same reason when the link that brings it rejects it. */
        bool is_transit = is_export && flow->origin.size > 0;
        reason_add(message, "our %s %s rejects it",
            is_transit ? "import or export" : finding->function.direction, setting);
        flow_blame(admin, flow, finding, PARTY_BRIDGE, SPAN_NONE);
        finding->has_evidence = true;
        finding->remedy = is_transit ? "mpregctl functions --side rejected or --side denied says "
                                       "why; correct that, or acknowledge the alert"
                          : is_export
                              ? "mpregctl functions --side denied names the rule; correct "
                                "it, or acknowledge the alert"
                              : "mpregctl functions --side rejected says why; correct that, "
                                "or acknowledge the alert";
    } else if (loss.party == RECORD_PARTY_BRIDGE && !loss.is_gone) {
        reason_add(message, "%s", record_reason_name(loss.reason));
    } else if (is_export && flow->origin.size > 0) {
        add_lost_transit(message, finding, admin, flow);
    } else if (!is_export && flow->origin.size == 0 &&
               (loss.reason == PRUNE_LINK_DOWN || loss.reason == PRUNE_STALE_TIMEOUT ||
                   loss.reason == PRUNE_OPERATOR)) {
        /* The partner has named no reason, so its rule and its cluster are both possible once the link is up. */
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, flow->link);
        reason_add(message,
            "it went with a connection of the link, and the partner has not offered it since");
        flow_blame(admin, flow, finding,
            link.state == LINK_UP ? PARTY_PARTNER_CLUSTER : findings_party_of_end(admin, &link),
            SPAN_NONE);
    } else {
        reason_add(message,
            is_export ? "its provider has withdrawn it or is gone" : "withdrawn by the partner");
        reason_add(message, "%s",
            !is_export && loss.reason == PRUNE_NODE_DEAD
                ? ", since its server has died or does not answer"
                : "");
        /* A withdrawal does not tell a rule from a lost provider. The answer to an inquiry does, and then replaces this party. */
        if (!is_export && loss.reason != PRUNE_NODE_DEAD) {
            flow_blame(admin, flow, finding, PARTY_PARTNER_CLUSTER, SPAN_NONE);
        }
    }
    if (loss.is_gone && finding->party == PARTY_CLUSTER) {
        add_lost_members(message, admin, finding, stored_wall(used->loss.at_ms));
    }
}

/* Whether the import is announced as unreachable and has consent to caching. Its owner does that in place of a withdrawal. */
static bool
may_lack_provider(const struct rib *rib, const struct rib_import *import)
{
    return import != NULL && !rib_session_is_unreachable(rib, import->session) &&
           kept_attributes(&import->in)->unreachable &&
           kept_attributes(&import->in)->cache.is_allowed;
}

/* What the route of an unreachable import says by itself. */
static void
add_unreachable(struct reason *message, struct finding *finding, const struct admin_bridge *admin,
    const struct used_function *used)
{
    bool is_cached = may_lack_provider(bridge_rib(admin->bridge), used->import);
    finding->remedy = "ask the partner to run mpregctl doctor";
    if (rib_session_is_unreachable(bridge_rib(admin->bridge), used->session)) {
        reason_add(message, "the partner's bridge is silent, or the path to it is cut");
        finding->party = PARTY_PATH;
    } else if (used->flow.origin.size > 0) {
        reason_add(message, "a link on the way to federation %.*s is down%s",
            SPAN_ARGS(used->flow.origin), is_cached ? ", or its provider there is gone" : "");
        flow_blame(admin, &used->flow, finding, PARTY_PATH, used->flow.origin);
    } else if (is_cached) {
        reason_add(message, "its provider is gone, or does not answer the partner's bridge");
    } else {
        reason_add(message, "the partner's bridge is silent, or gets no answer from its cluster");
        finding->party = PARTY_PARTNER_BRIDGE;
    }
}

/* A drain is not to blame if the sibling that should carry the function has lost its link. */
static void
add_drain(struct reason *message, struct finding *finding, const struct admin_bridge *admin,
    const struct flow *flow)
{
    reason_add(message,
        "the link is drained on this bridge, and no other link or sibling has the function");
    flow_blame(admin, flow, finding, PARTY_BRIDGE, SPAN_NONE);
    finding->remedy = "mpregctl link enable LINK ends the drain";
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        const struct finding_item *down =
            findings_find_at_sibling(sibling, FINDING_LINK_DOWN, finding->link);
        if (down != NULL) {
            reason_add(message, "; on %s, %s", sibling->name, down->cause);
            finding->party = down->party;
            finding->party_link =
                down->party == PARTY_BRIDGE ? span_from_text(sibling->name) : SPAN_NONE;
            finding->remedy = "repair the sibling's link; if the fault is only there, mpregctl "
                              "link enable LINK helps meanwhile";
            return;
        }
    }
}

/* Follow the path from our side on. Also sets the finding's party and remedy, which borrow from `fault`. */
static void
add_cause(struct reason *message, struct finding *finding, struct admin_bridge *admin,
    const struct used_function *used, const struct flow_fault *fault)
{
    bool has_fault = fault->party != PARTY_OF_ROW && !fault->is_own_link;
    /* An unreachable route leaves the cause open, so evidence replaces its text. */
    bool has_own_text = used->is_withdrawn || !has_fault;
    bool is_of_drain = is_drained(admin, used->flow.link);
    if (is_of_drain &&
        (absences_is_of_provider(used->loss.state) ||
            used->loss.state.reason == PRUNE_POLICY_REJECTED) &&
        used->loss.state.is_gone) {
        add_withdrawal(message, finding, admin, used);
        reason_add(message,
            "; the link has been drained on this bridge since, so it would not see a return");
    } else if (is_of_drain) {
        add_drain(message, finding, admin, &used->flow);
    } else if (used->is_withdrawn) {
        add_withdrawal(message, finding, admin, used);
    } else if (used->flow.direction == POLICY_EXPORT) {
        reason_add(message, "the partner rejects it");
        finding->party = PARTY_PARTNER_BRIDGE;
    } else if (has_own_text) {
        add_unreachable(message, finding, admin, used);
    }
    if (has_fault && finding->party != PARTY_BRIDGE) {
        reason_add(message, "%s%s", has_own_text ? "; " : "", fault->text.text);
        flow_blame_fault(admin, &used->flow, finding, fault);
    }
}

/* Note an origin as cut off. A hub marks the routes behind a broken link as unreachable, and later withdraws them. */
static void
note_broken_path(struct flow_round *round, const struct used_function *used)
{
    const struct rib_import *import = used->import;
    if (import == NULL ? flow_conditions_has(round->admin, FLOW_CUT_OFF, used->flow.origin) &&
                             !flow_ways_is_offered(round, used->flow.origin)
                       : kept_attributes(&import->in)->unreachable &&
                             !may_lack_provider(bridge_rib(round->admin->bridge), import)) {
        (void)flow_conditions_note(round->admin, FLOW_CUT_OFF, used->flow.origin);
    }
}

/* ---- Findings ---- */

static void
add_calls(struct reason *message, const struct admin_bridge *admin, const struct function_use *use)
{
    const struct wall now = admin->alerts.findings.now.wall;
    uint64_t minutes = wall_between(use->run_began_at, now) / (60 * SEC_NS) + 1;
    if (use->calls == 0) {
        reason_add(message, "calls that a sibling carried: ");
        return;
    }
    reason_add(message, "%" PRIu64 " call%s", use->calls, use->calls == 1 ? "" : "s");
    if (admin_siblings_exist(&admin->siblings)) {
        reason_add(message, " that %.*s carried", SPAN_ARGS(admin->name));
    }
    if (use->clock.idle_ns >= 2 * USE_HOUR_NS) {
        reason_add(message, ", the last %" PRIu64 " h ago: ", use->clock.idle_ns / USE_HOUR_NS);
    } else if (use->run_began_at.ns == 0) {
        reason_add(message, ", counting those before the restart: ");
    } else {
        reason_add(message, " in the last %" PRIu64 " min: ", minutes);
    }
}

static void
report(struct flow_round *round, const struct used_function *used)
{
    struct admin_bridge *admin = round->admin;
    const struct flow *flow = &used->flow;
    struct findings *findings = &admin->alerts.findings;
    if (flow->direction == POLICY_EXPORT && used->use->row != NULL && used->is_withdrawn &&
        flow_note_still_shared(round, flow->link, used->use->row)) {
        return;
    }
    struct finding finding = flow_begin_finding(admin, flow, FINDING_FUNCTION_LOST);
    const struct reason subject = finding_subject_of_function(&finding);
    finding.subject = span_from_text(subject.text);
    /* While a lost member explains the loss, only that member has an alert to acknowledge. */
    finding.is_acknowledged =
        are_acknowledged(admin, NOTED_LAST(findings, lost_members, finding.subject));
    if (!flow_losses_may_report(admin, &finding, &used->use->clock, subject.text)) {
        return;
    }
    struct flow_fault fault = { .cause = LINK_CAUSE_UNKNOWN };
    if (flow->direction == POLICY_IMPORT) {
        fault = flow_find_fault(round->admin, &used->flow);
        round->links[flow->link].blames_cluster |=
            flow->origin.size == 0 && fault.cause == LINK_CAUSE_CLUSTER;
        round->links[flow->link].lacks_cluster |=
            flow->origin.size == 0 &&
            (fault.cause == LINK_CAUSE_CLUSTER ||
                (fault.cause == LINK_CAUSE_UNKNOWN &&
                    bridge_link_stats(admin->bridge, flow->link).import_accepted == 0));
    }
    /* The condition dates the losses that the record lacks, as when the partner rejects an export. */
    const struct instant since = absences_since(admin->record, used->subject, false);
    finding.since = since;
    flow_conditions_date(round, &finding, finding.subject);
    finding.since = since.ns != 0 ? since : finding.since;
    struct reason message;
    reason_set(&message, "%s %.*s of link %.*s is gone after ",
        flow->direction == POLICY_EXPORT ? "Export" : "Import", SPAN_ARGS(flow->name),
        SPAN_ARGS(finding.link));
    add_calls(&message, admin, used->use);
    add_cause(&message, &finding, admin, used, &fault);
    findings_say(admin, &finding, "%s", message.text);
}

/* Only the callers see whether the local function serves them, so this raises no alert. */
static void
check_displaced(struct admin_bridge *admin, const struct used_function *used)
{
    uint64_t age_ns = wall_between(stored_wall(used->loss.at_ms), admin->alerts.findings.now.wall);
    if (age_ns >= USE_HOUR_NS || !absences_is_displaced(admin->record, used->subject)) {
        return;
    }
    struct finding finding = flow_begin_finding(admin, &used->flow, FINDING_IMPORT_DISPLACED);
    finding.subject = used->flow.name;
    flow_blame(admin, &used->flow, &finding, PARTY_CLUSTER, SPAN_NONE);
    if (admin->alerts.findings.next.counts[finding.kind][FINDING_SEVERITY_WARNING] <
        FINDINGS_OF_KIND_MAX) {
        findings_say(admin, &finding,
            "Import %.*s of link %.*s was in use, and a local function has displaced it",
            SPAN_ARGS(used->flow.name), SPAN_ARGS(finding.link));
    }
}

/* The search takes time in a large table, so it is repeated only when the link's rejections have changed. */
static void
tell_far_side(struct bridge *bridge, uint32_t session, struct function_use *use)
{
    const struct rib *rib = bridge_rib(bridge);
    if (use->reported != rib_report_version(rib, session)) {
        bridge_report_missed(bridge, session, use->names.link_function);
        use->reported = rib_report_version(rib, session);
    }
}

/* A missed function stays in use for reports. Only a silence ends its downtime, and not an acknowledgement. */
static void
update_record(struct admin_bridge *admin, const struct used_function *used, bool is_missed)
{
    const struct use_clock *clock = &used->use->clock;
    struct period outage;
    if (used->subject == NULL || clock->state == USE_SERVED) {
        return;
    }
    record_note_use(
        admin->record, used->subject, (uint32_t)(admin->record->now_ms / RECORD_DAY_MS));
    if (is_missed && clock->left_ns == 0 &&
        (clock->state == USE_SILENCED || admin_silences_name_function(admin, used->flow.name)) &&
        timeline_find_outage(admin->record, used->subject, &outage)) {
        record_retire(admin->record, used->subject);
    }
}

/* Whether the function was lost well before its link broke, and so for another reason. */
static bool
precedes_break(const struct admin_bridge *admin, const struct used_function *used)
{
    uint64_t age_ns = wall_between(stored_wall(used->loss.at_ms), admin->alerts.findings.now.wall);
    return used->use->is_lost && used->loss.state.is_gone &&
           age_ns >= FINDINGS_TOGETHER_S * SEC_NS &&
           !bridge_link_stats(admin->bridge, used->flow.link).disabled;
}

/* A link that is down or disabled explains the losses that it has caused. */
static void
check_function(struct flow_round *round, const struct used_function *used)
{
    struct admin_bridge *admin = round->admin;
    struct flow_link *link = &round->links[used->flow.link];
    bool is_import = used->flow.direction == POLICY_IMPORT;
    bool is_stranded = is_import && !link->is_up && !has_other_link(round, &used->flow);
    bool is_missed = !used->use->is_usual && is_lost(admin, used) &&
                     (link->is_up || (is_import && is_drained(admin, used->flow.link)) ||
                         precedes_break(admin, used));
    used->use->is_lost = is_missed;
    /* An acknowledgement outlasts a time in which a sibling hides the loss. */
    if (!is_missed && link->is_up &&
        !(used->loss.state.is_gone && used->use->clock.state == USE_ACKNOWLEDGED)) {
        flow_losses_set_state(admin, &used->use->clock, USE_SERVED);
    }
    update_record(admin, used, is_missed);
    if (used->use->clock.left_ns == 0) {
        if (is_missed) {
            report(round, used); /* only to the siblings */
        }
        return;
    }
    link->is_needed |= is_stranded;
    if (is_import && link->is_up && used->flow.origin.size > 0 &&
        (is_missed || used->import == NULL)) {
        note_broken_path(round, used);
    }
    if (is_stranded || (is_import && is_missed)) {
        NOTE(&admin->alerts.findings, lost_source, used->flow.name)->link =
            round_notes_copy(&admin->alerts.findings.notes, used->use->names.link);
    }
    if (!is_missed) {
        check_displaced(admin, used);
        return;
    }
    link->is_unreachable |= used->import != NULL && used->flow.origin.size == 0 &&
                            !may_lack_provider(bridge_rib(admin->bridge), used->import) &&
                            !rib_import_is_stale(bridge_rib(admin->bridge), used->import);
    link->is_silent |= rib_session_is_unreachable(bridge_rib(admin->bridge), used->session);
    report(round, used);
    if (link->is_up && is_import && used->is_withdrawn) {
        tell_far_side(admin->bridge, used->session, used->use);
    }
}

static void
check_use(struct flow_round *round, struct function_use *use)
{
    const struct usage *usage = &round->admin->state->usage;
    const struct function_names *names = &use->names;
    struct used_function used = {
        .flow = { false, names->direction, session_id_link(use->session), names->function,
            names->link_function, names->origin },
        .session = usage_session(usage, use->session),
        .use = use,
    };
    used.subject = flow_subject(round->admin, &used.flow);
    used.loss = absences_last_loss(round->admin->record, used.subject);
    if (use->usual_at_ms != used.loss.at_ms) {
        use->usual_at_ms = used.loss.at_ms;
        use->is_usual = absences_are_usual(round->admin->record, used.subject);
    }
    if (names->direction == POLICY_IMPORT) {
        used.import = rib_route_over(usage->rib, names->function, used.session);
        used.is_withdrawn = used.import == NULL;
    } else if (use->row != NULL && usage_has_link(usage, use->row)) {
        used.is_withdrawn = usage_is_withdrawn(usage, use->row);
        used.route_id = use->row->route_id;
    } else {
        const struct rib_export *route =
            rib_export_named(usage->rib, used.flow.link, names->function, names->link_function);
        used.is_withdrawn = route == NULL || rib_facts_lack_provider(kept_attributes(&route->out));
        used.route_id = route == NULL ? 0 : route->route_id;
    }
    check_function(round, &used);
}

/*
 * One finding for all of a partner's functions. It stays when the partner withdraws them, as it does once its connections time
 * out. A sibling's offer can then hide the loss for a moment.
 */
static void
check_partner(struct flow_round *round, const struct flow_link *link, struct span name)
{
    bool blames_cluster =
        link->blames_cluster || flow_conditions_has(round->admin, FLOW_BLAMES_CLUSTER, name);
    struct finding finding = { FINDING_PARTNER_UNREACHABLE, name, .link = name,
        .has_ended = !link->is_unreachable && !link->lacks_cluster };
    struct findings *findings = &round->admin->alerts.findings;
    /* A link that is down cannot show a repair. Its return may find the functions withdrawn, and so no longer unreachable. */
    finding.has_ended &= link->is_up || findings_standing_of(round->admin, &finding).firing == NULL;
    bool is_silent =
        findings_keep_party(findings, &finding, link->is_silent ? PARTY_PATH : PARTY_OF_ROW,
            finding.has_ended) == PARTY_PATH;
    finding.party = blames_cluster ? PARTY_PARTNER_CLUSTER : is_silent ? PARTY_PATH : PARTY_OF_ROW;
    if (finding.has_ended &&
        findings_has_lasted(findings, &finding, TIMER_ENDED, FINDINGS_PRESENT_S)) {
        return;
    }
    flow_conditions_date(round, &finding, name);
    if (blames_cluster) {
        (void)flow_conditions_note(round->admin, FLOW_BLAMES_CLUSTER, name);
    }
    if (link->is_up) {
        findings_say(round->admin, &finding, "link %.*s: the partner's bridge %s", SPAN_ARGS(name),
            blames_cluster ? "gets no answer from its cluster"
            : is_silent    ? "is silent, or the path to it is cut"
                           : "is silent, or gets no answer from its cluster");
    }
}

/* A reload may have removed the link since the round's first slice. */
static bool
has_link(const struct bridge *bridge, const struct function_use *use)
{
    uint32_t link = session_id_link(use->session);
    return use->session != SESSION_NONE && bridge_link_is_there(bridge, link) &&
           span_equal(bridge_link_name(bridge, link), use->names.link);
}

void
flow_functions_check(struct flow_round *round, size_t count)
{
    struct flow_table *table = round->table;
    struct function_uses *uses = &round->admin->state->uses;
    for (; uses->cursor->next != &uses->all; table->use_count++) {
        if (count-- == 0) {
            return;
        }
        uses->cursor = uses->cursor->next;
        struct function_use *use = CONTAINER_OF(uses->cursor, struct function_use, in_all);
        if (use_clock_is_watched(&use->clock) && has_link(round->admin->bridge, use)) {
            check_use(round, use);
        }
    }
    uses->cursor = NULL;
    table->use_count = 0;
    note_members(round->admin);
    for (uint32_t i = 0; admin_bridge_seek_link(round->admin, &i); i++) {
        const struct span name = bridge_link_name(round->admin->bridge, i);
        if (round->links[i].is_unreachable ||
            flow_conditions_has(round->admin, FINDING_PARTNER_UNREACHABLE, name)) {
            check_partner(round, &round->links[i], name);
        }
    }
}
