/* SPDX-License-Identifier: Apache-2.0 */
/*
 * discovery.h - what the node publishes about its catalog, and what namespace policy lets into it (docs/node/configuration.md#discovery).
 *
 * The parts share one deadline, and work only in steps that are neither a message nor a result.
 */
#ifndef NODE_DISCOVERY_H
#define NODE_DISCOVERY_H

#include "node/discovery/namespaces.h"
#include "node/discovery/summary.h"

struct node;

/*
 * watch.c - changes of the catalog, published to the clients of this node that watch them (catalog_watch).
 *
 * A change is recorded only while somebody subscribes to it, and published by the next tick: on WATCH_TOPIC, and on the topic
 * of its namespace. Refreshes are no changes. Other nodes get none of these messages: each publishes its own view.
 */

#define WATCH_TOPIC "mpreg.discovery.delta"

struct watch {
    struct list changes; /* the oldest first */
    size_t size;
};

/* Listeners of the catalog; `owner` is the node. They may run between two steps. */
void watch_note_function(void *owner, const struct catalog_change *change);
void watch_note_node(void *owner, const struct node_descriptor *descriptor, bool goes);
void watch_note_item(struct node *node, enum item_change change, const struct item *item);

void watch_publish(struct node *node);
void watch_destroy(struct node *node);

/*
 * summary_export.c - summaries of the catalog, published at intervals (summary_watch).
 *
 * They are ordinary publications: they reach subscribers on other nodes, and in other clusters where the federation mode allows.
 */

struct summary_export_config {
    bool enabled;
    bool unscoped; /* also on the topics without a scope */
    uint64_t interval_ns;
    uint64_t ttl_ns;
    uint64_t
        hold_down_ns; /* after a change, the summaries of a namespace stay the same for so long */
    uint64_t backlog_ns; /* 0: later subscribers get nothing */
    uint32_t backlog_count;
    struct span scope;
    struct text_list namespaces; /* none: all */
};

struct summary_export {
    const struct summary_export_config *config;
    struct instant next_at;
    struct wall last_at;
    uint64_t hold_downs;    /* changes of a namespace that a round held back */
    struct list namespaces; /* of the last round, by name */
    struct backlog backlog;
};

void summary_export_init(struct node *node);
void summary_export_destroy(struct node *node);

/* Publish a round if it is due. Returns when the next one is. */
struct instant summary_export_step(struct node *node);

/* How many summaries were exported of the namespaces at or below `name` that are exported now. */
uint64_t summary_export_count(const struct summary_export *export, struct span name);

/* The members of the monitoring pages /discovery/summary and /discovery/lag, without generated_at. */
void summary_export_write_status(const struct node *node, struct json_writer *writer);
void summary_export_write_lag(const struct node *node, struct json_writer *writer, struct wall now);

/* summary_cache.c - the summary resolver: it subscribes to what nodes export, and summary_query answers from it. */

struct summary_cache_config {
    bool enabled;
    struct text_list scopes;     /* of region and global; none: both */
    struct text_list namespaces; /* none: all */
};

struct summary_cache {
    const struct summary_cache_config *config;
    struct map by_key; /* name, cluster and scope */
    struct heap expiries;
};

void summary_cache_init(struct node *node);
void summary_cache_destroy(struct node *node);

/* Advertise its subscription, if it is enabled. */
void summary_cache_start(struct node *node);

/* Any publication from this cluster: it takes those on its topics. A cluster speaks only for itself. */
void summary_cache_take(
    struct node *node, const struct pubsub_publish *published, struct span cluster_id);

/* Remove what is over. Returns when the next one is. */
struct instant summary_cache_expire(struct node *node);

/* Iterate over one scope: *cursor starts as 0; NULL at the end. */
const struct summary *summary_cache_next(
    const struct summary_cache *cache, struct span scope, size_t *cursor);

/* The members of summary_cache on the monitoring page /discovery/cache, without generated_at. */
void summary_cache_write_status(const struct node *node, struct json_writer *writer);

/* discovery.c - all parts together. */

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
