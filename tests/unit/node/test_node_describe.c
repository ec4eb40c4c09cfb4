/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_describe.c - rpc_describe fetches the specs of which the catalog has only the digest. */
#include "node/commands/describe.h"
#include "tests/support/check_failed.h"
#include "tests/support/node_peers.h"
#include "tests/support/test.h"

enum { CLIENT = 1, SERVER, ABSENT };

#define FUNCTION "'identity':{'name':'f','function_id':'f','version':'1.0.0'},'spec_digest':'d1',"

static struct rig rig;
static struct rig_json question;

static void
set_up(void)
{
    const struct node_config config = rig_config(NULL, 0);
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    rig_join(&rig, SERVER, "c1");
    rig_tell(&rig, SERVER, SERVER, "c1", "functions", FUNCTION);
    rig_command(&rig, CLIENT, "rpc_describe", "{'function_name':'f'}");
    ASSERT_SENT(SERVER, "'spec_digests':['d1']");
    question = rig_json("%s", rig_sent(&rig, SERVER));
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static void
answer(void)
{
    rig_respond(&rig, SERVER, "ws://n2:1", question.text,
        rig_json("'success':true,'result':{'items':[{" FUNCTION "'spec':{'doc':1}}]}").text);
}

TEST(a_spec_is_fetched_once)
{
    answer();
    ASSERT_SENT(CLIENT, "'spec':{'doc':1},'spec_digest':'d1'}],'errors':[]");
    rig_command(&rig, CLIENT, "rpc_describe", "{'function_name':'f'}");
    ASSERT_SENT(CLIENT, "'spec':{'doc':1}");
    ck_assert_uint_eq(rig.count, 1);
}

TEST(a_node_that_does_not_answer_is_named)
{
    rig_wait(&rig, DESCRIBE_TIMEOUT_NS);
    ASSERT_SENT(CLIENT, "'errors':[{'node_id':'ws://n2:1','cluster_id':'c1','error':'timeout'}]");
    rig_tell(&rig, SERVER, ABSENT, "c1", "functions", FUNCTION);
    rig_command(&rig, CLIENT, "rpc_describe", "{'node_id':'ws://n3:1'}");
    ASSERT_SENT(CLIENT, "'error':'unreachable'");
}

TEST(a_client_may_leave_meanwhile)
{
    rig_event(&rig, EVENT_CLOSED, CLIENT);
    answer();
    ck_assert_uint_eq(rig.count, 0);
}

static const char *const modest[] = { "{'mode':'catalog'}", "{'detail_level':'summary'}",
    "{'max_nodes':0}" };

TEST_LOOP(nobody_is_asked_unless_the_request_wants_it, 0, COUNT_OF(modest))
{
    rig_command(&rig, CLIENT, "rpc_describe", modest[_i]);
    ASSERT_SENT(CLIENT, "'spec_digest':'d1'");
    ck_assert_uint_eq(rig.count, 1);
}
