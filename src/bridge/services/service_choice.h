/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_choice.h - which copies of a name count, and which of them a hub passes on.
 *
 * For each origin, the path of its best copy supplies all providers of the name. rib_decide.h ranks the copies: one that is lost
 * comes last, and then the shorter path wins. What a hub passes on has a hop more and is lost if its copy is, so rings come to rest.
 */
#ifndef BRIDGE_SERVICES_SERVICE_CHOICE_H
#define BRIDGE_SERVICES_SERVICE_CHOICE_H

#include "bridge/services/service_parts.h"

/* A copy that is in effect. */
struct service_candidate {
    struct service_copy *copy;
    /* The candidate that stands for its provider: itself, or a better one with the same path. NULL: another path is better. */
    const struct service_candidate *chosen;
    struct service_record *record; /* renamed; NULL unless it is chosen itself */
    bool has_changed_route;
};

struct service_choice {
    struct service_candidate *candidates;
    size_t count;
};

/* Choose, and update the name's routes. Copies that are no candidates become hidden. The result lives in `arena`. false: no memory. */
MUST_CHECK bool service_choose(struct bridge *bridge, struct service_name *name,
    struct arena *arena, struct service_choice *choice);

#endif
