/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_monitor.c - a bridge as the monitoring pages tell of it, and what they refuse. */
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

static void
open_world(void)
{
    set_up();
    static const struct value_address address = { .host = "::1", .port = 9190, .is_ipv6 = true };
    admin_monitor_add_listener(&admin_us.monitor, "monitoring", "http", &address);
    admin_bridge_begin_monitor(&admin_us);
    alert_book_init(&admin_us.alerts.book, NULL);
    join_both();
    admin_bridge_note_history(&admin_us, rig->now.mono);
    admin_monitor_notice(&admin_us.monitor, &admin_us.admin, rig->now);
}

static void
close_world(void)
{
    alert_book_destroy(&admin_us.alerts.book);
    tear_down();
}

TEST_FIXTURE(open_world, close_world)

static const struct told {
    const char *path;
    const char *query;
    const char *key;
    const char *value; /* as JSON */
} tellings[] = {
    { "/health", "", "federation_health.overall_status", "\"healthy\"" },
    { "/health", "", "federation_health.total_clusters", "2" },
    { "/health/clusters/eu", "", "cluster.node_count", "1" },
    { "/health/summary", "", "health_summary.cluster_details.eu.status", "\"healthy\"" },
    { "/metrics/connections", "", "connections.connections_by_cluster.eu", "1" },
    { "/metrics/transport", "", "transport_health_snapshots.eu.healthy_connections", "1" },
    { "/metrics/rpc", "", "metrics", "null" },
    { "/metrics/unified", "", "unified_metrics.federation.system_type", "\"federation\"" },
    { "/metrics/timeseries", "metric=latency_ms&resolution=5", "resolution_minutes", "5" },
    { "/transport/endpoints", "", "transport_endpoints.assignments.0.endpoint",
        "\"http://[::1]:9190\"" },
    { "/topology", "", "topology.edges.0.target", "\"eu\"" },
    { "/topology", "", "topology.summary.total_edges", "1" },
    { "/topology/paths", "", "routing_paths.total_paths", "1" },
    { "/topology/analysis", "", "analysis.topology_score", "0.0" },
    { "/performance", "", "performance_summary.top_performing_clusters.0", "\"eu\"" },
    { "/performance/clusters/eu", "", "performance.federation_health", "\"healthy\"" },
    { "/performance/trends", "", "trends.latency_trend", "\"insufficient_data\"" },
    { "/config", "", "configuration.policies.active", "1" },
    { "/config/validation", "", "validation.is_valid", "true" },
    { "/config/validation", "", "validation.configuration_version", "\"1\"" },
    { "/routing/trace", "destination=eu", "trace.selected.advertiser", "\"eu\"" },
    { "/routing/trace", "destination=eu", "trace.selected.tiebreakers.0.value", "1" },
    { "/routing/trace", "destination=eu&avoid=x,%20eu,", "trace.selected", "null" },
    { "/routing/trace", "destination=ap", "trace.selected", "null" },
    { "/alerts", "", "alert_count", "0" },
    { "/discovery/lag", "", "lag.resolver_enabled", "false" },
};

TEST_LOOP(pages_tell_what_the_bridge_knows, 0, COUNT_OF(tellings))
{
    const struct told *told = &tellings[_i];
    json_t *json = asked(told->path, told->query);
    char *value = json_dumps(at(json, told->key), JSON_ENCODE_ANY);
    ck_assert_msg(value != NULL, "%s has no %s", told->path, told->key);
    ck_assert_str_eq(value, told->value);
    ck_assert_str_eq(text_at(json, "status"), "ok");
    free(value);
    json_decref(json);
}

static const struct {
    uint16_t status;
    const char *path;
    const char *query;
} refusals[] = {
    { 404, "/health/clusters/ap", "" },
    { 404, "/performance/clusters/ap", "" },
    { 400, "/routing/trace", "" },
    { 400, "/metrics/timeseries", "duration=invalid" },
    { 400, "/metrics/timeseries", "duration=25" },
    { 400, "/metrics/timeseries", "resolution=0" },
    { 400, "/metrics/timeseries", "duration=99999999999999999999999" },
    { 503, "/routing/link-state", "" },
};

TEST_LOOP(what_cannot_be_told_has_a_status_and_a_message, 0, COUNT_OF(refusals))
{
    ask(refusals[_i].path, refusals[_i].query);
    json_t *json = answer(refusals[_i].status);
    ck_assert_str_eq(text_at(json, "status"), "error");
    ck_assert_str_ne(text_at(json, "message"), "(none)");
    json_decref(json);
}

TEST(too_many_clusters_to_avoid_are_refused)
{
    char query[512] = "destination=eu&avoid=";
    for (uint32_t i = 0; i < 65; i++) {
        size_t size = strlen(query);
        (void)snprintf(&query[size], sizeof(query) - size, "a,");
    }
    ask("/routing/trace", query);
    json_decref(answer(400));
}

TEST(a_link_that_the_operator_took_away_harms_no_score)
{
    ck_assert_int_eq(bridge_link_command(admin_us.bridge, 0, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_run(rig);
    json_t *json = asked("/health", "");
    ck_assert_str_eq(text_at(json, "federation_health.overall_status"), "healthy");
    ck_assert_int_eq(number_at(json, "federation_health.unavailable_clusters"), 1);
    json_decref(json);
}

/* As browsers have it. */
#define BROWSER "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"

static const struct {
    const char *path;
    const char *accept;
    bool is_json;
} likings[] = {
    { "/metrics", "", false },
    { "/metrics", "*/*", false },
    { "/metrics", "text/plain;version=0.0.4;q=0.5,*/*;q=0.1", false },
    { "/metrics", "application/json", true },
    { "/metrics", "application/json, text/plain, */*", false },
    { "/", BROWSER, false },
    { "/", "*/*", false },
    { "/", "application/json", true },
    { "/v1/status", "text/html", true },
};

TEST_LOOP(pages_that_were_here_before_stay_unless_json_is_liked_better, 0, COUNT_OF(likings))
{
    const struct http_request request = { .path = span_from_text(likings[_i].path),
        .accept = span_from_text(likings[_i].accept) };
    ask_with(admin_bridge_serve, &admin_us, &request);
    ck_assert_uint_eq(desk.response.status, 200);
    ck_assert((strcmp(desk.response.content_type, "application/json") == 0) == likings[_i].is_json);
}
