/* SPDX-License-Identifier: Apache-2.0 */
/* test_flow_breaks.c - a break of the link to a hub ends no alert about a fault behind it. */
#include "admin/health/verdict.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/flow_steps.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

/* Whole rounds, which also keep the alerts of a link that is down. */
static void
judge_for(uint32_t seconds)
{
    admin.alerts.judge_state = judge_flows;
    admin.admin.source.stats = count_nothing;
    for (uint32_t i = 0; i < seconds; i++) {
        wait_seconds(1);
        admin_state_refresh(&admin);
        admin_alerts_run_round(&admin, rig.now);
    }
}

/* In row 1 the other hub brings the topic while the link is down. */
TEST_LOOP(the_alert_of_a_stopped_topic_outlasts_a_break_unless_it_takes_another_way, 0, 2)
{
    open_flows();
    use_topic();
    (void)plant(HUB_RULE);
    judge_for(80);
    ck_assert(fires("topics-stopped"));
    cut(US, HUB);
    judge_for(40);
    ck_assert(fires("topics-stopped"));
    ck_assert_ptr_nonnull(
        strstr(alert_next(&admin.alerts.book.now, NULL)->message, "found down: link hub: topic"));
    if (_i == 0) {
        set_policy(HUB, DOWNSTREAM, PASSES("export", "a.*", TRANSIT));
        rig.bridges[HUB].unreachable = false;
    } else {
        command(US, TO_SPARE, LINK_VERB_ENABLE);
    }
    for (int i = 0; i < 70; i++) {
        publish_at_ap();
        judge_for(1);
    }
    ck_assert(!fires("topics-stopped"));
}

TEST(the_alert_of_a_stopped_topic_outlasts_a_silence_of_the_link)
{
    open_flows();
    use_topic();
    (void)plant(HUB_RULE);
    judge_for(80);
    struct reachability *reachability = &bridge_session(us(), TO_HUB)->reachability;
    reachability->state = REACHABILITY_SILENT;
    reachability->unreachable_at = INSTANT_NEVER;
    admin_alerts_run_round(&admin, rig.now);
    admin_alerts_run_round(&admin, rig.now);
    expect_verdict("at the bridge of hub: link hub: topic a.x of ap does not arrive: the policy");
    ck_assert(fires("topics-stopped"));
    /* A bridge that has not seen the obstacle has no finding, and still keeps the alert. */
    LIST_EACH (struct known_flow, known, &admin.state->flows.all, in_all) {
        flow_table_set_text(&admin.state->flows, &known->obstacle, SPAN_NONE);
    }
    admin_alerts_run_round(&admin, rig.now);
    ck_assert_ptr_null(find_finding("topics-stopped"));
    ck_assert(fires("topics-stopped"));
}

/* The hub withdraws the function when the link returns, and a round comes before the recorder has seen that. */
TEST(the_alert_of_an_unreachable_function_outlasts_the_return_of_its_link)
{
    rig.stale_time_ns = 600 * SEC_NS;
    open_flows();
    use_function("a.f");
    (void)plant(FAR_LINK);
    judge_for(20);
    ck_assert(fires("function-lost"));
    cut(US, HUB);
    (void)plant(HUB_RULE);
    judge_for(20);
    rig.bridges[HUB].unreachable = false;
    for (int second = 0; second < 60; second++) {
        wait_seconds(1);
        admin_alerts_run_round(&admin, rig.now);
        admin_state_refresh(&admin);
        ck_assert_msg(fires("function-lost"), "after %d s", second);
    }
    expect_verdict("withdrawn by the partner");
}

static void
break_briefly(uint32_t site, uint32_t hub)
{
    cut(site, hub);
    rig.bridges[hub].unreachable = false;
    wait_seconds(3);
}

/* No round sees the link down, and the partner reports its rejection only later. */
TEST(a_break_between_two_rounds_ends_no_loss)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    set_policy(US, TO_HUB, PASSES("import", "a.y", ""));
    bridge_report_missed(us(), TO_HUB, SPAN("a.f"));
    judge_for(40);
    ck_assert(fires("function-lost"));
    const struct wall since = verdict_since_of(find_finding("function-lost"));
    break_briefly(US, HUB);
    for (int second = 0; second < 30; second++) {
        if (second == 3) {
            bridge_report_missed(us(), TO_HUB, SPAN("a.f"));
        }
        judge_for(1);
        ck_assert_msg(fires("function-lost"), "after %d s", second);
    }
    ck_assert_int_eq(verdict_since_of(find_finding("function-lost")).ns, since.ns);
}

/* Row 0: the hub's import rule. Row 1: the export rule of ap. */
TEST_LOOP(a_rule_that_is_undone_is_not_blamed_for_a_provider_that_has_gone, 0, 2)
{
    uint32_t site = _i == 0 ? HUB : AP;
    uint32_t link = _i == 0 ? (uint32_t)UPSTREAM : (uint32_t)TO_HUB;
    open_flows();
    move_admin(site);
    use_function("a.f");
    set_policy(site, link, _i == 0 ? PASSES("import", "a.y", "") : PASSES("export", "a.y", ""));
    judge_for(20);
    expect_verdict("policy rejects it");
    rig_peer_retract(&rig, nodes[AP], (struct rib_facts){ .name = "a.f" });
    set_policy(site, link, _i == 0 ? PASSES("import", "a.*", "") : PASSES("export", "a.*", ""));
    judge_for(20);
    expect_verdict(_i == 0 ? "the fault is in the cluster of ap" : "The fault is in our cluster");
}

