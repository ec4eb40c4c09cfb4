/* SPDX-License-Identifier: Apache-2.0 */
/* calls_in.h - calls of far bridges for functions that we export. */
#ifndef BRIDGE_CALLS_IN_H
#define BRIDGE_CALLS_IN_H

#include "bridge/bridge_state.h"

/* A far bridge calls: a node gets it, or the next link; or the far side hears why not. */
void calls_in_serve(
    struct bridge *bridge, uint32_t link, const struct link_call *call, struct now now);

/* The call ends with this error, before anybody has worked on it. */
void calls_in_refuse(struct bridge *bridge, uint32_t link, const struct link_call *call,
    const struct call_error *error);

/* The caller gave up. Ends the call without a reply, and tells its node or the next link. */
void calls_in_cancel(struct bridge *bridge, uint32_t link, uint64_t call_id, struct now now);

#endif
