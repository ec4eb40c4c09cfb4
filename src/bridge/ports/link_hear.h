/* SPDX-License-Identifier: Apache-2.0 */
/* link_hear.h - what the far side of a link tells us of its functions. */
#ifndef BRIDGE_PORTS_LINK_HEAR_H
#define BRIDGE_PORTS_LINK_HEAR_H

#include "bridge/bridge_state.h"

void link_hear_begin(struct bridge *bridge, uint32_t link);
void link_hear_announce(struct bridge *bridge, uint32_t link, const struct link_announce *announce);
void link_hear_withdraw(struct bridge *bridge, uint32_t link, const struct link_withdraw *withdraw);
void link_hear_end_of_sync(
    struct bridge *bridge, uint32_t link, const struct link_end_of_sync *end);
void link_hear_table(struct bridge *bridge, uint32_t link, const struct link_table *told);
/* The session is suspended, or over because of `error`. */
void link_hear_down(struct bridge *bridge, uint32_t link, enum link_error_code error);
void link_hear_resumed(struct bridge *bridge, uint32_t link);
/* Ask for everything again. false: not before the far side's sync has ended, or the link is not wanted. */
bool link_hear_refresh(struct bridge *bridge, uint32_t link);
/* What came over the link goes, whatever state it is in. */
void link_hear_forget(struct bridge *bridge, uint32_t link, enum prune_reason reason);
/* The same, and everything is asked for again as soon as it may be. */
void link_hear_lose(struct bridge *bridge, uint32_t link, enum prune_reason reason);
void link_hear_tick(struct bridge *bridge, uint32_t link);
struct instant link_hear_deadline(const struct bridge *bridge, uint32_t link);

#endif
