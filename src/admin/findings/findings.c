/* SPDX-License-Identifier: Apache-2.0 */
/* findings.c - the list of one round, and the alerts that its findings raise. */
#include "admin/findings/findings.h"

#include <inttypes.h>

#include "admin/bridge/admin_bridge.h"
#include "core/member/peers/roster.h"

#define CLOCK_OFFSET_MAX_NS ((int64_t)ROSTER_CLOCK_OFFSET_MAX_NS)

void
findings_begin_round(struct findings *findings, struct now now)
{
    json_t *since = json_incref(findings->since);
    findings_destroy(findings);
    *findings = (struct findings){
        .list = json_array(), .since = json_object(), .since_before = since, .now = now
    };
}

void
findings_destroy(struct findings *findings)
{
    json_decref(findings->list);
    json_decref(findings->since);
    json_decref(findings->since_before);
}

const char *
finding_severity_name(enum finding_severity severity)
{
    static const char *const names[FINDING_SEVERITY_COUNT] = { "acknowledged", "warning",
        "failed" };
    return names[severity];
}

static struct span
subject_of(const struct admin_bridge *admin, const struct finding *finding)
{
    return finding->subject.size > 0 ? finding->subject : admin->name;
}

/* NULL: the finding has no alert. */
static const struct alert *
raise_alert(struct admin_bridge *admin, const struct finding *finding)
{
    const struct finding_row *row = finding_row(finding->kind);
    if (row->condition == NULL || !admin->alerts.config->enabled) {
        return finding->alert;
    }
    const struct alert_fault fault = {
        .rule = span_from_text(row->id),
        .subject = subject_of(admin, finding),
        .condition = row->condition,
        .severity = finding->is_mild ? "warning" : row->severity,
        .for_ns = row->fires_after_s * SEC_NS,
        .value_billionths = finding->value_billionths,
        .message = finding->alert_message != NULL ? finding->alert_message : finding->cause,
    };
    return alert_book_tell(&admin->alerts.book, &fault, admin->alerts.findings.now);
}

/* Whether each round of the last `seconds` has asked this for the finding. `phase` tells its timers apart. */
static bool
has_lasted(
    struct findings *findings, const struct finding *finding, const char *phase, uint32_t seconds)
{
    struct reason key;
    if (seconds == 0) {
        return true;
    }
    reason_set(&key, "%d %s %.*s", (int)finding->kind, phase, SPAN_ARGS(finding->subject));
    const json_t *known = json_object_get(findings->since_before, key.text);
    const struct instant since = { known == NULL ? findings->now.mono.ns
                                                 : (uint64_t)json_integer_value(known) };
    /* Without memory for its timer, a finding is shown early rather than never. */
    return json_object_set_new_nocheck(
               findings->since, key.text, json_integer((json_int_t)since.ns)) != 0 ||
           instant_between(since, findings->now.mono) >= seconds * SEC_NS;
}

static enum finding_severity
severity_of(struct findings *findings, const struct finding *finding, const struct alert *alert)
{
    const struct finding_row *row = finding_row(finding->kind);
    /* An acknowledgement cannot make a broken bridge look healthy. */
    if (alert != NULL && alert->acknowledged_at.ns != 0 && row->impact != FINDING_BRIDGE_FAILS) {
        return FINDING_SEVERITY_ACKNOWLEDGED;
    }
    bool fails = row->impact != FINDING_WARNING && !finding->is_mild &&
                 has_lasted(findings, finding, "grave", row->fails_after_s);
    return fails ? FINDING_SEVERITY_FAILED : FINDING_SEVERITY_WARNING;
}

static void
append(struct admin_bridge *admin, const struct finding *finding, const struct alert *alert,
    enum finding_severity severity)
{
    const struct finding_row *row = finding_row(finding->kind);
    (void)json_array_append_new(admin->alerts.findings.list,
        json_pack("{s:s,s:o,s:o,s:s,s:s,s:o,s:o,s:s+,s:o}", "id", row->id, "bridge",
            admin_text(admin->name), "subject", admin_text(subject_of(admin, finding)), "severity",
            finding_severity_name(severity), "group", row->group, "cause",
            admin_string(finding->cause), "remedy",
            admin_string(finding->remedy != NULL ? finding->remedy : row->remedy), "runbook",
            "docs/runbook/symptoms.md#", row->runbook, "alert",
            admin_string_or_null(alert == NULL ? NULL : alert->id)));
}

void
findings_report(struct admin_bridge *admin, const struct finding *finding)
{
    struct findings *findings = &admin->alerts.findings;
    const struct alert *alert = raise_alert(admin, finding);
    if (!has_lasted(findings, finding, "found", finding_row(finding->kind)->shown_after_s)) {
        return;
    }
    enum finding_severity severity = severity_of(findings, finding, alert);
    findings->counts[finding->kind]++;
    if (findings->counts_by_severity[finding->kind][severity]++ < FINDINGS_OF_KIND_MAX) {
        append(admin, finding, alert, severity);
    }
}

void
findings_report_error(
    struct admin_bridge *admin, enum finding_kind kind, const char *what, const char *error)
{
    struct reason cause;
    if (error != NULL && error[0] != '\0') {
        reason_set(&cause, "%s: %s", what, error);
        findings_report(admin, &(struct finding){ .kind = kind, .cause = cause.text });
    }
}

void
findings_report_clock(
    struct admin_bridge *admin, struct span subject, const char *whose, int64_t offset_ns)
{
    struct reason cause;
    if (offset_ns > CLOCK_OFFSET_MAX_NS || offset_ns < -CLOCK_OFFSET_MAX_NS) {
        reason_set(&cause, "the clock of %s is %.0f s %s", whose,
            (double)offset_ns / (offset_ns > 0 ? 1e9 : -1e9), offset_ns > 0 ? "ahead" : "behind");
        findings_report(
            admin, &(struct finding){ FINDING_CLOCK_DIFFERS, subject, .cause = cause.text });
    }
}

static void
append_rest(struct admin_bridge *admin, enum finding_kind kind, enum finding_severity severity)
{
    uint32_t count = admin->alerts.findings.counts_by_severity[kind][severity];
    struct reason cause;
    if (count > FINDINGS_OF_KIND_MAX) {
        reason_set(&cause, "Further findings of the kind %s: %" PRIu32, finding_row(kind)->id,
            count - FINDINGS_OF_KIND_MAX);
        const struct finding rest = { .kind = kind,
            .cause = cause.text,
            .remedy = "mpregctl links, status and alerts list all" };
        append(admin, &rest, NULL, severity);
    }
}

void
findings_end_round(struct admin_bridge *admin)
{
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        for (enum finding_severity severity = 0; severity < FINDING_SEVERITY_COUNT; severity++) {
            append_rest(admin, kind, severity);
        }
    }
}

void
findings_add_metrics(struct admin_metrics *metrics, const struct findings *findings)
{
    admin_metrics_family(metrics, "mpreg_findings", "Present findings of this bridge, by id.");
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        admin_metrics_by(metrics, "id", finding_row(kind)->id, findings->counts[kind]);
    }
}
