/* SPDX-License-Identifier: Apache-2.0 */
/*
 * calls_again.h - which link a call takes, the next one when that fails, and calls that come a second time.
 */
#ifndef BRIDGE_CALLS_AGAIN_H
#define BRIDGE_CALLS_AGAIN_H

#include "bridge/bridge_state.h"

/* The import that a call of this offer goes by now; NULL: none can carry it. `origin` as in struct rib_route_query. */
const struct rib_import *calls_again_route(
    struct bridge *bridge, const struct rib_offer *offer, struct span origin);
/* The same for the same call of the same node, whichever bridge of our federation it comes to. No memory: empty. */
struct span calls_again_id(struct bridge *bridge, const struct fabric_request *request);
/*
 * It went nowhere, or nobody answers (`executed`: perhaps it was executed). true: it goes over another link. *error is replaced
 * when only the retry budget forbids that.
 */
bool calls_again_go(struct bridge *bridge, struct near_call *call, bool executed, struct now now,
    struct call_error *error);
/* The link is interrupted: what may go again does. */
void calls_again_leave(struct bridge *bridge, uint32_t link, struct now now);
/*
 * The key of a far call in the table of repeats, written to `room`. It binds the id to the calling federation and to the
 * function, so an id finds only what the same federation was entitled to call.
 */
struct span calls_again_key(const struct bridge *bridge, const struct rib_export *exported,
    struct span id, uint8_t room[static LINK_CALL_ID_SIZE]);
/* For a call with an id. true: it has come before, and gets the answer of then, or of that one when it is there. */
bool calls_again_recognise(struct bridge *bridge, const struct rib_export *exported,
    const struct link_call *call, struct now now);

#endif
