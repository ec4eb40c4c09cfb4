/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_extensions.c - what our own members do among themselves: exact calls, deadlines, balancing, restarts. */
#include "node/node_state.h"
#include "tests/support/node_members.h"
#include "tests/support/test.h"

#define CLIENT 9u

/* As our members write them. */
#define ID "0123456789abcdef-0000000000000001"

static struct rig rig;

/* Twins: worker 1 has the one with more resources. */
static void
set_up(void)
{
    const struct node_config config = rig_config(NULL, 0);
    rig_start(&rig, &config);
    rig_say(&rig, 1, rig_json("{'register':[{'name':'q','resources':['db','payroll']}]}").text);
    rig_say(&rig, 2, rig_json("{'register':[{'name':'q','resources':['db']}]}").text);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_member(&rig, 1, KIND_CURRENT, "f");
}

static void
call_twin(uint32_t conn, const char *metadata)
{
    static struct rig_json message; /* the actions borrow from it */
    message = rig_json(
        "{'role':'fabric-message','payload':{'message_id':'m','topic':'t','message_type':'rpc',"
        "'payload':{'kind':'rpc-request','request_id':'" ID "','command':'q','resources':['db'],"
        "'version_constraint':'==1.0.0','reply_to':'" PEER_URL "'},"
        "'headers':{'correlation_id':'m','routing_path':['" PEER_URL "'],'metadata':{%s}}}}",
        conn, conn, metadata);
    rig_message(&rig, conn, message.text);
}

static const struct action *
executed(void)
{
    ck_assert_uint_eq(rig.count, 1);
    ck_assert_uint_eq(rig.actions[0].kind, ACTION_EXECUTE);
    return &rig.node->actions.list[0];
}

static void
make_bridge(uint32_t conn)
{
    rig_tell(&rig, conn, conn, RIG_CLUSTER, "nodes", "'capabilities':['mpreg-bridge'],");
}

static struct rig_json
call_goes_to(uint32_t conn)
{
    rig_command(&rig, CLIENT, "f", "1");
    ASSERT_SENT(conn, "rpc-request");
    return rig_copy_sent(&rig, conn);
}

static void
restart_with_seed(const char *url)
{
    static struct span seed;
    struct node_config config = rig_config(NULL, 0);
    seed = span_from_text(url);
    config.member.seeds = (struct text_list){ &seed, 1 };
    rig_stop(&rig);
    rig_start(&rig, &config);
}

static const struct {
    const char *error;
    bool rerouted;
} errors[] = {
    { "{'error':'x','code':2002,'details':{'executed':false}}", true },
    { "{'error':'fabric_route_not_found'}", true },
    { "{'error':'x','code':2002,'details':{}}", false },
    { "{'error':'fabric_route_not_found','error_type':'RouteNotFound'}", false },
};

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

TEST_LOOP(exact_match_is_preferred_also_while_stopping, 0, 2)
{
    if (_i == 1) {
        rig_event(&rig, EVENT_STOP, 0);
    }
    call_twin(1, "");
    ck_assert_uint_eq(executed()->worker, 2);
    call_twin(1, "'federation':'eu'");
    ck_assert_uint_eq(executed()->worker, 2);
    ck_assert(span_is(executed()->execution->federation, "eu"));
}

TEST_LOOP(bridge_gets_neither_a_twin_nor_another_node, 0, 2)
{
    rig_member(&rig, 2, _i == 0 ? KIND_CURRENT : KIND_RELEASED, "g");
    make_bridge(2);
    call_twin(2, "'federation':'eu'");
    ck_assert(span_is(executed()->execution->federation, _i == 0 ? "eu" : "?"));
    rig_tell(&rig, 1, 1, RIG_CLUSTER, "functions",
        "'identity':{'name':'q','function_id':'q','version':'1.0.0'},'resources':['db','x'],");
    rig_say(&rig, 2, rig_json("{'withdraw':[{'name':'q'}]}").text);
    call_twin(2, "'federation':'eu'");
    ASSERT_SENT(2, "fabric_route_not_found");
    ck_assert_uint_eq(rig.count, 1);
    call_twin(1, "");
    ck_assert_uint_eq(executed()->worker, 1);
}

