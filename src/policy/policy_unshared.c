/* SPDX-License-Identifier: Apache-2.0 */
/* policy_unshared.c - see policy_unshared.h. */
#include "policy/policy_unshared.h"

#include "policy/pattern_search.h"
#include "policy/policy_rules.h"

/* `pattern` NULL: all names. */
static bool
suspends(const struct policy_rule *earlier, const struct pattern *pattern, struct mem *mem)
{
    struct span witness;
    struct arena arena;
    if (earlier->action != POLICY_REJECT || earlier->more != NULL ||
        earlier->functions.count != 1 || earlier->function_ids.count > 0 ||
        !span_starts_with(earlier->id, SPAN(POLICY_UNSHARED_PREFIX))) {
        return false;
    }
    arena_init(&arena, mem);
    bool includes = pattern == NULL ? pattern_is_catch_all(earlier->functions.items)
                                    : pattern_find_outside(earlier->functions.items, 1, pattern,
                                          &arena, &witness) == PATTERN_NOWHERE;
    arena_destroy(&arena);
    return includes;
}

bool
policy_rule_is_suspended(
    const struct policy *section, enum policy_direction direction, uint32_t rule, struct mem *mem)
{
    const struct policy_patterns *names = &section->rules[direction].items[rule]->functions;
    bool is_suspended = true;
    for (uint32_t k = 0; is_suspended && (k == 0 || k < names->count); k++) {
        is_suspended = false;
        for (uint32_t i = 0; !is_suspended && i < rule; i++) {
            is_suspended = suspends(section->rules[direction].items[i],
                names->count == 0 ? NULL : &names->items[k], mem);
        }
    }
    return is_suspended;
}
