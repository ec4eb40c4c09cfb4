/* SPDX-License-Identifier: Apache-2.0 */
/* findings.c - the list of one round, and the alerts that its findings raise. */
#include "admin/health/findings.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "admin/views/admin_bridge.h"
#include "core/member/peers/roster.h"

#define CLOCK_OFFSET_MAX_NS ((int64_t)ROSTER_CLOCK_OFFSET_MAX_NS)

void
findings_begin_round(struct admin_bridge *admin, struct now now)
{
    struct findings *findings = &admin->alerts.findings;
    findings_resume_round(admin, now);
    findings->next = (struct finding_results){ .has_begun = true,
        .messages = json_object(),
        .acknowledged = json_object(),
        .runs = json_object() };
    counter_log_begin_round(&findings->counters);
}

void
findings_pause_round(struct findings *findings)
{
    findings->next.is_incomplete |= json_memory_has_failed();
    sibling_views_destroy(&findings->siblings);
}

void
findings_resume_round(struct admin_bridge *admin, struct now now)
{
    json_memory_begin_task();
    admin->alerts.findings.now = now;
    sibling_views_read(&admin->alerts.findings.siblings, admin);
}

bool
findings_is_young(const struct admin_bridge *admin, uint64_t age_ns)
{
    return instant_between(admin->admin.started.mono, admin->alerts.findings.now.mono) < age_ns;
}

static void
release_results(struct finding_results *results)
{
    json_decref(results->messages);
    json_decref(results->runs);
    json_decref(results->acknowledged);
}

void
findings_destroy(struct findings *findings)
{
    release_results(&findings->shown);
    release_results(&findings->next);
    sibling_views_destroy(&findings->siblings);
    round_notes_destroy(&findings->notes);
    counter_log_destroy(&findings->counters);
}

static struct span
subject_of(const struct admin_bridge *admin, const struct finding *finding)
{
    return finding->subject.size > 0 ? finding->subject : admin->name;
}

static enum finding_party
party_of(const struct finding *finding)
{
    return finding->party != PARTY_OF_ROW ? finding->party : finding_row(finding->kind)->party;
}

/* An alert for lasting harm stays pending once the harm has stopped. It fires if the harm returns. */
static bool
waits_for_harm(const struct finding *finding)
{
    return finding->has_ended &&
           (finding->rule != NULL || finding_row(finding->kind)->fires_after_s > 0);
}

/* The rule's limit, in the unit of its alert's value. */
static int64_t
limit_billionths_of(const struct config_alert *rule)
{
    static const int64_t units[CONDITION_COUNT] = { [CONDITION_AVAILABILITY] = 1000,
        [CONDITION_FAILURES] = 1000,
        [CONDITION_SUCCESS_RATE] = 1000,
        [CONDITION_PRUNES] = SEC_NS,
        [CONDITION_CERTIFICATE] = 1,
        [CONDITION_LATENCY] = 1 };
    return rule->when == CONDITION_LINK_DOWN ? (int64_t)SEC_NS
                                             : (int64_t)rule->limit_value * units[rule->when];
}

/* The finding's own alert under `rule`, or with NULL its built-in one. Its condition is NULL if there is none. */
static struct alert_fault
describe_alert(const struct admin_bridge *admin, const struct finding *finding,
    const struct config_alert *rule)
{
    const struct finding_row *row = finding_row(finding->kind);
    struct alert_fault fault = {
        .rule = span_from_text(finding_row(finding_alert_kind(finding->kind))->id),
        .subject =
            finding->alert_subject.size > 0 ? finding->alert_subject : subject_of(admin, finding),
        .condition = row->condition,
        .severity = finding->is_mild ? "warning" : row->severity,
        .for_ns =
            finding->function.is_down ? 0 : (row->fires_after_s + finding->alert_delay_s) * SEC_NS,
        .value_billionths = finding->value_billionths,
        .message = finding->alert_message != NULL ? finding->alert_message : finding->cause,
        .keeps_message = finding->is_returning,
        /* The finding with that subject may have the present fault. */
        .yields_message = rule == NULL && finding->alert_subject.size > 0 && finding->has_ended,
        .has_stopped = finding->has_ended,
    };
    if (rule != NULL) {
        bool only_warns = finding_is_covered(finding) && strcmp(rule->severity, "critical") == 0;
        fault.rule = span_from_text(rule->name);
        fault.condition = config_condition_name(rule->when);
        fault.severity = only_warns ? "warning" : rule->severity;
        fault.for_ns = rule->for_ns;
        fault.limit_billionths = limit_billionths_of(rule);
    }
    fault.for_ns = waits_for_harm(finding) ? UINT64_MAX : fault.for_ns;
    fault.condition = admin->alerts.config->enabled ? fault.condition : NULL;
    return fault;
}