TEST_LOOP(only_its_caller_cancels_a_call, 0, 2)
{
    rig_member(&rig, 2, KIND_CURRENT, "g");
    call_twin(1, "");
    uint64_t ticket = executed()->ticket;
    rig_notice(&rig, 2, FABRIC_TOPIC_CANCEL, ID, 0);
    ck_assert_ptr_null(rig.node->actions.cancellations);
    if (_i == 0) {
        rig_notice(&rig, 1, FABRIC_TOPIC_CANCEL, ID, 0);
    } else {
        rig_event(&rig, EVENT_CLOSED, 1);
    }
    ck_assert_uint_eq(rig.node->actions.cancellations->ticket, ticket);
    rig_result(&rig, ticket, "1");
    ck_assert_uint_eq(rig.count, 0);
}

TEST(client_that_leaves_cancels_only_where_that_is_supported)
{
    rig_member(&rig, 2, KIND_RELEASED, "f");
    (void)call_goes_to(1);
    (void)call_goes_to(2);
    rig_event(&rig, EVENT_CLOSED, CLIENT);
    ASSERT_SENT(1, FABRIC_TOPIC_CANCEL);
    ASSERT_NOT_SENT(2, FABRIC_TOPIC_CANCEL);
}

TEST_LOOP(call_has_the_time_that_its_caller_names, 0, 2)
{
    call_twin(1, _i == 0 ? "'timeout_ms':2000" : "'timeout_ms':50000");
    rig_wait(&rig, (_i == 0 ? 2 : 50) * SEC_NS - 1);
    ck_assert_ptr_null(rig.node->actions.cancellations);
    rig_wait(&rig, 1);
    ck_assert_ptr_nonnull(rig.node->actions.cancellations);
}

TEST_LOOP(only_the_called_node_extends_a_request, 0, 2)
{
    char id[64];
    rig_member(&rig, 2, KIND_CURRENT, "g");
    const struct rig_json call = call_goes_to(1);
    rig_notice(&rig, _i == 0 ? 1 : 2, FABRIC_TOPIC_EXTEND,
        rig_read(call.text, "request_id", id, sizeof(id)), 120000);
    rig_wait(&rig, 50 * SEC_NS);
    ck_assert_uint_eq(rig_count_with(&rig, CLIENT, "1004"), _i == 1);
    rig_answer(&rig, 1, &call, "'success':true,'result':7");
    ck_assert_uint_eq(rig_count_with(&rig, CLIENT, "{'r':7}"), _i == 0);
}

TEST(equal_nodes_take_turns_and_a_busy_one_is_spared)
{
    rig_member(&rig, 2, KIND_CURRENT, "f");
    rig_member(&rig, 3, KIND_RELEASED, "f");
    (void)call_goes_to(1);
    for (uint32_t i = 0; i < 6; i++) {
        const struct rig_json call = call_goes_to(2 + i % 2);
        rig_answer(&rig, 2 + i % 2, &call, "'success':true,'result':7");
    }
}

TEST(node_whose_worker_is_down_is_the_last_choice)
{
    rig_status(&rig, 1, 1, "i", "'mpreg_bridge':{'unavailable':['f']}");
    (void)call_goes_to(1);
    rig_command(&rig, CLIENT, "summary_query", "{'service_id':'f'}");
    ASSERT_SENT(CLIENT, "'health_band':'unavailable'");
    rig_member(&rig, 2, KIND_CURRENT, "f");
    for (uint32_t i = 0; i < 3; i++) {
        (void)call_goes_to(2);
    }
    rig_command(&rig, CLIENT, "summary_query", "{'service_id':'f'}");
    ASSERT_SENT(CLIENT, "'health_band':'degraded'");
    rig_status(&rig, 1, 1, "i", "'mpreg_bridge':{'unavailable':['other']}");
    (void)call_goes_to(1);
}

TEST(fallback_offer_gets_only_calls_for_its_federation)
{
    rig_member(&rig, 2, KIND_CURRENT, "g");
    rig_tell(&rig, 2, 2, RIG_CLUSTER, "functions",
        "'identity':{'name':'f','function_id':'f','version':'1.0.0'},"
        "'tags':['mpreg-bridge:fallback','mpreg-bridge:origin=eu'],");
    (void)call_goes_to(1);
    (void)call_goes_to(1);
    rig_ask(&rig, CLIENT, rig_json("[{'name':'r','fun':'f','target_cluster':'eu'}]").text, "u");
    ASSERT_SENT(2, "'target_federation':'eu'");
}

