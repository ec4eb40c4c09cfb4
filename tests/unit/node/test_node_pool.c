/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_pool.c - calls and gossip to a reference server. */
#include "core/member/calls/server_pool.h"
#include "node/node_state.h"
#include "tests/support/node_members.h"
#include "tests/support/test.h"

#define SERVER 1u
#define CLIENT 2u
#define POOLED 10u

/* What one share gets of an otherwise empty pool. */
#define ALONE 96u

static struct rig rig;
static uint32_t next_conn;

static void
set_up(void)
{
    static const struct span seed = { (const uint8_t *)"ws://n1:1", 9 };
    struct node_config config = rig_config(NULL, 0);
    config.member.seeds = (struct text_list){ &seed, 1 };
    config.live.leave_time_ns = 35 * SEC_NS;
    rig_start(&rig, &config);
    rig_dialed(&rig, rig_dial_ticket(&rig), SERVER, "a");
    rig_status(&rig, SERVER, SERVER, "i", KIND_SERVER);
    rig_tell_function(&rig, SERVER, SERVER, RIG_CLUSTER, "f");
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    next_conn = POOLED;
}

static struct rig_json
call_on_new_connection(void)
{
    rig_command(&rig, CLIENT, "f", "1");
    rig_dialed(&rig, rig_dial_ticket(&rig), next_conn, "a");
    return rig_copy_sent(&rig, next_conn++);
}

/* As a bridge calls for a link; the argument is the share. */
static enum member_call_result
call_for_share(uint32_t share, const char *node, struct span kwargs)
{
    static uint64_t ticket = UINT32_MAX;
    const struct rig_json args = rig_json("[%u]", share);
    const struct member_call call = {
        .ticket = ++ticket,
        .function = SPAN("f"),
        .target_node = span_from_text(node),
        .args = span_from_text(args.text),
        .kwargs = kwargs,
        .deadline = INSTANT_NEVER,
        .share = share,
    };
    struct actions *actions = &rig.node->actions;
    rig_wait(&rig, 0);
    actions->count = 0;
    enum member_call_result result = member_call(rig.node->member, &call);
    if (actions->count > 0 && actions->list[0].kind == ACTION_DIAL) {
        rig_dialed(&rig, actions->list[0].ticket, next_conn++, "a");
    }
    return result;
}

static struct member_stats
stats(void)
{
    return member_stats(rig.node->member);
}

