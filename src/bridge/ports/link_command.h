/* SPDX-License-Identifier: Apache-2.0 */
/* link_command.h - what an operator does to a link (bridge_link_command() of bridge.h). */
#ifndef BRIDGE_PORTS_LINK_COMMAND_H
#define BRIDGE_PORTS_LINK_COMMAND_H

#include "bridge/bridge_state.h"

/* Do what was asked for since, and go on with draining. */
void link_command_step(struct bridge *bridge, uint32_t link);
struct instant link_command_deadline(const struct bridge *bridge, uint32_t link);

/* End its session, tell the far side that this was meant, and drop what came over it. */
void link_command_take_away(struct bridge *bridge, uint32_t link, struct span reason);

#endif
