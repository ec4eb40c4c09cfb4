/* SPDX-License-Identifier: Apache-2.0 */
/* service_pace.h - when a link's records may change our advertisements, and how long its first table is awaited. */
#ifndef BRIDGE_SERVICES_SERVICE_PACE_H
#define BRIDGE_SERVICES_SERVICE_PACE_H

#include "bridge/bridge_state.h"

/* Of the session's link: by import.limits.updates if that is slower than our own limit. A new policy begins with a full bucket. */
struct token_bucket *service_pace_bucket(struct bridge *bridge, uint32_t session);
/* The session's table has made us send so many advertisements to the cluster. */
void service_pace_charge(struct bridge *bridge, uint32_t session, uint64_t count);

/* When the wait for this process's first table from the link ends. Any of the partner's bridges may send it. */
struct instant service_pace_expected_until(const struct bridge *bridge, const struct link *link);
/* Whether that wait goes on for some link to this federation. */
bool service_pace_expects_table(const struct bridge *bridge, struct span federation);

#endif
