/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_ledger.c - calls in simulated time become findings and /v1/ledger, and the ledgers of siblings add up. */
#include "admin/ledger/ledger_merge.h"
#include "admin/ledger/ledger_store.h"
#include "policy/pattern.h"
#include "tests/support/ledger_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(open_world, close_world)

TEST(an_error_of_half_the_failures_is_not_called_most_of_them)
{
    call_each(60, 10, NULL);
    call_each(60, 2, DATABASE_DOWN);
    call_each(60, 2, KEY_ERROR);
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), " failed, some with "));
}

TEST(a_quiet_function_is_named_by_its_third_failure_until_it_recovers)
{
    call_each(60, 10, NULL);
    call_each(60, 2, DATABASE_DOWN);
    ck_assert_str_eq(cause_of("function-failing"), "");
    call_each(60, 1, DATABASE_DOWN);
    ck_assert_str_eq(cause_of("function-failing"),
        "eu.render: 3 of 3 calls over link eu in the last 2 min failed with ConnectionError; "
        "usually 0 %");
    call_each(60, 1, NULL);
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "that has stopped"));
    call_each(60, 5, NULL);
    ck_assert_str_eq(cause_of("function-failing"), "");
}

TEST(the_verdict_has_the_last_message_only_for_a_token)
{
    call_each(60, 10, NULL);
    call_each(60, 3, DATABASE_DOWN);
    expect_verdict(&(struct admin_token){ .name = "viewer" }, "partner_cluster",
        "(2 min). The link is fine; the fault is in the cluster of eu. Last error: "
        "ConnectionError: database is down");
    expect_verdict(&(struct admin_token){ .name = "" }, "partner_cluster", ": ConnectionError");
    expect_verdict(NULL, "partner_cluster", ": ConnectionError");
}

static void
call_functions(uint32_t first, uint32_t end, const char *error)
{
    static char name[16];
    called = name;
    for (uint32_t round = 0; round < 10; round++) {
        pass_seconds(5);
        for (uint32_t i = first; i < end; i++) {
            (void)snprintf(name, sizeof(name), "eu.f%u", i);
            end_call(error, 50, 10);
        }
    }
    called = "eu.render";
}

static void
expect_verdict_start(const char *start)
{
    admin_alerts_run_round(&admin_us, now);
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, now.wall);
    const char *text = text_at(verdict, "text");
    ck_assert_msg(strncmp(text, start, strlen(start)) == 0, "got %s", text);
    json_decref(verdict);
}

TEST(a_large_outage_names_five_functions_and_counts_all)
{
    call_functions(0, 40, NULL);
    call_functions(0, 40, DATABASE_DOWN);
    expect_verdict_start("40 functions of eu are failing");
    size_t count = 0;
    const json_t *list = findings_list(&admin_us.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        count += strcmp(text_at(json_array_get(list, i), "id"), "function-failing") == 0;
    }
    ck_assert_uint_eq(count, 5 + 1);
}

/* The alerts after some rounds that are a second apart. */
static size_t
count_alerts(void)
{
    size_t count = 0;
    for (int round = 0; round < 4; round++) {
        pass_seconds(1);
        admin_alerts_run_round(&admin_us, now);
    }
    for (struct alert *at = NULL; (at = alert_next(&admin_us.alerts.book.now, at)) != NULL;) {
        count += strcmp(at->rule, "function-failing") == 0;
    }
    return count;
}

static const struct alert *
firing_alert(const char *subject)
{
    const struct alert *alert = alert_book_find_firing(
        &admin_us.alerts.book, &(struct alert_fault){ SPAN("function-failing"),
                                   span_from_text(subject), .condition = "function_failing" });
    ck_assert_msg(alert != NULL, "no alert of %s fires", subject);
    return alert;
}

static void
acknowledge(const char *subject)
{
    ck_assert_ptr_nonnull(alert_book_acknowledge(
        &admin_us.alerts.book, span_from_text(firing_alert(subject)->id), now.wall));
}

/* Returns how many of the functions are named. Each of those has its own alert beside the shared one. */
static uint32_t
fail_together(uint32_t count)
{
    const uint32_t named = count < 5 ? count : 5;
    call_functions(0, count + 1, NULL);
    for (int i = 0; i < 8; i++) {
        call_functions(0, count, DATABASE_DOWN);
        ck_assert_uint_eq(count_alerts(), 1 + named);
    }
    return named;
}

