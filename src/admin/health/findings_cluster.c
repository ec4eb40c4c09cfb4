/* SPDX-License-Identifier: Apache-2.0 */
/* findings_cluster.c - findings about the members of the cluster, and about siblings. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"
#include "base/shell_quote.h"
#include "host/link/link_remedy.h"

/* The exports of a member are found lost within this time after its connection has timed out. */
#define EXPORTS_LOST_S 10u

/* A cluster that is lost again within this time is in a crash loop. */
#define CRASH_LOOP_S 15u

/* A member fails its slowest check, that of its listing, within this time after it has connected. */
#define MEMBER_CHECKED_NS (60 * SEC_NS)

uint64_t
findings_time_to_find_ns(struct span alert_name)
{
    return finding_row(finding_kind_of(alert_name))->is_about_member ? MEMBER_CHECKED_NS : 0;
}

/* FINDING_UNKNOWN: the member has no finding. */
static enum finding_kind
describe_check(const struct member_node *node, struct span own_url, struct reason *cause)
{
    reason_set(cause, "%s %.*s ",
        node->is_server      ? "Server"
        : node->known_status ? "Node"
                             : "Member",
        SPAN_ARGS(node->url));
    switch (node->check) {
    case MEMBER_CHECK_ABSENT:
        break;
    case MEMBER_CHECK_PASSED:
        /* A firewall that refuses new connections leaves the open ones, on which the checks pass. */
        reason_add(cause, "takes no new connection, so it misses publications: %s",
            reason_escape(node->feed_error).text);
        return node->feed_error.size > 0 ? FINDING_SERVER_NOT_DIALED : FINDING_UNKNOWN;
    case MEMBER_CHECK_DISCONNECTED:
        reason_add(
            cause, "runs, but has no connection with the bridge at %.*s: ", SPAN_ARGS(own_url));
        findings_add_dial_errors(cause, node);
        return FINDING_MEMBER_DISCONNECTED;
    case MEMBER_CHECK_SILENT:
        reason_add(
            cause, "is connected, but does not answer the bridge at %.*s", SPAN_ARGS(own_url));
        return FINDING_MEMBER_SILENT;
    case MEMBER_CHECK_OTHER_SECRET:
        reason_add(cause, "%s", gossip_signature_text(node->signature));
        return FINDING_GOSSIP_SECRET_DIFFERS;
    case MEMBER_CHECK_CANNOT_DIAL:
        reason_add(cause, "does not connect to %.*s, so it cannot call that bridge's imports",
            SPAN_ARGS(own_url));
        return FINDING_SERVER_CANNOT_DIAL;
    case MEMBER_CHECK_NOT_LISTED:
        reason_add(cause, "does not list the imports or the subscription of the bridge at %.*s",
            SPAN_ARGS(own_url));
        return FINDING_OFFERS_NOT_LISTED;
    case MEMBER_CHECK_NOT_DIALED:
        reason_add(cause, "cannot be dialed by this bridge, which therefore sends it no "
                          "publications, and one call at a time: ");
        findings_add_dial_errors(cause, node);
        return FINDING_SERVER_NOT_DIALED;
    }
    return FINDING_UNKNOWN;
}

/* Whether a sibling's finding says that it lacks the imports of a link. One that is closed here too is no loss. */
static bool
lacks_imports(const struct admin_bridge *admin, const struct finding_item *finding)
{
    struct bridge_link_stats link;
    return finding->kind == FINDING_LINK_DOWN ||
           (finding->kind == FINDING_LINK_CLOSED &&
               findings_find_link(admin, span_from_text(finding->link), &link) && !link.disabled &&
               !link.drained);
}

/* Whether a sibling that has taken over also has this bridge's imports: the same partners and policies, and their links up. */
static bool
siblings_have_imports(const struct admin_bridge *admin)
{
    bool has_all = json_array_size(admin->siblings.differences) == 0;
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        EACH_FINDING (finding, sibling->findings) {
            has_all = has_all && !lacks_imports(admin, finding);
        }
    }
    return has_all;
}

