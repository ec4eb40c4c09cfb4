/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_health.c - /health: all clusters together, and each by itself. */
#include "admin/monitor/monitor_page.h"

static void
put_cluster(const struct monitor_cluster *cluster, struct json_writer *json)
{
    json_begin_object(json);
    json_put_string(json, "cluster_id", cluster->id);
    monitor_put_health(json, "status", cluster->health);
    monitor_put_number(json, "health_score", cluster->score);
    json_put_u64(json, "node_count", cluster->node_count);
    json_put_u64(json, "active_connections", cluster->connected_count);
    monitor_put_time(json, "last_heartbeat", cluster->heard_at);
    json_end_object(json);
}

/* {id: {…}} */
static void
put_clusters(const struct monitor_clusters *clusters, struct json_writer *json, const char *key)
{
    json_put_object(json, key);
    for (uint32_t i = 0; i < clusters->count; i++) {
        json_write_key_span(json, clusters->list[i].id);
        put_cluster(&clusters->list[i], json);
    }
    json_end_object(json);
}

void
monitor_write_health(struct monitor_page *page)
{
    const struct monitor_clusters *clusters = &page->clusters;
    struct json_writer *json = &page->json;
    json_put_object(json, "federation_health");
    monitor_put_health(json, "overall_status", clusters->health);
    monitor_put_number(json, "health_score", clusters->score);
    json_put_u64(json, "total_clusters", clusters->count);
    json_put_u64(json, "healthy_clusters", clusters->by_health[MONITOR_HEALTHY]);
    json_put_u64(json, "degraded_clusters", clusters->by_health[MONITOR_DEGRADED]);
    json_put_u64(json, "critical_clusters", clusters->by_health[MONITOR_CRITICAL]);
    json_put_u64(json, "unavailable_clusters", clusters->by_health[MONITOR_UNAVAILABLE]);
    json_put_object(json, "connection_health");
    json_put_u64(json, "total_connections", clusters->connection_count);
    json_put_u64(json, "active_connections", clusters->connected_count);
    monitor_put_number(json, "success_rate_percent", clusters->connected_percent);
    json_end_object(json);
    json_put_object(json, "performance");
    monitor_put_number(json, "cross_cluster_latency_p95_ms", page->lately.p95_ms);
    json_put_text(json, "federation_mode", page->view->federation_mode);
    json_end_object(json);
    monitor_put_time(json, "last_updated", page->view->now.wall);
    json_end_object(json);
    if (page->monitor->source.write_workers != NULL) {
        json_write_key(json, "workers");
        page->monitor->source.write_workers(page->monitor->source.owner, json);
    }
    if (page->view->findings.count > 0) {
        monitor_put_alerts(json, "findings", &page->view->findings);
    }
}

void
monitor_write_health_summary(struct monitor_page *page)
{
    const struct monitor_clusters *clusters = &page->clusters;
    struct json_writer *json = &page->json;
    json_put_object(json, "health_summary");
    json_put_object(json, "overall");
    monitor_put_number(json, "health_score", clusters->score);
    monitor_put_health(json, "status", clusters->health);
    json_put_text(json, "federation_mode", page->view->federation_mode);
    json_end_object(json);
    json_put_object(json, "cluster_counts");
    json_put_u64(json, "total", clusters->count);
    for (uint32_t i = 0; i < MONITOR_HEALTH_COUNT; i++) {
        json_put_u64(json, monitor_health_name((enum monitor_health)i), clusters->by_health[i]);
    }
    json_end_object(json);
    json_put_object(json, "connections");
    json_put_u64(json, "total", clusters->connection_count);
    json_put_u64(json, "active", clusters->connected_count);
    monitor_put_number(json, "success_rate_percent", clusters->connected_percent);
    json_end_object(json);
    put_clusters(clusters, json, "cluster_details");
    json_end_object(json);
}

void
monitor_write_health_clusters(struct monitor_page *page)
{
    put_clusters(&page->clusters, &page->json, "clusters");
    json_put_u64(&page->json, "total_clusters", page->clusters.count);
}

void
monitor_write_health_cluster(struct monitor_page *page)
{
    json_write_key(&page->json, "cluster");
    put_cluster(page->cluster, &page->json);
}
