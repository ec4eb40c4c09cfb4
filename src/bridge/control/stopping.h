/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stopping.h - the order in which a bridge leaves: enum stop_phase (docs/internals/failover.md).
 */
#ifndef BRIDGE_CONTROL_STOPPING_H
#define BRIDGE_CONTROL_STOPPING_H

#include "bridge/state/bridge_state.h"

/* EVENT_STOP. `for_good`: announce no restart, and refuse new calls at once. */
void stopping_begin(struct bridge *bridge, bool for_good);
/* At the end of each step once a stop has begun. */
void stopping_step(struct bridge *bridge);

#endif
