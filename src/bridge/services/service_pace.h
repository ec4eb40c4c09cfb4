/* SPDX-License-Identifier: Apache-2.0 */
/* service_pace.h - when a link's records may change our advertisements, and how long its first table is awaited. */
#ifndef BRIDGE_SERVICES_SERVICE_PACE_H
#define BRIDGE_SERVICES_SERVICE_PACE_H

#include "bridge/state/bridge_state.h"

/* A record counts against its link's pace once more for each so many bytes. */
#define SERVICE_CHANGE_SIZE ((size_t)1024)

/* By import.limits.updates if that is slower than our own limit. A new policy begins with a full bucket. */
struct token_bucket *service_pace_bucket(struct bridge *bridge, struct link *link);
/* The link's records have made us send so many advertisements to the cluster, or changes to other links. */
void service_pace_charge(struct bridge *bridge, struct link *link, uint64_t count);

/* When the wait for this process's first table of that extent ends. Any of the partner's bridges may send it. */
struct instant service_pace_awaited_until(
    const struct bridge *bridge, const struct link *link, enum service_extent extent);
/* Update link_services.is_awaited of all links, and their count. Returns when that has to be done again. */
struct instant service_pace_count_awaited(struct bridge *bridge);
/* Whether a first table may still bring records of this origin: over a link to it, or without such a link through a hub. */
bool service_pace_awaits_origin(const struct bridge *bridge, struct span origin);

#endif
