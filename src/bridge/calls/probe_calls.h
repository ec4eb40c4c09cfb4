/* SPDX-License-Identifier: Apache-2.0 */
/* probe_calls.h - the bridge's own calls of functions that a session brings (session/probes.h). */
#ifndef BRIDGE_CALLS_PROBE_CALLS_H
#define BRIDGE_CALLS_PROBE_CALLS_H

#include "bridge/state/bridge_state.h"

/* Make the calls that are due. Each is held to its import rule and counted like any other, but takes only its own session. */
void probe_calls_tick(struct bridge *bridge, struct session *session);

#endif
