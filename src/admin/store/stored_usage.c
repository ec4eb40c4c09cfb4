/* SPDX-License-Identifier: Apache-2.0 */
/* stored_usage.c - restores the usage rows of the last hour, so that the loss of their functions is still noticed. */
#include "admin/store/admin_state_parts.h"

static void
restore_row(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    struct span text = columns[0].bytes;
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
        usage_restore(&state->usage, &first, &key, (uint64_t)columns[1].number,
            (uint64_t)columns[3].number * MS_NS);
    }
    json_decref(json);
}

void
stored_usage_restore(struct admin_state *state)
{
    state_read(state->disk, STATE_GET_RECENT_USAGE, restore_row, state);
}
