/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_alerts.c - each condition finds what is wrong with a bridge, and whoever asks or waits is told. */
#include "admin/store/admin_state.h"
#include "bridge/control/session/session_step.h"
#include "bridge/rib/rib_state.h"
#include "tests/support/alerts_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_world)

TEST(a_link_that_is_down_is_told_once_and_that_it_is_back_too)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    judge();
    expect_state("(none)", "");
    cut_off_eu();
    judge();
    expect_state("firing", "Link eu is down");
    judge();
    judge();
    ck_assert_uint_eq(told_count, 1);
    ck_assert_ptr_nonnull(strstr(told, "\"status\":\"firing\""));
    ck_assert_ptr_nonnull(strstr(told, "{\"verdict\":\"Traffic with eu is interrupted, since "));
    char *text = metrics_text();
    ck_assert(has_line(text, "mpreg_alerts_firing{severity=\"error\"} 1"));
    ck_assert(has_line(text, "mpreg_alert_messages_total{result=\"sent\"} 1"));
    free(text);
    rig->bridges[EU].unreachable = false;
    rig_pass(rig, 60 * SEC_NS);
    us_node = rig_peer_join(rig, US, "ws://us-n:1"); /* the silent node was dropped meanwhile */
    judge();
    expect_state("resolved", "Link eu is down");
    judge();
    ck_assert_uint_eq(told_count, 2);
    ck_assert_ptr_nonnull(strstr(told, "\"status\":\"resolved\""));
}

TEST_LOOP(a_link_that_is_coming_back_keeps_its_fault_in_the_alert, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    cut_off_eu();
    judge();
    bridge_session(admin_us.bridge, 0)->protocol.state = _i == 0 ? LINK_GREETING : LINK_SYNCING;
    admin_alerts_run_round(&admin_us, rig->now);
    bridge_session(admin_us.bridge, 0)->protocol.state = LINK_DOWN;
    expect_state("firing", "Link eu is down: ");
}

TEST(a_link_that_ends_for_lack_of_our_memory_is_the_fault_of_our_bridge)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    session_break_off(admin_us.bridge, admin_us.bridge->links[0].sessions[0], LINK_ERROR_OVERLOADED,
        SPAN("out of memory while announcing"));
    admin_alerts_notice(&admin_us, rig->now);
    ck_assert_msg(strstr(told, "The fault is in our bridge") != NULL, "%s", told);
    ck_assert_ptr_nonnull(strstr(told, "out of memory while announcing"));
}

/* Each refresh of a diverged table drops the same functions again. */
TEST(repeated_drops_of_one_function_are_not_told_as_several_functions)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    judge();
    rib_note_dropped(admin_us.bridge->rib, 0, SPAN("eu.big"));
    rib_note_dropped(admin_us.bridge->rib, 0, SPAN("eu.big"));
    judge();
    expect_state("firing",
        "Times that a function, or a message with several, was dropped for lack of memory: 2,");
}

static const struct {
    const char *name;
    const char *partners; /* as the sibling tells them */
    bool is_covered;
} covers[] = {
    { "same policy", "{\"eu\":{\"working\":{\"0000000000000000\":true}}}", true },
    { "another policy", "{\"eu\":{\"working\":{\"00000000000000ff\":true}}}", false },
    { "down there too", "{\"eu\":{\"working\":{}}}", false },
    { "another partner", "{\"ap\":{\"working\":{\"0000000000000000\":true}}}", false },
    { "no list of policies", "{\"eu\":{}}", false },
};

static void
expect_link_down(bool is_covered)
{
    judge_with_node(1);
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.severity"), is_covered ? "warning" : "failed");
    ck_assert_str_eq(text_at(json, "findings.0.explained_by"), is_covered ? "covered" : "(none)");
    ck_assert_str_eq(text_at(json, "verdict.state"), is_covered ? "warning" : "failed");
    ck_assert_str_eq(
        alert_next(&admin_us.alerts.book.now, NULL)->severity, is_covered ? "warning" : "critical");
    json_decref(json);
}

TEST_LOOP(a_link_that_is_down_is_a_warning_while_a_sibling_carries_its_traffic, 0, COUNT_OF(covers))
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    rule.severity = "critical";
    join_both();
    cut_off_eu();
    json_t *sibling = json_pack(
        "{s:s,s:o}", "bridge", "us-2", "partners", json_loads(covers[_i].partners, 0, NULL));
    admin_us.siblings.slots[0].entry = sibling;
    expect_link_down(covers[_i].is_covered);
    judge_with_node(2);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
    judge_with_node(1);
    judge_with_node(ALERT_RISE_NS / SEC_NS);
    expect_link_down(false);
    ck_assert_msg(told_count == 1U + covers[_i].is_covered, "%s", covers[_i].name);
}

