/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pattern_include.c - two questions about patterns, put to pattern_search().
 */
#include "policy/pattern_include.h"

#include "policy/pattern_search.h"

enum pattern_inclusion
pattern_includes(const struct pattern *whole, uint32_t count, const struct pattern *part,
    struct arena *arena, struct span *witness)
{
    struct pattern_demand *demands = arena_take(arena, ((size_t)count + 1) * sizeof(*demands));
    if (demands == NULL) {
        return PATTERN_UNDECIDED;
    }
    demands[0] = (struct pattern_demand){ .pattern = part };
    for (uint32_t i = 0; i < count; i++) {
        demands[i + 1] = (struct pattern_demand){ .pattern = &whole[i], .excluded = true };
    }
    struct pattern_question question = { .demands = demands, .count = count + 1 };
    switch (pattern_search(&question, arena, witness)) {
    case PATTERN_FOUND:
        return PATTERN_NOT_INCLUDED;
    case PATTERN_NOWHERE:
        return PATTERN_INCLUDED;
    case PATTERN_SEARCH_OVER:
        break;
    }
    return PATTERN_UNDECIDED;
}

enum pattern_overlap
pattern_overlaps(
    const struct pattern *a, const struct pattern *b, struct arena *arena, struct span *witness)
{
    struct pattern_demand demands[] = { { .pattern = a }, { .pattern = b } };
    struct pattern_question question = { .demands = demands, .count = COUNT_OF(demands) };
    switch (pattern_search(&question, arena, witness)) {
    case PATTERN_FOUND:
        return PATTERN_OVERLAPPING;
    case PATTERN_NOWHERE:
        return PATTERN_DISJOINT;
    case PATTERN_SEARCH_OVER:
        break;
    }
    return PATTERN_OVERLAP_UNDECIDED;
}
