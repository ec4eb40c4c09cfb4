/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dispatch.h - where a call goes next. Every attempt of every call is chosen here, whatever its origin.
 *
 * The hops that policy allows are the imports of the function, the siblings, or the nodes behind an export. The best rank wins.
 * Among links of one rank the RIB decides (rib_decide.h), among nodes the member (member_select()).
 */
#ifndef BRIDGE_CALLS_DISPATCH_H
#define BRIDGE_CALLS_DISPATCH_H

#include "bridge/calls/outbound.h"

/* The best hop that the call has not tried. It is valid until the tables change. */
struct hop dispatch_choose(struct bridge *bridge, struct call *call);

/* Send the call to the hop, or hold it for the hop. false: the call is as it was, and *error says why. */
MUST_CHECK bool dispatch_to(
    struct bridge *bridge, struct call *call, struct hop *hop, struct call_error *error);

/* Send, hold or refuse a call that is new or held. It may have ended afterwards. */
void dispatch_call(struct bridge *bridge, struct call *call);

#endif
