/* SPDX-License-Identifier: Apache-2.0 */
/* test_after_changes.c - findings keep their party and times across a repair, a restart or a change of the carrier. */
#include "admin/store/admin_state_parts.h"
#include "bridge/topics/coverage/gap_list.h"
#include "tests/support/check_failed.h"
#include "tests/support/flow_steps.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

static void
lose_subscriber_of_kept_topic(void)
{
    open_flows();
    set_policy(US, TO_HUB,
        "topics: {import: {rules: [{id: k, match: {topic: 'a.*'}, keep: {for: 1h}, action: "
        "accept}]}}\n");
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
}

/* This bridge's own list stands for that of the sibling which has carried the topic. */
TEST(a_bridge_that_leaves_an_unread_topic_to_a_sibling_knows_of_it)
{
    lose_subscriber_of_kept_topic();
    watch(20);
    json_t *flows = flows_describe(&admin, rig.now.mono);
    stop_admin();
    start_admin();
    admin.siblings.slots[0] = (struct admin_sibling){ .flows = flows,
        .seen_at = rig.now.mono,
        .entry = json_pack("{s:{s:{s:{s:b}}}}", "partners", "hub", "working", "0", true) };
    watch(5);
    ck_assert_ptr_null(alert_book_next(&admin.alerts.book, NULL));
    ck_assert(NOTED_LAST(&admin.alerts.findings, link_notes, SPAN("hub"))->has_unread_topic);
}

TEST(a_restart_does_not_delay_the_alert_of_an_unread_topic)
{
    lose_subscriber_of_kept_topic();
    watch(100);
    restart_admin();
    watch(75);
    ck_assert(!fires("topic-unread"));
    watch(10);
    ck_assert(fires("topic-unread"));
}

TEST(a_new_process_waits_for_the_subscribers_of_a_long_unread_topic)
{
    lose_subscriber_of_kept_topic();
    watch(175);
    restart_admin();
    watch(20);
    subscribe_to("a.#");
    ck_assert(!fires("topic-unread"));
}

/* The previous process has stopped 80 s after the gap in row 0, and 100 s after it in row 1. */
TEST_LOOP(a_new_process_alerts_only_for_a_gap_that_the_previous_one_could_not_judge, 0, 2)
{
    open_flows();
    use_topic();
    gap_list_report(admin.bridge, bridge_link(admin.bridge, TO_HUB),
        (struct stream_gap){
            .from = rig.now.wall, .until = rig.now.wall, .cause = GAP_MEMBER_APART });
    wait_seconds(_i == 0 ? 80 : 100);
    restart_admin();
    wait_seconds(1);
    json_t *settings = json_pack("{s:{s:b,s:I}}", "exporting", "is_exit", true, "at_ms",
        (json_int_t)stored_time(rig.now.wall));
    stored_gaps_restore(admin.state, settings, rig.now);
    json_decref(settings);
    watch(40);
    ck_assert_ptr_nonnull(find_finding("publications-lost"));
    ck_assert(fires("publications-lost") == (_i == 0));
}

static void
watch_calls(int seconds)
{
    for (int second = 0; second < seconds; second++) {
        wait_seconds(1);
        admin_state_refresh(&admin);
        admin_bridge_note_history(&admin, rig.now.mono);
        admin_alerts_run_round(&admin, rig.now);
    }
}

static void
use_function_under_a_rule_for_failures(void)
{
    static struct config_alert rule = { .name = "failures",
        .when = CONDITION_FAILURES,
        .limit = "5%",
        .limit_value = 50000,
        .window_value = LINK_WINDOW_5_MINUTES,
        .for_ns = 300 * SEC_NS,
        .severity = "warning" };
    static const struct config_alerts alerts = { .enabled = true, .rules = &rule, .rule_count = 1 };
    rig.resume_window_ns = 5 * SEC_NS;
    rig.stale_time_ns = 120 * SEC_NS;
    open_flows();
    admin_alerts_follow(&admin.alerts, &alerts);
    admin.alerts.judge_state = judge_flows;
    admin.admin.source.stats = count_nothing;
    admin_bridge_note_history(&admin, rig.now.mono);
    use_function("a.f");
}

