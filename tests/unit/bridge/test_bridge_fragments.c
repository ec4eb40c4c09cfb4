/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_fragments.c - large results cross a link in the FRAGMENT frames of 0.2.0. The tests say when the connection has drained. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

#define FRAGMENT  ((size_t)100)
#define FRAGMENTS 11 /* of `large` and the head of its REPLY */

static struct rig_peer *server; /* in eu */
static char large[10 * FRAGMENT + 1];

static void
open_pair_with_export(size_t fragment_size_of_us, const struct policy_rule_source *export_of_eu)
{
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    const struct rig_link eu[] = { { "us", NULL, rig_policy(&rig, export_of_eu, 1, all, 1) } };
    rig.resume_window_ns = WINDOW_NS;
    rig.fragment_size = fragment_size_of_us;
    rig_add_bridge(&rig, "us", us, 1);
    rig.fragment_size = FRAGMENT;
    rig_add_bridge(&rig, "eu", eu, 1);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    server = rig_peer_join(&rig, EU, "ws://eu-node:1");
    rig_peer_offer(&rig, server, (struct rib_facts){ .name = "f" });
    for (uint32_t i = 0; i < rig.bridge_count; i++) {
        struct link_sender *sender = &rig.bridges[i].bridge->links[0].sessions[0]->protocol.sender;
        sender->features &= LINK_FEATURE_FRAGMENTS;
        sender->flow.unwritten = sender->flow.awaited = 0;
    }
    for (size_t i = 0; i < sizeof(large) - 1; i++) {
        large[i] = (char)(i == 0 || i == sizeof(large) - 2 ? '"' : 'a' + i % 23);
    }
}

static void
open_pair(size_t fragment_size_of_us)
{
    open_pair_with_export(fragment_size_of_us, all);
}

static struct span
call_for(const char *result)
{
    struct span call = rig_peer_call(&rig, node, "f", "[]");
    rig_peer_answer(&rig, server, rig_peer_called(&rig, server), true, span_from_text(result));
    return call;
}

static uint32_t
link_conn(void)
{
    return (uint32_t)(rig.bridges[EU].bridge->links[0].sessions[0]->protocol.conn.v >> 32) - 1;
}

static void
drain(int times)
{
    for (int i = 0; i < times; i++) {
        ck_assert(rig.conns[link_conn()].tell_drained);
        rig.conns[link_conn()].tell_drained = false;
        rig_push_event(&rig, link_conn(), 1, (struct event){ .kind = EVENT_DRAINED });
        rig_run(&rig);
    }
}

static void
drain_all(void)
{
    while (link_conn() < rig.conn_count && rig.conns[link_conn()].tell_drained) {
        drain(1);
    }
}

TEST(small_results_overtake_large_ones)
{
    open_pair(FRAGMENT);
    struct span first = call_for(large);
    struct span second = call_for(large);
    drain(FRAGMENTS - 2);
    expect_result(call_for("1"), "1");
    ck_assert_ptr_null(rig_peer_answered(&rig, node, first));
    drain(1);
    expect_result(first, large);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, second));
    drain_all();
    expect_result(second, large);
}

/* At 1,000 bytes a second, a result like the last one takes about 2 s behind the one that waits. */
static const struct {
    const char *name;
    uint32_t call_ms;
    uint64_t rule_ns; /* 0: the rule has no timeout */
    bool runs;
} times[] = {
    { "both are long", 20000, 20 * SEC_NS, true },
    { "only call_timeout applies", 20000, 0, true },
    { "the rule's is short", 20000, 500 * MS_NS, false },
    { "the call's is short", 500, 20 * SEC_NS, false },
};

TEST_LOOP(result_must_fit_the_shorter_of_the_calls_and_the_rules_timeout, 0, COUNT_OF(times))
{
    struct policy_rule_source rule = RULE_ALL;
    rule.limits.timeout_ns = times[_i].rule_ns;
    open_pair_with_export(FRAGMENT, &rule);
    (void)call_for(large);
    struct link_admission *admission =
        &rig.bridges[EU].bridge->links[0].sessions[0]->protocol.sender.admission;
    admission->rate = 1000;
    admission->rate_until = INSTANT_NEVER;
    rig.bridges[US].bridge->config.call_timeout_ns = times[_i].call_ms * MS_NS;
    uint64_t executions = server->call_count;
    struct span call = rig_peer_call(&rig, node, "f", "[]");
    rig_peer_read(&rig, server);
    ck_assert_msg(server->call_count == executions + times[_i].runs, "%s", times[_i].name);
    if (!times[_i].runs) {
        expect_near_error(times[_i].name, call, CALL_OVERLOADED, "eu-1", "far");
    }
}