/* Row 0: each function has a finding. Row 1: they exceed the quota. */
TEST_LOOP(functions_that_fail_together_share_one_alert_and_a_later_one_has_its_own, 0, 2)
{
    const uint32_t together = _i == 0 ? 3 : 12;
    const uint32_t named = fail_together(together);
    ck_assert_uint_eq(strtoul(firing_alert("eu")->message, NULL, 10), together);
    acknowledge("eu");
    ck_assert_int_ne(firing_alert("eu:import:eu.f1")->acknowledged_at.ns, 0);
    ck_assert_uint_eq(count_alerts(), 1 + named);
    expect_verdict_start("The bridges report only acknowledged");
    call_functions(0, together + 1, DATABASE_DOWN);
    ck_assert_uint_eq(count_alerts(), 2 + named);
}

/* In row 1 the shared alert also covers functions without an alert of their own, so it stays open. */
TEST_LOOP(a_shared_alert_is_acknowledged_with_the_last_of_its_functions, 0, 2)
{
    const uint32_t named = fail_together(_i == 0 ? 3 : 12);
    for (uint32_t i = 0; i < named; i++) {
        struct reason subject;
        reason_set(&subject, "eu:import:eu.f%u", i);
        ck_assert_int_eq(firing_alert("eu")->acknowledged_at.ns, 0);
        acknowledge(subject.text);
    }
    ck_assert_int_eq(firing_alert("eu")->acknowledged_at.ns != 0, _i == 0);
}

TEST(a_shared_alert_and_those_of_its_functions_outlast_a_restart)
{
    static const char *const subjects[] = { "eu", "eu:import:eu.f0", "eu:import:eu.f1" };
    call_functions(0, 2, NULL);
    call_functions(0, 2, DATABASE_DOWN);
    for (size_t i = 0; i < COUNT_OF(subjects); i++) {
        const struct alert_fault stored = { SPAN("function-failing"), span_from_text(subjects[i]),
            "function_failing", "warning", .message = "" };
        alert_book_restore(&admin_us.alerts.book, &stored, now.wall, now);
    }
    for (uint64_t i = 0; i < ALERT_RESTORED_NS / SEC_NS; i += 2) {
        ck_assert_uint_eq(count_alerts(), COUNT_OF(subjects));
    }
}

/* This bridge's list after its first failure stands for a sibling's. */
TEST(a_quiet_function_is_named_by_its_third_failure_on_all_siblings_together)
{
    json_t *sibling = json_pack("{s:s}", "bridge", "us-2");
    admin_us.siblings.slots[0].entry = sibling;
    call_each(60, 10, NULL);
    call_each(60, 1, DATABASE_DOWN);
    ck_assert_str_eq(cause_of("function-failing"), "");
    ck_assert_int_eq(json_object_set(sibling, "runs", admin_us.alerts.findings.shown.runs), 0);
    ck_assert_str_eq(cause_of("function-failing"), "");
    call_each(60, 1, DATABASE_DOWN);
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), ": 3 calls in a row"));
    call_each(60, 1, NULL);
    ck_assert_str_eq(cause_of("function-failing"), "");
}

/* Row 0: only the sum of the siblings is a run. Row 1: this bridge's baseline reports it too. */
TEST_LOOP(a_burst_that_is_spread_over_siblings_stops_without_an_alert, 0, 2)
{
    json_t *sibling = json_pack("{s:s}", "bridge", "us-2");
    admin_us.siblings.slots[0].entry = sibling;
    call_each(60, 10, NULL);
    call_each(10, 1, DATABASE_DOWN);
    ck_assert_str_eq(cause_of("function-failing"), "");
    ck_assert_int_eq(json_object_set(sibling, "runs", admin_us.alerts.findings.shown.runs), 0);
    call_each(10, _i == 0 ? 1 : 3, DATABASE_DOWN);
    ck_assert_str_ne(cause_of("function-failing"), "");
    for (int minute = 0; minute < 15; minute++) {
        pass_seconds(61);
        const char *cause = cause_of("function-failing");
        ck_assert_msg(cause[0] == '\0' || strstr(cause, "has stopped") != NULL, "got %s", cause);
    }
}

TEST(an_acknowledgement_covers_no_later_function_beyond_the_quota)
{
    call_functions(0, 16, NULL);
    for (int i = 0; i < 8; i++) {
        call_functions(0, 3, DATABASE_DOWN);
        ck_assert_uint_eq(count_alerts(), 1 + 3);
    }
    acknowledge("eu");
    call_functions(0, 11, DATABASE_DOWN);
    ck_assert_uint_eq(count_alerts(), 1 + 3 + 5);
    call_functions(3, 8, NULL);
    call_functions(8, 11, DATABASE_DOWN);
    (void)count_alerts();
    expect_verdict_start("3 functions of eu are failing");
}

TEST(old_calls_that_one_break_of_the_link_ends_are_no_lasting_failure)
{
    call_each(1, 20, NULL);
    const struct call_record call = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .started_at = now.mono,
        .result = call_result_index(CALL_LINK_DOWN) };
    pass_seconds(30);
    for (int i = 0; i < 3; i++) {
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    ck_assert_str_eq(cause_of("calls-refused"), "");
}

