/* SPDX-License-Identifier: Apache-2.0 */
/* test_flows.c - us uses a function and a topic of ap through a hub. Each fault on that path is named with its party. */
#include "admin/stability/absences.h"
#include "bridge/topics/transit/receivers.h"
#include "core/wire/pubsub.h"
#include "tests/support/check_failed.h"
#include "tests/support/flow_steps.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

#define RAISES "{\"error\":\"no\",\"error_type\":\"ConnectionError\"}"
#define KEEPS                                                                                      \
    "topics: {import: {rules: [{id: k, match: {topic: 'a.*'}, keep: {for: 1h}, action: "           \
    "accept}]}}\n"

TEST_LOOP(a_stopped_topic_is_named_with_its_party_also_after_a_restart, 0, FAULT_COUNT)
{
    open_flows();
    use_topic();
    const char *party = plant(_i);
    watch(80);
    ck_assert(fires("topics-stopped"));
    restart_admin();
    watch(5);
    expect_verdict("Topic a.x of ap does not arrive");
    expect_verdict("(86 s)");
    expect_verdict(party);
}

TEST_LOOP(a_lost_function_is_named_with_its_party_and_hides_no_topic, 0, FAULT_COUNT)
{
    open_flows();
    use_function("a.f");
    use_topic();
    const char *party = plant(_i);
    watch(80);
    expect_verdict(party);
    expect_verdict("Also: Topic a.x of ap");
    ck_assert(fires("function-lost") && fires("topics-stopped"));
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "origin"), "ap");
}

/* The first round comes before the recorder has evaluated the removal. */
TEST(a_loss_is_first_reported_with_its_own_cause)
{
    open_flows();
    use_function("a.f");
    set_policy(US, TO_HUB,
        "import: {rules: [{id: r, match: {function: a.f}, set: {function: b.f}, action: "
        "accept}]}\n");
    run_round();
    if (find_finding("function-lost") == NULL) {
        watch(1);
    }
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "renamed to b.f") != NULL, "%s", cause);
}

TEST(an_idle_topic_with_an_open_path_is_no_finding)
{
    open_flows();
    use_topic();
    watch(80);
    expect_verdict("no problem");
}

TEST(a_frequent_topic_is_missed_until_it_has_returned)
{
    open_flows();
    use_topic();
    (void)plant(ORIGIN_RULE);
    watch(60);
    set_policy(AP, TO_HUB, PASSES("export", "a.*", ""));
    watch(20);
    expect_verdict("it has not returned");
    use_topic();
    expect_verdict("no problem");
}

TEST_LOOP(a_topic_that_ends_after_its_subscriber_has_left_raises_no_alert, 0, 3)
{
    open_flows();
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    set_policy((uint32_t[]){ US, HUB, AP }[_i], 0, "");
    watch(80);
    ck_assert_ptr_null(alert_book_next(&admin.alerts.book, NULL));
}

/* In row 1 the origin has ended the topic. */
TEST_LOOP(a_kept_topic_without_a_subscriber_warns_within_five_minutes, 0, 2)
{
    open_flows();
    set_policy(US, TO_HUB, KEEPS);
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    if (_i == 1) {
        (void)plant(ORIGIN_RULE);
    }
    watch(50);
    expect_verdict("no problem");
    watch(150);
    ck_assert(fires("topic-unread") == (_i == 0));
    ck_assert(_i != 0 ||
              strstr(admin_get_text(find_finding("topic-unread"), "cause"), "5 minutes") != NULL);
    subscribe_to("a.#");
    watch(1);
    ck_assert(!fires("topic-unread"));
}

TEST(a_subscriber_that_takes_no_backlog_does_not_end_the_warning)
{
    const struct span pattern = SPAN("a.#");
    open_flows();
    set_policy(US, TO_HUB, KEEPS);
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    watch(200);
    ck_assert(fires("topic-unread"));
    (void)rig_peer_subscribe(
        &rig, nodes[US], PUBSUB_WATCHER_PREFIX "1", (struct text_list){ &pattern, 1 }, NO_TEXTS);
    watch(5);
    ck_assert(fires("topic-unread"));
}

