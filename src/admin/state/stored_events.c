/* SPDX-License-Identifier: Apache-2.0 */
/* stored_events.c - the newest events of each kind are stored, and put back into the engine at the next start. */
#include <stdlib.h>

#include "admin/state/admin_state_parts.h"

static const char *const function_kinds[RIB_EVENT_KIND_COUNT] = { "rejected", "pruned" };
static const char *const other_kinds[] = { "link", "call", "reload", "clock" };
static_assert(COUNT_OF(other_kinds) == BRIDGE_EVENT_KIND_COUNT, "each kind has a name");

/* ---- Saving ---- */

struct saving {
    const struct admin_state *state;
    struct state_batch *batch;
    struct buf text;
};

static void
add_text(struct saving *saving, const char *key, struct span value)
{
    struct json_writer writer = { .buf = &saving->text, .comma = true };
    if (value.size > 0) {
        json_put_string(&writer, key, value);
    }
}

static void
add_number(struct saving *saving, const char *key, uint64_t value)
{
    struct json_writer writer = { .buf = &saving->text, .comma = true };
    if (value > 0) {
        json_put_u64(&writer, key, value);
    }
}

static void
begin_event(struct saving *saving, uint32_t link, const char *reason)
{
    buf_reset(&saving->text);
    buf_add_text(&saving->text, "{\"reason\":");
    json_add_string(&saving->text, span_from_text(reason));
    if (link != BRIDGE_EVENT_NO_LINK) {
        add_text(saving, "link", bridge_link_stats(saving->state->admin->bridge, link).name);
    }
}

static void
end_event(struct saving *saving, const char *kind, struct wall at)
{
    buf_add_u8(&saving->text, '}');
    STATE_ADD(saving->batch, STATE_PUT_EVENT, STATE_TEXT(kind), STATE_NUMBER(stored_time(at)),
        STATE_SPAN(buf_span(&saving->text)));
}

static void
save_function_events(struct saving *saving, enum rib_event_kind kind)
{
    const struct bridge *bridge = saving->state->admin->bridge;
    const struct rib_event *fresh[STATE_EVENTS_MAX];
    size_t count = 0;
    for (const struct rib_event *event = rib_newest_event(bridge_rib(bridge), kind);
         event != NULL && event->number > saving->state->saved_event && count < STATE_EVENTS_MAX;
         event = rib_older_event(event)) {
        if (bridge_link_is_there(bridge, event->link) &&
            rib_event_is_current(bridge_rib(bridge), event)) {
            fresh[count++] = event;
        }
    }
    while (count > 0) {
        const struct rib_event *event = fresh[--count];
        begin_event(saving, event->link, prune_reason_name(event->reason));
        add_number(saving, "import", event->direction == POLICY_IMPORT);
        add_text(saving, "function", event->function);
        add_text(saving, "rule", event->rule_id);
        add_text(saving, "text", event->rule_reason);
        add_text(saving, "renamed_to", event->renamed_to);
        add_number(saving, "age_ns", event->age_ns);
        end_event(saving, function_kinds[kind], event->at);
    }
    STATE_ADD(saving->batch, STATE_TRIM_EVENTS, STATE_TEXT(function_kinds[kind]),
        STATE_NUMBER(STATE_EVENTS_MAX));
}

static void
save_other_events(struct saving *saving, enum bridge_event_kind kind)
{
    const struct bridge *bridge = saving->state->admin->bridge;
    const struct bridge_event *fresh[STATE_EVENTS_MAX];
    size_t count = 0;
    for (const struct bridge_event *event = bridge_newest_event(bridge, kind);
         event != NULL && event->number > saving->state->saved_event && count < STATE_EVENTS_MAX;
         event = bridge_older_event(event)) {
        if (event->link == BRIDGE_EVENT_NO_LINK || bridge_link_is_there(bridge, event->link)) {
            fresh[count++] = event;
        }
    }
    while (count > 0) {
        const struct bridge_event *event = fresh[--count];
        begin_event(saving, event->link, event->reason);
        add_number(saving, "import", event->direction == POLICY_IMPORT);
        add_text(saving, "function", event->function);
        add_text(saving, "rule", event->rule);
        add_text(saving, "text", event->text);
        add_text(saving, "hop", event->hop);
        add_number(saving, "by", event->will);
        add_number(saving, "code", event->code);
        add_number(saving, "took_ns", event->took_ns);
        add_number(saving, "more", event->more);
        end_event(saving, other_kinds[kind], event->at);
    }
    STATE_ADD(saving->batch, STATE_TRIM_EVENTS, STATE_TEXT(other_kinds[kind]),
        STATE_NUMBER(STATE_EVENTS_MAX));
}

