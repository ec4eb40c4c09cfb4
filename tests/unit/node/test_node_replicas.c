/* SPDX-License-Identifier: Apache-2.0 */
/* test_node_replicas.c - a node avoids a replica that fails, but not for its callers' mistakes, and refuses what would come too late. */
#include "core/member/calls/server_pool.h"
#include "node/node_state.h"
#include "tests/support/node_members.h"
#include "tests/support/test.h"

#define CLIENT   100u
#define REPLICAS 4u
#define CALLS    500u

static const struct node_function functions[] = {
    { .identity = { { (const uint8_t *)"own", 3 }, { (const uint8_t *)"own", 3 },
          { (const uint8_t *)"1.0.0", 5 }, { 1, 0, 0 }, NULL } },
};

static struct rig rig;

static void
set_up(void)
{
    struct node_config config = rig_config(functions, COUNT_OF(functions));
    rig_start(&rig, &config);
    rig_event(&rig, EVENT_ACCEPTED, CLIENT);
    for (uint32_t conn = 1; conn <= REPLICAS; conn++) {
        rig_member(&rig, conn, KIND_CURRENT, "f");
    }
}

static void
tear_down(void)
{
    rig_stop(&rig);
}

TEST_FIXTURE(set_up, tear_down)

static const struct traffic {
    const char *type;
    uint32_t broken;    /* so many replicas fail each call */
    uint32_t bad_every; /* every such call has bad arguments; 0: none */
    uint32_t bad_burst; /* and so many follow it */
    uint32_t work;      /* a good call is answered so many calls later */
} traffics[] = {
    { "ConnectionError", 1, 0, 0, 20 },
    { "ValueError", 1, 0, 0, 20 },
    { "TypeError", 2, 0, 0, 20 },
    { "ValueError", 1, 0, 0, 0 },
    { "ValueError", 0, 2, 0, 20 },
    { "ValueError", 0, 4, 0, 0 },
    { "KeyError", 0, 4, 0, 0 },
    { "KeyError", 0, 100, 40, 20 },
    { "KeyError", 0, 1, 0, 0 },
};

TEST_LOOP(only_a_broken_replica_is_ejected, 0, COUNT_OF(traffics))
{
    static struct rig_json sent[CALLS];
    static uint32_t conns[CALLS];
    const struct traffic *traffic = &traffics[_i];
    uint32_t at_broken = 0;
    for (uint32_t i = 0; i < CALLS; i++) {
        rig_command(&rig, CLIENT, "f", "1");
        for (conns[i] = 1; rig_find(&rig, ACTION_SEND, conns[i]) == NULL; conns[i]++) {
            CHECK(conns[i] < REPLICAS);
        }
        sent[i] = rig_copy_sent(&rig, conns[i]);
        at_broken += conns[i] <= traffic->broken;
        if (conns[i] <= traffic->broken ||
            (traffic->bad_every > 0 && i % traffic->bad_every <= traffic->bad_burst)) {
            rig_answer(&rig, conns[i], &sent[i],
                rig_json("'success':false,'error':{'error_type':'%s'}", traffic->type).text);
            conns[i] = 0;
        }
        if (i >= traffic->work && conns[i - traffic->work] != 0) {
            rig_answer(&rig, conns[i - traffic->work], &sent[i - traffic->work],
                "'success':true,'result':1");
        }
        rig_wait(&rig, 10 * MS_NS);
        ck_assert_uint_le(breakers_count_open(member_breakers(rig.node->member), 0, rig.now.mono),
            traffic->broken);
    }
    ck_assert_uint_eq(
        breakers_count_open(member_breakers(rig.node->member), 0, rig.now.mono), traffic->broken);
    ck_assert_uint_le(at_broken, traffic->broken * CALLS * 3 / 100);
}

/* The worker answers one call a second, and gets two. */
TEST_LOOP(worker_with_a_growing_queue_gets_only_what_it_can_answer, 0, 2)
{
    uint64_t tickets[200];
    uint32_t started = 0;
    uint32_t answered = 0;
    for (uint32_t i = 0; i < COUNT_OF(tickets); i++) {
        if (_i == 0) {
            rig_command(&rig, CLIENT, "own", "1");
        } else {
            rig_call(&rig, 1, "ws://n1:1", "own", "[1]");
        }
        if (rig.actions[0].kind == ACTION_EXECUTE) {
            tickets[started++] = rig.actions[0].ticket;
        } else {
            ASSERT_SENT(_i == 0 ? CLIENT : 1, _i == 0 ? "OverloadedError" : "'executed':false");
        }
        rig_wait(&rig, SEC_NS / 2);
        rig_status(&rig, 1, 1, "i", KIND_CURRENT);
        if (i % 2 == 1) {
            rig_result(&rig, tickets[answered++], "7");
            ASSERT_SENT(_i == 0 ? CLIENT : 1, ":7");
        }
    }
    ck_assert_uint_lt(started, answered + 30);
}
