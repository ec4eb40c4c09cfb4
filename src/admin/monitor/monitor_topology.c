/* SPDX-License-Identifier: Apache-2.0 */
/*
 * monitor_topology.c - /topology: nodes and clusters, and what joins them. Of clusters that only paths tell of, no more
 * than their names is known.
 */
#include <stdio.h>

#include "admin/monitor/monitor_page.h"
#include "core/limits.h"

#define ADVICE_SIZE_MAX (NAME_SIZE_MAX + 128)

bool
monitor_page_make_graph(struct monitor_page *page)
{
    const struct monitor_source *source = &page->monitor->source;
    struct text_list *paths = arena_take(page->arena, MONITOR_PATHS_MAX * sizeof(*paths));
    size_t count = 0;
    bool done = paths != NULL &&
                source->list_paths(source->owner, page->arena, paths, MONITOR_PATHS_MAX, &count) &&
                monitor_graph_make(&page->clusters, paths, count, page->arena, &page->graph);
    if (!done) {
        monitor_refuse_memory(page);
    }
    return done;
}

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
put_health(struct json_writer *json, const char *health)
{
    if (health == NULL) {
        monitor_put_null(json, "status");
    } else {
        monitor_put_text(json, "status", span_from_text(health));
    }
}

static void
put_node(struct json_writer *json, const struct node *node)
{
    json_begin_object(json);
    monitor_put_text(json, "node_id", node->node_id);
    monitor_put_text(json, "cluster_id", node->cluster_id);
    monitor_put_text(json, "host", node->host);
    monitor_put_count(json, "port", node->port);
    monitor_put_number(json, "health_score", node->score);
    put_health(json, node->health);
    monitor_put_time(json, "last_seen", node->heard_at);
    json_end_object(json);
}

static struct node
describe_own(const struct monitor_view *view)
{
    return (struct node){ .node_id = view->node_id,
        .cluster_id = view->cluster_id,
        .host = view->host,
        .port = view->port,
        .score = monitor_count(1),
        .health = monitor_health_name(MONITOR_HEALTHY),
        .heard_at = view->now.wall };
}

static struct node
describe_far(const struct monitor_view *view, const struct monitor_connection *connection)
{
    bool is_known = connection->node_id.size > 0;
    return (struct node){ .node_id = is_known ? connection->node_id : connection->endpoint,
        .cluster_id = monitor_cluster_of(view, connection),
        .host = connection->endpoint,
        .score = monitor_share(monitor_connection_score_ppm(connection), 1000000, 1),
        .health = monitor_health_name(monitor_connection_health(connection)),
        .heard_at = connection->heard_at };
}

