/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_changes.c - disabled links, blocks, unshares, alerts, silences and siblings, and the batches that go to the disk.
 *
 * A batch of changes holds the present state rather than steps. While the disk fails, only audit records pile up.
 */
#include "admin/federation/block_set.h"
#include "admin/ledger/ledger_store.h"
#include "admin/store/admin_state_parts.h"

/* An acknowledged alert that has not returned this long after the start is over. */
#define ALERT_RETURN_NS (60 * SEC_NS)

/* Less than HISTORY_STEP_NS, so that each slot is saved. */
#define STATISTICS_NS (5 * SEC_NS)

/* Baselines and the pace of flows change slowly. An alert that fires stores them sooner. */
#define LEDGER_NS (300 * SEC_NS)

static void
warn_of_absent_link(const struct admin_state *state, const char *link)
{
    LOG_WARN(state->log, "state.link_absent", LOG_TEXT("link", link),
        LOG_TEXT("reason", "it was disabled or had an applied policy, and is not configured; if it "
                           "returns, it is disabled"));
}

static void
hold_removed_link(struct admin_state *state, const struct policy_set_link *link)
{
    if (stored_add_link(state->absent_links, link->name, link->federation)) {
        warn_of_absent_link(state, link->name);
        return;
    }
    LOG_ERROR(state->log, "state.not_stored", LOG_TEXT("link", link->name),
        LOG_TEXT("reason", "no memory to remember the removed link"),
        LOG_TEXT("advice", "if it returns, it is enabled"));
}

void
stored_hold_removed_links(struct admin_state *state, const struct policy_set *next)
{
    const struct policy_set_bridge *bridge = policy_store_files(state->admin->policies)->bridge;
    for (uint32_t i = 0; admin_bridge_seek_link(state->admin, &i); i++) {
        const struct policy_set_link *link = &bridge->links[i];
        struct policy_file *file = NULL;
        if (link->name != NULL && !policy_set_find(next, bridge, i, &file) &&
            (bridge_session_stats(state->admin->bridge, i).disabled_by_verb ||
                policy_store_is_applied(state->admin->policies, i))) {
            hold_removed_link(state, link);
        }
    }
}

/* Sessions that are disabled by their own name, such as "eu~2". false: no memory. */
static bool
list_disabled_sessions(const struct admin_state *state, uint32_t link, json_t *links)
{
    const struct bridge *bridge = state->admin->bridge;
    const char *federation =
        policy_store_files(state->admin->policies)->bridge->links[link].federation;
    bool is_complete = true;
    for (uint32_t number = 1;
         number < LINK_SESSIONS_MAX && bridge_has_session(bridge, session_id(link, number));
         number++) {
        struct session_name name;
        (void)bridge_session_name(bridge, session_id(link, number), &name);
        is_complete = is_complete &&
                      (!bridge_session_stats(bridge, session_id(link, number)).disabled_by_verb ||
                          stored_add_link(links, name.text, federation));
    }
    return is_complete;
}

/* Absent links that have returned are disabled. NULL: no memory. */
static json_t *
list_disabled(struct admin_state *state)
{
    struct bridge *bridge = state->admin->bridge;
    const struct policy_set_link *configured =
        policy_store_files(state->admin->policies)->bridge->links;
    json_t *links = json_deep_copy(state->absent_links);
    for (uint32_t i = 0; admin_bridge_seek_link(state->admin, &i); i++) {
        const struct policy_set_link *link = &configured[i];
        if (link->name == NULL) {
            continue; /* it leaves in the next step */
        }
        json_t *held = json_object_get(state->absent_links, link->name);
        if ((json_is_true(held) || json_object_get(held, link->federation) != NULL) &&
            bridge_link_command(bridge, i, LINK_VERB_DISABLE) == LINK_VERB_TAKEN) {
            (void)json_object_del(held, link->federation);
            if (json_object_size(held) == 0) {
                (void)json_object_del(state->absent_links, link->name);
            }
        }
        if (bridge_session_stats(bridge, i).disabled_by_verb
                ? !stored_add_link(links, link->name, link->federation)
                : !list_disabled_sessions(state, i, links)) {
            json_decref(links);
            return NULL;
        }
    }
    return links;
}