TEST(a_function_that_went_with_a_drain_is_not_called_withdrawn)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    command(HUB, UPSTREAM, LINK_VERB_DRAIN);
    judge_for(60);
    cut(AP, HUB);
    command(HUB, UPSTREAM, LINK_VERB_ENABLE);
    judge_for(5);
    const char *cause = admin_get_text(find_finding_of("function-lost", "ap:import:a.f"), "cause");
    ck_assert_msg(strstr(cause, "went with a connection") != NULL, "got %s", cause);
}

TEST(a_drain_is_not_blamed_for_an_earlier_loss)
{
    open_flows();
    use_function("a.f");
    rig_peer_retract(&rig, nodes[AP], (struct rib_facts){ .name = "a.f" });
    judge_for(70);
    command(US, TO_HUB, LINK_VERB_DRAIN);
    judge_for(20);
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "party"), "partner_cluster");
}

static bool
blocks_ap(const void *owner, struct span federation)
{
    (void)owner;
    return span_is(federation, "ap");
}

/*
 * Even rows: calls are refused after the closing too. Odd rows: only some seconds before it. In pairs of rows: we disable the link,
 * we and then the partner disable one without topics, and we block the origin.
 */
TEST_LOOP(a_closed_link_has_the_fault_only_for_later_refusals, 0, 8)
{
    const struct call_error error = { .code = CALL_NOT_FOUND };
    const int way = _i / 2;
    open_flows();
    if (way == 1 || way == 2) {
        set_policy(US, TO_HUB,
            "import: {rules: [{id: calls, match: {function: 'a.*'}, action: accept}]}\n");
    }
    use_function("a.f");
    const struct function_use *use =
        LIST_FIRST(struct function_use, &admin.state->uses.all, in_all);
    struct call_record refused = { .direction = POLICY_IMPORT,
        .session = use->session,
        .function = SPAN("a.f"),
        .route_id = use->row->route_id,
        .result = call_result_index(error.code),
        .error = &error };
    for (int i = 0; i < 30; i++) {
        refused.started_at = rig.now.mono;
        ck_assert_ptr_nonnull(usage_count(&admin.state->usage, &refused, rig.now));
        judge_for(1);
    }
    judge_for(5);
    if (way == 3) {
        bridge_use_block_list(us(), (struct block_list){ .has = blocks_ap });
        bridge_note_blocks(us());
    } else {
        command(way == 2 ? HUB : US, way == 2 ? DOWNSTREAM : TO_HUB, LINK_VERB_DISABLE);
    }
    if (_i % 2 == 0) {
        ck_assert_ptr_nonnull(usage_count(&admin.state->usage, &refused, rig.now));
    }
    judge_for(3);
    ck_assert_str_eq(
        admin_get_text(find_finding("calls-refused"), "party"), _i % 2 == 1 ? "partner_cluster"
                                                                : way == 2  ? "partner_bridge"
                                                                            : "bridge");
}

/* In row 0 the bridge restarts. In row 1 it has only a sibling's list. */
TEST_LOOP(an_export_that_our_rules_have_stopped_is_known_to_a_successor, 0, 2)
{
    open_flows();
    move_admin(AP);
    use_topic();
    set_policy(AP, TO_HUB, PASSES("export", "b.y", ""));
    watch(80);
    ck_assert(fires("topics-stopped"));
    if (_i == 0) {
        json_t *before = json_deep_copy(find_finding("topics-stopped"));
        restart_admin();
        watch(2);
        ck_assert_str_eq(admin_get_text(find_finding("topics-stopped"), "since"),
            admin_get_text(before, "since"));
        json_decref(before);
    } else {
        json_t *flows = flows_describe(&admin, rig.now.mono);
        move_admin(AP);
        admin.siblings.slots[0] = (struct admin_sibling){
            .flows = flows, .seen_at = rig.now.mono, .entry = json_object()
        };
    }
    watch(120);
    ck_assert(fires("topics-stopped"));
    /* The topic is out of use when the link breaks. */
    for (int half = 0; half < 2; half++) {
        subscribe_to("a.#");
        wait_seconds((uint32_t)(FLOW_IN_USE_NS / SEC_NS / 2));
    }
    cut(AP, HUB);
    watch(100);
    rig.bridges[HUB].unreachable = false;
    watch(200);
    ck_assert(fires("topics-stopped"));
    set_policy(AP, TO_HUB, PASSES("export", "a.x", ""));
    watch(5);
    ck_assert(!fires("topics-stopped"));
}

