/* SPDX-License-Identifier: Apache-2.0 */
/* service_link.h - what the files of this folder need to know of a session and its link. */
#ifndef BRIDGE_SERVICES_SERVICE_LINK_H
#define BRIDGE_SERVICES_SERVICE_LINK_H

#include "bridge/bridge_state.h"

static inline struct link_services *
service_state(const struct bridge *bridge, uint32_t session)
{
    return &bridge_session(bridge, session)->services;
}

/* The sessions of one link share it. */
static inline struct service_pace *
service_pace_of(const struct bridge *bridge, uint32_t session)
{
    return &bridge_session(bridge, session)->link->service_pace;
}

static inline struct span
service_federation(const struct bridge *bridge, uint32_t session)
{
    return link_federation(bridge_session(bridge, session)->link);
}

/* NULL: the link has no rules for services. */
static inline const struct policy *
service_rules(const struct bridge *bridge, uint32_t session)
{
    return policy_section(rib_policy(bridge->rib, session_id_link(session)), POLICY_SERVICES);
}

#endif