TEST(a_retired_function_hides_no_broken_one_which_alerts_within_90_s)
{
    open_flows();
    use_function("a.old");
    use_function("a.y");
    (void)plant(ORIGIN_RULE);
    call_for(15, "a.y", 0, NULL);
    call_for(50, "a.y", 0, RAISES);
    expect_verdict("Also: a.y of ap is failing");
    ck_assert(!fires("function-failing"));
    call_for(20, "a.y", 0, RAISES);
    ck_assert(fires("function-failing"));
}

/* The first failure falls into the second of the last success. */
TEST(a_function_with_little_history_is_named_by_its_third_failure_with_its_origin)
{
    open_flows();
    use_function("a.f");
    call("a.f", 0, NULL);
    for (int i = 0; i < 3; i++) {
        expect_verdict("no problem");
        call("a.f", 0, RAISES);
        watch(30);
    }
    expect_verdict("the fault is in the cluster of ap");
}

/* The function has always taken 300 ms. In row 1 the timeout is ample, and the function hangs. */
TEST_LOOP(our_timeout_has_the_fault_only_if_it_is_too_short, 0, 2)
{
    open_flows();
    use_function("a.f");
    set_policy(US, TO_HUB,
        _i == 0 ? "import: {rules: [{id: r, limits: {timeout: 100ms}, action: accept}]}\n"
                : "import: {rules: [{id: r, limits: {timeout: 1s}, action: accept}]}\n");
    call_for(12, "a.f", _i == 0 ? 300 : 1200, NULL);
    expect_verdict(_i == 0 ? "in our bridge us-1, whose rule has too short a timeout"
                           : "in the cluster of ap");
}

/* In row 1 spare lacks the function, and in row 2 the topic. */
TEST_LOOP(a_failed_link_is_lost_redundancy_only_if_all_its_flows_have_another_way, 0, 3)
{
    open_flows();
    use_function("a.f");
    use_topic();
    if (_i > 0) {
        set_policy(US, TO_SPARE,
            _i == 1 ? PASSES("import", "a.x", "") : "import: {rules: [{id: r, action: accept}]}\n");
    }
    command(US, TO_SPARE, LINK_VERB_ENABLE);
    watch(10);
    cut(US, HUB);
    watch(40);
    expect_verdict(
        _i == 0 ? "Traffic passes with less redundancy" : "Traffic with hub is interrupted");
}

/* This bridge's own list stands for that of a sibling, which then stops answering. */
TEST(the_flows_of_a_sibling_are_watched_once_it_is_gone)
{
    open_flows();
    use_function("a.f");
    use_topic();
    (void)plant(ORIGIN_RULE);
    watch(20);
    json_t *flows = flows_describe(&admin, rig.now.mono);
    stop_admin();
    start_admin();
    admin.siblings.slots[0] = (struct admin_sibling){ .flows = flows,
        .seen_at = rig.now.mono,
        .entry = json_pack("{s:{s:{s:{s:b}}}}", "partners", "hub", "working", "0", true) };
    watch(5);
    expect_verdict("no problem");
    watch(15);
    expect_verdict("Import a.f of link hub is gone after calls that a sibling carried");
    ck_assert_ptr_nonnull(find_finding("topics-stopped"));
}

TEST(the_stored_conditions_of_release_0_7_open_whole)
{
    open_flows();
    json_t *stored = admin_parse(SPAN(
        "{\"conditions\":{\"condition cut off ap\":1,\"condition was covered hub\":2,"
        "\"condition flapping 1 ap a.x\":3,\"condition blames its cluster hub\":4,"
        "\"condition function-lost hub:import:a.f\":5,\"condition topic-unread 1 ap a.x\":6}}"));
    flow_table_restore(&admin.state->flows, stored, rig.now);
    json_t *saved = flow_conditions_save(&admin.state->flows, rig.now.mono);
    ck_assert(json_equal(saved, json_object_get(stored, "conditions")));
    ck_assert(flow_conditions_has(&admin, FLOW_CUT_OFF, SPAN("ap")));
    json_decref(saved);
    json_decref(stored);
}

