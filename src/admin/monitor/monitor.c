/* SPDX-License-Identifier: Apache-2.0 */
/* monitor.c - the list of pages, and what all of them have in common. */
#include "admin/monitor/monitor.h"

#include <stdio.h>
#include <string.h>

#include "admin/monitor/monitor_page.h"
#include "base/build_info.h"

static const struct monitor_entry monitor_entries[] = {
    { .path = "/", .write = monitor_write_index, .is_bare = true },
    { "/live", "Whether the program runs", .kind = MONITOR_KIND_LIVENESS },
    { "/ready", "Whether the program is ready", .kind = MONITOR_KIND_READINESS },
    { "/health", "How well all clusters together are", .write = monitor_write_health },
    { "/health/summary", "The same, with each cluster", .write = monitor_write_health_summary },
    { "/health/clusters", "How well each cluster is", .write = monitor_write_health_clusters },
    { "/health/clusters/{cluster_id}", "How well one cluster is",
        .write = monitor_write_health_cluster },
    { "/metrics", "Calls between clusters, and health", .write = monitor_write_metrics,
        .needs_graph = true },
    { "/metrics/performance", "Rate, times and failures of calls",
        .write = monitor_write_performance, .needs_graph = true },
    { "/metrics/connections", "Connections by cluster", .write = monitor_write_connections },
    { "/metrics/timeseries", "One number over time", .write = monitor_write_series },
    { "/metrics/unified", "The numbers of all systems", .write = monitor_write_unified,
        .needs_graph = true },
    { "/metrics/rpc", "Requests of clients", .write = monitor_write_system, .subject = "rpc" },
    { "/metrics/pubsub", "Topics", .write = monitor_write_system, .subject = "pubsub" },
    { "/metrics/queue", "Queues", .write = monitor_write_system, .subject = "queue" },
    { "/metrics/cache", "Caches", .write = monitor_write_system, .subject = "cache" },
    { "/metrics/transport", "How well each connection is", .write = monitor_write_transport },
    { "/metrics/prometheus", "The metrics for Prometheus", .kind = MONITOR_KIND_PROMETHEUS },
    { "/metrics/persistence", "Snapshots on disk", .write = monitor_write_off,
        .subject = "persistence_snapshots" },
    { "/transport/endpoints", "Ports that the program listens on",
        .write = monitor_write_listeners },
    { "/discovery/summary", "Export of summaries", .write = monitor_write_discovery_summary },
    { "/discovery/cache", "Caches of resolvers", .write = monitor_write_discovery_cache },
    { "/discovery/policy", "Policy of namespaces", .write = monitor_write_discovery_policy },
    { "/discovery/lag", "Age of what resolvers know", .write = monitor_write_discovery_lag },
    { .path = "/dns/metrics", .write = monitor_write_off, .subject = "dns_gateway" },
    { "/topology", "Nodes, clusters and what joins them", .write = monitor_write_topology,
        .needs_graph = true },
    { "/topology/graph", "Nodes, for a drawing", .write = monitor_write_graph, .needs_graph = true,
        .is_bare = true },
    { "/topology/paths", "Paths between clusters", .write = monitor_write_paths,
        .needs_graph = true },
    { "/topology/analysis", "What the topology lacks", .write = monitor_write_analysis,
        .needs_graph = true },
    { "/performance", "Rate, times and failures of calls at a glance",
        .write = monitor_write_performance_summary, .needs_graph = true },
    { "/performance/bottlenecks", "What slows calls down", .write = monitor_write_bottlenecks },
    { "/performance/trends", "Whether numbers rise or fall", .write = monitor_write_trends },
    { "/performance/clusters/{cluster_id}", "Calls to one cluster",
        .write = monitor_write_performance_cluster },
    { "/alerts", "Alerts that fire", .write = monitor_write_alerts },
    { "/alerts/history", "Alerts that fired", .write = monitor_write_past_alerts },
    { "/alerts/acknowledge", "Acknowledge an alert", .write = monitor_acknowledge,
        .kind = MONITOR_KIND_CHANGE },
    { "/config", "The configuration at a glance", .write = monitor_write_configuration },
    { "/config/policies", "Policies in use", .write = monitor_write_policies },
    { "/config/validation", "Errors of the last reload", .write = monitor_write_validation },
    { "/routing/trace", "Ways to a cluster, and the one that is taken",
        .write = monitor_write_trace },
    { "/routing/link-state", "Link-state routing", .write = monitor_write_link_state },
    { "/endpoints", "This list", .write = monitor_write_endpoints },
};

/* ---- Lists of pages ---- */

