/* SPDX-License-Identifier: Apache-2.0 */
/* dispatch.h - carries out the decision that follows an event (decision.h). Every attempt of every call passes here, whatever its origin. */
#ifndef BRIDGE_CALLS_DISPATCH_H
#define BRIDGE_CALLS_DISPATCH_H

#include "bridge/calls/decision.h"

/* The call may have ended afterwards. An attempt that has ENDED is left and logged first. */
void dispatch_event(struct bridge *bridge, struct call *call, const struct call_event *event);

/* The same for an event that needs no entry in the log, or has one. */
void dispatch_decide(struct bridge *bridge, struct call *call, const struct call_event *event);

/* For a call that is new or held. */
static inline void
dispatch_call(struct bridge *bridge, struct call *call)
{
    static const struct call_event ready = { .kind = CALL_EVENT_READY };
    dispatch_decide(bridge, call, &ready);
}

#endif
