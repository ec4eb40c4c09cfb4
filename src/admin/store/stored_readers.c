/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_readers.c - which kept topics have had a reader, for the next process.
 *
 * A bridge skips a kept topic that nobody has read. Without this record, a restart would make it
 * skip the backlog of a reader that is only away. Each setting is {LINK: a filter in hexadecimal}.
 */
#include "admin/store/admin_state_parts.h"
#include "bridge/topics/topics_view.h"

static const char *const setting_names[] = {
    [POLICY_EXPORT] = "export_readers",
    [POLICY_IMPORT] = "import_readers",
};

static void
save_side(struct admin_state *state, struct state_batch *batch, enum policy_direction direction)
{
    const struct bridge *bridge = state->admin->bridge;
    json_t *filters = json_object();
    struct buf filter;
    buf_init(&filter, &state->mem, SIZE_MAX / 2);
    for (uint32_t link = 0; admin_bridge_seek_link(state->admin, &link); link++) {
        buf_reset(&filter);
        bridge_encode_readers(bridge, link, direction, &filter);
        if (filter.size > 0) {
            struct session_name buffer;
            stored_set_hex(filters, bridge_session_name(bridge, link, &buffer), buf_span(&filter),
                &state->mem);
        }
    }
    buf_destroy(&filter);
    if (state->has_readers[direction] || json_object_size(filters) > 0) {
        stored_put(batch, STATE_PUT_SETTING, setting_names[direction], json_incref(filters));
    }
    state->has_readers[direction] = json_object_size(filters) > 0;
    json_decref(filters);
}

void
stored_readers_save(struct admin_state *state, struct state_batch *batch)
{
    save_side(state, batch, POLICY_EXPORT);
    save_side(state, batch, POLICY_IMPORT);
}

static void
restore_side(struct admin_state *state, const json_t *settings, enum policy_direction direction)
{
    json_t *filters = json_object_get(settings, setting_names[direction]);
    const char *name;
    const json_t *text;
    struct buf filter;
    buf_init(&filter, &state->mem, SIZE_MAX / 2);
    state->has_readers[direction] = json_object_size(filters) > 0;
    json_object_foreach(filters, name, text)
    {
        uint32_t link;
        if (stored_link(state, span_from_text(name), &link) && json_is_string(text) &&
            stored_read_hex(text, &filter)) {
            bridge_restore_readers(state->admin->bridge, link, direction, buf_span(&filter));
        }
    }
    buf_destroy(&filter);
}

void
stored_readers_restore(struct admin_state *state, const json_t *settings)
{
    restore_side(state, settings, POLICY_EXPORT);
    restore_side(state, settings, POLICY_IMPORT);
}
