/* SPDX-License-Identifier: Apache-2.0 */
/* stored_alerts.c - alerts that the webhook believes to be firing. The next process takes them over, and resolves them. */
#include "admin/state/admin_state_parts.h"

json_t *
stored_alerts_list(const struct admin_state *state, bool with_messages)
{
    const struct alert_book *book = &state->admin->alerts.book;
    json_t *alerts = json_array();
    for (const struct alert *alert = NULL; (alert = alert_book_next(book, alert)) != NULL;) {
        /* A message that is under way may arrive. */
        if (state->admin->alerts.sender.target.url != NULL && alert->state != ALERT_PENDING &&
            !alert->is_sent_resolved) {
            (void)json_array_append_new(
                alerts, json_pack("{s:o,s:o,s:s,s:s,s:I,s:o*}", "rule", admin_string(alert->rule),
                            "subject", admin_string(alert->subject), "condition", alert->condition,
                            "severity", alert->severity, "fired_at",
                            (json_int_t)stored_time(alert->fired_at), "message",
                            with_messages ? admin_string(alert->message) : NULL));
        }
    }
    return alerts;
}

void
stored_alerts_restore(struct admin_state *state, const json_t *alerts, struct now now)
{
    for (size_t i = 0; i < json_array_size(alerts); i++) {
        const json_t *alert = json_array_get(alerts, i);
        const struct alert_fault fault = { .rule = admin_get_span(alert, "rule"),
            .subject = admin_get_span(alert, "subject"),
            .condition = admin_get_text(alert, "condition"),
            .severity = admin_get_text(alert, "severity"),
            .message = admin_get_text(alert, "message") };
        alert_book_restore(
            &state->admin->alerts.book, &fault, stored_wall(stored_number(alert, "fired_at")), now);
    }
}
