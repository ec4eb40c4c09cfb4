/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_policy_network.h - what can reach whom by the policies of several federations. */
#ifndef CTL_CTL_POLICY_NETWORK_H
#define CTL_CTL_POLICY_NETWORK_H

#include "config/policy/policy_files.h"
#include "ctl/common/ctl.h"

/* On stdout: a table, or with -o json a line for each way. */
void ctl_policy_print_network(
    const struct ctl *ctl, const struct policy_files *files, struct arena *arena);

#endif