/* Row 0: the sibling is gone. Row 1: its link is down, and it has yet to learn that ours is too. */
TEST_LOOP(traffic_is_interrupted_from_the_time_when_no_sibling_carries_it, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    cut_off_eu();
    json_t *sibling = json_pack(
        "{s:s,s:o}", "bridge", "us-2", "partners", json_loads(covers[0].partners, 0, NULL));
    admin_us.siblings.slots[0].entry = sibling;
    judge_with_node(200);
    json_t *before = asked("/v1/findings", "");
    ck_assert_ptr_nonnull(strstr(text_at(before, "verdict.text"), "(3 min)"));
    (void)json_object_clear(json_object_get(sibling, "partners"));
    (void)json_object_set_new(
        json_array_get(json_object_get(before, "findings"), 0), "bridge", json_string("us-2"));
    (void)json_object_set(sibling, "findings", json_object_get(before, "findings"));
    admin_us.siblings.slots[0].entry = _i == 0 ? NULL : sibling;
    judge_with_node(5);
    json_t *after = asked("/v1/findings", "");
    const char *text = text_at(after, "verdict.text");
    ck_assert_msg(
        strstr(text, "is interrupted") != NULL && strstr(text, " s)") != NULL, "%s", text);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
    json_decref(before);
    json_decref(after);
}

/* The only link uses up the slice, so the round stays open. */
static void
open_round(void)
{
    rig_pass(rig, ADMIN_ALERTS_ROUND_NS);
    admin_alerts_run_slice(&admin_us, rig->now, 1);
    ck_assert(admin_us.alerts.is_round_open);
}

static bool
shows_link_down(const char *query)
{
    json_t *json = asked("/v1/findings", query);
    bool is_listed = false;
    for (size_t i = 0; i < json_array_size(at(json, "findings")); i++) {
        const json_t *finding = json_array_get(at(json, "findings"), i);
        is_listed |= strcmp(text_at(finding, "id"), "link-down") == 0;
    }
    json_decref(json);
    char *text = metrics_text();
    ck_assert_int_eq(
        strstr(text, "mpreg_findings{id=\"link-down\",link=\"eu\"") != NULL, is_listed);
    free(text);
    return is_listed;
}

TEST(readers_get_the_last_result_while_a_round_is_open)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    cut_off_eu();
    judge_with_node(20);
    ck_assert(shows_link_down(""));

    const struct instant began_at = instant_after(rig->now.mono, ADMIN_ALERTS_ROUND_NS);
    open_round();
    ck_assert_uint_eq(admin_us.alerts.due.ns, began_at.ns + ADMIN_ALERTS_SLICE_PAUSE_NS);
    ck_assert(shows_link_down(""));
    expect_state("firing", "Link eu is down");
    rig_pass(rig, ADMIN_ALERTS_SLICE_PAUSE_NS);
    admin_alerts_notice(&admin_us, rig->now);
    ck_assert(!admin_us.alerts.is_round_open);
    ck_assert_uint_eq(admin_us.alerts.due.ns, began_at.ns + ADMIN_ALERTS_ROUND_NS);
    expect_state("firing", "Link eu is down");
    ck_assert_uint_eq(told_count, 1);

    open_round();
    rig->bridges[EU].unreachable = false;
    rig_pass(rig, 60 * SEC_NS);
    ck_assert(shows_link_down(""));
    ck_assert(!shows_link_down("fresh=1"));
    open_round(); /* the teardown finds no leak */
}

TEST(a_link_that_a_reload_moves_behind_the_open_round_keeps_its_alert)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    cut_off_eu();
    judge();
    open_round();
    admin_us.alerts.next_link = 1; /* as if link 0 had had a higher index until now */
    admin_alerts_follow(&admin_us.alerts, &config);
    judge();
    expect_state("firing", "Link eu is down");
    ck_assert_uint_eq(admin_us.alerts.book.number, 1);
}

TEST(a_link_that_cannot_reconnect_alerts_until_it_has_a_new_connection)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    config.rule_count = 0;
    admin_us.bridge->links[0].sessions[0]->protocol.config.resume_window_ns = 10 * SEC_NS;
    rig->bridges[EU].bridge->links[0].sessions[0]->protocol.config.resume_window_ns = 10 * SEC_NS;
    join_both();
    rig->bridges[EU].unreachable = true;
    bridge_move_link(admin_us.bridge, 0);
    judge();
    expect_state("pending", "Link eu cannot replace its connection");
    judge_with_node(61);
    expect_state("firing", "Link eu cannot replace its connection");
    cut_off_eu();
    judge();
    expect_state("firing", "Link eu cannot replace its connection");
    rig->bridges[EU].unreachable = false;
    judge_with_node(61);
    expect_state("resolved", "Link eu cannot replace its connection");
}

