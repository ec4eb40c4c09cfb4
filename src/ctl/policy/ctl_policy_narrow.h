/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_narrow.h - narrows a policy to the functions that were called. */
#ifndef CTL_CTL_POLICY_NARROW_H
#define CTL_CTL_POLICY_NARROW_H

#include "ctl/policy/ctl_policy_calls.h"

/*
 * A tree (ctl_policy_tree.h) with a test for each function. What `loaded` no longer carries gets a new rule, and its name
 * is added to the array `reopened`.
 */
json_t *ctl_policy_narrow(
    const struct policy_yaml *loaded, struct ctl_policy_calls *calls, json_t *reopened);

#endif
