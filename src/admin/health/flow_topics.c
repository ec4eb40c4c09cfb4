/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_topics.c - the harm of an imported topic: an obstacle stops it, it has gone quiet, or it has lost its subscriber.
 *
 * No counter shows these, since this bridge loses nothing.
 */
#include <inttypes.h>

#include "admin/health/flows.h"
#include "admin/views/admin_topics.h"
#include "base/minmax.h"
#include "bridge/topics/origins/way_views.h"
#include "core/wire/pubsub.h"

/* A topic is steady after publications in so many rounds, over so long. */
#define STEADY_ROUNDS 20u
#define STEADY_NS     (600 * SEC_NS)

/* A topic is overdue after so many times its longest pause. A steady one is then quiet, but not before QUIET_MIN_NS. */
#define OVERDUE_PAUSES 5u
#define QUIET_MIN_NS   (120 * SEC_NS)

/* A kept topic may lack its subscriber for so long before it raises an alert. */
#define UNREAD_ALERT_S 180u

/* The most topics of a link that a round asks about. The link's other questions are left to functions. */
#define ASKED_MAX 96u
#define NAMED_MAX 5

/* ---- Arrivals ---- */

static uint64_t
quiet_limit_ns(const struct flow_pace *pace)
{
    return max_u64(OVERDUE_PAUSES * pace->longest_pause_ns, QUIET_MIN_NS);
}

static bool
is_frequent(const struct flow_pace *pace)
{
    return pace->rounds >= OVERDUE_PAUSES && pace->longest_pause_ns < FINDINGS_PRESENT_S * SEC_NS;
}

static void
note_pace(struct known_flow *known, struct instant at)
{
    struct flow_pace *pace = &known->pace;
    if (pace->rounds++ > 0 && known->open_since.ns <= pace->used_at.ns) {
        pace->watched_ns += instant_between(pace->used_at, at);
        pace->longest_pause_ns =
            max_u64(pace->longest_pause_ns, instant_between(pace->used_at, at));
    }
    pace->used_at = at;
    pace->in_use_until = instant_after(at, quiet_limit_ns(pace) + FLOW_IN_USE_NS);
    known->is_own = true;
    known->left_until.ns = 0;
}

static void
note_arrival(struct flow_round *round, uint32_t link, const struct recent_topic *seen)
{
    const struct bridge *bridge = round->admin->bridge;
    const struct policy *section =
        policy_section(rib_policy(bridge_rib(bridge), link), POLICY_TOPICS);
    struct link_way_names names;
    const struct text_list path = bridge_topic_path(bridge, link, POLICY_IMPORT, seen, &names);
    struct policy_verdict verdict;
    struct arena arena;
    arena_init(&arena, &round->table->mem);
    if (section != NULL && path.count > 0 &&
        policy_evaluate_item(section, POLICY_IMPORT, (struct policy_item){ seen->topic, &path },
            round->admin->alerts.findings.now.wall, &arena, &verdict) == POLICY_EVALUATED &&
        verdict.action == POLICY_ACCEPT) {
        const struct flow flow = { .is_topic = true,
            .name = verdict.out.identity.name,
            .remote_name = seen->topic,
            .origin = path.count > 1 ? path.items[0] : SPAN_NONE };
        /* A rule that was changed after the publication may give a name that nobody has used. */
        bool is_used = bridge_passes_topics(bridge) ||
                       bridge_find_subscriber(round->admin->bridge, flow.name, false).size > 0;
        struct known_flow *known =
            is_used ? flow_table_put(round->table, &flow, path.items[path.count - 1], seen->at)
                    : NULL;
        if (known != NULL && known->pace.used_at.ns < seen->at.ns) {
            note_pace(known, seen->at);
        }
    }
    arena_destroy(&arena);
}

void
flow_topics_note_arrivals(struct flow_round *round, uint32_t link)
{
    struct recent_topics recent;
    bridge_view_recent_topics(round->admin->bridge, link, POLICY_IMPORT, &recent);
    for (uint32_t i = recent.count; i-- > 0;) {
        const struct recent_topic *seen = &recent.items[i];
        if (seen->at.ns >= round->table->noted_at.ns &&
            (seen->result == TOPIC_PASSED || seen->result >= TOPIC_FIRST_LOSS)) {
            note_arrival(round, link, seen);
        }
    }
}

/* ---- Faults ---- */

