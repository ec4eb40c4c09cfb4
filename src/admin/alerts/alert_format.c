/* SPDX-License-Identifier: Apache-2.0 */
/* alert_format.c - Alertmanager's webhook (version 4), its API (v2), and Slack's incoming webhook. */
#include "admin/alerts/alert_sender.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/hash.h"
#include "config/value/value.h"
#include "core/json/json_put.h"

/* What Alertmanager writes for a time that has not come. */
#define NO_TIME "0001-01-01T00:00:00Z"

/* As with Prometheus, an alert survives three lost repetitions. */
#define VALID_NS (4 * ALERT_REPEAT_NS)

/* The labels that can change during the life of an alert. */
struct labels {
    struct span bridge;
    struct span federation;
    const char *severity;
    bool are_outdated; /* the item ends the alert under these labels */
};

static void
put_time(struct json_writer *json, const char *key, struct wall at)
{
    json_put_text(json, key, at.ns <= 0 ? NO_TIME : value_write_time(at).text);
}

static void
put_origin(const struct alert_sender *sender, struct json_writer *json)
{
    json_put_string(json, "bridge", sender->bridge);
    json_put_string(json, "federation", sender->federation);
}

/* Of the labels, as Alertmanager has it: the same for the same rule and subject. */
static void
put_fingerprint(const struct labels *labels, const struct alert *alert, struct json_writer *json)
{
    static const struct hash_key key = { 0 };
    char text[17];
    uint64_t hash = hash_fold(&key, 0, labels->federation);
    hash = hash_fold(&key, hash, labels->bridge);
    hash = hash_fold(&key, hash, span_from_text(alert->rule));
    hash = hash_fold(&key, hash, span_from_text(alert->subject));
    (void)snprintf(text, sizeof(text), "%016" PRIx64, hash);
    json_put_text(json, "fingerprint", text);
}

static void
put_verdict(const struct alert_batch *batch, struct json_writer *json)
{
    if (batch->verdict.text[0] != '\0') {
        json_put_text(json, "verdict", batch->verdict.text);
    }
}

static void
put_alert(const struct alert_batch *batch, const struct alert *alert, const struct labels *labels,
    struct json_writer *json)
{
    const struct alert_sender *sender = batch->sender;
    enum alert_state state = labels->are_outdated ? ALERT_RESOLVED : alert->state;
    const struct wall ended_at = labels->are_outdated ? alert->relabelled_at : alert->resolved_at;
    json_begin_object(json);
    json_put_object(json, "labels");
    json_put_text(json, "alertname", alert->rule);
    json_put_text(json, "subject", alert->subject);
    json_put_text(json, "condition", alert->condition);
    json_put_text(json, "severity", labels->severity);
    json_put_string(json, "bridge", labels->bridge);
    json_put_string(json, "federation", labels->federation);
    json_end_object(json);
    json_put_object(json, "annotations");
    json_put_text(json, "summary", alert->message);
    json_put_text(json, "alert_id", alert->id);
    json_put_text(json, "runbook", "docs/runbook/alerts.md");
    put_verdict(batch, json);
    json_end_object(json);
    put_time(json, "startsAt", alert->fired_at);
    if (sender->target.format == CONFIG_WEBHOOK_ALERTMANAGER) {
        put_time(
            json, "endsAt", state == ALERT_FIRING ? wall_after(batch->now, VALID_NS) : ended_at);
    } else {
        put_time(json, "endsAt", ended_at);
        json_put_text(json, "status", alert_state_name(state));
        json_put_string(json, "generatorURL", SPAN(""));
        put_fingerprint(labels, alert, json);
    }
    json_end_object(json);
}

/* End the alert under these names, once for each severity in the set. */
static void
put_ends(const struct alert_batch *batch, const struct alert *alert, struct labels labels,
    uint32_t severities, struct json_writer *json)
{
    labels.are_outdated = true;
    for (uint32_t i = 0; i < ALERT_SEVERITY_COUNT; i++) {
        if ((severities & (1u << i)) != 0) {
            labels.severity = alert_severities[i];
            put_alert(batch, alert, &labels, json);
        }
    }
}

/* Only Alertmanager hears that an alert has become milder. Other receivers may route by severity, so the end needs the one that they hold. */
static const char *
severity_to_send(const struct alert_sender *sender, const struct alert *alert)
{
    bool is_held =
        alert->state == ALERT_RESOLVED && sender->target.format != CONFIG_WEBHOOK_ALERTMANAGER;
    for (uint32_t i = 0; is_held && i < ALERT_SEVERITY_COUNT; i++) {
        if ((alert->open_severities & (1u << i)) != 0) {
            return alert_severities[i];
        }
    }
    return alert->severity;
}