/*
 * The setting "partner_blocks": {"set": block_set.h, "links": those that only a block disables}. The setting "disabled_links" lists
 * these links too, since backups read nothing else. NULL: no memory.
 */
static json_t *
list_blocks(const struct admin_state *state)
{
    const struct admin_bridge *admin = state->admin;
    const struct policy_set_link *configured = policy_store_files(admin->policies)->bridge->links;
    json_t *links = json_object();
    for (uint32_t i = 0;
         json_object_size(admin->blocks.set) > 0 && admin_bridge_seek_link(admin, &i); i++) {
        const struct policy_set_link *link = &configured[i];
        if (link->name != NULL &&
            block_set_find(admin->blocks.set, span_from_text(link->federation)) != NULL &&
            !bridge_session_stats(admin->bridge, i).disabled_by_verb &&
            !stored_add_link(links, link->name, link->federation)) {
            json_decref(links);
            return NULL;
        }
    }
    /* A change of the set replaces whole entries, so a shallow copy keeps the present state. */
    return json_pack("{s:o,s:o}", "set", json_copy(admin->blocks.set), "links", links);
}

/* The value of "disabled_links". NULL: no memory. */
static json_t *
join_disabled_and_blocked(const struct admin_state *state)
{
    json_t *links = json_deep_copy(state->disabled_links);
    if (json_object_update_recursive(links, json_object_get(state->blocks, "links")) != 0) {
        json_decref(links);
        return NULL;
    }
    return links;
}

/* The links of "disabled_links" that a verb has disabled. NULL: no memory. */
static json_t *
read_disabled(const json_t *settings)
{
    const json_t *stored = json_object_get(settings, "disabled_links");
    json_t *links = json_is_object(stored) ? json_deep_copy(stored) : json_object();
    const char *name = NULL;
    json_t *blocked = NULL;
    json_object_foreach(
        json_object_get(json_object_get(settings, "partner_blocks"), "links"), name, blocked)
    {
        json_t *federations = json_object_get(links, name);
        (void)json_object_del(federations, json_object_iter_key(json_object_iter(blocked)));
        if (json_is_object(federations) && json_object_size(federations) == 0) {
            (void)json_object_del(links, name);
        }
    }
    return links;
}

/*
 * The alerts that the webhook believes to be firing. The next process takes them over, and resolves them. Messages may change each
 * second, so a list without them shows whether there is something to store.
 */
static json_t *
list_firing(const struct admin_state *state, bool with_messages)
{
    const struct alert_book *book = &state->admin->alerts.book;
    const struct alert_sender *sender = &state->admin->alerts.sender;
    json_t *alerts = json_array();
    for (const struct alert *alert = NULL; (alert = alert_book_next(book, alert)) != NULL;) {
        /* A message that is under way may arrive. */
        if (sender->target.url != NULL && alert->state != ALERT_PENDING &&
            !alert->is_sent_resolved) {
            (void)json_array_append_new(
                alerts, json_pack("{s:o,s:o,s:s,s:s,s:I,s:I,s:o*,s:i,s:o,s:o}", "rule",
                            admin_string(alert->rule), "subject", admin_string(alert->subject),
                            "condition", alert->condition, "severity", alert->severity, "fired_at",
                            (json_int_t)stored_time(alert->fired_at), "resolved_at",
                            (json_int_t)stored_time(alert->resolved_at), "message",
                            with_messages ? admin_string(alert->message) : NULL, "open_severities",
                            (int)alert->open_severities, "bridge",
                            alert->has_former_name ? admin_string(sender->former_bridge.text)
                                                   : admin_text(sender->bridge),
                            "federation",
                            alert->has_former_name ? admin_string(sender->former_federation.text)
                                                   : admin_text(sender->federation)));
        }
    }
    return alerts;
}

/* Versions before 0.7.0 stored none of these members. */
static void
restore_labels(struct alert_sender *sender, struct alert *alert, const json_t *stored)
{
    const struct span bridge = admin_get_span(stored, "bridge");
    const struct span federation = admin_get_span(stored, "federation");
    alert->open_severities |= (uint32_t)stored_number(stored, "open_severities");
    if (bridge.size > 0 &&
        !(span_equal(bridge, sender->bridge) && span_equal(federation, sender->federation))) {
        alert->has_former_name = true;
        reason_set(&sender->former_bridge, "%.*s", SPAN_ARGS(bridge));
        reason_set(&sender->former_federation, "%.*s", SPAN_ARGS(federation));
    }
}