static const struct alert *
find_firing(const struct admin_bridge *admin, const struct alert_fault *fault)
{
    return fault->condition == NULL ? NULL : alert_book_find_firing(&admin->alerts.book, fault);
}

static bool
is_acknowledged(const struct alert *alert)
{
    return alert != NULL && alert->acknowledged_at.ns != 0;
}

static enum finding_severity
severity_of(struct findings *findings, const struct finding *finding, const struct alert *alert,
    bool is_known)
{
    const struct finding_row *row = finding_row(finding->kind);
    bool alerts = alert != NULL && (alert->state == ALERT_FIRING || !waits_for_harm(finding));
    if (row->impact == FINDING_NOTE || (finding->has_ended && !alerts && !finding->needs_repair)) {
        return FINDING_SEVERITY_NOTE;
    }
    /* An acknowledgement or a silence cannot make a broken bridge look healthy. */
    if ((is_known || is_acknowledged(alert)) && row->impact != FINDING_BRIDGE_FAILS) {
        return FINDING_SEVERITY_ACKNOWLEDGED;
    }
    /* The timer runs on while the harm pauses, as when a fault changes its form. */
    bool fails = row->impact != FINDING_WARNING && !finding->is_mild &&
                 findings_has_lasted(findings, finding, TIMER_GRAVE, row->fails_after_s) &&
                 !finding->has_ended;
    return fails ? FINDING_SEVERITY_FAILED : FINDING_SEVERITY_WARNING;
}

/* The finding of a lost function or stopped topic pauses while its link is down, and its alert does not. */
static struct instant
find_start(struct admin_bridge *admin, const struct finding *finding)
{
    const struct instant since =
        finding->since.ns != 0 ? finding->since
                               : findings_first_seen(&admin->alerts.findings, finding, TIMER_FOUND);
    /* Imported topics, which have an origin, share their alert, and each has its own start. */
    bool has_own_alert = finding->kind == FINDING_FUNCTION_LOST ||
                         (finding->kind == FINDING_TOPICS_STOPPED && finding->origin.size == 0);
    const struct alert *alert = has_own_alert ? findings_standing_of(admin, finding).own : NULL;
    if (alert == NULL) {
        return since;
    }
    /* Only the wall time of a restored alert goes back before this process. */
    const struct now started = admin->admin.started;
    return instant_earlier(since, alert->began_at.ns < started.wall.ns
                                      ? findings_instant_of(started, alert->began_at)
                                      : alert->since);
}

static const char *
keep(struct findings *findings, struct span text)
{
    return (const char *)round_notes_copy(&findings->notes, text).data;
}

static void
append(struct admin_bridge *admin, const struct finding *finding, const struct alert *alert,
    enum finding_severity severity, const char *explained_by)
{
    struct findings *findings = &admin->alerts.findings;
    const struct finding_row *row = finding_row(finding->kind);
    const struct finding_function *function = &finding->function;
    int64_t since_ns =
        finding->dated_at.ns != 0
            ? finding->dated_at.ns
            : findings->now.wall.ns -
                  (int64_t)instant_between(find_start(admin, finding), findings->now.mono);
    struct reason cause;
    struct reason runbook;
    reason_set(&cause, "%s%s", finding->cause, finding->has_ended ? "; that has stopped" : "");
    if (explained_by != NULL && strcmp(explained_by, FINDING_SILENCED) == 0) {
        reason_add(&cause, "; this is silenced (see mpregctl silence)");
    }
    reason_set(&runbook, "docs/runbook/symptoms.md#%s", row->runbook);
    const struct finding_item item = { finding->kind, severity, party_of(finding), finding->code,
        /* Siblings get milliseconds, and must put the findings into the same order. */
        .since = { since_ns > 0 ? since_ns - since_ns % (int64_t)MS_NS : 0 }, .id = row->id,
        .bridge = keep(findings, admin->name),
        .subject = keep(findings, subject_of(admin, finding)),
        .link = keep(findings, finding->link), .party_link = keep(findings, finding->party_link),
        .party_federation = keep(findings, finding->party_federation),
        .origin = keep(findings, finding->origin), .topic = keep(findings, finding->topic),
        .function = keep(findings, function->name),
        .direction = function->direction != NULL ? function->direction : "",
        .error_type = keep(findings, span_from_text(function->error_type)),
        .rule_id = keep(findings, finding->rule_id),
        .alert = alert != NULL ? keep(findings, span_from_text(alert->id)) : "",
        .explained_by = explained_by != NULL ? explained_by : "",
        .cause = keep(findings, span_from_text(cause.text)),
        .remedy =
            finding->remedy != NULL ? keep(findings, span_from_text(finding->remedy)) : row->remedy,
        .group = row->group, .runbook = keep(findings, span_from_text(runbook.text)),
        .function_count = function->count, .is_covered = finding_is_covered(finding),
        .is_uncovered = finding->is_uncovered, .is_uncertain = finding->is_uncertain,
        .has_stopped = finding->has_ended };
    *NOTE(findings, finding_item, SPAN_NONE, .number = findings->next.item_count++) = item;
    if (function->error_message != NULL) {
        (void)json_object_set_new(findings->next.messages, item.subject,
            json_pack("{s:o}", item.error_type, admin_string(function->error_message)));
    }
}

