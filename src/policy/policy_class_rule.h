/* SPDX-License-Identifier: Apache-2.0 */
/* policy_class_rule.h - rules whose effect depends on the classes of a route. */
#ifndef POLICY_POLICY_CLASS_RULE_H
#define POLICY_POLICY_CLASS_RULE_H

#include "policy/policy.h"

/*
 * The first rule that could match only some providers of a route which does not list its classes (provider_class.h), and so cannot
 * be enforced. POLICY_NO_RULE: there is none, or the route lists them. `policy` may be NULL.
 */
uint32_t policy_find_unenforced_rule(const struct policy *policy, enum policy_direction direction,
    const struct advertisement *route, struct wall at);

/*
 * Whether `after` may reject a class of the route that `before` accepts, also one that the route
 * does not list now. false if `after` tests no class. Both may be NULL.
 */
bool policy_narrows_classes(const struct policy *before, const struct policy *after,
    enum policy_direction direction, const struct advertisement *route, struct wall at);

/* Whether a call may run under either limits: they are equal, and count no calls. */
static inline bool
policy_limits_are_shareable(const struct policy_call_limits *a, const struct policy_call_limits *b)
{
    return a->rate == 0 && a->in_flight == 0 && memcmp(a, b, sizeof(*a)) == 0;
}

#endif