TEST(bridges_are_asked_in_turn_for_a_target_federation)
{
    rig_member(&rig, 2, KIND_CURRENT, "g");
    make_bridge(1);
    make_bridge(2);
    rig_ask(&rig, CLIENT,
        rig_json("[{'name':'r','fun':'q','args':[4],'target_cluster':'eu'}]").text, "u");
    for (uint32_t conn = 1; conn <= 2; conn++) {
        ASSERT_SENT(conn, "'target_federation':'eu'");
        ASSERT_SENT(conn, "'args':[4]");
        const struct rig_json call = rig_copy_sent(&rig, conn);
        rig_answer(&rig, conn, &call, "'success':false,'error':{'code':1001}");
    }
    ASSERT_SENT(CLIENT, "Command not found: q");
}

static void
ask_for_target(void)
{
    rig_ask(&rig, CLIENT,
        rig_json("[{'name':'r','fun':'q','args':[4],'target_cluster':'eu'}]").text, "u");
}

TEST(bridge_that_stops_is_not_asked_for_a_target_federation)
{
    rig_member(&rig, 2, KIND_CURRENT, "g");
    make_bridge(1);
    make_bridge(2);
    rig_notice(&rig, 1, FABRIC_TOPIC_STOPPING, "stop", 0);
    ask_for_target();
    ASSERT_SENT(2, "'target_federation':'eu'");
}

/* Bridge 1 shows an import of q from eu. Bridge 2 shows none. */
static void
show_import_at_first_bridge(void)
{
    rig_member(&rig, 2, KIND_CURRENT, "g");
    make_bridge(1);
    make_bridge(2);
    rig_tell(&rig, 1, 1, RIG_CLUSTER, "functions",
        "'identity':{'name':'q','function_id':'q','version':'1.0.0'},"
        "'tags':['mpreg-bridge:fallback','mpreg-bridge:origin=eu'],");
}

TEST(other_bridges_are_asked_when_a_shown_import_is_gone)
{
    show_import_at_first_bridge();
    ask_for_target();
    /* First for its offer, then in its turn. */
    for (int i = 0; i < 2; i++) {
        const struct rig_json call = rig_copy_sent(&rig, 1);
        rig_answer(
            &rig, 1, &call, "'success':false,'error':{'code':1001,'details':{'executed':false}}");
    }
    ASSERT_SENT(2, "'args':[4]");
}

TEST(silent_bridge_gets_the_call_when_no_other_has_the_function)
{
    show_import_at_first_bridge();
    rig_wait(&rig, 20 * SEC_NS);
    rig_status(&rig, 2, 2, "i", KIND_CURRENT);
    ask_for_target();
    const struct rig_json call = rig_copy_sent(&rig, 2);
    rig_answer(&rig, 2, &call, "'success':false,'error':{'code':1001}");
    ASSERT_SENT(1, "'args':[4]");
}

TEST(call_for_a_target_federation_waits_for_the_only_bridge)
{
    make_bridge(1);
    rig_notice(&rig, 1, FABRIC_TOPIC_STOPPING, "stop", 2000);
    ask_for_target();
    ck_assert_uint_eq(rig.count, 0);
    ck_assert_uint_eq(node_stats(rig.node).calls_held, 1);
}

TEST(outage_at_one_bridge_is_not_hidden_by_one_without_the_function)
{
    rig_member(&rig, 2, KIND_CURRENT, "g");
    make_bridge(1);
    make_bridge(2);
    rig_ask(&rig, CLIENT, rig_json("[{'name':'r','fun':'q','target_cluster':'eu'}]").text, "u");
    struct rig_json call = rig_copy_sent(&rig, 1);
    rig_answer(
        &rig, 1, &call, "'success':false,'error':{'code':2002,'details':{'executed':false}}");
    call = rig_copy_sent(&rig, 2);
    rig_answer(&rig, 2, &call, "'success':false,'error':{'code':1001}");
    ASSERT_SENT(CLIENT, "'code':2002");
}