bool
findings_is_silenced(const struct admin_bridge *admin, const struct finding *finding)
{
    /* A silence can name a function on one link alone, by the subject LINK:DIRECTION:NAME. */
    if (finding->function.name.size > 0 &&
        admin_silences_cover(admin, (struct silence_subject){ .function = finding->subject })) {
        return true;
    }
    return admin_silences_cover(
        admin, (struct silence_subject){ .link = finding->link,
                   .function = finding->function.name,
                   .topic = finding->topic,
                   .sibling = finding_row(finding->kind)->is_about_bridge ? finding->subject
                                                                          : SPAN_NONE });
}

struct finding_standing
findings_standing_of(const struct admin_bridge *admin, const struct finding *finding)
{
    struct alert_fault fault = describe_alert(admin, finding, finding->rule);
    struct finding_standing standing = { .own = find_firing(admin, &fault),
        .shares_alert = finding_group_is_sharing(&admin->alerts.findings, finding),
        .is_silenced = findings_is_silenced(admin, finding) };
    if (finding->function.direction != NULL) {
        const struct reason group = finding_group_subject(finding);
        fault.subject = group.text[0] != '\0' ? span_from_text(group.text) : admin->name;
        standing.of_group = find_firing(admin, &fault);
    }
    standing.firing = standing.shares_alert ? standing.of_group : standing.own;
    standing.is_acknowledged = finding->is_acknowledged || is_acknowledged(standing.firing) ||
                               is_acknowledged(standing.own);
    return standing;
}

/* A fault that has changed its form must not look resolved. Of the faults of topics, only that of one topic at the partner's bridge changes it. */
static void
keep_former_alert(struct admin_bridge *admin, struct finding finding)
{
    const struct finding_row *row = finding_row(finding.kind);
    if (row->succeeds == 0 ||
        (row->harm == HARM_TOPICS &&
            (finding.topic.size == 0 || party_of(&finding) != PARTY_PARTNER_BRIDGE))) {
        return;
    }
    finding.kind = row->succeeds;
    const struct alert_fault fault = describe_alert(admin, &finding, finding.rule);
    if (find_firing(admin, &fault) != NULL) {
        (void)alert_book_tell(&admin->alerts.book, &fault, admin->alerts.findings.now);
    }
}

/* Raise the finding's alert, which may be its group's. An alert that fires already must not look resolved, so `may_begin` only holds back a new one. */
static const struct alert *
raise_alert(struct admin_bridge *admin, const struct finding *finding, struct alert_fault fault,
    bool may_begin)
{
    fault.item = !may_begin                     ? SPAN_NONE
                 : finding->alert_item.size > 0 ? finding->alert_item
                                                : finding->topic;
    fault.item_cause = party_of(finding);
    fault.is_item_known = findings_is_young(admin, ALERT_RESTORED_NS);
    /* A stopped topic has a delay only while its way is open: after a fault, or between two breaks. */
    fault.is_item_leaving = finding_row(finding->kind)->harm == HARM_TOPICS &&
                            finding->topic.size > 0 && finding->alert_delay_s > 0;
    return (may_begin && fault.condition != NULL) || find_firing(admin, &fault) != NULL
               ? alert_book_tell(&admin->alerts.book, &fault, admin->alerts.findings.now)
               : NULL;
}

bool
findings_is_link_selected(const struct config_alert *rule, struct span link)
{
    return rule->link_count == 0 || span_is_one_of(link, rule->links, rule->link_count);
}

