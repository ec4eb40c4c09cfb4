/* SPDX-License-Identifier: Apache-2.0 */
/* dispatch.h - sends, holds or refuses a call as next_hop.h chooses. Every attempt of every call passes here, whatever its origin. */
#ifndef BRIDGE_CALLS_DISPATCH_H
#define BRIDGE_CALLS_DISPATCH_H

#include "bridge/calls/outbound.h"

#define DISPATCH_TEXT_LINK_DOWN "the link to the federation that serves it is down"

/* next_hop_choose(), and advance the round robin. */
struct hop dispatch_choose(struct bridge *bridge, const struct call *call);

/* Send the call to the hop, or hold it for the hop. false: the call is as it was, and *error says why. */
MUST_CHECK bool dispatch_to(
    struct bridge *bridge, struct call *call, struct hop *hop, struct call_error *error);

/*
 * A recall must not cost the call its place at the hub, so the call goes back there if the better hop has refused it.
 * The call is not held for a hub whose link is interrupted, silent or syncing. false: the call is as it was.
 */
MUST_CHECK bool dispatch_return_to_hub(
    struct bridge *bridge, struct call *call, const struct hop *refused);

/* Send, hold or refuse a call that is new or held. It may have ended afterwards. */
void dispatch_call(struct bridge *bridge, struct call *call);

#endif
