/* SPDX-License-Identifier: Apache-2.0 */
/* test_monitor_limits.c - a monitoring page says when a limit may have left something out. */
#include "admin/common/admin_json.h"
#include "admin/monitor/monitor.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct limit_case {
    const char *path;
    size_t path_count;
    bool has_unseen;
    bool has_more;
} cases[] = {
    { "/topology", 1, false, false },
    { "/topology", MONITOR_PATHS_MAX, false, true },
    { "/topology", 1, true, true },
    { "/routing/trace", 1, false, false },
    { "/routing/trace", 1, true, true },
};

static const struct limit_case *tried;

static struct now
read_clock(const void *)
{
    return (struct now){ .mono = { 100 * SEC_NS }, .wall = { 100 * SEC_NS } };
}

static bool
fill(void *, struct arena *, struct monitor_view *view)
{
    *view = (struct monitor_view){ .now = view->now,
        .cluster_id = SPAN("us"),
        .federation_mode = "strict_isolation",
        .system = "rpc" };
    return true;
}

static bool
list_paths(void *, struct arena *, struct text_list *paths, size_t, size_t *count, bool *has_unseen)
{
    static struct span origin;
    origin = SPAN("eu");
    for (*count = 0; *count < tried->path_count; ++*count) {
        paths[*count] = (struct text_list){ &origin, 1 };
    }
    *has_unseen = tried->has_unseen;
    return true;
}

static bool
list_routes(void *, struct span, struct arena *, struct monitor_routes *routes)
{
    *routes = (struct monitor_routes){ .has_more = tried->has_unseen };
    return true;
}

TEST_LOOP(a_page_that_a_limit_has_cut_says_so, 0, COUNT_OF(cases))
{
    static struct admin_history history;
    static struct monitor monitor = { .totals.history = &history,
        .source = { .clock = read_clock,
            .fill = fill,
            .list_paths = list_paths,
            .list_routes = list_routes } };
    struct mem mem;
    struct buf body;
    tried = &cases[_i];
    mem_init(&mem, SIZE_MAX);
    buf_init(&body, &mem, (size_t)1024 * 1024);
    const struct http_request request = {
        .method = HTTP_GET, .path = span_from_text(tried->path), .query = SPAN("destination=eu")
    };
    struct http_response response = { .status = 200, .body = &body };
    ck_assert_int_eq(monitor_serve_port(&monitor, &request, &response), MONITOR_KIND_NONE);
    json_t *answer = admin_parse(buf_span(&body));
    ck_assert_uint_eq(response.status, 200);
    ck_assert_ptr_nonnull(answer);
    ck_assert(json_is_true(json_object_get(answer, "more")) == tried->has_more);
    json_decref(answer);
    buf_destroy(&body);
}