bool
findings_raise_rules(struct admin_bridge *admin, const struct finding *finding)
{
    const struct config_alerts *config = admin->alerts.config;
    const struct finding_row *row = finding_row(finding->kind);
    /* The silence of a link does not cover its certificates, whose end no work on it explains. */
    const struct silence_subject subject = {
        .link = row->selected_by == CONDITION_CERTIFICATE ? SPAN_NONE : finding->link
    };
    uint32_t firing_count = 0;
    uint32_t acknowledged_count = 0;
    for (size_t i = 0; row->is_selectable && i < config->rule_count; i++) {
        const struct config_alert *rule = &config->rules[i];
        if (rule->when == row->selected_by && findings_is_link_selected(rule, finding->link) &&
            (rule->when != CONDITION_CERTIFICATE ||
                finding->value_billionths <= limit_billionths_of(rule))) {
            const struct alert *alert = raise_alert(admin, finding,
                describe_alert(admin, finding, rule), !admin_silences_cover(admin, subject));
            firing_count += alert != NULL && alert->state == ALERT_FIRING;
            acknowledged_count += is_acknowledged(alert);
        }
    }
    return firing_count > 0 && acknowledged_count == firing_count;
}

/*
 * Raise the alert of a function's group, and beside it the function's own, since receivers select either by its subject. Returns the
 * first. *own becomes the second; or NULL.
 */
static const struct alert *
raise_shared_alert(struct admin_bridge *admin, const struct finding *finding,
    struct alert_fault fault, bool may_begin, const struct alert **own)
{
    const struct reason subject = finding_group_subject(finding);
    struct reason message;
    struct alert_fault of_group = fault;
    of_group.subject = subject.text[0] != '\0' ? span_from_text(subject.text) : admin->name;
    of_group.keeps_message =
        !finding_group_write_message(&admin->alerts.findings, finding, &message);
    of_group.message = message.text;
    of_group.is_summary = true;
    of_group.yields_message = false;
    const struct alert *shared = raise_alert(admin, finding, of_group, may_begin);
    fault.part_of = shared == NULL ? 0 : shared->number;
    *own =
        raise_alert(admin, finding, fault, may_begin && shared != NULL && !is_acknowledged(shared));
    return shared;
}

void
findings_report(struct admin_bridge *admin, const struct finding *finding)
{
    struct findings *findings = &admin->alerts.findings;
    const struct finding_standing standing = findings_standing_of(admin, finding);
    const char *explained_by = findings_explain(findings, finding, &standing);
    bool is_known = !finding->is_of_new_partner && findings_raise_rules(admin, finding);
    struct alert_fault fault = describe_alert(admin, finding, finding->rule);
    /* A rule that stands for the finding's alerts may end before it fires, so their time runs meanwhile. */
    bool yields = finding->kind == FINDING_CALLS_REFUSED && finding->rule == NULL &&
                  !finding->function.is_down &&
                  NOTED(findings, link_notes, finding->link)->has_failures_rule;
    fault.for_ns = yields ? UINT64_MAX : fault.for_ns;
    const struct alert *own = NULL;
    const struct alert *alert =
        standing.shares_alert
            ? raise_shared_alert(admin, finding, fault, explained_by == NULL, &own)
            : raise_alert(admin, finding, fault, explained_by == NULL);
    alert = yields && standing.firing == NULL ? NULL : alert;
    if (alert == NULL || alert->state == ALERT_PENDING) {
        keep_former_alert(admin, *finding);
    }
    if (fault.condition != NULL) {
        /* After a restart, a function's own alert and its group's both fire before it has joined. */
        bool is_apart = standing.firing != NULL && standing.of_group == NULL;
        /* An acknowledged group takes only losses that are acknowledged themselves, as its own are after a restart. */
        bool is_later =
            !finding->is_acknowledged && findings_is_group_acknowledged(admin, finding, &standing);
        findings_join_group(findings, finding, !is_apart && !standing.is_silenced && !is_later);
    }
    if (!findings_has_lasted(
            findings, finding, TIMER_FOUND, finding_row(finding->kind)->shown_after_s)) {
        return;
    }
    enum finding_severity severity =
        severity_of(findings, finding, is_acknowledged(own) ? own : alert,
            is_known || standing.is_silenced || finding->is_acknowledged);
    findings_count_series(findings, finding, explained_by);
    if (findings->next.counts[finding->kind][severity]++ < FINDINGS_OF_KIND_MAX) {
        append(admin, finding, alert, severity, explained_by);
    }
}

