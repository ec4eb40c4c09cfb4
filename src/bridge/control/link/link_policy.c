/* SPDX-License-Identifier: Apache-2.0 */
/* link_policy.c - see link_policy.h. */
#include "bridge/control/link/link_policy.h"

#include "bridge/control/reactions.h"

bool
link_replace_policy(struct bridge *bridge, struct link *link, struct policy *policy)
{
    react(bridge, (struct change){ .kind = CHANGE_POLICY });
    return rib_replace_policy(bridge->rib, link->index, policy) &&
           call_limits_replace(
               &link->call_limits, policy, rib_policy_number(bridge->rib, link->index));
}
