/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_clusters.h - the clusters that connections lead to, and how well each is. */
#ifndef ADMIN_MONITOR_MONITOR_CLUSTERS_H
#define ADMIN_MONITOR_MONITOR_CLUSTERS_H

#include "admin/monitor/monitor.h"
#include "core/limits.h"

/* One for each link, and room for the local one, those that paths reveal, and those of a node's peers in mode open. */
#define MONITOR_CLUSTERS_MAX (RIB_LINKS_MAX + 256u)

struct monitor_cluster {
    struct span id;
    enum monitor_health health;
    struct monitor_number score; /* 0 to 1 */
    uint32_t score_ppm;
    uint32_t node_count;       /* in the own cluster with this one */
    uint32_t connection_count; /* also those that are not up */
    uint32_t connected_count;
    struct wall heard_at;
    uint64_t calls;
    uint64_t calls_failed;
    struct monitor_number round_trip_ms; /* the shortest */
    bool is_retired;                     /* the operator has taken all its connections away */
};

/* Numbers the names of clusters in the order of their arrival. Zeroed is empty. */
struct monitor_names {
    struct span ids[MONITOR_CLUSTERS_MAX];
    uint16_t sorted[MONITOR_CLUSTERS_MAX]; /* their numbers, by name */
    uint32_t count;
};

/* The number of this name, which is added if it is new. MONITOR_CLUSTERS_MAX: there are too many. */
uint32_t monitor_names_add(struct monitor_names *names, struct span id);

struct monitor_clusters {
    struct monitor_names *names;  /* of `list` */
    struct monitor_cluster *list; /* the own one first */
    uint32_t count;
    uint32_t by_health[MONITOR_HEALTH_COUNT];
    uint32_t connection_count;
    uint32_t connected_count;
    struct monitor_number
        connected_percent; /* mean time that connections were up lately; of none: 100 */
    uint64_t calls;
    uint64_t calls_failed;
    uint32_t score_ppm;          /* the mean of those that are not retired */
    struct monitor_number score; /* the same, 0 to 1 */
    enum monitor_health health;
};

/* Into the arena. false: no memory. */
MUST_CHECK bool monitor_clusters_make(
    const struct monitor_view *view, struct arena *arena, struct monitor_clusters *clusters);

/* NULL: there is none. */
const struct monitor_cluster *monitor_clusters_find(
    const struct monitor_clusters *clusters, struct span id);

/* The cluster that a connection leads to. */
struct span monitor_cluster_of(
    const struct monitor_view *view, const struct monitor_connection *connection);

/* 1 while it is up, or for a link the share of the last minutes; 0 while it is down. */
uint32_t monitor_connection_score_ppm(const struct monitor_connection *connection);
enum monitor_health monitor_connection_health(const struct monitor_connection *connection);

/* Percent of the calls that reached their function; of none: 100. */
struct monitor_number monitor_success_percent(uint64_t calls, uint64_t failed);

const char *monitor_health_name(enum monitor_health health);

/* ---- What joins them: our own connections, and what the paths of functions reveal (monitor_graph.c) ---- */

struct monitor_cluster_set;

struct monitor_graph {
    struct text_list *paths; /* each way once, the origin first and our neighbour last */
    uint32_t *origins;       /* of each path, in `ids`; MONITOR_CLUSTERS_MAX: not among them */
    size_t path_count;
    const struct span *ids; /* the own cluster first, then those of connections, then the others */
    uint32_t count;         /* <= MONITOR_CLUSTERS_MAX */
    struct monitor_cluster_set *neighbours; /* of each in `ids` */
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
