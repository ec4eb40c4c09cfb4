/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_performance.c - /performance: how fast calls are, how many fail, and whether that changes. */
#include "admin/monitor/monitor_page.h"

static struct monitor_number
or_zero(struct monitor_number number)
{
    return number.known ? number : monitor_count(0);
}

/* ---- Trends ---- */

/* Of a number that is better when it is lower. */
static const char *
trend_name(enum monitor_trend trend)
{
    switch (trend) {
    case MONITOR_TREND_UNKNOWN:
        return "insufficient_data";
    case MONITOR_STABLE:
        return "stable";
    case MONITOR_RISING:
        return "degrading";
    case MONITOR_FALLING:
        return "improving";
    }
    return "insufficient_data";
}

/* Of one that is neither better nor worse. */
static const char *
direction_name(enum monitor_trend trend)
{
    switch (trend) {
    case MONITOR_TREND_UNKNOWN:
        return "insufficient_data";
    case MONITOR_STABLE:
        return "stable";
    case MONITOR_RISING:
        return "increasing";
    case MONITOR_FALLING:
        return "decreasing";
    }
    return "insufficient_data";
}

void
monitor_write_trends(struct monitor_page *page)
{
    const struct monitor_past *past = &page->monitor->past;
    struct json_writer *json = &page->json;
    monitor_begin(json, "trends");
    monitor_put_text(json, "latency_trend",
        span_from_text(trend_name(monitor_past_trend(past, MONITOR_LATENCY))));
    monitor_put_text(json, "throughput_trend",
        span_from_text(direction_name(monitor_past_trend(past, MONITOR_RATE))));
    monitor_put_text(json, "error_rate_trend",
        span_from_text(trend_name(monitor_past_trend(past, MONITOR_FAILED))));
    monitor_put_text(json, "resource_utilization_trend",
        span_from_text(direction_name(monitor_past_trend(past, MONITOR_CONNECTED))));
    json_end_object(json);
}

/* ---- Clusters ---- */

/* Other clusters that are healthy, or those that are not; the operator has taken none of them away. */
static void
put_clusters(const struct monitor_page *page, struct json_writer *json, bool healthy)
{
    monitor_begin_list(json, healthy ? "top_performing_clusters" : "bottleneck_clusters");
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
    const struct monitor_cluster *cluster = monitor_clusters_find(&page->clusters, page->item);
    struct json_writer *json = &page->json;
    if (cluster == NULL) {
        monitor_refuse(page, 404, "there is no such cluster; see /health/clusters");
        return;
    }
    monitor_put_text(json, "cluster_id", cluster->id);
    monitor_begin(json, "performance");
    const struct monitor_number unknown = { .known = false };
    bool is_own = span_equal(cluster->id, page->view->cluster_id);
    monitor_put_number(json, "cpu_usage",
        is_own ? monitor_past_lately(&page->monitor->past).cpu_percent : unknown);
    monitor_put_number(json, "memory_usage", is_own ? page->view->memory_percent : unknown);
    monitor_put_number(json, "network_latency", cluster->round_trip_ms);
    monitor_put_health(json, "federation_health", cluster->health);
    monitor_put_number(json, "success_rate_percent",
        monitor_success_percent(cluster->calls, cluster->calls_failed));
    monitor_put_count(json, "active_connections", cluster->connected_count);
    json_end_object(json);
}

/* ---- All together ---- */

void
monitor_write_performance(struct monitor_page *page)
{
    const struct monitor_summary lately = monitor_past_lately(&page->monitor->past);
    struct json_writer *json = &page->json;
    if (!monitor_page_make_graph(page)) {
        return;
    }
    monitor_begin(json, "performance");
    monitor_begin(json, "throughput");
    monitor_put_number(json, "requests_per_second", or_zero(lately.metrics[MONITOR_RATE]));
    json_end_object(json);
    monitor_begin(json, "latency");
    monitor_put_number(json, "average_ms", lately.metrics[MONITOR_LATENCY]);
    monitor_put_number(json, "p95_ms", lately.p95_ms);
    monitor_put_number(json, "p99_ms", lately.p99_ms);
    json_end_object(json);
    monitor_begin(json, "reliability");
    monitor_put_number(json, "error_rate_percent", or_zero(lately.metrics[MONITOR_FAILED]));
    put_efficiency(page, json);
    json_end_object(json);
    monitor_begin(json, "topology");
    monitor_put_number(
        json, "cross_cluster_hops_average", or_zero(monitor_mean_length(&page->graph)));
    put_clusters(page, json, false);
    put_clusters(page, json, true);
    json_end_object(json);
    monitor_put_text(json, "trend",
        span_from_text(trend_name(monitor_past_trend(&page->monitor->past, MONITOR_LATENCY))));
    json_end_object(json);
}

void
monitor_write_performance_summary(struct monitor_page *page)
{
    const struct monitor_summary lately = monitor_past_lately(&page->monitor->past);
    struct json_writer *json = &page->json;
    if (!monitor_page_make_graph(page)) {
        return;
    }
    monitor_begin(json, "performance_summary");
    monitor_put_number(json, "requests_per_second", or_zero(lately.metrics[MONITOR_RATE]));
    monitor_put_number(json, "average_latency_ms", lately.metrics[MONITOR_LATENCY]);
    monitor_put_number(json, "p95_latency_ms", lately.p95_ms);
    monitor_put_number(json, "p99_latency_ms", lately.p99_ms);
    monitor_put_number(json, "error_rate_percent", or_zero(lately.metrics[MONITOR_FAILED]));
    monitor_put_number(
        json, "cross_cluster_hops_average", or_zero(monitor_mean_length(&page->graph)));
    put_efficiency(page, json);
    put_clusters(page, json, false);
    put_clusters(page, json, true);
    monitor_put_text(json, "recent_performance_trend",
        span_from_text(trend_name(monitor_past_trend(&page->monitor->past, MONITOR_LATENCY))));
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
    monitor_begin(&page->json, "bottlenecks");
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        if (!monitor_find(
                &page->monitor->past, page->view, (enum monitor_concern)i, page->arena, &alerts)) {
            monitor_refuse_memory(page);
            return;
        }
        monitor_put_alerts(&page->json, keys[i], &alerts);
    }
    if (monitor_write_alert_list(page, "federation_bottlenecks", false, &alerts)) {
        json_end_object(&page->json);
    }
}
