/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_segments.c - large results cross a link in segments. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

constexpr size_t LARGE_SIZE = 400 * 1000;
constexpr uint64_t BANDWIDTH = 300 * 1000; /* of eu, in bytes a second */

static struct rig_peer *server; /* in eu */
static char large[LARGE_SIZE + 1];

static void
open_pair_with_export(const struct policy_rule_source *export_of_eu)
{
    const struct rig_link us[] = { { "eu", "eu", rig_policy(&rig, all, 1, all, 1) } };
    const struct rig_link eu[] = { { "us", NULL, rig_policy(&rig, export_of_eu, 1, all, 1) } };
    rig.resume_window_ns = WINDOW_NS;
    rig_add_bridge(&rig, "us", us, 1);
    rig_add_bridge(&rig, "eu", eu, 1);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    server = rig_peer_join(&rig, EU, "ws://eu-node:1");
    rig_peer_offer(&rig, server, (struct rib_facts){ .name = "f" });
    rig.bridges[EU].bridge->links[0].sessions[0]->protocol.config.bandwidth = BANDWIDTH;
    for (size_t i = 0; i < sizeof(large) - 1; i++) {
        large[i] = (char)(i == 0 || i == sizeof(large) - 2 ? '"' : 'a' + i % 23);
    }
}

static void
open_pair(void)
{
    open_pair_with_export(all);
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

/* Time for two large results. */
static void
await_results(void)
{
    rig_pass(&rig, 3 * SEC_NS);
}

TEST(small_results_overtake_large_ones)
{
    open_pair();
    struct span first = call_for(large);
    struct span second = call_for(large);
    struct span small = call_for("1");
    rig_pass(&rig, 200 * MS_NS);
    expect_result(small, "1");
    ck_assert_ptr_null(rig_peer_answered(&rig, node, first));
    ck_assert_ptr_null(rig_peer_answered(&rig, node, second));
    await_results();
    expect_result(first, large);
    expect_result(second, large);
}

/* A result like the last one takes about 2 s behind the one that waits. */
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
    open_pair_with_export(&rule);
    (void)call_for(large);
    struct link_admission *admission =
        &rig.bridges[EU].bridge->links[0].sessions[0]->protocol.sender.admission;
    admission->rate = BANDWIDTH;
    admission->rate_until = INSTANT_NEVER;
    rig.bridges[US].bridge->config.call_timeout_ns = times[_i].call_ms * MS_NS;
    uint64_t executions = server->call_count;
    struct span call = rig_peer_call(&rig, node, "f", "[]");
    rig_pass(&rig, 200 * MS_NS);
    rig_peer_read(&rig, server);
    ck_assert_msg(server->call_count == executions + times[_i].runs, "%s", times[_i].name);
    if (!times[_i].runs) {
        expect_near_error(times[_i].name, call, CALL_OVERLOADED, "eu-1", "far");
    }
}

TEST(result_goes_on_where_the_connection_broke)
{
    open_pair();
    struct span call = call_for(large);
    rig_pass(&rig, 500 * MS_NS);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    rig_disconnect(&rig, link_conn(), SPAN("reset"));
    rig_pass(&rig, WINDOW_NS / 2);
    ck_assert_uint_eq(link_stats().session->resumes, 1);
    await_results();
    expect_result(call, large);
}

TEST(new_session_knows_no_half_of_a_result)
{
    open_pair();
    struct span lost = call_for(large);
    rig.bridges[EU].unreachable = true;
    rig_disconnect(&rig, link_conn(), SPAN("reset"));
    rig_pass(&rig, WINDOW_NS + SEC_NS);
    expect_near_error("lost", lost, CALL_LINK_DOWN, "us-1", "near");
    rig.bridges[EU].unreachable = false;
    rig_pass(&rig, 40 * SEC_NS);
    struct span call = call_for(large);
    await_results();
    expect_result(call, large);
}

TEST(bridge_that_stops_sends_the_rest_first)
{
    open_pair();
    struct span call = call_for(large);
    rig_stop(&rig, EU);
    await_results();
    expect_result(call, large);
}

TEST_LOOP(lack_of_memory_costs_at_most_the_call, 0, 2)
{
    open_pair();
    expect_result(call_for("1"), "1");
    struct mem *mem = &rig.bridges[_i].bridge->mem;
    mem->cap = mem->used + (_i == US ? ARENA_BLOCK_SIZE / 2 : 3 * ARENA_BLOCK_SIZE);
    struct span call = call_for(large);
    await_results();
    if (_i == US) {
        expect_near_error("no memory", call, CALL_OVERLOADED, "eu-1", "far");
    } else {
        ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
    }
    expect_result(call_for("2"), "2");
}
