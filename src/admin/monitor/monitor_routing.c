/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_routing.c - /routing: by which ways calls reach a cluster, and which one is taken. */
#include "admin/monitor/monitor_page.h"
#include "base/ascii.h"

#define AVOIDED_MAX 64u

static bool
is_space(int character)
{
    return character == ' ';
}

/* "a, b" without what is empty. false: there are too many. */
static bool
read_avoided(const struct monitor_page *page, struct span items[AVOIDED_MAX], uint32_t *count)
{
    struct span left = http_argument(page->arguments, "avoid");
    *count = 0;
    while (left.size > 0) {
        struct span item = ascii_trim(span_take_until(&left, ','), is_space);
        if (item.size > 0 && *count == AVOIDED_MAX) {
            return false;
        }
        if (item.size > 0) {
            items[(*count)++] = item;
        }
    }
    return true;
}

static bool
is_avoided(const struct monitor_route *route, const struct text_list *avoided)
{
    bool found = false;
    for (uint32_t i = 0; i < route->path.count; i++) {
        found = found || text_list_has(avoided, route->path.items[i]);
    }
    return found;
}

static void
put_destination(struct json_writer *json, struct span destination)
{
    json_put_object(json, "destination");
    json_put_string(json, "cluster_id", destination);
    json_end_object(json);
}

static void
put_tiebreaker(struct json_writer *json, const char *name, uint64_t value)
{
    json_begin_object(json);
    json_put_text(json, "name", name);
    json_put_u64(json, "value", value);
    json_end_object(json);
}

/* The routes come in their order: the lower its place, the better a route. */
static void
put_route(struct json_writer *json, const struct monitor_route *route, struct span destination,
    size_t place, const struct text_list *avoided)
{
    json_begin_object(json);
    put_destination(json, destination);
    json_put_string(json, "next_hop", route->path.items[0]);
    json_put_string(json, "advertiser", route->advertiser);
    json_put_object(json, "path");
    monitor_put_texts(json, "hops", &route->path);
    json_end_object(json);
    json_put_object(json, "metrics");
    json_put_u64(json, "hop_count", route->path.count);
    monitor_put_number(json, "latency_ms", route->latency_ms);
    json_put_optional(json, "bandwidth_mbps", SPAN_NONE);
    monitor_put_number(json, "reliability_score", route->reliability);
    json_put_u64(json, "cost_score", route->cost);
    json_end_object(json);
    json_put_u64(json, "score", place);
    json_put_array(json, "tiebreakers");
    put_tiebreaker(json, "functions_served", route->chosen);
    put_tiebreaker(json, "functions", route->functions);
    put_tiebreaker(json, "preference", route->preference);
    json_end_array(json);
    json_put_bool(json, "expired", route->is_stale);
    json_put_optional(
        json, "filtered_reason", is_avoided(route, avoided) ? SPAN("avoid_clusters") : SPAN_NONE);
    json_end_object(json);
}

static void
put_trace(struct monitor_page *page, struct span destination, const struct monitor_routes *routes,
    const struct text_list *avoided)
{
    struct json_writer *json = &page->json;
    size_t selected = 0;
    while (selected < routes->count && is_avoided(&routes->list[selected], avoided)) {
        selected++;
    }
    json_put_object(json, "trace");
    put_destination(json, destination);
    monitor_put_time(json, "evaluated_at", page->view->now.wall);
    monitor_put_texts(json, "avoid_clusters", avoided);
    json_put_array(json, "candidates");
    for (size_t i = 0; i < routes->count; i++) {
        put_route(json, &routes->list[i], destination, i, avoided);
    }
    json_end_array(json);
    if (selected < routes->count) {
        json_write_key(json, "selected");
        put_route(json, &routes->list[selected], destination, selected, avoided);
    } else {
        json_put_optional(json, "selected", SPAN_NONE);
    }
    json_end_object(json);
}

void
monitor_write_trace(struct monitor_page *page)
{
    const struct monitor_source *source = &page->monitor->source;
    struct span destination = http_argument(page->arguments, "destination");
    struct monitor_routes routes = { .count = 0 };
    struct span items[AVOIDED_MAX];
    struct text_list avoided = { .items = items };
    if (destination.size == 0) {
        monitor_refuse(page, 400, "destination is missing: add ?destination=CLUSTER");
    } else if (!read_avoided(page, items, &avoided.count)) {
        monitor_refuse(page, 400, "avoid names too many clusters: 64 at most");
    } else if (!source->list_routes(source->owner, destination, page->arena, &routes)) {
        monitor_refuse_memory(page);
    } else {
        page->has_more |= routes.has_more || routes.count == MONITOR_ROUTES_MAX;
        json_put_string(&page->json, "destination", destination);
        monitor_put_texts(&page->json, "avoid_clusters", &avoided);
        put_trace(page, destination, &routes, &avoided);
    }
}

void
monitor_write_link_state(struct monitor_page *page)
{
    monitor_refuse(page, 503, "there is no link-state routing: paths travel with each function");
}
