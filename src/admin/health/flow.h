/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow.h - a *flow* is a function or topic of one origin that somebody here uses (docs/internals/flows.md).
 *
 * Its path leads over our cluster, bridge and rule, each link and hub, and the origin's bridge, rule and cluster. The party of a
 * harmed flow is the first on that path with evidence of a fault.
 */
#ifndef ADMIN_HEALTH_FLOW_H
#define ADMIN_HEALTH_FLOW_H

#include "admin/health/findings.h"
#include "admin/stability/absences.h"
#include "bridge/protocol/link_codec.h"
#include "policy/policy.h"

/* A topic is in use for at least this long after its last publication. */
#define FLOW_IN_USE_NS (3600 * SEC_NS)

/* The texts are borrowed. */
struct flow {
    bool is_topic;
    enum policy_direction direction;
    uint32_t link;
    struct span name;        /* in our cluster */
    struct span remote_name; /* on the link */
    struct span origin;      /* of a flow that passes a hub; else empty */
};

struct flow_fault {
    enum link_cause cause;    /* as the path has answered */
    enum finding_party party; /* PARTY_OF_ROW: no fault is known */
    struct reason federation; /* of a party beyond our bridge; empty: unknown */
    struct reason text;
    const char *remedy; /* or NULL */
    bool is_own_link; /* ours is down or closed, or we block the origin; that has its own finding */
};

/* Ask the bridges on the path of an import. An answer takes a round for each link, so ask in each round. */
struct flow_fault flow_find_fault(struct admin_bridge *admin, const struct flow *flow);

/* The flow of an imported function over a link. Its origin and remote name are empty if the link lacks the function. */
struct flow flow_of_import(const struct admin_bridge *admin, uint32_t link, struct span name);

/* A function's entry in the record of intervals; or NULL. */
struct record_subject *flow_subject(const struct admin_bridge *admin, const struct flow *flow);

/* A finding that names the flow. Its party is the provider's cluster, or for an import in transit just "at or behind the hub". */
struct finding flow_begin_finding(
    const struct admin_bridge *admin, const struct flow *flow, enum finding_kind kind);

/* Set the party of a finding. `federation` is borrowed; empty: ours, or unknown. */
void flow_blame(const struct admin_bridge *admin, const struct flow *flow, struct finding *finding,
    enum finding_party party, struct span federation);

/* The same for a known fault, from which the finding then borrows. */
void flow_blame_fault(const struct admin_bridge *admin, const struct flow *flow,
    struct finding *finding, const struct flow_fault *fault);

#endif
