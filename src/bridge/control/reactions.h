/* SPDX-License-Identifier: Apache-2.0 */
/* reactions.h - which rooms react to each change (bridge/state/change.h), and in which order. */
#ifndef BRIDGE_CONTROL_REACTIONS_H
#define BRIDGE_CONTROL_REACTIONS_H

#include "bridge/state/bridge_state.h"
#include "bridge/state/change.h"

/*
 * The rooms react at once; most only mark work for their part of the step. Changes of the cluster and of siblings arrive inside the
 * member's step, so their reactions must not advertise or withdraw anything.
 */
void react(struct bridge *bridge, struct change change);

#endif
