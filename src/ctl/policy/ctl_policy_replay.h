/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_replay.h - `mpregctl policy diff --since`: the recorded calls that other policies would have refused. */
#ifndef CTL_POLICY_CTL_POLICY_REPLAY_H
#define CTL_POLICY_CTL_POLICY_REPLAY_H

#include "ctl/policy/ctl_policy_change.h"

/* As ctl_policy_change_compare(), followed by those calls. */
int ctl_policy_replay(const struct ctl *ctl, const struct ctl_policy_change *change);

#endif