static void
write_alerts(const struct alert_batch *batch, struct json_writer *json)
{
    const struct alert_sender *sender = batch->sender;
    const struct labels former = { .bridge = span_from_text(sender->former_bridge.text),
        .federation = span_from_text(sender->former_federation.text) };
    json_begin_array(json);
    for (size_t i = 0; i < batch->count; i++) {
        const struct alert *alert = batch->alerts[i];
        const struct labels labels = { sender->bridge, sender->federation,
            .severity = severity_to_send(sender, alert) };
        if (alert->has_former_name) {
            put_ends(batch, alert, former, alert->open_severities, json);
        }
        /* A webhook's fingerprint leaves out the severity, so there such an end would close the present alert. */
        if (sender->target.format == CONFIG_WEBHOOK_ALERTMANAGER) {
            put_ends(batch, alert, labels,
                alert->open_severities & ~alert_severity_bit(alert->severity), json);
        }
        put_alert(batch, alert, &labels, json);
    }
    json_end_array(json);
}

/* The group is the whole bridge, so alerts of earlier messages count too. The end of an alert that is left to a sibling comes in that sibling's group. */
static bool
group_fires(const struct alert_book *book)
{
    const struct alert *alert = alert_next(&book->now, NULL);
    while (alert != NULL && (alert->state != ALERT_FIRING || (alert->is_sent && !alert->is_own))) {
        alert = alert_next(&book->now, alert);
    }
    return alert != NULL;
}

static void
write_webhook(const struct alert_batch *batch, struct json_writer *json)
{
    const struct alert_sender *sender = batch->sender;
    json_begin_object(json);
    json_put_string(json, "version", SPAN("4"));
    json_put_string(json, "groupKey", sender->bridge);
    json_put_string(json, "receiver", SPAN("webhook"));
    json_put_u64(json, "truncatedAlerts", 0);
    json_put_object(json, "groupLabels");
    put_origin(sender, json);
    json_end_object(json);
    json_put_object(json, "commonLabels");
    put_origin(sender, json);
    json_end_object(json);
    json_put_object(json, "commonAnnotations");
    put_verdict(batch, json);
    json_end_object(json);
    json_put_string(json, "externalURL", SPAN(""));
    json_write_key(json, "alerts");
    write_alerts(batch, json);
    json_put_string(json, "status", group_fires(sender->book) ? SPAN("firing") : SPAN("resolved"));
    json_end_object(json);
}

/* Peers choose parts of a message. Unescaped, "<!channel>" would notify everybody. */
static void
add_slack_text(struct buf *body, const char *text)
{
    while (*text != '\0') {
        size_t size = strcspn(text, "&<>");
        json_add_escaped(body, span_from(text, size));
        text += size;
        if (*text != '\0') {
            buf_add_text(body, *text == '&' ? "&amp;" : *text == '<' ? "&lt;" : "&gt;");
            text++;
        }
    }
}

/* Whether the batch has the alert's summary, in the same state. */
static bool
is_summarized(const struct alert_batch *batch, const struct alert *alert)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (batch->alerts[i]->number == alert->part_of) {
            return batch->alerts[i]->state == alert->state;
        }
    }
    return false;
}

static void
write_slack(const struct alert_batch *batch, struct buf *body)
{
    const char *separator = "";
    buf_add_text(body, "{\"text\":\"");
    for (size_t i = 0; i < batch->count; i++) {
        const struct alert *alert = batch->alerts[i];
        struct reason line;
        if (is_summarized(batch, alert)) {
            continue;
        }
        reason_set(&line, "%s*%s* %s on %.*s (%s): %s", separator,
            alert->state == ALERT_FIRING ? "Firing" : "Resolved", alert->rule,
            SPAN_ARGS(batch->sender->bridge), severity_to_send(batch->sender, alert),
            alert->message);
        add_slack_text(body, line.text);
        separator = "\n";
    }
    if (batch->verdict.text[0] != '\0') {
        add_slack_text(body, "\n");
        add_slack_text(body, batch->verdict.text);
    }
    buf_add_text(body, "\"}");
}

void
alert_format_write(const struct alert_batch *batch, struct buf *body)
{
    struct json_writer json = json_write_into(body);
    switch (batch->sender->target.format) {
    case CONFIG_WEBHOOK_PLAIN:
        write_webhook(batch, &json);
        break;
    case CONFIG_WEBHOOK_ALERTMANAGER:
        write_alerts(batch, &json);
        break;
    case CONFIG_WEBHOOK_SLACK:
        write_slack(batch, body);
        break;
    }
}