static const struct {
    enum conn_cause cause;
    const char *party;
} failed_moves[] = {
    { CONN_CAUSE_UNREACHABLE, "path" },
    { CONN_CAUSE_UNTRUSTED, "bridge" },
    { CONN_CAUSE_UNTRUSTED_BY_PARTNER, "partner_bridge" },
};

TEST_LOOP(a_refused_reconnection_counts_against_the_bridge_that_refuses, 0, COUNT_OF(failed_moves))
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    struct link_session *session = &admin_us.bridge->links[0].sessions[0]->protocol;
    session->config.resume_window_ns = 10 * SEC_NS;
    rig->bridges[EU].bridge->links[0].sessions[0]->protocol.config.resume_window_ns = 10 * SEC_NS;
    join_both();
    rig->bridges[EU].unreachable = true;
    bridge_move_link(admin_us.bridge, 0);
    judge_with_node(15);
    session->stats.dial_refusal_cause = failed_moves[_i].cause;
    json_t *json = asked("/v1/findings", "fresh=1");
    ck_assert_str_eq(text_at(json, "verdict.finding"), "reconnect-failing");
    ck_assert_str_eq(text_at(json, "verdict.party"), failed_moves[_i].party);
    json_decref(json);
}

TEST(a_link_that_stalls_is_a_failure_with_a_remedy)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    bridge_session(rig->bridges[US].bridge, 0)->protocol.stats.stalls = 2;
    json_t *json = asked("/v1/findings", "fresh=1");
    ck_assert_str_eq(text_at(json, "findings.0.severity"), "failed");
    ck_assert_ptr_nonnull(strstr(text_at(json, "findings.0.cause"), "MTU"));
    ck_assert_str_eq(text_at(json, "findings.0.remedy"), LINK_STALL_ADVICE);
    json_decref(json);
    judge();
    judge();
    ck_assert(reachability_is_silent(&bridge_session(rig->bridges[US].bridge, 0)->reachability));
    ck_assert(!bridge_link_stats(rig->bridges[US].bridge, 0).is_silent);
}

static const struct {
    const char *name;
    struct link_progress socket;
    const char *remedy; /* NULL: there is no finding */
} paths[] = {
    { "healthy", { "cubic", 10000, 1, .busy_us = 10000000, .send_buffer_limited_us = 100000 },
        NULL },
    { "losses", { "cubic", 10000, 100, .busy_us = 1 }, "tcp_allowed_congestion_control" },
    { "losses after a reload", { "cubic", 10000, 100, .busy_us = 1 }, "next connection" },
    { "losses with bbr", { "bbr", 10000, 100, .busy_us = 1 }, NULL },
    { "send buffer", { "bbr", .busy_us = 10000000, .send_buffer_limited_us = 6000000 },
        "tcp_wmem" },
    { "receive window", { "bbr", .busy_us = 10000000, .receive_window_limited_us = 6000000 },
        "tcp_rmem" },
};

TEST_LOOP(a_path_that_tcp_limits_is_a_warning_that_names_the_setting, 0, COUNT_OF(paths))
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    bridge_session(rig->bridges[US].bridge, 0)->protocol.stats.socket = paths[_i].socket;
    json_t *json = asked("/v1/findings", "fresh=1");
    bool is_found = strcmp(text_at(json, "findings.0.id"), "path-limited") == 0;
    ck_assert_msg(is_found == (paths[_i].remedy != NULL), "%s", paths[_i].name);
    if (paths[_i].remedy != NULL) {
        ck_assert_str_eq(text_at(json, "findings.0.severity"), "warning");
        ck_assert_ptr_nonnull(strstr(text_at(json, "findings.0.remedy"), paths[_i].remedy));
    }
    json_decref(json);
}

TEST(a_symptom_raises_no_alert_during_or_after_its_outage)
{
    begin_rounds();
    struct finding ended = LOSSES;
    ended.has_ended = true;
    ck_assert(!symptom_alerts(&cluster_lost, LOSSES, 1));
    char *text = metrics_text();
    ck_assert(has_line(text, "mpreg_findings{id=\"publications-lost\",link=\"eu\",subject=\"eu\","
                             "explained_by=\"cluster-lost\"} 1"));
    free(text);
    ck_assert(!symptom_alerts(&cluster_lost, LOSSES, 3600));
    ck_assert(!symptom_alerts(&cluster_lost, LOSSES, 1));
    ck_assert(!symptom_alerts(NULL, LOSSES, 1));
    ck_assert(!symptom_alerts(NULL, LOSSES, 1));
    ck_assert(!symptom_alerts(NULL, ended, 200));
    ck_assert_msg(symptom_alerts(NULL, LOSSES, 1), "new losses are another event");
}

