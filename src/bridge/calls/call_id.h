/* SPDX-License-Identifier: Apache-2.0 */
/* call_id.h - the ids by which a bridge recognises a call that comes twice (repeats.h). Without memory an id is empty. */
#ifndef BRIDGE_CALLS_CALL_ID_H
#define BRIDGE_CALLS_CALL_ID_H

#include "bridge/bridge_state.h"

/* The same for the same request of the same node, in each bridge of our federation. */
struct span call_id_of_request(struct bridge *bridge, const struct call_request *request);

/*
 * The next bridge sees all calls in transit as ours, so ids of different partners must differ whatever they choose. The hash has
 * no secret, since our siblings must derive the same id. An empty `id` stays empty.
 */
struct span call_id_in_transit(struct bridge *bridge, uint32_t link, struct span id);

/*
 * The key of an inbound id in the table of repeats, written to `room`. It binds the id to the calling federation and to the
 * function, so an id finds only what the same federation was entitled to call.
 */
struct span call_id_key(const struct bridge *bridge, const struct rib_export *exported,
    struct span id, uint8_t room[static LINK_CALL_ID_SIZE]);

#endif
