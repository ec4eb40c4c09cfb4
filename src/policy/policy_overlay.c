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

/* The conditions of a skipped rule: its period is empty. */
static const struct policy_conditions never = { .valid_from = { INT64_MAX },
    .valid_until = { INT64_MIN } };

/* What a rule rejects, if it has the form in which `unshare` writes a copy. Otherwise both are empty. */
struct copied {
    struct span pattern;
    struct span origin;
};

static struct copied
read_copy(const struct policy_rule *rule)
{
    const struct policy_conditions *more = rule->more;
    if (rule->action != POLICY_REJECT || rule->function_ids.count > 0 ||
        !policy_id_is_of_stored_unshare(rule->id)) {
        return (struct copied){};
    }
    if (more == NULL) {
        return (struct copied){
            .pattern = rule->functions.count == 1 ? rule->functions.items[0].text : SPAN_NONE
        };
    }
    const struct policy_term *term = more->terms.items;
    bool has_only_origin = rule->functions.count == 0 && more->terms.count == 1 &&
                           term->row->id == POLICY_CONDITION_ORIGIN && term->texts.count == 1 &&
                           more->valid_from.ns == POLICY_VALID_FROM_EVER.ns &&
                           more->valid_until.ns == POLICY_VALID_FOR_EVER.ns;
    return (struct copied){ .origin = has_only_origin ? term->texts.items[0] : SPAN_NONE };
}

static bool
looks_like_copy(const struct policy_rule *rule)
{
    const struct copied names = read_copy(rule);
    return names.pattern.size + names.origin.size > 0;
}

bool
policy_overlay_replaces(const struct policy_overlay *overlay, const struct policy *section,
    enum policy_direction direction, uint32_t rule)
{
    if (overlay == NULL || section == NULL || rule >= section->rules[direction].count) {
        return false;
    }
    const struct policy_rule *compiled = section->rules[direction].items[rule];
    const struct copied names = read_copy(compiled);
    for (uint32_t i = 0; names.pattern.size + names.origin.size > 0 && i < overlay->count; i++) {
        const struct entry *entry = &overlay->entries[i];
        if (span_equal(entry->id, compiled->id)) {
            return entry->direction == direction &&
                   (entry->pattern == NULL ? span_equal(entry->origin, names.origin)
                                           : entry->subject == section->subject &&
                                                 span_equal(entry->pattern->text, names.pattern));
        }
    }
    return false;
}

bool
policy_rule_is_skipped(const struct policy *section, enum policy_direction direction, uint32_t rule)
{
    return section->rules[direction].items[rule]->more == &never;
}

/* Skip the copies of the view's overlay, or without one all that look like copies. false: no memory. */
static bool
skip_copies(struct policy *view, const struct policy *base, enum policy_direction direction)
{
    struct policy_rules *rules = &view->rules[direction];
    struct policy_rule *const *borrowed = rules->items;
    rules->items = arena_take(&view->arena, rules->count * sizeof(*rules->items));
    for (uint32_t i = 0; rules->items != NULL && i < rules->count; i++) {
        rules->items[i] = borrowed[i];
        if (!(view->overlay == NULL ? looks_like_copy(borrowed[i])
                                    : policy_overlay_replaces(view->overlay, base, direction, i))) {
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

/* With an overlay, the view holds that and its base. NULL: no memory. */
static struct policy *
create_view(struct policy_overlay *overlay, struct policy *base, struct mem *mem)
{
    struct policy *view = mem_take(mem, sizeof(*view));
    if (view == NULL) {
        return NULL;
    }
    *view = *base;
    memset(view->sections, 0, sizeof(view->sections));
    arena_init(&view->arena, mem);
    view->holders = 1;
    if (overlay != NULL) {
        view->base = policy_ref(base);
        view->overlay = overlay;
        overlay->holders++;
    }
    bool is_whole =
        skip_copies(view, base, POLICY_EXPORT) && skip_copies(view, base, POLICY_IMPORT);
    for (int subject = POLICY_TOPICS; is_whole && subject < POLICY_SUBJECT_COUNT; subject++) {
        if (base->sections[subject] != NULL) {
            view->sections[subject] = create_view(overlay, base->sections[subject], mem);
            is_whole = view->sections[subject] != NULL;
        }
    }
    if (!is_whole) {
        policy_unref(view);
    }
    return is_whole ? view : NULL;
}

bool
policy_overlay_apply(struct policy_overlay *overlay, struct policy *policy, struct policy **result)
{
    struct policy *base = policy_base(policy);
    *result = overlay == NULL || base == NULL ? policy_ref(base)
                                              : create_view(overlay, base, overlay->arena.mem);
    return base == NULL || *result != NULL;
}

static bool
has_copy(const struct policy *section)
{
    bool has = false;
    for (size_t side = 0; section != NULL && side < COUNT_OF(section->rules); side++) {
        for (uint32_t i = 0; !has && i < section->rules[side].count; i++) {
            has = looks_like_copy(section->rules[side].items[i]);
        }
    }
    return has;
}

bool
policy_omit_copies(struct policy *policy, struct policy **result)
{
    bool has = false;
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        has = has || has_copy(policy_section(policy, subject));
    }
    *result = has ? create_view(NULL, policy, policy->arena.mem) : NULL;
    return !has || *result != NULL;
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
policy_overlay_mentions(const struct policy *section, enum policy_direction direction,
    const struct advertisement *advertisement)
{
    const struct policy_overlay *overlay = policy_overlay_of(section);
    bool mentions = false;
    for (uint32_t i = 0; !mentions && overlay != NULL && i < overlay->count; i++) {
        struct entry whole = overlay->entries[i];
        whole.except.count = 0;
        mentions = whole.direction == direction &&
                   (whole.pattern == NULL ? span_equal(whole.origin, advertisement->origin)
                                          : whole.subject == section->subject &&
                                                stops_name(&whole, advertisement->identity.name,
                                                    advertisement->namespace));
    }
    return mentions;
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