bool
findings_is_covered_outside_cluster(const struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    if (cluster_verdict_rounds(member)->had_member || member_has_provider(member)) {
        return false;
    }
    /* Bridges that have only each other count as working too. */
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        if (sibling->partners != NULL && !sibling->has_provider) {
            return false;
        }
    }
    bool has_cover = false;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        if (admin_partners_find_cover(admin, &link) != NULL) {
            has_cover = true;
        } else if (!link.disabled && !link.drained) {
            return false;
        }
    }
    return has_cover;
}

/* A silent connection times out after 40 s, and then the same fault has another form. So a member's finding keeps its kind. */
static struct member_notes *
note_failure(struct findings *findings, struct span url, enum finding_kind kind)
{
    const struct member_notes *last = NOTED_LAST(findings, member_notes, url);
    struct member_notes *notes = NOTE(findings, member_notes, url);
    notes->has_failed = true;
    notes->kind = last->has_failed && last->kind <= FINDING_OFFERS_NOT_LISTED ? last->kind : kind;
    return notes;
}

/* Whether a sibling that does the work has a fault with this member too. A deferral outlasts that, as when the only server freezes. */
static bool
fails_at_sibling(const struct admin_bridge *admin, struct span url)
{
    bool fails = false;
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        bool works = findings_find_at_sibling(
                         sibling, FINDING_DEFERRED, span_from_text(sibling->name)) == NULL;
        EACH_FINDING (item, sibling->findings) {
            fails |=
                works && finding_row(item->kind)->is_about_member && span_is(url, item->subject);
        }
    }
    return fails;
}

/* The kinds of allocation that have failed in the last FINDINGS_AFTERMATH_S. That time covers a member's next dial or check. */
struct shortage_notes {
    bool of_connections;
    bool of_messages;
};

static bool
has_grown_lately(const struct findings *findings, const char *name, uint64_t count)
{
    return counter_log_read(&findings->counters, name, SPAN_NONE, count, 0, findings->now.mono)
               .age_ns < FINDINGS_AFTERMATH_S * SEC_NS;
}

static void
note_shortage(struct admin_bridge *admin)
{
    struct findings *findings = &admin->alerts.findings;
    const struct member_stats stats = bridge_stats(admin->bridge).member;
    *NOTE(findings, shortage_notes, SPAN_NONE) = (struct shortage_notes){
        has_grown_lately(findings, "connections without memory", stats.connections_without_memory),
        has_grown_lately(findings, "messages without memory", stats.actions_lost),
    };
}

/* A member's fault is ours if our certificate or our lack of memory explains it. `cause` gets the finding's text. */
static void
blame_own_bridge(const struct findings *findings, struct finding *finding, struct reason *cause)
{
    const struct shortage_notes *shortage = NOTED(findings, shortage_notes, SPAN_NONE);
    bool is_of_connections =
        finding->kind != FINDING_MEMBER_SILENT && finding->kind != FINDING_OFFERS_NOT_LISTED;
    if (is_of_connections &&
        NOTED_LAST(findings, link_notes, SPAN_NONE)->has_expired_cluster_certificate) {
        reason_set(cause, "%s; our certificate of cluster.tls has expired", finding->cause);
        finding->remedy = "renew that certificate";
    } else if (is_of_connections
                   ? shortage->of_connections
                   : finding->kind == FINDING_OFFERS_NOT_LISTED && shortage->of_messages) {
        reason_set(cause, "%s; the bridge lacks memory for %s", finding->cause,
            is_of_connections ? "connections" : "messages");
        finding->remedy = finding_row(FINDING_MESSAGES_DROPPED)->remedy;
    } else {
        return;
    }
    finding->cause = cause->text;
    finding->party = PARTY_BRIDGE;
}

