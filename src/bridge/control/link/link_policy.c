/* SPDX-License-Identifier: Apache-2.0 */
/* link_policy.c - see link_policy.h. */
#include "bridge/control/link/link_policy.h"

#include "bridge/control/reactions.h"
#include "policy/policy_overlay.h"

static bool
find_overlay(const struct bridge *bridge, const struct link *link, struct policy_overlay **overlay)
{
    *overlay = NULL;
    return bridge->overlays.find == NULL ||
           bridge->overlays.find(bridge->overlays.owner, link_federation(link), overlay);
}

bool
link_overlay_policy(const struct bridge *bridge, const struct link *link, struct policy *policy,
    struct policy **result)
{
    struct policy_overlay *overlay = NULL;
    return (policy == NULL || find_overlay(bridge, link, &overlay)) &&
           policy_overlay_apply(overlay, policy, result);
}

bool
link_replace_policy(struct bridge *bridge, struct link *link, struct policy *policy)
{
    struct policy *used;
    if (!link_overlay_policy(bridge, link, policy, &used)) {
        return false;
    }
    react(bridge, (struct change){ .kind = CHANGE_POLICY });
    bool is_done =
        rib_replace_policy(bridge->rib, link->index, used) &&
        call_limits_replace(&link->call_limits, used, rib_policy_number(bridge->rib, link->index));
    policy_unref(used);
    return is_done;
}

bool
link_follow_overlay(struct bridge *bridge, struct link *link)
{
    struct policy *policy = link_policy(bridge, link);
    struct policy_overlay *overlay;
    if (policy == NULL ||
        (find_overlay(bridge, link, &overlay) && overlay == policy_overlay_of(policy))) {
        return true;
    }
    /* An unshare must get through at memory_max too. */
    const size_t cap = bridge->mem.cap;
    bridge->mem.cap = SIZE_MAX;
    bool is_done =
        !rib_replacing(bridge->rib, link->index) && link_replace_policy(bridge, link, policy);
    bridge->mem.cap = cap;
    return is_done;
}
