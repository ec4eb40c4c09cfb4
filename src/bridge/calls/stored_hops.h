/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_hops.h - the search for a stored answer, and for an equal call that is under way, on behalf of decision.h.
 *
 * Several links may bring one function from one origin, and each has its own answers. The search covers all that the call could take.
 */
#ifndef BRIDGE_CALLS_STORED_HOPS_H
#define BRIDGE_CALLS_STORED_HOPS_H

#include "bridge/cache/cache.h"
#include "bridge/calls/next_hop.h"

struct stored_hops {
    const struct rib_import *
        import; /* with consent, that the call would take or that has brought the answer; or NULL */
    union {
        const struct stored_answer *answer;
        struct call *running;
    };
    struct cache_scope *scope; /* of the answer */
    bool is_fresh;
    bool may_share; /* equal calls may join this one from now on */
};

/* false for each call whose route has no `cache`. */
static inline bool
stored_hops_may_apply(const struct call *call, const struct hop *hop)
{
    return call->origin == CALL_FROM_CLUSTER &&
           (hop->import == NULL || cache_terms_of(hop->import)->is_allowed || call->is_store_query);
}

/* The import of the hop, or else the one that the call began with. NULL: the cache does not cover it. */
const struct rib_import *stored_hops_find_import(
    const struct bridge *bridge, const struct call *call, const struct hop *hop);

/* Whether some route of the import's function to its origin works. */
bool stored_hops_reach_origin(const struct bridge *bridge, const struct rib_import *import);

/* Both need stored->import, and complete *stored if they return true. Finding an answer counts as its use. */
bool stored_hops_find_answer(const struct bridge *bridge, const struct call *call,
    bool allows_stale, struct stored_hops *stored);
/* `waits`: the call itself would not be sent now. */
bool stored_hops_find_call(
    const struct bridge *bridge, const struct call *call, bool waits, struct stored_hops *stored);

/* A shared call with only `variant` and `time_ns`, as this call would have them. */
struct shared_call stored_hops_describe_call(
    const struct bridge *bridge, const struct call *call, const struct rib_import *import);

#endif
