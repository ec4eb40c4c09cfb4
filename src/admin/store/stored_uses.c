/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_uses.c - the setting "in_use": the clocks of functions, and of what callers ask of them.
 *
 *     {"at_ms", "functions": [[CLOCK, calls, direction, link, function, link_function, origin]],
 *      "requirements": the list of requirements_codec.h}
 */
#include "admin/common/json_items.h"
#include "admin/ledger/requirements_codec.h"
#include "admin/store/admin_state_parts.h"
#include "core/json/json_put.h"

static void
write_function(struct json_writer *json, const struct function_use *use)
{
    json_begin_array(json);
    use_clock_write(&use->clock, json);
    json_write_u64(json, use->calls);
    json_write_text(json, admin_bridge_direction(use->names.direction));
    json_write_string(json, use->names.link);
    json_write_string(json, use->names.function);
    json_write_string(json, use->names.link_function);
    json_write_string(json, use->names.origin);
    json_end_array(json);
}

void
stored_uses_write(const struct admin_state *state, struct buf *out, struct wall now)
{
    struct json_writer json = json_write_into(out);
    json_begin_object(&json);
    json_put_i64(&json, "at_ms", stored_time(now));
    json_put_array(&json, "functions");
    LIST_EACH (const struct function_use, use, &state->uses.all, in_all) {
        write_function(&json, use);
    }
    json_end_array(&json);
    json_put_array(&json, "requirements");
    LIST_EACH (const struct required_function, function, &state->requirements.all, in_all) {
        requirements_write(&json, function);
    }
    json_end_array(&json);
    json_end_object(&json);
}

void
stored_uses_save(struct admin_state *state, struct state_batch *batch, struct now now)
{
    struct buf text;
    buf_init(&text, &state->mem, SIZE_MAX);
    function_uses_update(&state->uses, now);
    (void)requirements_update(&state->requirements, now);
    stored_uses_write(state, &text, now.wall);
    if (!text.overflowed) {
        STATE_ADD(batch, STATE_PUT_SETTING, STATE_TEXT("in_use"), STATE_SPAN(buf_span(&text)));
    }
    state->uses.has_news = text.overflowed;
    buf_destroy(&text);
}

static void
restore_function(struct admin_state *state, const json_t *item, uint64_t age_ns)
{
    const struct function_names names = {
        span_is(json_item_text(item, 2), "export") ? POLICY_EXPORT : POLICY_IMPORT,
        json_item_text(item, 3), json_item_text(item, 4), json_item_text(item, 5),
        json_item_text(item, 6)
    };
    bool is_valid = names.function.size > 0 && names.link_function.size > 0 &&
                    max_u64(names.link_function.size, names.origin.size) <= NAME_SIZE_MAX;
    struct function_use *use = is_valid ? function_uses_ensure(&state->uses, &names) : NULL;
    if (use != NULL) {
        use->clock = use_clock_read(json_array_get(item, 0));
        use_clock_advance(&use->clock, age_ns);
        use->calls = json_item_number(item, 1);
    }
}

void
stored_uses_restore(struct admin_state *state, const json_t *stored, struct now now)
{
    uint64_t age_ns = wall_between(stored_wall(stored_number(stored, "at_ms")), now.wall);
    const json_t *functions = json_object_get(stored, "functions");
    const json_t *requirements = json_object_get(stored, "requirements");
    for (size_t i = 0; i < json_array_size(functions); i++) {
        restore_function(state, json_array_get(functions, i), age_ns);
    }
    (void)requirements_merge(&state->requirements, requirements, age_ns, now.mono);
}
