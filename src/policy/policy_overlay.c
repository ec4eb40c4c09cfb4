/* SPDX-License-Identifier: Apache-2.0 */
/* policy_overlay.c - see policy_overlay.h. A policy below an overlay borrows the compiled rules and the index of its base. */
#include "policy/policy_overlay.h"

#include "base/hash.h"
#include "policy/policy_rules.h"
#include "policy/policy_spelling.h"
#include "policy/policy_unshared.h"

struct entry {
    struct span id;
    bool is_lifted;
    enum policy_subject subject;
    enum policy_direction direction;
    struct span origin;
    const struct pattern *pattern; /* NULL: it has an origin */
    struct policy_patterns except;
};

struct policy_overlay {
    struct arena arena;
    uint32_t holders;
    uint32_t count;
    struct entry *entries;
};

static bool
compile_entry(const struct policy_unshare *unshare, struct arena *arena, struct entry *entry)
{
    *entry = (struct entry){ .id = arena_copy(arena, unshare->id),
        .is_lifted = unshare->is_lifted,
        .subject = unshare->subject,
        .direction = unshare->direction };
    if (unshare->origin.size > 0) {
        entry->origin = arena_copy(arena, unshare->origin);
        return entry->id.data != NULL && entry->origin.data != NULL;
    }
    entry->pattern = pattern_compile_all(&unshare->pattern, 1, arena);
    entry->except = (struct policy_patterns){ pattern_compile_all(unshare->except.items,
                                                  unshare->except.count, arena),
        unshare->except.count };
    return entry->id.data != NULL && entry->pattern != NULL &&
           (entry->except.items != NULL || entry->except.count == 0);
}

struct policy_overlay *
policy_overlay_create(const struct policy_unshare *unshares, uint32_t count, struct mem *mem)
{
    struct policy_overlay *overlay = mem_take(mem, sizeof(*overlay));
    if (overlay == NULL) {
        return NULL;
    }
    *overlay = (struct policy_overlay){ .holders = 1, .count = count };
    arena_init(&overlay->arena, mem);
    overlay->entries = arena_take(&overlay->arena, count * sizeof(*overlay->entries));
    bool is_whole = overlay->entries != NULL;
    for (uint32_t i = 0; is_whole && i < count; i++) {
        is_whole = compile_entry(&unshares[i], &overlay->arena, &overlay->entries[i]);
    }
    if (!is_whole) {
        policy_overlay_unref(overlay);
    }
    return is_whole ? overlay : NULL;
}

void
policy_overlay_unref(struct policy_overlay *overlay)
{
    if (overlay != NULL && --overlay->holders == 0) {
        struct mem *mem = overlay->arena.mem;
        arena_destroy(&overlay->arena);
        mem_give(mem, overlay, sizeof(*overlay));
    }
}

/* ---- Policies below an overlay ---- */

bool
policy_overlay_replaces(const struct policy_overlay *overlay, struct span rule_id)
{
    const uint32_t count =
        overlay != NULL && policy_id_is_of_stored_unshare(rule_id) ? overlay->count : 0;
    for (uint32_t i = 0; i < count; i++) {
        if (span_equal(overlay->entries[i].id, rule_id)) {
            return true;
        }
    }
    return false;
}

/* Replace each copy of a stored unshare by a rule whose period is empty. false: no memory. */
static bool
skip_copies(struct policy *view, enum policy_direction direction)
{
    static const struct policy_conditions never = { .valid_from = { INT64_MAX },
        .valid_until = { INT64_MIN } };
    struct policy_rules *rules = &view->rules[direction];
    struct policy_rule *const *borrowed = rules->items;
    rules->items = arena_take(&view->arena, rules->count * sizeof(*rules->items));
    for (uint32_t i = 0; rules->items != NULL && i < rules->count; i++) {
        rules->items[i] = borrowed[i];
        if (borrowed[i]->action != POLICY_REJECT ||
            !policy_overlay_replaces(view->overlay, borrowed[i]->id)) {
            continue;
        }
        rules->items[i] = arena_take(&view->arena, sizeof(*borrowed[i]));
        if (rules->items[i] == NULL) {
            return false;
        }
        *rules->items[i] = *borrowed[i];
        rules->items[i]->more = &never;
    }
    return rules->items != NULL;
}