TEST_LOOP(silenced_or_recovered_functions_hide_no_outage_of_another, 0, 2)
{
    call_functions(0, 8, NULL);
    call_functions(0, 7, DATABASE_DOWN);
    for (uint32_t i = 0; i < 7 && _i == 0; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "eu.f%u", i);
        const struct silence silence = { name, "function", span_from_text(name), INT64_MAX, NULL };
        ck_assert(admin_silences_insert(&admin_us.alerts.silences, &silence));
    }
    call_functions(0, 7, _i == 0 ? DATABASE_DOWN : NULL);
    expect_verdict_start("The bridges report");
    call_functions(7, 8, DATABASE_DOWN);
    expect_verdict_start("eu.f7 is failing");
}

static json_t *
build_part(const struct ledger_request *request)
{
    struct ledger_part part;
    ledger_part_begin(&part, &admin_us.state->usage, request, now);
    while (ledger_part_step(&part, now)) {
    }
    json_t *json = json_incref(part.json);
    ledger_part_end(&part);
    return json;
}

TEST(no_share_is_shown_as_usual_before_it_is_learned)
{
    const struct ledger_request request = { .limit = 1 };
    call_each(1, 3, NULL);
    for (uint32_t i = 1; i <= 40; i++) {
        call_each(1, 1, KEY_ERROR);
        call_each(1, 4, NULL);
        json_t *part = build_part(&request);
        const json_t *usual = json_object_get(
            json_object_get(json_array_get(json_object_get(part, "functions"), 0), "usual"),
            "success_ratio");
        ck_assert(json_is_null(usual) ? i < 40 : json_real_value(usual) < 0.9);
        json_decref(part);
    }
}

TEST(a_finding_beside_a_sibling_names_its_bridge_and_takes_the_earlier_start)
{
    call_each(60, 10, NULL);
    call_each(60, 3, DATABASE_DOWN);
    admin_us.siblings.slots[0].entry = json_pack("{s:[{s:s,s:s,s:s,s:s,s:s}]}", "findings", "id",
        "function-failing", "subject", "eu:import:eu.render", "bridge", "us-2", "severity",
        "warning", "since", "2001-02-03T04:05:06.000Z");
    ck_assert_ptr_nonnull(
        strstr(cause_of("function-failing"), "3 of 3 calls that us-1 carried over"));
    expect_verdict_start("eu.render is failing, since 2001-02-03");
}

TEST(the_verdict_keeps_its_start_when_this_bridge_sees_the_repair_before_its_sibling)
{
    call_each(60, 10, NULL);
    call_each(60, 3, DATABASE_DOWN);
    call_each(60, 1, NULL);
    admin_us.siblings.slots[0].entry = json_pack("{s:[{s:s,s:s,s:s,s:s,s:s,s:o}]}", "findings",
        "id", "function-failing", "subject", "eu:import:eu.render", "bridge", "us-2", "severity",
        "failed", "cause", "it fails", "since", admin_time_or_null(now.wall));
    expect_verdict(NULL, "partner_cluster",
        "(3 min). The link is fine; the fault is in the cluster of a partner: it fails");
}

static struct finding_item
find_failing(void)
{
    admin_alerts_run_round(&admin_us, now);
    FINDINGS_EACH (item, &admin_us.alerts.findings) {
        if (item->kind == FINDING_FUNCTION_FAILING) {
            return *item;
        }
    }
    return finding_decode(NULL);
}

TEST(a_fault_that_has_stopped_is_not_dated_from_an_earlier_one)
{
    call_each(1, 200, NULL);
    call_each(1, 30, DATABASE_DOWN);
    call_each(1, 100, NULL);
    const struct wall repaired_at = now.wall;
    call_each(1, 30, DATABASE_DOWN);
    const struct finding_item failing = find_failing();
    ck_assert(failing.kind == FINDING_FUNCTION_FAILING && !failing.has_stopped);
    ck_assert_int_ge(failing.since.ns, repaired_at.ns - (int64_t)SEC_NS);
    call_each(1, 60, NULL);
    const struct finding_item stopped = find_failing();
    ck_assert(stopped.has_stopped);
    ck_assert_int_eq(stopped.since.ns, failing.since.ns);
}

TEST(the_verdict_has_the_last_message_of_a_sibling)
{
    call_each(60, 10, NULL);
    call_each(60, 3, DATABASE_DOWN);
    admin_alerts_run_round(&admin_us, now);
    struct admin_sibling *sibling = &admin_us.siblings.slots[0];
    sibling->entry = json_pack("{s:O}", "findings", findings_list(&admin_us.alerts.findings));
    sibling->error_messages = json_incref(admin_us.alerts.findings.shown.messages);
    call_each(60, 10, NULL);
    expect_verdict(&(struct admin_token){ .name = "viewer" }, "partner_cluster",
        "ConnectionError: database is down");
    expect_verdict(NULL, "partner_cluster", ": ConnectionError");
}

