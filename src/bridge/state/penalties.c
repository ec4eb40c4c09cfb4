/* SPDX-License-Identifier: Apache-2.0 */
/* penalties.c - see penalties.h. */
#include "bridge/state/penalties.h"

#include "bridge/state/bridge_state.h"

static struct session *
find_by_owner(const struct link *link, uint64_t owner)
{
    LINK_EACH_SESSION (link, session) {
        if (session->penalties.owner == owner) {
            return session;
        }
    }
    return NULL;
}

static uint64_t
owner_of(const struct bridge *bridge, struct span name)
{
    return hash_bytes(&bridge->hash_key, name) | 1;
}

bool
penalties_are_of_last_bridge(const struct bridge *bridge, const struct session *session)
{
    return session->penalties.owner == owner_of(bridge, session->protocol.last_bridge);
}

void
penalties_assign(struct bridge *bridge, struct session *session)
{
    uint64_t owner = owner_of(bridge, session->protocol.far.bridge);
    uint64_t predecessor = session->penalties.owner;
    if (owner == predecessor) {
        return;
    }
    struct session *former = find_by_owner(session->link, owner);
    session->penalties.owner = owner;
    if (former != NULL) {
        /* The predecessor may return too, and finds its penalties in the other session. */
        former->penalties.owner = predecessor;
        reachability_swap_flaps(bridge, session, former);
        probes_swap_failures(bridge, session, former);
        rib_clear_route_penalties(bridge->rib, session->id);
        rib_clear_route_penalties(bridge->rib, former->id);
        work_scheduler_mark(bridge, former);
    } else if (predecessor != 0 && session->link->config.max_bridges > 1) {
        reachability_clear_flaps(bridge, session);
        probes_clear_failures(bridge, session);
        rib_clear_route_penalties(bridge->rib, session->id);
    }
}