void
stored_events_save(struct admin_state *state, struct state_batch *batch)
{
    struct saving saving = { .state = state, .batch = batch };
    uint64_t last = rib_last_event(bridge_rib(state->admin->bridge));
    if (last == state->saved_event) {
        return;
    }
    buf_init(&saving.text, &state->mem, (size_t)64 * 1024);
    for (uint32_t kind = 0; kind < BRIDGE_EVENT_KIND_COUNT; kind++) {
        save_other_events(&saving, (enum bridge_event_kind)kind);
    }
    for (uint32_t kind = 0; kind < RIB_EVENT_KIND_COUNT; kind++) {
        save_function_events(&saving, (enum rib_event_kind)kind);
    }
    buf_destroy(&saving.text);
    state->saved_event = last;
}

/* ---- Restoring ---- */

static void
restore_function_event(struct bridge *bridge, enum rib_event_kind kind,
    const struct bridge_event *common, const json_t *json)
{
    struct rib_event event = {
        .at = common->at,
        .kind = kind,
        .link = common->link,
        .direction = common->direction,
        .function = common->function,
        .rule_id = common->rule,
        .rule_reason = common->text,
        .age_ns = (uint64_t)stored_number(json, "age_ns"),
        .renamed_to = stored_span(json, "renamed_to"),
    };
    for (uint32_t reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
        event.reason = (enum prune_reason)reason;
        if (event.link != BRIDGE_EVENT_NO_LINK &&
            strcmp(common->reason, prune_reason_name(event.reason)) == 0) {
            bridge_restore_function_event(bridge, &event);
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
    return stored_text(state->event_reasons, reason);
}

static void
restore_event(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    json_t *json = json_loadb((const char *)columns[2].bytes.data, columns[2].bytes.size, 0, NULL);
    struct bridge_event event = {
        .at = stored_wall(columns[1].number),
        .link = BRIDGE_EVENT_NO_LINK,
        .reason = keep_reason(state, stored_text(json, "reason")),
        .text = stored_span(json, "text"),
        .will = (enum bridge_event_will)stored_number(json, "by"),
        .direction = stored_number(json, "import") == 0 ? POLICY_EXPORT : POLICY_IMPORT,
        .function = stored_span(json, "function"),
        .rule = stored_span(json, "rule"),
        .hop = stored_span(json, "hop"),
        .code = (enum call_code)stored_number(json, "code"),
        .took_ns = (uint64_t)stored_number(json, "took_ns"),
        .more = (uint64_t)stored_number(json, "more"),
    };
    struct span link = stored_span(json, "link");
    bool is_wanted = json != NULL && (link.size == 0 || stored_link(state, link, &event.link));
    for (uint32_t kind = 0; is_wanted && kind < BRIDGE_EVENT_KIND_COUNT; kind++) {
        event.kind = (enum bridge_event_kind)kind;
        if (span_is(columns[0].bytes, other_kinds[kind])) {
            bridge_restore_event(state->admin->bridge, &event);
        }
    }
    for (uint32_t kind = 0; is_wanted && kind < RIB_EVENT_KIND_COUNT; kind++) {
        if (span_is(columns[0].bytes, function_kinds[kind])) {
            restore_function_event(state->admin->bridge, (enum rib_event_kind)kind, &event, json);
        }
    }
    json_decref(json);
}

void
stored_events_restore(struct admin_state *state)
{
    state->event_reasons = json_object();
    state_read(state->disk, STATE_GET_EVENTS, restore_event, state);
    state->saved_event = rib_last_event(bridge_rib(state->admin->bridge));
}
