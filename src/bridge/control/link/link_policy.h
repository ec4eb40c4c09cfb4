/* SPDX-License-Identifier: Apache-2.0 */
/* link_policy.h - replacing the policy of one link. */
#ifndef BRIDGE_CONTROL_LINK_LINK_POLICY_H
#define BRIDGE_CONTROL_LINK_LINK_POLICY_H

#include "bridge/state/bridge_state.h"

/* Evaluate by another policy from now on. false: no memory; the policy may be replaced, but its limits of calls are not. */
MUST_CHECK bool link_replace_policy(
    struct bridge *bridge, struct link *link, struct policy *policy);

#endif
