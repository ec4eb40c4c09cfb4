/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_border.c - a link runs and learns only what is exported to it, and leaves room for other links. */
#include <stdlib.h>

#include "bridge/calls/inbound.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const struct policy_rule_source only_public[] = {
    { .id = T("internal"), .tags = { .any = LIST(T("internal")) }, .action = POLICY_REJECT },
    { .id = T("rename"),
        .functions = LIST(T("hr.pay")),
        .set_function = T("quote"),
        .action = POLICY_ACCEPT },
    { .id = T("rest"), .transit = true, .action = POLICY_ACCEPT },
};
static const struct rib_facts query = { .name = "db.query", .resources = LIST(T("db")) };
static const struct rib_facts twin = { .name = "db.query",
    .resources = LIST(T("db"), T("payroll")),
    .tags = LIST(T("internal")) };

static uint32_t
open_border(void)
{
    return open_with_policy(rig_policy(&rig, only_public, COUNT_OF(only_public), all, 1));
}

static void
call_with_id(uint32_t far, uint64_t call_id, const char *function, struct text_list path)
{
    const struct link_frame sent = {
        .type = LINK_FRAME_CALL,
        .call = { .call_id = call_id, .route_id = route_of(function), .timeout_ms = 5000, .hops_left = 4, .id = SPAN("0123456789abcdef"), .path = path, .args = SPAN("[]"), .kwargs = SPAN("{}"), },
    };
    rig_far_send(&rig, far, &sent);
}

static void
expect_reply(uint32_t far, const char *body)
{
    ck_assert_uint_gt(rig_far_heard(&rig, far, LINK_FRAME_REPLY, &frame), 0);
    ck_assert_msg(span_is(frame.reply.body, body), "got %.*s", SPAN_ARGS(frame.reply.body));
}

static uint32_t
count_withheld(void)
{
    struct rib_service_view denied;
    uint64_t cursor = 0;
    uint32_t count = 0;
    while (rib_each_denied(bridge_rib(rig.bridges[US].bridge), 0, &cursor, &denied)) {
        count += span_is(denied.rule_reason, RIB_TEXT_WITHHELD);
    }
    return count;
}

TEST_LOOP(export_is_withheld_while_its_only_node_has_a_denied_twin, 0, 2)
{
    rig.peers_are_plain = true;
    open_border();
    rig_peer_offer(&rig, node, _i == 0 ? query : twin);
    rig_peer_offer(&rig, node, _i == 0 ? twin : query);
    ck_assert_uint_eq(count_withheld(), 1);
    ck_assert_uint_eq(link_stats().exported, 1);
    rig_peer_retract(&rig, node, twin);
    ck_assert_uint_eq(count_withheld(), 0);
    ck_assert_uint_eq(link_stats().exported, 2);
}

TEST(denied_entry_of_another_version_is_no_twin)
{
    rig.peers_are_plain = true;
    struct rib_facts newer = twin;
    newer.version = "2.0.0";
    uint32_t far = open_border();
    rig_peer_offer(&rig, node, query);
    rig_peer_offer(&rig, node, newer);
    call_with_id(far, 1, "db.query", plain_call.path);
    ck_assert(span_is(rig_peer_called(&rig, node)->version_constraint, "==1.0.0"));
}

TEST(calls_avoid_the_node_with_a_denied_twin)
{
    rig.peers_are_plain = true;
    uint32_t far = open_border();
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-node:2");
    rig_peer_offer(&rig, node, query);
    rig_peer_offer(&rig, node, twin);
    rig_peer_offer(&rig, other, query);
    struct rig_far_call call = plain_call;
    call.function = "db.query";
    for (call.call_id = 1; call.call_id <= 4; call.call_id++) {
        far_calls(far, &call);
    }
    ck_assert_ptr_null(rig_peer_called(&rig, node));
    rig_peer_read(&rig, other);
    ck_assert_uint_eq(other->call_count, 4);
    rig_peer_leave(&rig, other);
    ck_assert_uint_eq(count_withheld(), 1);
}

/* The first call is answered before the second arrives, or after. */
TEST_LOOP(id_of_another_federation_finds_nothing, 0, 2)
{
    uint32_t eu = open_border();
    uint32_t ap = rig_far_join(&rig, US, "ap", "ap-1");
    call_with_id(eu, 1, "ours", plain_call.path);
    const struct fabric_request first = *rig_peer_called(&rig, node);
    if (_i == 0) {
        rig_peer_answer(&rig, node, &first, true, SPAN("1"));
    }
    call_with_id(ap, 1, "ours", plain_call_of_ap.path);
    if (_i == 1) {
        rig_peer_answer(&rig, node, &first, true, SPAN("1"));
    }
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), true, SPAN("2"));
    expect_reply(eu, "1");
    expect_reply(ap, "2");
}