bool
policy_overlay_apply(struct policy_overlay *overlay, struct policy *policy, struct policy **result)
{
    struct policy *base = policy_base(policy);
    if (overlay == NULL || base == NULL) {
        *result = policy_ref(base);
        return true;
    }
    struct policy *view = mem_take(overlay->arena.mem, sizeof(*view));
    if (view == NULL) {
        return false;
    }
    *view = *base;
    memset(view->sections, 0, sizeof(view->sections));
    arena_init(&view->arena, overlay->arena.mem);
    view->holders = 1;
    view->base = policy_ref(base);
    view->overlay = overlay;
    overlay->holders++;
    bool is_whole = skip_copies(view, POLICY_EXPORT) && skip_copies(view, POLICY_IMPORT);
    for (int subject = POLICY_TOPICS; is_whole && subject < POLICY_SUBJECT_COUNT; subject++) {
        is_whole = policy_overlay_apply(overlay, base->sections[subject], &view->sections[subject]);
    }
    if (!is_whole) {
        policy_unref(view);
        return false;
    }
    *result = view;
    return true;
}

struct policy *
policy_base(struct policy *policy)
{
    return policy != NULL && policy->base != NULL ? policy->base : policy;
}

const struct policy_overlay *
policy_overlay_of(const struct policy *policy)
{
    return policy == NULL ? NULL : policy->overlay;
}

/* ---- Questions ---- */

/* The next unshare from *cursor on that holds in this section and direction; NULL: there is none. */
static const struct entry *
next_entry(const struct policy *section, enum policy_direction direction, uint32_t *cursor)
{
    while (section->overlay != NULL && *cursor < section->overlay->count) {
        const struct entry *entry = &section->overlay->entries[(*cursor)++];
        if (!entry->is_lifted && entry->direction == direction &&
            (entry->pattern == NULL || entry->subject == section->subject)) {
            return entry;
        }
    }
    return NULL;
}

/* The pattern matches like that of a rejecting rule, and an exception like that of an accepting one (policy_spelling.h). */
static bool
stops_name(const struct entry *entry, struct span name, struct span namespace)
{
    struct spelling_room room;
    const struct span qualified =
        namespace.size == 0 ? name : spelling_qualified(namespace, name, &room);
    bool stops =
        pattern_match(entry->pattern, name, NULL) || pattern_match(entry->pattern, qualified, NULL);
    for (uint32_t i = 0; stops && i < entry->except.count; i++) {
        const struct pattern *except = &entry->except.items[i];
        stops = !pattern_match(except, name, NULL) &&
                !(policy_pattern_is_explicit(except->text, namespace) &&
                    pattern_match(except, qualified, NULL));
    }
    return stops;
}

struct span
policy_overlay_find(const struct policy *section, enum policy_direction direction,
    const struct advertisement *advertisement)
{
    const struct span name = advertisement->identity.name;
    const struct entry *entry;
    for (uint32_t cursor = 0; (entry = next_entry(section, direction, &cursor)) != NULL;) {
        if (entry->pattern == NULL
                ? span_equal(entry->origin, advertisement->origin)
                : name.size > 0 && stops_name(entry, name, advertisement->namespace)) {
            return entry->id;
        }
    }
    return SPAN_NONE;
}

bool
policy_overlay_includes(const struct policy *section, enum policy_direction direction,
    const struct pattern *pattern, struct mem *mem)
{
    const struct entry *entry;
    for (uint32_t cursor = 0; (entry = next_entry(section, direction, &cursor)) != NULL;) {
        if (entry->pattern != NULL && entry->except.count == 0 &&
            policy_unshared_includes(entry->pattern, pattern, mem)) {
            return true;
        }
    }
    return false;
}

uint64_t
policy_overlay_digest(const struct policy *section, enum policy_direction direction)
{
    uint64_t digest = 0;
    const struct entry *entry;
    for (uint32_t cursor = 0; (entry = next_entry(section, direction, &cursor)) != NULL;) {
        const struct hash_key key = {
            .k0 =
                entry->pattern == NULL ? 0 : hash_bytes(&(struct hash_key){}, entry->pattern->text)
        };
        digest += key.k0;
        for (uint32_t i = 0; i < entry->except.count; i++) {
            digest += hash_bytes(&key, entry->except.items[i].text);
        }
    }
    return digest;
}