TEST(a_damaged_table_loses_only_its_damaged_items)
{
    open_flows();
    json_t *stored = admin_parse(
        SPAN("{\"at\":-1,\"origins\":{\"hub\":7},\"conditions\":[7],\"list\":[7,{\"topic\":7,"
             "\"pace\":[0,9999]},"
             "{\"topic\":\"a.y\",\"pace\":[0,9999]},{\"topic\":\"a.x\",\"remote_name\":\"a.x\","
             "\"origin\":\"ap\",\"partner\":\"hub\","
             "\"pace\":[9223372036854775807,9223372036854775807,-1,\"\",9223372036854775807]}]}"));
    flow_table_restore(&admin.state->flows, stored, rig.now);
    json_decref(stored);
    use_topic();
    ck_assert_uint_eq(admin.state->flows.by_key.count, 1);
    expect_verdict("no problem");
}

TEST(a_stop_takes_no_blame_for_a_link_that_was_down_before)
{
    open_flows();
    cut(US, HUB);
    watch(2);
    us()->stopping = true;
    run_round();
    us()->stopping = false;
    expect_verdict("on the path to hub");
}

TEST(a_silent_member_is_missed_until_its_subscriber_returns_elsewhere)
{
    open_flows();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://other:1");
    (void)rig_peer_subscribe(&rig, other, "t", (struct text_list)LIST(T("a.x")), NO_TEXTS);
    serve(other);
    watch(2);
    use_topic();
    watch(20);
    rig_disconnect(&rig, other->conn, SPAN("timed out"));
    watch(60);
    restart_admin();
    watch(10);
    expect_verdict("Member ws://other:1 has stopped answering");
    subscribe_to("a.x");
    watch(15);
    ck_assert_ptr_null(find_finding("member-silent"));
}

TEST(a_function_without_another_way_is_still_needed_after_hours)
{
    open_flows();
    use_function("a.f");
    set_policy(US, TO_SPARE, PASSES("import", "a.x", ""));
    command(US, TO_SPARE, LINK_VERB_ENABLE);
    cut(US, HUB);
    watch(40);
    skip_hours(3);
    expect_verdict("Traffic with hub is interrupted");
}

TEST_LOOP(an_unread_topic_is_named_for_a_day, 0, 2)
{
    open_flows();
    set_policy(US, TO_HUB, KEEPS);
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    skip_hours(_i == 0 ? 23 : 25);
    ck_assert((find_finding("topic-unread") != NULL) == (_i == 0));
}

TEST(an_idle_topic_is_not_missed_after_our_link_was_disabled)
{
    open_flows();
    use_topic();
    command(US, TO_HUB, LINK_VERB_DISABLE);
    watch(60);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    watch(20);
    expect_verdict("no problem");
}

/* Both hubs pass everything, unless a test has changed that. Then the link of this site to hub fails. */
static void
fail_over(uint32_t site)
{
    command(US, TO_SPARE, LINK_VERB_ENABLE);
    watch(10);
    cut(site, HUB);
    watch(40);
    use_topic();
}

/* In row 1 spare gets only the topic. */
TEST_LOOP(an_origin_needs_another_way_for_its_functions_too_even_after_hours, 0, 2)
{
    open_flows();
    move_admin(AP);
    if (_i == 1) {
        set_policy(AP, TO_SPARE, PASSES("export", "a.x", ""));
    }
    use_function("a.f");
    use_topic();
    fail_over(AP);
    ck_assert(bridge_exports_have_other_way(bridge_at(AP), TO_HUB));
    skip_hours(3);
    expect_verdict(_i == 0 ? "less redundancy" : "Traffic with hub is interrupted");
}

TEST(an_origin_that_starts_while_a_hub_is_down_still_knows_the_other_way)
{
    open_flows();
    move_admin(AP);
    use_topic();
    fail_over(AP);
    restart_admin();
    /* A new engine has neither seen this link up, nor heard who is behind it. */
    struct link *link = bridge_link(bridge_at(AP), TO_HUB);
    receivers_destroy(bridge_at(AP), link);
    link->health.up_ns = 0;
    watch(60);
    expect_verdict("less redundancy");
    cut(AP, SPARE);
    watch(5);
    expect_verdict("Traffic with hub is interrupted");
}

