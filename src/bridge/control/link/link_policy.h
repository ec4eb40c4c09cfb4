/* SPDX-License-Identifier: Apache-2.0 */
/* link_policy.h - replacing the policy of one link. */
#ifndef BRIDGE_CONTROL_LINK_LINK_POLICY_H
#define BRIDGE_CONTROL_LINK_LINK_POLICY_H

#include "bridge/state/bridge_state.h"

/* Set *result to `policy` below the stored unshares of the link's partner, for policy_unref(). false: no memory. */
MUST_CHECK bool link_overlay_policy(const struct bridge *bridge, const struct link *link,
    struct policy *policy, struct policy **result);

/* Put the policy in use below the present unshares. false: not yet, since it is still replacing another, or there is no memory. */
MUST_CHECK bool link_follow_overlay(struct bridge *bridge, struct link *link);

/* Evaluate by another policy from now on, below those unshares. false: no memory; the policy may be replaced, but its limits of calls are not. */
MUST_CHECK bool link_replace_policy(
    struct bridge *bridge, struct link *link, struct policy *policy);

#endif
