/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_locals.h - the service records of our cluster's catalog.
 *
 * A provider's record becomes a route, and takes its short name. A record that a bridge advertises becomes a sighting.
 */
#ifndef BRIDGE_SERVICES_SERVICE_LOCALS_H
#define BRIDGE_SERVICES_SERVICE_LOCALS_H

#include "bridge/services/service_parts.h"

void service_locals_init(struct bridge *bridge);
/* Before the routes and the names. */
void service_locals_destroy(struct bridge *bridge);

/* Mark the item's record for the next update. The catalog is changing, so nothing is read yet. */
void service_locals_note(struct bridge *bridge, enum item_change change, const struct item *item);

/* Read the marked records. false: no memory, and some stay marked. */
MUST_CHECK bool service_locals_update(struct bridge *bridge);

/* Mark the names that siblings advertise for this origin. */
void service_locals_mark_origin(struct bridge *bridge, struct span origin);

#endif
