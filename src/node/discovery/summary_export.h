/* SPDX-License-Identifier: Apache-2.0 */
/*
 * summary_export.h - summaries of the catalog, published at intervals (summary_watch).
 *
 * They are ordinary publications: they reach subscribers on other nodes, and in other clusters where the federation mode allows.
 */
#ifndef NODE_SUMMARY_EXPORT_H
#define NODE_SUMMARY_EXPORT_H

#include "node/discovery/summary.h"
#include "node/topics/backlog.h"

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

struct node;

void summary_export_init(struct node *node);
void summary_export_destroy(struct node *node);

/* Publish a round if it is due. Returns when the next one is. */
struct instant summary_export_step(struct node *node);

/* How many summaries were exported of the namespaces at or below `name` that are exported now. */
uint64_t summary_export_count(const struct summary_export *export, struct span name);

/* The members of the monitoring pages /discovery/summary and /discovery/lag, without generated_at. */
void summary_export_write_status(const struct node *node, struct json_writer *writer);
void summary_export_write_lag(const struct node *node, struct json_writer *writer, struct wall now);

#endif
