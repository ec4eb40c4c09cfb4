/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_uses.c - the setting "in_use": the clocks of functions, and of what callers ask of them.
 *
 *     {"at_ms", "functions": [[CLOCK, calls, direction, link, function, link_function, origin]],
 *      "requirements": [[CLOCK, calls, ms from its first to its last call, function, constraint,
 *                        resource...]]}
 */
#include "admin/store/admin_state_parts.h"
#include "core/json/json_put.h"

/* Siblings learn the missed versions of at most so many functions. */
#define MISSED_FUNCTIONS_MAX 512u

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

static void
write_requirements(struct json_writer *json, const struct required_function *function)
{
    for (size_t i = 0; i < COUNT_OF(function->slots); i++) {
        const struct requirement *slot = &function->slots[i];
        if (slot->clocked_calls == 0 ||
            (slot->is_unmet && requirement_is_replaced(function, slot))) {
            continue;
        }
        json_begin_array(json);
        use_clock_write(&slot->clock, json);
        json_write_u64(json, slot->calls);
        json_write_u64(json, instant_between(slot->first_at, slot->last_at) / MS_NS);
        json_write_string(json, function->name);
        json_write_string(json, slot->constraint);
        for (uint32_t at = 0; at < slot->resource_count; at++) {
            json_write_string(json, slot->resources[at]);
        }
        json_end_array(json);
    }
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
        write_requirements(&json, function);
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

static struct span
text_at(const json_t *item, size_t index)
{
    return span_from_text(json_string_value(json_array_get(item, index)));
}

static uint64_t
number_at(const json_t *item, size_t index)
{
    json_int_t number = json_integer_value(json_array_get(item, index));
    return number < 0 ? 0 : (uint64_t)number;
}

static struct use_clock
clock_of(const json_t *item, uint64_t age_ns)
{
    struct use_clock clock = use_clock_read(json_array_get(item, 0));
    use_clock_advance(&clock, age_ns);
    return clock;
}

static void
restore_function(struct admin_state *state, const json_t *item, uint64_t age_ns)
{
    const struct function_names names = { span_is(text_at(item, 2), "export") ? POLICY_EXPORT
                                                                              : POLICY_IMPORT,
        text_at(item, 3), text_at(item, 4), text_at(item, 5), text_at(item, 6) };
    bool is_valid = names.function.size > 0 && names.link_function.size > 0 &&
                    max_u64(names.link_function.size, names.origin.size) <= NAME_SIZE_MAX;
    struct function_use *use = is_valid ? function_uses_ensure(&state->uses, &names) : NULL;
    if (use != NULL) {
        use->clock = clock_of(item, age_ns);
        use->calls = number_at(item, 1);
    }
}

static void
restore_requirement(
    struct admin_state *state, const json_t *item, uint64_t age_ns, struct instant now)
{
    struct span names[REQUIREMENT_RESOURCES_MAX];
    struct text_list resources = { .items = names };
    struct version_constraint constraint;
    for (size_t at = 5; at < json_array_size(item) && resources.count < COUNT_OF(names); at++) {
        names[resources.count++] = text_at(item, at);
    }
    if (text_at(item, 3).size == 0 || !version_constraint_parse(text_at(item, 4), &constraint)) {
        return;
    }
    const struct use_clock clock = clock_of(item, age_ns);
    /* After a reboot the monotonic clock may not reach back so far. The time 0 marks a free slot. */
    const struct instant last_at = { now.ns - min_u64(clock.idle_ns, now.ns - 1) };
    const struct instant first_at = { last_at.ns -
                                      min_u64(number_at(item, 2), last_at.ns / MS_NS) * MS_NS };
    struct requirement *slot =
        requirements_find(&state->requirements, text_at(item, 3), text_at(item, 4), &resources);
    if (slot != NULL && (use_clock_is_watched(&slot->clock) || slot->calls > slot->clocked_calls)) {
        /* Callers that come over from a sibling must not look as if they had changed versions. */
        slot->first_at = instant_earlier(slot->first_at, first_at);
        return;
    }
    slot = requirements_count(
        &state->requirements, text_at(item, 3), text_at(item, 4), &resources, last_at);
    if (slot != NULL) {
        slot->clock = clock;
        slot->is_unmet = clock.state != USE_SERVED;
        slot->unmet_since = last_at;
        slot->calls = slot->clocked_calls = max_u64(number_at(item, 1), 1);
        slot->first_at = first_at;
        slot->checked_changes = 0;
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
    for (size_t i = 0; i < json_array_size(requirements); i++) {
        restore_requirement(state, json_array_get(requirements, i), age_ns, now.mono);
    }
}

/* ---- Siblings ---- */

static bool
has_missed_version(const struct required_function *function)
{
    bool is_found = false;
    for (size_t i = 0; i < COUNT_OF(function->slots); i++) {
        is_found |= function->slots[i].clock.state == USE_MISSED;
    }
    return is_found;
}

json_t *
stored_uses_list_missed(struct admin_state *state)
{
    struct buf text;
    uint32_t count = 0;
    buf_init(&text, &state->mem, SIZE_MAX);
    struct json_writer json = json_write_into(&text);
    json_begin_array(&json);
    LIST_EACH (const struct required_function, function, &state->requirements.all, in_all) {
        if (has_missed_version(function) && count++ < MISSED_FUNCTIONS_MAX) {
            write_requirements(&json, function);
        }
    }
    json_end_array(&json);
    json_t *list = count == 0 || text.overflowed ? NULL : admin_parse(buf_span(&text));
    buf_destroy(&text);
    return list;
}

void
stored_uses_merge_missed(struct admin_state *state, const json_t *list, struct instant now)
{
    size_t count_before = state->requirements.by_name.count;
    for (size_t i = 0; i < json_array_size(list); i++) {
        restore_requirement(state, json_array_get(list, i), 0, now);
    }
    state->uses.has_news |= state->requirements.by_name.count > count_before;
}
