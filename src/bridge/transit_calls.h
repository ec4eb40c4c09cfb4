/* SPDX-License-Identifier: Apache-2.0 */
/* transit_calls.h - calls that only pass through: in over one link, out over another. */
#ifndef BRIDGE_TRANSIT_CALLS_H
#define BRIDGE_TRANSIT_CALLS_H

#include "bridge/far_calls.h"

/* A far call goes on over another link. *error says why it was not sent. */
enum far_sending transit_calls_send(struct bridge *bridge, const struct rib_import *import,
    struct far_call *waiting, const struct link_call *call, struct now now,
    struct call_error *error);
/* The near call that a far call went on by has ended: tell the far call's side, and end it. */
void transit_calls_answer(struct bridge *bridge, const struct near_call *call,
    const struct link_reply *reply, struct now now);
void transit_calls_fail(struct bridge *bridge, const struct near_call *call,
    const struct call_error *error, struct now now);
/* The far call's link is down. */
void transit_calls_forget(struct bridge *bridge, const struct far_call *call, struct now now);

#endif
