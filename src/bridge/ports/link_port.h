/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_port.h - where the bridge meets another federation: what a session delivers, and for whom it is. It also holds the
 * link to what the import policy allows it.
 */
#ifndef BRIDGE_PORTS_LINK_PORT_H
#define BRIDGE_PORTS_LINK_PORT_H

#include "bridge/bridge_state.h"

/* A link that has been down, draining or silent for so long is unreachable, and partners and siblings are told. */
#define LINK_PORT_OUTAGE_NS SEC_NS

/* A link's port as it begins, with nothing but its configuration; and its end. */
void link_port_init(struct bridge *bridge, uint32_t link);
void link_port_destroy(struct bridge *bridge, uint32_t link);

/* Once a step: notice that the link has begun or ceased to work. */
void link_port_watch(struct bridge *bridge, uint32_t link);
void link_port_step(struct bridge *bridge, uint32_t link, const struct event *event);
/* End the link's connection; another one follows. */
void link_port_break_off(
    struct bridge *bridge, uint32_t link, enum link_error_code error, struct span reason);
/* Tell the far side what changed. Once a step. */
void link_port_flush(struct bridge *bridge, uint32_t link);
/* When it has to do something by itself, beside its session. */
struct instant link_port_deadline(const struct bridge *bridge, uint32_t link);
/* What the old one said of the link does not hold any more. */
void link_port_policy_changed(struct bridge *bridge, uint32_t link);
/* The session is over because of `error`: its calls, what it was told, and what it told us. */
void link_port_go_down(struct bridge *bridge, uint32_t link, enum link_error_code error);

#endif