TEST(reference_to_itself_is_found_at_each_offset)
{
    for (int offset = 0; offset < 40; offset++) {
        rig_command(&rig, CLIENT, "echo", rig_json("%*s'r'%*s", offset, "", 39 - offset, "").text);
        ASSERT_SENT(CLIENT, "CycleError");
    }
}

TEST(cluster_map_sends_no_client_to_a_bridge)
{
    make_bridge(1);
    rig_command(&rig, CLIENT, "cluster_map", "");
    ASSERT_SENT(CLIENT, "'node_id':'ws://n1:1'");
    ASSERT_NOT_SENT(CLIENT, "'advertised_urls':['ws://n1:1']");
}

TEST_LOOP(only_a_call_that_did_not_run_goes_elsewhere, 0, COUNT_OF(errors))
{
    rig_member(&rig, 2, KIND_CURRENT, "f");
    const struct rig_json call = call_goes_to(1);
    rig_answer(&rig, 1, &call, rig_json("'success':false,'error':%s", errors[_i].error).text);
    ck_assert_uint_eq(rig.count, 1);
    ASSERT_SENT(errors[_i].rerouted ? 2 : CLIENT, errors[_i].rerouted ? "'args':[1]" : "'error':'");
}

TEST_LOOP(node_leaves_when_its_peers_have_confirmed, 0, 2)
{
    rig_event(&rig, EVENT_STOP, 0);
    ASSERT_SENT(1, FABRIC_TOPIC_STOPPING);
    ASSERT_NOT_SENT(1, "GOODBYE");
    if (_i == 0) {
        rig_notice(&rig, 1, FABRIC_TOPIC_CONFIRM, "stop", 0);
    } else {
        rig_wait(&rig, SEC_NS);
    }
    ASSERT_SENT(1, "GOODBYE");
}

TEST(close_does_not_overtake_the_last_answers)
{
    rig_wait(&rig, 0);
    rig_dialed(&rig, rig_dial_ticket(&rig), 2, "a");
    rig_status(&rig, 2, 1, "i", KIND_CURRENT);
    rig_event(&rig, EVENT_STOP, 0);
    rig_wait(&rig, SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 2), 1);
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 1), 0);
    rig_event(&rig, EVENT_CLOSED, 2);
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 1), 1);
}

static void
publish(int payload)
{
    RIG_SEND(&rig, CLIENT,
        "{'role':'pubsub-publish','u':'u','message':{'topic':'a','payload':%d,'timestamp':1,"
        "'message_id':'m','publisher':'p'}}",
        payload);
}

/* In row 0 the bridge returns, and in row 1 its grace ends. */
TEST_LOOP(publications_wait_for_a_restarting_bridge_once_it_has_asked, 0, 2)
{
    rig_tell(&rig, 1, 1, RIG_CLUSTER, "topics",
        "'subscription_id':'mpreg-bridge:ws://n1:1/exports','patterns':['a'],");
    rig_notice(&rig, 1, FABRIC_TOPIC_STOPPING, "stop", 10000);
    publish(71);
    ASSERT_SENT(1, "'payload':71");
    rig_notice(&rig, 1, FABRIC_TOPIC_HOLD, "stop", 0);
    publish(72);
    ASSERT_NOT_SENT(1, "'payload':72");
    rig_event(&rig, EVENT_CLOSED, 1);
    if (_i == 1) {
        rig_wait(&rig, 11 * SEC_NS);
        ck_assert_uint_eq(node_stats(rig.node).topics.drops[TOPICS_DROP_NO_PATH], 1);
        return;
    }
    rig_event(&rig, EVENT_ACCEPTED, 1);
    rig_status(&rig, 1, 1, "next", KIND_CURRENT);
    ASSERT_SENT(1, FABRIC_TOPIC_HELD);
    publish(73);
    ASSERT_NOT_SENT(1, "'payload':73");
    rig_wait(&rig, SEC_NS);
    ASSERT_SENT(1, "'payload':72");
    ASSERT_SENT(1, "'payload':73");
}