static bool
matches(struct text_list patterns, struct span topic)
{
    bool is_found = false;
    for (uint32_t i = 0; i < patterns.count && !is_found; i++) {
        is_found = pubsub_topic_matches(patterns.items[i], topic, false);
    }
    return is_found;
}

/* The first import rule that can give the topic its name. Its id is empty if there is none. */
static struct topic_rule_view
find_rule(const struct bridge *bridge, const struct flow *flow)
{
    uint32_t count = bridge_view_topics(bridge, flow->link).sides[POLICY_IMPORT].rule_count;
    for (uint32_t i = 0; i < count; i++) {
        const struct topic_rule_view rule =
            bridge_view_topic_rule(bridge, flow->link, POLICY_IMPORT, i);
        if (matches(rule.matched, flow->remote_name) && matches(rule.resulting, flow->name)) {
            return rule;
        }
    }
    return (struct topic_rule_view){ .id = SPAN_NONE };
}

static struct admin_link
link_of(const struct flow_round *round, const struct flow *flow)
{
    return (struct admin_link){ .admin = round->admin,
        .stats = bridge_link_stats(round->admin->bridge, flow->link),
        .is_sum = true,
        .is_up = round->links[flow->link].is_up };
}

/* Whether the link's carrier is this bridge, or a sibling that lists its ways. */
static bool
knows_ways(const struct admin_link *link)
{
    const struct span partner = link->stats.federation;
    bool knows = admin_topics_is_carrying(link);
    EACH_SIBLING (sibling, &link->admin->alerts.findings.siblings) {
        knows |=
            sibling->slot->flows != NULL &&
            json_object_getn(sibling->carries, (const char *)partner.data, partner.size) != NULL;
    }
    return knows;
}

/* Find a fault that this bridge sees itself. */
static void
find_local_fault(const struct flow_round *round, const struct flow *flow, struct flow_fault *fault)
{
    const struct admin_link link = link_of(round, flow);
    const struct topic_obstacle obstacle = admin_topics_obstacle(&link, POLICY_IMPORT);
    if (obstacle.remedy != NULL) {
        *fault =
            (struct flow_fault){ .party = obstacle.kind == OBSTACLE_SLOW_SUBSCRIBER ? PARTY_CLUSTER
                                          : obstacle.kind == OBSTACLE_NO_CARRIER
                                              ? PARTY_BRIDGE
                                              : PARTY_PARTNER_BRIDGE };
        fault->text = obstacle.reason;
    } else if (fault->cause != LINK_CAUSE_NONE && flow->origin.size > 0 && knows_ways(&link) &&
               json_object_getn(round->taken, (const char *)flow->origin.data, flow->origin.size) ==
                   NULL) {
        *fault = (struct flow_fault){ .party = PARTY_PARTNER_CLUSTER,
            .text = { "the hub has no usable path to its origin" },
            .remedy = "ask the partner to run mpregctl doctor" };
    }
}

static struct flow_fault
find_fault(struct flow_round *round, const struct flow *flow, const struct topic_rule_view *rule)
{
    struct flow_link *link = &round->links[flow->link];
    struct flow_fault fault = { .cause = LINK_CAUSE_UNKNOWN };
    if (rule->id.size == 0) {
        fault = (struct flow_fault){ LINK_CAUSE_POLICY, PARTY_BRIDGE,
            .remedy = "compare the import rules in mpregctl topics with the subscriptions" };
        reason_set(&fault.text,
            "since a change of our policy, no import rule passes the partner's %.*s to a "
            "subscriber",
            SPAN_ARGS(flow->remote_name));
        return fault;
    }
    if (link->asked_count++ < ASKED_MAX) {
        fault = flow_find_fault(round->admin, flow);
    }
    if (fault.party == PARTY_OF_ROW) {
        find_local_fault(round, flow, &fault);
    }
    return fault;
}

/* ---- Findings ---- */

/* Silenced topics have their own places. So have those that stop after the alert has fired, or its acknowledgement would hide them. */
static void
report(struct admin_bridge *admin, const struct finding *finding)
{
    struct named_topics {
        uint32_t counts[2][2]; /* [stopped later][silenced] */
    };
    const struct now now = admin->alerts.findings.now;
    const struct finding_standing standing = findings_standing_of(admin, finding);
    const struct alert *firing = standing.firing;
    bool is_later =
        firing != NULL &&
        firing->fired_at.ns < now.wall.ns - (int64_t)instant_between(finding->since, now.mono);
    struct named_topics *named = NOTE(&admin->alerts.findings, named_topics, finding->link,
        .detail = finding->origin, .number = finding->kind);
    if (named->counts[is_later][standing.is_silenced]++ < NAMED_MAX) {
        findings_report(admin, finding);
    }
}