TEST_LOOP(a_gap_still_warns_after_the_outage_that_had_its_alert, 0, 2)
{
    begin_rounds();
    struct finding ended = LOSSES;
    ended.has_ended = true;
    ended.needs_repair = _i == 0;
    ck_assert(!symptom_alerts(&cluster_lost, ended, 1));
    ck_assert(!symptom_alerts(&cluster_lost, ended, 3600));
    ck_assert(!symptom_alerts(&cluster_lost, ended, 1));
    ck_assert(!symptom_alerts(NULL, ended, 1));
    ck_assert_int_eq(
        finding_decode(json_array_get(findings_list(&admin_us.alerts.findings), 0)).severity,
        _i == 0 ? FINDING_SEVERITY_WARNING : FINDING_SEVERITY_NOTE);
}

TEST(an_outage_hides_neither_older_nor_later_alerts_nor_other_links)
{
    begin_rounds();
    ck_assert(symptom_alerts(NULL, LOSSES, 1));
    ck_assert_msg(symptom_alerts(&cluster_lost, LOSSES, 1), "an alert that fires stays");
    ck_assert(!symptom_alerts(&cluster_lost, NO_SYMPTOM, 1));
    ck_assert(!symptom_alerts(&cluster_lost, NO_SYMPTOM, 600));
    ck_assert_msg(symptom_alerts(&cluster_lost, LOSSES, 1), "an old outage explains nothing new");
    ck_assert(!symptom_alerts(NULL, NO_SYMPTOM, 1));
    ck_assert(symptom_alerts(&ON_LINK(FINDING_LINK_DOWN, "ap"), LOSSES, 1));
}

TEST(short_outages_hold_back_no_alert)
{
    begin_rounds();
    const struct finding failing = ON_LINK(FINDING_FUNCTION_FAILING, "eu");
    ck_assert(!symptom_alerts(&cluster_lost, failing, 1));
    ck_assert(!symptom_alerts(NULL, failing, 1));
    ck_assert(symptom_alerts(NULL, failing, 1));
    ck_assert_msg(!symptom_alerts(&cluster_lost, failing, 15), "the true cause is found later");
    ck_assert(!symptom_alerts(NULL, failing, 1));
    ck_assert(symptom_alerts(NULL, failing, 15));
    for (int i = 0; i < 20; i++) {
        ck_assert(symptom_alerts(NULL, failing, 10));
        ck_assert(symptom_alerts(&cluster_lost, failing, 10));
    }
    ck_assert_int_eq(alert_next(&admin_us.alerts.book.now, NULL)->state, ALERT_FIRING);
}

TEST(a_lost_function_explains_refused_calls_of_its_link_but_no_topic_and_no_other_lost_function)
{
    begin_rounds();
    const struct finding lost = ON_LINK(FINDING_FUNCTION_LOST, "eu");
    struct finding other = lost;
    other.subject = SPAN("eu:import:g");
    ck_assert(!symptom_alerts(&lost, ON_LINK(FINDING_CALLS_REFUSED, "eu"), 1));
    ck_assert(symptom_alerts(&lost, ON_LINK(FINDING_TOPICS_STOPPED, "eu"), 1));
    ck_assert(symptom_alerts(&lost, other, 1));
}

TEST(an_intended_loss_explains_nothing)
{
    begin_rounds();
    const struct finding lost = ON_LINK(FINDING_FUNCTION_LOST, "eu");
    const struct finding refused = ON_LINK(FINDING_CALLS_REFUSED, "eu");
    for (int i = 0; i < 3; i++) {
        ck_assert(!symptom_alerts(&lost, refused, 10));
    }
    alert_next(&admin_us.alerts.book.now, NULL)->acknowledged_at = rig->now.wall;
    (void)symptom_alerts(&lost, refused, 1);
    (void)symptom_alerts(&lost, refused, 1);
    ck_assert(symptom_alerts(&lost, refused, 45));
}

TEST(an_outage_that_outlasts_its_silence_explains_its_symptoms)
{
    begin_rounds();
    const struct finding down = ON_LINK(FINDING_LINK_DOWN, "eu");
    const struct finding refused = ON_LINK(FINDING_CALLS_REFUSED, "eu");
    admin_us.alerts.silences.active = json_pack("{s:b}", "link eu", true);
    ck_assert(!symptom_alerts(&down, refused, 1));
    ck_assert(!symptom_alerts(&down, refused, 3600));
    json_decref(admin_us.alerts.silences.active);
    admin_us.alerts.silences.active = NULL;
    ck_assert(!symptom_alerts(&down, refused, 1));
    ck_assert(!symptom_alerts(&down, refused, 600));
    (void)symptom_alerts(NULL, refused, 1);
    (void)symptom_alerts(NULL, refused, 1);
    ck_assert_msg(symptom_alerts(NULL, refused, FINDINGS_AFTERMATH_S), "the harm goes on");
}