TEST(id_in_transit_is_not_the_one_that_the_caller_chose)
{
    uint32_t eu = open_border();
    call_with_id(rig_far_join(&rig, US, "ap", "ap-1"), 1, "f", (struct text_list)LIST(T("ap")));
    ck_assert_uint_eq(far_called(eu)->id.size, LINK_CALL_ID_SIZE);
    ck_assert(!span_is(far_called(eu)->id, "0123456789abcdef"));
}

TEST(full_path_in_transit_fails_only_its_call)
{
    struct span path[PATH_COUNT_MAX];
    for (uint32_t i = 0; i < PATH_COUNT_MAX; i++) {
        path[i] = SPAN("ap");
    }
    uint32_t eu = open_border();
    uint32_t ap = rig_far_join(&rig, US, "ap", "ap-1");
    call_with_id(ap, 1, "f", (struct text_list){ path, PATH_COUNT_MAX });
    ck_assert_uint_eq(rig_far_heard(&rig, eu, LINK_FRAME_CALL, &frame), 0);
    ck_assert_uint_eq(rig_far_heard(&rig, ap, LINK_FRAME_REPLY, &frame), 1);
    ck_assert_uint_eq(frame.reply.code, CALL_LOOP);
}

TEST(error_has_the_exported_name_also_after_a_withdrawal)
{
    uint32_t far = open_border();
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "hr.pay" });
    call_with_id(far, 1, "hr.pay", plain_call.path);
    rig_peer_retract(&rig, node, (struct rib_facts){ .name = "hr.pay" });
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), false,
        SPAN("{\"error\":\"hr.pay() failed\",\"command\":\"hr.pay\"}"));
    expect_reply(far, "{\"error\":\"quote() failed\",\"command\":\"quote\"}");
}

TEST(link_with_all_its_call_slots_taken_leaves_some_for_another)
{
    uint32_t eu = open_border();
    uint32_t ap = rig_far_join(&rig, US, "ap", "ap-1");
    struct call_table *calls = &rig.bridges[US].bridge->calls;
    while (call_table_charge(
        calls, call_table_add(calls, CALL_FROM_PROBE, SPAN_NONE, rig.now.mono), 0)) {
    }
    far_calls(eu, &plain_call);
    expect_reply(eu, "the partner's bridge has too many calls under way");
    far_calls(ap, &plain_call_of_ap);
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), true, SPAN("3"));
    expect_reply(ap, "3");
}

TEST(cancelled_call_holds_its_limit_while_its_node_runs_it)
{
    rig.peers_are_plain = true;
    const struct policy_rule_source one[] = {
        { .id = T("one"), .limits = { .in_flight = 1 }, .action = POLICY_ACCEPT }
    };
    uint32_t far = open_with_policy(rig_policy(&rig, one, 1, all, 1));
    far_calls(far, &plain_call);
    inbound_cancel(
        rig.bridges[US].bridge, bridge_session(rig.bridges[US].bridge, 1), plain_call.call_id);
    ck_assert_uint_eq(link_stats().counters.from_link.in_flight, 1);
    inbound_cancel(
        rig.bridges[US].bridge, bridge_session(rig.bridges[US].bridge, 0), plain_call.call_id);
    ck_assert_uint_eq(link_stats().counters.from_link.in_flight, 0);
    far_calls(far, &plain_call);
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), true, SPAN("1"));
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_REPLY, &frame), 1);
    ck_assert_uint_eq(frame.reply.code, CALL_OVERLOADED);
    far_calls(far, &plain_call);
    ck_assert_uint_eq(link_stats().counters.from_link.in_flight, 1);
}

TEST(call_is_not_repeated_over_a_link_that_it_is_too_large_for)
{
    uint32_t eu = open_with_far_eu();
    rig.far_frame_size_max = LINK_FRAME_SIZE_MIN;
    uint32_t ap = rig_far_join(&rig, US, "ap", "ap-1");
    rig_far_announce(
        &rig, ap, 2, "ap", (struct rib_route){ .route_id = 1, .name = "f", .cost = 9 });
    static char args[LINK_FRAME_SIZE_MIN + 1];
    memcpy(args, long_json('[', ']', LINK_FRAME_SIZE_MIN).data, LINK_FRAME_SIZE_MIN);
    struct span call = rig_peer_call(&rig, node, "f", args);
    far_replies(eu, far_called(eu)->call_id, LINK_REPLY_ERROR, CALL_DRAINING, SPAN("no"));
    expect_near_error("too large", call, CALL_DRAINING, "eu-1", "far");
}

