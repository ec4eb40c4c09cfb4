/* SPDX-License-Identifier: Apache-2.0 */
/* policy_unshared.h - the rules of `mpregctl unshare`, and the rules that they suspend. */
#ifndef POLICY_POLICY_UNSHARED_H
#define POLICY_POLICY_UNSHARED_H

#include "policy/pattern.h"
#include "policy/policy.h"

/* The start of the id of a rejecting rule that `unshare` has written, and `share` may remove. */
#define POLICY_UNSHARED_PREFIX "unshared-"

/* The id of a stored unshare has that start too, and ends with a dot and this many hexadecimal digits. */
#define POLICY_UNSHARED_DIGITS 12u

bool policy_id_is_of_stored_unshare(struct span id);

static inline bool
policy_rule_is_unshared(const struct policy_rule_source *rule)
{
    return rule->action == POLICY_REJECT &&
           span_starts_with(rule->id, SPAN(POLICY_UNSHARED_PREFIX));
}

/* Whether an unshared pattern has all names of `pattern`. NULL stands for all names. */
bool policy_unshared_includes(
    const struct pattern *unshared, const struct pattern *pattern, struct mem *mem);

/* Whether each pattern of a rule lies inside an earlier such rule or a stored unshare, so that it decides nothing. */
bool policy_rule_is_suspended(
    const struct policy *section, enum policy_direction direction, uint32_t rule, struct mem *mem);

/* Whether `after` has such a rule that `before` lacks, in any section and direction. */
bool policy_adds_unshare(const struct policy_source *before, const struct policy_source *after);

#endif
