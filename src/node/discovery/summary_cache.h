/* SPDX-License-Identifier: Apache-2.0 */
/* summary_cache.h - the summary resolver: it subscribes to what nodes export, and summary_query answers from it. */
#ifndef NODE_SUMMARY_CACHE_H
#define NODE_SUMMARY_CACHE_H

#include "node/discovery/summary.h"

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

struct node;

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

#endif
