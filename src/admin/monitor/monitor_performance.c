/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_performance.c - /performance: how fast calls are, how many fail, and whether that changes. */
#include "admin/monitor/monitor_page.h"

/* ---- Trends ---- */

/* Latency and errors are better when they are lower; the other numbers are neither better nor worse. */
static void
put_trend(struct monitor_page *page, const char *key, enum monitor_metric metric)
{
    bool is_judged = metric == MONITOR_LATENCY || metric == MONITOR_FAILED;
    const char *name = "insufficient_data";
    switch (monitor_totals_trend(&page->monitor->totals, metric)) {
    case MONITOR_TREND_UNKNOWN:
        break;
    case MONITOR_STABLE:
        name = "stable";
        break;
    case MONITOR_RISING:
        name = is_judged ? "degrading" : "increasing";
        break;
    case MONITOR_FALLING:
        name = is_judged ? "improving" : "decreasing";
        break;
    }
    json_put_text(&page->json, key, name);
}

void
monitor_write_trends(struct monitor_page *page)
{
    json_put_object(&page->json, "trends");
    put_trend(page, "latency_trend", MONITOR_LATENCY);
    put_trend(page, "throughput_trend", MONITOR_RATE);
    put_trend(page, "error_rate_trend", MONITOR_FAILED);
    put_trend(page, "resource_utilization_trend", MONITOR_CONNECTED);
    json_end_object(&page->json);
}

/* ---- Clusters ---- */

/* Other clusters that are healthy, or those that are not; the operator has taken none of them away. */
static void
put_clusters(const struct monitor_page *page, struct json_writer *json, bool healthy)
{
    json_put_array(json, healthy ? "top_performing_clusters" : "bottleneck_clusters");
    for (uint32_t i = 1; i < page->clusters.count; i++) {
        const struct monitor_cluster *cluster = &page->clusters.list[i];
        if (!cluster->is_retired && (cluster->health == MONITOR_HEALTHY) == healthy) {
            json_write_string(json, cluster->id);
        }
    }
    json_end_array(json);
}

static void
put_efficiency(const struct monitor_page *page, struct json_writer *json)
{
    struct monitor_number share = page->clusters.connected_percent;
    share.billionths /= 100;
    monitor_put_number(json, "federation_efficiency_score", share);
}

void
monitor_write_performance_cluster(struct monitor_page *page)
{
    const struct monitor_cluster *cluster = page->cluster;
    struct json_writer *json = &page->json;
    json_put_string(json, "cluster_id", cluster->id);
    json_put_object(json, "performance");
    const struct monitor_number unknown = { .known = false };
    bool is_own = span_equal(cluster->id, page->view->cluster_id);
    monitor_put_number(json, "cpu_usage", is_own ? page->lately.cpu_percent : unknown);
    monitor_put_number(json, "memory_usage", is_own ? page->view->memory_percent : unknown);
    monitor_put_number(json, "network_latency", cluster->round_trip_ms);
    monitor_put_health(json, "federation_health", cluster->health);
    monitor_put_number(json, "success_rate_percent",
        monitor_success_percent(cluster->calls, cluster->calls_failed));
    json_put_u64(json, "active_connections", cluster->connected_count);
    json_end_object(json);
}

/* ---- All together ---- */

void
monitor_write_performance(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    json_put_object(json, "performance");
    json_put_object(json, "throughput");
    monitor_put_number(json, "requests_per_second", or_zero(page->lately.metrics[MONITOR_RATE]));
    json_end_object(json);
    json_put_object(json, "latency");
    monitor_put_number(json, "average_ms", page->lately.metrics[MONITOR_LATENCY]);
    monitor_put_number(json, "p95_ms", page->lately.p95_ms);
    monitor_put_number(json, "p99_ms", page->lately.p99_ms);
    json_end_object(json);
    json_put_object(json, "reliability");
    monitor_put_number(json, "error_rate_percent", or_zero(page->lately.metrics[MONITOR_FAILED]));
    put_efficiency(page, json);
    json_end_object(json);
    json_put_object(json, "topology");
    monitor_put_number(
        json, "cross_cluster_hops_average", or_zero(monitor_mean_length(&page->graph)));
    put_clusters(page, json, false);
    put_clusters(page, json, true);
    json_end_object(json);
    put_trend(page, "trend", MONITOR_LATENCY);
    json_end_object(json);
}

void
monitor_write_performance_summary(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    json_put_object(json, "performance_summary");
    monitor_put_number(json, "requests_per_second", or_zero(page->lately.metrics[MONITOR_RATE]));
    monitor_put_number(json, "average_latency_ms", page->lately.metrics[MONITOR_LATENCY]);
    monitor_put_number(json, "p95_latency_ms", page->lately.p95_ms);
    monitor_put_number(json, "p99_latency_ms", page->lately.p99_ms);
    monitor_put_number(json, "error_rate_percent", or_zero(page->lately.metrics[MONITOR_FAILED]));
    monitor_put_number(
        json, "cross_cluster_hops_average", or_zero(monitor_mean_length(&page->graph)));
    put_efficiency(page, json);
    put_clusters(page, json, false);
    put_clusters(page, json, true);
    put_trend(page, "recent_performance_trend", MONITOR_LATENCY);
    json_end_object(json);
}

void
monitor_write_bottlenecks(struct monitor_page *page)
{
    static const char *const keys[] = {
        [MONITOR_CONCERN_CPU] = "cpu_bottlenecks",
        [MONITOR_CONCERN_MEMORY] = "memory_bottlenecks",
        [MONITOR_CONCERN_NETWORK] = "network_bottlenecks",
    };
    struct monitor_alerts alerts;
    json_put_object(&page->json, "bottlenecks");
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        if (!monitor_find(&page->monitor->totals, page->view, (enum monitor_concern)i, page->arena,
                &alerts)) {
            monitor_refuse_memory(page);
            return;
        }
        monitor_put_alerts(&page->json, keys[i], &alerts);
    }
    if (monitor_write_alert_list(page, "federation_bottlenecks", false, &alerts)) {
        json_end_object(&page->json);
    }
}
