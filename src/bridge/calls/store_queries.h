/* SPDX-License-Identifier: Apache-2.0 */
/*
 * store_queries.h - during an outage, a call asks each sibling in turn for a stored answer.
 *
 * A query is a call whose target federation is STORE_QUERY_PREFIX and the function's origin. The sibling answers from its store or
 * refuses. So a query runs nothing and is no attempt, and a call that is
 * on a link stays there meanwhile. Any other call waits as CALL_ASKING.
 */
#ifndef BRIDGE_CALLS_STORE_QUERIES_H
#define BRIDGE_CALLS_STORE_QUERIES_H

#include "bridge/calls/decision.h"

#define STORE_QUERY_PREFIX "stored at "

/* Set in the member's ticket of a query. The other bits are the ticket of its call. */
#define STORE_QUERY_TICKET_BIT (UINT64_C(1) << 61)

/* Whether the target is that of a query. If so, it becomes the origin, which may be empty. */
bool store_queries_unwrap(struct span *target);

/* Whether a query of the call is open, or a sibling is left to ask. `import` is NULL if this bridge does not know the function. */
bool store_queries_remain(
    const struct bridge *bridge, const struct call *call, const struct rib_import *import);

/*
 * Ask the next sibling, unless a query is open. The call must have a copy, which keeps an event that has ENDED.
 * false: none could be asked, and none remains.
 */
MUST_CHECK bool store_queries_ask(struct bridge *bridge, struct call *call,
    const struct call_event *event, const struct rib_import *import);

#endif