/* Whether a sibling has been connected for long enough to have checked the members. */
static bool
has_settled_sibling(const struct admin_bridge *admin)
{
    const struct findings *findings = &admin->alerts.findings;
    const struct member *member = bridge_member(admin->bridge);
    struct member_node node;
    bool has = false;
    for (size_t cursor = 0; member_next_node(member, &cursor, findings->now, &node);) {
        has |=
            member_is_bridge(member, node.url) && node.connected_ns >= FINDINGS_TOGETHER_S * SEC_NS;
    }
    return has;
}

/* A sibling that has just started takes all members for usable until its checks fail, so it ends no outage yet. */
static bool
is_cover_unproven(const struct admin_bridge *admin, const struct finding *finding)
{
    const struct alert *alert = findings_standing_of(admin, finding).firing;
    return alert != NULL && strcmp(alert->severity, "warning") != 0 && !has_settled_sibling(admin);
}

/* The outage of a bridge that a sibling has covered begins when that cover ends. */
static void
report_outage(struct admin_bridge *admin, struct finding finding)
{
    if (!finding.is_mild) {
        finding.since = findings_first_seen(&admin->alerts.findings, &finding, TIMER_GRAVE);
    }
    findings_report(admin, &finding);
}

static void
report_member(struct admin_bridge *admin, struct finding finding)
{
    struct reason cause;
    blame_own_bridge(&admin->alerts.findings, &finding, &cause);
    finding.remedy = finding.remedy != NULL ? finding.remedy : finding_row(finding.kind)->remedy;
    finding.is_uncovered = !siblings_have_imports(admin);
    finding.kind = note_failure(&admin->alerts.findings, finding.subject, finding.kind)->kind;
    finding.is_mild = finding.is_mild && !is_cover_unproven(admin, &finding) &&
                      !fails_at_sibling(admin, finding.subject);
    report_outage(admin, finding);
}

void
findings_recall_member(struct findings *findings, struct span url)
{
    note_failure(findings, url, FINDING_MEMBER_SILENT)->is_missed = true;
}

/* No sibling covers this fault, since the topics wait for all their subscribers. */
static void
report_awaited_member(struct admin_bridge *admin)
{
    const struct span url = bridge_awaited_member(admin->bridge);
    if (url.size > 0 && !NOTED(&admin->alerts.findings, member_notes, url)->has_failed) {
        struct reason cause;
        reason_set(&cause,
            "Member %.*s has stopped answering. The kept topics of its subscribers wait for up to "
            "5 minutes, also for other subscribers",
            SPAN_ARGS(url));
        report_member(admin, (struct finding){ FINDING_MEMBER_SILENT, url, .cause = cause.text });
    }
}

/*
 * The bridge forgets a member whose connection has timed out. The member's finding stays while the bridge lacks members, or lacks
 * exports or subscribers that went with this one. true: such a finding explains a lack of members.
 */
static bool
report_lost_members(
    struct admin_bridge *admin, bool lacks_members, bool has_cluster, bool is_covered)
{
    struct findings *findings = &admin->alerts.findings;
    bool explains = false;
    NOTES_EACH (member_notes, last, &findings->notes.last) {
        const struct span url = round_notes_key(last)->name;
        struct reason cause;
        const struct finding finding = { FINDING_MEMBER_SILENT, url, .cause = cause.text,
            .is_mild = is_covered };
        if (last->has_failed && !NOTED(findings, member_notes, url)->has_failed &&
            !member_connected(bridge_member(admin->bridge), url) &&
            (lacks_members ||
                !findings_has_lasted(findings, &finding, TIMER_ENDED, EXPORTS_LOST_S) ||
                last->is_missed)) {
            reason_set(&cause,
                "Member %.*s has stopped answering, and has no connection with the bridge",
                SPAN_ARGS(url));
            report_member(admin, finding);
            bool is_outlived =
                last->is_outlived || (has_cluster && findings_has_lasted(findings, &finding,
                                                         TIMER_COVERED, EXPORTS_LOST_S));
            NOTE(findings, member_notes, url)->is_outlived = is_outlived;
            explains |= !is_outlived;
        }
    }
    report_awaited_member(admin);
    return explains;
}

