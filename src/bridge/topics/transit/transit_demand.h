/* SPDX-License-Identifier: Apache-2.0 */
/* transit_demand.h - which topics and origins are wanted beyond a hub. The hub asks for them as it does for its own subscribers. */
#ifndef BRIDGE_TOPICS_TRANSIT_TRANSIT_DEMAND_H
#define BRIDGE_TOPICS_TRANSIT_TRANSIT_DEMAND_H

#include "bridge/topics/origins/origins.h"
#include "bridge/topics/rules/pattern_set.h"

/* Set bridge_transit.demand, and the distances of all origins. */
void transit_demand_review(struct bridge *bridge);

/* Whether the link's partner may supply an origin that is wanted beyond the hub. */
bool transit_demands_partner(const struct bridge *bridge, const struct link *link);

/* Whether an import rule makes topics that are wanted beyond the hub. */
bool transit_demands_rule(const struct bridge *bridge, struct topic_rule *rule);

/* Whether a publication is wanted beyond the hub. `origin` may be NULL, and the topic has its name in our cluster. */
static inline bool
transit_demands(const struct bridge *bridge, const struct origin *origin, struct span topic)
{
    return origin_is_passed_on(bridge, origin) &&
           patterns_match(&bridge->topics.transit.demand, topic);
}

#endif