static void
restore_firing(struct admin_state *state, const json_t *alerts, struct now now)
{
    for (size_t i = 0; i < json_array_size(alerts); i++) {
        const json_t *alert = json_array_get(alerts, i);
        const struct alert_fault fault = { .rule = admin_get_span(alert, "rule"),
            .subject = admin_get_span(alert, "subject"),
            .condition = admin_get_text(alert, "condition"),
            .severity = admin_get_text(alert, "severity"),
            .for_ns = findings_time_to_find_ns(admin_get_span(alert, "rule")),
            .message = admin_get_text(alert, "message") };
        struct alert *restored = alert_book_restore(
            &state->admin->alerts.book, &fault, stored_wall(stored_number(alert, "fired_at")), now);
        if (restored != NULL) {
            restore_labels(&state->admin->alerts.sender, restored, alert);
        }
        if (restored != NULL && stored_number(alert, "resolved_at") > 0) {
            alert_book_close(&state->admin->alerts.book, restored,
                stored_wall(stored_number(alert, "resolved_at")));
        }
        /* An alert that was never sent has waited already. This process too may crash before another wait ends. */
        const json_t *sent_as = json_object_get(alert, "open_severities");
        if (sent_as != NULL && json_integer_value(sent_as) == 0) {
            state->admin->alerts.sender.due = now.mono;
        }
    }
}

/* A session of a link that is absent or disabled follows that link. */
static void
disable_session(struct admin_state *state, const char *name, const json_t *disabled)
{
    const json_t *federations = json_object_get(disabled, name);
    const struct span link = session_name_link(span_from_text(name));
    struct bridge *bridge = state->admin->bridge;
    uint32_t id;
    if (json_object_getn(disabled, (const char *)link.data, link.size) != NULL ||
        !bridge_find_session(bridge, span_from_text(name), &id)) {
        return;
    }
    const struct span federation = bridge_link_stats(bridge, session_id_link(id)).federation;
    bool is_same =
        json_is_true(federations) ||
        json_object_getn(federations, (const char *)federation.data, federation.size) != NULL;
    /* The queue has room for one command for each session. */
    CHECK(!is_same || bridge_session_command(bridge, id, LINK_VERB_DISABLE) == LINK_VERB_TAKEN);
}

bool
stored_decisions_merge(struct admin_state *state, const json_t *settings, const char *via)
{
    json_t *disabled = read_disabled(settings);
    bool is_complete = json_object_update_recursive(state->absent_links, disabled) == 0;
    json_decref(disabled);
    return is_complete &&
           admin_blocks_merge(state->admin,
               json_object_get(json_object_get(settings, "partner_blocks"), "set"), via) &&
           admin_unshares_merge(state->admin, json_object_get(settings, "unshares"), via);
}

bool
stored_changes_restore(struct admin_state *state, const json_t *settings, struct now now)
{
    const char *name = NULL;
    const json_t *value = NULL;
    void *next = NULL;
    state->awaited_alerts = json_incref(json_object_get(settings, "acknowledged_alerts"));
    json_t *disabled = json_deep_copy(state->absent_links);
    state->disabled_links = list_disabled(state);
    json_object_foreach_safe(state->absent_links, next, name, value)
    {
        if (span_is(session_name_link(span_from_text(name)), name)) {
            warn_of_absent_link(state, name);
        } else {
            disable_session(state, name, disabled);
            (void)json_object_del(state->absent_links, name);
        }
    }
    admin_silences_merge(state->admin, json_object_get(settings, "silences"), NULL);
    restore_firing(state, json_object_get(settings, "firing_alerts"), now);
    admin_siblings_restore(
        &state->admin->siblings, json_object_get(settings, "siblings"), now.mono);
    ledger_store_read(&state->usage.ledger, json_object_get(settings, "ledger"), now);
    stored_members_restore(state, json_object_get(settings, "members"));
    json_decref(disabled);
    return !json_memory_has_failed();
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
    fresh = json_memory_keep(fresh); /* NULL fails the next batch, until a later scan succeeds */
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
    update(state, &state->blocks, list_blocks(state));
    state->changed += state->unshares != state->admin->unshares.set;
    json_decref(state->unshares);
    state->unshares = json_incref(state->admin->unshares.set);
    update(state, &state->acknowledged, list_acknowledged(state));
    update(state, &state->silences, json_copy(state->admin->alerts.silences.set));
    size_t firing_count = json_array_size(state->firing_alerts);
    update(state, &state->firing_alerts, list_firing(state, false));
    if (json_array_size(state->firing_alerts) > firing_count) {
        state->ledger_due.ns = 0;
    }
    update(state, &state->siblings, admin_siblings_list(&state->admin->siblings));
    update(state, &state->members, stored_members_list(state));
    state->changed += state->policies_changed || json_array_size(state->audit.unsaved) > 0;
}