/* Empty: no known sibling has this URL. */
static struct span
find_sibling_name(const struct admin_bridge *admin, struct span url)
{
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        if (span_is(url, sibling->url)) {
            return span_from_text(sibling->name);
        }
    }
    return SPAN_NONE;
}

/* true: a member has failed its check, which explains the verdict. */
static bool
check_members(struct admin_bridge *admin, bool is_covered)
{
    const struct member *member = bridge_member(admin->bridge);
    struct member_node node;
    bool has_failure = false;
    for (size_t cursor = 0; member_next_node(member, &cursor, admin->alerts.findings.now, &node);) {
        struct reason cause;
        struct finding finding = { describe_check(&node, member_config_of(member)->url, &cause),
            node.url, .cause = cause.text, .is_mild = is_covered };
        if (finding.kind != FINDING_UNKNOWN) {
            if (node.check == MEMBER_CHECK_DISCONNECTED || node.check == MEMBER_CHECK_NOT_DIALED) {
                finding.remedy = findings_address_remedy(&node, member_config_of(member));
            }
            report_member(admin, finding);
            has_failure = true;
        }
        if (node.clock_differs && (node.dialed_up || node.inbound_up)) {
            reason_set(&cause, "node %.*s", SPAN_ARGS(node.url));
            findings_report_clock(admin,
                (struct finding){
                    .subject = node.url, .party_link = find_sibling_name(admin, node.url) },
                cause.text, node.clock_offset_ns);
        }
    }
    return has_failure;
}

/* Whether the cluster is meant to have a server or node: a seed that does not answer is no known sibling. */
static bool
expects_member(const struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    const struct text_list *seeds = &member_config_of(member)->seeds;
    struct member_seed seed;
    struct member_node node;
    bool expects = false;
    for (size_t cursor = 0; member_next_missing_seed(member, &cursor, &seed);) {
        expects = expects || find_sibling_name(admin, seed.url).size == 0;
    }
    for (size_t cursor = 0; member_next_node(member, &cursor, admin->alerts.findings.now, &node);) {
        expects = expects || (text_list_has(seeds, node.url) && !node.dialed_up &&
                                 !node.inbound_up && !member_is_bridge(member, node.url) &&
                                 find_sibling_name(admin, node.url).size == 0);
    }
    return expects;
}

/* Whether the cluster consists of bridges, as at a hub. Such a bridge loses its last connection with its sibling, and works on. */
static bool
has_only_siblings(const struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    const struct member_config *config = member_config_of(member);
    bool has_only = config->seeds.count > 0 && !cluster_verdict_rounds(member)->had_member;
    for (uint32_t i = 0; has_only && i < config->seeds.count; i++) {
        has_only = span_equal(config->seeds.items[i], config->url) ||
                   find_sibling_name(admin, config->seeds.items[i]).size > 0;
    }
    return has_only;
}

static void
check_skipped(struct admin_bridge *admin)
{
    const struct skipped_entry *first = NULL;
    size_t count = 0;
    LIST_EACH (const struct skipped_entry, entry,
        &member_skipped(bridge_member(admin->bridge))->entries, link) {
        first = count++ == 0 ? entry : first;
    }
    if (first != NULL) {
        findings_say(admin, FINDING_OF_BRIDGE(FINDING_ADVERTISEMENTS_SKIPPED),
            "advertisements that the bridge cannot read: %zu%s, such as %s of %s (%s: %s)", count,
            count == SKIPPED_MAX ? " or more" : "", reason_escape(first->is.name).text,
            reason_escape(first->is.node.node_id).text, first->is.fault.key,
            message_result_name(first->is.fault.result));
    }
}

