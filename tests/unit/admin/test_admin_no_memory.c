/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_no_memory.c - whichever allocation of jansson fails, an answer is whole or an error. */
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

static struct log quiet = { .level = LOG_LEVEL_ERROR };
static const struct config_alerts alerts = { .enabled = true };

/* The allocation with this number fails; 0: none. */
static size_t failing_number;
static size_t allocation_count;

static void *
allocate(size_t size)
{
    return ++allocation_count == failing_number ? NULL : malloc(size);
}

static void
fail_allocation(size_t number)
{
    failing_number = number;
    allocation_count = 0;
}

/* The link is drained, so that there are findings and events. */
static void
open_world(void)
{
    static const struct beside beside = { .run = NULL };
    json_memory_init(allocate);
    fail_allocation(0);
    set_up();
    admin_bridge_begin_monitor(&admin_us);
    admin_alerts_begin(&admin_us, &alerts, &beside, &quiet);
    join_both();
    ck_assert_int_eq(bridge_link_command(admin_us.bridge, 0, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    rig_pass(rig, SEC_NS);
    admin_bridge_note_history(&admin_us, rig->now.mono);
    admin_alerts_run_round(&admin_us, rig->now);
}

static void
close_world(void)
{
    admin_alerts_end(&admin_us.alerts);
    tear_down();
}

TEST_FIXTURE(open_world, close_world)

/* The HTTP server turns an overflowed body into status 500, or ends a stream without its last chunk. */
static bool
is_error(void)
{
    return desk.response.status == 500 || desk.body.overflowed;
}

static const struct {
    const char *path;
    const char *query;
} requests[] = {
    { "/readyz", "" },
    { "/v1/status", "" },
    { "/v1/links", "" },
    { "/v1/links", "view=partners" },
    { "/v1/links/eu/agreement", "" },
    { "/v1/functions", "" },
    { "/v1/topics", "" },
    { "/v1/services", "" },
    { "/v1/paths", "" },
    { "/v1/traces", "" },
    { "/v1/alerts", "" },
    { "/v1/findings", "" },
    { "/v1/findings", "fresh=1" },
    { "/v1/silences", "" },
    { "/v1/events", "" },
    { "/v1/history", "" },
    { "/v1/policy/stats", "" },
    { "/v1/policy/explain", "function=math.add" },
    { "/v1/nothing", "" },
};

TEST_LOOP(an_answer_is_an_error_if_any_allocation_fails, 0, COUNT_OF(requests))
{
    fail_allocation(0);
    ask(requests[_i].path, requests[_i].query);
    ck_assert_msg(!is_error() && allocation_count > 0, "%s", requests[_i].path);
    for (size_t number = 1;; number++) {
        fail_allocation(number);
        ask(requests[_i].path, requests[_i].query);
        if (allocation_count < number) {
            break;
        }
        ck_assert_msg(is_error(), "%s without allocation %zu: %.*s", requests[_i].path, number,
            SPAN_ARGS(buf_span(&desk.body)));
    }
    ck_assert(!is_error());
}

/* Row 1: the round takes two slices. */
TEST_LOOP(an_incomplete_round_of_findings_is_not_shown, 0, 2)
{
    static const char *const readers[] = { "/v1/findings", "/metrics", "/health" };
    for (size_t number = 1;; number++) {
        fail_allocation(number);
        admin_alerts_run_slice(&admin_us, rig->now, _i == 0 ? UINT32_MAX : 1);
        if (_i == 1) {
            admin_alerts_run_slice(&admin_us, rig->now, UINT32_MAX);
        }
        bool has_failed = allocation_count >= number;
        fail_allocation(0);
        for (size_t i = 0; i < COUNT_OF(readers); i++) {
            ask(readers[i], "");
            ck_assert_msg(is_error() == has_failed, "%s, allocation %zu", readers[i], number);
        }
        if (!has_failed) {
            ck_assert_uint_gt(admin_us.alerts.findings.shown.item_count, 0);
            break;
        }
    }
}

TEST(a_document_is_parsed_and_stored_whole_or_not_at_all)
{
    const char *text = "{\"blocked\":[\"a name that is longer than the parser's first buffer\",1]}";
    for (size_t number = 1;; number++) {
        json_memory_begin_task();
        fail_allocation(number);
        json_t *json = admin_parse(span_from_text(text));
        (void)json_array_append_new(json_object_get(json, "blocked"), json_integer(2));
        char *stored = admin_dump_text(json);
        json_decref(json);
        if (allocation_count < number) {
            ck_assert_ptr_nonnull(strstr(stored, "first buffer\",1,2]"));
            free(stored);
            break;
        }
        ck_assert_ptr_null(stored);
    }
}
