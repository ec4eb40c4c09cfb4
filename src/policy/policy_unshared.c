/* SPDX-License-Identifier: Apache-2.0 */
/* policy_unshared.c - see policy_unshared.h. */
#include "policy/policy_unshared.h"

#include "policy/pattern_search.h"
#include "policy/policy_overlay.h"
#include "policy/policy_rules.h"

bool
policy_id_is_of_stored_unshare(struct span id)
{
    if (!span_starts_with(id, SPAN(POLICY_UNSHARED_PREFIX)) ||
        id.size <= strlen(POLICY_UNSHARED_PREFIX) + POLICY_UNSHARED_DIGITS) {
        return false;
    }
    const size_t start = id.size - POLICY_UNSHARED_DIGITS;
    bool is_stored = id.data[start - 1] == '.';
    for (size_t i = start; is_stored && i < id.size; i++) {
        is_stored = memchr("0123456789abcdef", id.data[i], 16) != NULL;
    }
    return is_stored;
}

bool
policy_unshared_includes(
    const struct pattern *unshared, const struct pattern *pattern, struct mem *mem)
{
    struct span witness;
    struct arena arena;
    arena_init(&arena, mem);
    bool includes = pattern == NULL ? pattern_is_catch_all(unshared)
                                    : pattern_find_outside(unshared, 1, pattern, &arena,
                                          &witness) == PATTERN_NOWHERE;
    arena_destroy(&arena);
    return includes;
}

static bool
suspends(const struct policy_rule *earlier, const struct pattern *pattern, struct mem *mem)
{
    return earlier->action == POLICY_REJECT && earlier->more == NULL &&
           earlier->functions.count == 1 && earlier->function_ids.count == 0 &&
           span_starts_with(earlier->id, SPAN(POLICY_UNSHARED_PREFIX)) &&
           policy_unshared_includes(earlier->functions.items, pattern, mem);
}

bool
policy_rule_is_suspended(
    const struct policy *section, enum policy_direction direction, uint32_t rule, struct mem *mem)
{
    const struct policy_patterns *names = &section->rules[direction].items[rule]->functions;
    bool is_suspended = true;
    for (uint32_t k = 0; is_suspended && (k == 0 || k < names->count); k++) {
        const struct pattern *pattern = names->count == 0 ? NULL : &names->items[k];
        is_suspended = policy_overlay_includes(section, direction, pattern, mem);
        for (uint32_t i = 0; !is_suspended && i < rule; i++) {
            is_suspended = suspends(section->rules[direction].items[i], pattern, mem);
        }
    }
    return is_suspended;
}

static bool
has_same_names(const struct text_list *a, const struct text_list *b)
{
    bool is_same = a->count == b->count;
    for (uint32_t i = 0; is_same && i < a->count; i++) {
        is_same = text_list_has(b, a->items[i]);
    }
    return is_same;
}

/* A pattern can have several such rules, if a part of it was shared in between. */
static uint32_t
count_unshares(const struct policy_source *section, enum policy_direction side,
    const struct policy_rule_source *wanted)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < section->rule_count[side]; i++) {
        const struct policy_rule_source *rule = &section->rules[side][i];
        count += policy_rule_is_unshared(rule) &&
                 has_same_names(&rule->functions, &wanted->functions) &&
                 has_same_names(&rule->origins, &wanted->origins);
    }
    return count;
}

static bool
adds_unshare(
    const struct policy_source *old, const struct policy_source *next, enum policy_direction side)
{
    for (uint32_t i = 0; i < next->rule_count[side]; i++) {
        const struct policy_rule_source *rule = &next->rules[side][i];
        if (policy_rule_is_unshared(rule) &&
            count_unshares(old, side, rule) < count_unshares(next, side, rule)) {
            return true;
        }
    }
    return false;
}

bool
policy_adds_unshare(const struct policy_source *before, const struct policy_source *after)
{
    for (enum policy_subject subject = 0; subject < POLICY_SUBJECT_COUNT; subject++) {
        const struct policy_source *old = policy_source_section(before, subject);
        const struct policy_source *next = policy_source_section(after, subject);
        if (adds_unshare(old, next, POLICY_EXPORT) || adds_unshare(old, next, POLICY_IMPORT)) {
            return true;
        }
    }
    return false;
}