TEST(a_partners_report_that_ends_without_a_repair_alerts_until_the_topic_does)
{
    const struct alert_fault report = { SPAN("partner-topics-failing"), SPAN("hub"),
        finding_row(FINDING_PARTNER_TOPICS_FAILING)->condition, "warning", .message = "" };
    open_flows();
    use_topic();
    (void)plant(HUB_RULE);
    watch(20);
    (void)alert_book_tell(&admin.alerts.book, &report, rig.now);
    for (int second = 0; second < 70; second++) {
        watch(1);
        ck_assert(fires("partner-topics-failing") != fires("topics-stopped"));
    }
    ck_assert(fires("topics-stopped"));
}

/* The partner says why it ends the link only while it is down, as with a refused dial. */
TEST(the_refusals_of_an_outage_keep_its_party_and_start_after_the_repair)
{
    const struct call_error error = { .code = CALL_LINK_DOWN };
    open_flows();
    use_function("a.f");
    const struct function_use *use =
        LIST_FIRST(struct function_use, &admin.state->uses.all, in_all);
    struct call_record refused = { .direction = POLICY_IMPORT,
        .session = use->session,
        .function = SPAN("a.f"),
        .route_id = use->row->route_id,
        .result = call_result_index(error.code),
        .error = &error };
    struct link_session_stats *stats = &bridge_session(us(), TO_HUB)->protocol.stats;
    cut(US, HUB);
    watch(10);
    for (int i = 0; i < 15; i++) {
        wait_seconds(1);
        refused.started_at = rig.now.mono;
        ck_assert_ptr_nonnull(usage_count(&admin.state->usage, &refused, rig.now));
        stats->ended_far = true;
        run_round();
    }
    json_t *down = json_deep_copy(find_finding("link-down"));
    ck_assert_str_eq(admin_get_text(down, "party"), "partner_bridge");
    rig.bridges[HUB].unreachable = false;
    while (bridge_link_stats(us(), TO_HUB).state != LINK_UP) {
        wait_seconds(1);
    }
    stats->ended_far = false;
    watch(2);
    const json_t *found = find_finding("calls-refused");
    ck_assert_str_eq(admin_get_text(found, "party"), "partner_bridge");
    ck_assert_str_eq(admin_get_text(found, "since"), admin_get_text(down, "since"));
    /* A later break has passed between two rounds. */
    watch(15);
    stats->up_since = rig.now.mono;
    watch(2);
    ck_assert_int_eq(
        findings_last_outage(&admin.alerts.findings, SPAN("hub"))->party, PARTY_OF_ROW);
    /* The cause of that break is not the cause of the earlier refusals. */
    stats->last_cause = CONN_CAUSE_REVOKED;
    watch(1);
    found = find_finding("calls-refused");
    ck_assert_str_eq(admin_get_text(found, "party"), "partner_bridge");
    ck_assert_ptr_null(strstr(admin_get_text(found, "cause"), "error of the link"));
    json_decref(down);
}

/* The hub's rule stops a.x, so its alert is the link's. Only the break interrupts a.y, which is slow to return. */
TEST(a_topic_that_returns_late_after_a_break_ends_no_acknowledgement)
{
    open_flows();
    for (int i = 0; i < 90; i++) {
        if (i == 6) {
            (void)plant(HUB_RULE);
        }
        publish_at_ap();
        rig_peer_publish(
            &rig, nodes[AP], (struct fabric_publication){ .published.topic = SPAN("a.y") });
        judge_for(1);
    }
    const struct alert *alert = alert_next(&admin.alerts.book.now, NULL);
    ck_assert(fires("topics-stopped"));
    (void)alert_book_acknowledge(&admin.alerts.book, span_from_text(alert->id), rig.now.wall);
    cut(US, HUB);
    judge_for(42);
    rig.bridges[HUB].unreachable = false;
    bool was_awaited = false;
    for (int i = 0; i < 60; i++) {
        judge_for(1);
        const json_t *list = findings_list(&admin.alerts.findings);
        for (size_t at = 0; at < json_array_size(list); at++) {
            const json_t *finding = json_array_get(list, at);
            /* An outage that explains the topic would keep it out of the alert anyway. */
            was_awaited |= span_is(admin_get_span(finding, "topic"), "a.y") &&
                           admin_get_span(finding, "explained_by").size == 0;
        }
    }
    ck_assert(was_awaited);
    alert = alert_next(&admin.alerts.book.now, NULL);
    ck_assert_str_eq(alert->rule, "topics-stopped");
    ck_assert_int_ne(alert->acknowledged_at.ns, 0);
    ck_assert_ptr_null(strstr(alert->message, "a.y"));
}

TEST(a_stopped_topic_alerts_until_the_partners_report_does)
{
    open_flows();
    use_topic();
    (void)plant(HUB_RULE);
    watch(80);
    for (int second = 0; second < 40; second++) {
        bridge_report_export_fault(rig.bridges[HUB].bridge, DOWNSTREAM, true);
        watch(1);
        ck_assert(fires("partner-topics-failing") || fires("topics-stopped"));
    }
    ck_assert(fires("partner-topics-failing") && !fires("topics-stopped"));
}
