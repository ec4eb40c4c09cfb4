/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_records.c - the bounds of the usage table, and the line diff of audit records. */
#include "admin/store/audit.h"
#include "admin/usage/usage.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

static struct mem mem;
static struct usage usage;
static struct now now;

static void
open_usage(void)
{
    open_bridges(0, 0);
    mem_init(&mem, SIZE_MAX);
    now = (struct now){ .wall = { 1000 * USAGE_HOUR_MS * (int64_t)MS_NS } };
    usage_init(&usage, &admin_us, &mem, now);
}

static void
close_usage(void)
{
    usage_destroy(&usage);
    ck_assert_uint_eq(mem.used, 0);
    ck_assert_uint_eq(usage.latency_memory.used, 0);
    tear_down();
}

TEST_FIXTURE(open_usage, close_usage)

static const struct usage_row *
count_taking(const struct call_record *call, uint64_t took_ns)
{
    return usage_count(&usage, call, (struct now){ .mono = { took_ns }, .wall = now.wall });
}

static const struct usage_row *
count_call(uint32_t function)
{
    char name[NAME_SIZE_MAX];
    (void)snprintf(name, sizeof(name), "%0400u", function);
    const struct call_record call = {
        .direction = POLICY_IMPORT, .function = span_from_text(name), .route_id = function
    };
    return count_taking(&call, MS_NS);
}

static void
pass_periods(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        now.mono.ns += USAGE_PERIOD_NS;
        now.wall.ns += (int64_t)USAGE_PERIOD_NS;
        usage_turn(&usage, now);
    }
}

static int64_t
save_calls(void)
{
    struct state_batch *batch = state_batch_create();
    struct state_command command;
    size_t offset = 0;
    int64_t calls = 0;
    usage_save(&usage, batch, now);
    while (state_batch_next(batch, &offset, &command)) {
        calls += command.statement == STATE_ADD_USAGE ? command.values[2].number : 0;
    }
    state_batch_free(batch);
    return calls;
}

TEST(functions_beyond_the_limit_share_one_row_until_the_hour_ends)
{
    for (uint32_t i = 0; i < 40000; i++) {
        (void)count_call(i);
    }
    ck_assert_uint_le(usage.size, USAGE_SIZE_MAX + 1024);
    ck_assert_int_eq(save_calls(), 40000);
    ck_assert_int_eq(save_calls(), 0);
    pass_periods(3);
    ck_assert_ptr_eq(count_call(40000), count_call(40001));
    ck_assert_ptr_ne(count_call(0), count_call(1));
    pass_periods(21);
    ck_assert_uint_eq(usage.size, 0);
    ck_assert_ptr_ne(count_call(40000), count_call(40001));
}

TEST(recent_calls_are_those_of_two_periods)
{
    const struct usage_row *row = count_call(1);
    pass_periods(1);
    ck_assert_uint_eq(usage_recent(count_call(1)).calls, 2);
    pass_periods(1);
    ck_assert_uint_eq(usage_recent(row).time_ns, MS_NS);
    pass_periods(1);
    ck_assert_uint_eq(usage_recent(row).calls, 0);
}

TEST(only_time_that_has_passed_is_recorded)
{
    static const int64_t steps_s[] = { 0, 40 * 86400, -3600, 0 };
    for (size_t i = 0; i < COUNT_OF(steps_s); i++) {
        struct state_batch *batch = state_batch_create();
        struct state_command command;
        size_t offset = 0;
        int64_t from_ms = now.wall.ns / (int64_t)MS_NS;
        now.mono.ns += 5 * SEC_NS;
        now.wall.ns += (5 + steps_s[i]) * (int64_t)SEC_NS;
        usage_save(&usage, batch, now);
        ck_assert(state_batch_next(batch, &offset, &command));
        ck_assert_int_eq(command.statement, STATE_ADD_RECORDED);
        ck_assert_int_eq(command.values[0].number, from_ms);
        ck_assert_int_eq(command.values[1].number, from_ms + 5000);
        state_batch_free(batch);
    }
}

static double
percentile(const json_t *latency, const char *part, const char *key)
{
    return json_number_value(json_object_get(json_object_get(latency, part), key));
}

