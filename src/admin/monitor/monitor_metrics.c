/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_metrics.c - /metrics: calls, connections and systems in numbers. */
#include <string.h>

#include "admin/monitor/monitor_page.h"
#include "base/ascii.h"

#define SERIES_HOURS_MAX 24u

/* ---- Systems ---- */

/* The reference names what it has; a program has one system whose calls it counts, and a node has topics. */
static void
put_system(const struct monitor_page *page, struct json_writer *json, const char *system)
{
    const struct monitor_view *view = page->view;
    const struct monitor_totals *totals = &page->monitor->totals;
    bool is_topics = view->has_topics && strcmp(system, "pubsub") == 0;
    if (!is_topics && strcmp(view->system, system) != 0) {
        json_write_null(json);
        return;
    }
    const struct monitor_summary lately = is_topics ? monitor_totals_topics(totals) : page->lately;
    json_begin_object(json);
    json_put_text(json, "system_type", system);
    json_put_string(json, "system_name", view->node_id);
    monitor_put_number(json, "requests_per_second", or_zero(lately.metrics[MONITOR_RATE]));
    monitor_put_number(json, "average_latency_ms", lately.metrics[MONITOR_LATENCY]);
    monitor_put_number(json, "p95_latency_ms", lately.p95_ms);
    monitor_put_number(json, "p99_latency_ms", lately.p99_ms);
    monitor_put_number(json, "error_rate_percent", or_zero(lately.metrics[MONITOR_FAILED]));
    json_put_u64(json, "active_connections", is_topics ? view->subscriptions : view->caller_count);
    json_put_u64(json, "total_operations_last_hour",
        is_topics ? lately.ended : monitor_totals_summary(totals, 3600 * SEC_NS).ended);
    monitor_put_time(json, "last_updated", view->now.wall);
    json_end_object(json);
}

void
monitor_write_system(struct monitor_page *page)
{
    json_put_text(&page->json, "system", page->subject);
    json_write_key(&page->json, "metrics");
    put_system(page, &page->json, page->subject);
}

/* ---- All together ---- */

static void
put_collection(const struct monitor_page *page, struct json_writer *json)
{
    const struct monitor_source *source = &page->monitor->source;
    uint64_t took_ns = instant_between(page->view->now.mono, source->clock(source->owner).mono);
    json_put_object(json, "collection_info");
    monitor_put_time(json, "collection_timestamp", page->view->now.wall);
    monitor_put_number(json, "collection_duration_ms", monitor_ms(took_ns));
    json_end_object(json);
}

/* Systems are as well as the clusters together; a program has one. */
static void
put_overall(const struct monitor_page *page, struct json_writer *json)
{
    enum monitor_health health = page->clusters.health;
    json_put_object(json, "overall_health");
    monitor_put_number(json, "health_score", page->clusters.score);
    monitor_put_health(json, "status", health);
    json_put_u64(json, "systems_healthy", health == MONITOR_HEALTHY);
    json_put_u64(json, "systems_degraded", health == MONITOR_DEGRADED);
    json_put_u64(json, "systems_critical", health == MONITOR_CRITICAL);
    json_put_u64(json, "systems_unavailable", health == MONITOR_UNAVAILABLE);
    json_end_object(json);
}

/* How many borders the known ways cross, one number a way. */
static void
put_hops(const struct monitor_page *page, struct json_writer *json)
{
    json_put_array(json, "federation_message_hops");
    for (size_t i = 0; i < page->graph.path_count; i++) {
        json_write_u64(json, page->graph.paths[i].count);
    }
    json_end_array(json);
}

