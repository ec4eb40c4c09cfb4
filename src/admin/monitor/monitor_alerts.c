/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_alerts.c - /alerts: what fires, what fired, and that somebody cares for it. */
#include <stdio.h>

#include "admin/monitor/monitor_page.h"
#include "core/json/json_scan.h"

#define ALERT_TEXT_SIZE_MAX 256

void
monitor_put_alerts(struct json_writer *json, const char *key, const struct monitor_alerts *alerts)
{
    json_put_array(json, key);
    for (size_t i = 0; i < alerts->count; i++) {
        const struct monitor_alert *alert = &alerts->list[i];
        json_begin_object(json);
        json_put_string(json, "alert_id", alert->id);
        json_put_string(json, "severity", alert->severity);
        json_put_string(json, "metric_name", alert->metric);
        monitor_put_number(json, "current_value", alert->value);
        monitor_put_number(json, "threshold_value", alert->limit);
        json_put_string(json, "cluster_id", alert->cluster_id);
        json_put_optional(json, "node_id", alert->node_id);
        monitor_put_time(json, "timestamp", alert->at);
        json_put_string(json, "message", alert->message);
        json_put_bool(json, "resolved", alert->is_resolved);
        json_end_object(json);
    }
    json_end_array(json);
}

bool
monitor_write_alert_list(
    struct monitor_page *page, const char *key, bool past, struct monitor_alerts *alerts)
{
    const struct monitor_source *source = &page->monitor->source;
    *alerts = (struct monitor_alerts){ .count = 0 };
    if (!source->list_alerts(source->owner, past, page->arena, alerts)) {
        monitor_refuse_memory(page);
        return false;
    }
    monitor_put_alerts(&page->json, key, alerts);
    return true;
}

void
monitor_write_alerts(struct monitor_page *page)
{
    static const char *const severities[] = { "critical", "error", "warning", "info" };
    struct json_writer *json = &page->json;
    struct monitor_alerts alerts;
    if (!monitor_write_alert_list(page, "active_alerts", false, &alerts)) {
        return;
    }
    json_put_u64(json, "alert_count", alerts.count);
    json_put_object(json, "severity_breakdown");
    for (size_t i = 0; i < COUNT_OF(severities); i++) {
        uint64_t count = 0;
        for (size_t j = 0; j < alerts.count; j++) {
            count += span_is(alerts.list[j].severity, severities[i]);
        }
        json_put_u64(json, severities[i], count);
    }
    json_end_object(json);
}

void
monitor_write_past_alerts(struct monitor_page *page)
{
    struct monitor_alerts alerts;
    if (monitor_write_alert_list(page, "alert_history", true, &alerts)) {
        json_put_u64(&page->json, "total_alerts", alerts.count);
    }
}

/* Empty: the body has none. It lives until the answer is written. */
static struct span
read_alert_id(struct monitor_page *page)
{
    struct json_tape tape;
    struct json_doc doc;
    json_tape_init(&tape, page->arena->mem);
    uint32_t index = json_scan(page->body, NULL, 0, &tape, &doc, NULL) == JSON_OK
                         ? json_member(&doc, 0, SPAN("alert_id"))
                         : 0;
    struct span id = index != 0 && json_kind_of(&doc, index) == JSON_KIND_STRING
                         ? json_read_text(&doc, index, page->arena)
                         : SPAN_NONE;
    json_tape_destroy(&tape);
    return id;
}

void
monitor_acknowledge(struct monitor_page *page)
{
    const struct monitor_source *source = &page->monitor->source;
    struct span id = read_alert_id(page);
    char message[ALERT_TEXT_SIZE_MAX];
    if (id.size == 0) {
        monitor_refuse(page, 400, "the body has no alert_id: send {\"alert_id\": \"…\"}");
        return;
    }
    if (!source->acknowledge(source->owner, id)) {
        monitor_refuse(page, 404, "no alert of this id fires; see /alerts, or mpregctl alerts");
        return;
    }
    (void)snprintf(message, sizeof(message), "Alert %.*s acknowledged", SPAN_ARGS(id));
    json_put_text(&page->json, "message", message);
    json_put_string(&page->json, "alert_id", id);
}