/* Ours, those that connections lead to, and one for each cluster that only paths tell of. */
static uint64_t
put_nodes(struct monitor_page *page, const char *key)
{
    const struct monitor_view *view = page->view;
    const struct monitor_graph *graph = &page->graph;
    struct json_writer *json = &page->json;
    struct node node = describe_own(view);
    monitor_begin_list(json, key);
    put_node(json, &node);
    for (size_t i = 0; i < view->connection_count; i++) {
        node = describe_far(view, &view->connections[i]);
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

static uint64_t
count_edges(const struct monitor_page *page)
{
    uint64_t count = 0;
    for (uint32_t a = 0; a < page->graph.count; a++) {
        for (uint32_t b = next_edge(page, a, a); b < page->graph.count; b = next_edge(page, a, b)) {
            count++;
        }
    }
    return count;
}

static void
put_edge(struct monitor_page *page, uint32_t a, uint32_t b)
{
    const struct monitor_cluster *own =
        a == 0 && b < page->clusters.count ? &page->clusters.list[b] : NULL;
    struct json_writer *json = &page->json;
    json_begin_object(json);
    monitor_put_text(json, "source", page->graph.ids[a]);
    monitor_put_text(json, "target", page->graph.ids[b]);
    put_health(json, own == NULL ? NULL : monitor_health_name(own->health));
    monitor_put_number(json, "latency_ms",
        own == NULL ? (struct monitor_number){ .known = false } : own->round_trip_ms);
    json_end_object(json);
}

static void
put_edges(struct monitor_page *page)
{
    monitor_begin_list(&page->json, "edges");
    for (uint32_t a = 0; a < page->graph.count; a++) {
        for (uint32_t b = next_edge(page, a, a); b < page->graph.count; b = next_edge(page, a, b)) {
            put_edge(page, a, b);
        }
    }
    json_end_array(&page->json);
}

/* ---- Clusters ---- */

static void
put_clusters(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    monitor_begin(json, "clusters");
    for (uint32_t i = 0; i < page->graph.count; i++) {
        const struct monitor_cluster *known =
            i < page->clusters.count ? &page->clusters.list[i] : NULL;
        json_write_key_span(json, page->graph.ids[i]);
        json_begin_object(json);
        monitor_put_text(json, "cluster_id", page->graph.ids[i]);
        monitor_put_count(json, "node_count", known == NULL ? 1 : known->node_count);
        monitor_put_number(json, "health_score",
            known == NULL ? (struct monitor_number){ .known = false } : known->score);
        put_health(json, known == NULL ? NULL : monitor_health_name(known->health));
        json_end_object(json);
    }
    json_end_object(json);
}

/* ---- Pages ---- */

void
monitor_write_topology(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    if (!monitor_page_make_graph(page)) {
        return;
    }
    monitor_begin(json, "topology");
    uint64_t nodes = put_nodes(page, "nodes");
    put_edges(page);
    put_clusters(page);
    monitor_begin(json, "summary");
    monitor_put_count(json, "total_nodes", nodes);
    monitor_put_count(json, "total_edges", count_edges(page));
    monitor_put_count(json, "graph_diameter", monitor_graph_diameter(&page->graph));
    monitor_put_number(json, "clustering_coefficient", monitor_graph_clustering(&page->graph));
    json_end_object(json);
    monitor_put_time(json, "snapshot_timestamp", page->view->now.wall);
    json_end_object(json);
}

void
monitor_write_graph(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    if (!monitor_page_make_graph(page)) {
        return;
    }
    monitor_put_text(json, "status", SPAN("ok"));
    monitor_begin(json, "graph_data");
    (void)put_nodes(page, "nodes");
    monitor_put_count(json, "edges", count_edges(page));
    monitor_put_time(json, "timestamp", page->view->now.wall);
    json_end_object(json);
    monitor_put_bool(json, "visualization_ready", true);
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
    if (!monitor_page_make_graph(page)) {
        return;
    }
    const struct ways ways = sum_ways(page);
    const struct monitor_number length = monitor_mean_length(&page->graph);
    monitor_begin(json, "routing_paths");
    monitor_put_count(json, "total_paths", ways.reached + ways.redundant);
    monitor_put_number(json, "average_path_length", length.known ? length : monitor_count(0));
    monitor_put_number(json, "path_efficiency", efficiency(&page->graph));
    monitor_put_count(json, "redundant_paths", ways.redundant);
    json_end_object(json);
}

static void
put_advice(struct monitor_page *page)
{
    monitor_begin_list(&page->json, "recommendations");
    for (uint32_t i = 1; i < page->graph.count; i++) {
        uint64_t ways = count_ways(page, i);
        if (ways < 2) {
            char text[ADVICE_SIZE_MAX];
            (void)snprintf(text, sizeof(text),
                ways == 0 ? "No way leads to cluster %.*s: see its link"
                          : "Only one way leads to cluster %.*s: a second link keeps it in reach",
                SPAN_ARGS(page->graph.ids[i]));
            json_write_text(&page->json, text);
        }
    }
    json_end_array(&page->json);
}

void
monitor_write_analysis(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    if (!monitor_page_make_graph(page)) {
        return;
    }
    uint64_t others = page->graph.count - 1;
    monitor_begin(json, "analysis");
    (void)put_nodes(page, "cluster_connectivity");
    monitor_put_health(json, "network_health", page->clusters.health);
    monitor_put_number(json, "topology_score",
        others == 0 ? monitor_count(100) : monitor_share(sum_ways(page).doubled, others, 100));
    put_advice(page);
    json_end_object(json);
}