/* The topics of a link share one alert. A fault beyond the partner has one for each origin. */
static void
report_stopped(
    struct flow_round *round, const struct known_flow *known, const struct flow_fault *fault)
{
    const struct admin_link link = link_of(round, &known->is);
    struct finding finding = flow_begin_finding(round->admin, &known->is, FINDING_TOPICS_STOPPED);
    struct reason subject;
    struct reason cause;
    flow_blame_fault(round->admin, &known->is, &finding, fault);
    reason_set(&subject, "%.*s", SPAN_ARGS(finding.link));
    reason_set(&cause, "link %s: ", subject.text);
    if (finding.party_link.size > 0) {
        reason_add(&subject, ":%s", reason_escape(finding.origin).text);
    } else if (finding.party == PARTY_PARTNER_BRIDGE &&
               admin_session_topics(&link, POLICY_IMPORT).heard->export_fails) {
        finding.kind = FINDING_PARTNER_TOPICS_FAILING;
        reason_add(&cause, "the partner's bridge reports a fault, and ");
    }
    reason_add(&cause, "topic %s of %s does not arrive: %s", reason_escape(finding.topic).text,
        reason_escape(finding.origin).text, fault->text.text);
    finding.subject = span_from_text(subject.text);
    finding.cause = cause.text;
    finding.since = is_frequent(&known->pace) ? known->pace.used_at : known->stopped_since;
    flow_conditions_date(round, &finding, known->key);
    finding.has_ended = known->stopped_since.ns == 0;
    finding.alert_delay_s = known->open_since.ns < round->now.ns ? FINDINGS_AFTERMATH_S : 0;
    NOTE(&round->admin->alerts.findings, link_notes, finding.link)->has_stopped_topic = true;
    report(round->admin, &finding);
}

static void
check_quiet(struct flow_round *round, const struct known_flow *known, enum link_cause answer)
{
    const struct flow_pace *pace = &known->pace;
    const struct instant since = { max_u64(pace->used_at.ns, known->open_since.ns) };
    if (pace->rounds < STEADY_ROUNDS || pace->watched_ns < STEADY_NS ||
        instant_between(since, round->now) < quiet_limit_ns(pace)) {
        return;
    }
    struct finding finding = flow_begin_finding(round->admin, &known->is, FINDING_TOPIC_QUIET);
    const struct reason_escaped topic = reason_escape(known->is.remote_name);
    struct reason subject;
    struct reason cause;
    reason_set(&subject, "%.*s:%s", SPAN_ARGS(finding.link), topic.text);
    reason_set(&cause,
        "link %.*s: the partner's topic %s has not arrived for %" PRIu64
        " min; its longest pause before was %" PRIu64 " s",
        SPAN_ARGS(finding.link), topic.text,
        instant_between(pace->used_at, round->now) / (60 * SEC_NS),
        (pace->longest_pause_ns + SEC_NS / 2) / SEC_NS);
    if (answer == LINK_CAUSE_NONE) {
        flow_blame(round->admin, &known->is, &finding, PARTY_PARTNER_CLUSTER, finding.origin);
    }
    finding.subject = span_from_text(subject.text);
    finding.cause = cause.text;
    finding.since = pace->used_at;
    report(round->admin, &finding);
}

/* Whether a frequent topic has not returned after a long outage. The origin's servers may still have routes without it. */
static bool
awaits_return(const struct known_flow *known, struct instant now)
{
    return known->stopped_since.ns != 0 &&
           instant_between(known->stopped_since, now) >= FINDINGS_TOGETHER_S * SEC_NS &&
           instant_between(known->open_since, now) < FINDINGS_AFTERMATH_S * SEC_NS &&
           is_frequent(&known->pace);
}

static void
keep_in_use(struct known_flow *known, struct instant now)
{
    known->pace.in_use_until.ns = max_u64(known->pace.in_use_until.ns, now.ns + FLOW_IN_USE_NS);
}

