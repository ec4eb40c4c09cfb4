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

/* ---- link_announce.c: what the far side of a link is told of our exports ---- */

void link_announce_begin(struct bridge *bridge, uint32_t link, const struct link_hello *hello);
/* A REFRESH came. */
void link_announce_again(struct bridge *bridge, uint32_t link, uint64_t refresh);
void link_announce_tick(struct bridge *bridge, uint32_t link);
void link_announce_end(struct bridge *bridge, uint32_t link);
/* Announce and withdraw what changed. false: no memory, and the session cannot go on. */
MUST_CHECK bool link_announce_flush(struct bridge *bridge, uint32_t link);
bool link_announce_has_work(const struct bridge *bridge, uint32_t link);
struct instant link_announce_deadline(const struct bridge *bridge, uint32_t link);

/* ---- link_hear.c: what the far side of a link tells us of its functions ---- */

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

/* ---- link_report.c: what each end of a link tells the other of what became of its functions ---- */

/* The session goes on over another connection: what was told last may have been lost with the old one. */
void link_report_again(struct bridge *bridge, uint32_t link);
void link_report_tell(struct bridge *bridge, uint32_t link);
struct instant link_report_deadline(const struct bridge *bridge, uint32_t link);
void link_report_hear(struct bridge *bridge, uint32_t link, const struct link_report *report);
/* What the far side told is not true any more. */
void link_report_forget(struct bridge *bridge, uint32_t link);

/* ---- link_damping.c: links that break again and again: docs/adr/0021-damping.md ---- */

/* A session ended that was to go on. */
void link_damping_flap(struct bridge *bridge, uint32_t link);
/* As if it had never broken. */
void link_damping_forget(struct bridge *bridge, uint32_t link);
void link_damping_tick(struct bridge *bridge, uint32_t link);
struct instant link_damping_deadline(const struct bridge *bridge, uint32_t link);

/* ---- link_command.c: what an operator does to a link (bridge_link_command() of bridge.h) ---- */

/* Do what was asked for since, and go on with draining. */
void link_command_step(struct bridge *bridge, uint32_t link);
struct instant link_command_deadline(const struct bridge *bridge, uint32_t link);

/* End its session, tell the far side that this was meant, and drop what came over it. */
void link_command_take_away(struct bridge *bridge, uint32_t link, struct span reason);

#endif
