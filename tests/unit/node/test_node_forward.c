/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_forward.c - calls into other clusters, and calls that the node forwards for others. */
#include "tests/support/check_failed.h"
#include "tests/support/node_peers.h"
#include "tests/support/test.h"

enum { CLIENT = 1, CALLER, NEAR, FOREIGN, DISTANT, STRANGER, SIDE };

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

TEST_FIXTURE(set_up, tear_down)

static void
call(uint32_t conn, const char *function, const char *headers)
{
    RIG_SEND(&rig, conn,
        "{'role':'fabric-message','payload':{'message_id':'q','topic':'t','message_type':'rpc',"
        "'payload':{'kind':'rpc-request','request_id':'q','command':'%s','args':[1.50],"
        "'reply_to':'" PEER_URL "'},'headers':{'correlation_id':'q',%s}}}",
        function, conn, headers);
}

TEST(a_call_into_another_cluster_names_that_cluster)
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

TEST(an_advertisement_travels_as_far_as_a_call)
{
    struct node_config config = rig.config;
    config.member.hops_max = 16;
    rig_stop(&rig);
    rig_start(&rig, &config);
    rig_join(&rig, FOREIGN, "c2");
    ASSERT_SENT(FOREIGN, "'ttl':15,'hop_count':0,'max_hops':15");
}

static const char *const outcomes[] = {
    "\"success\":true,\"result\":[2.50]",
    "\"success\":false,\"result\":null,\"error\":{\"error\":\"kaboom\"}",
};

TEST_LOOP(a_forwarded_call_keeps_its_path_and_its_answer_returns, 0, COUNT_OF(outcomes))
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

TEST_LOOP(a_call_that_cannot_go_on_is_answered_at_once, 0, COUNT_OF(refusals))
{
    rig_event(&rig, EVENT_CONGESTED, NEAR);
    call(CALLER, refusals[_i].function, refusals[_i].headers);
    ASSERT_SENT(CALLER, refusals[_i].error);
    ck_assert_uint_eq(rig.count, 1);
    ck_assert_uint_eq(node_stats(rig.node).forwards[refusals[_i].result], 1);
}

static const char *const disguises[] = { "'source_cluster':'c1'", "'source_cluster':null" };

TEST_LOOP(a_foreign_call_stays_foreign_whatever_it_claims, 0, COUNT_OF(disguises))
{
    call(FOREIGN, "near", disguises[_i]);
    ASSERT_SENT(NEAR, "'source_cluster':'c2'");
}

TEST(a_bridge_is_never_the_way_to_another_node)
{
    rig_tell_function(&rig, NEAR, STRANGER, "c1", "hidden");
    call(CALLER, "hidden", FROM_CALLER);
    ASSERT_SENT(NEAR, "'target_node':'ws://n6:1'");
    rig_tell(&rig, NEAR, NEAR, "c1", "nodes", "'capabilities':['" MEMBER_CAPABILITY_BRIDGE "'],");
    call(CALLER, "hidden", FROM_CALLER);
    ASSERT_SENT(CALLER, "no_fabric_path");
}

TEST(the_caller_hears_when_the_next_node_is_lost)
{
    call(CALLER, "near", FROM_CALLER);
    rig_event(&rig, EVENT_CLOSED, NEAR);
    ASSERT_SENT(CALLER, "fabric_forward_failed");
}

TEST(a_forwarded_call_without_an_answer_is_forgotten)
{
    call(CALLER, "near", FROM_CALLER);
    ck_assert_uint_eq(node_stats(rig.node).member.calls_in_flight, 1);
    rig_wait(&rig, NODE_REQUEST_TIMEOUT_NS);
    ASSERT_NOT_SENT(CALLER, "rpc-response");
    ck_assert_uint_eq(node_stats(rig.node).member.calls_in_flight, 0);
}

TEST(a_call_too_large_for_the_next_connection_is_refused)
{
    const struct rig_json head = rig_json(
        "{'role':'fabric-message','payload':{'message_id':'q','topic':'t','message_type':'rpc',"
        "'headers':{'correlation_id':'q'," FROM_CALLER "},'payload':{'kind':'rpc-request',"
        "'request_id':'q','command':'near','reply_to':'ws://n2:1','args':['");
    static char text[DIALED_MESSAGE_SIZE_MAX + 2 * sizeof(head.text)];
    (void)snprintf(text, sizeof(text), "%s%*s\"]}}}", head.text, (int)DIALED_MESSAGE_SIZE_MAX, "");
    rig_message(&rig, CALLER, text);
    ASSERT_SENT(CALLER, "'reason':'call_too_large'");
    ck_assert_uint_eq(node_stats(rig.node).forwards[FORWARD_TOO_LARGE], 1);
    ck_assert_uint_eq(node_stats(rig.node).member.calls_in_flight, 0);
}

