/* SPDX-License-Identifier: Apache-2.0 */
/* findings_metrics.c - mpreg_findings, the metric that carries the findings to Prometheus. */
#include "admin/common/admin_json.h"
#include "admin/health/findings.h"

/* The label "harm" of mpreg_finding_info. */
static const char *
harm_of(const struct finding *finding)
{
    if (finding->function.is_down && !finding->has_ended) {
        return "all_calls";
    }
    return finding->is_mild && finding_row(finding->kind)->is_outage ? "redundancy" : "";
}

static void
add_series(struct findings *findings, const struct finding *finding, struct span subject,
    const char *explained_by)
{
    const struct span function =
        span_equal(subject, finding->subject) ? finding->function.name : SPAN_NONE;
    const char *id = finding_row(finding->kind)->id;
    struct reason key;
    reason_set(
        &key, "%s %s %.*s", id, explained_by == NULL ? "" : explained_by, SPAN_ARGS(subject));
    if (json_object_get(findings->next.series, key.text) != NULL) {
        return;
    }
    /* A hub may have a thousand lasting findings, and building their labels each second would stall its calls. */
    json_t *before = json_object_get(findings->shown.series, key.text);
    bool is_unchanged = before != NULL &&
                        span_equal(admin_get_span(before, "link"), finding->link) &&
                        span_is(admin_get_span(before, "harm"), harm_of(finding)) &&
                        span_equal(admin_get_span(before, "function"), function);
    (void)json_object_set_new_nocheck(findings->next.series, key.text,
        is_unchanged
            ? json_incref(before)
            : json_pack("{s:s,s:o,s:o,s:s?,s:o,s:s}", "id", id, "link", admin_text(finding->link),
                  "subject", admin_text(subject), "explained_by", explained_by, "function",
                  admin_text(function), "harm", harm_of(finding)));
}

void
findings_count_series(
    struct findings *findings, const struct finding *finding, const char *explained_by)
{
    add_series(findings, finding, finding->subject, explained_by);
    /* These findings also get a series for their whole link, which queries for 0.5.0 select. */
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
add_sample(struct admin_metrics *metrics, struct span id, const json_t *series)
{
    admin_metrics_sample(metrics,
        ADMIN_LABELS({ "id", id }, { "link", admin_get_span(series, "link") },
            { "subject", admin_get_span(series, "subject") },
            { "explained_by", admin_get_span(series, "explained_by") }),
        series != NULL);
}

/* These labels have a metric of their own, since a new label would change the identity of each series of mpreg_findings. */
static void
add_details(struct admin_metrics *metrics, const struct findings *findings)
{
    const char *key = NULL;
    const json_t *series = NULL;
    json_t *written = json_object();
    admin_metrics_family(
        metrics, "mpreg_finding_info", "1 for each finding with a function or a known harm.");
    json_object_foreach(findings->shown.series, key, series)
    {
        const struct span function = admin_get_span(series, "function");
        const struct span harm = admin_get_span(series, "harm");
        /* The rules join by id and subject, and fail if two samples share them. */
        struct reason pair;
        reason_set(&pair, "%s %s", admin_get_text(series, "id"), admin_get_text(series, "subject"));
        if ((function.size > 0 || harm.size > 0) && json_object_get(written, pair.text) == NULL) {
            (void)json_object_set_new_nocheck(written, pair.text, json_true());
            admin_metrics_sample(metrics,
                ADMIN_LABELS({ "id", admin_get_span(series, "id") },

                    { "subject", admin_get_span(series, "subject") },

                    { "function", function }, { "harm", harm }),
                1);
        }
    }
    json_decref(written);
}

/* An absent kind has a sample of 0, so that a bridge without findings differs from a program that has no such metric. */
void
findings_add_metrics(struct admin_metrics *metrics, const struct findings *findings)
{
    const char *key = NULL;
    const json_t *series = NULL;
    if (findings->shown.is_incomplete) {
        json_memory_fail();
    }
    admin_metrics_family(metrics, "mpreg_findings", "1 for each present finding of this bridge.");
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        if (!is_present(findings, kind)) {
            add_sample(metrics, span_from_text(finding_row(kind)->id), NULL);
        }
    }
    json_object_foreach(findings->shown.series, key, series)
    {
        add_sample(metrics, admin_get_span(series, "id"), series);
    }
    add_details(metrics, findings);
}
