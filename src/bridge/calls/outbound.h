/* SPDX-License-Identifier: Apache-2.0 */
/* outbound.h - the attempts of a call: each kind of next hop, within the limits of the import rule. */
#ifndef BRIDGE_CALLS_OUTBOUND_H
#define BRIDGE_CALLS_OUTBOUND_H

#include "bridge/calls/next_hop.h"

/* Each ends the attempt before. false: the call is as it was, and *error says why. */
MUST_CHECK bool outbound_send(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error);
MUST_CHECK bool outbound_hold(
    struct bridge *bridge, struct call *call, const struct hop *hop, struct call_error *error);

/* The time that policy gives a call by this import; at least the default. */
uint64_t outbound_rule_time(const struct bridge *bridge, const struct rib_import *import);

/* The call becomes idle. With `cancel` the hop is told, if it still has the call. */
void outbound_leave(struct bridge *bridge, struct call *call, bool cancel);

/* Cancel the current attempt, and wait again for the open one in `session`, or with SESSION_NONE for the newest. false: no open attempt still has its route. */
bool outbound_resume(struct bridge *bridge, struct call *call, uint32_t session);

/* member_call() to a sibling, within the budget of deliveries.h. MEMBER_CALL_CONGESTED: the call has to wait for a later turn. */
MUST_CHECK enum member_call_result outbound_call_sibling(
    struct bridge *bridge, const struct member_call *out);

#endif
