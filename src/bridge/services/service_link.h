/* SPDX-License-Identifier: Apache-2.0 */
/* service_link.h - what the files of this folder need to know of a link. */
#ifndef BRIDGE_SERVICES_SERVICE_LINK_H
#define BRIDGE_SERVICES_SERVICE_LINK_H

#include "bridge/bridge_state.h"

static inline struct link_port *
service_port(const struct bridge *bridge, uint32_t link)
{
    return &bridge->ports[link];
}

static inline struct link_services *
service_state(const struct bridge *bridge, uint32_t link)
{
    return &service_port(bridge, link)->services;
}

/* The sessions of one configured link share it. */
static inline struct service_pace *
service_pace_of(const struct bridge *bridge, uint32_t link)
{
    return &service_state(bridge, bridge_group_leader(bridge, link))->pace;
}

static inline struct span
service_federation(const struct bridge *bridge, uint32_t link)
{
    return bridge->link_federations[link];
}

/* NULL: the link has no rules for services. */
static inline const struct policy *
service_rules(const struct bridge *bridge, uint32_t link)
{
    return policy_section(rib_policy(bridge->rib, link), POLICY_SERVICES);
}

#endif
