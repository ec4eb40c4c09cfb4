/* SPDX-License-Identifier: Apache-2.0 */
/* rib_evaluate.c - a policy's verdict on a route, for decisions and for views alike. */
#include "bridge/rib/rib_state.h"
#include "policy/policy_class_rule.h"

enum prune_reason
rib_evaluate(struct wall at, const struct policy *policy, enum policy_direction direction,
    const struct advertisement *facts, struct arena *arena, struct policy_verdict *verdict)
{
    *verdict = (struct policy_verdict){ .rule = POLICY_NO_RULE };
    if (policy == NULL) {
        return PRUNE_POLICY_REJECTED;
    }
    /* A rule that tests classes rejects a route without them, since its calls could reach any provider. */
    verdict->rule = policy_find_unenforced_rule(policy, direction, facts, at);
    if (verdict->rule != POLICY_NO_RULE) {
        verdict->rule_id = policy_rule_id(policy, direction, verdict->rule);
        verdict->reason = SPAN("the rule tests providers, but the route does not list them; "
                               "upgrade each bridge on its path to 0.8.0");
        return PRUNE_POLICY_REJECTED;
    }
    switch (policy_evaluate(policy, direction, facts, at, arena, verdict)) {
    case POLICY_EVALUATED:
        return PRUNE_POLICY_REJECTED;
    case POLICY_OUT_OF_MEMORY:
    case POLICY_NAME_TOO_LONG:
        return PRUNE_LIMIT_EXCEEDED;
    }
    return PRUNE_INVALID;
}