/* Returns how many there are. */
static uint64_t
write_entries(struct json_writer *json)
{
    uint64_t listed = 0;
    json_put_array(json, "endpoints");
    for (size_t i = 0; i < COUNT_OF(monitor_entries); i++) {
        const struct monitor_entry *entry = &monitor_entries[i];
        if (entry->description != NULL) {
            json_begin_object(json);
            json_put_text(json, "path", entry->path);
            json_put_string(
                json, "method", entry->kind == MONITOR_KIND_CHANGE ? SPAN("POST") : SPAN("GET"));
            json_put_text(json, "description", entry->description);
            json_end_object(json);
            listed++;
        }
    }
    json_end_array(json);
    return listed;
}

void
monitor_write_endpoints(struct monitor_page *page)
{
    uint64_t listed = write_entries(&page->json);
    json_put_u64(&page->json, "total_endpoints", listed);
}

static uint16_t
monitoring_port(const struct monitor_view *view)
{
    for (size_t i = 0; i < view->listener_count; i++) {
        if (strcmp(view->listeners[i].connection_type, "monitoring") == 0) {
            return view->listeners[i].port;
        }
    }
    return 0;
}

void
monitor_write_index(struct monitor_page *page)
{
    const struct monitor_view *view = page->view;
    struct json_writer *json = &page->json;
    json_put_string(json, "service", SPAN("MPREG Federation Monitoring"));
    json_put_string(json, "version", SPAN(BUILD_INFO_VERSION));
    json_put_text(json, "federation_mode", view->federation_mode);
    json_put_string(json, "cluster_id", view->cluster_id);
    json_put_u64(json, "monitoring_port", monitoring_port(view));
    (void)write_entries(json);
    monitor_put_time(json, "timestamp", view->now.wall);
}

/* ---- One page ---- */

/* The page for this path; NULL: there is none. What stands for {…} is *item. */
static const struct monitor_entry *
find_entry(struct span path, struct span *item)
{
    for (size_t i = 0; i < COUNT_OF(monitor_entries); i++) {
        const char *written = monitor_entries[i].path;
        size_t fixed = strcspn(written, "{");
        struct span start = span_from(written, fixed);
        bool has_item = written[fixed] != '\0';
        *item = has_item && path.size > fixed ? span_after(path, fixed) : SPAN_NONE;
        if (span_equal(path, start) ? !has_item : item->size > 0 && span_starts_with(path, start)) {
            return &monitor_entries[i];
        }
    }
    return NULL;
}

enum monitor_kind
monitor_kind_of(struct span path)
{
    struct span item;
    const struct monitor_entry *entry = find_entry(path, &item);
    return entry == NULL ? MONITOR_KIND_NONE : entry->kind;
}

/* false: no memory. */
static bool
make_graph(struct monitor_page *page)
{
    const struct monitor_source *source = &page->monitor->source;
    struct text_list *paths = arena_take(page->arena, MONITOR_PATHS_MAX * sizeof(*paths));
    size_t count = 0;
    bool is_made = paths != NULL &&
                   source->list_paths(source->owner, page->arena, paths, MONITOR_PATHS_MAX, &count,
                       &page->has_more) &&
                   monitor_graph_make(&page->clusters, paths, count, page->arena, &page->graph);
    page->has_more |= count == MONITOR_PATHS_MAX || page->graph.count == MONITOR_CLUSTERS_MAX;
    return is_made;
}

/* Ask the program, and note what it says, so that what has just happened is seen. */
static bool
take_view(struct monitor *monitor, struct arena *arena, struct monitor_page *page,
    struct monitor_view *view)
{
    const struct monitor_source *source = &monitor->source;
    if (!source->fill(source->owner, arena, view) ||
        !monitor_clusters_make(view, arena, &page->clusters)) {
        return false;
    }
    const struct monitor_note note = {
        .calls = view->calls,
        .health_ppm = page->clusters.score_ppm,
        .connected_count = page->clusters.connected_count,
    };
    monitor_totals_note(&monitor->totals, &note, view->now.mono);
    if (source->update_alerts != NULL) {
        source->update_alerts(source->owner, view, arena);
    }
    return true;
}

void
monitor_notice(struct monitor *monitor)
{
    struct mem mem;
    struct arena arena;
    if (monitor->totals.round == monitor->totals.history->round) {
        return;
    }
    monitor->totals.round = monitor->totals.history->round;
    struct monitor_view view = { .now = monitor->source.clock(monitor->source.owner) };
    struct monitor_page page = { .monitor = monitor };
    mem_init(&mem, MONITOR_MEMORY_MAX);
    arena_init(&arena, &mem);
    (void)take_view(
        monitor, &arena, &page, &view); /* without memory, the next note covers both slots */
    arena_destroy(&arena);
}