TEST(a_steady_share_of_errors_is_no_finding_until_it_rises)
{
    for (uint32_t i = 0; i < 200; i++) {
        call_each(1, 1, KEY_ERROR);
        ck_assert_str_eq(cause_of("function-failing"), "");
        call_each(1, 4, NULL);
    }
    for (uint32_t i = 0; i < 100; i++) {
        call_each(1, 1, NULL);
        call_each(1, 1, KEY_ERROR);
    }
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "with KeyError; usually 20 %"));
}

/* The breaker of the replica lets one call through each 10 s. */
TEST(one_bad_replica_is_a_steady_finding)
{
    call_each(1, 100, NULL);
    call_each(5, 3, DATABASE_DOWN);
    for (uint32_t i = 0; i < 100; i++) {
        call_each(2, 6, NULL);
        const char *cause = cause_of("function-failing");
        ck_assert_msg(
            cause[0] != '\0' && (i < 4 || strstr(cause, "stopped") == NULL), "%u: %s", i, cause);
        call_each(1, 1, DATABASE_DOWN);
    }
}

static void
expect_ledger_state(const char *state)
{
    json_t *part = build_part(&(struct ledger_request){ .limit = 1 });
    ck_assert_str_eq(text_at(part, "functions.0.state"), state);
    json_decref(part);
}

TEST(the_trials_of_a_breaker_do_not_restart_an_outage)
{
    call_each(1, 100, NULL);
    call_each(1, 150, DATABASE_DOWN);
    call_each(1, 12, NULL);
    call_each(1, 2, DATABASE_DOWN);
    admin_alerts_run_round(&admin_us, now);
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, now.wall);
    ck_assert_msg(
        strstr(text_at(verdict, "text"), "(2 min)") != NULL, "%s", text_at(verdict, "text"));
    json_decref(verdict);
}

TEST(a_new_outage_after_a_repair_has_its_own_start)
{
    call_each(1, 100, NULL);
    call_each(1, 100, DATABASE_DOWN);
    call_each(1, 30, NULL);
    expect_ledger_state("recovered");
    call_each(1, 2, KEY_ERROR);
    admin_alerts_run_round(&admin_us, now);
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, now.wall);
    ck_assert_msg(strstr(text_at(verdict, "text"), " s). The link") != NULL &&
                      strstr(text_at(verdict, "text"), "KeyError") != NULL,
        "%s", text_at(verdict, "text"));
    json_decref(verdict);
}

TEST(the_function_with_the_highest_share_of_errors_comes_first)
{
    ck_assert_uint_gt(ledger_merge_rank("failing", 10, 10), ledger_merge_rank("failing", 50, 5000));
    ck_assert_uint_gt(ledger_merge_rank("failing", 1, 5000), ledger_merge_rank("usual", 10, 10));
    ck_assert_uint_gt(ledger_merge_rank("usual", 1, 5000), ledger_merge_rank("usual", 0, 9000));
}

static json_t *
store_ledger(const struct ledger *ledger)
{
    struct buf text;
    buf_init(&text, ledger->mem, SIZE_MAX);
    ledger_store_write(ledger, &text, now);
    ck_assert_ptr_null(memmem(text.data, text.size, "database", 8));
    json_t *stored = admin_parse(buf_span(&text));
    buf_destroy(&text);
    return stored;
}

TEST(a_stored_ledger_goes_on_judging_against_the_old_normal)
{
    struct ledger later;
    call_each(1, 200, NULL);
    for (uint32_t i = 0; i < 100; i++) {
        pass_seconds(1);
        end_call(i % 2 == 0 ? DATABASE_DOWN : NULL, 900, 10);
    }
    json_t *stored = store_ledger(&admin_us.state->usage.ledger);
    ledger_init(&later, &admin_us.state->mem, (struct hash_key){ 1, 2 });
    ledger_store_read(&later, stored, now);
    json_t *again = store_ledger(&later);
    ck_assert(json_equal(stored, again));
    const struct ledger_entry *entry = &LIST_FIRST(struct ledger_item, &later.idle, in_list)->entry;
    const struct ledger_status status = ledger_entry_failure_status(entry, now.mono);
    ck_assert_int_eq(status.state, BASELINE_DEVIATES);
    ck_assert_str_eq(status.error->type, "ConnectionError");
    ck_assert_int_eq(ledger_entry_speed_status(entry, now.mono).state, BASELINE_DEVIATES);
    ck_assert_uint_lt(entry->slow_bucket, latency_bucket(900000));
    json_decref(stored);
    json_decref(again);
    stored =
        admin_parse(SPAN("{\"at\":-1,\"functions\":[7,[7],[\"k\",[1,9,9e99],[1,0,999999999999],7,"
                         "[7],[\"E\",7,99,-1,9223372036854775807,9223372036854775807]]]}"));
    ledger_store_read(&later, stored, now);
    ck_assert_uint_eq(later.idle_count, 2);
    json_decref(store_ledger(&later));
    json_decref(stored);
    ledger_destroy(&later);
}

