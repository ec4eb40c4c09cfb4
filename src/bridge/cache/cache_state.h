/* SPDX-License-Identifier: Apache-2.0 */
/* cache_state.h - the parts of the bridge, its links and its sessions that belong to the cache. Only this room reads them. */
#ifndef BRIDGE_CACHE_CACHE_STATE_H
#define BRIDGE_CACHE_CACHE_STATE_H

#include "base/heap.h"
#include "base/instant.h"
#include "base/list.h"
#include "base/map.h"

/* The stale answers of a link's present outage. */
struct stale_answers {
    uint64_t count;
    uint64_t oldest_ns;
    struct instant last_at;
    uint32_t session; /* the import of the last one */
    uint64_t route_id;
};

struct session_purges {
    struct map routes; /* by route_id; each is in `idle` or `due` */
    struct list idle;
    struct list due;
    struct list soft_due;   /* those that get a soft purge */
    struct instant up_at;   /* when the session was last seen up */
    uint32_t policy_number; /* that the routes were last compared with */
};

struct link_cache {
    struct list rules;
    struct list scopes;
    struct map scopes_by_route;
    struct stale_answers stale;
};

struct bridge_cache {
    struct heap reviews; /* of all scopes, also ended ones */
    struct map shared_calls;
    uint64_t last_number;
    struct list stores; /* of all rules, which share the memory */
    /* Only lost_providers.c writes these members: */
    struct list lost_providers;
    struct instant providers_due;
    /* Only purges.c writes these members: */
    struct map purge_topics;
    struct instant purge_again_at; /* or INSTANT_NEVER */
    uint64_t blocks_digest;
    bool has_met_server;
};

#endif
