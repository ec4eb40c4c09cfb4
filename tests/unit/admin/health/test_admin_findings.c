/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_findings.c - bottlenecks, and the alerts that a node makes of them. */
#include "admin/node/admin_node.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* Row 0: each measurement is at its threshold. Row 1: just above it. */
TEST_LOOP(a_measurement_above_its_threshold_is_a_finding, 0, 2)
{
    uint64_t above = (uint64_t)_i;
    struct mem mem;
    struct arena arena;
    static struct admin_history history;
    struct monitor_totals past = { .history = &history };
    struct monitor_connection connections[] = {
        { .is_up = true, .round_trip_ms = monitor_count(500 + above) },
        { .is_retired = true },
    };
    const struct monitor_view view = { .memory_percent = monitor_count(90 + above),
        .connections = connections,
        .connection_count = 2 };
    const struct monitor_note notes[] = {
        { .health_ppm = 0 },
        { .calls = { .cpu_us = (85 + above) * 10000, .ended = 100, .failed = 5 + above } },
    };
    mem_init(&mem, SIZE_MAX);
    arena_init(&arena, &mem);
    monitor_totals_note(&past, &notes[0], (struct instant){ 101 * SEC_NS });
    monitor_totals_note(&past, &notes[1], (struct instant){ 102 * SEC_NS });
    for (uint32_t concern = 0; concern < MONITOR_CONCERN_COUNT; concern++) {
        struct monitor_alerts found;
        ck_assert(monitor_find(&past, &view, (enum monitor_concern)concern, &arena, &found));
        ck_assert_msg(found.count == above, "concern %u", concern);
    }
    arena_destroy(&arena);
    admin_history_free(&history);
}

static json_t *
ask_node(struct admin_node *admin, const char *path, const char *key, json_int_t count)
{
    const struct http_request request = { .path = span_from_text(path) };
    ask_with(admin_serve_monitor, admin, &request);
    json_t *json = answer(200);
    ck_assert_int_eq(number_at(json, key), count);
    return json;
}

TEST(a_node_alerts_when_its_seed_is_unreachable_for_a_minute)
{
    const struct node_config config = {
        .member = { .cluster_id = SPAN("us"),
            .url = SPAN("ws://n:1"),
            .instance_id = SPAN("i"),
            .seeds = LIST(T("ws://nobody:1")),
            .isolation = { .cluster_id = SPAN("us") },
            .function_count_max = 1000,
            .call_timeout_ns = 30 * SEC_NS },
        .request_timeout_ns = 30 * SEC_NS,
        .live.memory_max = (size_t)64 * 1024 * 1024,
    };
    struct node *node = node_create(&config, (struct hash_key){ 1, 2 }, 3, &rig->log);
    struct admin_node admin = { .admin = admin_us.admin, .node = node };
    const struct actions *actions =
        node_step(node, &(struct event){ .kind = EVENT_START }, rig->now);
    ck_assert(actions->count == 1 && actions->list[0].kind == ACTION_DIAL);
    const struct event refused = {
        .kind = EVENT_REFUSED, .port = PORT_CLUSTER, .ticket = actions->list[0].ticket
    };
    (void)node_step(node, &refused, rig->now);
    admin_node_begin_monitor(&admin);
    json_decref(ask_node(&admin, "/alerts", "alert_count", 0));

    rig->now.mono.ns += 60 * SEC_NS;
    json_t *json = ask_node(&admin, "/alerts", "alert_count", 1);
    ck_assert_str_eq(
        text_at(json, "active_alerts.0.message"), "ws://nobody:1: the connection is down");
    ck_assert(admin.monitor.monitor.source.acknowledge(
        &admin, span_from_text(text_at(json, "active_alerts.0.alert_id"))));
    json_decref(json);
    json_decref(ask_node(&admin, "/alerts", "alert_count", 0));
    json_decref(ask_node(&admin, "/alerts/history", "total_alerts", 1));
    admin_monitor_free(&admin.monitor);
    admin_history_free(&admin.history);
    node_free(node);
}
