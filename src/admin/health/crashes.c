/* SPDX-License-Identifier: Apache-2.0 */
/* crashes.c - see crashes.h. */
#include "admin/health/crashes.h"

#include <inttypes.h>

#include "admin/health/findings.h"
#include "admin/ledger/baseline.h"
#include "admin/views/admin_bridge.h"
#include "base/minmax.h"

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
    uint32_t count = span_equal(name, admin->name);
    SIBLINGS_EACH (i, &admin->siblings) {
        const json_t *entry = admin->siblings.slots[i].entry;
        count += json_object_get(entry, "findings") != NULL &&
                 span_equal(name, admin_get_span(entry, "bridge"));
    }
    return count > 1;
}

static bool
awaits_siblings(const struct admin_bridge *admin)
{
    return admin->blocks.is_waiting && instant_between(admin->admin.started.mono,
                                           admin->alerts.findings.now.mono) < SIBLINGS_WAIT_NS;
}

/* The series is over when the next crash is overdue, by the ledger's rule for a series of failed calls. */
static void
check_own(struct admin_bridge *admin, const struct crashes *crashes)
{
    const struct instant started = admin->admin.started.mono;
    /* The alert waits for the siblings. The finding does so only at CRASHES_MIN, or a bridge that dies at each start would never report. */
    bool waits = awaits_siblings(admin);
    if (crashes->count < CRASHES_MIN + waits ||
        instant_between(started, admin->alerts.findings.now.mono) >
            baseline_silence_ns(crashes->period_ns / (crashes->count - 1))) {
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
check_sibling(struct admin_bridge *admin, const json_t *sibling)
{
    struct findings *findings = &admin->alerts.findings;
    const char *name = admin_get_text(sibling, "bridge");
    const struct finding_item found = finding_decode(
        findings_find_at_sibling(sibling, FINDING_BRIDGE_CRASHING, span_from_text(name)));
    struct reason cause;
    if (is_cloned(admin, span_from_text(name))) {
        return;
    }
    if (found.kind == FINDING_BRIDGE_CRASHING) {
        /* The text after a semicolon is the remark on a silence, which findings_report() adds again. */
        reason_set(&cause, "%.*s", (int)strcspn(found.cause, ";"), found.cause);
    } else if (json_object_get(sibling, "findings") == NULL &&
               NOTED_LAST(
                   findings, finding_notes, span_from_text(name), .number = FINDING_BRIDGE_CRASHING)
                   ->is_marked) {
        reason_set(
            &cause, "%s has crashed or was killed repeatedly, and does not answer now", name);
    } else {
        return;
    }
    (void)findings_mark(findings, FINDING_BRIDGE_CRASHING, span_from_text(name));
    struct finding finding = { FINDING_BRIDGE_CRASHING, span_from_text(name), .cause = cause.text };
    /* The finding keeps the sibling's start, also for the rounds in which that sibling is down. */
    if (found.since.ns != 0) {
        uint64_t age_ns = wall_between(found.since, findings->now.wall);
        finding.since.ns = findings->now.mono.ns - min_u64(age_ns, findings->now.mono.ns - 1);
        findings_backdate(findings, &finding);
    }
    findings_report(admin, &finding);
}

void
crashes_check(struct admin_bridge *admin, const struct crashes *own)
{
    if (!is_cloned(admin, admin->name)) {
        check_own(admin, own);
    }
    SIBLINGS_EACH (i, &admin->siblings) {
        check_sibling(admin, admin->siblings.slots[i].entry);
    }
}
