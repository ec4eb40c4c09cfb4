/* SPDX-License-Identifier: Apache-2.0 */
/*
 * monitor_topology.c - /topology: nodes and clusters, and what joins them. Of clusters that only paths tell of, no more
 * than their names is known.
 */
#include <stdio.h>

#include "admin/monitor/monitor_page.h"
#include "core/limits.h"

#define ADVICE_SIZE_MAX (NAME_SIZE_MAX + 128)

struct monitor_number
monitor_mean_length(const struct monitor_graph *graph)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < graph->path_count; i++) {
        sum += graph->paths[i].count;
    }
    return monitor_share(sum, graph->path_count, 1);
}

/* ---- Nodes ---- */

struct node {
    struct span node_id;
    struct span cluster_id;
    struct span host;
    uint16_t port; /* 0: it is a part of `host` */
    struct monitor_number score;
    const char *health; /* NULL: unknown */
    struct wall heard_at;
};

static void
put_node(struct json_writer *json, const struct node *node)
{
    json_begin_object(json);
    json_put_string(json, "node_id", node->node_id);
    json_put_string(json, "cluster_id", node->cluster_id);
    json_put_string(json, "host", node->host);
    json_put_u64(json, "port", node->port);
    monitor_put_number(json, "health_score", node->score);
    json_put_optional(json, "status", span_from_text(node->health));
    monitor_put_time(json, "last_seen", node->heard_at);
    json_end_object(json);
}

/* Ours, those that connections lead to, and one for each cluster that only paths tell of. */
static uint64_t
put_nodes(struct monitor_page *page, const char *key)
{
    const struct monitor_view *view = page->view;
    const struct monitor_graph *graph = &page->graph;
    struct json_writer *json = &page->json;
    struct node node = { .node_id = view->node_id,
        .cluster_id = view->cluster_id,
        .host = view->listeners[0].host,
        .port = view->listeners[0].port,
        .score = monitor_count(1),
        .health = monitor_health_name(MONITOR_HEALTHY),
        .heard_at = view->now.wall };
    json_put_array(json, key);
    put_node(json, &node);
    for (size_t i = 0; i < view->connection_count; i++) {
        const struct monitor_connection *connection = &view->connections[i];
        bool is_known = connection->node_id.size > 0;
        node = (struct node){ .node_id = is_known ? connection->node_id : connection->endpoint,
            .cluster_id = monitor_cluster_of(view, connection),
            .host = connection->endpoint,
            .score = monitor_share(monitor_connection_score_ppm(connection), 1000000, 1),
            .health = monitor_health_name(monitor_connection_health(connection)),
            .heard_at = connection->heard_at };
        put_node(json, &node);
    }
    for (uint32_t i = page->clusters.count; i < graph->count; i++) {
        node = (struct node){ .node_id = graph->ids[i], .cluster_id = graph->ids[i] };
        put_node(json, &node);
    }
    json_end_array(json);
    return 1 + view->connection_count + graph->count - page->clusters.count;
}

/* ---- Edges ---- */

/* The next cluster after `b` that has an edge to `a`: they are joined, or ours wants to be. */
static uint32_t
next_edge(const struct monitor_page *page, uint32_t a, uint32_t b)
{
    return a == 0 && b + 1 < page->clusters.count ? b + 1
                                                  : monitor_graph_next(&page->graph, a, b + 1);
}

static void
put_edge(struct monitor_page *page, uint32_t a, uint32_t b)
{
    const struct monitor_cluster *own =
        a == 0 && b < page->clusters.count ? &page->clusters.list[b] : NULL;
    struct json_writer *json = &page->json;
    json_begin_object(json);
    json_put_string(json, "source", page->graph.ids[a]);
    json_put_string(json, "target", page->graph.ids[b]);
    json_put_optional(
        json, "status", span_from_text(own == NULL ? NULL : monitor_health_name(own->health)));
    monitor_put_number(json, "latency_ms",
        own == NULL ? (struct monitor_number){ .known = false } : own->round_trip_ms);
    json_end_object(json);
}

/* Count the edges, and write each one if `listed`. */
static uint64_t
walk_edges(struct monitor_page *page, bool listed)
{
    uint64_t count = 0;
    for (uint32_t a = 0; a < page->graph.count; a++) {
        for (uint32_t b = next_edge(page, a, a); b < page->graph.count; b = next_edge(page, a, b)) {
            if (listed) {
                put_edge(page, a, b);
            }
            count++;
        }
    }
    return count;
}

/* ---- Pages ---- */

