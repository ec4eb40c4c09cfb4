/* SPDX-License-Identifier: Apache-2.0 */
/* stored_events.c - the newest events of each kind are stored, and put back into the engine at the next start. */

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_bridge.h"

/* ---- Saving ---- */

static void
add_number(struct json_writer *json, const char *key, uint64_t value)
{
    if (value > 0) {
        json_put_u64(json, key, value);
    }
}

static void
write_event(struct buf *text, const struct bridge *bridge, const struct admin_event *view)
{
    const struct bridge_event *event = &view->is;
    struct json_writer json = json_write_into(text);
    buf_reset(text);
    json_begin_object(&json);
    json_put_text(&json, "reason", event->reason);
    if (event->session != SESSION_NONE) {
        struct session_name name;
        json_put_nonempty(&json, "link", bridge_session_name(bridge, event->session, &name));
    }
    add_number(&json, "import", event->direction == POLICY_IMPORT);
    json_put_nonempty(&json, "function", event->function);
    json_put_nonempty(&json, "rule", event->rule);
    json_put_nonempty(&json, "text", event->text);
    json_put_nonempty(&json, "hop", event->hop);
    add_number(&json, "by", event->will);
    add_number(&json, "code", event->code);
    add_number(&json, "took_ns", event->took_ns);
    add_number(&json, "more", event->more);
    if (view->function != NULL) {
        json_put_nonempty(&json, "renamed_to", view->function->renamed_to);
        json_put_nonempty(&json, "passed_as", view->function->passed_as);
        json_put_nonempty(&json, "version", view->function->version);
        add_number(&json, "party", view->function->party);
        add_number(&json, "age_ns", view->function->age_ns);
    }
    json_end_object(&json);
}

static void
save_kind(
    const struct admin_state *state, struct state_batch *batch, uint32_t kind, struct buf *text)
{
    const struct bridge *bridge = state->admin->bridge;
    struct admin_event fresh[STATE_EVENTS_MAX];
    size_t count = 0;
    for (struct admin_event event = admin_event_newest(bridge, kind);
         event.is.number > state->saved_event && count < STATE_EVENTS_MAX;
         event = admin_event_older(bridge, &event)) {
        fresh[count++] = event;
    }
    while (count-- > 0) {
        write_event(text, bridge, &fresh[count]);
        STATE_ADD(batch, STATE_PUT_EVENT, STATE_TEXT(admin_event_kinds[kind]),
            STATE_NUMBER(stored_time(fresh[count].is.at)), STATE_SPAN(buf_span(text)));
    }
    STATE_ADD(batch, STATE_TRIM_EVENTS, STATE_TEXT(admin_event_kinds[kind]),
        STATE_NUMBER(STATE_EVENTS_MAX));
}

void
stored_events_save(struct admin_state *state, struct state_batch *batch)
{
    struct buf text;
    uint64_t last = rib_last_event(bridge_rib(state->admin->bridge));
    if (last == state->saved_event) {
        return;
    }
    buf_init(&text, &state->mem, (size_t)64 * 1024);
    /* The bridge's kinds first: restored events of one millisecond keep this order. */
    for (uint32_t i = 0; i < ADMIN_EVENT_KIND_COUNT; i++) {
        save_kind(state, batch, (i + RIB_EVENT_KIND_COUNT) % ADMIN_EVENT_KIND_COUNT, &text);
    }
    buf_destroy(&text);
    state->saved_event = last;
}

/* ---- Restoring ---- */

/* The engine answers inquiries from its removals, in which any loss at the provider is a withdrawal. */
static void
restore_removal(struct bridge *bridge, struct rib_event event)
{
    if (event.kind == RIB_EVENT_PRUNED) {
        bool is_own_reason =
            event.party == RECORD_PARTY_NONE || event.party == RECORD_PARTY_BRIDGE ||
            event.reason == PRUNE_STALE_TIMEOUT || event.reason == PRUNE_SUPERSEDED;
        event.kind = RIB_EVENT_REMOVED;
        event.reason = is_own_reason ? event.reason : PRUNE_WITHDRAWN;
        bridge_restore_function_event(bridge, &event);
    }
}

