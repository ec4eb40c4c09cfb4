/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_alerts_siblings.c - which sibling sends an alert that fires on several, so that the webhook hears of it once.
 *
 * Each bridge lists in /v1/partners the alerts that it has sent or is about to send. A bridge leaves an alert to a sibling that has
 * sent it, or that is about to and whose name sorts first. A sibling that cannot be asked lists nothing, so a doubt costs a second
 * message, and never the only one.
 */
#include <inttypes.h>

#include "admin/bridge/admin_bridge.h"
#include "base/hash.h"

/* The URL may hold a secret, so its digest is too short to confirm a guess. */
static struct reason
key_of(const struct alert_sender *sender, const struct alert *alert)
{
    uint64_t digest = hash_bytes(&(struct hash_key){ 0 }, span_from_text(sender->target.url));
    struct reason key;
    reason_set(&key, "%04" PRIx64 " %s %s %s", digest & UINT16_MAX, alert->severity, alert->rule,
        alert->subject);
    return key;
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
            (void)json_object_set_new(
                sent, key_of(sender, alert).text, json_boolean(alert->is_own));
        }
    }
    return sent;
}

bool
admin_alerts_is_sent_by_sibling(const struct alert_sender *sender, const struct alert *alert)
{
    const struct admin_bridge *admin = CONTAINER_OF(sender, struct admin_bridge, alerts.sender);
    const struct reason key = key_of(sender, alert);
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        const json_t *entry = admin->siblings.slots[i].entry;
        const json_t *is_sent = json_object_get(json_object_get(entry, "sends"), key.text);
        if (json_is_true(is_sent) ||
            (is_sent != NULL && span_compare(admin_get_span(entry, "bridge"), admin->name) < 0)) {
            return true;
        }
    }
    return false;
}
