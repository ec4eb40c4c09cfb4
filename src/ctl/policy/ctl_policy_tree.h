/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_tree.h - a policy file as a JSON tree that can be edited and written as YAML. All scalars are strings. */
#ifndef CTL_POLICY_CTL_POLICY_TREE_H
#define CTL_POLICY_CTL_POLICY_TREE_H

#include "ctl/policy/ctl_policy.h"

/* Variables and definitions are replaced, and the rules and asserts of included files are in their place. Without tests. */
json_t *ctl_policy_tree_read(const struct policy_yaml *loaded);

/* The mapping under `key`, which is created if it is absent. Borrowed. */
json_t *ctl_policy_tree_member(json_t *object, const char *key);

/* Every text reads back as itself, whoever chose it. Null and empty lists are left out. */
void ctl_policy_tree_write(struct buf *out, json_t *tree);

#endif