void
monitor_write_topology(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    json_put_object(json, "topology");
    uint64_t nodes = put_nodes(page, "nodes");
    json_put_array(json, "edges");
    uint64_t edges = walk_edges(page, true);
    json_end_array(json);
    json_put_object(json, "clusters");
    for (uint32_t i = 0; i < page->graph.count; i++) {
        const struct monitor_cluster *known =
            i < page->clusters.count ? &page->clusters.list[i] : NULL;
        json_write_key_span(json, page->graph.ids[i]);
        json_begin_object(json);
        json_put_string(json, "cluster_id", page->graph.ids[i]);
        json_put_u64(json, "node_count", known == NULL ? 1 : known->node_count);
        monitor_put_number(json, "health_score",
            known == NULL ? (struct monitor_number){ .known = false } : known->score);
        json_put_optional(json, "status",
            span_from_text(known == NULL ? NULL : monitor_health_name(known->health)));
        json_end_object(json);
    }
    json_end_object(json);
    json_put_object(json, "summary");
    json_put_u64(json, "total_nodes", nodes);
    json_put_u64(json, "total_edges", edges);
    json_put_u64(json, "graph_diameter", monitor_graph_diameter(&page->graph));
    monitor_put_number(json, "clustering_coefficient", monitor_graph_clustering(&page->graph));
    json_end_object(json);
    monitor_put_time(json, "snapshot_timestamp", page->view->now.wall);
    json_end_object(json);
}

void
monitor_write_graph(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    json_put_string(json, "status", SPAN("ok"));
    json_put_object(json, "graph_data");
    (void)put_nodes(page, "nodes");
    json_put_u64(json, "edges", walk_edges(page, false));
    monitor_put_time(json, "timestamp", page->view->now.wall);
    json_end_object(json);
    json_put_bool(json, "visualization_ready", true);
}

/* Ways to this cluster, of which each link to it is one. */
static uint64_t
count_ways(const struct monitor_page *page, uint32_t cluster)
{
    const struct monitor_graph *graph = &page->graph;
    bool is_near = cluster < page->clusters.count;
    uint64_t ways = is_near ? page->clusters.list[cluster].connected_count : 0;
    for (size_t i = 0; i < graph->path_count; i++) {
        ways += graph->origins[i] == cluster && !(is_near && graph->paths[i].count == 1);
    }
    return ways;
}

struct ways {
    uint64_t reached;   /* other clusters */
    uint64_t redundant; /* ways beyond the first one */
    uint64_t doubled;   /* clusters that have such a way */
};

static struct ways
sum_ways(const struct monitor_page *page)
{
    struct ways sum = { .reached = 0 };
    for (uint32_t i = 1; i < page->graph.count; i++) {
        uint64_t ways = count_ways(page, i);
        sum.reached += ways > 0;
        sum.doubled += ways > 1;
        sum.redundant += ways > 1 ? ways - 1 : 0;
    }
    return sum;
}

/* How long the shortest ways are together, in percent of all ways to the same clusters. */
static struct monitor_number
efficiency(const struct monitor_graph *graph)
{
    uint32_t distances[MONITOR_CLUSTERS_MAX];
    uint64_t shortest = 0;
    uint64_t length = 0;
    monitor_graph_distances(graph, 0, distances);
    for (size_t i = 0; i < graph->path_count; i++) {
        uint32_t origin = graph->origins[i];
        if (origin < graph->count && distances[origin] != MONITOR_FAR) {
            shortest += distances[origin];
            length += graph->paths[i].count;
        }
    }
    return length == 0 ? monitor_count(100) : monitor_share(shortest, length, 100);
}

void
monitor_write_paths(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    const struct ways ways = sum_ways(page);
    json_put_object(json, "routing_paths");
    json_put_u64(json, "total_paths", ways.reached + ways.redundant);
    monitor_put_number(json, "average_path_length", or_zero(monitor_mean_length(&page->graph)));
    monitor_put_number(json, "path_efficiency", efficiency(&page->graph));
    json_put_u64(json, "redundant_paths", ways.redundant);
    json_end_object(json);
}

void
monitor_write_analysis(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    uint64_t others = page->graph.count - 1;
    json_put_object(json, "analysis");
    (void)put_nodes(page, "cluster_connectivity");
    monitor_put_health(json, "network_health", page->clusters.health);
    monitor_put_number(json, "topology_score",
        others == 0 ? monitor_count(100) : monitor_share(sum_ways(page).doubled, others, 100));
    json_put_array(json, "recommendations");
    for (uint32_t i = 1; i < page->graph.count; i++) {
        uint64_t ways = count_ways(page, i);
        if (ways < 2) {
            char text[ADVICE_SIZE_MAX];
            (void)snprintf(text, sizeof(text),
                ways == 0 ? "No way leads to cluster %.*s: see its link"
                          : "Only one way leads to cluster %.*s: a second link keeps it in reach",
                SPAN_ARGS(page->graph.ids[i]));
            json_write_text(json, text);
        }
    }
    json_end_array(json);
    json_end_object(json);
}
