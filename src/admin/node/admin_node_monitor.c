/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_node_monitor.c - a node as the monitoring pages see it. Of other clusters it knows which functions come from there,
 * and by which node of its own cluster: a bridge.
 */
#include <stdio.h>
#include <string.h>

#include "admin/node/admin_node.h"
#include "admin/node/admin_workers.h"
#include "policy/advertisement.h"

/* Functions that are looked at for one answer, so that it keeps nobody waiting. */
#define FUNCTIONS_SEEN_MAX 50000u

static bool
fill(void *owner, struct arena *arena, struct monitor_view *view)
{
    const struct admin_node *admin = owner;
    const struct node_stats stats = node_stats(admin->node);
    uint64_t ended = stats.requests - stats.requests_open;
    view->system = "rpc";
    view->caller_count = stats.member.connections_by_state[PEER_CLIENT];
    view->calls.ended = ended;
    view->calls.failed = stats.requests_failed < ended ? stats.requests_failed : ended;
    view->calls.sum_ns = stats.request_sum_ns;
    view->calls.timed = admin_sum(stats.request_times, LATENCY_BUCKET_COUNT);
    memcpy(view->calls.times, stats.request_times, sizeof(view->calls.times));
    view->has_topics = true;
    view->subscriptions = stats.topics.subscriptions_local;
    view->calls.messages = stats.topics.published + stats.topics.received;
    view->calls.deliveries = stats.topics.notified + stats.topics.sent;
    view->calls.deliveries_dropped = admin_sum(stats.topics.drops, TOPICS_DROP_COUNT);
    return admin_monitor_fill(
               &admin->monitor, &admin->admin, node_member(admin->node), 0, arena, view) &&
           admin_workers_fill_findings(admin->workers, arena, view);
}

/* ---- Other clusters ---- */

/* Where a function comes from; empty: from our own cluster. */
static struct span
read_origin(const struct function_endpoint *endpoint)
{
    struct span mark = SPAN(ADVERTISEMENT_TAG_ORIGIN);
    for (uint32_t i = 0; i < endpoint->tags.count; i++) {
        if (span_starts_with(endpoint->tags.items[i], mark)) {
            return span_after(endpoint->tags.items[i], mark.size);
        }
    }
    return SPAN_NONE;
}

/* The first route by this node, which is begun if there is none; NULL: there are too many. */
static struct monitor_route *
ensure_route(struct monitor_routes *routes, size_t max, struct span node_id, struct span origin)
{
    for (size_t i = 0; i < routes->count; i++) {
        struct monitor_route *route = &routes->list[i];
        if (span_equal(route->advertiser, node_id) && span_equal(route->path.items[0], origin)) {
            return route;
        }
    }
    return routes->count == max ? NULL : &routes->list[routes->count++];
}

/* From this cluster, or from all when it is empty: one route for each bridge that has functions of it. false: no memory. */
static bool
collect_routes(const struct admin_node *admin, struct span destination, struct arena *arena,
    size_t max, struct monitor_routes *routes)
{
    const struct catalog *catalog = member_catalog(node_member(admin->node));
    const struct catalog_entry *entry;
    size_t cursor = 0;
    *routes = (struct monitor_routes){ .list = arena_take(arena, max * sizeof(*routes->list)) };
    for (uint32_t seen = 0; routes->list != NULL && seen < FUNCTIONS_SEEN_MAX &&
                            (entry = catalog_next(catalog, &cursor)) != NULL;
         seen++) {
        const struct function_endpoint endpoint = catalog_endpoint(entry);
        struct span origin = read_origin(&endpoint);
        if (origin.size == 0 || (destination.size > 0 && !span_equal(origin, destination))) {
            continue;
        }
        struct monitor_route *route = ensure_route(routes, max, endpoint.key.node_id, origin);
        if (route != NULL && route->functions == 0) {
            struct span *items = arena_take(arena, sizeof(*items));
            if (items == NULL) {
                return false;
            }
            *items = origin;
            route->advertiser = endpoint.key.node_id;
            route->path = (struct text_list){ .items = items, .count = 1 };
        }
        if (route != NULL) {
            route->functions++;
            route->chosen++;
        }
    }
    return routes->list != NULL;
}

static bool
list_paths(void *owner, struct arena *arena, struct text_list *paths, size_t path_max,
    size_t *count, bool *has_unseen)
{
    struct monitor_routes routes;
    bool done = collect_routes(owner, SPAN_NONE, arena, path_max, &routes);
    *count = done ? routes.count : 0;
    *has_unseen = done && routes.has_more;
    for (size_t i = 0; i < *count; i++) {
        paths[i] = routes.list[i].path;
    }
    return done;
}

static bool
list_routes(
    void *owner, struct span destination, struct arena *arena, struct monitor_routes *routes)
{
    return collect_routes(owner, destination, arena, MONITOR_ROUTES_MAX, routes);
}

/* ---- The rest ---- */