void
monitor_write_metrics(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    json_put_object(json, "federation_metrics");
    json_put_object(json, "federation_system");
    monitor_put_number(json, "requests_per_second", or_zero(page->lately.metrics[MONITOR_RATE]));
    monitor_put_number(json, "average_latency_ms", or_zero(page->lately.metrics[MONITOR_LATENCY]));
    monitor_put_number(json, "p95_latency_ms", or_zero(page->lately.p95_ms));
    monitor_put_number(json, "error_rate_percent", or_zero(page->lately.metrics[MONITOR_FAILED]));
    json_put_u64(json, "active_connections", page->clusters.connected_count);
    json_end_object(json);
    json_put_object(json, "correlation_metrics");
    json_put_u64(json, "total_cross_system_correlations", 0);
    monitor_put_number(json, "federation_success_rate_percent",
        monitor_success_percent(page->clusters.calls, page->clusters.calls_failed));
    monitor_put_number(json, "cross_cluster_latency_p95_ms", or_zero(page->lately.p95_ms));
    put_hops(page, json);
    json_end_object(json);
    put_overall(page, json);
    json_end_object(json);
    put_collection(page, json);
}

/* ---- Connections ---- */

/* {endpoint: {…}} */
static void
put_transports(const struct monitor_page *page, struct json_writer *json)
{
    const struct monitor_view *view = page->view;
    json_put_object(json, "transport_health_snapshots");
    for (size_t i = 0; i < view->connection_count; i++) {
        const struct monitor_connection *connection = &view->connections[i];
        enum monitor_health health = monitor_connection_health(connection);
        json_write_key_span(json, connection->endpoint);
        json_begin_object(json);
        json_put_string(json, "endpoint", connection->endpoint);
        monitor_put_number(json, "overall_health_score",
            monitor_share(monitor_connection_score_ppm(connection), 1000000, 1));
        json_put_u64(json, "active_connections", connection->is_up);
        json_put_u64(json, "total_connections", 1);
        json_put_u64(json, "healthy_connections", health == MONITOR_HEALTHY);
        json_put_u64(
            json, "degraded_connections", health == MONITOR_DEGRADED || health == MONITOR_CRITICAL);
        json_put_u64(json, "failed_connections", health == MONITOR_UNAVAILABLE);
        monitor_put_number(json, "average_response_time_ms", connection->round_trip_ms);
        json_put_u64(json, "total_operations", connection->calls);
        monitor_put_number(json, "error_rate_percent",
            or_zero(monitor_share(connection->calls_failed, connection->calls, 100)));
        monitor_put_time(json, "last_health_check", connection->heard_at);
        json_end_object(json);
    }
    json_end_object(json);
}

void
monitor_write_transport(struct monitor_page *page)
{
    put_transports(page, &page->json);
    json_put_array(&page->json, "correlation_results");
    json_end_array(&page->json);
}

static struct monitor_number
mean_round_trip(const struct monitor_view *view)
{
    int64_t sum = 0;
    int64_t count = 0;
    for (size_t i = 0; i < view->connection_count; i++) {
        const struct monitor_number *trip = &view->connections[i].round_trip_ms;
        if (view->connections[i].is_up && trip->known) {
            sum += trip->billionths;
            count++;
        }
    }
    return (struct monitor_number){ .known = count > 0, .billionths = count > 0 ? sum / count : 0 };
}

void
monitor_write_connections(struct monitor_page *page)
{
    const struct monitor_clusters *clusters = &page->clusters;
    struct json_writer *json = &page->json;
    json_put_object(json, "connections");
    json_put_u64(json, "total_connections", clusters->connection_count);
    json_put_u64(json, "active_connections", clusters->connected_count);
    monitor_put_number(json, "connection_success_rate", clusters->connected_percent);
    monitor_put_number(json, "average_connection_latency_ms", mean_round_trip(page->view));
    json_put_object(json, "connections_by_cluster");
    for (uint32_t i = 0; i < clusters->count; i++) {
        json_write_key_span(json, clusters->list[i].id);
        json_write_u64(json, clusters->list[i].connection_count);
    }
    json_end_object(json);
    json_end_object(json);
}

