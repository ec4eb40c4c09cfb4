/* SPDX-License-Identifier: Apache-2.0 */
/* cluster_port.h - where the bridge meets its own cluster: catalog in, offers out. */
#ifndef BRIDGE_CONTROL_PORTS_CLUSTER_PORT_H
#define BRIDGE_CONTROL_PORTS_CLUSTER_PORT_H

#include "bridge/state/bridge_state.h"

struct member_events cluster_port_events(struct bridge *bridge);

/* Passes the changes of siblings on to calls, offers, topics and services. */

/* Update the states of the siblings, and react to each change. */
void cluster_port_poll_siblings(struct bridge *bridge);
/* Whether a node of the cluster that serves this name can be called now. `owner` is the bridge. */
bool cluster_port_serves(void *owner, struct span name);
/* For rib_config.provider_state. */
enum provider_state cluster_port_provider_state(void *owner, const struct function_key *key);
/* For rib_config.is_exact. */
bool cluster_port_is_exact(void *owner, struct span node_id);
/* Make the cluster see what the RIB has chosen. */
void cluster_port_settle(struct bridge *bridge);

#endif