TEST(a_few_mistyped_calls_are_no_finding)
{
    call_each(1, 5, KEY_ERROR);
    pass_seconds(20);
    ck_assert_str_eq(cause_of("function-failing"), "");
}

/* Of each 20 calls, `bad_count` fail. A call takes a second. */
static void
call_with_errors(uint32_t seconds, uint32_t bad_count)
{
    for (uint32_t i = 0; i < seconds; i++) {
        call_each(1, 1, i * bad_count % 20 < bad_count ? DATABASE_DOWN : NULL);
        usage_turn(&admin_us.state->usage, now);
    }
}

/* The calls go on for the 11 s after which a finding can be a failure. */
static void
expect_severity(uint32_t bad_count, const char *severity)
{
    admin_alerts_run_round(&admin_us, now);
    call_with_errors(11, bad_count);
    admin_alerts_run_round(&admin_us, now);
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.id"), "function-failing");
    ck_assert_str_eq(text_at(json, "findings.0.severity"), severity);
    json_decref(json);
}

TEST_LOOP(a_partial_outage_at_the_start_does_not_become_usual, 0, 2)
{
    call_with_errors(_i == 0 ? 300 : 5000, _i == 0 ? 12 : 8);
    expect_severity(_i == 0 ? 12 : 8, "failed");
}

TEST(a_function_that_hangs_is_named_when_three_waiting_calls_time_out)
{
    call_each(1, 20, NULL);
    const struct call_record call = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .started_at = now.mono,
        .result = call_result_index(CALL_TIMED_OUT) };
    pass_seconds(30);
    for (int i = 0; i < 3; i++) {
        ck_assert_str_eq(cause_of("calls-refused"), "");
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    ck_assert_ptr_nonnull(
        strstr(cause_of("calls-refused"), "3 of 3 calls over link eu in the last 30 s"));
}

TEST(a_few_refusals_after_many_errors_do_not_count_all_as_refused)
{
    call_each(1, 20, NULL);
    call_each(1, 90, DATABASE_DOWN);
    call_each(1, 20, NULL);
    pass_seconds(30);
    const struct call_record call = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .started_at = now.mono,
        .result = call_result_index(CALL_TIMED_OUT) };
    for (int i = 0; i < 3; i++) {
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
        ledger_update(&admin_us.state->usage.ledger, now.mono);
    }
    const char *cause = cause_of("calls-refused");
    ck_assert_msg(strstr(cause, " failed or were refused, some with ") != NULL, "got %s", cause);
}

TEST(steady_refusals_do_not_become_usual)
{
    struct call_record call = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .result = call_result_index(CALL_RATE_LIMITED) };
    for (int i = 0; i < 100; i++) {
        call_each(1, 4, NULL);
        call.started_at = now.mono;
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
    }
    ck_assert_ptr_nonnull(strstr(cause_of("calls-refused"), "with rate_limited"));
}

TEST(the_severity_follows_the_present_share_of_errors)
{
    call_with_errors(1000, 0);
    call_with_errors(10000, 2);
    expect_severity(2, "warning");
    call_with_errors(60, 20);
    expect_severity(20, "failed");
    call_with_errors(5000, 20);
    call_with_errors(400, 2);
    expect_severity(2, "warning");
}

TEST(a_short_burst_before_a_pause_is_only_a_warning)
{
    call_each(1, 1000, NULL);
    call_each(0, 5, DATABASE_DOWN);
    for (int round = 0; round < 2; round++) {
        pass_seconds(11);
        admin_alerts_run_round(&admin_us, now);
    }
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.severity"), "warning");
    json_decref(json);
}

/* Row 0: the callers have left version 1 long before it is retired. Row 1: they use it until then. */
TEST_LOOP(a_version_that_its_callers_have_left_is_replaced, 0, 2)
{
    struct requirements *all = &admin_us.state->requirements;
    for (int second = 0; second < 900; second++) {
        pass_seconds(1);
        if (second < 300 || _i == 1) {
            requirements_count(all, SPAN("f"), SPAN("==1.0.0"), &(struct text_list){ 0 }, now.mono);
        }
        if (second > 200) {
            requirements_count(all, SPAN("f"), SPAN("==2.0.0"), &(struct text_list){ 0 }, now.mono);
        }
    }
    struct required_function *function = LIST_FIRST(struct required_function, &all->all, in_all);
    function->slots[0].unmet_since = now.mono;
    pass_seconds(600);
    requirements_count(all, SPAN("f"), SPAN("==2.0.0"), &(struct text_list){ 0 }, now.mono);
    ck_assert(requirement_is_replaced(function, &function->slots[0]) == (_i == 0));
}

