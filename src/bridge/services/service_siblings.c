/* SPDX-License-Identifier: Apache-2.0 */
/* service_siblings.c - see service_siblings.h. */
#include "bridge/services/service_siblings.h"

/* A federation of which this bridge has a current table. */
struct current {
    struct span federation;
};

bool
service_table_is_current(const struct session *session)
{
    const struct service_table *table = &session->services.table;
    return table->extent != SERVICE_EXTENT_NONE && table->heard_until.ns == INSTANT_NEVER.ns &&
           session->reachability.state == REACHABILITY_WORKING;
}

bool
service_siblings_cover(struct bridge *bridge, const struct session *session)
{
    if (bridge->stop.phase <= STOP_MARKING &&
        !rib_session_is_unreachable(bridge->rib, session->id)) {
        return false;
    }
    struct span federation = link_federation(session->link);
    BRIDGE_EACH_SIBLING(bridge, sibling)
    {
        if (siblings_claim_in_force(bridge, sibling, CLAIM_SERVICES, federation) != NULL) {
            return true;
        }
    }
    return false;
}

bool
service_siblings_cover_partner(const struct bridge *bridge, struct span federation)
{
    if (bridge->services.covered_count == 0) {
        return false;
    }
    BRIDGE_EACH_SESSION (bridge, session) {
        if (session->services.table.standing.is_covered &&
            span_equal(link_federation(session->link), federation)) {
            return true;
        }
    }
    return false;
}

/* Add the federation to `currents`, and advertise its claim. false: no memory. */
static bool
advertise_claim(struct bridge *bridge, struct map *currents, struct span federation)
{
    uint64_t hash = hash_bytes(&bridge->hash_key, federation);
    if (map_find(currents, hash, &federation) != NULL) {
        return true;
    }
    struct current *current = arena_take(&bridge->arena, sizeof(*current));
    if (current == NULL) {
        return false;
    }
    current->federation = federation;
    return map_insert(currents, hash, current) &&
           claims_advertise(bridge, CLAIM_SERVICES, federation, 0);
}

/* A bridge whose rules import none of the records cannot stand in for one that imports them. */
static bool
can_cover(const struct bridge *bridge, const struct session *session)
{
    const struct service_table *table = &session->services.table;
    return service_table_is_current(session) && bridge->stop.phase == STOP_NONE &&
           session->link->services.rules.section != NULL &&
           (table->copies.count == 0 || table->counts[SERVICE_PASSED] > 0 ||
               table->counts[SERVICE_OTHER_PATH] > 0);
}

void
service_siblings_review_link(struct bridge *bridge, struct link *link)
{
    LINK_EACH_SESSION (link, session) {
        bool can = can_cover(bridge, session);
        bridge->services.needs_claims |= can != session->services.table.can_cover;
        session->services.table.can_cover = can;
    }
}

bool
service_siblings_advertise(struct bridge *bridge)
{
    struct map currents;
    bool is_complete = true;
    if (!bridge->services.needs_claims) {
        return true;
    }
    map_init_by_text(&currents, &bridge->mem, offsetof(struct current, federation));
    BRIDGE_EACH_SESSION (bridge, session) {
        if (bridge->services.is_imported && session->services.table.can_cover) {
            is_complete =
                advertise_claim(bridge, &currents, link_federation(session->link)) && is_complete;
        }
    }
    bridge->services.needs_claims = !is_complete;
    if (is_complete) {
        claims_withdraw_others(bridge, CLAIM_SERVICES, &currents);
    }
    map_destroy(&currents);
    return is_complete;
}