static void
restore_function_event(struct bridge *bridge, enum rib_event_kind kind,
    const struct bridge_event *common, const json_t *json)
{
    struct rib_event event = {
        .at = common->at,
        .kind = kind,
        .session = common->session,
        .direction = common->direction,
        .function = common->function,
        .rule_id = common->rule,
        .rule_reason = common->text,
        .age_ns = (uint64_t)stored_number(json, "age_ns"),
        .renamed_to = admin_get_span(json, "renamed_to"),
        .passed_as = admin_get_span(json, "passed_as"),
        .version = admin_get_span(json, "version"),
        .party = (uint8_t)stored_number(json, "party"),
    };
    for (uint32_t reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
        event.reason = (enum prune_reason)reason;
        if (event.session != SESSION_NONE &&
            strcmp(common->reason, prune_reason_name(event.reason)) == 0) {
            bridge_restore_function_event(bridge, &event);
            restore_removal(bridge, event);
        }
    }
}

/* The engine does not copy reasons, since its own are literals. */
static const char *
keep_reason(struct admin_state *state, const char *reason)
{
    if (json_object_get(state->event_reasons, reason) == NULL) {
        (void)json_object_set_new(state->event_reasons, reason, json_string(reason));
    }
    return admin_get_text(state->event_reasons, reason);
}

static void
restore_event(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    json_t *json = admin_parse(columns[2].bytes);
    struct bridge_event event = {
        .at = stored_wall(columns[1].number),
        .session = SESSION_NONE,
        .reason = keep_reason(state, admin_get_text(json, "reason")),
        .text = admin_get_span(json, "text"),
        .will = (enum bridge_event_will)stored_number(json, "by"),
        .direction = stored_number(json, "import") == 0 ? POLICY_EXPORT : POLICY_IMPORT,
        .function = admin_get_span(json, "function"),
        .rule = admin_get_span(json, "rule"),
        .hop = admin_get_span(json, "hop"),
        .code = (enum call_code)stored_number(json, "code"),
        .took_ns = (uint64_t)stored_number(json, "took_ns"),
        .more = (uint64_t)stored_number(json, "more"),
    };
    struct span link = admin_get_span(json, "link");
    bool is_wanted =
        json != NULL && (link.size == 0 || stored_session(state, link, &event.session));
    uint32_t kind = 0;
    while (kind < ADMIN_EVENT_KIND_COUNT && !span_is(columns[0].bytes, admin_event_kinds[kind])) {
        kind++;
    }
    if (is_wanted && kind < RIB_EVENT_KIND_COUNT) {
        restore_function_event(state->admin->bridge, (enum rib_event_kind)kind, &event, json);
    } else if (is_wanted && kind < ADMIN_EVENT_KIND_COUNT) {
        event.kind = (enum bridge_event_kind)(kind - RIB_EVENT_KIND_COUNT);
        bridge_restore_event(state->admin->bridge, &event);
    }
    json_decref(json);
}

static void
note_trimmed(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    for (uint32_t kind = 0; kind < ADMIN_EVENT_KIND_COUNT; kind++) {
        if (columns[0].bytes.size == 0 || span_is(columns[0].bytes, admin_event_kinds[kind])) {
            state->events_since_ms[kind] =
                later_ms(state->events_since_ms[kind], columns[1].number);
        }
    }
}

void
stored_events_restore(struct admin_state *state)
{
    state_read(state->disk, STATE_GET_EVENT_FLOORS, note_trimmed, state);
    state->event_reasons = json_object();
    state_read(state->disk, STATE_GET_EVENTS, restore_event, state);
    state->saved_event = rib_last_event(bridge_rib(state->admin->bridge));
}
