/* SPDX-License-Identifier: Apache-2.0 */
/* calls_view.h - for admin: the last calls of the own cluster over a link that asked to be traced, and the way that they took. */
#ifndef BRIDGE_CALLS_CALLS_VIEW_H
#define BRIDGE_CALLS_CALLS_VIEW_H

#include "base/fifo.h"
#include "base/instant.h"
#include "bridge/state/cache_use.h"
#include "core/wire/traceparent.h"

#define TRACES_MAX 256u

struct call_trace {
    struct span id; /* of the trace */
    struct wall at; /* when it ended */
    uint32_t session;
    const char *result; /* a literal: call_result_name() */
    struct span function;
    struct span hops; /* encoded struct link_hop; ours first */
    struct cache_note cached;
};

struct bridge;

/* A struct call_trace for each recent call of our cluster that asked to be traced. */
const struct fifo *bridge_traces(const struct bridge *bridge);

struct rib_import;

/* An import's current share of the calls that ask for no version and no resources. */
struct bridge_call_share {
    double part;      /* from 0 to 1, over all bridges of its link */
    uint64_t classes; /* those of rib_import.classes that get it */
    bool is_weighted;
    const char *lost_by; /* the step of rib_choice.h that leaves it none; or NULL */
};
/* The shares of imports that have one name in our cluster. It visits each route of that name once, whatever the count. */
void bridge_call_shares(const struct bridge *bridge, const struct rib_import *const *imports,
    size_t count, struct bridge_call_share *shares);

static inline void
bridge_call_share(
    const struct bridge *bridge, const struct rib_import *import, struct bridge_call_share *share)
{
    bridge_call_shares(bridge, &import, 1, share);
}

#endif