TEST(the_failures_of_a_link_name_the_federation_behind_the_hub)
{
    use_function_under_a_rule_for_failures();
    cut(AP, HUB);
    for (int i = 0; i < 30; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        watch_calls(1);
    }
    ck_assert_str_eq(finding_decode(find_finding("failures")).party_federation, "ap");
    admin_history_free(&admin.history);
}

/*
 * Row 0 has one refusal, which only the link's sum reports. Row 1 has enough for a finding of the function. In row 2 they are those
 * of a previous process, so the new one neither waits for further refusals nor blames its own start.
 */
TEST_LOOP(the_refusals_of_an_outage_have_stopped_once_the_link_is_back, 0, 3)
{
    use_function_under_a_rule_for_failures();
    cut(US, HUB);
    watch_calls(10);
    for (int i = 0; i < (_i == 0 ? 1 : 20); i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        watch_calls(1);
    }
    watch_calls(10);
    if (_i == 2) {
        admin.admin.started = rig.now;
        bridge_session(admin.bridge, TO_HUB)->protocol.stats.last_cause = CONN_CAUSE_NONE;
        watch_calls(1);
    }
    rig.bridges[HUB].unreachable = false;
    for (int i = 0; i < 30 && find_finding("link-down") != NULL; i++) {
        watch_calls(1);
    }
    watch_calls(_i == 2 ? 1 : 12);
    ck_assert(_i == 0 || finding_decode(find_finding("calls-refused")).party == PARTY_PATH);
    ck_assert(json_is_true(
        json_object_get(find_finding(_i == 0 ? "failures" : "calls-refused"), "stopped")));
    admin_history_free(&admin.history);
}

/* The findings forget their notes, as at a restart, while a later outage has a certificate's error. */
TEST(refusals_are_not_explained_by_the_error_of_a_later_outage)
{
    rig.resume_window_ns = 5 * SEC_NS;
    rig.stale_time_ns = 120 * SEC_NS;
    open_flows();
    use_function("a.f");
    cut(US, HUB);
    watch(10);
    for (int i = 0; i < 20; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        watch(1);
    }
    rig.bridges[HUB].unreachable = false;
    watch(40);
    cut(US, HUB);
    watch(10);
    round_notes_destroy(&admin.alerts.findings.notes);
    watch(2);
    bridge_session(admin.bridge, TO_HUB)->protocol.stats.last_cause =
        CONN_CAUSE_UNTRUSTED_BY_PARTNER;
    run_round();
    ck_assert_ptr_nonnull(find_finding("calls-refused"));
    ck_assert_ptr_null(
        strstr(admin_get_text(find_finding("calls-refused"), "cause"), "after this"));
}

TEST(a_short_outage_does_not_stop_the_errors_of_a_provider)
{
    const struct call_error error = { .code = CALL_LINK_DOWN };
    open_flows();
    use_function("a.f");
    call_for(20, "a.f", 10, "{\"error\":\"no\",\"error_type\":\"ValueError\"}");
    const struct function_use *use =
        LIST_FIRST(struct function_use, &admin.state->uses.all, in_all);
    const struct call_record refused = { .direction = POLICY_IMPORT,
        .session = use->session,
        .function = SPAN("a.f"),
        .route_id = use->row->route_id,
        .result = call_result_index(error.code),
        .started_at = rig.now.mono,
        .error = &error };
    ck_assert_ptr_nonnull(usage_count(&admin.state->usage, &refused, rig.now));
    watch(1);
    bridge_session(us(), TO_HUB)->protocol.stats.up_since = rig.now.mono;
    watch(15);
    ck_assert(json_is_false(json_object_get(find_finding("function-failing"), "stopped")));
}

/* The first finding comes before the answer to its inquiry. */
TEST(a_withdrawal_blames_no_cluster_before_the_partner_has_named_its_cause)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    (void)plant(ORIGIN_RULE);
    for (int i = 0; i < 5 && find_finding("function-lost") == NULL; i++) {
        watch(1);
    }
    expect_verdict("the fault is at or behind ap");
    watch(5);
    expect_verdict("The fault is at the bridge of ap");
}