/* In row 1 us has carried no calls, like a sibling that has only the topics. */
TEST_LOOP(an_origin_that_dies_behind_the_last_hub_has_the_fault, 0, 2)
{
    rig.resume_window_ns = rig.stale_time_ns = 60 * SEC_NS;
    open_flows();
    if (_i == 0) {
        use_function("a.f");
    }
    use_topic();
    fail_over(US);
    expect_verdict("less redundancy");
    cut(AP, SPARE);
    watch(35);
    expect_verdict("The fault is on the path to ap");
    ck_assert(json_is_false(json_object_get(find_finding("link-down"), "covered")));
}

TEST_LOOP(a_hub_raises_no_alert_for_the_exports_of_a_lost_import, FAR_LINK, FAULT_COUNT)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    (void)plant(_i);
    watch(200);
    const json_t *list = findings_list(&admin.alerts.findings);
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *finding = json_array_get(list, i);
        bool is_export = span_is(admin_get_span(finding, "direction"), "export");
        ck_assert(!is_export || admin_get_span(finding, "alert").size == 0);
        count += is_export;
    }
    ck_assert_uint_eq(count, 1);
    ck_assert(_i == FAR_LINK || fires("function-lost") || fires("partner-unreachable"));
}

TEST(a_hub_that_has_disabled_the_link_to_an_origin_blames_itself)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    command(HUB, UPSTREAM, LINK_VERB_DISABLE);
    watch(20);
    expect_verdict("The fault is in our bridge hub-1");
    expect_verdict("link ap is disabled");
}

TEST(a_hub_raises_no_alert_when_the_origin_ends_a_topic)
{
    open_flows();
    move_admin(HUB);
    use_topic();
    ck_assert_uint_eq(admin.state->flows.by_key.count, 1);
    (void)plant(ORIGIN_RULE);
    watch(90);
    expect_verdict("no problem");
}

/* In row 1 only us has subscribed. */
TEST_LOOP(a_hub_warns_only_of_its_own_subscribers_of_a_kept_topic, 0, 2)
{
    open_flows();
    move_admin(HUB);
    set_policy(HUB, UPSTREAM, KEEPS);
    if (_i == 0) {
        rig_peer_unadvertise(&rig, nodes[US], subscription);
        subscription =
            rig_peer_subscribe(&rig, nodes[HUB], "s", (struct text_list)LIST(T("a.x")), NO_TEXTS);
    }
    use_topic();
    rig_peer_unadvertise(&rig, nodes[_i == 0 ? HUB : US], subscription);
    watch(70);
    ck_assert((find_finding("topic-unread") != NULL) == (_i == 0));
}

TEST_LOOP(a_harm_keeps_its_start_and_severity_through_a_restart, 0, 3)
{
    const char *id = (const char *[]){ "function-lost", "topics-stopped", "topic-unread" }[_i];
    open_flows();
    use_function("a.f");
    publish_at_ap();
    watch(1);
    if (_i == 2) {
        set_policy(US, TO_HUB, KEEPS);
        rig_peer_unadvertise(&rig, nodes[US], subscription);
    } else {
        (void)plant(ORIGIN_RULE);
    }
    watch(80);
    json_t *before = json_deep_copy(find_finding(id));
    json_t *flows = flows_describe(&admin, rig.now.mono);
    restart_admin();
    /* This list stands for the stored usage. */
    admin.siblings.slots[0] =
        (struct admin_sibling){ .flows = flows, .seen_at = rig.now.mono, .entry = json_object() };
    watch(2);
    ck_assert_ptr_nonnull(before);
    ck_assert_str_eq(admin_get_text(find_finding(id), "since"), admin_get_text(before, "since"));
    ck_assert_str_eq(
        admin_get_text(find_finding(id), "severity"), admin_get_text(before, "severity"));
    json_decref(before);
}