static struct monitor_refusal
answer(struct monitor *monitor, const struct http_request *request, struct arena *arena,
    struct buf *body)
{
    struct monitor_view view = { .now = monitor->source.clock(monitor->source.owner) };
    struct http_arguments arguments;
    struct monitor_page page = { .monitor = monitor,
        .view = &view,
        .arguments = &arguments,
        .body = request->body,
        .arena = arena,
        .json = json_write_into(body) };
    struct span item;
    const struct monitor_entry *entry = find_entry(request->path, &item);
    if (entry == NULL) {
        return (struct monitor_refusal){ 404, "no such page; see /endpoints" };
    }
    bool is_change = entry->kind == MONITOR_KIND_CHANGE;
    if (request->method != (is_change ? HTTP_POST : HTTP_GET)) {
        return (struct monitor_refusal){ 405, is_change ? "this page changes something: use POST"
                                                        : "this page is read-only: use GET" };
    }
    if (!http_arguments_read(request->query, &arguments)) {
        return (
            struct monitor_refusal){ 400, "the query has a broken escape or too many arguments" };
    }
    if (!take_view(monitor, arena, &page, &view) || (entry->needs_graph && !make_graph(&page))) {
        return (struct monitor_refusal){ 500, "no memory for the answer" };
    }
    page.cluster = item.size > 0 ? monitor_clusters_find(&page.clusters, item) : NULL;
    if (item.size > 0 && page.cluster == NULL) {
        return (struct monitor_refusal){ 404, "there is no such cluster; see /health/clusters" };
    }
    page.subject = entry->subject;
    page.lately = monitor_totals_summary(&monitor->totals, MONITOR_LATELY_NS);
    json_begin_object(&page.json);
    if (!entry->is_bare) {
        json_put_string(&page.json, "status", SPAN("ok"));
    }
    entry->write(&page);
    if (page.has_more) {
        json_put_bool(&page.json, "more", true);
    }
    if (!entry->is_bare) {
        monitor_put_time(&page.json, "timestamp", view.now.wall);
    }
    json_end_object(&page.json);
    return page.refusal;
}

static void
add_header(struct http_response *response, const char *name, const char *value)
{
    CHECK(response->header_count < HTTP_HEADER_COUNT_MAX);
    response->headers[response->header_count++] =
        (struct http_header){ .name = name, .value = value };
}

void
monitor_serve(
    struct monitor *monitor, const struct http_request *request, struct http_response *response)
{
    struct mem mem;
    struct arena arena;
    const struct monitor_source *source = &monitor->source;
    struct instant began = source->clock(source->owner).mono;
    mem_init(&mem, MONITOR_MEMORY_MAX);
    arena_init(&arena, &mem);
    struct monitor_refusal refusal = answer(monitor, request, &arena, response->body);
    if (refusal.status != 0) {
        buf_reset(response->body);
        response->status = refusal.status;
        struct json_writer json = json_write_into(response->body);
        json_begin_object(&json);
        json_put_string(&json, "status", SPAN("error"));
        json_put_text(&json, "message", refusal.message);
        json_end_object(&json);
    }
    arena_destroy(&arena);
    response->content_type = "application/json";
    buf_add_u8(response->body, '\n');
    uint64_t took_us = instant_between(began, source->clock(source->owner).mono) / US_NS;
    (void)snprintf(response->room, sizeof(response->room), "%u.%03u", (unsigned)(took_us / 1000),
        (unsigned)(took_us % 1000));
    add_header(response, "x-response-time-ms", response->room);
    add_header(response, "x-monitoring-system", "MPREG-Federation-Monitor");
}

enum monitor_kind
monitor_serve_port(
    struct monitor *monitor, const struct http_request *request, struct http_response *response)
{
    add_header(response, "access-control-allow-origin", "*");
    add_header(response, "access-control-allow-methods", "GET, POST, OPTIONS");
    add_header(response, "access-control-allow-headers", "Content-Type");
    if (request->method == HTTP_OPTIONS) {
        return MONITOR_KIND_NONE;
    }
    if (request->method == HTTP_GET && span_is(request->path, "/metrics") &&
        http_accept_prefers(request->accept, "text/plain", "application/json")) {
        return MONITOR_KIND_PROMETHEUS;
    }
    struct span item;
    const struct monitor_entry *entry = find_entry(request->path, &item);
    if (request->method == HTTP_GET && entry != NULL && entry->write == NULL) {
        return entry->kind;
    }
    monitor_serve(monitor, request, response);
    return MONITOR_KIND_NONE;
}