TEST_LOOP(calls_wait_for_an_announced_restart, 0, 2)
{
    rig_notice(&rig, 1, FABRIC_TOPIC_STOPPING, "stop", 10000);
    ASSERT_SENT(1, FABRIC_TOPIC_CONFIRM);
    rig_command(&rig, CLIENT, "f", "8");
    ck_assert_uint_eq(rig.count, 0);
    rig_event(&rig, EVENT_CLOSED, 1);
    for (uint32_t i = 0; i < 99; i++) {
        rig_wait(&rig, 100 * MS_NS);
        rig_dialed(&rig, rig_dial_ticket(&rig), 0, "");
    }
    ck_assert_uint_eq(node_stats(rig.node).requests_open, 1);
    if (_i == 0) {
        rig_event(&rig, EVENT_ACCEPTED, 1);
        rig_status(&rig, 1, 1, "next", KIND_CURRENT);
        ASSERT_SENT(1, "'args':[8]");
    } else {
        rig_wait(&rig, 100 * MS_NS);
        ASSERT_SENT(CLIENT, "announced a restart and has not returned");
    }
}

TEST(calls_wait_while_a_restarting_member_finishes_a_long_call)
{
    rig_notice(&rig, 1, FABRIC_TOPIC_STOPPING, "stop", 10000);
    rig_command(&rig, CLIENT, "f", "8");
    for (uint32_t i = 0; i < 25; i++) {
        rig_wait(&rig, SEC_NS);
        ASSERT_NOT_SENT(1, "'args':[8]");
        rig_status(&rig, 1, 1, "i", KIND_CURRENT);
    }
    rig_event(&rig, EVENT_CLOSED, 1);
    rig_event(&rig, EVENT_ACCEPTED, 1);
    rig_status(&rig, 1, 1, "next", KIND_CURRENT);
    ASSERT_SENT(1, "'args':[8]");
}

TEST(held_call_goes_to_a_member_as_soon_as_it_offers_the_function)
{
    rig_event(&rig, EVENT_ACCEPTED, 2);
    rig_status(&rig, 2, 2, "i", KIND_CURRENT);
    rig_notice(&rig, 1, FABRIC_TOPIC_STOPPING, "stop", 10000);
    rig_command(&rig, CLIENT, "f", "8");
    ck_assert_uint_eq(rig.count, 0);
    rig_tell_function(&rig, 2, 2, RIG_CLUSTER, "f");
    ASSERT_SENT(2, "'args':[8]");
}

TEST_LOOP(only_who_answers_at_its_url_replaces_a_silent_node, 0, 2)
{
    restart_with_seed("ws://n1:1");
    rig_dialed(&rig, rig_dial_ticket(&rig), 1, "a");
    rig_status(&rig, 1, 1, "old", KIND_CURRENT);
    rig_event(&rig, EVENT_ACCEPTED, 2);
    rig_status(&rig, 2, 1, "new", KIND_CURRENT);
    rig_wait(&rig, 0);
    rig_dialed(&rig, rig_dial_ticket(&rig), 3, "b");
    rig_status(&rig, 3, 1, _i == 0 ? "new" : "old", KIND_CURRENT);
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 1), _i == 0);
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 3), _i == 1);
}

TEST(node_that_its_seed_names_dials_all_other_addresses)
{
    restart_with_seed("ws://all:1");
    rig_dialed(&rig, rig_dial_ticket(&rig), 1, "10.0.0.1:1");
    RIG_SEND(&rig, 1,
        "{'role':'server','u':'s','server':{'server_url':'" RIG_URL "',"
        "'cluster_id':'c1','instance_id':'instance-1'}}");
    rig_event(&rig, EVENT_CLOSED, 1);
    ck_assert(!node_ready(rig.node));
    for (uint32_t node = 2; node <= 3; node++) {
        rig_wait(&rig, SEC_NS);
        rig_dialed(&rig, rig_dial_ticket(&rig), node, rig_json("10.0.0.%u:1", node).text);
        rig_status(&rig, node, node, "i", KIND_CURRENT);
    }
    rig_wait(&rig, SEC_NS);
    rig_dialed(&rig, rig_dial_ticket(&rig), 1, "10.0.0.1:1");
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 1), 1);
    rig_wait(&rig, 20 * SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, ACTION_DIAL, 0), 0);
    ck_assert_uint_eq(node_stats(rig.node).member.connections_by_state[PEER_UP], 2);
    ck_assert_uint_eq(node_stats(rig.node).member.isolation[ISOLATION_OWN_URL], 0);
}
