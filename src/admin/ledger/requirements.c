/* SPDX-License-Identifier: Apache-2.0 */
/* requirements.c - see requirements.h. */
#include "admin/ledger/requirements.h"

#include "base/minmax.h"
#include "base/pack.h"
#include "core/wire/traceparent.h"

/* A requirement is idle after so many of its mean pauses between calls, and at least this time. */
#define IDLE_PAUSES 5u
#define IDLE_MIN_NS (120 * SEC_NS)

void
requirements_init(struct requirements *requirements, struct hash_key hash_key, struct instant now)
{
    requirements->updated_at = now;
    requirements->hash_key = hash_key;
    mem_init(&requirements->mem, REQUIREMENTS_SIZE_MAX);
    map_init_by_text(
        &requirements->by_name, &requirements->mem, offsetof(struct required_function, name));
    list_init(&requirements->all);
}

static void
free_function(struct requirements *requirements, struct required_function *function)
{
    (void)map_remove(&requirements->by_name, hash_bytes(&requirements->hash_key, function->name),
        &function->name);
    list_remove(&function->in_all);
    mem_give(&requirements->mem, function, sizeof(*function) + function->name.size);
}

void
requirements_destroy(struct requirements *requirements)
{
    LIST_EACH (struct required_function, function, &requirements->all, in_all) {
        free_function(requirements, function);
    }
    map_destroy(&requirements->by_name);
}

/* NULL: no memory. */
static struct required_function *
find_or_add_function(struct requirements *requirements, struct span name)
{
    uint64_t hash = hash_bytes(&requirements->hash_key, name);
    struct required_function *function = map_find(&requirements->by_name, hash, &name);
    if (function == NULL) {
        function = map_insert_new(&requirements->by_name, hash, sizeof(*function), name);
        if (function != NULL) {
            list_push(&requirements->all, &function->in_all);
        }
    }
    return function;
}

static bool
is_same(const struct requirement *known, struct span constraint, const struct text_list *resources)
{
    bool same = known->calls > 0 && known->resource_count == resources->count &&
                span_equal(known->constraint, constraint);
    for (uint32_t i = 0; same && i < resources->count; i++) {
        same = span_equal(known->resources[i], resources->items[i]);
    }
    return same;
}

struct requirement *
requirements_find(const struct requirements *requirements, struct span function,
    struct span constraint, const struct text_list *resources)
{
    struct required_function *required =
        map_find(&requirements->by_name, hash_bytes(&requirements->hash_key, function), &function);
    for (size_t i = 0; required != NULL && i < COUNT_OF(required->slots); i++) {
        if (is_same(&required->slots[i], constraint, resources)) {
            return &required->slots[i];
        }
    }
    return NULL;
}

static bool
is_recordable(struct span constraint, const struct text_list *resources)
{
    size_t size = constraint.size;
    for (uint32_t i = 0; i < resources->count; i++) {
        size += resources->items[i].size;
    }
    /* mpregctl trace hides its trace id in a constraint that every version meets. */
    return resources->count <= REQUIREMENT_RESOURCES_MAX && size <= REQUIREMENT_TEXT_SIZE_MAX &&
           !span_starts_with(constraint, SPAN(TRACE_BOUND_START));
}

struct requirement *
requirements_count(struct requirements *requirements, struct span function, struct span constraint,
    const struct text_list *resources, struct instant now)
{
    struct required_function *required =
        is_recordable(constraint, resources) ? find_or_add_function(requirements, function) : NULL;
    if (required == NULL) {
        return NULL;
    }
    struct requirement *oldest = &required->slots[0];
    for (size_t i = 0; i < COUNT_OF(required->slots); i++) {
        struct requirement *slot = &required->slots[i];
        if (is_same(slot, constraint, resources)) {
            slot->calls++;
            slot->last_at = now;
            return slot;
        }
        oldest = slot->last_at.ns < oldest->last_at.ns ? slot : oldest;
    }
    *oldest = (struct requirement){
        .calls = 1, .first_at = now, .last_at = now, .resource_count = resources->count
    };
    struct packer packer = pack_into(oldest->text, sizeof(oldest->text));
    oldest->constraint = pack_text(&packer, constraint);
    (void)text_list_pack(&packer, oldest->resources, resources);
    return oldest;
}

/* true: it has come into use. */
static bool
update_clock(struct requirement *slot, uint64_t elapsed_ns, struct wall now)
{
    use_clock_advance(&slot->clock, elapsed_ns);
    if (slot->calls == slot->clocked_calls) {
        return false;
    }
    bool is_new = slot->clock.left_ns == 0;
    if (is_new && slot->clocked_calls > 0) {
        slot->calls -= slot->clocked_calls;
        slot->first_at = slot->last_at;
    }
    slot->clocked_calls = slot->calls;
    use_clock_note_call(&slot->clock, 0, now);
    return is_new;
}

bool
requirements_update(struct requirements *requirements, struct now now)
{
    uint64_t elapsed_ns = instant_between(requirements->updated_at, now.mono);
    bool is_crowded = requirements->mem.used > REQUIREMENTS_SIZE_MAX / 4 * 3;
    bool has_new = false;
    requirements->updated_at = now.mono;
    LIST_EACH (struct required_function, function, &requirements->all, in_all) {
        bool is_used = false;
        for (size_t i = 0; i < COUNT_OF(function->slots); i++) {
            struct requirement *slot = &function->slots[i];
            has_new |= update_clock(slot, elapsed_ns, now.wall);
            if (is_crowded ? slot->clock.left_ns == 0 : use_clock_is_forgotten(&slot->clock)) {
                *slot = (struct requirement){ 0 };
            }
            is_used = is_used || slot->calls > 0;
        }
        if (!is_used) {
            free_function(requirements, function);
        }
    }
    return has_new;
}

bool
requirement_is_replaced(
    const struct required_function *function, const struct requirement *requirement)
{
    uint64_t pause_ns = instant_between(requirement->first_at, requirement->last_at) /
                        max_u64(requirement->calls - 1, 1);
    const struct instant idle_at =
        instant_after(requirement->last_at, max_u64(IDLE_PAUSES * pause_ns, IDLE_MIN_NS));
    /* The pauses of a nightly job are no sign that it has moved on. */
    bool was_idle = requirement->calls > 1 && requirement->clock.span_ns <= USE_HOUR_NS &&
                    instant_reached(idle_at, requirement->unmet_since);
    bool is_replaced = false;
    for (size_t i = 0; i < COUNT_OF(function->slots); i++) {
        const struct requirement *other = &function->slots[i];
        is_replaced = is_replaced || other->first_at.ns > requirement->last_at.ns ||
                      (was_idle && instant_reached(idle_at, other->last_at));
    }
    return is_replaced;
}
