/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_monitor.c - any question to the monitoring pages: "PATH?QUERY", and behind a line break what is posted.
 *
 * Oracles: the answer is JSON, and says in its status whether there is one; nothing asked for takes more than there is.
 */
#include <stdlib.h>

#include "admin/monitor/monitor.h"
#include "core/json/json_scan.h"
#include "tests/support/check_failed.h"

#define T(text_)                                                                                   \
    {                                                                                              \
        (const uint8_t *)(text_), sizeof(text_) - 1                                                \
    }

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct span way[] = { T("ap"), T("eu") };
static struct monitor_connection connections[] = {
    { .endpoint = T("eu"),
        .node_id = T("eu-1"),
        .cluster_id = T("eu"),
        .is_up = true,
        .up_ppm = 950000,
        .calls = 9,
        .calls_failed = 3 },
    { .endpoint = T("ws://a:1") },
};

static struct now
read_clock(const void *owner)
{
    (void)owner;
    return (struct now){ .mono = { 100000 * SEC_NS }, .wall = { (int64_t)(900000 * SEC_NS) } };
}

static bool
fill(void *owner, struct arena *arena, struct monitor_view *view)
{
    (void)owner;
    (void)arena;
    view->cluster_id = SPAN("us");
    view->federation_mode = "strict_isolation";
    view->system = "rpc";
    view->connections = connections;
    view->connection_count = COUNT_OF(connections);
    view->calls.ended = 10;
    return true;
}

static bool
list_paths(void *owner, struct arena *arena, struct text_list *paths, size_t path_max,
    size_t *count, bool *has_unseen)
{
    *has_unseen = false;
    (void)owner;
    (void)arena;
    CHECK(path_max > 0);
    paths[0] = (struct text_list){ .items = way, .count = COUNT_OF(way) };
    *count = 1;
    return true;
}

static bool
list_routes(
    void *owner, struct span destination, struct arena *arena, struct monitor_routes *routes)
{
    (void)owner;
    CHECK(destination.size > 0);
    *routes =
        (struct monitor_routes){ .list = arena_take(arena, sizeof(*routes->list)), .count = 1 };
    CHECK(routes->list != NULL);
    routes->list[0].path = (struct text_list){ .items = way, .count = COUNT_OF(way) };
    return true;
}

static bool
list_alerts(void *owner, bool past, struct arena *arena, struct monitor_alerts *alerts)
{
    (void)owner;
    *alerts =
        (struct monitor_alerts){ .list = arena_take(arena, sizeof(*alerts->list)), .count = past };
    return alerts->list != NULL;
}

static bool
acknowledge(void *owner, struct span alert_id)
{
    (void)owner;
    CHECK(alert_id.size > 0);
    return span_is(alert_id, "a");
}

static struct admin_history history;
static struct monitor monitor = {
    .totals = { .history = &history },
    .source = { .clock = read_clock,
        .fill = fill,
        .list_paths = list_paths,
        .list_routes = list_routes,
        .list_alerts = list_alerts,
        .acknowledge = acknowledge },
};

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span input = span_from(data, size);
    size_t line = span_find(input, '\n');
    size_t path = span_find(span_part(input, 0, line), '?');
    struct mem mem;
    struct buf body;
    struct json_tape tape;
    enum json_kind kind = JSON_KIND_NULL;
    mem_init(&mem, (size_t)64 * 1024 * 1024);
    buf_init(&body, &mem, (size_t)32 * 1024 * 1024);
    json_tape_init(&tape, &mem);
    const struct http_request request = {
        .method = line < size ? HTTP_POST : HTTP_GET,
        .path = span_part(input, 0, path),
        .query = path < line ? span_part(input, path + 1, line - path - 1) : SPAN_NONE,
        .body = line < size ? span_after(input, line + 1) : SPAN_NONE,
    };
    struct http_response response = { .status = 200, .body = &body };
    if (monitor_serve_port(&monitor, &request, &response) == MONITOR_KIND_NONE) {
        CHECK(response.status != 500);
        CHECK(json_check(buf_span(&body), &tape, &kind) == JSON_OK && kind == JSON_KIND_OBJECT);
    } else {
        CHECK(request.method == HTTP_GET && buf_span(&body).size == 0);
    }
    json_tape_destroy(&tape);
    buf_destroy(&body);
    CHECK(mem.used == 0);
    return 0;
}
