/* SPDX-License-Identifier: Apache-2.0 */
/*
 * call_routing.h - where a call of our cluster goes: over a link, to a sibling bridge, or into the queue of held calls.
 *
 * A working route comes first. Without one, a sibling gets the call, once. Without a sibling, the call is held if a route is
 * expected: the far bridge has announced a restart, or this one has just started. Otherwise it takes the best route anyway,
 * to wait there for a suspended session or to get that link's error.
 */
#ifndef BRIDGE_CALL_ROUTING_H
#define BRIDGE_CALL_ROUTING_H

#include "bridge/bridge_state.h"

/* For member_events.called, .cancelled and .extended. */
void call_routing_called(void *owner, const struct member_incoming *incoming,
    struct member_back *back, struct now now, struct actions *actions);
void call_routing_cancelled(void *owner, uint64_t ticket, struct now now, struct actions *actions);
void call_routing_extended(void *owner, uint64_t ticket, struct instant deadline);
/* The end of a call to a sibling. false: the ticket is not of such a call. */
bool call_routing_answered(
    struct bridge *bridge, uint64_t ticket, enum member_outcome outcome, struct span body);

/* A call over a link did not run. true: it is handed over or held, and its `back` with it. */
bool call_routing_rescue(struct bridge *bridge, const struct near_call *near);

/* Answer with a bridge's error. Uses up `back`. */
void call_routing_refuse(struct bridge *bridge, struct member_back *back, struct span command,
    const struct call_error *error);

/* Try held calls again when that is due. */
void call_routing_step(struct bridge *bridge, struct now now);
struct instant call_routing_deadline(const struct bridge *bridge);

#endif