TEST(a_link_that_a_sibling_covers_hides_no_lasting_failures)
{
    begin_rounds();
    struct finding covered = ON_LINK(FINDING_LINK_DOWN, "eu");
    const struct finding refused = ON_LINK(FINDING_CALLS_REFUSED, "eu");
    covered.is_mild = true;
    ck_assert(!symptom_alerts(&covered, refused, 1));
    ck_assert(!symptom_alerts(&covered, refused, 40));
    (void)symptom_alerts(&covered, refused, 5);
    ck_assert(symptom_alerts(&covered, refused, 1));
}

TEST(an_old_outage_does_not_inherit_the_symptom_of_a_short_one)
{
    begin_rounds();
    struct findings *findings = &admin_us.alerts.findings;
    const struct finding old = { FINDING_SERVER_NOT_DIALED, SPAN("ws://a:1"), .cause = "test" };
    const struct finding symptom = ON_LINK(FINDING_FUNCTION_FAILING, "eu");
    (void)symptom_alerts(&old, NO_SYMPTOM, 1);
    (void)symptom_alerts(&old, NO_SYMPTOM, 3600);
    findings_begin_round(&admin_us, findings->now);
    findings_report(&admin_us, &old);
    findings_report(&admin_us, &cluster_lost);
    findings_end_round(&admin_us);
    ck_assert(!symptom_alerts(&old, symptom, 1));
    ck_assert(symptom_alerts(&old, symptom, 1));
}

TEST(a_warning_that_becomes_critical_is_sent_again)
{
    begin_rounds();
    struct finding outage = cluster_lost;
    outage.is_mild = true;
    (void)symptom_alerts(&outage, NO_SYMPTOM, 1);
    (void)symptom_alerts(&outage, NO_SYMPTOM, 61);
    struct alert *alert = alert_next(&admin_us.alerts.book.now, NULL);
    ck_assert_int_eq(alert->state, ALERT_FIRING);
    alert->is_sent = true;
    alert->acknowledged_at = rig->now.wall;
    for (int i = 0; i < 3; i++) {
        (void)symptom_alerts(&outage, NO_SYMPTOM, 1);
        (void)symptom_alerts(&cluster_lost, NO_SYMPTOM, 1);
        (void)symptom_alerts(&cluster_lost, NO_SYMPTOM, 14);
        ck_assert_msg(strcmp(alert->severity, "warning") == 0 && alert->is_sent &&
                          alert->acknowledged_at.ns != 0,
            "a short gap in the cover is no news");
    }
    (void)symptom_alerts(&cluster_lost, NO_SYMPTOM, 1);
    ck_assert_str_eq(alert->severity, "critical");
    ck_assert(!alert->is_sent && alert->acknowledged_at.ns == 0);
}

TEST(refused_calls_raise_the_alert_of_a_rule_or_the_built_in_one)
{
    begin_rounds();
    const struct finding refused = ON_LINK(FINDING_CALLS_REFUSED, "eu");
    ck_assert(!symptom_alerts(&ON_LINK(FINDING_FAILURES, "eu"), refused, 1));
    ck_assert(symptom_alerts(NULL, refused, 1));
    ck_assert_str_eq(alert_next(&admin_us.alerts.book.now, NULL)->rule, "function-failing");
}

TEST(a_rule_that_holds_for_a_while_does_not_delay_the_built_in_alert)
{
    begin_rounds();
    const struct finding refused = ON_LINK(FINDING_CALLS_REFUSED, "eu");
    (void)symptom_alerts(NULL, refused, 1);
    (void)symptom_alerts(&ON_LINK(FINDING_FAILURES, "eu"), refused, 280);
    (void)symptom_alerts(&ON_LINK(FINDING_FAILURES, "eu"), refused, 60);
    ck_assert_ptr_null(findings_standing_of(&admin_us, &refused).firing);
    (void)symptom_alerts(NULL, refused, 1);
    ck_assert_ptr_nonnull(findings_standing_of(&admin_us, &refused).firing);
}

TEST(a_rule_that_holds_for_a_while_does_not_delay_the_own_alerts_of_a_group)
{
    const struct finding refused[] = {
        { FINDING_CALLS_REFUSED, SPAN("eu:import:a"), .cause = "test", .link = SPAN("eu"),
            .function = { .name = SPAN("a"), .direction = "import" } },
        { FINDING_CALLS_REFUSED, SPAN("eu:import:b"), .cause = "test", .link = SPAN("eu"),
            .function = { .name = SPAN("b"), .direction = "import" } },
    };
    begin_rounds();
    for (int second = 0; second < 320; second++) {
        struct findings *findings = &admin_us.alerts.findings;
        struct now now = findings->now;
        now.mono = instant_after(now.mono, SEC_NS);
        findings_begin_round(&admin_us, now);
        if (second % 100 == 50) {
            findings_report(&admin_us, &ON_LINK(FINDING_FAILURES, "eu"));
        }
        findings_report(&admin_us, &refused[0]);
        findings_report(&admin_us, &refused[1]);
        findings_end_round(&admin_us);
        alert_book_end_round(&admin_us.alerts.book, now);
    }
    ck_assert(findings_standing_of(&admin_us, &refused[0]).firing->is_summary);
    ck_assert_ptr_nonnull(findings_standing_of(&admin_us, &refused[0]).own);
}

