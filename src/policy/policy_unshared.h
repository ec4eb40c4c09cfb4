/* SPDX-License-Identifier: Apache-2.0 */
/* policy_unshared.h - the rules of `mpregctl unshare`, and the rules that they suspend. */
#ifndef POLICY_POLICY_UNSHARED_H
#define POLICY_POLICY_UNSHARED_H

#include "policy/policy.h"

/* The start of the id of a rejecting rule that `unshare` has written, and `share` may remove. */
#define POLICY_UNSHARED_PREFIX "unshared-"

static inline bool
policy_rule_is_unshared(const struct policy_rule_source *rule)
{
    return rule->action == POLICY_REJECT &&
           span_starts_with(rule->id, SPAN(POLICY_UNSHARED_PREFIX));
}

/* Whether each pattern of a rule lies inside an earlier such rule, so that it decides nothing. */
bool policy_rule_is_suspended(
    const struct policy *section, enum policy_direction direction, uint32_t rule, struct mem *mem);

/* Whether `after` has such a rule that `before` lacks, in any section and direction. */
bool policy_adds_unshare(const struct policy_source *before, const struct policy_source *after);

#endif