/* Row 1: the memory of the types is over half full. */
TEST_LOOP(an_old_error_loses_its_message_and_makes_room, 0, 2)
{
    struct ledger *ledger = &admin_us.state->usage.ledger;
    call_each(1, 1, DATABASE_DOWN);
    ledger->error_memory.cap = _i == 0 ? ledger->error_memory.cap : ledger->error_memory.used;
    call_each(LEDGER_ERROR_LISTED_NS / SEC_NS + 1, 1, NULL);
    const struct ledger_error *error =
        LIST_FIRST(struct ledger_item, &ledger->held, in_list)->entry.errors;
    ck_assert(_i == 0 ? error != NULL && error->message[0] == '\0' : error == NULL);
}

TEST(a_function_gets_a_type_although_others_have_filled_their_memory)
{
    struct ledger *ledger = &admin_us.state->usage.ledger;
    ledger->error_memory.cap = 40 * sizeof(struct ledger_error);
    for (int i = 0; i < 10 * 8; i++) {
        struct reason name;
        struct reason error;
        reason_set(&name, "eu.f%d", i / 8);
        reason_set(&error, "{\"error_type\":\"E%d\"}", i);
        const struct call_record call = { .direction = POLICY_IMPORT,
            .function = span_from_text(name.text),
            .started_at = now.mono,
            .result = CALL_RESULT_FAILED,
            .function_error = span_from_text(error.text) };
        ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &call, now));
    }
    call_each(60, 3, DATABASE_DOWN);
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "with ConnectionError"));
}

static struct config_alert rule;

static void
set_rule(enum config_condition when, const char *limit, uint64_t limit_value, const char *function)
{
    static struct config_alerts alerts = { .enabled = true, .rules = &rule, .rule_count = 1 };
    static struct pattern pattern;
    pattern = (struct pattern){ .prefix = span_from_text(function), .size_min = strlen(function) };
    rule = (struct config_alert){ .name = "render",
        .when = when,
        .limit = limit,
        .limit_value = limit_value,
        .function_count = 1,
        .patterns = &pattern,
        .severity = "critical" };
    admin_alerts_follow(&admin_us.alerts, &alerts);
}

TEST(a_rule_demands_a_success_rate_of_the_functions_that_it_selects)
{
    set_rule(CONDITION_SUCCESS_RATE, "99.5%", 995000, "eu.other");
    call_each(1, 50, NULL);
    call_each(1, 1, KEY_ERROR);
    call_each(1, 49, NULL);
    ck_assert_str_eq(cause_of("function-failing"), "");
    ck_assert_str_eq(
        cause_of("rule-unused"), "alert rule render selects no function that has been called");
    set_rule(CONDITION_SUCCESS_RATE, "99%", 990000, "eu.render");
    ck_assert_str_eq(cause_of("function-failing"), "");
    ck_assert_str_eq(cause_of("rule-unused"), "");
    set_rule(CONDITION_SUCCESS_RATE, "99.5%", 995000, "eu.render");
    ck_assert_str_eq(cause_of("function-failing"),
        "eu.render: 1 of 100 calls over link eu in the last 100 s failed, the last with KeyError; "
        "rule render demands that 99.5% succeed");
    expect_ledger_state("failing");
    const struct alert *alert = alert_next(&admin_us.alerts.book.now, NULL);
    ck_assert(alert->state == ALERT_FIRING && alert_next(&admin_us.alerts.book.now, alert) == NULL);
    ck_assert_str_eq(alert->rule, "render");
    ck_assert_str_eq(alert->subject, "eu:import:eu.render");
    ck_assert_str_eq(alert->severity, "critical");
    rule.links = (const char *const[]){ "ap" };
    rule.link_count = 1;
    ck_assert_str_eq(cause_of("function-failing"), "");
}

TEST(a_blip_that_is_over_does_not_outlast_the_delay_of_a_rule)
{
    set_rule(CONDITION_SUCCESS_RATE, "99.5%", 995000, "eu.render");
    rule.for_ns = 60 * SEC_NS;
    call_each(1, 50, NULL);
    call_each(1, 2, KEY_ERROR);
    for (uint32_t i = 0; i < 90; i++) {
        call_each(1, 1, NULL);
        admin_alerts_run_round(&admin_us, now);
    }
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "that has stopped"));
    ck_assert_int_ne(alert_next(&admin_us.alerts.book.now, NULL)->state, ALERT_FIRING);
    call_each(1, 1, KEY_ERROR);
    admin_alerts_run_round(&admin_us, now);
    ck_assert_int_eq(alert_next(&admin_us.alerts.book.now, NULL)->state, ALERT_FIRING);
}

