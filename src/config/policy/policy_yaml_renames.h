/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_yaml_renames.h - the rules that rename, by how the names begin and end that they make: two rules can make one
 * name only if one beginning continues the other, and one ending too.
 *
 * Private to policy_yaml_lint.c. Finding the others costs as much as there are, and the logarithm of all.
 */
#ifndef CONFIG_POLICY_POLICY_YAML_RENAMES_H
#define CONFIG_POLICY_POLICY_YAML_RENAMES_H

#include "base/arena.h"
#include "policy/policy_rule_view.h"

struct policy_rename_end;

/* Ordered by their beginnings, and by their endings, read backwards. */
struct policy_rename_ends {
    struct policy_rename_end *items[2];
    uint32_t count;
};

struct policy_renames {
    const struct policy_rule_view *views;
    struct policy_rename_ends ends[2]; /* without `merge`, and with it: these may share names */
    uint32_t *found;                   /* what policy_renames_find() gave */
};

/* Of all rules of a side; `views` stays where it is. Lives as long as `arena`. false: no memory. */
MUST_CHECK bool policy_renames_init(struct policy_renames *renames,
    const struct policy_rule_view *views, uint32_t count, struct arena *arena);

/*
 * Which rules up to `rule`, itself included, could make a name that it makes too? Put to renames->found in ascending
 * order; their count. Not those of which both say merge. `rule` renames.
 */
uint32_t policy_renames_find(struct policy_renames *renames, uint32_t rule);

#endif
