/* SPDX-License-Identifier: Apache-2.0 */
/*
 * monitor_graph.h - clusters and what joins them: our own connections, and what the paths of functions reveal of others.
 */
#ifndef ADMIN_MONITOR_MONITOR_GRAPH_H
#define ADMIN_MONITOR_MONITOR_GRAPH_H

#include "admin/monitor/monitor_clusters.h"

struct monitor_cluster_set;

struct monitor_graph {
    struct text_list *paths; /* each way once, the origin first and our neighbour last */
    uint32_t *origins;       /* of each path, in `ids`; MONITOR_CLUSTERS_MAX: not among them */
    size_t path_count;
    const struct span *ids; /* the own cluster first, then those of connections, then the others */
    uint32_t count;         /* <= MONITOR_CLUSTERS_MAX */
    const struct monitor_cluster_set *neighbours; /* of each in `ids` */
};

/* Into the arena. `paths` may have a way several times. false: no memory. */
MUST_CHECK bool monitor_graph_make(const struct monitor_clusters *clusters, struct text_list *paths,
    size_t path_count, struct arena *arena, struct monitor_graph *graph);

/* The first neighbour of `a` from the place `from` on; graph->count: none. */
uint32_t monitor_graph_next(const struct monitor_graph *graph, uint32_t a, uint32_t from);

/* Edges from each cluster to the cluster `from`; MONITOR_FAR: there is no way. */
#define MONITOR_FAR UINT32_MAX
void monitor_graph_distances(
    const struct monitor_graph *graph, uint32_t from, uint32_t distances[MONITOR_CLUSTERS_MAX]);

/* The longest of the shortest ways between two clusters. */
uint32_t monitor_graph_diameter(const struct monitor_graph *graph);

/* How many of the neighbours of a cluster are neighbours, too: the mean, 0 to 1. */
struct monitor_number monitor_graph_clustering(const struct monitor_graph *graph);

#endif