void
monitor_write_unified(struct monitor_page *page)
{
    static const char *const systems[] = { "rpc", "pubsub", "queue", "cache", "federation" };
    static const char *const crossings[] = { "rpc_to_pubsub_events", "rpc_to_queue_events",
        "rpc_to_cache_events", "pubsub_to_queue_events", "pubsub_to_cache_events",
        "queue_to_cache_events", "total_cross_system_correlations" };
    struct json_writer *json = &page->json;
    json_put_object(json, "unified_metrics");
    for (size_t i = 0; i < COUNT_OF(systems); i++) {
        json_write_key(json, systems[i]);
        put_system(page, json, systems[i]);
    }
    put_transports(page, json);
    json_put_object(json, "correlation_metrics");
    for (size_t i = 0; i < COUNT_OF(crossings); i++) {
        json_put_u64(json, crossings[i], 0); /* no event leads from one system to another */
    }
    json_put_u64(json, "circuit_breaker_events", page->view->breakers_opened);
    put_hops(page, json);
    monitor_put_number(json, "cross_cluster_latency_p95_ms", or_zero(page->lately.p95_ms));
    monitor_put_number(json, "end_to_end_latency_p95_ms", or_zero(page->lately.p95_ms));
    monitor_put_number(json, "federation_success_rate_percent",
        monitor_success_percent(page->clusters.calls, page->clusters.calls_failed));
    json_end_object(json);
    put_overall(page, json);
    /* Where the reference's own command looks for them. */
    monitor_put_health(json, "overall_health_status", page->clusters.health);
    monitor_put_number(json, "overall_health_score", page->clusters.score);
    json_put_object(json, "performance_summary");
    monitor_put_number(
        json, "total_requests_per_second", or_zero(page->lately.metrics[MONITOR_RATE]));
    monitor_put_number(
        json, "average_cross_system_latency_ms", or_zero(page->lately.metrics[MONITOR_LATENCY]));
    json_put_u64(json, "total_active_correlations", 0);
    json_end_object(json);
    put_collection(page, json);
    json_end_object(json);
}

/* ---- Time series ---- */

static const struct {
    const char *name;
    enum monitor_metric metric;
} series[] = {
    { "health_score", MONITOR_HEALTH_SCORE },
    { "latency_ms", MONITOR_LATENCY },
    { "cross_cluster_latency_ms", MONITOR_LATENCY },
    { "requests_per_second", MONITOR_RATE },
    { "error_rate_percent", MONITOR_FAILED },
    { "active_connections", MONITOR_CONNECTED },
};

/* false: refused. */
static bool
read_number(struct monitor_page *page, const char *name, uint32_t max, uint32_t *value)
{
    struct span text = http_argument(page->arguments, name);
    uint64_t number = 1;
    if (text.size > 0 && (!ascii_read_decimal(text, max, &number) || number == 0)) {
        monitor_refuse(page, 400,
            "duration is a number of hours from 1 to 24, resolution a number of minutes from 1 to "
            "1440");
        return false;
    }
    *value = (uint32_t)number;
    return true;
}

void
monitor_write_series(struct monitor_page *page)
{
    struct json_writer *json = &page->json;
    struct span name = http_argument(page->arguments, "metric");
    struct monitor_range range;
    struct monitor_series points = { .count = 0 };
    name = name.size == 0 ? span_from_text(series[0].name) : name;
    if (!read_number(page, "duration", SERIES_HOURS_MAX, &range.hours) ||
        !read_number(page, "resolution", SERIES_HOURS_MAX * 60, &range.step_minutes)) {
        return;
    }
    for (size_t i = 0; i < COUNT_OF(series); i++) {
        if (span_is(name, series[i].name) &&
            !monitor_totals_series(&page->monitor->totals, series[i].metric, &range,
                page->view->now, page->arena, &points)) {
            monitor_refuse_memory(page);
            return;
        }
    }
    json_put_string(json, "metric", name);
    json_put_u64(json, "duration_hours", range.hours);
    json_put_u64(json, "resolution_minutes", range.step_minutes);
    json_put_u64(json, "data_points", points.count);
    json_put_array(json, "data");
    for (size_t i = 0; i < points.count; i++) {
        json_begin_array(json);
        json_write_seconds(json, points.list[i].at.ns);
        json_write_seconds(json, points.list[i].value.billionths);
        json_end_array(json);
    }
    json_end_array(json);
}
