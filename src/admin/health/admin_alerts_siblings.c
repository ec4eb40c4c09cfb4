/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_alerts_siblings.c - which sibling sends an alert that fires on several, so that the webhook hears of it once.
 *
 * Each bridge lists in /v1/partners the alerts that it has sent or is about to send. A bridge leaves an alert to a sibling that has
 * sent it, or that is about to and whose name sorts first, if both alerts have fired at about the same time. A sibling that cannot be
 * asked lists nothing, so a doubt costs a second message, and never the only one.
 */
#include <inttypes.h>
#include <limits.h>

#include "admin/views/admin_bridge.h"
#include "base/hash.h"

/* Alerts that have fired further apart are about different events, although their subject is the same. */
#define SAME_EVENT_MS 120000

/* The URL may hold a secret, so its digest is too short to confirm a guess. */
static struct reason
key_of(
    const struct alert_sender *sender, const char *severity, struct span rule, struct span subject)
{
    uint64_t digest = hash_bytes(&(struct hash_key){ 0 }, span_from_text(sender->target.url));
    struct reason key;
    reason_set(&key, "%04" PRIx64 " %s %.*s %.*s", digest & UINT16_MAX, severity, SPAN_ARGS(rule),
        SPAN_ARGS(subject));
    return key;
}

static struct reason
key_of_alert(const struct alert_sender *sender, const struct alert *alert)
{
    struct reason key = key_of(
        sender, alert->severity, span_from_text(alert->rule), span_from_text(alert->subject));
    /*
     * Each sibling has its own certificate under one subject. Only the message names it. Further certificates follow in the order of
     * each bridge's connections, so has_our_items() compares those.
     */
    if (strcmp(alert->condition, config_condition_name(CONDITION_CERTIFICATE)) == 0) {
        reason_add(&key, " %.*s", alert->first_size == 0 ? INT_MAX : (int)alert->first_size,
            alert->message);
    }
    return key;
}

static json_int_t
fired_ms_of(const struct alert *alert)
{
    return alert->fired_at.ns / (int64_t)MS_NS;
}

static json_t *
list_items(const struct alert *alert)
{
    json_t *hashes = json_array();
    for (size_t i = 0; i < COUNT_OF(alert->items); i++) {
        if (alert->items[i].hash != 0) {
            (void)json_array_append_new(hashes, json_integer(alert->items[i].hash));
        }
    }
    return hashes;
}

/* Whether a sibling's alert has had each topic or rule that ours has now. An alert without a list counts as having all. */
static bool
has_our_items(const json_t *hashes, const struct alert *alert)
{
    bool has_all = true;
    for (size_t i = 0; i < COUNT_OF(alert->items) && hashes != NULL; i++) {
        bool has = !alert->items[i].was_found;
        for (size_t k = 0; k < json_array_size(hashes) && !has; k++) {
            has = json_integer_value(json_array_get(hashes, k)) == alert->items[i].hash;
        }
        has_all = has_all && has;
    }
    return has_all;
}

json_t *
admin_alerts_list_sent(const struct admin_alerts *alerts)
{
    const struct alert_sender *sender = &alerts->sender;
    json_t *sent = json_object();
    if (sender->target.url == NULL || sender->failures > 0 || sender->is_over) {
        return sent;
    }
    for (struct alert *alert = NULL; (alert = alert_next(&alerts->book.now, alert)) != NULL;) {
        if (alert->state == ALERT_FIRING && (alert->is_own || !alert->is_sent)) {
            (void)json_object_set_new(sent, key_of_alert(sender, alert).text,
                json_pack("[b,I,o]", alert->is_own, fired_ms_of(alert), list_items(alert)));
        }
    }
    return sent;
}

bool
admin_alerts_is_sent_by_sibling(const struct alert_sender *sender, const struct alert *alert)
{
    const struct admin_bridge *admin = CONTAINER_OF(sender, struct admin_bridge, alerts.sender);
    const struct reason key = key_of_alert(sender, alert);
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        const json_t *entry = admin->siblings.slots[i].entry;
        const json_t *listed = json_object_get(json_object_get(entry, "sends"), key.text);
        json_int_t fired_ms = json_integer_value(json_array_get(listed, 1));
        bool is_same_event = listed != NULL && fired_ms >= fired_ms_of(alert) - SAME_EVENT_MS &&
                             fired_ms <= fired_ms_of(alert) + SAME_EVENT_MS &&
                             has_our_items(json_array_get(listed, 2), alert);
        /* Leave nothing to a process with our name: once it is stopped for good, nobody would send the end. */
        int order = span_compare(admin_get_span(entry, "bridge"), admin->name);
        if (is_same_event && order != 0 && (json_is_true(json_array_get(listed, 0)) || order < 0)) {
            return true;
        }
    }
    return false;
}

bool
admin_alerts_misses_webhook(const struct admin_alerts *alerts, const struct sibling_view *sibling,
    const struct alert_fault *fault)
{
    const struct alert_sender *sender = &alerts->sender;
    return sender->target.url != NULL &&
           json_object_get(sibling->sends,
               key_of(sender, fault->severity, fault->rule, fault->subject).text) == NULL;
}
