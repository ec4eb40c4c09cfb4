/* SPDX-License-Identifier: Apache-2.0 */
/* policy_before.h - finds the earlier rules that could shadow a rule, without visiting all of them. */
#ifndef POLICY_POLICY_BEFORE_H
#define POLICY_POLICY_BEFORE_H

#include "policy/policy_index.h"
#include "policy/policy_rule_view.h"

/*
 * The rules before another one that could take what it matches: found by the index of the policy, so that comparing rules with
 * each other costs no more than judging as many functions. Large: one is enough for many questions.
 */
struct policy_before {
    struct policy_search search;
    uint32_t end; /* the rule that is asked about */
};

/*
 * Begin with the rules before `rule` that could match everything that it does; `view` is of it. Each one that does
 * (policy_rule_includes) is among them. `scratch` is used until the last is given. false: no memory.
 */
MUST_CHECK bool policy_before_begin(struct policy_before *before, const struct policy *policy,
    enum policy_direction direction, uint32_t rule, const struct policy_rule_view *view,
    struct arena *scratch);

/* Begin with the rules before `rule` that could match the function `name`. Each one that asks for nothing but names
 * and matches it is among them. */
void policy_before_begin_name(struct policy_before *before, const struct policy *policy,
    enum policy_direction direction, uint32_t rule, struct span name);

/* The next one, in ascending order; POLICY_NO_RULE: there is no other. */
MUST_CHECK uint32_t policy_before_next(struct policy_before *before);

#endif