TEST(far_side_without_the_feature_gets_whole_results)
{
    open_pair(0);
    expect_result(call_for(large), large);
}

TEST(result_goes_on_where_the_connection_broke)
{
    open_pair(FRAGMENT);
    struct span call = call_for(large);
    drain(3);
    /* The next fragment is lost with the connection. */
    rig_push_event(&rig, link_conn(), 1, (struct event){ .kind = EVENT_DRAINED });
    rig_disconnect(&rig, link_conn(), SPAN("reset"));
    rig_pass(&rig, WINDOW_NS / 2);
    ck_assert_uint_eq(link_stats().session->resumes, 1);
    drain_all();
    expect_result(call, large);
}

TEST(new_session_knows_no_half_of_a_result)
{
    open_pair(FRAGMENT);
    struct span lost = call_for(large);
    rig.bridges[EU].unreachable = true;
    rig_disconnect(&rig, link_conn(), SPAN("reset"));
    rig_pass(&rig, WINDOW_NS + SEC_NS);
    expect_near_error("lost", lost, CALL_LINK_DOWN, "us-1", "near");
    rig.bridges[EU].unreachable = false;
    rig_pass(&rig, 40 * SEC_NS);
    struct span call = call_for(large);
    drain_all();
    expect_result(call, large);
}

TEST(bridge_that_stops_sends_the_rest_first)
{
    open_pair(FRAGMENT);
    struct span call = call_for(large);
    rig_stop(&rig, EU);
    drain_all();
    expect_result(call, large);
}

TEST_LOOP(lack_of_memory_costs_at_most_the_call, 0, 2)
{
    open_pair(FRAGMENT);
    expect_result(call_for("1"), "1");
    struct mem *mem = &rig.bridges[_i].bridge->mem;
    mem->cap = mem->used + (_i == US ? ARENA_BLOCK_SIZE / 2 : 3 * ARENA_BLOCK_SIZE);
    struct span call = call_for(large);
    drain_all();
    if (_i == US) {
        expect_near_error("no memory", call, CALL_OVERLOADED, "eu-1", "far");
    } else {
        expect_result(call, large);
    }
    expect_result(call_for("2"), "2");
}

static const struct {
    struct span bytes;
    const char *reason;
} faults[] = {
    { T("\0\0\0\x20\7\0\0\0"
        "1234567"),
        "truncated" },
    { T("\0\0\0\x20\6\0\0\0"
        "12345678"),
        "bad" },
    { T("\0\0\0\x20\x0e\0\0\0"
        "12345678"),
        "bad" },
    { T("\1\0\0\1\7\0\0\0"
        "12345678"),
        "large" },
    { T("\0\0\0\x08\7\0\0\0"
        "123456789"),
        "trailing" },
};

TEST_LOOP(fragments_that_are_no_reply_end_the_session, 0, COUNT_OF(faults))
{
    rig.fragment_size = FRAGMENT;
    uint32_t far = open_with_far_eu();
    rig_far_send(&rig, far,
        &(struct link_frame){ .type = LINK_FRAME_FRAGMENT, .fragment = faults[_i].bytes });
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_ERROR, &frame), 1);
    ck_assert_uint_eq(frame.error.code, LINK_ERROR_PROTOCOL);
    ck_assert_ptr_nonnull(strstr(link_stats().session->last_reason, faults[_i].reason));
}

TEST(truncated_reply_fails_only_its_call)
{
    rig.fragment_size = FRAGMENT;
    uint32_t far = open_with_far_eu();
    struct span call = rig_peer_call(&rig, node, "f", "[]");
    uint64_t call_id = far_called(far)->call_id;
    uint8_t bytes[16] = { 0, 0, 0, 8, LINK_FRAME_REPLY };
    for (size_t i = 0; i < 8; i++) {
        bytes[15 - i] = (uint8_t)(call_id >> (8 * i));
    }
    rig_far_send(&rig, far,
        &(struct link_frame){ .type = LINK_FRAME_FRAGMENT, .fragment = { bytes, sizeof(bytes) } });
    expect_near_error("truncated", call, CALL_REMOTE_FAILED, "eu-1", "far");
    ck_assert_int_eq(link_stats().state, LINK_UP);
}
