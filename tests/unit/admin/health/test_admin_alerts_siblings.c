/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_alerts_siblings.c - siblings send a shared alert once, and a doubt costs a second message. */
#include "tests/support/alerts_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_world)

/* This bridge's own outage and list become those of a sibling. With `stays`, the outage stays here too, and is acknowledged. */
static json_t *
add_sibling_with_outage(const struct finding *outage, bool stays)
{
    (void)symptom_alerts(outage, NO_SYMPTOM, 1);
    (void)symptom_alerts(outage, NO_SYMPTOM, 30);
    json_t *sibling =
        json_pack("{s:o,s:o}", "findings", json_deep_copy(findings_list(&admin_us.alerts.findings)),
            "sends", admin_alerts_list_sent(&admin_us.alerts));
    ck_assert_str_eq(text_at(sibling, "findings.0.severity"), "failed");
    if (stays) {
        alert_next(&admin_us.alerts.book.now, NULL)->acknowledged_at = rig->now.wall;
    }
    (void)symptom_alerts(stays ? outage : NULL, NO_SYMPTOM, 1);
    admin_us.siblings.slots[0].entry = sibling;
    return sibling;
}

/* Row 0: the sibling has another webhook. Row 1: its outage is old. Row 2: the outage is acknowledged here. */
TEST_LOOP(the_outage_of_a_sibling_hides_nothing_in_doubt, 0, 3)
{
    const struct finding outage = ON_LINK(FINDING_PARTNER_UNREACHABLE, "eu");
    begin_rounds();
    json_t *sibling = add_sibling_with_outage(&outage, _i == 2);
    if (_i == 0) {
        admin_us.alerts.sender.target.url = "http://127.0.0.1:9/other";
    } else if (_i == 1) {
        admin_us.alerts.findings.now.wall.ns += (int64_t)(600 * SEC_NS);
    }
    ck_assert(symptom_alerts(_i == 2 ? &outage : NULL, LOSSES, 1));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

TEST(the_outage_of_a_sibling_explains_symptoms_here)
{
    begin_rounds();
    json_t *sibling = add_sibling_with_outage(&ON_LINK(FINDING_PARTNER_UNREACHABLE, "eu"), false);
    ck_assert(!symptom_alerts(NULL, LOSSES, 1));
    ck_assert(!symptom_alerts(NULL, LOSSES, 3600));
    ck_assert_int_eq(json_object_update_new(json_array_get(json_object_get(sibling, "findings"), 0),
                         json_pack("{s:s,s:b}", "severity", "warning", "stopped", true)),
        0);
    ck_assert(!symptom_alerts(NULL, LOSSES, 1));
    admin_us.siblings.slots[0].entry = NULL;
    ck_assert(!symptom_alerts(NULL, LOSSES, 1));
    ck_assert_msg(!symptom_alerts(NULL, LOSSES, 1), "nor in its aftermath");
    json_decref(sibling);
}

static bool
is_round_wanted_after(const struct finding *outage)
{
    admin_us.siblings.channel.has_news = false;
    admin_us.siblings.rounds_wanted = admin_us.siblings.rounds_ended;
    (void)symptom_alerts(outage, NO_SYMPTOM, 1);
    ck_assert(admin_us.siblings.channel.has_news ==
              (admin_us.siblings.rounds_wanted > admin_us.siblings.rounds_ended));
    return admin_us.siblings.channel.has_news;
}

TEST(the_start_and_end_of_a_problem_are_announced_to_the_siblings)
{
    const struct finding *outage = &ON_LINK(FINDING_LINK_DOWN, "eu");
    begin_rounds();
    json_t *sibling = json_pack("{s:s}", "bridge", "us-2");
    admin_us.siblings.slots[0].entry = sibling;
    ck_assert(!is_round_wanted_after(NULL));
    ck_assert(is_round_wanted_after(outage));
    ck_assert(!is_round_wanted_after(outage));
    ck_assert(is_round_wanted_after(NULL));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

static void
ignore_set(void *admin, json_t *other, const char *via)
{
    (void)admin, (void)other, (void)via;
}

static void
ignore_request(void *admin, const struct http_request *request, struct http_response *response)
{
    (void)admin, (void)request, (void)response;
}

/* Row 0: a request without news. */
TEST_LOOP(a_sibling_with_news_is_asked_at_once, 0, 2)
{
    const struct sibling_channel channel = { .admin = &admin_us.admin,
        .serve = ignore_request,
        .on_news = admin_siblings_on_news,
        .on_blocks = ignore_set,
        .on_silences = ignore_set };
    json_t *message = _i == 0 ? json_object() : json_pack("{s:b}", "news", true);
    begin_rounds();
    sibling_channel_serve(&channel, message, "us-2", NULL);
    ck_assert_uint_eq(admin_us.siblings.rounds_wanted, _i == 1);
    ck_assert_msg(
        !admin_us.siblings.channel.has_news, "else the two would ask each other without end");
    json_decref(message);
}

/* The link goes down. This bridge's own list stands for that of a sibling, whose alert has fired `earlier_s` before. */
static json_t *
add_sibling_with_alert(const char *name, bool has_sent, json_int_t earlier_s)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_us.alerts.sender.target.wait_ns = 2 * SEC_NS;
    join_both();
    cut_off_eu();
    judge_with_node(1);
    json_t *sends = admin_alerts_list_sent(&admin_us.alerts);
    ck_assert_uint_eq(json_object_size(sends), 1);
    void *first = json_object_iter(sends);
    json_int_t fired_ms = json_integer_value(json_array_get(json_object_iter_value(first), 1));
    (void)json_object_iter_set_new(
        sends, first, json_pack("[b,I]", has_sent, fired_ms - earlier_s * 1000));
    admin_us.siblings.slots[0].entry = json_pack("{s:s,s:o}", "bridge", name, "sends", sends);
    return admin_us.siblings.slots[0].entry;
}

/*
 * Row 0: a sibling whose name sorts later has not sent it yet. Row 1: the sibling's alert is old. Row 2: it has another webhook.
 * Row 3: it has this bridge's name.
 */
TEST_LOOP(an_alert_is_sent_in_doubt, 0, 4)
{
    json_t *sibling = add_sibling_with_alert(_i == 3 ? "us-1" : "us-2", _i != 0, _i == 1 ? 600 : 0);
    if (_i == 2) {
        admin_us.alerts.sender.target.url = "http://127.0.0.1:9/other";
    }
    judge_with_node(4);
    ck_assert_uint_eq(told_count, 1);
    admin_us.alerts.sender.failures = 1;
    json_t *sends = admin_alerts_list_sent(&admin_us.alerts);
    ck_assert_msg(json_object_size(sends) == 0, "a bridge whose webhook fails lists nothing");
    json_decref(sends);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

static void
raise_certificate_alert(const char *message)
{
    const struct alert_fault fault = { SPAN("certificate"), SPAN("links:certificate"),
        "certificate", "warning", .message = message };
    (void)alert_book_tell(&admin_us.alerts.book, &fault, rig->now);
}

TEST_LOOP(an_alert_about_a_certificate_is_left_only_to_a_sibling_with_the_same_one, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    raise_certificate_alert("CN=us-0 expires");
    json_t *sibling =
        json_pack("{s:s,s:o}", "bridge", "us-0", "sends", admin_alerts_list_sent(&admin_us.alerts));
    admin_us.siblings.slots[0].entry = sibling;
    raise_certificate_alert(_i == 0 ? "CN=us-0 expires" : "CN=us-1 expires");
    ck_assert_int_eq(admin_alerts_is_sent_by_sibling(
                         &admin_us.alerts.sender, alert_next(&admin_us.alerts.book.now, NULL)),
        _i == 0);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

static void
end_certificates(const char *second, const char *third)
{
    const char *const names[] = { "CN=eu-1", second, third };
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const struct alert_fault fault = { SPAN("certificate"), SPAN("links:certificate:eu:peer"),
            "certificate", "warning", .message = names[i], .item = span_from_text(names[i]) };
        (void)alert_book_tell(&admin_us.alerts.book, &fault, rig->now);
    }
    alert_book_end_round(&admin_us.alerts.book, rig->now);
}

/* Row 0: the same certificates in another order. Row 1: one that the sibling has not seen. */
TEST_LOOP(siblings_agree_on_a_partners_certificates_in_any_order, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    end_certificates("CN=eu-2", "CN=eu-3");
    json_t *sibling =
        json_pack("{s:s,s:o}", "bridge", "us-0", "sends", admin_alerts_list_sent(&admin_us.alerts));
    admin_us.siblings.slots[0].entry = sibling;
    end_certificates("CN=eu-3", _i == 0 ? "CN=eu-2" : "CN=eu-4");
    ck_assert_int_eq(admin_alerts_is_sent_by_sibling(
                         &admin_us.alerts.sender, alert_next(&admin_us.alerts.book.now, NULL)),
        _i == 0);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

static void
stop_topic(struct span topic)
{
    const struct alert_fault fault = { SPAN("topics-stopped"), SPAN("eu"), "topics", "warning",
        .message = "", .item = topic };
    (void)alert_book_tell(&admin_us.alerts.book, &fault, rig->now);
    alert_book_end_round(&admin_us.alerts.book, rig->now);
}

TEST_LOOP(an_alert_about_topics_is_left_only_to_a_sibling_that_has_them, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    stop_topic(SPAN("eu.old"));
    json_t *sibling =
        json_pack("{s:s,s:o}", "bridge", "us-0", "sends", admin_alerts_list_sent(&admin_us.alerts));
    admin_us.siblings.slots[0].entry = sibling;
    stop_topic(_i == 0 ? SPAN("eu.old") : SPAN("eu.new"));
    ck_assert_int_eq(admin_alerts_is_sent_by_sibling(
                         &admin_us.alerts.sender, alert_next(&admin_us.alerts.book.now, NULL)),
        _i == 0);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

TEST(a_group_resolves_beside_an_alert_that_is_left_to_a_sibling)
{
    json_t *sibling = add_sibling_with_alert("us-2", true, 0);
    const struct alert_fault other = { SPAN("other"), SPAN("eu"), "test", "error", .message = "" };
    for (int i = 0; i < 4; i++) {
        (void)alert_book_tell(&admin_us.alerts.book, &other, rig->now);
        judge_with_node(1);
    }
    judge_with_node(4);
    ck_assert_uint_eq(told_count, 2);
    ck_assert_ptr_null(strstr(told, "\"status\":\"firing\""));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

/* Row 0: a sibling whose name sorts later has sent it. Row 1: an earlier one is about to. */
TEST_LOOP(an_alert_is_left_to_a_sibling_for_as_long_as_that_sends_it, 0, 2)
{
    json_t *sibling = add_sibling_with_alert(_i == 0 ? "us-2" : "us-0", _i == 0, 60);
    judge_with_node(10);
    ck_assert_uint_eq(told_count, 0);
    ck_assert_msg(alert_next(&admin_us.alerts.book.now, NULL)->is_sent_resolved, "nor its end");
    admin_us.siblings.slots[0].entry = NULL;
    judge_with_node(4);
    ck_assert_uint_eq(told_count, 1);
    admin_us.siblings.slots[0].entry = sibling;
    config.rule_count = 0;
    judge_with_node(4);
    ck_assert_uint_eq(told_count, 2);
    ck_assert_ptr_nonnull(strstr(told, "\"status\":\"resolved\""));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(sibling);
}

static void
expect_status(const char *state, const char *text)
{
    json_t *json = asked("/v1/status", "");
    ck_assert_str_eq(text_at(json, "verdict.state"), state);
    ck_assert_ptr_nonnull(strstr(text_at(json, "verdict.text"), text));
    json_decref(json);
}

TEST(a_bridge_calls_no_traffic_interrupted_before_it_has_heard_from_its_siblings)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    cut_off_eu();
    admin_us.admin.started = rig->now;
    admin_alerts_notice(&admin_us, rig->now);
    expect_status("warning", "Bridge us-1 has just started");
    admin_us.blocks.is_waiting = true;
    judge_with_node(2);
    expect_status("warning", "Bridge us-1 has just started");
    admin_us.blocks.is_waiting = false;
    judge_with_node(1);
    expect_status("failed", "Traffic with eu is interrupted");
}

static void
expect_verdict_beside(const char *severity, bool is_covered, const char *text)
{
    json_t *sibling =
        json_pack("{s:[{s:s,s:s,s:s,s:s,s:b}]}", "findings", "id", "member-disconnected", "subject",
            "ws://us-m:1", "bridge", "us-2", "severity", severity, "covered", is_covered);
    admin_us.siblings.slots[0].entry = sibling;
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, rig->now.wall);
    ck_assert_msg(strstr(text_at(verdict, "text"), text) != NULL, "%s", text_at(verdict, "text"));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(verdict);
    json_decref(sibling);
}

TEST(a_sibling_that_misses_the_same_member_is_no_cover)
{
    const struct finding outage = { FINDING_MEMBER_DISCONNECTED, SPAN("ws://us-m:1"),
        .cause = "why", .is_mild = true };
    begin_rounds();
    (void)symptom_alerts(&outage, NO_SYMPTOM, 1);
    (void)symptom_alerts(&outage, NO_SYMPTOM, 30);
    expect_verdict_beside("warning", true, "Traffic passes with less redundancy");
    expect_verdict_beside("failed", false, "Bridge us-2 needs attention");
}

/* Only the sibling that sends counts a loss to a rule's limits. */
TEST(a_possible_loss_hides_no_certain_one_of_a_sibling)
{
    const struct finding gap = { FINDING_PUBLICATIONS_LOST, SPAN("eu"), .cause = "why",
        .link = SPAN("eu"), .is_uncertain = true };
    begin_rounds();
    (void)symptom_alerts(&gap, NO_SYMPTOM, 1);
    json_t *sibling =
        json_pack("{s:[{s:s,s:s,s:s,s:s,s:s}]}", "findings", "id", "publications-lost", "subject",
            "eu", "link", "eu", "bridge", "us-2", "severity", "warning");
    admin_us.siblings.slots[0].entry = sibling;
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, rig->now.wall);
    const char *text = text_at(verdict, "text");
    ck_assert_msg(strstr(text, "Publications over link eu are lost") == text, "%s", text);
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(verdict);
    json_decref(sibling);
}

TEST(the_gap_of_a_sibling_does_not_date_a_certain_loss)
{
    begin_rounds();
    (void)symptom_alerts(NULL, LOSSES, 1);
    json_t *own = json_array_get(findings_list(&admin_us.alerts.findings), 0);
    json_t *gap = json_deep_copy(own);
    ck_assert_int_eq(
        json_object_update_new(gap, json_pack("{s:s,s:b,s:s}", "bridge", "us-2", "uncertain", true,
                                        "since", "1970-01-01T00:00:01.000Z")),
        0);
    json_t *sibling = json_pack("{s:s,s:[o]}", "bridge", "us-2", "findings", gap);
    admin_us.siblings.slots[0].entry = sibling;
    json_t *all = findings_encode_all(&admin_us);
    ck_assert_str_eq(text_at(all, "0.also_on.0"), "us-2");
    ck_assert_str_eq(text_at(all, "0.since"), admin_get_text(own, "since"));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(all);
    json_decref(sibling);
}

static void
compare_with_sibling(const char *policy, const char *trust)
{
    static const char format[] = "{s:s,s:{s:{s:s,s:s}}}";
    json_t *own =
        json_pack(format, "bridge", "us-1", "partners", "eu", "policy", "a", "trust", "a");
    json_t *other =
        json_pack(format, "bridge", "us-2", "partners", "eu", "policy", policy, "trust", trust);
    json_decref(admin_us.siblings.differences);
    admin_us.siblings.differences = json_array();
    admin_partners_compare(admin_us.siblings.differences, own, other, true);
    json_decref(own);
    json_decref(other);
    judge_with_node(20);
}

TEST(an_acknowledged_difference_covers_no_other)
{
    begin(CONDITION_SIBLINGS, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    compare_with_sibling("b", "a");
    const struct alert *alert = alert_next(&admin_us.alerts.book.now, NULL);
    (void)alert_book_acknowledge(&admin_us.alerts.book, span_from_text(alert->id), rig->now.wall);
    compare_with_sibling("c", "a");
    ck_assert_int_ne(alert->acknowledged_at.ns, 0);
    compare_with_sibling("c", "b");
    ck_assert_int_eq(alert->acknowledged_at.ns, 0);
    ck_assert_ptr_nonnull(strstr(told, "differs between us-1 and us-2; also affected: trust"));
    compare_with_sibling("a", "a");
    expect_state("resolved", "differs");
}
