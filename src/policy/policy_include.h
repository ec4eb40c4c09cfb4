/* SPDX-License-Identifier: Apache-2.0 */
/*
 * policy_include.h - whether a rule can never match: an earlier rule shadows it, or its conditions contradict each other.
 *
 * Everything that is claimed is sure; what cannot be decided is not claimed. Names are compared
 * exactly (pattern_search.h), the other conditions one by one, each with the same condition of the other rule.
 */
#ifndef POLICY_POLICY_INCLUDE_H
#define POLICY_POLICY_INCLUDE_H

#include "policy/policy_rule_view.h"

/* true: whatever `later` matches, `earlier` matches; both are of one direction. `scratch` may be reset by the caller afterwards. */
bool policy_rule_includes(const struct policy_rule_view *earlier,
    const struct policy_rule_view *later, struct arena *scratch);

/* The key of a condition that nothing can fulfil, as "version" or "tags"; NULL: there is none to be seen. */
const char *policy_rule_contradiction(const struct policy_rule_view *view);

#endif