TEST(calls_have_recovered_only_after_a_success_and_ten_quiet_seconds)
{
    static const struct {
        uint64_t after_s, successes, failures;
        bool has_recovered;
    } steps[] = { { 1, 5, 9, false }, { 60, 5, 9, false }, { 1, 6, 9, true }, { 1, 6, 10, false },
        { 9, 7, 10, false }, { 1, 7, 10, true } };
    struct findings findings = { .now = rig->now };
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        findings.now.mono = instant_after(findings.now.mono, steps[i].after_s * SEC_NS);
        counter_log_begin_round(&findings.counters);
        ck_assert_msg(findings_has_recovered(&findings, SPAN("f"), steps[i].successes,
                          steps[i].failures) == steps[i].has_recovered,
            "step %zu", i);
        counter_log_end_round(&findings.counters);
    }
    findings_destroy(&findings);
}

static void
expect_first_finding(const char *id, const char *severity)
{
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.id"), id);
    ck_assert_str_eq(text_at(json, "findings.0.severity"), severity);
    json_decref(json);
}

TEST(a_link_flaps_after_four_breaks_with_less_than_ten_minutes_between_them)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    uint64_t *flaps = &bridge_session(rig->bridges[US].bridge, 0)->protocol.stats.flaps;
    *flaps = 3;
    judge_with_node(1);
    pass_with_node(610);
    *flaps = 6;
    judge_with_node(1);
    expect_first_finding("(none)", "(none)");
    *flaps = 7;
    judge_with_node(1);
    expect_first_finding("link-flaps", "note");
    pass_with_node(610);
    judge_with_node(1);
    expect_first_finding("(none)", "(none)");
}

TEST_LOOP(the_health_page_follows_the_findings, 0, 3)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_bridge_begin_monitor(&admin_us);
    join_both();
    static const char *const expected[] = { "healthy", "degraded", "critical" };
    const struct finding stalls = ON_LINK(FINDING_LINK_STALLS, "eu");
    const struct finding *const findings[] = { NULL, &stalls, &cluster_lost };
    judge();
    (void)symptom_alerts(findings[_i], NO_SYMPTOM, 1);
    json_t *json = asked("/health", "");
    ck_assert_str_eq(text_at(json, "federation_health.overall_status"), expected[_i]);
    ck_assert_int_eq(number_at(json, "federation_health.critical_clusters"), _i > 0);
    ck_assert_uint_eq(json_array_size(at(json, "findings")), _i > 0);
    json_decref(json);
}

TEST(a_cluster_without_its_nodes_is_told_after_a_minute)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    for (int round = 0; round < 3; round++) {
        judge();
    }
    expect_state("(none)", "");
    rig_pass(rig, 60 * SEC_NS); /* the node is silent, and is dropped */
    judge();
    expect_state("pending", "No MPREG server or node");
    rig_pass(rig, 60 * SEC_NS);
    judge();
    expect_state("firing", "No MPREG server or node");
    us_node = rig_peer_join(rig, US, "ws://us-n:1");
    judge();
    expect_state("resolved", "No MPREG server or node");
}

TEST(a_member_that_is_missed_for_its_exports_hides_no_later_loss_of_the_cluster)
{
    struct findings *findings = &admin_us.alerts.findings;
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    judge_with_node(1);
    findings_recall_member(findings, SPAN("ws://us-m:1"));
    for (int i = 0; i < 20; i++) {
        NOTE(findings, member_notes, SPAN("ws://us-m:1"))->is_missed = true;
        judge_with_node(1);
    }
    expect_state("pending", "ws://us-m:1 has stopped answering");
    rig_peer_leave(rig, us_node);
    for (int i = 0; i < 80; i++) {
        NOTE(findings, member_notes, SPAN("ws://us-m:1"))->is_missed = true;
        judge();
    }
    ck_assert_ptr_nonnull(strstr(told, "cluster-lost"));
}

TEST(a_node_that_crashes_again_and_again_is_told_as_a_lost_cluster)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    judge_with_node(3);
    for (int second = 0; second < 120; second++) {
        if (second % 40 == 0) {
            rig_peer_leave(rig, us_node);
        } else if (second % 40 == 35) {
            us_node = rig_peer_join(rig, US, "ws://us-n:1");
        }
        judge();
    }
    expect_state("firing", "No MPREG server or node");
    judge_with_node(20);
    expect_state("resolved", "No MPREG server or node");
}

