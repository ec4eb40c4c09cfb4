/* SPDX-License-Identifier: Apache-2.0 */
/* ways.h - WAYS on the links: a hub announces the way of each origin that its federation takes, while that way works. */
#ifndef BRIDGE_TOPICS_TRANSIT_WAYS_H
#define BRIDGE_TOPICS_TRANSIT_WAYS_H

#include "bridge/state/bridge_state.h"

/* The partner's WAYS, which link_ways_check() has passed. A way that is out of order is ignored. false: no memory. */
MUST_CHECK bool ways_hear(struct bridge *bridge, struct session *session, struct span ways);

/* A new session has begun, or the session is destroyed. */
void ways_reset(struct bridge *bridge, struct session *session);

/* The offer over which this bridge takes the origin; NULL: it has none that works. */
void ways_set_own(struct bridge *bridge, struct origin *origin, const struct origin_offer *offer);

/* After ways_set_own() for all origins: add the ways of siblings, and free the origins that are no longer needed. */
void ways_review(struct bridge *bridge);

/* Send WAYS if it has changed. false: that has to wait. */
bool ways_tell(struct bridge *bridge, struct session *session);

#endif