static void
use_numbered_topics(uint32_t count)
{
    for (uint32_t i = 1; i <= count; i++) {
        struct reason topic;
        reason_set(&topic, "a.n%u", i);
        rig_peer_publish(&rig, nodes[AP],
            (struct fabric_publication){ .published.topic = span_from_text(topic.text) });
        watch(i % 8 == 0);
    }
}

TEST(a_topic_that_stops_later_is_named_beside_five_others)
{
    open_flows();
    use_numbered_topics(8);
    set_policy(AP, TO_HUB, PASSES("export", "a.x", ""));
    watch(80);
    use_topic();
    (void)plant(ORIGIN_RULE);
    watch(15);
    ck_assert_str_eq(
        admin_get_text(json_array_get(findings_list(&admin.alerts.findings), 5), "topic"), "a.x");
}

TEST(topics_that_come_once_displace_no_steady_one)
{
    open_flows();
    use_topic();
    use_numbered_topics(2 * FLOWS_OF_PARTNER_MAX);
    (void)plant(OUR_RULE);
    watch(15);
    ck_assert_str_eq(admin_get_text(find_finding("topics-stopped"), "topic"), "a.x");
}

/* A call of a.f over the link to hub ends like this every 10 s. */
static void
count_failures(struct call_record record)
{
    struct ledger *ledger = &admin.state->usage.ledger;
    struct ledger_item *item = ledger_hold(ledger, SPAN("hub"), record.direction, SPAN("a.f"));
    for (int i = 0; i < 5; i++) {
        watch(9);
        record.started_at.ns = rig.now.mono.ns - 100 * MS_NS;
        ledger_count_failure(ledger, item, &record, rig.now);
        watch(1);
    }
    ledger_release(ledger, item);
}

TEST(the_refusals_of_a_further_hub_are_not_put_on_our_partner)
{
    open_flows();
    use_function("a.f");
    count_failures((struct call_record){ .direction = POLICY_IMPORT,
        .result = call_result_index(CALL_RATE_LIMITED),
        .error = &(struct call_error){ .code = CALL_RATE_LIMITED, .side = CALL_FAR },
        .fault = CALL_FAULT_HUB,
        .fault_at = SPAN("far") });
    expect_verdict("at the bridge of far");
}

TEST(an_exporter_puts_calls_that_are_cancelled_early_on_the_partner)
{
    open_flows();
    move_admin(AP);
    use_function("a.f");
    count_failures((struct call_record){
        .direction = POLICY_EXPORT, .result = call_result_index(CALL_TIMED_OUT) });
    expect_verdict("at the bridge of hub");
    ck_assert_ptr_nonnull(
        strstr(admin_get_text(find_finding("calls-refused"), "cause"), "the caller's deadline"));
}

TEST(refusals_end_with_their_obstacle_without_a_further_call)
{
    const struct call_record refusal = { .direction = POLICY_IMPORT,
        .result = call_result_index(CALL_LINK_DOWN),
        .error = &(struct call_error){ .code = CALL_LINK_DOWN, .side = CALL_FAR } };
    open_flows();
    use_function("a.f");
    command(AP, TO_HUB, LINK_VERB_DISABLE);
    count_failures(refusal);
    command(AP, TO_HUB, LINK_VERB_ENABLE);
    watch(8);
    ck_assert(json_is_true(json_object_get(find_finding("calls-refused"), "stopped")));
    count_failures(refusal);
    expect_verdict("is failing");
}

TEST(calls_that_a_long_outage_left_without_a_function_are_not_put_on_the_origin)
{
    const struct call_record refusal = { .direction = POLICY_IMPORT,
        .result = call_result_index(CALL_NOT_FOUND),
        .error = &(struct call_error){ .code = CALL_NOT_FOUND } };
    open_flows();
    use_function("a.f");
    cut(US, HUB);
    watch(130);
    count_failures(refusal);
    rig.bridges[HUB].unreachable = false;
    for (int i = 0; i < 60 && find_finding("link-down") != NULL; i++) {
        watch(1);
    }
    watch(3);
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "party"), "path");
    count_failures(refusal);
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "party"), "partner_cluster");
}

