/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cached_calls.h - calls of our cluster for functions with `cache`. Policy and blocks have chosen the import by then.
 *
 * The first of these steps that applies is taken instead of the decision (docs/internals/cache.md):
 *
 *   1  a stored answer within `for`, while its route works
 *   2  a stored answer within `stale`, while no route and no sibling works
 *   3  an equal call that is under way, whose further caller this one becomes
 *
 * Otherwise a new call becomes one that others may join, and the decision is carried out.
 */
#ifndef BRIDGE_CALLS_CACHED_CALLS_H
#define BRIDGE_CALLS_CACHED_CALLS_H

#include "bridge/cache/cache.h"
#include "bridge/calls/decision.h"

/* Whether cached_calls_serve() may have something to do. */
static inline bool
cached_calls_apply(const struct call *call, const struct decision *decision)
{
    const struct rib_import *import = decision->hop.import;
    return call->origin == CALL_FROM_CLUSTER &&
           (call->shared != NULL || (import != NULL && cache_terms_of(import)->is_allowed));
}

/* true: the call is answered or has joined another one, and is freed. */
MUST_CHECK bool cached_calls_serve(struct bridge *bridge, struct call *call,
    const struct call_event *event, const struct decision *decision);

#endif