/* A server would drop such an advertisement, so the bridge does not send it. Callers get "not found" from the server alone. */
static void
check_conflicts(struct admin_bridge *admin)
{
    const struct rib_offer *first = NULL;
    size_t count = 0;
    for (const struct rib_offer *offer = NULL;
         (offer = rib_next_conflict(bridge_rib(admin->bridge), offer)) != NULL;) {
        if (!admin_silences_cover(
                admin, (struct silence_subject){ .function = rib_offer_identity(offer).name })) {
            first = count++ == 0 ? offer : first;
        }
    }
    if (count > 0) {
        findings_say(admin, FINDING_OF_BRIDGE(FINDING_IMPORT_CONFLICTS),
            "imports that are not offered, since their name or function_id conflicts with the "
            "cluster's: %zu, such as %s",
            count, reason_escape(rib_offer_identity(first).name).text);
    }
}

/* The first federation whose topics this bridge imports, and that `sibling` carries too unless it is NULL. Empty: there is none. */
static struct span
find_carried(const struct admin_bridge *admin, const struct sibling_view *sibling)
{
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        if (!admin_bridge_is_carrying(admin, i)) {
            continue;
        }
        const struct span name = bridge_link_stats(admin->bridge, i).federation;
        if (sibling == NULL ||
            json_object_getn(sibling->carries, (const char *)name.data, name.size) != NULL) {
            return name;
        }
    }
    return SPAN_NONE;
}

static void
check_answer(struct admin_bridge *admin, const struct sibling_view *sibling)
{
    const struct span federation =
        json_object_size(sibling->carries) > 0 ? find_carried(admin, sibling) : SPAN_NONE;
    if (federation.size > 0) {
        findings_say(admin, FINDING_OF(FINDING_TWO_CARRIERS, span_from_text(sibling->name)),
            "%s carries the topics of %.*s too, so subscribers get two copies", sibling->name,
            SPAN_ARGS(federation));
    }
    /* The sibling must answer, since the former URL of a bridge that has moved has our name too. */
    if (sibling->partners != NULL && span_is(admin->name, sibling->name)) {
        findings_say(admin, FINDING_OF_BRIDGE(FINDING_BRIDGE_CLONED),
            "Two processes run as one bridge: %s, at %s and at %s", sibling->name,
            admin->siblings.channel.url, sibling->url);
    }
}

static void
report_unreachable(struct admin_bridge *admin, const struct sibling_view *sibling)
{
    const char *name = sibling->name;
    enum conn_cause refusal = sibling->slot->refusal.cause;
    struct reason cause;
    struct reason remedy = {
        "run mpreg-bridge --check on both bridges, and compare bridge.federation. If it differs, "
        "give it no authority: correct "
        "that name, or the cluster of one bridge. "
        "If it is the same, give it the present authority: "
        "docs/tasks/second-bridge.md#keep-them-alike; "
        "with a company's certificates, all siblings need the same issuing authority"
    };
    if (conn_cause_is_invalid_certificate(refusal) || refusal == CONN_CAUSE_REVOCATION_LIST) {
        reason_set(&remedy, "%s", link_remedy(refusal));
    } else if (!conn_cause_is_distrust(refusal)) {
        reason_set(&remedy, "%s; if it is gone for good: mpregctl status --forget %s",
            finding_row(FINDING_SIBLING_UNREACHABLE)->remedy, shell_quote(name).text);
    }
    reason_set(&cause, "%s cannot be asked: %s", name, sibling->error);
    const struct span carried = find_carried(admin, NULL);
    if (carried.size > 0) {
        reason_add(&cause,
            "; if it runs, it may carry the topics of %.*s too, and subscribers get two copies",
            SPAN_ARGS(carried));
    }
    bool is_ours = refusal == CONN_CAUSE_EXPIRED &&
                   findings_has_expired_certificate(&admin->alerts.findings, SPAN(""));
    findings_report(
        admin, &(struct finding){ FINDING_SIBLING_UNREACHABLE, span_from_text(name),
                   .cause = cause.text, .code.cause = finding_code_of(refusal, false).cause,
                   .remedy = remedy.text, .party_link = is_ours ? admin->name : SPAN_NONE });
}