TEST(one_call_too_many_is_refused)
{
    rig_command(&rig, CLIENT, "near", "1");
    for (uint32_t i = 0; i < CALLS_IN_FLIGHT_MAX; i++) {
        call(CALLER, "near", FROM_CALLER);
    }
    ASSERT_SENT(CALLER, "'reason':'too_many_calls'");
    ck_assert_uint_eq(node_stats(rig.node).forwards[FORWARD_OVERLOADED], 1);
}

/* Answers that return by another path. */

#define COUNTED_ID "0123456789abcdef-0000000000000001"

static void
answer(uint32_t conn, const char *id, const char *to, const char *headers)
{
    RIG_SEND(&rig, conn,
        "{'role':'fabric-message','payload':{'message_id':'m','topic':'t','message_type':'rpc',"
        "'payload':{'kind':'rpc-response','request_id':'%s','success':true,'result':7.50,"
        "'responder':'ws://n5:1',%s},'headers':{'correlation_id':'m',%s}}}",
        id, to, headers);
}

#define TO_US     "'reply_to':'" RIG_URL "','reply_cluster':'c1'"
#define TO_CALLER "'reply_to':'ws://n2:1','reply_cluster':'c1'"
#define BY_SIDE   "'source_cluster':'c3','routing_path':['ws://n5:1','ws://n7:1']"

static struct rig_json
id_sent(uint32_t conn)
{
    struct rig_json id;
    rig_read(rig_sent(&rig, conn), "request_id", id.text, sizeof(id.text));
    return id;
}

TEST(a_call_outlives_the_node_that_forwarded_it)
{
    rig_join(&rig, SIDE, "c4");
    rig_command(&rig, CLIENT, "distant", "1");
    const struct rig_json id = id_sent(FOREIGN);
    rig_event(&rig, EVENT_CLOSED, FOREIGN);
    ASSERT_NOT_SENT(CLIENT, "");
    answer(SIDE, id.text, TO_US, BY_SIDE);
    ASSERT_SENT(CLIENT, "{'r':7.50}");
}

TEST(without_another_path_the_call_fails_at_once)
{
    rig_command(&rig, CLIENT, "distant", "1");
    rig_event(&rig, EVENT_CLOSED, FOREIGN);
    ASSERT_SENT(CLIENT, "'error':{");
}

TEST(the_path_of_a_call_is_no_other_path)
{
    rig_join(&rig, SIDE, "c4");
    call(SIDE, "distant", "'source_cluster':'c4','routing_path':['ws://n7:1']");
    rig_event(&rig, EVENT_CLOSED, FOREIGN);
    ASSERT_SENT(SIDE, "ConnectionLost");
}

static const char *const seen_calls[] = { "foreign", "distant" };

TEST_LOOP(one_id_does_not_reveal_the_next, 0, COUNT_OF(seen_calls))
{
    rig_join(&rig, SIDE, "c4");
    rig_command(&rig, CLIENT, seen_calls[_i], "1");
    struct rig_json id = id_sent(FOREIGN);
    rig_command(&rig, CLIENT, "distant", "1");
    id.text[strlen(id.text) - 1]++;
    answer(SIDE, id.text, TO_US, BY_SIDE);
    ck_assert_uint_eq(rig.count, 0);
    ck_assert_uint_eq(node_stats(rig.node).member.calls_in_flight, 2);
}

TEST(only_the_called_neighbour_answers_for_itself)
{
    rig_join(&rig, SIDE, "c4");
    call(CALLER, "foreign", FROM_CALLER);
    answer(SIDE, "q", TO_CALLER, BY_SIDE);
    ck_assert_uint_eq(rig.count, 0);
    ck_assert_uint_eq(node_stats(rig.node).member.isolation[ISOLATION_FORGED_SENDER], 1);
}

