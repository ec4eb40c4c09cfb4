/* SPDX-License-Identifier: Apache-2.0 */
/* findings_metrics.c - mpreg_findings, the metric that carries the findings to Prometheus. */
#include "admin/common/admin_json.h"
#include "admin/health/findings.h"

/* By subject, explained_by and kind. */
struct series_notes {
    struct span link;
    struct span function;
    const char *harm;
    bool has_info; /* a sample of mpreg_finding_info */
};

/* The label "harm" of mpreg_finding_info. */
static const char *
harm_of(const struct finding *finding)
{
    if (finding->function.name.size > 0) {
        return finding->has_ended ? "stopped" : finding->function.is_down ? "all_calls" : "";
    }
    return finding_is_covered(finding) ? "redundancy" : "";
}

static void
add_series(struct findings *findings, const struct finding *finding, struct span subject,
    const char *explained_by)
{
    struct series_notes *series = NOTE(findings, series_notes, subject,
        .detail = span_from_text(explained_by), .number = finding->kind);
    if (series->harm != NULL) {
        return;
    }
    struct finding_notes *notes = NOTE(findings, finding_notes, subject, .number = finding->kind);
    series->link = round_notes_copy(&findings->notes, finding->link);
    series->function = round_notes_copy(&findings->notes,
        span_equal(subject, finding->subject) ? finding->function.name : SPAN_NONE);
    series->harm = harm_of(finding);
    /* The rules join by id and subject, and fail if two samples share them. */
    series->has_info =
        (series->function.size > 0 || series->harm[0] != '\0') && !notes->has_info_series;
    notes->has_info_series |= series->has_info;
}

void
findings_count_series(
    struct findings *findings, const struct finding *finding, const char *explained_by)
{
    add_series(findings, finding, finding->subject, explained_by);
    /* These findings also get a series for their whole link. */
    if (finding->kind == FINDING_BREAKERS_OPEN ||
        (finding->kind == FINDING_FUNCTION_LOST && finding->function.count > 0)) {
        add_series(findings, finding, finding->link, explained_by);
    }
}

static bool
is_present(const struct findings *findings, enum finding_kind kind)
{
    uint32_t count = 0;
    for (enum finding_severity severity = 0; severity < FINDING_SEVERITY_COUNT; severity++) {
        count += findings->shown.counts[kind][severity];
    }
    return count > 0;
}

static void
add_sample(struct admin_metrics *metrics, const struct note_key *key, struct span link, bool value)
{
    admin_metrics_sample(metrics,
        ADMIN_LABELS({ "id", span_from_text(finding_row((enum finding_kind)key->number)->id) },
            { "link", link }, { "subject", key->name }, { "explained_by", key->detail }),
        value);
}

/* These labels have a metric of their own, since a new label would change the identity of each series of mpreg_findings. */
static void
add_details(struct admin_metrics *metrics, const struct findings *findings)
{
    admin_metrics_family(
        metrics, "mpreg_finding_info", "1 for each finding with a function or a known harm.");
    NOTES_EACH (series_notes, series, &findings->notes.last) {
        const struct note_key *key = round_notes_key(series);
        const char *id = finding_row((enum finding_kind)key->number)->id;
        if (series->has_info) {
            admin_metrics_sample(metrics,
                ADMIN_LABELS({ "id", span_from_text(id) }, { "subject", key->name },
                    { "function", series->function }, { "harm", span_from_text(series->harm) }),
                1);
        }
    }
}

/* An absent kind has a sample of 0, so that a bridge without findings differs from a program that has no such metric. */
void
findings_add_metrics(struct admin_metrics *metrics, const struct findings *findings)
{
    admin_metrics_family(metrics, "mpreg_findings", "1 for each present finding of this bridge.");
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        if (!is_present(findings, kind)) {
            add_sample(metrics,
                NOTE_KEY(series_notes, SPAN(""), .detail = SPAN(""), .number = kind), SPAN(""),
                false);
        }
    }
    NOTES_EACH (series_notes, series, findings_shown(findings)) {
        add_sample(metrics, round_notes_key(series), series->link, true);
    }
    add_details(metrics, findings);
}
