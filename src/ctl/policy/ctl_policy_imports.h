/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_imports.h - what the links of a running bridge bring, compared with the import.limits of another policy. */
#ifndef CTL_POLICY_CTL_POLICY_IMPORTS_H
#define CTL_POLICY_CTL_POLICY_IMPORTS_H

#include "ctl/policy/ctl_policy.h"

/*
 * Append {"link", "limit", "used", "allowed", "text"} to `exceeded` for each limit that is too low for a link of the policy, and
 * sentences about what cannot be judged to `incomplete`. false: the bridge did not answer, which is reported.
 */
MUST_CHECK bool ctl_policy_imports_check(
    const struct ctl *ctl, const struct policy_yaml *loaded, json_t *exceeded, json_t *incomplete);

#endif