TEST(a_link_that_was_down_for_too_long_is_not_available)
{
    begin(CONDITION_AVAILABILITY, 990000, LINK_WINDOW_5_MINUTES);
    join_both();
    pass_with_node(300);
    judge();
    expect_state("(none)", "");
    cut_off_eu();
    pass_with_node(30);
    judge();
    expect_state("firing", "of the last 5m, less than 1%");
}

TEST(a_place_that_was_unused_does_not_make_its_link_unavailable)
{
    const struct rig_link places[] = { { .federation = "eu" } };
    rig->max_bridges = 2;
    uint32_t hub = rig_add_bridge(rig, "ap", places, COUNT_OF(places));
    admin_us.bridge = rig->bridges[hub].bridge;
    begin(CONDITION_AVAILABILITY, 990000, LINK_WINDOW_5_MINUTES);
    rig_start(rig);
    rig_far_join(rig, hub, "eu", "eu-1");
    judge();
    rig_far_join(rig, hub, "eu", "eu-2");
    judge();
    ck_assert_int_eq(rig_link_stats(rig, hub, 0).bridges_up, 2);
    expect_state("(none)", "");
    cut_off_eu();
    judge();
    expect_state("firing", "Link eu was up for 66");
}

TEST(functions_that_vanish_are_counted_by_reason)
{
    static const char *const reasons[] = { "node_goodbye" };
    static const struct config_bridge without_disk;
    struct reason error;
    begin(CONDITION_PRUNES, 0, LINK_WINDOW_1_HOUR);
    ck_assert(admin_state_start(&admin_us, &without_disk, NULL, &error));
    admin_us.alerts.judge_state = NULL; /* it needs a policy store */
    join_both();
    admin_state_refresh(&admin_us);
    judge();
    admin_state_refresh(&admin_us);
    cut_off_eu();
    pass_with_node(60);
    admin_state_refresh(&admin_us);
    judge();
    expect_state("firing", "Functions of link eu removed in the last 1h: ");
    rule.reasons = reasons;
    rule.reason_count = 1;
    judge();
    expect_state("resolved", "removed");
    admin_state_stop(&admin_us);
}

TEST(a_prune_stops_counting_when_it_leaves_the_window)
{
    static const struct config_bridge without_disk;
    struct reason error;
    begin(CONDITION_PRUNES, 0, LINK_WINDOW_5_MINUTES);
    ck_assert(admin_state_start(&admin_us, &without_disk, NULL, &error));
    admin_us.alerts.judge_state = NULL; /* that check needs a policy store */
    join_both();
    admin_state_refresh(&admin_us);
    judge();
    admin_state_refresh(&admin_us);
    cut_off_eu();
    for (uint32_t minute = 1; minute <= 7; minute++) {
        pass_with_node(60);
        admin_state_refresh(&admin_us);
        judge();
        if (minute <= 4) {
            expect_state("firing", "removed in the last 5m: ");
        }
    }
    expect_state("resolved", "removed in the last 5m: ");
    admin_state_stop(&admin_us);
}