/* The bridge no longer knows the import, as in a new process. So these calls have no link, but their alert names the former one. */
TEST(refusals_without_a_link_belong_to_the_outage_and_end_with_it)
{
    open_flows();
    use_function("a.f");
    cut(US, HUB);
    watch(400);
    for (int i = 0; i < 5; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        watch(10);
    }
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "subject"), ":import:a.f");
    const char *id = admin_get_text(find_finding("calls-refused"), "alert");
    ck_assert_msg(strstr(id, "function-failing:hub:import:a.f:") == id, "got %s", id);
    ck_assert(!json_is_true(json_object_get(find_finding("calls-refused"), "stopped")));
    rig.bridges[HUB].unreachable = false;
    for (int i = 0; i < 60 && find_finding("link-down") != NULL; i++) {
        watch(1);
    }
    watch(3);
    ck_assert(json_is_true(json_object_get(find_finding("calls-refused"), "stopped")));
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "party"), "path");
}

/* A bridge whose memory is full refuses calls before it has chosen their link. In row 1 the function is rarely called. */
TEST_LOOP(overload_without_a_link_is_our_fault_and_ends_while_the_import_is_served, 0, 2)
{
    const uint32_t pause_s = _i == 0 ? 1 : 20;
    const struct call_error error = { .code = CALL_OVERLOADED };
    struct call_record refused = { .direction = POLICY_IMPORT,
        .session = SESSION_NONE,
        .function = SPAN("a.f"),
        .result = call_result_index(error.code),
        .error = &error };
    open_flows();
    use_function("a.f");
    for (int i = 0; i < (_i == 0 ? 30 : 5); i++) {
        refused.started_at = rig.now.mono;
        ck_assert_ptr_nonnull(usage_count(&admin.state->usage, &refused, rig.now));
        watch(pause_s);
    }
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "party"), "bridge");
    ck_assert(!json_is_true(json_object_get(find_finding("calls-refused"), "stopped")));
    watch(pause_s + 11);
    ck_assert(json_is_true(json_object_get(find_finding("calls-refused"), "stopped")));
}

TEST(the_alert_of_refusals_without_a_link_keeps_no_old_figures)
{
    open_flows();
    use_function("a.f");
    cut(US, HUB);
    watch(400);
    for (int i = 0; i < 5; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        watch(10);
    }
    rig.bridges[HUB].unreachable = false;
    watch(120);
    const json_t *finding = find_finding("calls-refused");
    const struct alert *alert = alert_next(&admin.alerts.book.now, NULL);
    while (alert != NULL && strcmp(alert->id, admin_get_text(finding, "alert")) != 0) {
        alert = alert_next(&admin.alerts.book.now, alert);
    }
    ck_assert_ptr_nonnull(alert);
    const char *cause = admin_get_text(finding, "cause");
    ck_assert_msg(strstr(cause, alert->message) == cause, "%s, but %s", cause, alert->message);
}

TEST_LOOP(a_start_does_not_hide_that_the_link_was_lost_before_it, 0, 2)
{
    open_flows();
    use_function("a.f");
    if (_i == 1) {
        cut(US, HUB);
    }
    watch(70);
    struct record *record = admin.record;
    const struct record_subject *import = record_find_import(record, SPAN("a.f"));
    record_note(
        record, import->link->subject, RECORD_STATE(RECORD_BRIDGE_DOWN, BRIDGE), record->now_ms);
    ck_assert(absences_was_link_lost(record, import, record->now_ms) == (_i == 1));
}

