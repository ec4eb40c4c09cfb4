/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_search.h - whether a link dials a balanced address for further bridges of its partner.
 *
 * Each PING says how many bridges the sender's site has, and whether the sender can serve. A link
 * searches while it has fewer serving bridges than that, or while none of them reports a count.
 * The transport decides which addresses may be balancers (host/link/link_claim.c).
 */
#ifndef BRIDGE_CONTROL_LINK_LINK_SEARCH_H
#define BRIDGE_CONTROL_LINK_LINK_SEARCH_H

#include "bridge/state/bridge_state.h"

/* Once a step: dial for a missing bridge at once and then often, and give up one that is gone. */
void link_search_poll(struct bridge *bridge, struct link *link);

#endif
