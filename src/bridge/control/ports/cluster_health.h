/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cluster_health.h - what the bridge does when its cluster cannot use it (core/member/peers/cluster_verdict.h).
 *
 * Nothing is withdrawn or refused. Members and partners only learn to prefer another bridge, so a partner
 * that has no link to a sibling keeps its calls and topics.
 */
#ifndef BRIDGE_CONTROL_PORTS_CLUSTER_HEALTH_H
#define BRIDGE_CONTROL_PORTS_CLUSTER_HEALTH_H

#include "core/member/peers/cluster_verdict.h"

struct bridge;

/* Hold a round of checks if one is due, and follow its verdict. */
void cluster_health_tick(struct bridge *bridge);

#endif
