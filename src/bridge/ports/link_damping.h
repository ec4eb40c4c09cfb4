/* SPDX-License-Identifier: Apache-2.0 */
/* link_damping.h - links that break again and again: docs/adr/0021-damping.md. */
#ifndef BRIDGE_PORTS_LINK_DAMPING_H
#define BRIDGE_PORTS_LINK_DAMPING_H

#include "bridge/bridge_state.h"

/* A session ended that was to go on. */
void link_damping_flap(struct bridge *bridge, uint32_t link);
/* As if it had never broken. */
void link_damping_forget(struct bridge *bridge, uint32_t link);
void link_damping_tick(struct bridge *bridge, uint32_t link);
struct instant link_damping_deadline(const struct bridge *bridge, uint32_t link);

#endif