/* A finding becomes an alert when it has lasted for so long. */
#define ALERT_AFTER_NS (60 * SEC_NS)

static void
report_workers(struct alert_book *alerts, const struct monitor_view *view)
{
    for (size_t i = 0; i < view->findings.count; i++) {
        const struct monitor_alert *finding = &view->findings.list[i];
        struct reason message;
        reason_set(&message, "%.*s", SPAN_ARGS(finding->message));
        const struct alert_fault fault = { .rule = finding->metric,
            .subject = finding->id,
            .condition = "worker_down",
            .severity = "error",
            .for_ns = ALERT_AFTER_NS,
            .value_billionths = finding->value.billionths,
            .message = message.text };
        alert_book_tell(alerts, &fault, view->now);
    }
}

static void
update_alerts(void *owner, const struct monitor_view *view, struct arena *arena)
{
    struct admin_monitor *monitor = &((struct admin_node *)owner)->monitor;
    for (uint32_t concern = 0; concern < MONITOR_CONCERN_COUNT; concern++) {
        struct monitor_alerts found;
        char message[ALERT_MESSAGE_SIZE_MAX + 1];
        if (!monitor_find(
                &monitor->monitor.totals, view, (enum monitor_concern)concern, arena, &found)) {
            return;
        }
        if (found.count == 0) {
            continue;
        }
        /* One alert for all peers: a node that is cut off loses hundreds of them at once. */
        const struct monitor_alert *first = &found.list[0];
        (void)snprintf(message, sizeof(message), "%.*s%s: %.*s", SPAN_ARGS(first->node_id),
            found.count > 1 ? " and others" : "", SPAN_ARGS(first->message));
        const struct alert_fault fault = {
            .rule = first->metric,
            .subject = SPAN("node"),
            .condition = (const char *)first->metric.data,
            .severity = (const char *)first->severity.data,
            .for_ns = ALERT_AFTER_NS,
            .value_billionths = first->value.billionths,
            .limit_billionths = first->limit.billionths,
            .message = message,
        };
        alert_book_tell(&monitor->node_alerts, &fault, view->now);
    }
    report_workers(&monitor->node_alerts, view);
    alert_book_end_round(&monitor->node_alerts, view->now);
}

static bool
list_alerts(void *owner, bool past, struct arena *arena, struct monitor_alerts *alerts)
{
    const struct admin_node *admin = owner;
    const struct member_config *config = member_config_of(node_member(admin->node));
    return admin_monitor_list_alerts(
        &admin->monitor.node_alerts, config->cluster_id, config->url, past, arena, alerts);
}

static bool
acknowledge(void *owner, struct span alert_id)
{
    struct admin_node *admin = owner;
    return alert_book_acknowledge(&admin->monitor.node_alerts, alert_id, admin_now(owner).wall) !=
           NULL;
}

static void
write_workers(void *owner, struct json_writer *json)
{
    const struct admin_node *admin = owner;
    struct mem mem;
    struct buf text;
    mem_init(&mem, MONITOR_MEMORY_MAX);
    buf_init(&text, &mem, MONITOR_MEMORY_MAX);
    bool is_whole = admin_dump(&text, admin_workers_list(admin->workers));
    json_write_raw(json, is_whole ? buf_span(&text) : SPAN("null"));
    buf_destroy(&text);
}

static void
write_namespaces(void *owner, struct json_writer *json)
{
    const struct admin_node *admin = owner;
    namespaces_write_status(node_namespaces(admin->node), json);
}

static void
write_summary_export(void *owner, struct json_writer *json)
{
    const struct admin_node *admin = owner;
    summary_export_write_status(admin->node, json);
}

static void
write_summary_cache(void *owner, struct json_writer *json)
{
    const struct admin_node *admin = owner;
    summary_cache_write_status(admin->node, json);
}

static void
write_export_lag(void *owner, struct json_writer *json)
{
    const struct admin_node *admin = owner;
    summary_export_write_lag(admin->node, json, admin_now(owner).wall);
}

void
admin_node_begin_monitor(struct admin_node *admin)
{
    admin->monitor.monitor.totals.history = &admin->history;
    admin->monitor.monitor.source = (struct monitor_source){
        .owner = admin,
        .clock = admin_now,
        .fill = fill,
        .list_paths = list_paths,
        .list_routes = list_routes,
        .list_alerts = list_alerts,
        .acknowledge = acknowledge,
        .update_alerts = update_alerts,
        .write_workers = write_workers,
        .write_namespaces = write_namespaces,
        .write_summary_export = write_summary_export,
        .write_summary_cache = write_summary_cache,
        .write_export_lag = write_export_lag,
    };
    alert_book_init(&admin->monitor.node_alerts, member_log(node_member(admin->node)));
    admin->admin.monitor = &admin->monitor.monitor;
    admin->admin.serve_metrics = admin_node_serve_metrics;
    admin->admin.serve_ready = admin_node_serve_ready;
}
