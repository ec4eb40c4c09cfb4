/* SPDX-License-Identifier: Apache-2.0 */
/* link_announce.h - what the far side of a link is told of our exports. */
#ifndef BRIDGE_PORTS_LINK_ANNOUNCE_H
#define BRIDGE_PORTS_LINK_ANNOUNCE_H

#include "bridge/bridge_state.h"

void link_announce_begin(struct bridge *bridge, uint32_t link, const struct link_hello *hello);
/* A REFRESH came. */
void link_announce_again(struct bridge *bridge, uint32_t link, uint64_t refresh);
void link_announce_tick(struct bridge *bridge, uint32_t link);
void link_announce_end(struct bridge *bridge, uint32_t link);
/* Announce and withdraw what changed. false: no memory, and the session cannot go on. */
MUST_CHECK bool link_announce_flush(struct bridge *bridge, uint32_t link);
bool link_announce_has_work(const struct bridge *bridge, uint32_t link);
struct instant link_announce_deadline(const struct bridge *bridge, uint32_t link);

#endif
