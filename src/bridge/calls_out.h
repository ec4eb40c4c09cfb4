/* SPDX-License-Identifier: Apache-2.0 */
/*
 * calls_out.h - calls of our cluster for functions that a link brings: out to the link, and back to whoever waits: a node,
 * the next link, or a probe.
 */
#ifndef BRIDGE_CALLS_OUT_H
#define BRIDGE_CALLS_OUT_H

#include "bridge/bridge_state.h"

/* Of the member's events: a node calls what we offer. */
void calls_out_called(void *owner, const struct member_incoming *incoming, struct member_back *back,
    struct now now, struct actions *actions);
/* The end of a near call: */
void calls_out_answer(
    struct bridge *bridge, struct near_call *call, const struct link_reply *reply, struct now now);
void calls_out_fail(
    struct bridge *bridge, struct near_call *call, const struct call_error *error, struct now now);
/* Its deadline has come. */
void calls_out_expire(struct bridge *bridge, struct near_call *call, struct now now);

/* For member_events.cancelled. */
void calls_out_cancelled(void *owner, uint64_t ticket, struct now now, struct actions *actions);

#endif
