/* SPDX-License-Identifier: Apache-2.0 */
/* requirements_codec.c - see requirements_codec.h. */
#include "admin/ledger/requirements_codec.h"

#include "admin/common/admin_json.h"
#include "admin/common/json_items.h"
#include "base/minmax.h"

/* Siblings learn the missed versions of at most so many functions. */
#define MISSED_FUNCTIONS_MAX 512u

void
requirements_write(struct json_writer *json, const struct required_function *function)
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
requirements_list_missed(const struct requirements *requirements, struct mem *mem)
{
    struct buf text;
    uint32_t count = 0;
    buf_init(&text, mem, SIZE_MAX);
    struct json_writer json = json_write_into(&text);
    json_begin_array(&json);
    LIST_EACH (const struct required_function, function, &requirements->all, in_all) {
        if (has_missed_version(function) && count++ < MISSED_FUNCTIONS_MAX) {
            requirements_write(&json, function);
        }
    }
    json_end_array(&json);
    json_t *list = count == 0 || text.overflowed ? NULL : admin_parse(buf_span(&text));
    buf_destroy(&text);
    return list;
}

static void
merge_item(
    struct requirements *requirements, const json_t *item, uint64_t age_ns, struct instant now)
{
    struct span names[REQUIREMENT_RESOURCES_MAX];
    struct text_list resources = { .items = names };
    struct version_constraint constraint;
    for (size_t at = 5; at < json_array_size(item) && resources.count < COUNT_OF(names); at++) {
        names[resources.count++] = json_item_text(item, at);
    }
    if (json_item_text(item, 3).size == 0 ||
        !version_constraint_parse(json_item_text(item, 4), &constraint)) {
        return;
    }
    struct use_clock clock = use_clock_read(json_array_get(item, 0));
    use_clock_advance(&clock, age_ns);
    /* After a reboot the monotonic clock may not reach back so far. Time 0 marks a free slot. */
    const struct instant last_at = { now.ns - min_u64(clock.idle_ns, now.ns - 1) };
    const struct instant first_at = {
        last_at.ns - min_u64(json_item_number(item, 2), last_at.ns / MS_NS) * MS_NS
    };
    struct requirement *slot = requirements_find(
        requirements, json_item_text(item, 3), json_item_text(item, 4), &resources);
    if (slot != NULL && (use_clock_is_watched(&slot->clock) || slot->calls > slot->clocked_calls)) {
        /* Callers that come over from a sibling must not look as if they had changed versions. */
        slot->first_at = instant_earlier(slot->first_at, first_at);
        return;
    }
    slot = requirements_count(
        requirements, json_item_text(item, 3), json_item_text(item, 4), &resources, last_at);
    if (slot != NULL) {
        slot->clock = clock;
        slot->is_unmet = clock.state != USE_SERVED;
        slot->unmet_since = last_at;
        slot->calls = slot->clocked_calls = max_u64(json_item_number(item, 1), 1);
        slot->first_at = first_at;
        slot->checked_changes = 0;
    }
}

bool
requirements_merge(
    struct requirements *requirements, const json_t *list, uint64_t age_ns, struct instant now)
{
    size_t count_before = requirements->by_name.count;
    for (size_t i = 0; i < json_array_size(list); i++) {
        merge_item(requirements, json_array_get(list, i), age_ns, now);
    }
    return requirements->by_name.count > count_before;
}
