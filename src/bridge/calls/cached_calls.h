/* SPDX-License-Identifier: Apache-2.0 */
/* cached_calls.h - carries out the decisions that use the cache: a stored answer, or one execution for equal calls. */
#ifndef BRIDGE_CALLS_CACHED_CALLS_H
#define BRIDGE_CALLS_CACHED_CALLS_H

#include "bridge/calls/stored_hops.h"

void cached_calls_answer(
    struct bridge *bridge, struct call *call, const struct stored_hops *stored);

/* The call is freed, and its caller becomes one of stored->running. Without room for that, it fails. */
void cached_calls_join(struct bridge *bridge, struct call *call, const struct stored_hops *stored);

/* Let equal calls join this new one, and store its result. Without memory it stays an ordinary call. */
void cached_calls_share(struct bridge *bridge, struct call *call, const struct rib_import *import);

#endif
