/* SPDX-License-Identifier: Apache-2.0 */
/* findings.c - the list of one round, and the alerts that its findings raise. */
#include "admin/health/findings.h"

#include <inttypes.h>

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_bridge.h"
#include "base/minmax.h"
#include "core/member/peers/roster.h"

#define CLOCK_OFFSET_MAX_NS ((int64_t)ROSTER_CLOCK_OFFSET_MAX_NS)

void
findings_begin_round(struct findings *findings, struct now now)
{
    json_memory_begin_task();
    findings->next = (struct finding_results){ .has_begun = true,
        .messages = json_object(),
        .acknowledged = json_object(),
        .runs = json_object() };
    findings->now = now;
    counter_log_begin_round(&findings->counters);
}

void
findings_pause_round(struct findings *findings)
{
    findings->next.is_incomplete |= json_memory_has_failed();
}

void
findings_resume_round(struct findings *findings, struct now now)
{
    json_memory_begin_task();
    findings->now = now;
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

/* false: the finding has no alert. `fault` may borrow from `group`. Without `group`, it is the function's own alert. */
static bool
describe_alert(const struct admin_bridge *admin, const struct finding *finding,
    struct alert_fault *fault, struct finding_group *group)
{
    const struct finding_row *row = finding_row(finding->kind);
    const struct alert_fault built_in = {
        .rule = span_from_text(row->alert != NULL ? row->alert : row->id),
        .subject =
            finding->alert_subject.size > 0 ? finding->alert_subject : subject_of(admin, finding),
        /* The finding with that subject may have the present fault. */
        .yields_message = finding->alert_subject.size > 0 && finding->has_ended,
        .condition = row->condition,
        .severity = finding->is_mild ? "warning" : row->severity,
        .for_ns =
            finding->function.is_down ? 0 : (row->fires_after_s + finding->alert_delay_s) * SEC_NS,
        .value_billionths = finding->value_billionths,
        .message = finding->alert_message != NULL ? finding->alert_message : finding->cause,
    };
    *fault = finding->rule != NULL ? *finding->rule : built_in;
    fault->has_stopped = finding->has_ended;
    if (group != NULL && findings_find_group(&admin->alerts.findings, finding, group)) {
        fault->subject =
            subject_of(admin, &(struct finding){ .subject = span_from_text(group->subject.text) });
        fault->message = group->cause.text;
        fault->is_summary = true;
        fault->keeps_message = group->is_of_others;
        fault->yields_message = false;
    }
    if (waits_for_harm(finding)) {
        fault->for_ns = UINT64_MAX;
    }
    return admin->alerts.config->enabled && fault->condition != NULL;
}

static enum finding_severity
severity_of(struct findings *findings, const struct finding *finding, const struct alert *alert,
    bool is_silenced)
{
    const struct finding_row *row = finding_row(finding->kind);
    bool alerts = alert != NULL && (alert->state == ALERT_FIRING || !waits_for_harm(finding));
    if (row->impact == FINDING_NOTE || (finding->has_ended && !alerts && !finding->needs_repair)) {
        return FINDING_SEVERITY_NOTE;
    }
    /* An acknowledgement or a silence cannot make a broken bridge look healthy. */
    bool is_known = is_silenced || finding->is_acknowledged ||
                    (alert != NULL && alert->acknowledged_at.ns != 0);
    if (is_known && row->impact != FINDING_BRIDGE_FAILS) {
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
    const struct alert *alert = has_own_alert ? findings_find_own_firing(admin, finding) : NULL;
    if (alert == NULL) {
        return since;
    }
    /* Only the wall time of a restored alert goes back before this process. */
    const struct now started = admin->admin.started;
    uint64_t earlier_ns = min_u64(wall_between(alert->began_at, started.wall), started.mono.ns - 1);
    return instant_earlier(
        since, earlier_ns > 0 ? (struct instant){ started.mono.ns - earlier_ns } : alert->since);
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
    int64_t since_ns = findings->now.wall.ns -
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
        .function_count = function->count,
        .is_covered = finding->is_mild && row->explains != SCOPE_NONE,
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

const struct alert *
findings_find_firing(const struct admin_bridge *admin, const struct finding *finding)
{
    struct alert_fault fault;
    struct finding_group group;
    return describe_alert(admin, finding, &fault, &group)
               ? alert_book_find_firing(&admin->alerts.book, &fault)
               : NULL;
}

const struct alert *
findings_find_own_firing(const struct admin_bridge *admin, const struct finding *finding)
{
    struct alert_fault fault;
    return describe_alert(admin, finding, &fault, NULL)
               ? alert_book_find_firing(&admin->alerts.book, &fault)
               : NULL;
}

bool
findings_is_acknowledged(const struct admin_bridge *admin, const struct finding *finding)
{
    const struct alert *shared = findings_find_firing(admin, finding);
    const struct alert *own = findings_find_own_firing(admin, finding);
    return finding->is_acknowledged || (shared != NULL && shared->acknowledged_at.ns != 0) ||
           (own != NULL && own->acknowledged_at.ns != 0);
}

static const struct alert *
find_group_firing(const struct admin_bridge *admin, const struct finding *finding)
{
    struct finding_group group;
    if (finding->function.direction == NULL) {
        return NULL;
    }
    finding_group_describe(finding, 0, &group);
    return findings_find_firing(
        admin, &(struct finding){ finding->kind, span_from_text(group.subject.text), .cause = "" });
}

/*
 * After a start, the group's alert gets its stored acknowledgement back as soon as it begins. Lost
 * functions store their own, so that of the group must not cover them.
 */
bool
findings_is_group_acknowledged(const struct admin_bridge *admin, const struct finding *finding)
{
    const struct alert *alert = find_group_firing(admin, finding);
    const struct finding_row *row = finding_row(finding->kind);
    struct finding_group group;
    struct reason key;
    if (alert != NULL || finding->kind != FINDING_FUNCTION_LOST ||
        finding->function.direction == NULL || admin->state == NULL) {
        return alert != NULL && alert->acknowledged_at.ns != 0;
    }
    finding_group_describe(finding, 0, &group);
    reason_set(&key, "%s:%s", row->alert != NULL ? row->alert : row->id, group.subject.text);
    return json_object_get(admin->state->awaited_alerts, key.text) != NULL ||
           json_object_get(admin->state->acknowledged, key.text) != NULL;
}

/*
 * Raise a function's own alert beside the one that it shares, since receivers select either by its subject. `shared` may be NULL.
 * Returns the alert that decides whether the finding is acknowledged.
 */
static const struct alert *
tell_own_alert(struct admin_bridge *admin, const struct finding *finding,
    const struct alert *shared, bool is_inhibited)
{
    struct alert_fault fault;
    bool may_begin = !is_inhibited && shared != NULL && shared->acknowledged_at.ns == 0;
    if (!describe_alert(admin, finding, &fault, NULL) ||
        !(may_begin || findings_find_own_firing(admin, finding) != NULL)) {
        return shared;
    }
    fault.part_of = shared == NULL ? 0 : shared->number;
    const struct alert *own =
        alert_book_tell(&admin->alerts.book, &fault, admin->alerts.findings.now);
    return own != NULL && own->acknowledged_at.ns != 0 ? own : shared;
}

/* A rule that stands for the finding's alerts may end before it fires, so their time runs meanwhile. */
static void
keep_pending(struct admin_bridge *admin, const struct finding *finding, struct alert_fault fault)
{
    struct alert_book *book = &admin->alerts.book;
    fault.for_ns = UINT64_MAX;
    const struct alert *shared = alert_book_tell(book, &fault, admin->alerts.findings.now);
    if (shared != NULL && fault.is_summary && describe_alert(admin, finding, &fault, NULL)) {
        fault.for_ns = UINT64_MAX;
        fault.part_of = shared->number;
        (void)alert_book_tell(book, &fault, admin->alerts.findings.now);
    }
}

/* A fault that has changed its form must not look resolved. Of the faults of topics, only that of one topic at the partner's bridge changes it. */
static void
keep_former_alert(struct admin_bridge *admin, struct finding finding)
{
    const struct finding_row *row = finding_row(finding.kind);
    struct alert_fault fault;
    if (row->succeeds == 0 ||
        (row->harm == HARM_TOPICS &&
            (finding.topic.size == 0 || party_of(&finding) != PARTY_PARTNER_BRIDGE))) {
        return;
    }
    finding.kind = row->succeeds;
    if (describe_alert(admin, &finding, &fault, NULL) &&
        alert_book_find_firing(&admin->alerts.book, &fault) != NULL) {
        (void)alert_book_tell(&admin->alerts.book, &fault, admin->alerts.findings.now);
    }
}

bool
findings_may_be_restored(const struct admin_bridge *admin)
{
    return instant_between(admin->admin.started.mono, admin->alerts.findings.now.mono) <
           ALERT_RESTORED_NS;
}

void
findings_report(struct admin_bridge *admin, const struct finding *finding)
{
    struct findings *findings = &admin->alerts.findings;
    struct alert_fault fault;
    struct finding_group group;
    bool has_alert = describe_alert(admin, finding, &fault, &group);
    const struct alert *firing = findings_find_firing(admin, finding);
    bool is_silenced = findings_is_silenced(admin, finding);
    const char *explained_by = finding->is_of_new_partner
                                   ? FINDING_NEW_PARTNER
                                   : findings_explain(findings, finding, firing, is_silenced);
    /* The label lets Prometheus tell lost redundancy from an outage. */
    if (explained_by == NULL && finding->kind == FINDING_LINK_DOWN && finding->is_mild) {
        explained_by = FINDING_COVERED;
    }
    explained_by = is_silenced && !finding->is_of_new_partner ? FINDING_SILENCED : explained_by;
    bool is_inhibited = explained_by != NULL || findings_has_rule_alert(findings, finding);
    fault.item = is_inhibited                   ? SPAN_NONE
                 : finding->alert_item.size > 0 ? finding->alert_item
                                                : finding->topic;
    fault.item_cause = party_of(finding);
    fault.is_item_known = findings_may_be_restored(admin);
    /* A stopped topic has a delay only while its way is open: after a fault, or between two breaks. */
    fault.is_item_leaving = finding_row(finding->kind)->harm == HARM_TOPICS &&
                            finding->topic.size > 0 && finding->alert_delay_s > 0;
    /* An alert that fires already must not look resolved. */
    const struct alert *alert = firing != NULL || (has_alert && !is_inhibited)
                                    ? alert_book_tell(&admin->alerts.book, &fault, findings->now)
                                    : NULL;
    if (has_alert && is_inhibited && explained_by == NULL) {
        keep_pending(admin, finding, fault);
    }
    const struct alert *deciding =
        fault.is_summary ? tell_own_alert(admin, finding, alert, is_inhibited) : alert;
    if (alert == NULL || alert->state == ALERT_PENDING) {
        keep_former_alert(admin, *finding);
    }
    if (has_alert) {
        /* After a restart, a function's own alert and its group's both fire before it has joined. */
        bool is_apart = firing != NULL && find_group_firing(admin, finding) == NULL;
        /* An acknowledged group takes only losses that are acknowledged themselves, as its own are after a restart. */
        bool is_later = !finding->is_acknowledged && findings_is_group_acknowledged(admin, finding);
        findings_join_group(findings, finding, !is_apart && !is_silenced && !is_later);
    }
    if (!findings_has_lasted(
            findings, finding, TIMER_FOUND, finding_row(finding->kind)->shown_after_s)) {
        return;
    }
    enum finding_severity severity = severity_of(findings, finding, deciding, is_silenced);
    findings_count_series(findings, finding, explained_by);
    const char *failure = findings_explain_breaker(findings, finding);
    explained_by = explained_by != NULL ? explained_by : failure;
    if (findings->next.counts[finding->kind][severity]++ < FINDINGS_OF_KIND_MAX) {
        append(admin, finding, alert, severity, explained_by);
    }
}

void
findings_report_error(struct admin_bridge *admin, enum finding_kind kind, const char *what,
    const char *error, const char *remedy)
{
    struct reason cause;
    if (error != NULL && error[0] != '\0') {
        reason_set(&cause, "%s: %s", what, error);
        findings_report(
            admin, &(struct finding){ .kind = kind, .cause = cause.text, .remedy = remedy });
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
    struct reason cause;
    if (offset_ns <= CLOCK_OFFSET_MAX_NS && offset_ns >= -CLOCK_OFFSET_MAX_NS) {
        return;
    }
    bool is_partner = about.link.size > 0;
    bool is_ahead = offset_ns > 0;
    reason_set(&cause, "the clock of %s is %.0f s %s", whose,
        (double)offset_ns / (is_ahead ? 1e9 : -1e9), is_ahead ? "ahead" : "behind");
    /* A member's offset comes from the times of its messages, without a round trip, so their delay looks the same. */
    if (!is_partner && !is_ahead) {
        reason_add(&cause, ", or an overload delays its messages that long");
    }
    NOTE(findings, clock_notes, SPAN_NONE)->differs[is_partner][is_ahead] = true;
    /* If a member and a partner both differ in the same direction, this host's clock is the wrong one. */
    bool is_own = NOTED_LAST(findings, clock_notes, SPAN_NONE)->differs[!is_partner][is_ahead];
    about.party = is_own || about.party_link.size > 0 ? PARTY_BRIDGE
                  : is_partner                        ? PARTY_PARTNER_BRIDGE
                                                      : PARTY_CLUSTER;
    about.party_link = is_own ? SPAN_NONE : about.party_link;
    about.kind = FINDING_CLOCK_DIFFERS;
    about.cause = cause.text;
    findings_report(admin, &about);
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
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        for (enum finding_severity severity = 0; severity < FINDING_SEVERITY_COUNT; severity++) {
            append_rest(admin, kind, severity);
        }
    }
    round_notes_end_round(&findings->notes);
    counter_log_end_round(&findings->counters);
    findings->next.is_incomplete |= json_memory_has_failed();
    if (have_problems_changed(findings) && admin_siblings_exist(&admin->siblings)) {
        admin_siblings_announce_news(&admin->siblings);
    }
    release_results(&findings->shown);
    findings->shown = findings->next;
    findings->next = (struct finding_results){};
}