TEST(a_forwarded_call_keeps_its_id_unless_that_is_taken)
{
    call(CALLER, "distant", FROM_CALLER);
    ASSERT_SENT(FOREIGN, "'request_id':'q'");
    ASSERT_SENT(FOREIGN, "'reply_to':'ws://n2:1'");
    call(NEAR, "distant", "'routing_path':['ws://n3:1']");
    ASSERT_SENT(FOREIGN, "'reply_to':'" RIG_URL "'");
    rig_respond(&rig, FOREIGN, "ws://n5:1", rig_sent(&rig, FOREIGN), outcomes[0]);
    ASSERT_SENT(NEAR, "'request_id':'q'");
    ASSERT_NOT_SENT(CALLER, "rpc-response");
}

static const char *const origin_ids[] = { "q", COUNTED_ID };

TEST_LOOP(an_answer_goes_around_a_lost_node_unless_its_id_can_be_guessed, 0, COUNT_OF(origin_ids))
{
    rig_join(&rig, SIDE, "c4");
    RIG_SEND(&rig, FOREIGN,
        "{'role':'fabric-message','payload':{'message_id':'q','topic':'t','message_type':'rpc',"
        "'payload':{'kind':'rpc-request','request_id':'%s','command':'near',"
        "'reply_to':'ws://n5:1'},'headers':{'correlation_id':'q','source_cluster':'c3',"
        "'routing_path':['ws://n5:1','ws://n4:1']}}}",
        origin_ids[_i]);
    ASSERT_NOT_SENT(NEAR, COUNTED_ID);
    const struct rig_json id = id_sent(NEAR);
    rig_event(&rig, EVENT_CLOSED, FOREIGN);
    answer(NEAR, id.text, TO_US, "'routing_path':['ws://n3:1']");
    ck_assert_uint_eq(rig_count_with(&rig, SIDE, "'result':7.50"), _i == 0);
    ck_assert_uint_eq(node_stats(rig.node).member.answers_rerouted, _i == 0);
}

TEST(an_answer_for_another_node_is_relayed)
{
    rig_join(&rig, SIDE, "c4");
    answer(SIDE, "q", TO_CALLER, BY_SIDE);
    ASSERT_SENT(CALLER, "'result':7.50");
    ASSERT_SENT(CALLER, "'routing_path':['ws://n5:1','ws://n7:1','" RIG_URL "']");
}

static const struct {
    enum isolation_mode mode;
    const char *id;
    const char *to;
    const char *headers;
} strays[] = {
    { ISOLATION_OPEN, COUNTED_ID, TO_CALLER, BY_SIDE },
    { ISOLATION_OPEN, "q", TO_US, BY_SIDE },
    { ISOLATION_OPEN, "q", TO_CALLER, BY_SIDE ",'hop_budget':1" },
    { ISOLATION_OPEN, "q", TO_CALLER, "'routing_path':['" RIG_URL "','ws://n7:1']" },
    { ISOLATION_BRIDGING, "q", TO_CALLER, BY_SIDE },
    { ISOLATION_STRICT, "q", TO_CALLER, "'source_cluster':'c1','routing_path':['ws://n7:1']" },
};

TEST_LOOP(an_answer_that_must_not_go_on_is_dropped, 0, COUNT_OF(strays))
{
    struct node_config config = rig.config;
    config.member.isolation.mode = strays[_i].mode;
    rig_stop(&rig);
    rig_start(&rig, &config);
    rig_join(&rig, CALLER, "c1");
    rig_join(&rig, SIDE, "c1");
    answer(SIDE, strays[_i].id, strays[_i].to, strays[_i].headers);
    ck_assert_uint_eq(rig.count, 0);
}

TEST(a_stopping_node_does_not_fail_a_call_that_can_bypass_it)
{
    call(CALLER, "distant", FROM_CALLER);
    call(NEAR, "distant", "'routing_path':['ws://n3:1']");
    rig_event(&rig, EVENT_STOP, 0);
    rig_wait(&rig, NODE_DRAIN_NS);
    ASSERT_NOT_SENT(CALLER, "ShuttingDown");
    ASSERT_SENT(NEAR, "ShuttingDown");
}

static const char *const reaches[] = { "'ttl':0,'max_hops':0", "'ttl':10,'max_hops':5" };

TEST_LOOP(others_hear_at_once_what_was_accepted_and_nothing_else, 0, COUNT_OF(reaches))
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
