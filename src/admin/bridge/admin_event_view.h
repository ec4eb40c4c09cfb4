/* SPDX-License-Identifier: Apache-2.0 */
/* admin_event_view.h - the events of the RIB and those of the bridge in one shape, for /v1/events and the database. */
#ifndef ADMIN_BRIDGE_ADMIN_EVENT_VIEW_H
#define ADMIN_BRIDGE_ADMIN_EVENT_VIEW_H

#include "bridge/bridge.h"

/* Kinds of the RIB's events come first, then those of the bridge. */
#define ADMIN_EVENT_KIND_COUNT (RIB_EVENT_KIND_COUNT + BRIDGE_EVENT_KIND_COUNT)
extern const char *const admin_event_kinds[ADMIN_EVENT_KIND_COUNT];

/* Lives until the next step. Zeroed: there is none. */
struct admin_event {
    uint32_t kind;
    struct bridge_event is;           /* for an event of the RIB, the members that both have */
    const struct rib_event *function; /* the source: one of these two */
    const struct bridge_event *other;
};

/* The events of one kind from new to old, without those of links that were removed. */
struct admin_event admin_event_newest(const struct bridge *bridge, uint32_t kind);
struct admin_event admin_event_older(const struct bridge *bridge, const struct admin_event *event);

#endif
