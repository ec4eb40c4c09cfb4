/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_changes.c - disabled links and acknowledged alerts, and the batches that go to the disk.
 *
 * A batch of changes holds the present state rather than steps. While the disk fails, only audit records pile up.
 */
#include "admin/state/admin_state_parts.h"

/* An acknowledged alert that has not returned this long after the start is over. */
#define ALERT_RETURN_NS (60 * SEC_NS)

/* Less than HISTORY_STEP_NS, so that each slot is saved. */
#define STATISTICS_NS (5 * SEC_NS)

void
stored_changes_restore(struct admin_state *state, const json_t *settings)
{
    const char *name = NULL;
    const json_t *value = NULL;
    state->disabled_links = json_incref(json_object_get(settings, "disabled_links"));
    state->awaited_alerts = json_incref(json_object_get(settings, "acknowledged_alerts"));
    json_object_foreach(state->disabled_links, name, value)
    {
        uint32_t link = 0;
        if (stored_link(state, span_from_text(name), &link)) {
            CHECK(bridge_link_command(state->admin->bridge, link, LINK_VERB_DISABLE) ==
                  LINK_VERB_TAKEN);
        } else if (span_is(link_name_of_member(span_from_text(name)), name)) {
            /* Further members of a group follow their link when it returns. */
            stored_hold_absent_link(state, name);
        }
    }
}

/* Absent links that have returned are disabled. NULL: no memory. */
static json_t *
list_disabled(struct admin_state *state)
{
    struct bridge *bridge = state->admin->bridge;
    json_t *links = json_copy(state->absent_links);
    for (uint32_t i = 0; admin_bridge_seek_link(state->admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(bridge, i);
        const char *name = (const char *)link.name.data;
        if (json_object_getn(state->absent_links, name, link.name.size) != NULL &&
            bridge_link_command(bridge, i, LINK_VERB_DISABLE) == LINK_VERB_TAKEN) {
            (void)json_object_deln(state->absent_links, name, link.name.size);
        }
        if (link.disabled && json_object_setn_new(links, name, link.name.size, json_true()) != 0) {
            json_decref(links);
            return NULL;
        }
    }
    return links;
}

/* Alerts that have returned get their acknowledgement back. */
static json_t *
list_acknowledged(struct admin_state *state)
{
    json_t *alerts =
        state->awaited_alerts == NULL ? json_object() : json_copy(state->awaited_alerts);
    struct alert *alert = NULL;
    while ((alert = alert_next(&state->admin->alerts.book.now, alert)) != NULL) {
        struct reason key;
        reason_set(&key, "%s:%s", alert->rule, alert->subject);
        if (alert->acknowledged_at.ns == 0) {
            alert->acknowledged_at = stored_wall(stored_number(state->awaited_alerts, key.text));
        }
        if (alert->acknowledged_at.ns != 0) {
            (void)json_object_del(state->awaited_alerts, key.text);
            (void)json_object_set_new(
                alerts, key.text, json_integer(stored_time(alert->acknowledged_at)));
        }
    }
    return alerts;
}

static void
update(struct admin_state *state, json_t **kept, json_t *fresh)
{
    state->changed += !json_equal(*kept, fresh);
    json_decref(*kept);
    *kept = fresh;
}

void
stored_changes_scan(struct admin_state *state, struct now now)
{
    if (instant_between(state->admin->admin.started.mono, now.mono) > ALERT_RETURN_NS) {
        (void)json_object_clear(state->awaited_alerts);
    }
    update(state, &state->disabled_links, list_disabled(state));
    update(state, &state->acknowledged, list_acknowledged(state));
    update(state, &state->firing_alerts, stored_alerts_list(state));
    state->changed += state->policies_changed || json_array_size(state->audit.unsaved) > 0;
}

/* NULL: no memory. */
static struct state_batch *
collect_changes(const struct admin_state *state)
{
    struct state_batch *batch = state_batch_create();
    if (batch == NULL) {
        return NULL;
    }
    stored_put(batch, STATE_PUT_SETTING, "disabled_links", json_incref(state->disabled_links));
    stored_put(batch, STATE_PUT_SETTING, "acknowledged_alerts", json_incref(state->acknowledged));
    stored_put(batch, STATE_PUT_SETTING, "firing_alerts", json_incref(state->firing_alerts));
    if (state->policies_changed) {
        stored_policies_save(state, batch);
    }
    audit_save(&state->audit, batch);
    if (batch->bytes.overflowed) {
        state_batch_free(batch);
        return NULL;
    }
    return batch;
}

bool
stored_changes_submit(struct admin_state *state, struct reason *fault)
{
    const struct state_status status = state_status(state->disk);
    *fault = status.fault;
    if (status.has_change) {
        return status.change_failed;
    }
    state->stored = state->submitted;
    audit_note_stored(&state->audit);
    /* A round that is due at once has a change to scan, which belongs into one batch with its audit record. */
    if (state->submitted == state->changed || state->due.ns == 0) {
        return false;
    }
    struct state_batch *batch = collect_changes(state);
    if (batch == NULL) {
        reason_set(fault, "no memory to store the changes");
        return true;
    }
    state->submitted = state->changed;
    state->policies_changed = false;
    state->saved_version = policy_store_version(state->admin->policies, 0)->number;
    audit_note_submitted(&state->audit);
    state_take_change(state->disk, batch);
    return false;
}

void
stored_statistics_submit(struct admin_state *state, struct now now)
{
    struct state_batch *batch = state_batch_create();
    state->statistics_due = instant_after(now.mono, STATISTICS_NS);
    if (batch != NULL) {
        usage_save(&state->usage, batch, now);
        stored_events_save(state, batch);
        stored_history_save(state, batch);
        state_take_statistics(state->disk, batch);
    }
}
