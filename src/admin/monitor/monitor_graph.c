/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_graph.c - an adjacency matrix of bits, so that a search looks at 64 clusters at a time. */
#include "admin/monitor/monitor_clusters.h"

#include <string.h>

#define SET_WORDS ((MONITOR_CLUSTERS_MAX + 63u) / 64u)

struct monitor_cluster_set {
    uint64_t words[SET_WORDS];
};

static void
set_add(struct monitor_cluster_set *set, uint32_t index)
{
    set->words[index / 64] |= (uint64_t)1 << (index % 64);
}

static uint32_t
set_count_common(const struct monitor_cluster_set *a, const struct monitor_cluster_set *b)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < SET_WORDS; i++) {
        count += (uint32_t)__builtin_popcountll(a->words[i] & b->words[i]);
    }
    return count;
}

static void
join(struct monitor_graph *graph, uint32_t a, uint32_t b)
{
    if (a < MONITOR_CLUSTERS_MAX && b < MONITOR_CLUSTERS_MAX && a != b) {
        set_add(&graph->neighbours[a], b);
        set_add(&graph->neighbours[b], a);
    }
}

static void
add_path(struct monitor_graph *graph, struct monitor_names *names, const struct text_list *path)
{
    uint32_t before = 0; /* ours */
    for (uint32_t i = path->count; i > 0; i--) {
        uint32_t next = monitor_names_add(names, path->items[i - 1]);
        join(graph, before, next);
        before = next;
    }
    for (size_t i = 0; i < graph->path_count; i++) {
        if (graph->origins[i] == before && text_list_equal(&graph->paths[i], path)) {
            return;
        }
    }
    graph->origins[graph->path_count] = before;
    graph->paths[graph->path_count++] = *path;
}

bool
monitor_graph_make(const struct monitor_clusters *clusters, struct text_list *paths,
    size_t path_count, struct arena *arena, struct monitor_graph *graph)
{
    struct monitor_names *names = arena_take(arena, sizeof(*names));
    *graph = (struct monitor_graph){
        .paths = paths,
        .origins = arena_take(arena, path_count * sizeof(*graph->origins)),
        .neighbours = arena_take(arena, MONITOR_CLUSTERS_MAX * sizeof(*graph->neighbours)),
    };
    if (names == NULL || graph->neighbours == NULL || graph->origins == NULL) {
        return false;
    }
    *names = *clusters->names;
    for (uint32_t i = 0; i < clusters->count; i++) {
        if (clusters->list[i].connected_count > 0) {
            join(graph, 0, i);
        }
    }
    for (size_t i = 0; i < path_count; i++) {
        add_path(graph, names, &paths[i]);
    }
    graph->ids = names->ids;
    graph->count = names->count;
    return true;
}

uint32_t
monitor_graph_next(const struct monitor_graph *graph, uint32_t a, uint32_t from)
{
    for (; from < graph->count; from = (from / 64 + 1) * 64) {
        uint64_t rest = graph->neighbours[a].words[from / 64] >> (from % 64);
        if (rest != 0) {
            return from + (uint32_t)__builtin_ctzll(rest);
        }
    }
    return graph->count;
}

void
monitor_graph_distances(
    const struct monitor_graph *graph, uint32_t from, uint32_t distances[MONITOR_CLUSTERS_MAX])
{
    uint32_t queue[MONITOR_CLUSTERS_MAX] = { from };
    uint32_t queued = 1;
    for (uint32_t i = 0; i < graph->count; i++) {
        distances[i] = i == from ? 0 : MONITOR_FAR;
    }
    struct monitor_cluster_set seen = { { 0 } };
    set_add(&seen, from);
    for (uint32_t at = 0; at < queued && queued < graph->count; at++) {
        for (uint32_t word = 0; word < SET_WORDS; word++) {
            uint64_t found = graph->neighbours[queue[at]].words[word] & ~seen.words[word];
            seen.words[word] |= found;
            for (; found != 0; found &= found - 1) {
                uint32_t i = word * 64 + (uint32_t)__builtin_ctzll(found);
                distances[i] = distances[queue[at]] + 1;
                queue[queued++] = i;
            }
        }
    }
}

uint32_t
monitor_graph_diameter(const struct monitor_graph *graph)
{
    uint32_t longest = 0;
    struct monitor_cluster_set searched = { { 0 } };
    for (uint32_t from = 0; from < graph->count; from++) {
        uint32_t distances[MONITOR_CLUSTERS_MAX];
        /* Clusters with the same neighbours, such as the spokes of a hub, are equally far from all others. */
        if (monitor_graph_next(graph, from, 0) == graph->count ||
            memcmp(&searched, &graph->neighbours[from], sizeof(searched)) == 0) {
            continue;
        }
        searched = graph->neighbours[from];
        monitor_graph_distances(graph, from, distances);
        for (uint32_t i = 0; i < graph->count; i++) {
            if (distances[i] != MONITOR_FAR && distances[i] > longest) {
                longest = distances[i];
            }
        }
    }
    return longest;
}

struct monitor_number
monitor_graph_clustering(const struct monitor_graph *graph)
{
    if (graph->count == 0) {
        return (struct monitor_number){ 0 };
    }
    int64_t sum = 0;
    for (uint32_t i = 0; i < graph->count; i++) {
        uint64_t neighbours = 0;
        uint64_t joined = 0; /* ordered pairs of them */
        for (uint32_t j = 0; (j = monitor_graph_next(graph, i, j)) < graph->count; j++) {
            neighbours++;
            joined += set_count_common(&graph->neighbours[i], &graph->neighbours[j]);
        }
        sum += monitor_share(joined, neighbours * (neighbours - (neighbours > 0)), 1).billionths;
    }
    return (struct monitor_number){ .known = true, .billionths = sum / (int64_t)graph->count };
}
