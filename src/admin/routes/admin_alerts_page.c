/* SPDX-License-Identifier: Apache-2.0 */
/* admin_alerts_page.c - alerts as they are shown: /v1/alerts and metrics. */
#include "admin/health/admin_alerts.h"
#include "admin/views/admin_bridge.h"

/* ---- /v1/alerts ---- */

static json_t *
describe(const struct alert *alert)
{
    return json_pack("{s:o,s:o,s:o,s:s,s:s,s:s,s:f,s:f,s:o,s:o,s:o,s:o,s:o}", "id",
        admin_string(alert->id), "rule", admin_string(alert->rule), "subject",
        admin_string(alert->subject), "condition", alert->condition, "severity", alert->severity,
        "state", alert_state_name(alert->state), "value",
        (double)alert->value_billionths / (double)SEC_NS, "limit",
        (double)alert->limit_billionths / (double)SEC_NS, "message", admin_string(alert->message),
        "began_at", admin_time_or_null(alert->began_at), "fired_at",
        admin_time_or_null(alert->fired_at), "resolved_at", admin_time_or_null(alert->resolved_at),
        "acknowledged_at", admin_time_or_null(alert->acknowledged_at));
}

static json_t *
describe_webhook(const struct alert_sender *sender)
{
    return json_pack("{s:b,s:o,s:o,s:o,s:o}", "enabled", sender->target.url != NULL, "sent",
        admin_u64(sender->sent_count), "failed", admin_u64(sender->failed_count), "sent_at",
        admin_time_or_null(sender->sent_at), "fault", admin_string_or_null(sender->fault.text));
}

#define ALERTS_A_STEP 32u

struct listing {
    struct admin_stream stream;
    uint64_t after; /* the number of the last unresolved alert that was written */
};

static bool
list_alerts(void *state)
{
    struct listing *listing = state;
    const struct admin_bridge *admin = listing->stream.admin;
    const struct alert_book *book = &admin->alerts.book;
    const struct alert *alert = NULL;
    uint32_t count = 0;
    while (count < ALERTS_A_STEP && (alert = alert_next(&book->now, alert)) != NULL) {
        if (alert->number > listing->after) {
            admin_stream_add(&listing->stream, describe(alert));
            listing->after = alert->number;
            count++;
        }
    }
    if (alert != NULL) {
        return true;
    }
    alert = alert_book_last_hidden(book);
    while ((alert = alert_next(&book->past, alert)) != NULL) {
        admin_stream_add(&listing->stream, describe(alert));
    }
    return admin_stream_end_list(
        &listing->stream, json_pack("{s:o,s:b}", "webhook", describe_webhook(&admin->alerts.sender),
                              "more", book->past_count >= ALERTS_PAST_MAX));
}

void
admin_alerts_serve(void *self, const struct admin_call *call)
{
    admin_stream_list(self, call, sizeof(struct listing), list_alerts, "alerts");
}

/* ---- Metrics ---- */

/* The firing alerts with this severity, or of this rule. */
static uint64_t
count_firing(const struct alert_book *book, bool by_rule, const char *name)
{
    uint64_t count = 0;
    for (struct alert *alert = NULL; (alert = alert_next(&book->now, alert)) != NULL;) {
        count += alert->state == ALERT_FIRING &&
                 strcmp(by_rule ? alert->rule : alert->severity, name) == 0;
    }
    return count;
}

void
admin_alerts_add_metrics(struct admin_metrics *metrics, const struct admin_alerts *alerts)
{
    admin_metrics_family(
        metrics, "mpreg_alerts_firing", "Alerts of the bridge's own rules that fire, by severity.");
    for (size_t i = 0; i < ALERT_SEVERITY_COUNT; i++) {
        admin_metrics_by(metrics, "severity", alert_severities[i],
            count_firing(&alerts->book, false, alert_severities[i]));
    }
    admin_metrics_family(
        metrics, "mpreg_builtin_alerts_firing", "Alerts of the built-in rules that fire, by rule.");
    for (enum finding_kind kind = 0; kind < FINDING_KIND_COUNT; kind++) {
        const struct finding_row *row = finding_row(kind);
        if (row->condition != NULL && finding_alert_kind(kind) == kind) {
            admin_metrics_by(metrics, "rule", row->id, count_firing(&alerts->book, true, row->id));
        }
    }
    findings_add_metrics(metrics, &alerts->findings);
    admin_metrics_family(
        metrics, "mpreg_alert_messages_total", "Messages about alerts to the webhook, by result.");
    admin_metrics_by(metrics, "result", "sent", alerts->sender.sent_count);
    admin_metrics_by(metrics, "result", "failed", alerts->sender.failed_count);
}
