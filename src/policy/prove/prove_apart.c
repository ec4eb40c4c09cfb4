/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prove_apart.c - quick tests that a rule cannot match anything that a question asks about.
 *
 * They rule out most rules of a large policy. A result of true is certain; after false a search is needed.
 */
#include "policy/prove/prove_parts.h"

/* A shortcut for tags, resources, scope and digest. Other conflicts are found by the full search. */
static bool
excludes_texts(const struct policy_terms *a, const struct policy_terms *b)
{
    const struct policy_attribute_row *attribute = policy_terms_find_conflict(a, b);
    return attribute != NULL && attribute->id != POLICY_ATTRIBUTE_VERSION &&
           !policy_attribute_is_route(attribute);
}

bool
prove_sets_apart(const struct policy_rule *a, const struct policy_rule *b)
{
    return a->more != NULL && b->more != NULL &&
           (excludes_texts(&a->more->terms, &b->more->terms) ||
               excludes_texts(&b->more->terms, &a->more->terms));
}

bool
prove_places_apart(const struct policy_patterns *a, uint32_t a_place,
    const struct policy_patterns *b, uint32_t b_place)
{
    return a->count > 0 && b->count > 0 &&
           prove_patterns_apart(&a->items[a_place], &b->items[b_place]);
}

/* How the names begin and end that the rule makes. */
static struct pattern
ends_of_made(const struct policy_rule *rule, uint32_t place)
{
    const struct pattern_template *made = &rule->rewrites->function;
    if (made->part_count == 0) {
        return rule->functions.items[place];
    }
    const struct pattern_part *first = &made->parts[0];
    const struct pattern_part *last = &made->parts[made->part_count - 1];
    if (made->part_count == 1 && first->kind == PATTERN_LITERAL) {
        return prove_literal(first->text);
    }
    return (struct pattern){
        .prefix = first->kind == PATTERN_LITERAL ? first->text : SPAN_NONE,
        .suffix = last->kind == PATTERN_LITERAL ? last->text : SPAN_NONE,
        .part_count = made->part_count,
    };
}

bool
prove_made_apart(
    const struct policy_patterns *patterns, const struct policy_rule *rule, uint32_t place)
{
    if (patterns->count == 0 || rule->functions.count == 0) {
        return false;
    }
    struct pattern made = ends_of_made(rule, place);
    bool apart = true;
    for (uint32_t i = 0; i < patterns->count && apart; i++) {
        apart = prove_patterns_apart(&patterns->items[i], &made);
    }
    return apart;
}