/* Calls of 1 to 1000 times the unit, a quarter of it on the far side, between as many quick refusals. */
TEST_LOOP(percentiles_are_close_and_survive_storing, 0, 3)
{
    static const uint64_t units_us[] = { 4, 100, 1000000 };
    const struct usage_row *row = NULL;
    struct latency stored = { 0 };
    struct buf bytes;
    struct json_writer writer = json_write_into(&bytes);
    for (uint64_t i = 1; i <= 1000; i++) {
        struct call_record call = { .direction = POLICY_IMPORT,
            .function = SPAN("f"),
            .far_us = (uint32_t)(i * units_us[_i] / 4) };
        row = count_taking(&call, i * units_us[_i] * US_NS);
        call.result = call_result_index(CALL_RATE_LIMITED);
        (void)count_taking(&call, 0);
    }
    buf_init(&bytes, &mem, SIZE_MAX);
    latency_encode(&bytes, &row->parent->parent->latency[1]);
    latency_add_encoded(&stored, &mem, buf_span(&bytes));
    buf_reset(&bytes);
    latency_write(&writer, &stored, 1);
    json_t *json = json_loadb((const char *)bytes.data, bytes.size, 0, NULL);
    double max = (double)units_us[_i] / 1e3;
    ck_assert_double_eq_tol(percentile(json, "total", "calls"), 1000, 0.1);
    ck_assert_double_eq_tol(percentile(json, "total", "p50_seconds"), 0.5 * max, 0.01 * max);
    ck_assert_double_eq_tol(percentile(json, "total", "p99_seconds"), 0.99 * max, 0.01 * max);
    ck_assert_double_eq_tol(percentile(json, "path", "p95_seconds"), 0.75 * 0.95 * max, 0.01 * max);
    ck_assert_double_eq_tol(percentile(json, "far", "p50_seconds"), 0.25 * 0.5 * max, 0.01 * max);
    json_decref(json);
    buf_destroy(&bytes);
    latency_clear(&stored, &mem);
}

static const struct {
    const char *name, *before, *after, *lines;
} differences[] = {
    { "equal", "a\nb\n", "a\nb\n", "[]" },
    { "new", "", "a\n\nb", "[\"+a\",\"+\",\"+b\"]" },
    { "gone", "a\n", "", "[\"-a\"]" },
    { "two places", "a\nb\nc\nd\n", "x\nb\nc\ny\nd\n", "[\"-a\",\"+x\",\"+y\"]" },
    { "reordered", "a\nb\nc\n", "b\na\nc\n", "[\"+b\",\"-b\"]" },
};

TEST_LOOP(a_difference_has_the_changed_lines, 0, COUNT_OF(differences))
{
    json_t *lines = json_array();
    audit_difference_of_texts(
        lines, span_from_text(differences[_i].before), span_from_text(differences[_i].after));
    char *text = json_dumps(lines, JSON_COMPACT);
    ck_assert_msg(
        strcmp(text, differences[_i].lines) == 0, "%s: got %s", differences[_i].name, text);
    free(text);
    json_decref(lines);
}

TEST(a_long_difference_says_that_it_is_cut)
{
    char text[1000];
    json_t *lines = json_array();
    memset(text, '\n', sizeof(text));
    audit_difference_of_texts(lines, SPAN("a"), span_from(text, sizeof(text)));
    ck_assert_uint_eq(json_array_size(lines), AUDIT_LINES_MAX + 1);
    ck_assert_str_eq(
        json_string_value(json_array_get(lines, AUDIT_LINES_MAX)), "(the rest is left out)");
    json_decref(lines);
}

TEST(reconnects_are_counted_and_do_not_hide_a_new_source)
{
    static struct audit audit;
    struct audit_connections *connections = &audit.connections;
    const struct instant at = { 100 * SEC_NS };
    token_bucket_init(&connections->of_new_sources, 1, SEC_NS, 2);
    token_bucket_init(&connections->of_known_sources, 1, SEC_NS, 3);
    for (int i = 0; i < 10; i++) {
        ck_assert_int_eq(audit_admits_connection(&audit, 1, 7, at), i < 4);
    }
    ck_assert(audit_admits_connection(&audit, 1, 8, at));
    for (uint64_t i = 0; i < 16; i++) {
        ck_assert(audit_admits_connection(&audit, 1, 100 + i, at)); /* the link's reserve */
    }
    ck_assert(!audit_admits_connection(&audit, 1, 9, at));
    ck_assert(audit_admits_connection(&audit, 2, 10, at));
    ck_assert_uint_eq(connections->unlisted, 7);
}
