/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_imports.h - checks the import.limits of a policy against a running bridge. */
#ifndef CTL_CTL_POLICY_IMPORTS_H
#define CTL_CTL_POLICY_IMPORTS_H

#include "config/policy/policy_yaml.h"
#include "ctl/common/ctl.h"

/*
 * Append {"link", "limit", "used", "allowed", "text"} to `exceeded` for each limit that is too low for a link of the policy, and
 * sentences about what cannot be judged to `incomplete`. false: the bridge did not answer, which is reported.
 */
bool ctl_policy_check_imports(
    const struct ctl *ctl, const struct policy_yaml *loaded, json_t *exceeded, json_t *incomplete);

#endif
