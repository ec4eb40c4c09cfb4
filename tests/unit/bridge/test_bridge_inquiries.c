/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_inquiries.c - what us learns of a function or topic of ap that fails behind a hub. */
#include "bridge/control/inquiry/inquiries_view.h"
#include "tests/support/check_failed.h"
#include "tests/support/hub_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const struct rib_facts function = { .name = "a.x" };

static void
open_flows(void)
{
    open_hubs();
    cut(US, SPARE);
    subscribe_at(US);
    rig_peer_offer(&rig, nodes[AP], function);
    wait_seconds(2);
}

/* "down hub ap", once the answer has had time to come. */
static const char *
ask(bool is_topic, const char *origin, const char *name)
{
    static const char *const causes[] = { "unknown", "disabled", "down", "beyond", "cluster",
        "no_provider", "policy", "none" };
    static struct reason text;
    const struct link_question question = { is_topic, span_from_text(origin),
        span_from_text(name) };
    for (uint32_t round = 0; round < 3; round++) {
        (void)bridge_inquire(us(), TO_HUB, &question, rig.now.mono);
        wait_seconds(1);
    }
    const struct link_answer answer = bridge_inquire(us(), TO_HUB, &question, rig.now.mono);
    reason_set(&text, "%s", causes[answer.cause]);
    if (answer.at.size > 0) {
        reason_add(&text, " %.*s", SPAN_ARGS(answer.at));
    }
    if (answer.next.size > 0) {
        reason_add(&text, " %.*s", SPAN_ARGS(answer.next));
    }
    return text.text;
}

static void
expect_both(const char *name, const char *answer)
{
    ck_assert_str_eq(ask(false, "ap", name), answer);
    ck_assert_str_eq(ask(true, "ap", name), answer);
}

TEST(an_open_path_is_confirmed_by_the_origin)
{
    open_flows();
    expect_both("a.x", "none ap");
    ck_assert_str_eq(ask(true, "ap", "a.#"), "none ap");
    ck_assert_str_eq(ask(true, "ap", ""), "none ap");
}

TEST_LOOP(a_policy_is_named_with_its_federation, 0, 4)
{
    static const struct {
        uint32_t site;
        uint32_t link;
        const char *policy;
        const char *answer;
    } rows[] = {
        { US, TO_HUB, PASSES("import", "a.y", ""), "policy us" },
        { HUB, DOWNSTREAM, PASSES("export", "a.y", TRANSIT), "policy hub" },
        { HUB, UPSTREAM, PASSES("import", "a.y", ""), "policy hub" },
        { AP, TO_HUB, PASSES("export", "a.y", ""), "policy ap" },
    };
    open_flows();
    set_policy(rows[_i].site, rows[_i].link, rows[_i].policy);
    expect_both("a.x", rows[_i].answer);
    ck_assert_str_eq(ask(true, "ap", "a.y"), "none ap");
}

TEST(the_first_link_that_is_down_is_named)
{
    open_flows();
    cut(AP, HUB);
    expect_both("a.x", "down hub ap");
    ck_assert_str_eq(ask(false, "ap", "a.forgotten"), "down hub ap");
    cut(US, HUB);
    expect_both("a.x", "down us hub");
}

TEST_LOOP(a_link_is_disabled_from_either_end, 0, 2)
{
    open_flows();
    command(_i == 0 ? HUB : AP, _i == 0 ? (uint32_t)UPSTREAM : (uint32_t)TO_HUB, LINK_VERB_DISABLE);
    expect_both("a.x", "disabled hub ap");
}

TEST(a_lost_provider_differs_from_a_lost_cluster)
{
    open_flows();
    rig_peer_retract(&rig, nodes[AP], function);
    ck_assert_str_eq(ask(false, "ap", "a.x"), "no_provider ap");
    rig_disconnect(&rig, nodes[AP]->conn, SPAN("killed"));
    expect_both("a.x", "cluster ap");
}

TEST(a_bridge_that_no_member_has_answered_does_not_confirm_the_path)
{
    start_hubs();
    rig_disconnect(&rig, nodes[AP]->conn, SPAN("frozen"));
    cut(US, SPARE);
    wait_seconds(25);
    expect_both("a.x", "cluster ap");
}

TEST(a_new_session_gets_the_same_answer)
{
    open_flows();
    set_policy(AP, TO_HUB, PASSES("export", "a.y", ""));
    expect_both("a.x", "policy ap");
    command(US, TO_HUB, LINK_VERB_DISABLE);
    command(US, TO_HUB, LINK_VERB_ENABLE);
    wait_seconds(2);
    expect_both("a.x", "policy ap");
}

TEST(a_question_follows_the_renames_of_a_hub)
{
    open_flows();
    set_policy(HUB, DOWNSTREAM,
        "export: {rules: [{id: r, match: {function: a.x}, set: {function: a.z}, transit: true, "
        "action: accept}]}\n"
        "topics: {export: {rules: [{id: r, match: {topic: a.x}, set: {topic: a.z}, transit: true, "
        "action: accept}]}}\n");
    set_policy(AP, TO_HUB, PASSES("export", "a.z", ""));
    expect_both("a.z", "policy ap");
}

