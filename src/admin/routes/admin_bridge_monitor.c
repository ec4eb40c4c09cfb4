/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_bridge_monitor.c - a bridge as the monitoring pages see it. Their clusters are federations: ours, those that links
 * lead to, and those behind them.
 */
#include <stdlib.h>

#include "admin/store/admin_state_parts.h"
#include "admin/views/admin_bridge.h"
#include "admin/views/earlier_figures.h"

#define PPM 1000000u

/* Imports that are looked at for one answer, so that it keeps nobody waiting. */
#define IMPORTS_SEEN_MAX 50000u

/* ---- Links ---- */

/* Refusals, timeouts, and errors of the function. */
static uint64_t
count_failed(const struct bridge_call_stats *calls)
{
    return admin_bridge_refused(calls) + calls->by_result[CALL_RESULT_FAILED];
}

static void
add_calls(struct monitor_counts *counts, const struct bridge_call_stats *calls)
{
    counts->ended += admin_sum(calls->by_result, CALL_RESULT_COUNT);
    counts->failed += count_failed(calls);
    counts->timed += admin_sum(calls->buckets, COUNT_OF(calls->buckets));
    counts->sum_ns += calls->sum_ns;
}

/* How long ago the far side was heard, by our own clock. */
static struct wall
heard_at(const struct bridge_link_stats *link, struct now now)
{
    struct instant heard = link->session->heard_at;
    int64_t ago_ns = (int64_t)instant_between(heard, now.mono);
    return (struct wall){ .ns = heard.ns == 0 ? 0 : now.wall.ns - ago_ns };
}

static struct monitor_connection
describe_link(
    const struct admin_bridge *admin, const struct bridge_link_stats *link, struct now now)
{
    const struct link_session_stats *session = link->session;
    /* That it was not there before its first session says nothing about it. */
    uint32_t up_ppm = session->flaps == 0 ? PPM
                                          : admin_state_availability_ppm(
                                                admin, link, LINK_WINDOW_5_MINUTES, now.mono);
    return (struct monitor_connection){
        .endpoint = link->name,
        .node_id = link->far_bridge,
        .cluster_id = link->federation,
        .is_up = link->state == LINK_UP,
        .is_doubted = link->doubted || link->damped || link->diverged_ns > 0,
        .is_retired = link->disabled || link->drained,
        .up_ppm = up_ppm,
        .round_trip_ms = session->rtt_ns == 0 ? (struct monitor_number){ .known = false }
                                              : monitor_ms(session->rtt_ns),
        .heard_at = heard_at(link, now),
        .calls = admin_sum(link->counters.to_link.by_result, CALL_RESULT_COUNT) +
                 admin_sum(link->counters.from_link.by_result, CALL_RESULT_COUNT),
        .calls_failed =
            count_failed(&link->counters.to_link) + count_failed(&link->counters.from_link),
    };
}

/* Behind the nodes of our cluster; there is room for them. */
static void
add_links(const struct admin_bridge *admin, struct monitor_view *view)
{
    uint64_t count = 0;
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct bridge_link_stats link = bridge_link_stats(admin->bridge, i);
        view->connections[view->connection_count++] = describe_link(admin, &link, view->now);
        add_calls(&view->calls, &link.counters.to_link);
        add_calls(&view->calls, &link.counters.from_link);
        view->breakers_opened += link.counters.breakers_opened;
        view->caller_count += link.state == LINK_UP;
        view->configuration.policies_active += rib_policy(bridge_rib(admin->bridge), i) != NULL;
        count++;
    }
    view->configuration.policies = count;
    view->configuration.compliance_percent =
        monitor_share(view->configuration.policies_active, count, 100);
}

static struct span
federation_of(const struct monitor_view *view, struct span link)
{
    for (size_t i = 0; link.size > 0 && i < view->connection_count; i++) {
        if (span_equal(view->connections[i].endpoint, link)) {
            return view->connections[i].cluster_id;
        }
    }
    return view->cluster_id;
}

/* The texts borrow from the list of the last round. false: no memory. */
static bool
add_findings(const struct admin_bridge *admin, struct arena *arena, struct monitor_view *view)
{
    const struct findings *findings = &admin->alerts.findings;
    struct monitor_alerts *found = &view->findings;
    found->list = arena_take(arena, findings->shown.item_count * sizeof(*found->list));
    FINDINGS_EACH (finding, findings) {
        if (found->list != NULL && finding->severity >= FINDING_SEVERITY_WARNING) {
            found->list[found->count++] = (struct monitor_alert){
                .id = span_from_text(finding->alert),
                .severity = finding->severity == FINDING_SEVERITY_FAILED ? SPAN("critical")
                                                                         : SPAN("warning"),
                .metric = span_from_text(finding->id),
                .cluster_id = federation_of(view, span_from_text(finding->link)),
                .node_id = admin->name,
                .at = findings->now.wall,
                .message = span_from_text(finding->cause),
            };
        }
    }
    return found->list != NULL;
}

static bool
fill(void *owner, struct arena *arena, struct monitor_view *view)
{
    const struct admin_bridge *admin = owner;
    if (!admin_monitor_fill(&admin->monitor, &admin->admin, bridge_member(admin->bridge),
            bridge_link_count(admin->bridge), arena, view)) {
        return false;
    }
    view->cluster_id = admin->federation;
    view->system = "federation";
    add_links(admin, view);
    if (admin->state != NULL) {
        usage_read_times(&admin->state->usage, view->calls.times);
    }
    return add_findings(admin, arena, view);
}

/* ---- Paths and routes ---- */

