/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hold.h - when held calls are dispatched again: after an event that may have opened or closed a way, and by their timers.
 *
 * That happens after the step's own work, never from inside the member or the RIB.
 */
#ifndef BRIDGE_CALLS_HOLD_H
#define BRIDGE_CALLS_HOLD_H

#include "bridge/state/bridge_state.h"

/* A link, a node or the bridge has changed its state. Changes of the RIB are noticed without this. */
static inline void
hold_wake(struct bridge *bridge)
{
    bridge->hold.woken = true;
}

/* Once a step, after rib_pass_on(). Also ends the calls whose deadline has come, and begins the turns of deliveries.h. */
void hold_step(struct bridge *bridge, const struct event *event);
struct instant hold_deadline(const struct bridge *bridge);

#endif