TEST(links_that_no_rule_means_or_that_are_taken_away_are_not_missed)
{
    static const char *const others[] = { "ap" };
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    cut_off_eu();
    rule.links = others;
    rule.link_count = 1;
    judge();
    expect_state("(none)", "");
    rule.link_count = 0;
    judge();
    expect_state("firing", "eu");
    config.enabled = false;
    judge();
    expect_state("resolved", "eu");
    config.enabled = true;
    ck_assert_int_eq(bridge_link_command(admin_us.bridge, 0, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    rig_pass(rig, SEC_NS);
    judge();
    expect_state("resolved", "eu");
}

TEST(somebody_who_cares_says_so_on_the_monitoring_pages)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_bridge_begin_monitor(&admin_us);
    join_both();
    cut_off_eu();
    judge();
    json_t *json = asked("/alerts", "");
    ck_assert_int_eq(number_at(json, "alert_count"), 1);
    ck_assert_int_eq(number_at(json, "severity_breakdown.error"), 1);
    char body[128];
    (void)snprintf(
        body, sizeof(body), "{\"alert_id\":\"%s\"}", text_at(json, "active_alerts.0.alert_id"));
    json_decref(json);
    const struct http_request request = { .method = HTTP_POST,
        .path = SPAN("/alerts/acknowledge"),
        .authorization = SPAN("Bearer secret"),
        .body = span_from_text(body) };
    admin_access_set(&admin_us.admin.access, &(struct config_admin){ .token = "secret" });
    ask_with(admin_bridge_serve, &admin_us, &request);
    admin_us.admin.access.token_count = 0;
    json = answer(200);
    ck_assert_str_eq(text_at(json, "status"), "ok");
    json_decref(json);
    json = asked("/alerts", "");
    ck_assert_int_eq(number_at(json, "alert_count"), 0);
    json_decref(json);
    json = asked("/alerts/history", "");
    ck_assert_int_eq(number_at(json, "total_alerts"), 1);
    json_decref(json);
}

TEST(dropped_functions_alert_whatever_the_rules)
{
    begin(CONDITION_DIVERGENCE, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    struct mem *mem = &admin_us.bridge->mem;
    size_t cap = mem->cap;
    mem->cap = mem->used;
    rig_peer_offer(rig, eu_node, (struct rib_facts){ .name = "eu.more", .tags = LIST(T("new")) });
    rig_pass(rig, SEC_NS);
    mem->cap = cap;
    judge();
    expect_state("firing", "dropped for lack of memory");
    char *text = metrics_text();
    ck_assert(has_line(text, "mpreg_functions_dropped_total 1"));
    free(text);
}

TEST(a_rule_for_failures_waits_on_an_idle_link_until_the_next_refusal)
{
    const struct alert_fault fault = { SPAN("watch"), SPAN("eu"), .condition = "failures" };
    begin(CONDITION_FAILURES, 10000, LINK_WINDOW_5_MINUTES);
    rule.for_ns = 90 * SEC_NS;
    join_both();
    judge_with_node(2);
    for (int i = 0; i < 2; i++) {
        bridge_session(admin_us.bridge, 0)
            ->counters.to_link.by_result[call_result_index(CALL_DEADLINE_EXCEEDED)]++;
        judge_with_node(110);
        ck_assert((alert_book_find_firing(&admin_us.alerts.book, &fault) != NULL) == (i == 1));
    }
}

TEST(old_refusals_are_no_new_fault_when_older_successes_leave_the_window)
{
    begin(CONDITION_FAILURES, 10000, LINK_WINDOW_5_MINUTES);
    rule.for_ns = 300 * SEC_NS;
    join_both();
    judge_with_node(2);
    uint64_t *calls = bridge_session(admin_us.bridge, 0)->counters.to_link.by_result;
    calls[CALL_RESULT_OK] += 200;
    judge_with_node(100);
    calls[call_result_index(CALL_DEADLINE_EXCEEDED)]++;
    judge_with_node(220);
    json_t *json = asked("/v1/findings", "");
    ck_assert_ptr_nonnull(strstr(text_at(json, "findings.0.cause"), "1 of 1 calls"));
    ck_assert_str_eq(text_at(json, "verdict.text"), "The bridges report no problem.");
    json_decref(json);
}

/* Row 0: the recovered function is reported first. Row 1: last. */
TEST_LOOP(a_shared_alert_neither_counts_nor_names_a_function_that_has_recovered, 0, 2)
{
    struct finding failing = { FINDING_FUNCTION_FAILING, SPAN("eu:import:a"), .cause = "a fails",
        .link = SPAN("eu"), .function = { .name = SPAN("a"), .direction = "import" } };
    struct finding other = { FINDING_FUNCTION_FAILING, SPAN("eu:import:b"), .cause = "b fails",
        .link = SPAN("eu"), .function = { .name = SPAN("b"), .direction = "import" } };
    begin_rounds();
    for (int round = 0; round < 8; round++) {
        other.has_ended = round >= 4;
        (void)symptom_alerts(_i == 0 ? &other : &failing, _i == 0 ? failing : other, 1);
        const struct alert *shared = alert_next(&admin_us.alerts.book.now, NULL);
        while (shared != NULL && !shared->is_summary) {
            shared = alert_next(&admin_us.alerts.book.now, shared);
        }
        ck_assert(round != 3 || strstr(shared->message, "2 imports of link eu fail") != NULL);
        ck_assert(round != 7 || strcmp(shared->message, "a fails") == 0);
    }
}

TEST(a_fault_of_a_server_that_gets_worse_has_a_firing_alert_throughout)
{
    const struct finding mild = { FINDING_SERVER_NOT_DIALED, SPAN("ws://a:1"), .cause = "test" };
    const struct finding grave = { FINDING_MEMBER_SILENT, SPAN("ws://a:1"), .cause = "test" };
    begin_rounds();
    (void)symptom_alerts(&mild, NO_SYMPTOM, 1);
    (void)symptom_alerts(&mild, NO_SYMPTOM, 60);
    for (int second = 0; second < 35; second++) {
        (void)symptom_alerts(&grave, NO_SYMPTOM, 1);
        ck_assert_int_eq(findings_standing_of(&admin_us, &mild).firing != NULL, second < 30);
        ck_assert_int_eq(findings_standing_of(&admin_us, &grave).firing != NULL, second >= 30);
    }
}