static bool
has_broken_lately(const struct known_flow *known, struct instant now)
{
    return known->party == PARTY_PATH &&
           instant_between(known->open_since, now) < FINDINGS_TOGETHER_S * SEC_NS;
}

/* The topic's last obstacle, in these words. */
static struct flow_fault
recall_fault(const struct known_flow *known, struct span text, const char *remedy)
{
    struct flow_fault fault = { .party = known->party, .remedy = remedy };
    reason_set(&fault.text, "%.*s", SPAN_ARGS(text));
    reason_set(&fault.federation, "%.*s", SPAN_ARGS(known->party_federation));
    return fault;
}

/* An origin in a crash loop is never away for as long as the alert waits. So between the breaks, the finding stays as one that has stopped. */
static void
check_flapping(struct flow_round *round, const struct known_flow *known)
{
    if (!has_broken_lately(known, round->now) || !round->links[known->is.link].is_up ||
        !flow_conditions_has(round->admin, FLOW_FLAPPING, known->key)) {
        return;
    }
    (void)flow_conditions_note(round->admin, FLOW_FLAPPING, known->key);
    if (known->stopped_since.ns == 0 && instant_reached(known->left_until, round->now)) {
        const struct flow_fault fault = recall_fault(known,
            SPAN("a link on its way keeps breaking"), "ask the partner to run mpregctl doctor");
        report_stopped(round, known, &fault);
    }
}

static void
check_idle(struct flow_round *round, struct known_flow *known, const struct topic_rule_view *rule)
{
    struct flow_fault fault = find_fault(round, &known->is, rule);
    /* A silent link answers no inquiry, so the last obstacle stands until the link counts as down. */
    if (fault.is_own_link && fault.cause == LINK_CAUSE_DOWN && round->links[known->is.link].is_up &&
        known->stopped_since.ns != 0 && known->obstacle.size > 0) {
        fault = recall_fault(known, known->obstacle, NULL);
    }
    flow_table_set_text(round->table, &known->obstacle,
        fault.party == PARTY_OF_ROW || fault.is_own_link ? SPAN_NONE
                                                         : span_from_text(fault.text.text));
    /* Our own closed link is intended. And only its subscribers can tell whether a topic in transit has ended by agreement. */
    if ((fault.is_own_link && fault.cause == LINK_CAUSE_DISABLED) ||
        (fault.cause == LINK_CAUSE_POLICY && known->member.size == 0)) {
        known->open_since = round->now;
        known->stopped_since.ns = 0;
        known->party = PARTY_OF_ROW;
        return;
    }
    if (fault.cause == LINK_CAUSE_DOWN && !fault.is_own_link && known->is.origin.size > 0) {
        (void)flow_conditions_note(round->admin, FLOW_CUT_OFF, known->is.origin);
    }
    if (fault.party != PARTY_OF_ROW) {
        if (known->stopped_since.ns == 0 && fault.party == PARTY_PATH && !fault.is_own_link &&
            has_broken_lately(known, round->now)) {
            (void)flow_conditions_note(round->admin, FLOW_FLAPPING, known->key);
        }
        known->stopped_since = known->stopped_since.ns != 0 ? known->stopped_since : round->now;
        known->open_since = round->now;
        known->party = fault.party;
        flow_table_set_text(
            round->table, &known->party_federation, span_from_text(fault.federation.text));
        /* A rule may end a topic for good, but an outage lasts until it is repaired. */
        if (fault.cause == LINK_CAUSE_DOWN || fault.cause == LINK_CAUSE_CLUSTER) {
            keep_in_use(known, round->now);
        }
    } else if (awaits_return(known, round->now)) {
        fault = recall_fault(known, SPAN("it has not returned since the fault ended"),
            "wait: an MPREG server remembers for 30 s where a topic goes");
    } else {
        known->stopped_since.ns = 0;
    }
    if (!round->links[known->is.link].is_up || fault.is_own_link ||
        !instant_reached(known->left_until, round->now)) {
        return;
    }
    if (fault.party != PARTY_OF_ROW) {
        report_stopped(round, known, &fault);
    } else {
        check_quiet(round, known, fault.cause);
    }
}

