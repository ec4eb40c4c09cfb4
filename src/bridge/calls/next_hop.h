/* SPDX-License-Identifier: Apache-2.0 */
/*
 * next_hop.h - where a call goes next. The choice changes nothing; dispatch.c carries it out.
 *
 * A call of our cluster, or one in transit, takes the first of these that applies (docs/concepts/availability.md):
 *
 *   1  a healthy route
 *   2  a sibling
 *   3  a degraded route
 *   4  back to a caller that has another route
 *   5  the queue of held calls
 *   6  a hub, or else a sibling, that reports its own route as broken
 *   7  a refusal
 *
 * Among routes of one rank the RIB decides (rib_decide.h), among nodes the member (member_select()). A partner's call for our own
 * cluster has only nodes to choose from, and a probe only its own session, so steps 2, 4 and 6 do not apply to them.
 */
#ifndef BRIDGE_CALLS_NEXT_HOP_H
#define BRIDGE_CALLS_NEXT_HOP_H

#include "bridge/bridge_state.h"

enum hop_step {
    HOP_STEP_HEALTHY = 1,
    HOP_STEP_SIBLING,
    HOP_STEP_DEGRADED,
    HOP_STEP_GIVE_BACK,
    HOP_STEP_HOLD,
    HOP_STEP_BROKEN_ROUTE,
    HOP_STEP_REFUSE,
};

/* The health of a next hop, best first. */
enum hop_rank {
    HOP_HEALTHY = 0,
    HOP_FAILING,  /* its circuit breaker is open, or its session still syncs */
    HOP_FULL,     /* it works, but has no room for this call */
    HOP_EXPECTED, /* it is silent, resumes, restarts, syncs or is being dialed: the call is held */
    HOP_UNREACHABLE, /* a hub or a sibling says that its own route is broken */
    HOP_CLOSED,
};

struct hop {
    enum hop_step step;
    enum hop_rank rank;
    enum call_state kind;              /* CALL_AT_…; CALL_IDLE: the function is not known */
    const struct rib_import *import;   /* AT_LINK; for AT_SIBLING the one that fails, or NULL */
    const struct catalog_entry *entry; /* AT_NODE */
    const struct catalog_node *node;   /* AT_NODE, AT_SIBLING */
    const struct rib_export *exported; /* of a call from a link */
    uint32_t session;                  /* that is charged and counted; or SESSION_NONE */
    struct instant until;              /* HOP_EXPECTED: when to choose again */
    enum hop_rank own_rank; /* HOP_STEP_GIVE_BACK: the rank of this bridge's best route */
    bool has_other_way;     /* AT_LINK: a hub should refuse the call, not hold it */
    enum round_robin_use {
        ROUND_ROBIN_UNUSED = 0, /* there was no choice among routes */
        ROUND_ROBIN_SAME,       /* the call belongs to a burst, and follows the call before it */
        ROUND_ROBIN_NEXT,
    } round_robin;
};

/* Whether the call is given back although this bridge has a route of the rank `worst` or better. */
static inline bool
hop_gives_back_route(const struct hop *hop, enum hop_rank worst)
{
    return hop->step == HOP_STEP_GIVE_BACK && hop->own_rank <= worst;
}

/* The best hop that the call has not tried. It is valid until the tables change. `scratch` holds nothing that the result needs. */
struct hop next_hop_choose(
    const struct bridge *bridge, const struct call *call, struct arena *scratch);

/* Whether a call that waits at a hub could take a working route instead: over another session, a sibling or its caller. */
bool next_hop_avoids_hub(
    const struct bridge *bridge, const struct call *call, struct arena *scratch);
/* The hop back to the hub from which the call was recalled, for use when the other route refuses the call. */
struct hop next_hop_return_to_hub(const struct bridge *bridge, const struct call *call);

/* How long a held call waits before it asks its siblings again. Their hidden imports raise no event here. */
#define NEXT_HOP_SIBLINGS_PAUSE_NS SEC_NS

/* The call's last attempt in the session since its greeting, or NULL. With SESSION_NONE: any attempt that is still open. */
struct call_tried *next_hop_find_tried(
    const struct bridge *bridge, const struct call *call, uint32_t session);

#endif
