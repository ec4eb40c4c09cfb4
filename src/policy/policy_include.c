/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_include.c - compares the conditions of two rules as sets of advertisements.
 */
#include "policy/policy_include.h"

#include "policy/pattern_search.h"

static bool
names_include(const struct pattern *whole, uint32_t whole_count, const struct pattern *part,
    uint32_t part_count, struct arena *scratch)
{
    struct pattern *near = arena_take(scratch, whole_count * sizeof(*near));
    bool included = near != NULL;
    for (uint32_t i = 0; i < part_count && included; i++) {
        struct span witness;
        uint32_t near_count = 0;
        for (uint32_t j = 0; j < whole_count; j++) {
            if (pattern_ends_meet(
                    whole[j].prefix, whole[j].suffix, part[i].prefix, part[i].suffix)) {
                near[near_count] = whole[j];
                near_count++;
            }
        }
        included =
            pattern_find_outside(near, near_count, &part[i], scratch, &witness) == PATTERN_NOWHERE;
    }
    return included;
}

/* Of patterns: longer lists are not compared, since that would take minutes. */
#define PAIRS_MAX ((uint64_t)4 * 1000 * 1000)

static bool
are_comparable(const struct policy_rule_view *a, const struct policy_rule_view *b)
{
    return (uint64_t)a->function_count * b->function_count <= PAIRS_MAX &&
           (uint64_t)a->function_id_count * b->function_id_count <= PAIRS_MAX;
}

static bool
matches_samples(const struct pattern *patterns, uint32_t count, const struct span *samples,
    uint32_t sample_count)
{
    bool matches = true;
    for (uint32_t i = 0; i < sample_count && matches; i++) {
        matches = pattern_match_any(patterns, count, samples[i], NULL);
    }
    return matches;
}

static bool
validity_includes(const struct policy_rule_source *whole, const struct policy_rule_source *part)
{
    bool from_holds = !whole->has_valid_from ||
                      (part->has_valid_from && part->valid_from.ns >= whole->valid_from.ns);
    bool until_holds = !whole->has_valid_until ||
                       (part->has_valid_until && part->valid_until.ns <= whole->valid_until.ns);
    return from_holds && until_holds;
}

bool
policy_rule_includes(const struct policy_rule_view *earlier, const struct policy_rule_view *later,
    struct arena *scratch)
{
    bool transit_holds = earlier->takes_transit || !later->takes_transit;
    /* The samples first: they decide most questions. */
    return are_comparable(earlier, later) &&
           matches_samples(earlier->functions, earlier->function_count, later->sample_names,
               later->function_count) &&
           matches_samples(earlier->function_ids, earlier->function_id_count, later->sample_ids,
               later->function_id_count) &&
           policy_terms_include(&earlier->terms, &later->terms) && transit_holds &&
           validity_includes(earlier->source, later->source) &&
           names_include(earlier->functions, earlier->function_count, later->functions,
               later->function_count, scratch) &&
           names_include(earlier->function_ids, earlier->function_id_count, later->function_ids,
               later->function_id_count, scratch);
}

const char *
policy_rule_contradiction(const struct policy_rule_view *view)
{
    const struct policy_attribute_row *attribute =
        policy_terms_find_conflict(&view->terms, &view->terms);
    return attribute == NULL ? NULL : attribute->key;
}
