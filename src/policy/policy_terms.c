/* SPDX-License-Identifier: Apache-2.0 */
/* policy_terms.c - compiles, evaluates and compares terms, with one case for each comparison. */
#include "policy/policy_terms.h"

#include "core/wire/version_range.h"

static enum policy_result
compile_constraint(
    struct span text, struct arena *arena, struct policy_term *term, struct span *bad_text)
{
    struct version_constraint *constraint = arena_take(arena, sizeof(*constraint));
    if (constraint == NULL) {
        return POLICY_NO_MEMORY;
    }
    if (!version_constraint_parse(text, constraint)) {
        *bad_text = text;
        return POLICY_BAD_VERSION;
    }
    term->constraint = constraint;
    return POLICY_OK;
}

enum policy_result
policy_terms_compile(const struct policy_rule_source *rule, struct arena *arena,
    struct policy_terms *terms, struct span *bad_text)
{
    struct policy_term found[POLICY_CONDITION_ROW_COUNT];
    uint32_t count = 0;
    enum policy_result result = POLICY_OK;
    *terms = (struct policy_terms){ .count = 0 };
    for (size_t i = 0; i < COUNT_OF(found) && result == POLICY_OK; i++) {
        const struct policy_condition_row *row = &policy_condition_rows[i];
        union policy_operand operand;
        if (!policy_condition_get(row, rule, &operand)) {
            continue;
        }
        struct policy_term *term = &found[count++];
        term->row = row;
        switch (row->comparison) {
        case POLICY_HAS_ALL:
        case POLICY_HAS_ANY:
        case POLICY_HAS_NONE:
            term->texts = operand.texts;
            break;
        case POLICY_IN_RANGE:
            result = compile_constraint(operand.constraint, arena, term, bad_text);
            break;
        case POLICY_MAX_HOPS:
            term->max_hops = operand.max_hops;
            break;
        }
    }
    if (result != POLICY_OK || count == 0) {
        return result;
    }
    terms->items = arena_take(arena, count * sizeof(*found));
    if (terms->items == NULL) {
        return POLICY_NO_MEMORY;
    }
    memcpy(terms->items, found, count * sizeof(*found));
    terms->count = count;
    return POLICY_OK;
}

static bool
term_matches(const struct policy_term *term, const struct advertisement *advertisement)
{
    struct text_list values = policy_attribute_get(term->row->attribute, advertisement);
    switch (term->row->comparison) {
    case POLICY_HAS_ALL:
        return text_list_includes(&values, &term->texts);
    case POLICY_HAS_ANY:
        return policy_lists_meet(&values, &term->texts);
    case POLICY_HAS_NONE:
        return !policy_lists_meet(&values, &term->texts);
    case POLICY_IN_RANGE:
        return version_satisfies(advertisement->identity.version, term->constraint);
    case POLICY_MAX_HOPS:
        return values.count <= term->max_hops;
    }
    return false;
}

bool
policy_terms_match(const struct policy_terms *terms, const struct advertisement *advertisement)
{
    for (uint32_t i = 0; i < terms->count; i++) {
        if (!term_matches(&terms->items[i], advertisement)) {
            return false;
        }
    }
    return true;
}

/* ---- Comparing terms with each other ---- */

static bool
constraint_includes(const struct version_constraint *whole, const struct version_constraint *part)
{
    struct version_range outer = version_range_of(whole);
    struct version_range inner = version_range_of(part);
    return version_range_includes(&outer, &inner);
}

/* Whether `whole` holds whenever `part` does. Both test the same attribute. */
static bool
term_includes(const struct policy_term *whole, const struct policy_term *part)
{
    bool is_same_comparison = whole->row->comparison == part->row->comparison;
    switch (whole->row->comparison) {
    case POLICY_HAS_ALL:
    case POLICY_HAS_NONE:
        return is_same_comparison && text_list_includes(&part->texts, &whole->texts);
    case POLICY_HAS_ANY:
        return part->row->comparison == POLICY_HAS_ALL
                   ? policy_lists_meet(&part->texts, &whole->texts)
                   : is_same_comparison && text_list_includes(&whole->texts, &part->texts);
    case POLICY_IN_RANGE:
        return is_same_comparison && constraint_includes(whole->constraint, part->constraint);
    case POLICY_MAX_HOPS:
        return is_same_comparison && part->max_hops <= whole->max_hops;
    }
    return false;
}

/* As `version: ">=0.0.0"` does. */
static bool
term_always_holds(const struct policy_term *term)
{
    static const struct version_constraint any_version = { .count = 0 };
    return term->row->comparison == POLICY_IN_RANGE &&
           constraint_includes(term->constraint, &any_version);
}

bool
policy_terms_include(const struct policy_terms *whole, const struct policy_terms *part)
{
    bool included = true;
    for (uint32_t i = 0; i < whole->count && included; i++) {
        const struct policy_term *term = &whole->items[i];
        included = term_always_holds(term);
        for (uint32_t j = 0; j < part->count && !included; j++) {
            included = term->row->attribute == part->items[j].row->attribute &&
                       term_includes(term, &part->items[j]);
        }
    }
    return included;
}

/* Whether `other` fails whenever `term` holds. Both test the same attribute. */
static bool
term_excludes(const struct policy_term *term, const struct policy_term *other)
{
    enum policy_comparison required = other->row->comparison;
    struct version_range versions;
    switch (term->row->comparison) {
    case POLICY_HAS_NONE:
        return (required == POLICY_HAS_ALL && policy_lists_meet(&other->texts, &term->texts)) ||
               (required == POLICY_HAS_ANY && text_list_includes(&term->texts, &other->texts));
    case POLICY_IN_RANGE:
        versions = version_range_of(term->constraint);
        return version_range_is_empty(&versions);
    case POLICY_HAS_ALL:
    case POLICY_HAS_ANY:
    case POLICY_MAX_HOPS:
        break;
    }
    return false;
}

const struct policy_attribute_row *
policy_terms_find_conflict(const struct policy_terms *a, const struct policy_terms *b)
{
    for (uint32_t i = 0; i < a->count; i++) {
        const struct policy_attribute_row *attribute = a->items[i].row->attribute;
        for (uint32_t j = 0; j < b->count; j++) {
            if (b->items[j].row->attribute == attribute &&
                term_excludes(&a->items[i], &b->items[j])) {
                return attribute;
            }
        }
    }
    return NULL;
}