/* Whether this bridge has ever been in its cluster. A remembered member shows that an earlier process was. */
static bool
has_ever_joined(const struct member *member)
{
    struct member_known known;
    return cluster_verdict_rounds(member)->had_member ||
           member_next_known(member, &(size_t){ 0 }, &known);
}

/*
 * A member that crashes again and again is never gone for as long as the alert waits. So after a second loss, the finding stays
 * between the losses as one that has stopped, which keeps its alert pending.
 */
static void
check_cluster_lost(struct admin_bridge *admin, bool is_lost, bool is_covered)
{
    struct findings *findings = &admin->alerts.findings;
    struct reason cause;
    struct finding finding = { .kind = FINDING_CLUSTER_LOST,
        .cause = "No MPREG server or node of the cluster is connected",
        .is_mild = is_covered,
        .is_uncovered = !siblings_have_imports(admin),
        .has_ended = !is_lost };
    bool was_back = findings->cluster.is_back;
    findings->cluster.is_back = !is_lost && (was_back || findings->cluster.is_lost) &&
                                !findings_has_lasted(findings, &finding, TIMER_ENDED, CRASH_LOOP_S);
    findings->cluster.is_lost = is_lost;
    findings->cluster.is_in_crash_loop = findings->cluster.is_in_crash_loop
                                             ? is_lost || findings->cluster.is_back
                                             : is_lost && was_back;
    if (is_lost || findings->cluster.is_in_crash_loop) {
        blame_own_bridge(findings, &finding, &cause);
        if (finding.party == PARTY_OF_ROW && !has_ever_joined(bridge_member(admin->bridge))) {
            findings_blame_foreign_seed(admin, &finding, &cause);
        }
        report_outage(admin, finding);
    }
}

/* Whether a new process still waits for the first result of its dials. Each round must ask. */
static bool
is_joining(struct admin_bridge *admin)
{
    struct findings *findings = &admin->alerts.findings;
    const struct member *member = bridge_member(admin->bridge);
    struct member_seed seed;
    size_t cursor = 0;
    findings->cluster.has_tried_to_join |=
        member_has_provider(member) || member_next_missing_seed(member, &cursor, &seed);
    return !findings->cluster.has_tried_to_join &&
           findings_is_young(admin, FINDINGS_PRESENT_S * SEC_NS);
}

void
findings_check_cluster(struct admin_bridge *admin)
{
    const struct member *member = bridge_member(admin->bridge);
    enum cluster_verdict verdict = cluster_verdict(member);
    bool is_deferred = verdict == CLUSTER_DEFERRED;
    bool is_covered =
        (is_deferred || findings_is_covered_outside_cluster(admin)) && siblings_have_imports(admin);
    bool lacks_member =
        verdict == CLUSTER_LOST
            ? !has_only_siblings(admin)
            : !member_has_provider(member) && (verdict != CLUSTER_USABLE || expects_member(admin));
    note_shortage(admin);
    bool has_failure = check_members(admin, is_covered);
    bool is_explained = report_lost_members(admin, !has_failure && (lacks_member || is_deferred),
                            !lacks_member && member_has_provider(member), is_covered) ||
                        has_failure;
    findings_check_entry(admin);
    findings_check_dialects(admin);
    check_skipped(admin);
    check_conflicts(admin);
    /* A stop neither loses the cluster, nor brings a lost one back. */
    bool is_of_stop = bridge_is_stopping(admin->bridge) && !admin->alerts.findings.cluster.is_lost;
    check_cluster_lost(
        admin, !is_joining(admin) && lacks_member && !is_explained && !is_of_stop, is_covered);
    if (is_deferred) {
        findings_report(
            admin, FINDING_OF_BRIDGE(FINDING_DEFERRED, .cause = cluster_verdict_reason(verdict)));
    }
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        check_answer(admin, sibling);
        if (sibling->error[0] != '\0' && sibling->partner[0] == '\0') {
            report_unreachable(admin, sibling);
        }
    }
    findings_check_unshared(admin);
}
