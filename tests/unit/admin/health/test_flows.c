/* SPDX-License-Identifier: Apache-2.0 */
/* test_flows.c - us uses a function and a topic of ap through a hub. Each fault on that path is named with its party. */
#include "tests/support/check_failed.h"
#include "tests/support/flow_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

#define RAISES "{\"error\":\"no\",\"error_type\":\"ConnectionError\"}"
#define KEEPS                                                                                      \
    "topics: {import: {rules: [{id: k, match: {topic: 'a.*'}, keep: {for: 1h}, action: "           \
    "accept}]}}\n"

/* One call, which the node of ap answers after so long. `error` NULL: it succeeds. */
static void
call(const char *function, uint64_t takes_ms, const char *error)
{
    (void)rig_peer_call(&rig, nodes[US], function, "[]");
    const struct fabric_request *request = rig_peer_called(&rig, nodes[AP]);
    ck_assert_ptr_nonnull(request);
    rig_pass(&rig, takes_ms * MS_NS);
    rig_peer_answer(
        &rig, nodes[AP], request, error == NULL, span_from_text(error == NULL ? "1" : error));
}

static void
call_for(uint32_t seconds, const char *function, uint64_t takes_ms, const char *error)
{
    for (uint32_t i = 0; i < seconds; i++) {
        call(function, takes_ms, error);
        watch(1);
    }
}

static void
use_function(const char *name)
{
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = name });
    watch(2);
    call_for(6, name, 300, NULL);
}

static void
use_topic(void)
{
    for (int i = 0; i < 6; i++) {
        publish_at_ap();
        watch(1);
    }
}

static void
expect_verdict(const char *part)
{
    json_t *verdict = findings_describe_verdict(&admin, NULL, rig.now.wall);
    ck_assert_msg(strstr(admin_get_text(verdict, "text"), part) != NULL, "got %s",
        admin_get_text(verdict, "text"));
    json_decref(verdict);
}

static bool
fires(const char *rule)
{
    const struct alert *alert = alert_next(&admin.alerts.book.now, NULL);
    while (alert != NULL && (alert->state != ALERT_FIRING || strcmp(alert->rule, rule) != 0)) {
        alert = alert_next(&admin.alerts.book.now, alert);
    }
    return alert != NULL;
}

static void
restart_admin(void)
{
    json_t *stored = flow_table_save(&admin.state->flows, rig.now);
    stop_admin();
    start_admin();
    flow_table_restore(&admin.state->flows, stored, rig.now);
    json_decref(stored);
}

enum fault { OUR_RULE, HUB_RULE, FAR_LINK, ORIGIN_RULE, ORIGIN_CLUSTER, FAULT_COUNT };

/* Returns the party, in the words of the verdict. */
static const char *
plant(int fault)
{
    if (fault == OUR_RULE) {
        set_policy(US, TO_HUB, PASSES("import", "a.y", ""));
        return "in our bridge us-1";
    }
    if (fault == HUB_RULE) {
        set_policy(HUB, DOWNSTREAM, PASSES("export", "a.y", TRANSIT));
        return "at the bridge of hub";
    }
    if (fault == FAR_LINK) {
        cut(AP, HUB);
        return "on the path to ap";
    }
    if (fault == ORIGIN_RULE) {
        set_policy(AP, TO_HUB, PASSES("export", "a.y", ""));
        return "at the bridge of ap";
    }
    rig_disconnect(&rig, nodes[AP]->conn, SPAN("killed"));
    return "in the cluster of ap";
}

TEST_LOOP(a_stopped_topic_is_named_with_its_party_also_after_a_restart, 0, FAULT_COUNT)
{
    open_flows(SITE_COUNT);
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
    open_flows(SITE_COUNT);
    use_function("a.f");
    use_topic();
    const char *party = plant(_i);
    watch(80);
    expect_verdict(party);
    expect_verdict("Also: Topic a.x of ap");
    ck_assert(fires("function-lost") && fires("topics-stopped"));
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "origin"), "ap");
}

