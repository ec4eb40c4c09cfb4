/* SPDX-License-Identifier: Apache-2.0 */
/* policy_collision.h - whether renames give two different functions the same name. */
#ifndef POLICY_POLICY_COLLISION_H
#define POLICY_POLICY_COLLISION_H

#include "policy/policy_rule_view.h"

struct policy_collision {
    struct span name;    /* what both become */
    struct span from[2]; /* two different functions */
    bool
        looked_closely; /* a search was made; else a glance at the templates' ends was enough. Always set */
};

/*
 * true: the first rule makes of a function that its pattern `first_pattern` matches the same name as the second
 * of another function by `second_pattern`. They may be the same rule and the same pattern. Both rules rename. *collision lives in `scratch`.
 */
bool policy_rules_collide(const struct policy_rule_view *first, uint32_t first_pattern,
    const struct policy_rule_view *second, uint32_t second_pattern, struct arena *scratch,
    struct policy_collision *collision);

#endif