TEST(table_that_fills_the_memory_leaves_some_for_another_link)
{
    rig.memory_max = (size_t)8 * 1024 * 1024;
    open_border();
    struct bridge *bridge = rig.bridges[US].bridge;
    struct rib_rig names = { .federations = { T("eu"), T("ap") } };
    for (uint64_t i = 2; i < 30000; i++) {
        char name[32];
        snprintf(name, sizeof(name), "flood.%lu", (unsigned long)i);
        uint32_t link = i > 29500;
        const struct link_route route =
            rib_rig_route(&names, link, (struct rib_route){ .route_id = i, .name = name });
        const struct rib_import *import = rib_learn(bridge->rib, link, &route);
        CHECK(link == 0 || (import != NULL && import->state == RIB_IMPORT_CANDIDATE));
    }
    ck_assert_uint_gt(bridge_stats(bridge).functions_dropped, 0);
    ck_assert_uint_eq(bridge_stats(bridge).functions_dropped, 29500 - link_stats().import_accepted);
}

TEST(failed_calls_of_one_link_do_not_hide_those_of_another)
{
    uint32_t eu = open_border();
    uint32_t ap = rig_far_join(&rig, US, "ap", "ap-1");
    struct rig_far_call unknown = plain_call;
    unknown.function = NULL;
    for (uint32_t i = 0; i < 2 * BRIDGE_CALL_EVENTS_A_SECOND; i++) {
        far_calls(eu, &unknown);
    }
    far_calls(ap, &unknown);
    ck_assert_uint_eq(bridge_newest_event(rig.bridges[US].bridge, BRIDGE_EVENT_CALL)->session, 1);
}

TEST(links_with_one_policy_share_the_verdicts_of_a_change)
{
    open_border();
    rig_peer_offer(&rig, node, twin);
    struct rib *rib = rig.bridges[US].bridge->rib;
    struct policy *next = rig_policy(&rig, only_public, 1, all, 1);
    rib_compare_policy(rib, 0, next);
    rib_compare_policy(rib, 1, next);
    while (!rib_comparison(rib, 0).whole) {
        rib_work(rib, 1);
    }
    ck_assert(rib_comparison(rib, 1).whole);
    ck_assert_uint_eq(rib_comparison(rib, 1).counts[RIB_VANISHES], 2);
    ck_assert(rib_replace_policy(rib, 0, next) && rib_replace_policy(rib, 1, next));
    while (rib_rule_use(rib, 0, POLICY_EXPORT, 0).hits == 0) {
        rib_work(rib, 1);
    }
    ck_assert_uint_eq(rib_rule_use(rib, 1, POLICY_EXPORT, 0).hits, 1);
    rig_run(&rig);
    ck_assert_uint_eq(rib_link_counts(rib, 1)->denied, 2);
    ck_assert_uint_eq(rib_link_counts(rib, 1)->exports, 0);
}

TEST(rejected_function_costs_a_link_less_than_a_byte)
{
    static struct policy *policies[100];
    static struct span federations[100];
    policies[0] = rig_policy(&rig, NULL, 0, NULL, 0);
    size_t grown[2];
    for (uint32_t i = 0; i < 100; i++) {
        policies[i] = policies[0];
    }
    for (uint32_t round = 0; round < 2; round++) {
        struct rib_rig hub = { .mem = { .cap = SIZE_MAX } };
        const struct rib_config config = {
            .mem = &hub.mem,
            .federation = SPAN("us"),
            .link_count = 50 * (round + 1),
            .policies = policies,
            .link_names = federations,
            .link_federations = federations,
        };
        hub.rib = rib_create(&config);
        for (uint32_t i = 0; i < 8000; i++) {
            char name[32];
            snprintf(name, sizeof(name), "f%04u", i);
            rib_rig_add(&hub, (struct rib_facts){ .name = name });
        }
        ck_assert_uint_eq(rib_link_counts(hub.rib, 49)->denied, 8000);
        grown[round] = hub.mem.used;
        rib_free(hub.rib);
    }
    /* Each link also has its own struct and two blocks of events. */
    ck_assert_uint_lt(grown[1], grown[0] + 50 * (8000 + 2 * FIFO_BLOCK_SIZE));
}
