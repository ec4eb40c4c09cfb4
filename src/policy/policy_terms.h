/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_terms.h - what the comparisons of policy_condition.h mean.
 *
 * A term is a row of the table of conditions together with the operand that one rule gives it. A rule has terms only for
 * the conditions that it uses, in the order of the table. All of them must hold.
 */
#ifndef POLICY_POLICY_TERMS_H
#define POLICY_POLICY_TERMS_H

#include "policy/policy_condition.h"

struct policy_term {
    const struct policy_condition_row *row;
    union {
        struct text_list texts;                      /* POLICY_HAS_*; never empty */
        const struct version_constraint *constraint; /* POLICY_IN_RANGE */
        uint32_t max_hops;                           /* POLICY_MAX_HOPS */
    };
};

struct policy_terms {
    struct policy_term *items;
    uint32_t count;
};

/*
 * Collect the terms of a rule in `arena`. Their lists of texts borrow from the rule.
 *
 * Returns POLICY_OK, POLICY_NO_MEMORY, or POLICY_BAD_VERSION with the invalid text in *bad_text.
 */
MUST_CHECK enum policy_result policy_terms_compile(const struct policy_rule_source *rule,
    struct arena *arena, struct policy_terms *terms, struct span *bad_text);

bool policy_terms_match(
    const struct policy_terms *terms, const struct advertisement *advertisement);

/* true: every advertisement that matches `part` matches `whole`. false: it does not, or no single term of `part` shows it. */
bool policy_terms_include(const struct policy_terms *whole, const struct policy_terms *part);

/*
 * The first attribute on which a term of `a` excludes everything that a term of `b` requires; NULL if there is none.
 * With the same terms as `a` and `b`, it finds a rule that contradicts itself.
 */
const struct policy_attribute_row *policy_terms_find_conflict(
    const struct policy_terms *a, const struct policy_terms *b);

static inline bool
policy_lists_meet(const struct text_list *a, const struct text_list *b)
{
    bool found = false;
    for (uint32_t i = 0; i < a->count && !found; i++) {
        found = text_list_has(b, a->items[i]);
    }
    return found;
}

#endif