TEST(a_function_with_a_rule_shows_that_all_its_calls_fail)
{
    set_rule(CONDITION_SUCCESS_RATE, "99%", 990000, "eu.render");
    call_each(1, 50, NULL);
    call_each(1, 70, DATABASE_DOWN);
    admin_alerts_run_round(&admin_us, now);
    struct buf text;
    buf_init(&text, &admin_us.state->mem, SIZE_MAX);
    findings_add_metrics(&(struct admin_metrics){ .out = &text }, &admin_us.alerts.findings);
    buf_add_u8(&text, 0);
    ck_assert_ptr_nonnull(strstr((const char *)text.data, "harm=\"all_calls\""));
    buf_destroy(&text);
}

TEST(the_counts_of_one_error_type_say_what_they_lack)
{
    for (int i = 0; i < 1020; i++) {
        call_each(60, 2, NULL);
        call_each(60, 1, KEY_ERROR);
        call_each(1, i >= 1000 && i % 2 == 1, DATABASE_DOWN);
    }
    const char *cause = cause_of("function-failing");
    ck_assert_msg(strstr(cause, "; calls with other errors are left out") != NULL, "got %s", cause);
}

TEST(a_rule_replaces_the_baseline)
{
    set_rule(CONDITION_SUCCESS_RATE, "50%", 500000, "eu.render");
    call_each(1, 70, NULL);
    call_each(1, 30, DATABASE_DOWN);
    ck_assert_str_eq(cause_of("function-failing"), "");
    expect_ledger_state("usual");
    set_rule(CONDITION_LATENCY, "1s", SEC_NS, "eu.render");
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "usually 0 %"));
}

TEST(a_rule_limits_the_p95_of_a_function)
{
    set_rule(CONDITION_LATENCY, "300ms", 300 * MS_NS, "eu.render");
    call_each(1, 95, NULL);
    for (int i = 0; i < 6; i++) {
        ck_assert_str_eq(cause_of("function-slow"), "");
        end_call(NULL, 400, 390);
    }
    const struct call_error error = { .code = CALL_RATE_LIMITED };
    const struct call_record refused = { .direction = POLICY_IMPORT,
        .function = SPAN("eu.render"),
        .started_at = now.mono,
        .result = call_result_index(error.code),
        .error = &error };
    ck_assert_ptr_nonnull(usage_count(&admin_us.state->usage, &refused, now));
    ck_assert_ptr_nonnull(strstr(cause_of("function-slow"), "the p95 of 101 calls over link eu"));
    ck_assert_ptr_nonnull(
        strstr(cause_of("function-slow"), "rule render allows 300ms. The provider is slow"));
    expect_ledger_state("slow");
}

TEST(a_function_that_has_always_failed_never_becomes_usual)
{
    call_each(600, 3 * 144, DATABASE_DOWN);
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "432 of 432 calls"));
}

static const struct {
    uint32_t far_ms;
    const char *end;
} slowdowns[] = {
    { 11960, "The provider is slow: the path took 40 ms, and the provider 12 s" },
    { 10, "The path is slow: the path took 12 s, and the provider 10 ms" },
};

TEST_LOOP(a_slowdown_names_the_path_or_the_provider, 0, COUNT_OF(slowdowns))
{
    call_each(1, 100, NULL);
    for (uint32_t i = 0; i < 7; i++) {
        pass_seconds(12);
        end_call(NULL, 12000, slowdowns[_i].far_ms);
    }
    const char *cause = cause_of("function-slow");
    ck_assert_msg(strstr(cause, "were slow, with 12 s on average; usually 51 ms") != NULL &&
                      strstr(cause, slowdowns[_i].end) != NULL,
        "got %s", cause);
}

TEST(calls_that_a_clone_delays_are_no_fault_of_the_path)
{
    call_each(1, 100, NULL);
    for (uint32_t i = 0; i < 7; i++) {
        pass_seconds(12);
        end_call(NULL, 12000, 10);
    }
    bridge_session(admin_us.bridge, 0)->protocol.stats.clone_until =
        instant_after(now.mono, SEC_NS);
    ck_assert_ptr_nonnull(strstr(cause_of("function-slow"), "two processes with one name"));
}

static json_t *
describe_part(bool shows_messages)
{
    const struct ledger_request request = { .limit = 10, .shows_messages = shows_messages };
    return build_part(&request);
}

