/* SPDX-License-Identifier: Apache-2.0 */
/* outbound.h - the attempts of a call: each kind of next hop, within the limits of the import rule. */
#ifndef BRIDGE_CALLS_OUTBOUND_H
#define BRIDGE_CALLS_OUTBOUND_H

#include "bridge/bridge_state.h"

/* The health of a next hop, best first. A sibling is preferred to a link of the rank HOP_FAILING, HOP_EXPECTED or worse. */
enum hop_rank {
    HOP_HEALTHY = 0,
    HOP_FAILING,  /* its circuit breaker is open, or its link still syncs */
    HOP_FULL,     /* it works, but has no room for this call */
    HOP_EXPECTED, /* it is silent, resumes, restarts, syncs or is being dialed: the call is held */
    HOP_UNREACHABLE, /* the far bridge is a hub, and says that its own way is broken */
    HOP_CLOSED,
};

struct hop {
    enum hop_rank rank;
    enum call_state kind;              /* CALL_AT_…; CALL_IDLE: the function is not known */
    const struct rib_import *import;   /* AT_LINK; for AT_SIBLING the one that fails, or NULL */
    const struct catalog_entry *entry; /* AT_NODE */
    const struct catalog_node *node;   /* AT_NODE, AT_SIBLING */
    const struct rib_export *exported; /* of a call from a link */
    uint32_t link;                     /* that is charged and counted; or CALL_NO_LINK */
    struct instant until;              /* HOP_EXPECTED: when to choose again */
    bool is_expected;   /* HOP_CLOSED: a way is expected, but the caller has another one */
    bool has_other_way; /* AT_LINK: a hub should refuse the call, not hold it */
};

/* Each ends the attempt before. false: the call is as it was, and *error says why. */
MUST_CHECK bool outbound_send(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error);
MUST_CHECK bool outbound_hold(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error);

/* The call becomes idle. With `cancel` the hop is told, if it still has the call. */
void outbound_leave(struct bridge *bridge, struct call *call, bool cancel);

/* The call's last attempt in the link's present session, or NULL. With CALL_NO_LINK: any that is still open. */
struct call_tried *outbound_find_tried(
    const struct bridge *bridge, const struct call *call, uint32_t link);
/* Cancel the current attempt, and wait for that open one again. false: there is none, or its route is gone. */
bool outbound_return(struct bridge *bridge, struct call *call, uint32_t link);

bool outbound_is_idempotent(const struct rib_import *import);
/* How often a call by this import may be repeated although it may have run. */
uint32_t outbound_repeats(const struct rib_import *import);

#endif