static bool
list_paths(void *owner, struct arena *arena, struct text_list *paths, size_t path_max,
    size_t *count, bool *has_unseen)
{
    *has_unseen = admin_bridge_has_unseen_paths(bridge_rib(((struct admin_bridge *)owner)->bridge));
    *count = admin_bridge_list_paths(owner, arena->mem, paths, path_max);
    return true;
}

/* A route, and what it is found by. */
struct way {
    uint32_t link;
    struct text_list path; /* the origin first */
    struct monitor_route *route;
};

static struct way *
find_way(struct way *ways, size_t count, uint32_t link, const struct text_list *path)
{
    for (size_t i = 0; i < count; i++) {
        if (ways[i].link == link && text_list_equal(&ways[i].path, path)) {
            return &ways[i];
        }
    }
    return NULL;
}

/* false: no memory. */
static bool
begin_route(const struct admin_bridge *admin, const struct way *way,
    const struct advertisement *out, struct arena *arena)
{
    const struct bridge_link_stats link = bridge_link_stats(admin->bridge, way->link);
    const struct monitor_connection connection = describe_link(admin, &link, admin_now(admin));
    struct span *items = arena_take(arena, way->path.count * sizeof(*items));
    for (uint32_t i = 0; items != NULL && i < way->path.count; i++) {
        items[i] = way->path.items[way->path.count - 1 - i];
    }
    *way->route = (struct monitor_route){
        .advertiser = link.name,
        .path = { .items = items, .count = way->path.count },
        .latency_ms = connection.round_trip_ms,
        .reliability = monitor_share(connection.is_up ? connection.up_ppm : 0, PPM, 1),
        .cost = out->cost,
        .preference = out->preference,
    };
    return items != NULL;
}

struct search {
    const struct admin_bridge *admin;
    struct span destination;
    struct arena *arena;
    struct way *ways;
    struct monitor_routes *routes;
};

/* false: no memory. */
static bool
add_import(const struct search *search, const struct rib_import *import)
{
    const struct rib *rib = bridge_rib(search->admin->bridge);
    struct monitor_routes *routes = search->routes;
    if (import->state != RIB_IMPORT_CANDIDATE) {
        return true;
    }
    const struct advertisement out = rib_import_out(import);
    if (out.path.count == 0 || !span_equal(out.path.items[0], search->destination)) {
        return true;
    }
    struct way *way = find_way(search->ways, routes->count, rib_import_link(import), &out.path);
    if (way == NULL && routes->count == MONITOR_ROUTES_MAX) {
        return true;
    }
    if (way == NULL) {
        way = &search->ways[routes->count];
        *way = (struct way){ rib_import_link(import), out.path, &routes->list[routes->count] };
        routes->count++;
        if (!begin_route(search->admin, way, &out, search->arena)) {
            return false;
        }
    }
    way->route->functions++;
    way->route->chosen += import->offer != NULL && import->offer->chosen == import;
    way->route->is_stale = rib_import_is_stale(rib, import);
    return true;
}

/* The one that most functions are called by now comes first, then the shorter and the cheaper one. */
static int
compare_routes(const void *a, const void *b)
{
    const struct monitor_route *first = a;
    const struct monitor_route *second = b;
    const struct {
        uint64_t of_first; /* the lower one comes first */
        uint64_t of_second;
    } steps[] = {
        { second->chosen, first->chosen },
        { first->path.count, second->path.count },
        { first->cost, second->cost },
        { second->functions, first->functions },
    };
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        if (steps[i].of_first != steps[i].of_second) {
            return steps[i].of_first < steps[i].of_second ? -1 : 1;
        }
    }
    return 0;
}

static bool
list_routes(
    void *owner, struct span destination, struct arena *arena, struct monitor_routes *routes)
{
    const struct admin_bridge *admin = owner;
    const struct search search = {
        .admin = admin,
        .destination = destination,
        .arena = arena,
        .ways = arena_take(arena, MONITOR_ROUTES_MAX * sizeof(struct way)),
        .routes = routes,
    };
    uint32_t seen = 0;
    bool done = search.ways != NULL;
    *routes = (struct monitor_routes){ .list = arena_take(
                                           arena, MONITOR_ROUTES_MAX * sizeof(*routes->list)) };
    done = done && routes->list != NULL;
    ADMIN_EACH_SESSION (admin, id) {
        const struct rib_import *import;
        size_t cursor = 0;
        while (done && seen < IMPORTS_SEEN_MAX &&
               (import = rib_each_import(bridge_rib(admin->bridge), id, &cursor)) != NULL) {
            seen++;
            done = add_import(&search, import);
        }
    }
    routes->has_more = seen == IMPORTS_SEEN_MAX;
    if (done) {
        qsort(routes->list, routes->count, sizeof(*routes->list), compare_routes);
    }
    return done;
}

/* ---- The rest ---- */

static bool
list_alerts(void *owner, bool past, struct arena *arena, struct monitor_alerts *alerts)
{
    const struct admin_bridge *admin = owner;
    return admin_monitor_list_alerts(
        &admin->alerts.book, admin->federation, admin->name, past, arena, alerts);
}

static bool
acknowledge(void *owner, struct span alert_id)
{
    struct admin_bridge *admin = owner;
    return alert_book_acknowledge(&admin->alerts.book, alert_id, admin_now(owner).wall) != NULL;
}

void
admin_bridge_begin_monitor(struct admin_bridge *admin)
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
    };
    admin->admin.monitor = &admin->monitor.monitor;
    admin->admin.serve_metrics = admin_bridge_serve_metrics;
    admin->admin.serve_ready = admin_bridge_serve_ready;
}
