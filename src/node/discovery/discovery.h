/* SPDX-License-Identifier: Apache-2.0 */
/*
 * discovery.h - what the node publishes about its catalog, and what namespace policy lets into it (docs/node/discovery.md).
 *
 * The parts share one deadline, and work only in steps that are neither a message nor a result.
 */
#ifndef NODE_DISCOVERY_H
#define NODE_DISCOVERY_H

#include "node/discovery/namespaces.h"
#include "node/discovery/summary_cache.h"
#include "node/discovery/summary_export.h"
#include "node/discovery/watch.h"

/* All zero: everything is off. Its texts live as long as the node. */
struct discovery_config {
    struct namespace_change policy; /* valid */
    struct namespace_tenants tenants;
    struct rate rate_limit; /* count 0: none */
    struct summary_export_config summary_export;
    struct summary_cache_config summary_cache;
};

struct discovery_stats {
    uint64_t changes_dropped; /* not published to watchers: WATCH_SIZE_MAX, or no memory */
    uint64_t exports;         /* rounds */
    uint64_t summaries_exported;
    uint64_t summaries_refused; /* by the cache: malformed, forged, or over a cap */
    uint64_t summaries_cached;  /* now */
};

struct discovery {
    struct watch watch;
    struct summary_export summary_export;
    struct summary_cache summary_cache;
    struct instant due;
};

/* Put the configured policy in use. false: no memory. */
MUST_CHECK bool discovery_configure(struct node *node);

/* For struct member_events: whether the advertising cluster owns the namespace. Ours always does. */
bool discovery_admits_function(void *owner, const struct function_key *key);
bool discovery_admits_item(void *owner, const struct catalog_item *item);

/* The names by which policy judges an item, in the step's arena; none for caches. false: no memory. */
MUST_CHECK bool discovery_names_of(
    struct node *node, const struct catalog_item *item, struct text_list *names);

/* A message of the node's own is written into node->out: the caller adds the members of its payload between these two. */
struct json_writer discovery_begin_message(
    struct node *node, struct span topic, struct span event, struct pubsub_publish *published);
/* false: too large, or no memory. */
MUST_CHECK bool discovery_end_message(
    struct node *node, struct json_writer *writer, struct pubsub_publish *published);

#endif
