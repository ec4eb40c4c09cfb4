/* SPDX-License-Identifier: Apache-2.0 */
/* crashes.c - see crashes.h. */
#include "admin/health/crashes.h"

#include <inttypes.h>

#include "admin/health/findings.h"
#include "admin/ledger/baseline.h"
#include "admin/views/admin_bridge.h"

/* Fewer may be a power cut, or a start from a backup. */
#define CRASHES_MIN 3u

/* A new process waits so long for its siblings, whose answers show whether it is a copy. */
#define SIBLINGS_WAIT_NS (2 * SEC_NS)

void
crashes_add(struct crashes *crashes, uint64_t age_ns)
{
    if (crashes->next_age_ns <= link_window_ns(LINK_WINDOW_1_HOUR)) {
        crashes->count++;
        crashes->period_ns = crashes->next_age_ns;
        crashes->next_age_ns = age_ns;
    }
}

/* Whether two running processes have this name. A copy of a running bridge takes that bridge's start for a crash. */
static bool
is_cloned(const struct admin_bridge *admin, struct span name)
{
    return sibling_views_count_named(&admin->alerts.findings.siblings, admin, name) > 1;
}

/* The series is over when the next crash is overdue, by the ledger's rule for a series of failed calls. */
static void
check_own(struct admin_bridge *admin, const struct crashes *crashes)
{
    const struct instant started = admin->admin.started.mono;
    /* The alert waits for the siblings. The finding does so only at CRASHES_MIN, or a bridge that dies at each start would never report. */
    bool waits = admin->blocks.is_waiting && findings_is_young(admin, SIBLINGS_WAIT_NS);
    if (crashes->count < CRASHES_MIN + waits ||
        !findings_is_young(admin, baseline_silence_ns(crashes->period_ns / (crashes->count - 1)))) {
        return;
    }
    struct reason cause;
    reason_set(&cause,
        "%.*s has crashed or was killed %" PRIu32 " times, with the restarts within %" PRIu64
        " min",
        SPAN_ARGS(admin->name), crashes->count, crashes->period_ns / SEC_NS / 60 + 1);
    findings_report(admin,
        &(struct finding){ FINDING_BRIDGE_CRASHING, admin->name, .cause = cause.text,
            .alert_delay_s = waits ? (uint32_t)(SIBLINGS_WAIT_NS / SEC_NS) : 0,
            .value_billionths = (int64_t)(crashes->count * SEC_NS),
            .since = { started.ns > crashes->period_ns ? started.ns - crashes->period_ns : 0 } });
}

/* Repeat a sibling's finding, also while that sibling is down. Its processes may be too short-lived to send an alert or be scraped. */
static void
check_sibling(struct admin_bridge *admin, const struct sibling_view *sibling)
{
    struct findings *findings = &admin->alerts.findings;
    struct finding finding = { FINDING_BRIDGE_CRASHING, .subject = span_from_text(sibling->name) };
    const struct finding_item *found =
        findings_find_at_sibling(sibling, finding.kind, finding.subject);
    bool was_found =
        NOTED_LAST(findings, finding_notes, finding.subject, .number = finding.kind)->is_marked;
    if (is_cloned(admin, finding.subject) ||
        (found == NULL && (sibling->lists_findings || !was_found))) {
        return;
    }
    (void)findings_mark(findings, finding.kind, finding.subject);
    if (found == NULL) {
        findings_say(admin, &finding,
            "%s has crashed or was killed repeatedly, and does not answer now", sibling->name);
        return;
    }
    /* The finding keeps the sibling's start, also for the rounds in which that sibling is down. */
    if (found->since.ns != 0) {
        finding.since = findings_instant_of(findings->now, found->since);
        findings_backdate(findings, &finding);
    }
    /* The text after a semicolon is the remark on a silence, which findings_report() adds again. */
    findings_say(admin, &finding, "%.*s", (int)strcspn(found->cause, ";"), found->cause);
}

void
crashes_check(struct admin_bridge *admin, const struct crashes *own)
{
    if (!is_cloned(admin, admin->name)) {
        check_own(admin, own);
    }
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        check_sibling(admin, sibling);
    }
}