void
findings_report_within_quota(struct admin_bridge *admin, const struct finding *finding)
{
    const struct finding_standing standing = findings_standing_of(admin, finding);
    if (findings_may_name(admin, finding, &standing)) {
        findings_report(admin, finding);
    }
}

void
findings_say(struct admin_bridge *admin, const struct finding *finding, const char *format, ...)
{
    struct finding with_cause = *finding;
    struct reason cause;
    va_list values;
    va_start(values, format);
    (void)vsnprintf(cause.text, sizeof(cause.text), format, values);
    va_end(values);
    with_cause.cause = cause.text;
    findings_report(admin, &with_cause);
}

void
findings_report_error(struct admin_bridge *admin, enum finding_kind kind, const char *what,
    const char *error, const char *remedy)
{
    if (error != NULL && error[0] != '\0') {
        findings_say(admin, FINDING_OF_BRIDGE(kind, .remedy = remedy), "%s: %s", what, error);
    }
}

void
findings_report_clock(
    struct admin_bridge *admin, struct finding about, const char *whose, int64_t offset_ns)
{
    struct clock_notes {
        bool differs[2][2]; /* [of a partner, not a member][ahead] */
    };
    struct findings *findings = &admin->alerts.findings;
    if (offset_ns <= CLOCK_OFFSET_MAX_NS && offset_ns >= -CLOCK_OFFSET_MAX_NS) {
        return;
    }
    bool is_partner = about.link.size > 0;
    bool is_ahead = offset_ns > 0;
    NOTE(findings, clock_notes, SPAN_NONE)->differs[is_partner][is_ahead] = true;
    /* If a member and a partner both differ in the same direction, this host's clock is the wrong one. */
    bool is_own = NOTED_LAST(findings, clock_notes, SPAN_NONE)->differs[!is_partner][is_ahead];
    about.party = is_own || about.party_link.size > 0 ? PARTY_BRIDGE
                  : is_partner                        ? PARTY_PARTNER_BRIDGE
                                                      : PARTY_CLUSTER;
    about.party_link = is_own ? SPAN_NONE : about.party_link;
    about.kind = FINDING_CLOCK_DIFFERS;
    /* A member's offset comes from the times of its messages, without a round trip, so their delay looks the same. */
    findings_say(admin, &about, "the clock of %s is %.0f s %s", whose,
        (double)offset_ns / (is_ahead ? 1e9 : -1e9),
        is_ahead     ? "ahead"
        : is_partner ? "behind"
                     : "behind, or an overload delays its messages that long");
}

static void
append_rest(struct admin_bridge *admin, enum finding_kind kind, enum finding_severity severity)
{
    uint32_t count = admin->alerts.findings.next.counts[kind][severity];
    struct reason cause;
    if (count > FINDINGS_OF_KIND_MAX) {
        reason_set(&cause, "Further findings of the kind %s: %" PRIu32, finding_row(kind)->id,
            count - FINDINGS_OF_KIND_MAX);
        const struct finding rest = { .kind = kind,
            .cause = cause.text,
            .remedy = "mpregctl links, status and alerts list all" };
        append(admin, &rest, NULL, severity, NULL);
    }
}

/* Whether the open round has another number of warnings or failures of some kind. */
static bool
have_problems_changed(const struct findings *findings)
{
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        const uint32_t *before = findings->shown.counts[kind];
        const uint32_t *after = findings->next.counts[kind];
        if (before[FINDING_SEVERITY_WARNING] != after[FINDING_SEVERITY_WARNING] ||
            before[FINDING_SEVERITY_FAILED] != after[FINDING_SEVERITY_FAILED]) {
            return true;
        }
    }
    return false;
}

void
findings_end_round(struct admin_bridge *admin)
{
    struct findings *findings = &admin->alerts.findings;
    finding_groups_visit_unnamed(admin, findings_report);
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        for (enum finding_severity severity = 0; severity < FINDING_SEVERITY_COUNT; severity++) {
            append_rest(admin, kind, severity);
        }
    }
    round_notes_end_round(&findings->notes);
    counter_log_end_round(&findings->counters);
    findings_pause_round(findings);
    if (have_problems_changed(findings) && admin_siblings_exist(&admin->siblings)) {
        admin_siblings_announce_news(&admin->siblings);
    }
    release_results(&findings->shown);
    findings->shown = findings->next;
    findings->next = (struct finding_results){};
}
