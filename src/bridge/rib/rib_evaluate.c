/* SPDX-License-Identifier: Apache-2.0 */
/* rib_evaluate.c - a policy's verdict on a route, for decisions and for views alike. */
#include "bridge/rib/rib_path.h"
#include "bridge/rib/rib_state.h"
#include "policy/policy_class_rule.h"

/* The rules have seen the function's own id, so that sharing one gets nothing past them. */
static void
use_shared_id(const struct advertisement *facts, struct advertisement *out)
{
    if (span_equal(out->identity.function_id, facts->identity.function_id)) {
        out->identity.function_id = facts->shared_id;
        out->identity.kept = NULL;
    }
    out->shared_id = SPAN_NONE;
}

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
        if (facts->shared_id.size > 0) {
            use_shared_id(facts, &verdict->out);
        }
        return PRUNE_POLICY_REJECTED;
    case POLICY_OUT_OF_MEMORY:
    case POLICY_NAME_TOO_LONG:
        return PRUNE_LIMIT_EXCEEDED;
    }
    return PRUNE_INVALID;
}

bool
rib_refuses_way(
    const struct rib *rib, uint32_t link, const struct advertisement *in, enum prune_reason *reason)
{
    const struct text_list *path = &in->path;
    struct span far = rib->config.link_federations[link];
    if (rib_path_loops(path, in->hops_left, rib->config.federation) ||
        span_equal(in->origin, rib->config.federation)) {
        *reason = PRUNE_LOOP;
        return true;
    }
    if (rib_passes_block(rib, path)) {
        *reason = PRUNE_OPERATOR;
        return true;
    }
    /* A path that does not start at the origin and end at the far side was not made by a bridge. */
    *reason = PRUNE_INVALID;
    return !rib_path_ends_with(path, far) || !span_equal(path->items[0], in->origin);
}
