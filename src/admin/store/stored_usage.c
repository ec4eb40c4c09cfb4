/* SPDX-License-Identifier: Apache-2.0 */
/* stored_usage.c - restores the usage rows of the last hour, and the calls that stored_uses.c lacks. */
#include "admin/store/admin_state_parts.h"

/* The usage has only the hour of a call, so the end of that hour counts. */
static void
restore_calls(
    struct admin_state *state, struct function_names names, struct span hours_text, uint64_t calls)
{
    const struct wall now = state->usage.saved.wall;
    struct function_use *use = function_uses_ensure(&state->uses, &names);
    json_t *hours = admin_parse(hours_text);
    for (size_t i = 0; use != NULL && i < json_array_size(hours); i++) {
        const struct wall end =
            wall_after(stored_wall(json_integer_value(json_array_get(hours, i))), USE_HOUR_NS - 1);
        use_clock_note_call(&use->clock, max_u64(wall_between(end, now), 1), now);
        use->calls = max_u64(use->calls, calls);
    }
    json_decref(hours);
}

static void
restore_row(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    struct span text = columns[0].bytes;
    if (text.size == 0) {
        return;
    }
    json_t *json = admin_parse(text);
    const uint8_t *function = memmem(text.data, text.size, ",\"function\":", 12);
    const uint8_t *link_function = memmem(text.data, text.size, ",\"link_function\":", 17);
    const uint8_t *facts = memmem(text.data, text.size, ",\"facts\":", 9);
    const struct span link =
        admin_get_span(json, json_object_get(json, "member") == NULL ? "link" : "member");
    struct call_record first = {
        .direction =
            span_is(admin_get_span(json, "direction"), "export") ? POLICY_EXPORT : POLICY_IMPORT,
        .started_at = { state->usage.saved.mono.ns - (uint64_t)columns[2].number * MS_NS },
    };
    if (function != NULL && link_function != NULL && facts != NULL && function < link_function &&
        admin_get_span(json, "link_function").size > 0 &&
        stored_session(state, link, &first.session)) {
        const json_t *route = json_array_get(json_object_get(json, "facts"), 0);
        const struct usage_key key = { .text = text,
            .names_size = (size_t)(facts - text.data),
            .function_size = (size_t)(link_function - text.data),
            .link_size = (size_t)(function - text.data),
            .link = link,
            .function = admin_get_span(json, "function"),
            .link_function = admin_get_span(json, "link_function"),
            .origin = json_array_size(json_object_get(route, "path")) > 1
                          ? admin_get_span(route, "origin")
                          : SPAN_NONE,
            .is_routed = true };
        restore_calls(state, function_names_of(&key, first.direction), columns[4].bytes,
            (uint64_t)columns[5].number);
        if (columns[1].number > 0) {
            usage_restore(&state->usage, &first, &key, (uint64_t)columns[1].number,
                (uint64_t)columns[3].number * MS_NS);
        }
    }
    json_decref(json);
}

void
stored_usage_restore(struct admin_state *state, bool has_uses)
{
    state_read(state->disk, STATE_GET_RECENT_USAGE, restore_row, state);
    /*
     * The usage alone does not say which functions were retired. So one without a call in the last
     * hour, which is what 0.7.0 watched, is in use again only once it is on offer.
     */
    LIST_EACH (struct function_use, use, &state->uses.all, in_all) {
        if (!has_uses && use->clock.idle_ns >= USE_HOUR_NS) {
            (void)use_clock_set_state(&use->clock, USE_ACKNOWLEDGED);
            use->clock.left_ns = 0;
        }
    }
}
