/* SPDX-License-Identifier: Apache-2.0 */
/* availability_view.h - whether this bridge can serve a link or a function now, and if not, why. */
#ifndef BRIDGE_STATE_AVAILABILITY_VIEW_H
#define BRIDGE_STATE_AVAILABILITY_VIEW_H

#include "bridge/bridge.h"
#include "core/conn_cause.h"

enum link_service {
    LINK_SERVES = 0,
    LINK_SYNCS, /* a new session receives its table */
    LINK_STALLS,
    LINK_BROKEN,
    LINK_PARTNER_STOPPED,
    LINK_PARTNER_CLOSED,
    LINK_CLOSED_HERE,
    LINK_OVER_LIMIT,
    LINK_CUT_OFF, /* the bridge does not reach its cluster */
    LINK_STOPS_HERE,
};

struct link_availability {
    struct span name;
    enum link_service service;
    enum conn_cause cause; /* BROKEN: of the last end or failed dial */
    bool ended_far;        /* BROKEN: the partner has sent that cause */
    uint64_t lost_ns;      /* unless it serves: since its last sign of life */
};
struct link_availability bridge_link_availability(const struct bridge *bridge, uint32_t index);

/* It grows when a session begins or ceases to work. */
uint64_t bridge_link_changes(const struct bridge *bridge);

/* From the worst to the best. */
enum function_service {
    FUNCTION_ABSENT = 0,
    FUNCTION_STALE,     /* only sessions that do not work have it */
    FUNCTION_DISPLACED, /* by a local function */
    FUNCTION_CONFLICTS, /* the cluster's catalog has its name under another id */
    FUNCTION_OVER_LIMIT,
    FUNCTION_UNREACHABLE, /* its provider, or a link on the way there, does not answer */
    FUNCTION_LACKS_WORKER,
    FUNCTION_SERVES,
};

struct function_availability {
    enum function_service service; /* of its best route */
    bool lacks_provider;           /* UNREACHABLE: the provider is the cause, and not a link */
    uint64_t lost_ns;              /* UNREACHABLE: since its last sign of life */
};
struct function_availability bridge_function_availability(
    const struct bridge *bridge, const struct rib_crossing *crossing);

/* For an export that is announced as unreachable: the time since its last sign of life. */
uint64_t bridge_export_lost_ns(const struct bridge *bridge, const struct rib_export *exported);
/* Likewise: whether its provider is the cause, and not a link. */
bool bridge_export_lacks_provider(const struct bridge *bridge, const struct rib_export *exported);

/* Whether the functions of our own cluster are announced as unreachable. */
bool bridge_cluster_is_unreachable(const struct bridge *bridge);

/* Whether a stop is past its leave_time, so that all links are LINK_STOPS_HERE. */
bool bridge_ends_links(const struct bridge *bridge);

/* Whether the cluster has, or should have, servers or nodes, and none of them can call our imports. */
bool bridge_lacks_callers(const struct bridge *bridge);
/* If so: the time since one could, as far as it is known. */
uint64_t bridge_callers_lost_ns(const struct bridge *bridge);

/* The time of the present or last step. */
struct instant bridge_step_time(const struct bridge *bridge);

/* Empty if the link was removed. */
struct span bridge_link_name(const struct bridge *bridge, uint32_t index);

void bridge_observe_functions(struct bridge *bridge, struct rib_observer observer);

#endif
