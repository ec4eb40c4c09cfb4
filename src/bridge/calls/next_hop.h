/* SPDX-License-Identifier: Apache-2.0 */
/*
 * next_hop.h - the best next hop of a call, by steps 2 to 5, 8 and 9 of decision.h. The search changes nothing.
 *
 * Among routes of one rank the RIB decides (rib_choice.h), among nodes the member (member_select()). A partner's call for our own
 * cluster has only nodes to choose from, and a probe only its own session, so steps 3, 5 and 9 do not apply to them.
 */
#ifndef BRIDGE_CALLS_NEXT_HOP_H
#define BRIDGE_CALLS_NEXT_HOP_H

#include "bridge/state/bridge_state.h"

enum hop_step {
    HOP_STEP_FRESH_ANSWER = 1,
    HOP_STEP_HEALTHY,
    HOP_STEP_SIBLING,
    HOP_STEP_DEGRADED,
    HOP_STEP_GIVE_BACK,
    HOP_STEP_STALE_ANSWER,
    HOP_STEP_SIBLING_STORE,
    HOP_STEP_HOLD,
    HOP_STEP_BROKEN_ROUTE,
    HOP_STEP_RECALLED_HUB,
    HOP_STEP_OPEN_ATTEMPT,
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
    enum hop_rank rank;   /* of the best route or member, also if the step does not take it */
    enum call_state kind; /* CALL_AT_…; CALL_IDLE: the function is not known */
    const struct rib_import *import;   /* AT_LINK; for AT_SIBLING the one that fails, or NULL */
    const struct catalog_entry *entry; /* AT_NODE */
    const struct catalog_node *node;   /* AT_NODE, AT_SIBLING */
    const struct rib_export *exported; /* of a call from a link */
    uint32_t session;                  /* that is charged and counted; or SESSION_NONE */
    struct instant until;              /* HOP_STEP_HOLD: when to choose again */
    struct rib_wish wish;              /* AT_LINK */
    bool may_have_run;                 /* AT_LINK: it was chosen for a call that may have run */
    bool has_other_way;                /* AT_LINK: a hub should refuse the call, not hold it */
    bool wants_sibling; /* a sibling would be better, and no decision of ours excludes one */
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
    return hop->step == HOP_STEP_GIVE_BACK && hop->rank <= worst;
}

/*
 * Set *hop to the best hop that the call has not tried. It is valid until the tables change. `scratch` holds nothing that the result needs.
 * With `leaves_run`, the call would leave its present attempt, which may run.
 */
void next_hop_choose(const struct bridge *bridge, const struct call *call, bool leaves_run,
    struct arena *scratch, struct hop *hop);

/* Whether a call that waits at a hub could take a working route instead: over another session, a sibling or its caller. */
bool next_hop_avoids_hub(
    const struct bridge *bridge, const struct call *call, struct arena *scratch);

/* The best route over one session. */
struct hop next_hop_over_session(
    const struct bridge *bridge, const struct call *call, uint32_t session);

/* How long a held call waits before it asks its siblings again. Their hidden imports raise no event here. */
#define NEXT_HOP_SIBLINGS_PAUSE_NS SEC_NS

/* When a call that is held now may ask its siblings. */
static inline struct instant
next_hop_next_round(const struct bridge *bridge, const struct call *call)
{
    return call->origin == CALL_FROM_CLUSTER && call->round.count > 0
               ? instant_after(bridge->now.mono, NEXT_HOP_SIBLINGS_PAUSE_NS)
               : call->round.begins_at;
}

#endif
