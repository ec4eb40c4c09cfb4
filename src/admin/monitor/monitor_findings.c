/* SPDX-License-Identifier: Apache-2.0 */
/* monitor_findings.c - measurements beyond their thresholds: the bottlenecks of both daemons, and a node's alerts. */
#include "admin/monitor/monitor.h"

/* The thresholds at which the reference reports an error. */
#define CPU_PERCENT_MAX    85u
#define MEMORY_PERCENT_MAX 90u
#define FAILED_PERCENT_MAX 5u
#define ROUND_TRIP_MS_MAX  500u

static void
add_if_above(
    const struct monitor_view *view, struct monitor_alerts *found, struct monitor_alert alert)
{
    if (alert.value.known && alert.value.billionths > alert.limit.billionths) {
        alert.id = alert.metric;
        alert.severity = SPAN("error");
        alert.at = view->now.wall;
        alert.cluster_id = alert.cluster_id.size > 0 ? alert.cluster_id : view->cluster_id;
        alert.node_id = alert.node_id.size > 0 ? alert.node_id : view->node_id;
        found->list[found->count++] = alert;
    }
}

static struct monitor_alert
measure(struct span metric, struct monitor_number value, uint32_t limit, struct span message)
{
    return (struct monitor_alert){
        .metric = metric, .value = value, .limit = monitor_count(limit), .message = message
    };
}

static struct monitor_alert
measure_connection(const struct monitor_connection *connection)
{
    struct monitor_alert alert =
        connection->is_up ? measure(SPAN("latency_ms"), connection->round_trip_ms,
                                ROUND_TRIP_MS_MAX, SPAN("the round trip is slow"))
                          : measure(SPAN("connection_down"), monitor_count(!connection->is_retired),
                                0, SPAN("the connection is down"));
    alert.cluster_id = connection->cluster_id;
    alert.node_id = connection->endpoint;
    return alert;
}

bool
monitor_find(const struct monitor_totals *totals, const struct monitor_view *view,
    enum monitor_concern concern, struct arena *arena, struct monitor_alerts *found)
{
    const struct monitor_summary lately = monitor_totals_summary(totals, MONITOR_LATELY_NS);
    *found = (struct monitor_alerts){ .list = arena_take(arena,
                                          (view->connection_count + 1) * sizeof(*found->list)) };
    if (found->list == NULL) {
        return false;
    }
    switch (concern) {
    case MONITOR_CONCERN_CPU:
        add_if_above(view, found,
            measure(SPAN("cpu_usage_percent"), lately.cpu_percent, CPU_PERCENT_MAX,
                SPAN("the event loop uses most of its core")));
        break;
    case MONITOR_CONCERN_MEMORY:
        add_if_above(view, found,
            measure(SPAN("memory_usage_percent"), view->memory_percent, MEMORY_PERCENT_MAX,
                SPAN("most of memory_max is in use")));
        break;
    case MONITOR_CONCERN_NETWORK:
        for (size_t i = 0; i < view->connection_count; i++) {
            add_if_above(view, found, measure_connection(&view->connections[i]));
        }
        break;
    case MONITOR_CONCERN_CALLS:
        add_if_above(view, found,
            measure(SPAN("error_rate_percent"), lately.metrics[MONITOR_FAILED], FAILED_PERCENT_MAX,
                SPAN("many calls fail")));
        break;
    }
    return true;
}
