/* SPDX-License-Identifier: Apache-2.0 */
/* test_flow_breaks.c - a break of the link to a hub ends no alert about a fault behind it. */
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
    open_flows(SITE_COUNT);
    use_topic();
    (void)plant(HUB_RULE);
    judge_for(80);
    ck_assert(fires("topics-stopped"));
    cut(US, HUB);
    judge_for(40);
    ck_assert(fires("topics-stopped"));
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

/* The hub withdraws the function when the link returns, and a round comes before the recorder has seen that. */
TEST(the_alert_of_an_unreachable_function_outlasts_the_return_of_its_link)
{
    rig.stale_time_ns = 600 * SEC_NS;
    open_flows(SITE_COUNT);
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
