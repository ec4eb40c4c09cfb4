/* SPDX-License-Identifier: Apache-2.0 */
/*
 * calls_out.h - the end of a call over a link, for whoever waits: a node, the next link, or a probe.
 */
#ifndef BRIDGE_CALLS_OUT_H
#define BRIDGE_CALLS_OUT_H

#include "bridge/bridge_state.h"

/* The end of a near call: */
void calls_out_answer(
    struct bridge *bridge, struct near_call *call, const struct link_reply *reply, struct now now);
void calls_out_fail(
    struct bridge *bridge, struct near_call *call, const struct call_error *cause, struct now now);
/* Its deadline has come. */
void calls_out_expire(struct bridge *bridge, struct near_call *call, struct now now);

#endif