/* The backlog of a kept topic grows at the partner, unless a rule has ended the topic. */
static void
check_unread(struct flow_round *round, struct known_flow *known, const struct topic_rule_view *rule)
{
    if (!rule->keeps || !member_has_provider(bridge_member(round->admin->bridge))) {
        return;
    }
    struct finding finding = flow_begin_finding(round->admin, &known->is, FINDING_TOPIC_UNREAD);
    const struct reason_escaped topic = reason_escape(finding.topic);
    struct reason subject;
    struct reason cause;
    reason_set(&subject, "%.*s:%s", SPAN_ARGS(finding.link), topic.text);
    reason_set(&cause,
        "link %.*s: the kept topic %s has lost its last subscriber; its publications wait only "
        "until the partner's backlog is full, and at most 5 minutes if they hold up other topics",
        SPAN_ARGS(finding.link), topic.text);
    flow_blame(round->admin, &known->is, &finding, PARTY_CLUSTER, SPAN_NONE);
    finding.subject = span_from_text(subject.text);
    finding.cause = cause.text;
    /* The time runs on while a sibling reports the topic, or the partner restarts. */
    flow_conditions_date(round, &finding, known->key);
    const struct flow_fault fault = find_fault(round, &known->is, rule);
    if (fault.party == PARTY_PARTNER_BRIDGE || fault.cause == LINK_CAUSE_POLICY ||
        fault.cause == LINK_CAUSE_DISABLED) {
        return;
    }
    /* The partner reports its losses to the link's carrier, which may leave this finding to an earlier carrier. */
    NOTE(&round->admin->alerts.findings, link_notes, finding.link)->has_unread_topic = true;
    if (!instant_reached(known->left_until, round->now)) {
        return;
    }
    /* The publisher may be gone too, which this side cannot see. So the warning ends after a day. */
    if (instant_between(known->pace.used_at, round->now) < 23 * FLOW_IN_USE_NS) {
        keep_in_use(known, round->now);
    }
    /* The alert's delay runs from the subscriber's leaving. A new process still needs time to learn of the subscribers. */
    finding.alert_delay_s = instant_between(finding.since, round->now) < UNREAD_ALERT_S * SEC_NS
                                ? UNREAD_ALERT_S
                                : FINDINGS_TOGETHER_S;
    report(round->admin, &finding);
}

/* The subscriber of a member that has stopped answering may still wait there, so that member's finding stays. false: no subscriber is reached. */
static bool
follow_subscriber(struct flow_round *round, struct known_flow *known, bool is_kept)
{
    struct findings *findings = &round->admin->alerts.findings;
    const struct span member =
        bridge_find_subscriber(round->admin->bridge, known->is.name, is_kept);
    bool is_cut_off =
        member.size == 0 && known->member.size > 0 &&
        !member_connected(bridge_member(round->admin->bridge), known->member) &&
        (known->is_cut_off || NOTED(findings, member_notes, known->member)->has_failed);
    round->table->has_news |= is_cut_off != known->is_cut_off;
    known->is_cut_off = is_cut_off;
    if (!is_cut_off) {
        flow_table_set_text(round->table, &known->member, member);
    } else if (!admin_silences_cover(
                   round->admin, (struct silence_subject){ .topic = known->is.name })) {
        findings_recall_member(findings, known->member);
    }
    return member.size > 0;
}

void
flow_topics_check(struct flow_round *round, struct known_flow *known)
{
    const struct topic_rule_view rule = find_rule(round->admin->bridge, &known->is);
    struct flow_link *link = &round->links[known->is.link];
    bool is_hub = bridge_passes_topics(round->admin->bridge);
    bool had_subscriber = known->member.size > 0;
    if (!follow_subscriber(round, known, rule.keeps) && !(is_hub && rule.is_wanted)) {
        known->open_since = round->now;
        known->stopped_since.ns = 0;
        /* The federations behind a hub warn of their own subscribers. */
        if (!is_hub || had_subscriber ||
            flow_conditions_has(round->admin, FINDING_TOPIC_UNREAD, known->key)) {
            check_unread(round, known, &rule);
        }
        return;
    }
    link->is_needed |= !link->is_up;
    uint64_t idle_s = instant_between(known->pace.used_at, round->now) / SEC_NS;
    if (idle_s >= FINDINGS_PRESENT_S) {
        check_idle(round, known, &rule);
    } else {
        known->stopped_since.ns = 0;
        /* An answer takes a round for each link, and the first finding should have the right party. */
        if (idle_s >= FINDINGS_PRESENT_S / 2) {
            (void)find_fault(round, &known->is, &rule);
        }
    }
    check_flapping(round, known);
}