TEST(types_and_messages_are_bounded_and_need_a_token)
{
    char body[1024];
    for (int i = 0; i < 20; i++) {
        (void)snprintf(body, sizeof(body), "{\"error\":\"%0500d\",\"error_type\":\"E%d\"}", i, i);
        call_each(1, 1, i == 0 ? "[not an object" : body);
    }
    json_t *part = describe_part(true);
    ck_assert_uint_eq(json_array_size(at(part, "functions.0.errors")), LEDGER_ERROR_TYPES_MAX + 1);
    ck_assert_str_eq(text_at(part, "functions.0.errors.0.type"), LEDGER_OTHER_TYPE);
    ck_assert_int_eq(number_at(part, "functions.0.errors.0.count"), 12);
    ck_assert_uint_eq(strlen(text_at(part, "functions.0.errors.0.message")), 199);
    ck_assert_str_eq(text_at(part, "functions.0.errors.8.type"), LEDGER_UNKNOWN_TYPE);
    json_decref(part);
    json_t *open = asked("/v1/ledger", "");
    ck_assert_int_eq(number_at(open, "functions.0.failed"), 20);
    ck_assert(json_is_null(at(open, "functions.0.errors.0.message")));
    json_decref(open);
    for (size_t i = 0; i < 2; i++) {
        json_t *chosen = asked("/v1/ledger", i == 0 ? "federation=ap" : "link=eu");
        ck_assert_uint_eq(json_array_size(at(chosen, "functions")), i);
        json_decref(chosen);
    }
}

TEST(the_parts_of_siblings_add_up)
{
    json_t *sum = json_object();
    call_each(60, 10, NULL);
    call_each(60, 3, DATABASE_DOWN);
    for (int i = 0; i < 2; i++) {
        json_t *part = describe_part(i == 1);
        for (size_t row = 0; ledger_merge_add(sum, part, row); row++) {
        }
        json_decref(part);
    }
    json_t *all = ledger_merge_order(sum, 10);
    ledger_merge_finish_row(json_array_get(json_object_get(all, "functions"), 0));
    ledger_merge_finish_row(json_array_get(json_object_get(all, "partners"), 0));
    const json_t *row = at(all, "functions.0");
    ck_assert_uint_eq(json_array_size(at(all, "functions")), 1);
    ck_assert_int_eq(number_at(row, "calls"), 26);
    ck_assert_double_eq_tol(json_number_value(at(row, "success_ratio")), 20.0 / 26, 1e-9);
    ck_assert_double_eq_tol(json_number_value(at(row, "latency.total.p50_seconds")), 0.05, 0.007);
    ck_assert_double_eq_tol(json_number_value(at(row, "latency.total.p95_seconds")), 0.05, 0.007);
    ck_assert_double_eq_tol(json_number_value(at(row, "path_share")), 0.8, 0.03);
    ck_assert_str_eq(text_at(row, "state"), "failing");
    ck_assert_int_eq(number_at(row, "errors.0.count"), 6);
    ck_assert_str_eq(text_at(row, "errors.0.message"), "database is down");
    json_decref(all);
}

TEST(an_unused_function_keeps_its_baseline_for_some_days)
{
    struct usage *usage = &admin_us.state->usage;
    call_each(1, 10, NULL);
    for (int i = 0; i < 4; i++) {
        pass_seconds(86400);
        usage_turn(usage, now);
        ledger_update(&usage->ledger, now.mono);
    }
    ck_assert_uint_eq(usage->size, 0);
    ck_assert_uint_eq(usage->ledger.items.count, 1);
    pass_seconds(LEDGER_IDLE_NS / SEC_NS);
    ledger_update(&usage->ledger, now.mono);
    ck_assert_uint_eq(usage->ledger.items.count, 0);
}

TEST(a_part_omits_the_rows_that_are_freed_before_their_step)
{
    struct usage *usage = &admin_us.state->usage;
    struct ledger_part part;
    call_each(1, 10, NULL);
    ledger_part_begin(&part, usage, &(struct ledger_request){ .limit = 10 }, now);
    while (!part.is_ranked) {
        ck_assert(ledger_part_step(&part, now));
    }
    ck_assert_uint_gt(part.ranked.size, 0);
    for (int i = 0; i < 4; i++) {
        pass_seconds(86400);
        usage_turn(usage, now);
    }
    while (ledger_part_step(&part, now)) {
    }
    ck_assert_uint_eq(json_array_size(at(part.json, "functions")), 0);
    ledger_part_end(&part);
}

TEST(the_counts_of_a_fault_say_that_a_crash_has_interrupted_them)
{
    call_each(1, 100, NULL);
    call_each(1, 100, DATABASE_DOWN);
    admin_us.admin.started = now;
    ck_assert_ptr_null(strstr(cause_of("function-failing"), "crash"));
    crashes_add(&admin_us.state->crashes, 200 * SEC_NS);
    ck_assert_ptr_nonnull(strstr(cause_of("function-failing"), "before the bridge's crash"));
}
