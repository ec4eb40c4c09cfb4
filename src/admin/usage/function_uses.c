/* SPDX-License-Identifier: Apache-2.0 */
/* function_uses.c - see function_uses.h. */
#include "admin/usage/function_uses.h"

#include "base/pack.h"

static bool
has_names(const void *item, const void *key)
{
    const struct function_names *a = &((const struct function_use *)item)->names;
    const struct function_names *b = key;
    return a->direction == b->direction && span_equal(a->link, b->link) &&
           span_equal(a->function, b->function) && span_equal(a->link_function, b->link_function) &&
           span_equal(a->origin, b->origin);
}

static uint64_t
hash_of(const struct function_uses *uses, const struct function_names *names)
{
    const struct hash_key *key = &uses->usage->hash_key;
    return hash_fold(
        key, hash_fold(key, hash_bytes(key, names->origin), names->link), names->link_function);
}

static size_t
size_of(const struct function_names *names)
{
    return sizeof(struct function_use) + names->link.size + names->function.size +
           names->link_function.size + names->origin.size;
}

void
function_uses_init(struct function_uses *uses, struct usage *usage, struct instant now)
{
    *uses = (struct function_uses){ .usage = usage, .updated_at = now };
    mem_init(&uses->mem, FUNCTION_USES_SIZE_MAX);
    map_init(&uses->by_names, &uses->mem, has_names);
    list_init(&uses->all);
}

static void
free_use(struct function_uses *uses, struct function_use *use)
{
    (void)map_remove(&uses->by_names, hash_of(uses, &use->names), &use->names);
    uses->cursor = uses->cursor == &use->in_all ? use->in_all.prev : uses->cursor;
    list_remove(&use->in_all);
    mem_give(&uses->mem, use, size_of(&use->names));
}

void
function_uses_destroy(struct function_uses *uses)
{
    LIST_EACH (struct function_use, use, &uses->all, in_all) {
        free_use(uses, use);
    }
    map_destroy(&uses->by_names);
}

struct function_use *
function_uses_ensure(struct function_uses *uses, const struct function_names *names)
{
    uint64_t hash = hash_of(uses, names);
    struct function_use *use = map_find(&uses->by_names, hash, names);
    if (use != NULL) {
        return use;
    }
    use = mem_take(&uses->mem, size_of(names));
    if (use == NULL || !map_insert(&uses->by_names, hash, use)) {
        mem_give(&uses->mem, use, use == NULL ? 0 : size_of(names));
        return NULL;
    }
    struct packer packer = pack_into(use + 1, size_of(names) - sizeof(*use));
    use->names.direction = names->direction;
    use->names.link = pack_text(&packer, names->link);
    use->names.function = pack_text(&packer, names->function);
    use->names.link_function = pack_text(&packer, names->link_function);
    use->names.origin = pack_text(&packer, names->origin);
    use->session = SESSION_NONE;
    list_push(&uses->all, &use->in_all);
    return use;
}

static void
follow_row(struct function_uses *uses, struct usage_row *row, struct now now)
{
    if (row->use == NULL) {
        const struct function_names names = function_names_of(&row->key, row->direction);
        row->use = function_uses_ensure(uses, &names);
    }
    struct function_use *use = row->use;
    if (use == NULL) {
        return;
    }
    if (row->followed_calls != row->total.calls) {
        uint64_t age_ns = now.mono.ns - row->parent->since_ns;
        bool is_restored =
            age_ns > instant_between(uses->usage->admin->admin.started.mono, now.mono);
        if (!use->is_in_run) {
            use->is_in_run = true;
            use->calls = is_restored ? use->calls : 0;
            use->run_began_at.ns = is_restored ? 0 : now.wall.ns - (int64_t)age_ns;
        }
        /* Each bridge of the partner has rows of its own. The count is that before a loss. */
        use->calls += use->is_lost && use->calls > 0 ? 0 : row->total.calls - row->followed_calls;
        row->followed_calls = row->total.calls;
        use->session = row->last_session;
        use_clock_note_call(&use->clock, 0, now.wall);
    }
    use->row = use->row == NULL || row->last_session == use->session ? row : use->row;
}

static void
follow_link(const struct bridge *bridge, struct function_use *use)
{
    struct session_name memory;
    uint32_t link = session_id_link(use->session);
    bool is_in_place = use->session != SESSION_NONE && bridge_link_is_there(bridge, link) &&
                       span_equal(bridge_session_name(bridge, link, &memory), use->names.link);
    if (!is_in_place && !bridge_find_session(bridge, use->names.link, &use->session)) {
        use->session = SESSION_NONE;
    }
}

void
function_uses_update(struct function_uses *uses, struct now now)
{
    uint64_t elapsed_ns = instant_between(uses->updated_at, now.mono);
    uses->updated_at = now.mono;
    LIST_EACH (struct function_use, use, &uses->all, in_all) {
        use_clock_advance(&use->clock, elapsed_ns);
        use->row = NULL;
    }
    LIST_EACH (struct usage_row, row, &uses->usage->all, in_all) {
        if (row->level == USAGE_ROUTE && row->key.is_routed) {
            follow_row(uses, row, now);
        }
    }
    LIST_EACH (struct function_use, use, &uses->all, in_all) {
        use->is_in_run = use->is_in_run && use->row != NULL;
        follow_link(uses->usage->admin->bridge, use);
        /* Unused functions go first, and those of rare jobs only when the table is nearly full. */
        size_t eighths = use->clock.left_ns == 0 ? 6 : 7;
        bool must_yield =
            use->clock.state != USE_MISSED && uses->mem.used > uses->mem.cap / 8 * eighths;
        if (use->row == NULL &&
            (must_yield || use->session == SESSION_NONE || use_clock_is_forgotten(&use->clock))) {
            free_use(uses, use);
        }
    }
}