/* The hub refuses calls before it loses the export, and their sum outlasts the outage. */
TEST(the_outage_behind_a_hub_explains_the_sum_of_its_refusals)
{
    static struct config_alert rule = { .name = "failures",
        .when = CONDITION_FAILURES,
        .limit = "5%",
        .limit_value = 50000,
        .window_value = LINK_WINDOW_5_MINUTES,
        .severity = "warning" };
    static const struct config_alerts alerts = { .enabled = true, .rules = &rule, .rule_count = 1 };
    rig.resume_window_ns = rig.stale_time_ns = 30 * SEC_NS;
    open_flows();
    move_admin(HUB);
    admin_alerts_follow(&admin.alerts, &alerts);
    admin.alerts.judge_state = judge_flows;
    admin.admin.source.stats = count_nothing;
    admin_bridge_note_history(&admin, rig.now.mono);
    use_function("a.f");
    cut(AP, HUB);
    for (int second = 0; second < 200; second++) {
        if (second < 90) {
            (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        }
        rig.bridges[HUB].unreachable = second < 120;
        wait_seconds(1);
        admin_state_refresh(&admin);
        admin_bridge_note_history(&admin, rig.now.mono);
        admin_alerts_run_round(&admin, rig.now);
        ck_assert_msg(!fires("failures"), "after %d s", second);
        json_t *verdict = findings_describe_verdict(&admin, NULL, rig.now.wall);
        ck_assert(second != 60 || json_integer_value(json_object_get(verdict, "count")) == 1);
        json_decref(verdict);
    }
    ck_assert_ptr_null(find_finding("link-down"));
    ck_assert_str_eq(admin_get_text(find_finding("failures"), "explained_by"), "link-down");
    admin_history_free(&admin.history);
}

/* A limit that has always refused some calls is usual for the function, so only the link's sum reports it. */
TEST_LOOP(the_sum_of_usual_refusals_names_the_bridge_that_makes_them, 0, 2)
{
    static struct config_alert rule = { .name = "failures",
        .when = CONDITION_FAILURES,
        .limit = "5%",
        .limit_value = 50000,
        .window_value = LINK_WINDOW_5_MINUTES,
        .severity = "warning" };
    static const struct config_alerts alerts = { .enabled = true, .rules = &rule, .rule_count = 1 };
    open_flows();
    move_admin(_i == 0 ? AP : US);
    set_policy(AP, TO_HUB,
        "export: {rules: [{id: r, match: {function: 'a.*'}, action: accept, "
        "limits: {rate: 1/s, burst: 1}}]}\n");
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = "a.f" });
    watch(2);
    admin_alerts_follow(&admin.alerts, &alerts);
    admin.alerts.judge_state = judge_flows;
    admin.admin.source.stats = count_nothing;
    admin_bridge_note_history(&admin, rig.now.mono);
    for (int second = 0; second < 60; second++) {
        call("a.f", 10, NULL);
        if (second % 10 == 0) {
            (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        }
        wait_seconds(1);
        admin_state_refresh(&admin);
        admin_bridge_note_history(&admin, rig.now.mono);
        admin_alerts_run_round(&admin, rig.now);
    }
    ck_assert_ptr_null(find_finding("calls-refused"));
    expect_verdict(_i == 0 ? "The fault is in our bridge" : "The fault is at the bridge of ap");
    admin_history_free(&admin.history);
}

TEST(a_partner_that_blames_its_cluster_is_not_called_silent)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    for (int i = 0; i < 25; i++) {
        rig_pass(&rig, SEC_NS);
        serve(nodes[HUB]);
        run_round();
    }
    expect_verdict("in the cluster of ap: link ap: the partner's bridge gets no answer");
}

/* The engine passes for one that does not carry this link. A sibling does, and takes nothing of ap. */
TEST(behind_a_hub_a_bridge_that_does_not_carry_misses_an_origin_too)
{
    open_flows();
    use_topic();
    wait_seconds(15);
    admin.siblings.slots[0] = (struct admin_sibling){ .flows = json_object(),
        .entry = json_pack("{s:{s:b}}", "carries", "hub", true) };
    struct carrier *carrier = bridge_link(us(), TO_HUB)->topics.carrier;
    struct session *session = carrier->session;
    carrier->session = bridge_session(us(), TO_SPARE);
    run_round();
    carrier->session = session;
    expect_verdict("no usable path");
}

/* The engine is not started, so it stays before its first connection. */
TEST(a_bridge_blames_its_cluster_only_after_it_has_had_time_to_join)
{
    rig_add_bridge(&rig, "us", &(struct rig_link){ "hub", NULL, load_policy("") }, 1);
    start_admin();
    run_round();
    ck_assert_ptr_null(find_finding("cluster-lost"));
    rig.now.mono.ns += FINDINGS_PRESENT_S * SEC_NS;
    run_round();
    ck_assert_ptr_nonnull(find_finding("cluster-lost"));
}