TEST(an_answer_does_not_show_that_a_denied_function_has_returned)
{
    open_flows();
    rig_peer_retract(&rig, nodes[AP], function);
    ck_assert_str_eq(ask(false, "ap", "a.x"), "no_provider ap");
    set_policy(AP, TO_HUB, PASSES("export", "a.y", ""));
    rig_peer_offer(&rig, nodes[AP], function);
    ck_assert_str_eq(ask(false, "ap", "a.x"), "no_provider ap");
}

TEST(a_denial_that_is_undone_is_not_named)
{
    open_flows();
    set_policy(AP, TO_HUB, PASSES("export", "a.y", ""));
    rig_peer_retract(&rig, nodes[AP], function);
    ck_assert_str_eq(ask(false, "ap", "a.x"), "policy ap");
    set_policy(AP, TO_HUB, PASSES("export", "a.*", ""));
    ck_assert_str_eq(ask(false, "ap", "a.x"), "no_provider ap");
}

#define REJECTS_VERSIONS(id)                                                                       \
    "export: {rules: [{id: " id ", match: {function: a.x, version: '>=0.0.1'}, action: reject}, "  \
    "{id: rest, match: {function: 'a.*'}, action: accept}]}\n"

TEST(a_denial_with_conditions_is_named_with_or_without_a_provider)
{
    open_flows();
    set_policy(AP, TO_HUB, REJECTS_VERSIONS("one"));
    rig_peer_retract(&rig, nodes[AP], function);
    set_policy(AP, TO_HUB, REJECTS_VERSIONS("renamed"));
    ck_assert_str_eq(ask(false, "ap", "a.x"), "policy ap");
}

TEST(an_answer_does_not_show_whether_a_denied_name_exists)
{
    open_flows();
    set_policy(HUB, DOWNSTREAM, PASSES("export", "a.x", TRANSIT));
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = "a.secret" });
    rig_peer_offer(&rig, nodes[HUB], (struct rib_facts){ .name = "a.private" });
    ck_assert_str_eq(ask(false, "ap", "a.secret"), "unknown");
    ck_assert_str_eq(ask(false, "hub", "a.private"), "unknown");
    ck_assert_str_eq(ask(false, "ap", "a.absent"), "unknown");
    cut(AP, HUB);
    ck_assert_str_eq(ask(true, "ap", "a.secret"), "policy hub");
    ck_assert_str_eq(ask(true, "absent", "a.secret"), "policy hub");
}

TEST(questions_beyond_the_limit_wait_until_others_are_given_up)
{
    open_flows();
    for (uint32_t i = 0; i <= QUESTIONS_OF_ASKER_MAX; i++) {
        struct reason name;
        reason_set(&name, "a.%u", i);
        (void)bridge_inquire(us(), TO_HUB,
            &(struct link_question){ true, SPAN("ap"), span_from_text(name.text) }, rig.now.mono);
    }
    ck_assert_uint_eq(bridge_stats(us()).counters.inquiries_dropped, 1);
    ck_assert_str_eq(ask(true, "ap", "a.x"), "unknown");
    wait_seconds(10);
    ck_assert_str_eq(ask(true, "ap", "a.x"), "none ap");
}

/* ---- Calls ---- */

static enum call_fault last_fault;
static struct reason last_fault_at;

static void
note_call(void *owner, const struct call_record *call, struct now now)
{
    (void)owner;
    (void)now;
    last_fault = call->fault;
    reason_set(
        &last_fault_at, "%.*s", SPAN_ARGS(call->fault_at.size > 0 ? call->fault_at : SPAN("")));
}

#define LIMITED(direction, limit, more)                                                            \
    direction ": {rules: [{id: r, match: {function: a.x}, limits: {" limit                         \
              "}, action: accept" more "}]}\n"

TEST_LOOP(a_failed_call_names_its_party, 0, 4)
{
    static const struct {
        uint32_t site;
        const char *policy; /* of its first link; NULL: the function raises */
        enum call_fault fault;
        const char *at;
    } rows[] = {
        { AP, NULL, CALL_FAULT_ORIGIN_CLUSTER, "ap" },
        { US, LIMITED("import", "timeout: 1s", ""), CALL_FAULT_OWN_RULE, "us" },
        { HUB, LIMITED("export", "timeout: 1s", TRANSIT), CALL_FAULT_HUB, "hub" },
        { AP, LIMITED("export", "timeout: 1s", ""), CALL_FAULT_ORIGIN_BRIDGE, "ap" },
    };
    open_flows();
    last_fault = CALL_FAULT_NONE;
    bridge_observe_calls(us(), (struct call_observer){ .ended = note_call });
    if (rows[_i].policy != NULL) {
        set_policy(rows[_i].site, 0, rows[_i].policy);
    }
    (void)rig_peer_call(&rig, nodes[US], "a.x", "[]");
    if (rows[_i].policy == NULL) {
        rig_peer_answer(&rig, nodes[AP], rig_peer_called(&rig, nodes[AP]), false, SPAN("{}"));
    }
    wait_seconds(2);
    ck_assert_int_eq(last_fault, rows[_i].fault);
    ck_assert_str_eq(last_fault_at.text, rows[_i].at);
}
