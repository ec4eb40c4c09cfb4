/* SPDX-License-Identifier: Apache-2.0 */
/* test_monitor_clusters.c - how well clusters are by their connections, and what joins them by the paths of functions. */
#include "admin/monitor/monitor_clusters.h"

#include <stdio.h>
#include <stdlib.h>

#include "core/limits.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define T(text_)                                                                                   \
    {                                                                                              \
        (const uint8_t *)(text_), sizeof(text_) - 1                                                \
    }

static struct mem mem;
static struct arena arena;
static struct monitor_clusters clusters;

static void
set_up(void)
{
    mem_init(&mem, (size_t)16 * 1024 * 1024);
    arena_init(&arena, &mem);
}

static void
tear_down(void)
{
    arena_destroy(&arena);
    ck_assert_uint_eq(mem.used, 0);
}

TEST_FIXTURE(set_up, tear_down)

static void
make(struct monitor_connection *connections, size_t count)
{
    const struct monitor_view view = {
        .now = { .wall = { 5 } },
        .cluster_id = SPAN("us"),
        .connections = connections,
        .connection_count = count,
    };
    ck_assert(monitor_clusters_make(&view, &arena, &clusters));
}

static const struct {
    struct monitor_connection link;
    enum monitor_health health;
} cases[] = {
    { { .is_up = true, .up_ppm = 1000000 }, MONITOR_HEALTHY },
    { { .is_up = true, .up_ppm = 900000 }, MONITOR_HEALTHY },
    { { .is_up = true, .up_ppm = 899999 }, MONITOR_DEGRADED },
    { { .is_up = true, .up_ppm = 699999 }, MONITOR_CRITICAL },
    { { .is_up = true, .up_ppm = 1000000, .is_doubted = true }, MONITOR_DEGRADED },
    { { .is_up = false, .up_ppm = 1000000 }, MONITOR_UNAVAILABLE },
};

TEST_LOOP(a_cluster_is_as_well_as_its_link, 0, COUNT_OF(cases))
{
    struct monitor_connection link = cases[_i].link;
    link.cluster_id = SPAN("eu");
    make(&link, 1);
    ck_assert_uint_eq(clusters.count, 2);
    const struct monitor_cluster *eu = monitor_clusters_find(&clusters, SPAN("eu"));
    ck_assert_ptr_nonnull(eu);
    ck_assert_int_eq(eu->health, cases[_i].health);
    ck_assert_int_eq(clusters.list[0].health, MONITOR_HEALTHY);
    ck_assert_int_eq(monitor_connection_health(&link), cases[_i].health);
    ck_assert_ptr_null(monitor_clusters_find(&clusters, SPAN("ap")));
}

TEST(what_the_operator_took_away_does_not_count)
{
    struct monitor_connection links[] = {
        { .cluster_id = T("eu"), .is_retired = true },
        { .cluster_id = T("ap"), .is_up = true, .up_ppm = 1000000 },
    };
    make(links, 2);
    ck_assert_uint_eq(clusters.score_ppm, 1000000);
    ck_assert_int_eq(clusters.health, MONITOR_HEALTHY);
    ck_assert_uint_eq(clusters.by_health[MONITOR_UNAVAILABLE], 1);
    links[0].is_retired = false;
    make(links, 2);
    ck_assert_uint_eq(clusters.score_ppm, 666666);
    ck_assert_int_eq(clusters.health, MONITOR_DEGRADED);
}

/* us - eu - ap - sa, and us - af - ap. */
TEST(paths_show_what_joins_clusters_that_are_far_away)
{
    struct monitor_connection links[] = {
        { .cluster_id = T("eu"), .is_up = true, .up_ppm = 1000000 },
        { .cluster_id = T("af"), .is_up = true, .up_ppm = 1000000 },
    };
    static const struct span by_eu[] = { T("sa"), T("ap"), T("eu") };
    static const struct span by_af[] = { T("ap"), T("af") };
    struct text_list paths[] = { { by_eu, 3 }, { by_af, 2 }, { by_eu, 3 } };
    struct monitor_graph graph;
    make(links, 2);
    ck_assert(monitor_graph_make(&clusters, paths, COUNT_OF(paths), &arena, &graph));
    ck_assert_uint_eq(graph.path_count, 2);
    ck_assert_uint_eq(graph.count, 5);
    ck_assert(span_is(graph.ids[0], "us"));
    ck_assert_uint_eq(monitor_graph_diameter(&graph), 3);
    uint32_t distances[MONITOR_CLUSTERS_MAX];
    monitor_graph_distances(&graph, 0, distances);
    for (uint32_t i = 0; i < graph.count; i++) {
        uint32_t far = span_is(graph.ids[i], "sa") ? 3 : span_is(graph.ids[i], "ap") ? 2 : i > 0;
        ck_assert_uint_eq(distances[i], far);
        ck_assert((monitor_graph_next(&graph, 0, i) == i) == (far == 1));
    }
    ck_assert_int_eq(monitor_graph_clustering(&graph).billionths, 0);
}

TEST(neighbours_that_know_each_other_are_a_cluster_of_clusters)
{
    struct monitor_connection links[] = {
        { .cluster_id = T("eu"), .is_up = true, .up_ppm = 1000000 },
        { .cluster_id = T("af"), .is_up = true, .up_ppm = 1000000 },
    };
    static const struct span by_eu[] = { T("af"), T("eu") };
    struct text_list paths[] = { { by_eu, 2 } };
    struct monitor_graph graph;
    make(links, 2);
    ck_assert(monitor_graph_make(&clusters, paths, COUNT_OF(paths), &arena, &graph));
    ck_assert_int_eq(monitor_graph_clustering(&graph).billionths, MONITOR_BILLION);
    ck_assert_uint_eq(monitor_graph_diameter(&graph), 1);
}

TEST(the_last_link_of_a_full_bridge_counts)
{
    static char names[RIB_LINKS_MAX][16];
    static struct monitor_connection links[RIB_LINKS_MAX];
    for (uint32_t i = 0; i < RIB_LINKS_MAX; i++) {
        int size = snprintf(names[i], sizeof(names[i]), "site-%u", i);
        links[i] = (struct monitor_connection){
            .cluster_id = { (const uint8_t *)names[i], (size_t)size },
            .is_up = i + 1 < RIB_LINKS_MAX,
            .up_ppm = 1000000,
        };
    }
    make(links, RIB_LINKS_MAX);
    ck_assert_uint_eq(clusters.count, RIB_LINKS_MAX + 1);
    ck_assert_uint_eq(clusters.by_health[MONITOR_UNAVAILABLE], 1);

    static const struct span transit[] = { T("far"), T("site-1000") };
    struct text_list paths[] = { { transit, 2 } };
    struct monitor_graph graph;
    ck_assert(monitor_graph_make(&clusters, paths, COUNT_OF(paths), &arena, &graph));
    ck_assert_uint_eq(graph.count, RIB_LINKS_MAX + 2);
    ck_assert_uint_eq(monitor_graph_diameter(&graph), 3);
    ck_assert_int_eq(monitor_graph_clustering(&graph).billionths, 0);
}
