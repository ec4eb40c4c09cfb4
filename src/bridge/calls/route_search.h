/* SPDX-License-Identifier: Apache-2.0 */
/* route_search.h - the best import for a call, by its health now and the order of the RIB. For next_hop.c. The search changes nothing. */
#ifndef BRIDGE_CALLS_ROUTE_SEARCH_H
#define BRIDGE_CALLS_ROUTE_SEARCH_H

#include "bridge/calls/attempts.h"
#include "bridge/calls/next_hop.h"

/* The owner of the callbacks that rank imports and filter nodes. */
struct search {
    const struct bridge *bridge;
    const struct call *call;
    struct arena *scratch;
    const struct rib_export *exported; /* of a call from a link */
    const struct rib_import *except;   /* or NULL */
    const struct rib_import
        *refusing; /* only stand-ins for this one, whose rule would refuse the call; or NULL */
    const uint32_t *only_session; /* or NULL: any session */
    bool includes_hidden;         /* imports that a local function hides */
    bool leaves_run;              /* the present attempt counts as an open one of the log */
    bool may_have_run;            /* by that, or by the log */
    bool needs_admission;         /* only providers whose export rule would admit the call */
    bool follows_wish;            /* only the paths that the call wishes for */
    struct rib_wish wish;         /* of the last import that was picked */
    enum hop_rank rank;           /* of nodes: only those as good as this */
};

static inline struct search
route_search_begin(
    const struct bridge *bridge, const struct call *call, bool leaves_run, struct arena *scratch)
{
    return (struct search){ .bridge = bridge,
        .call = call,
        .scratch = scratch,
        .leaves_run = leaves_run,
        .may_have_run = leaves_run || attempts_may_have_run(call) };
}

/* Set *best to the best import; or to one that may stand in for it, if its rule would refuse the call. Without one, its route stays. */
void route_search_run(struct search *search, struct hop *best);

/* The rank of a session that has no fresh route for the call. */
enum hop_rank route_search_rank_outage(const struct bridge *bridge, const struct session *session);

/* The function, id, versions and resources that the call asks for. */
struct catalog_query route_search_query(const struct call *call);

#endif