/* Its only seed is away. In row 0 that is a known sibling. */
TEST_LOOP(a_hub_without_servers_does_not_lose_its_cluster_with_its_sibling, 0, 2)
{
    static const struct span seed = T("ws://us-2:1");
    rig_add_bridge(&rig, "us", &(struct rig_link){ "hub", NULL, load_policy("") }, 1);
    struct bridge_config config = rig.bridges[US].config;
    config.member.seeds = (struct text_list){ &seed, 1 };
    ck_assert(bridge_reconfigure(us(), &config));
    start_admin();
    admin.siblings.slots[0].entry =
        json_pack("{s:s,s:s}", "bridge", "us-2", "url", _i == 0 ? "ws://us-2:1" : "ws://us-3:1");
    rig.now.mono.ns += FINDINGS_PRESENT_S * SEC_NS;
    run_round();
    ck_assert((find_finding("cluster-lost") == NULL) == (_i == 0));
}

/* The origin is away for 14 s at a time: once in row 0, and six times in row 1. */
TEST_LOOP(a_path_that_breaks_again_and_again_alerts, 0, 2)
{
    open_flows();
    use_topic();
    for (int i = 0; i <= 5 * _i; i++) {
        command(AP, TO_HUB, LINK_VERB_DISABLE);
        watch(14);
        command(AP, TO_HUB, LINK_VERB_ENABLE);
        watch(4);
        use_topic();
    }
    ck_assert(_i == 0 ? find_finding("topics-stopped") == NULL : fires("topics-stopped"));
    watch(30);
    ck_assert_ptr_null(find_finding("topics-stopped"));
}

TEST(a_silent_hub_is_not_taken_for_a_broken_link_behind_it)
{
    open_flows();
    use_function("a.f");
    rib_mark_unreachable(us()->rib, TO_HUB, true);
    run_round();
    expect_verdict("on the path to hub, or at its bridge");
}

/* A bridge that is frozen looks the same from here. */
TEST(a_silent_link_is_a_fault_of_the_path_also_after_its_return)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    for (int is_silent = 1; is_silent >= 0; is_silent--) {
        rib_mark_unreachable(admin.bridge->rib, UPSTREAM, is_silent);
        run_round();
        ck_assert_str_eq(admin_get_text(find_finding("partner-unreachable"), "party"), "path");
        ck_assert_int_eq(
            json_is_true(json_object_get(find_finding("partner-unreachable"), "stopped")),
            !is_silent);
    }
}

/* The node stands for a sibling, whose offer leaves the cluster a moment after ours. */
TEST(the_alert_of_an_unreachable_function_lasts_through_its_withdrawal)
{
    rig.resume_window_ns = rig.stale_time_ns = 30 * SEC_NS;
    open_flows();
    use_function("a.f");
    cut(AP, HUB);
    watch(20);
    ck_assert(fires("function-lost"));
    (void)plant(HUB_RULE);
    rig_peer_offer(&rig, nodes[US], (struct rib_facts){ .name = "a.f" });
    watch(2);
    ck_assert(fires("function-lost"));
    watch(6);
    ck_assert_ptr_null(find_finding("function-lost"));
}

/* The last end of the caller's link was its own doing, and was long before these calls. */
TEST(a_hub_does_not_blame_the_caller_for_the_outage_of_its_other_link)
{
    rig.resume_window_ns = 10 * SEC_NS;
    rig.stale_time_ns = 300 * SEC_NS;
    open_flows();
    move_admin(HUB);
    command(US, TO_HUB, LINK_VERB_DISABLE);
    watch(2);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    watch(120);
    use_function("a.f");
    cut(AP, HUB);
    for (int i = 0; i < 45; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
    }
    watch(30);
    rig.bridges[HUB].unreachable = false;
    watch(20);
    expect_verdict("a.f for us is failing");
    expect_verdict("on the path to ap");
}