/* NULL: no memory. */
static struct state_batch *
collect_changes(struct admin_state *state)
{
    struct state_batch *batch = state_batch_create();
    if (batch == NULL) {
        return NULL;
    }
    stored_put(batch, STATE_PUT_SETTING, "disabled_links", join_disabled_and_blocked(state));
    stored_put(batch, STATE_PUT_SETTING, "partner_blocks", json_incref(state->blocks));
    if (state->unshares != NULL) {
        stored_put(batch, STATE_PUT_SETTING, "unshares", json_incref(state->unshares));
    }
    stored_put(batch, STATE_PUT_SETTING, "acknowledged_alerts", json_incref(state->acknowledged));
    stored_put(batch, STATE_PUT_SETTING, "silences", json_incref(state->silences));
    stored_put(batch, STATE_PUT_SETTING, "firing_alerts", list_firing(state, true));
    stored_put(batch, STATE_PUT_SETTING, "siblings", json_incref(state->siblings));
    stored_put(batch, STATE_PUT_SETTING, "members", json_incref(state->members));
    audit_save(&state->audit, batch);
    if (state->policies_changed) {
        stored_policies_save(state, batch);
    }
    if (batch->bytes.overflowed || json_memory_has_failed()) {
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
    state->audit.stored = state->audit.submitted;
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
    audit_note_submitted(&state->audit);
    state_take_change(state->disk, batch);
    return false;
}

static void
save_ledger(struct admin_state *state, struct state_batch *batch, struct now now)
{
    struct buf text;
    buf_init(&text, &state->mem, SIZE_MAX);
    ledger_store_write(&state->usage.ledger, &text, now);
    if (!text.overflowed) {
        STATE_ADD(batch, STATE_PUT_SETTING, STATE_TEXT("ledger"), STATE_SPAN(buf_span(&text)));
        state->ledger_due = instant_after(now.mono, LEDGER_NS);
    }
    buf_destroy(&text);
}

void
stored_statistics_submit(struct admin_state *state, struct now now)
{
    struct state_batch *batch = state_batch_create();
    state->statistics_due = instant_after(now.mono, STATISTICS_NS);
    if (batch != NULL) {
        usage_save(&state->usage, batch, now);
        stored_books_save(state, batch);
        stored_gaps_save(state, batch);
        stored_checkpoints_save(state, batch);
        stored_readers_save(state, batch);
        bool is_due = instant_reached(state->ledger_due, now.mono);
        if (state->flows.has_news || (is_due && state->flows.by_key.count > 0)) {
            stored_put(batch, STATE_PUT_SETTING, "flows", flow_table_save(&state->flows, now));
            state->flows.has_news = false;
            state->ledger_due = is_due ? instant_after(now.mono, LEDGER_NS) : state->ledger_due;
        }
        if (state->uses.has_news || (is_due && state->uses.by_names.count > 0)) {
            stored_uses_save(state, batch, now);
            state->ledger_due = is_due ? instant_after(now.mono, LEDGER_NS) : state->ledger_due;
        }
        if (is_due && state->usage.ledger.items.count > 0) {
            save_ledger(state, batch, now);
        }
        stored_events_save(state, batch);
        stored_history_save(state, batch);
        state_take_statistics(state->disk, batch);
    }
}
