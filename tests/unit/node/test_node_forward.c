/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_forward.c - calls into other clusters, and calls that the node forwards for others. */
#include <check.h>

#include "tests/support/check_failed.h"
#include "tests/support/node_peers.h"

enum { CLIENT = 1, CALLER, NEAR, FOREIGN, DISTANT, STRANGER };

#define FROM_CALLER "'source_cluster':'c1','routing_path':['ws://n2:1']"

static struct rig rig;

static void
set_up(void)
{
    struct node_config config = rig_config(NULL, 0);
    config.member.isolation.mode = ISOLATION_OPEN;
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_join(&rig, CALLER, "c1");
    rig_join(&rig, NEAR, "c1");
    rig_join(&rig, FOREIGN, "c2");
    rig_tell_function(&rig, NEAR, NEAR, "c1", "near");
    rig_tell_function(&rig, FOREIGN, FOREIGN, "c2", "foreign");
    rig_tell_function(&rig, FOREIGN, DISTANT, "c3", "distant");
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

static void
call(uint32_t conn, const char *function, const char *headers)
{
    RIG_SEND(&rig, conn,
        "{'role':'fabric-message','payload':{'message_id':'q','topic':'t','message_type':'rpc',"
        "'payload':{'kind':'rpc-request','request_id':'q','command':'%s','args':[1.50],"
        "'reply_to':'" PEER_URL "'},'headers':{'correlation_id':'q',%s}}}",
        function, conn, headers);
}

START_TEST(a_call_into_another_cluster_names_that_cluster)
{
    rig_command(&rig, CLIENT, "foreign", "1");
    ASSERT_SENT(FOREIGN, "'target_cluster':'c2','target_node':'ws://n4:1'");
    ASSERT_SENT(FOREIGN, "'hop_budget':4");
    rig_command(&rig, CLIENT, "distant", "1");
    ASSERT_SENT(FOREIGN, "'target_cluster':'c3','target_node':'ws://n5:1'");
    rig_respond(
        &rig, FOREIGN, "ws://n5:1", rig_sent(&rig, FOREIGN), "\"success\":true,\"result\":7");
    ASSERT_SENT(CLIENT, "{'r':7}");
}
END_TEST

START_TEST(an_advertisement_travels_as_far_as_a_call)
{
    struct node_config config = rig.config;
    config.member.hops_max = 16;
    rig_stop(&rig);
    rig_start(&rig, &config);
    rig_join(&rig, FOREIGN, "c2");
    ASSERT_SENT(FOREIGN, "'ttl':15,'hop_count':0,'max_hops':15");
}
END_TEST

static const char *const outcomes[] = {
    "\"success\":true,\"result\":[2.50]",
    "\"success\":false,\"result\":null,\"error\":{\"error\":\"kaboom\"}",
};

START_TEST(a_forwarded_call_keeps_its_path_and_its_answer_returns)
{
    call(CALLER, "distant", FROM_CALLER ",'hop_budget':3");
    ASSERT_SENT(FOREIGN, "'args':[1.50]");
    ASSERT_SENT(FOREIGN,
        "'routing_path':['ws://n2:1','" RIG_URL "'],'federation_path':['c1'],'hop_budget':3");
    rig_respond(&rig, FOREIGN, "ws://n5:1", rig_sent(&rig, FOREIGN), outcomes[_i]);
    ASSERT_SENT(CALLER, "'request_id':'q'");
    ASSERT_SENT(CALLER, outcomes[_i]);
    ck_assert_uint_eq(node_stats(rig.node).forwards[FORWARD_SENT], 1);
}
END_TEST

static const struct {
    enum forward_result result;
    const char *function;
    const char *headers;
    const char *error;
} refusals[] = {
    { FORWARD_NO_ROUTE, "nobody", FROM_CALLER, "'fabric_route_not_found'" },
    { FORWARD_NO_PATH, "distant", "'routing_path':['ws://n4:1','ws://n2:1']",
        "'target_cluster':'c3','reason':'no_fabric_path'" },
    { FORWARD_LOOP, "near", "'routing_path':['ws://n3:1','ws://n2:1']", "'fabric_route_loop'" },
    { FORWARD_CLUSTER_LOOP, "foreign", FROM_CALLER ",'federation_path':['c1','c9']",
        "'loop_detected'" },
    { FORWARD_NO_HOPS, "near", FROM_CALLER ",'hop_budget':0", "'fabric_hop_budget_exhausted'" },
    { FORWARD_NO_BUDGET, "foreign", FROM_CALLER ",'hop_budget':0",
        "'reason':'hop_budget_exhausted'" },
    { FORWARD_CONGESTED, "near", FROM_CALLER, "'next_hop_congested'" },
};

START_TEST(a_call_that_cannot_go_on_is_answered_at_once)
{
    rig_event(&rig, EVENT_CONGESTED, NEAR);
    call(CALLER, refusals[_i].function, refusals[_i].headers);
    ASSERT_SENT(CALLER, refusals[_i].error);
    ck_assert_uint_eq(rig.count, 1);
    ck_assert_uint_eq(node_stats(rig.node).forwards[refusals[_i].result], 1);
}
END_TEST

static const char *const disguises[] = { "'source_cluster':'c1'", "'source_cluster':null" };

START_TEST(a_foreign_call_stays_foreign_whatever_it_claims)
{
    call(FOREIGN, "near", disguises[_i]);
    ASSERT_SENT(NEAR, "'source_cluster':'c2'");
}
END_TEST

START_TEST(a_bridge_is_never_the_way_to_another_node)
{
    rig_tell_function(&rig, NEAR, STRANGER, "c1", "hidden");
    call(CALLER, "hidden", FROM_CALLER);
    ASSERT_SENT(NEAR, "'target_node':'ws://n6:1'");
    rig_tell(&rig, NEAR, NEAR, "c1", "nodes", "'capabilities':['" MEMBER_CAPABILITY_BRIDGE "'],");
    call(CALLER, "hidden", FROM_CALLER);
    ASSERT_SENT(CALLER, "no_fabric_path");
}
END_TEST

START_TEST(the_caller_hears_when_the_next_node_is_lost)
{
    call(CALLER, "near", FROM_CALLER);
    rig_event(&rig, EVENT_CLOSED, NEAR);
    ASSERT_SENT(CALLER, "fabric_forward_failed");
}
END_TEST

START_TEST(a_forwarded_call_without_an_answer_is_forgotten)
{
    call(CALLER, "near", FROM_CALLER);
    ck_assert_uint_eq(node_stats(rig.node).member.calls_in_flight, 1);
    rig_wait(&rig, NODE_REQUEST_TIMEOUT_NS);
    ASSERT_NOT_SENT(CALLER, "rpc-response");
    ck_assert_uint_eq(node_stats(rig.node).member.calls_in_flight, 0);
}
END_TEST

static const char *const reaches[] = { "'ttl':0,'max_hops':0", "'ttl':10,'max_hops':5" };

START_TEST(others_hear_at_once_what_was_accepted_and_nothing_else)
{
    RIG_SEND(&rig, FOREIGN,
        "{'role':'fabric-gossip','payload':{'message_id':'x',%s,'message_type':'catalog_update',"
        "'sender_id':'ws://n4:1','payload':{'services':[{'name':'honest','node_id':'ws://"
        "n4:1','cluster_id':'c2'},"
        "{'name':'forged','node_id':'ws://n6:1','cluster_id':'c1'}]}}}",
        reaches[_i]);
    ASSERT_SENT(NEAR, "honest");
    ASSERT_NOT_SENT(NEAR, "forged");
    ASSERT_NOT_SENT(FOREIGN, "honest");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("node_forward");
    TCase *all = tcase_create("all");
    tcase_set_timeout(all, 60);
    tcase_add_checked_fixture(all, set_up, tear_down);
    tcase_add_test(all, a_call_into_another_cluster_names_that_cluster);
    tcase_add_loop_test(
        all, a_forwarded_call_keeps_its_path_and_its_answer_returns, 0, COUNT_OF(outcomes));
    tcase_add_loop_test(all, a_call_that_cannot_go_on_is_answered_at_once, 0, COUNT_OF(refusals));
    tcase_add_loop_test(
        all, a_foreign_call_stays_foreign_whatever_it_claims, 0, COUNT_OF(disguises));
    tcase_add_test(all, a_bridge_is_never_the_way_to_another_node);
    tcase_add_test(all, the_caller_hears_when_the_next_node_is_lost);
    tcase_add_test(all, a_forwarded_call_without_an_answer_is_forgotten);
    tcase_add_loop_test(
        all, others_hear_at_once_what_was_accepted_and_nothing_else, 0, COUNT_OF(reaches));
    tcase_add_test(all, an_advertisement_travels_as_far_as_a_call);
    suite_add_tcase(suite, all);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