TEST(without_evidence_the_fault_is_behind_the_hub)
{
    open_flows(HUB);
    use_function("a.f");
    (void)plant(ORIGIN_RULE);
    watch(15);
    expect_verdict("the fault is at or behind hub");
}

TEST(an_idle_topic_with_an_open_path_is_no_finding)
{
    open_flows(SITE_COUNT);
    use_topic();
    watch(80);
    expect_verdict("no problem");
}

TEST(a_frequent_topic_is_missed_until_it_has_returned)
{
    open_flows(SITE_COUNT);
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
    open_flows(SITE_COUNT);
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    set_policy((uint32_t[]){ US, HUB, AP }[_i], 0, "");
    watch(80);
    ck_assert_ptr_null(alert_book_next(&admin.alerts.book, NULL));
}

/* In row 1 the origin has ended the topic. */
TEST_LOOP(a_kept_topic_without_a_subscriber_warns_within_five_minutes, 0, 2)
{
    open_flows(SITE_COUNT);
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
    subscribe_to("a.#");
    watch(1);
    ck_assert(!fires("topic-unread"));
}

TEST(a_retired_function_hides_no_broken_one_which_alerts_within_90_s)
{
    open_flows(SITE_COUNT);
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
    open_flows(SITE_COUNT);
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
    open_flows(SITE_COUNT);
    use_function("a.f");
    set_policy(US, TO_HUB,
        _i == 0 ? "import: {rules: [{id: r, limits: {timeout: 100ms}, action: accept}]}\n"
                : "import: {rules: [{id: r, limits: {timeout: 1s}, action: accept}]}\n");
    call_for(12, "a.f", _i == 0 ? 300 : 1200, NULL);
    expect_verdict(
        _i == 0 ? "in our bridge us-1, whose rule has too short a timeout" : "The link is fine");
}

/* In row 1 spare lacks the function, and in row 2 the topic. */
TEST_LOOP(a_failed_link_is_lost_redundancy_only_if_all_its_flows_have_another_way, 0, 3)
{
    open_flows(SITE_COUNT);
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
    open_flows(SITE_COUNT);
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

TEST(a_damaged_table_loses_only_its_damaged_items)
{
    open_flows(SITE_COUNT);
    json_t *stored = admin_parse(
        SPAN("{\"at\":-1,\"origins\":{\"hub\":7},\"unreachable\":[],\"list\":[7,{\"topic\":7,"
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
    open_flows(SITE_COUNT);
    cut(US, HUB);
    watch(2);
    us()->stopping = true;
    run_round();
    us()->stopping = false;
    expect_verdict("on the path to hub");
}

TEST(a_silent_member_is_missed_until_its_subscriber_returns_elsewhere)
{
    open_flows(SITE_COUNT);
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

/* Only the admin interface sees this time pass. */
static void
skip_hours(uint32_t hours)
{
    const struct now before = rig.now;
    for (uint32_t i = 0; i < 4 * hours; i++) {
        rig.now = (struct now){ instant_after(rig.now.mono, 900 * SEC_NS),
            wall_after(rig.now.wall, 900 * SEC_NS) };
        usage_turn(&admin.state->usage, rig.now);
        run_round();
    }
    rig.now = before;
}

TEST(a_function_without_another_way_is_still_needed_after_hours)
{
    open_flows(SITE_COUNT);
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
    open_flows(SITE_COUNT);
    set_policy(US, TO_HUB, KEEPS);
    use_topic();
    rig_peer_unadvertise(&rig, nodes[US], subscription);
    skip_hours(_i == 0 ? 23 : 25);
    ck_assert((find_finding("topic-unread") != NULL) == (_i == 0));
}

TEST(an_idle_topic_is_not_missed_after_our_link_was_disabled)
{
    open_flows(SITE_COUNT);
    use_topic();
    command(US, TO_HUB, LINK_VERB_DISABLE);
    watch(60);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    watch(20);
    expect_verdict("no problem");
}
