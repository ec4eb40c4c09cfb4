/* SPDX-License-Identifier: Apache-2.0 */
/* inquiries.h - finding the first obstacle on the path of a function or topic (docs/internals/flows.md). */
#ifndef BRIDGE_CONTROL_INQUIRY_INQUIRIES_H
#define BRIDGE_CONTROL_INQUIRY_INQUIRIES_H

#include "bridge/state/bridge_state.h"

/* The remote bridge's INQUIRY. A question is answered at once, with what this bridge knows so far. */
void inquiries_receive(
    struct bridge *bridge, struct session *session, const struct link_inquiry *inquiry);

#endif