/* A message of the server with a string between `head` and `tail` that makes it larger than any other may be. */
static void
send_oversized(const char *head, const char *tail)
{
    size_t size = MESSAGE_SIZE_MAX + 2 * sizeof(struct rig_json);
    char *message = malloc(size);
    ck_assert_ptr_nonnull(message);
    (void)snprintf(
        message, size, "%s\"%*s\"%s", rig_json("%s", head).text, (int)MESSAGE_SIZE_MAX, "", tail);
    rig_message(&rig, SERVER, message);
    free(message);
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

/* The server answers one call a second, and gets two. */
TEST(server_with_a_growing_queue_gets_only_what_it_can_answer)
{
    static struct rig_json sent[100];
    uint32_t started = 0;
    uint32_t answered = 0;
    for (uint32_t i = 0; i < COUNT_OF(sent); i++) {
        rig_command(&rig, CLIENT, "f", "1");
        if (rig_find(&rig, ACTION_SEND, CLIENT) != NULL) {
            ASSERT_SENT(CLIENT, "the call did not run");
        } else {
            if (rig.actions[0].kind == ACTION_DIAL) {
                rig_dialed(&rig, rig_dial_ticket(&rig), next_conn++, "a");
            }
            sent[started++] = rig_copy_sent(&rig, (uint32_t)rig.actions[0].conn);
        }
        rig_wait(&rig, SEC_NS / 2);
        if (i % 2 == 1) {
            rig_answer(&rig, SERVER, &sent[answered++], "'success':true,'result':7");
            ASSERT_SENT(CLIENT, "{'r':7}");
        }
    }
    ck_assert_uint_lt(started, answered + 30);
    ck_assert_uint_eq(stats().pool_refused, COUNT_OF(sent) - started);
}

TEST(each_open_call_has_a_connection_that_is_used_again)
{
    const struct rig_json first = call_on_new_connection();
    ASSERT_SENT(POOLED, "'routing_path':[]");
    (void)call_on_new_connection();
    rig_call(&rig, SERVER, "ws://n1:1", "echo", "[5]");
    ASSERT_SENT(SERVER, "'result':5");
    rig_answer(&rig, SERVER, &first, "'success':true,'result':7");
    ASSERT_SENT(CLIENT, "{'r':7}");
    rig_command(&rig, CLIENT, "f", "3");
    ASSERT_SENT(POOLED, "'args':[3]");
    ck_assert_uint_eq(stats().pool_connections, 2);
}

TEST(full_pool_queues_and_then_refuses_with_a_reason)
{
    const struct rig_json first = call_on_new_connection();
    for (uint32_t i = 1; i < ALONE; i++) {
        (void)call_on_new_connection();
    }
    rig_command(&rig, CLIENT, "f", "2");
    rig_command(&rig, CLIENT, "f", "3");
    ck_assert_uint_eq(rig.count, 0);
    rig_answer(&rig, SERVER, &first, "'success':true,'result':7");
    ASSERT_SENT(POOLED, "'args':[2]");
    rig_wait(&rig, 15 * SEC_NS);
    ASSERT_SENT(CLIENT, "the call did not run");
    ck_assert_uint_eq(stats().pool_refused, 1);
    ck_assert_uint_eq(stats().pool_waiting, 0);
    ck_assert_uint_eq(stats().calls_in_flight, ALONE);
}

TEST(busy_share_leaves_connections_to_others)
{
    const struct rig_json first = call_on_new_connection();
    for (uint32_t i = 0; i < 200; i++) {
        ck_assert_uint_eq(call_for_share(1, "ws://n1:1", SPAN("{}")), MEMBER_CALL_OK);
    }
    ck_assert_uint_eq(call_for_share(2, "ws://n1:1", SPAN("{}")), MEMBER_CALL_OK);
    ASSERT_SENT(next_conn - 1, "'args':[2]");
    for (uint32_t share = 3; share < 34; share++) {
        ck_assert_uint_eq(call_for_share(share, "ws://n1:1", SPAN("{}")), MEMBER_CALL_OK);
    }
    ck_assert_uint_eq(stats().pool_connections, POOL_CONNECTIONS_MAX);
    rig_answer(&rig, SERVER, &first, "'success':true,'result':7");
    ASSERT_SENT(POOLED, "'args':[33]");
}

TEST(congested_node_still_takes_calls_of_a_modest_share)
{
    static const uint8_t large[600000];
    rig_member(&rig, 3, KIND_CURRENT, "f");
    rig_event(&rig, EVENT_CONGESTED, 3);
    ck_assert_uint_eq(
        call_for_share(1, "ws://n3:1", span_from(large, sizeof(large))), MEMBER_CALL_OK);
    ck_assert_uint_eq(
        call_for_share(1, "ws://n3:1", span_from(large, sizeof(large))), MEMBER_CALL_CONGESTED);
    ck_assert_uint_eq(
        call_for_share(2, "ws://n3:1", span_from(large, sizeof(large))), MEMBER_CALL_OK);
}

TEST(abandoned_call_keeps_its_connection_until_it_is_answered)
{
    const struct rig_json first = call_on_new_connection();
    rig_command(&rig, CLIENT, "f", "2");
    rig_event(&rig, EVENT_CLOSED, CLIENT);
    ASSERT_NOT_SENT(SERVER, "cancel");
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_command(&rig, CLIENT, "f", "3");
    ASSERT_NOT_SENT(POOLED, "args");
    rig_answer(&rig, SERVER, &first, "'success':true,'result':7");
    ASSERT_SENT(POOLED, "'args':[3]");
}

TEST(broken_connection_fails_its_own_call)
{
    (void)call_on_new_connection();
    (void)call_on_new_connection();
    rig_event(&rig, EVENT_CLOSED, POOLED);
    ASSERT_SENT(CLIENT, "broke");
    rig_command(&rig, CLIENT, "f", "3");
    rig_event(&rig, EVENT_CLOSED, SERVER);
    ck_assert_uint_eq(rig_count_with(&rig, CLIENT, "broke"), 2);
    ASSERT_SENT(CLIENT, "'executed':false");
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, POOLED + 1), 1);
    ck_assert_uint_eq(stats().pool_connections, 0);
}

