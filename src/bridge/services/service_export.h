/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_export.h - the routes, and their placement on each link.
 *
 * A route has two bits for each link, so a hub's memory hardly grows with the number of receivers. A new route, or one with another
 * name or path, is judged for each link. Any other change visits only the links that have the route.
 */
#ifndef BRIDGE_SERVICES_SERVICE_EXPORT_H
#define BRIDGE_SERVICES_SERVICE_EXPORT_H

#include "bridge/services/service_parts.h"

enum service_offer {
    SERVICE_OFFER_SAME = 0,
    SERVICE_OFFER_CHANGED,
    SERVICE_OFFER_REFUSED, /* another provider has this id */
    SERVICE_OFFER_NO_MEMORY,
};

void service_export_init(struct bridge *bridge);
/* After all links. */
void service_export_destroy(struct bridge *bridge);

/* NULL: there is none. It may have ended. */
struct service_route *service_export_find(const struct bridge *bridge, uint64_t id);

/* Make or change the route with this id. `way` has the provider and the way. With SAME and CHANGED, *route is set. */
MUST_CHECK enum service_offer service_export_offer(struct bridge *bridge, uint64_t id,
    const struct service_record *record, const struct service_facts *way, struct arena *arena,
    struct service_route **route);
void service_export_end(struct bridge *bridge, struct service_route *route);

/* Place all routes by the link's new rules, and send again what they rename differently. Returns the number of routes judged. */
uint32_t service_export_review_link(
    struct bridge *bridge, struct link *link, struct service_rules before);
/* The link is destroyed: forget its placements. */
void service_export_forget_link(struct bridge *bridge, struct link *link);

/* Place queued routes, and fill room that has become free, for about `budget` visits of a link. */
void service_export_work(struct bridge *bridge, uint64_t budget);
/* The present, if it has work. */
struct instant service_export_deadline(const struct bridge *bridge);

#endif
