/* SPDX-License-Identifier: Apache-2.0 */
/* policy_rule_view.h - a rule, prepared for comparison with other rules. */
#ifndef POLICY_POLICY_RULE_VIEW_H
#define POLICY_POLICY_RULE_VIEW_H

#include "policy/policy_rules.h"

/* A rule with its texts compiled. Where it has no condition on names, the pattern is a double star. */
struct policy_rule_view {
    const struct policy_rule_source *source;
    bool
        takes_transit; /* also what our own cluster does not serve; see policy_rule_source.transit */
    const struct pattern *functions;
    uint32_t function_count;
    const struct pattern *function_ids;
    uint32_t function_id_count;
    struct policy_terms terms;
    const struct span
        *sample_names; /* one that each pattern matches: what hides the rule matches them all */
    const struct span *sample_ids;
    struct pattern_template set_function; /* part_count 0: the name is kept */
};

/* Prepare a rule of a source that policy_create() accepted. *view borrows from it, and lives as long as the
 * arena. false: no memory. */
MUST_CHECK bool policy_rule_view_init(const struct policy_rule_source *source,
    enum policy_direction direction, struct arena *arena, struct policy_rule_view *view);

/* It asks for nothing but perhaps the function's name. */
bool policy_rule_is_unconditional(const struct policy_rule_view *view);

/* Nothing gets past the rule: it has no condition, but perhaps a pattern that is a double star. */
bool policy_rule_is_catch_all(const struct policy_rule_view *view);

#endif