TEST(idle_connection_is_closed_before_the_server_does)
{
    const struct rig_json first = call_on_new_connection();
    rig_answer(&rig, SERVER, &first, "'success':true,'result':7");
    rig_wait(&rig, 40 * SEC_NS);
    ck_assert_uint_eq(stats().pool_connections, 1);
    rig_wait(&rig, 10 * SEC_NS);
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, POOLED), 1);
}

TEST(server_that_refuses_connections_is_called_on_the_peer_connection)
{
    rig_command(&rig, CLIENT, "f", "3");
    rig_dialed(&rig, rig_dial_ticket(&rig), 0, "");
    ASSERT_SENT(SERVER, "'args':[3]");
}

/* The dial of the pause still runs, or has failed. */
TEST_LOOP(pool_grows_at_once_when_its_server_answers_after_a_pause, 0, 2)
{
    const struct rig_json first = call_on_new_connection();
    rig_command(&rig, CLIENT, "f", "1");
    uint64_t missed = rig_dial_ticket(&rig);
    rig_wait(&rig, 2 * SEC_NS);
    if (_i == 1) {
        rig_dialed(&rig, missed, 0, "");
    }
    rig_command(&rig, CLIENT, "f", "2");
    rig_answer(&rig, SERVER, &first, "'success':true,'result':7");
    rig_dialed(&rig, rig_dial_ticket(&rig), next_conn, "a");
    ASSERT_SENT(next_conn, "'args':[2]");
}

TEST(server_gets_summaries_that_it_does_not_flood)
{
    rig_say(&rig, 0, rig_json("{'register':[{'name':'g','spec':{'parameters':[]}}]}").text);
    ASSERT_SENT(SERVER, "'rpc_summary'");
    ASSERT_SENT(SERVER, "'ttl':0,");
    ASSERT_NOT_SENT(SERVER, "'rpc_spec'");
    rig_call(&rig, SERVER, "ws://n1:1", "rpc_describe_local", "[]");
    ASSERT_SENT(SERVER, "'spec':{");
}

TEST(large_table_is_refreshed_seldom_and_stays_alive)
{
    uint32_t refreshes = 0;
    for (uint32_t i = 0; i < 200; i++) {
        rig_say(&rig, 0, rig_json("{'register':[{'name':'g%u'}]}", i).text);
    }
    for (uint32_t second = 0; second < 450; second++) {
        rig_status(&rig, SERVER, SERVER, "i", KIND_SERVER);
        refreshes += rig_count_with(&rig, SERVER, "'identity':{'name':'g7'");
        rig_wait(&rig, SEC_NS);
        refreshes += rig_count_with(&rig, SERVER, "'identity':{'name':'g7'");
        ck_assert_uint_gt(node_stats(rig.node).functions_local, 200);
    }
    ck_assert_uint_eq(refreshes, 3);
}

TEST(oversized_answer_fails_its_call_only)
{
    char id[64];
    rig_read(call_on_new_connection().text, "request_id", id, sizeof(id));
    send_oversized(
        rig_json(
            "{'role':'fabric-message','payload':{'message_type':'rpc','message_id':'m','topic':'t',"
            "'headers':{'correlation_id':'m'},'payload':{'kind':'rpc-response',"
            "'request_id':'%s','success':true,'result':",
            id)
            .text,
        "}}}");
    ASSERT_SENT(CLIENT, "the answer cannot be read");
    ck_assert_uint_eq(rig_count(&rig, ACTION_CLOSE, 0), 0);
}

TEST(node_serves_cached_routes_for_its_leave_time)
{
    rig_event(&rig, EVENT_STOP, 0);
    ASSERT_SENT(SERVER, "'function_removals':[{");
    rig_wait(&rig, 30 * SEC_NS);
    rig_call(&rig, SERVER, "ws://n1:1", "echo", "[5]");
    ASSERT_SENT(SERVER, "'result':5");
    rig_wait(&rig, 5 * SEC_NS);
    ASSERT_SENT(SERVER, "GOODBYE");
}
