/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_dispatch.c - a call takes a way that works, from the cluster and in transit, and runs no more often than it may. */
#include <stdlib.h>
#include <string.h>

#include "bridge/calls/inbound.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_routes.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static bool
says_not_run(struct span call)
{
    return member_error_did_not_run(
        rig.bridges[US].bridge->member, rig_peer_answered(&rig, node, call)->error);
}

TEST_LOOP(working_link_beats_a_preferred_one_that_is_cut, 0, 3)
{
    open_pair(plain);
    cut(EU_1);
    if (_i == 0) {
        rig_peer_call(&rig, node, "f", "[1]");
    } else if (_i == 1) {
        rig_peer_call_target(&rig, node, "f", "[1]", "eu");
    } else {
        call_in_transit(AP, (struct link_call){ .call_id = 7 });
    }
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
}

TEST_LOOP(call_by_name_takes_another_offer_that_fits, 0, 2)
{
    open_links(all, all);
    announce(EU_1, 2, (struct rib_route){ .route_id = 1, .name = "f", .resources = LIST(T("a")) });
    announce(AP, 2, (struct rib_route){ .route_id = 1, .name = "f", .resources = LIST(T("b")) });
    cut(_i == 0 ? EU_1 : AP);
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_uint_eq(heard(_i == 0 ? AP : EU_1, LINK_FRAME_CALL), 1);
}

/* The far bridge was killed. Its next process announces the route before the end of its table. */
static void
come_back(uint32_t link, struct rib_route route)
{
    far[link] = rig_far_connect(&rig, US, federations[link], bridges[link]);
    rig_far_hello(&rig, far[link], federations[link], bridges[link]);
    ck_assert_uint_eq(heard(link, LINK_FRAME_CALL), 0);
    announce(link, 1, route);
    rig_pass(&rig, 10 * MS_NS);
}

TEST(call_that_was_never_sent_uses_the_new_session)
{
    open_links(all, all);
    announce(EU_1, 2, plain);
    struct span sent = rig_peer_call(&rig, node, "f", "[1]");
    cut(EU_1);
    struct span unsent = rig_peer_call(&rig, node, "f", "[2]");
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 2);
    uint64_t steps = rig.bridges[US].steps;
    rig_pass(&rig, 3 * SEC_NS);
    ck_assert_uint_lt(rig.bridges[US].steps, steps + 50); /* nothing polls */
    come_back(EU_1, plain);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);
    ck_assert(span_is(frame.call.args, "[2]"));
    far_replies(far[EU_1], frame.call.call_id, LINK_REPLY_OK, 0, SPAN("7"));
    expect_result(unsent, "7");
    expect_near_error("sent", sent, CALL_LINK_DOWN, "us-1", "near");
    ck_assert(!says_not_run(sent));
}

TEST(held_calls_were_admitted_when_they_came)
{
    static const struct policy_rule_source slow[] = {
        { .id = T("slow"),
            .limits = { .rate = 1, .rate_per_ns = SEC_NS, .burst = 1 },
            .action = POLICY_ACCEPT },
    };
    open_links(all, slow);
    announce(EU_1, 2, plain);
    cut(EU_1);
    for (int i = 0; i < 3; i++) {
        rig_pass(&rig, SEC_NS);
        rig_peer_call(&rig, node, "f", "[1]");
    }
    expect_near_error_by_rule(
        "over", rig_peer_call(&rig, node, "f", "[1]"), CALL_RATE_LIMITED, "us-1", "near", "slow");
    come_back(EU_1, plain);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 3);
}

TEST(held_call_takes_another_link_that_comes_up)
{
    open_links(all, all);
    announce(EU_1, 2, plain);
    cut(EU_1);
    for (int i = 0; i < 300; i++) {
        rig_peer_call(&rig, node, "f", "[1]");
    }
    announce(AP, 2, plain);
    rig_pass(&rig, 10 * MS_NS);
    ck_assert_uint_eq(rig_link_stats(&rig, US, AP).counters.to_link.in_flight, 300);
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
}

/* The session of a link that was cut goes on. */
static void
resume(uint32_t link)
{
    ck_assert_uint_eq(heard(link, LINK_FRAME_HELLO), 1);
    far[link] = rig_far_come_back(&rig, US, bridges[link], frame.hello.session,
        rig_link_stats(&rig, US, link).session->sequence_sent);
}

TEST_LOOP(result_of_the_link_that_a_call_has_left_reaches_the_caller, 0, 3)
{
    open_pair(idempotent);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    uint64_t call_id = far_called(far[EU_1])->call_id;
    cut(EU_1);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
    far_replies(far[AP], call_id, LINK_REPLY_OK, 0, SPAN("6")); /* never had it */
    if (_i == 1) {
        refuse_unexecuted(EU_2, CALL_DRAINING);
    } else if (_i == 2) {
        far_replies(far[EU_2], call_id, LINK_REPLY_ERROR, CALL_LINK_DOWN, SPAN("lost"));
    }
    resume(EU_1);
    far_replies(far[EU_1], call_id, LINK_REPLY_OK, 0, SPAN("7"));
    expect_result(call, "7");
    ck_assert_uint_eq(link_stats().counters.to_link.in_flight, 0);
    ck_assert_uint_eq(rig_link_stats(&rig, US, EU_2).counters.to_link.in_flight, 0);
}

TEST(held_call_gets_the_timeout_of_the_rule_that_carries_it)
{
    static const struct policy_rule_source hurried[] = {
        { .id = T("hurried"), .limits = { .timeout_ns = 2 * SEC_NS }, .action = POLICY_ACCEPT },
    };
    open_links(all, hurried);
    announce(EU_2, 2, plain);
    cut(EU_2);
    rig_peer_call(&rig, node, "f", "[1]");
    announce(EU_1, 2, plain);
    rig_pass(&rig, 10 * MS_NS);
    ck_assert_uint_le(far_called(far[EU_1])->timeout_ms, 2000);
}

TEST(call_that_may_have_run_is_never_reported_as_not_executed)
{
    open_pair(idempotent);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    far_replies(
        far[EU_1], far_called(far[EU_1])->call_id, LINK_REPLY_ERROR, CALL_LINK_DOWN, SPAN("lost"));
    refuse_unexecuted(EU_2, CALL_DRAINING);
    expect_near_error("repeat", call, CALL_LINK_DOWN, "eu-2", "far");
    ck_assert(!says_not_run(call));
}

TEST(overloaded_function_is_reported_as_not_executed_and_not_waited_for)
{
    open_pair(plain);
    cut(EU_2);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    expect_near_error("overload", call, CALL_OVERLOADED, "eu-1", "far");
    ck_assert(says_not_run(call));
}

TEST(call_of_an_overloaded_function_takes_another_working_link)
{
    open_pair(plain);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    refuse_unexecuted(EU_2, CALL_OVERLOADED);
    expect_near_error("overload", call, CALL_OVERLOADED, "eu-2", "far");
    ck_assert(says_not_run(call));
}

/* With hubs. */

TEST(hub_is_told_whether_the_caller_has_another_way)
{
    open_pair(behind);
    rig_peer_call_target(&rig, node, "f", "[1]", "sa");
    ck_assert(far_called(far[EU_1])->has_other_way);
    ck_assert(span_is(frame.call.target, "sa"));
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    ck_assert(!far_called(far[EU_2])->has_other_way);
}

TEST(hub_that_refused_for_another_way_is_asked_to_hold_when_that_fails)
{
    open_pair(behind);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    refuse_unexecuted(EU_2, CALL_LINK_DOWN);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 2);
    ck_assert(!frame.call.has_other_way);
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    expect_near_error("refused twice", call, CALL_LINK_DOWN, "eu-1", "far");
}

TEST(preferred_hub_that_has_lost_its_way_is_the_last_choice)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    open_pair(behind);
    announce(EU_1, 3, lost);
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
    ck_assert(!frame.call.has_other_way);
    rig_far_withdraw(&rig, far[EU_2], 3, 1);
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);
}

/* As a hub. */

static bool
is_announced_unreachable(void)
{
    ck_assert_uint_gt(heard(AP, LINK_FRAME_ANNOUNCE), 0);
    return frame.announce.routes[0].advertisement.unreachable;
}

TEST(hub_without_a_way_refuses_or_holds_and_tells_its_partners)
{
    open_links(through, all);
    announce(EU_1, 2, plain);
    cut(EU_1);
    call_in_transit(AP, (struct link_call){ .call_id = 7 });
    call_in_transit(AP, (struct link_call){ .call_id = 8, .has_other_way = true });
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.call_id == 8 && frame.reply.not_run);
    ck_assert(!is_announced_unreachable());
    rig_pass(&rig, REACHABILITY_OUTAGE_NS);
    ck_assert(is_announced_unreachable());
    come_back(EU_1, plain);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);
    ck_assert(!is_announced_unreachable());
}

/* eu-1 refuses with `first`. eu-2 is cut, or refuses with remote_failed. */
static const struct {
    enum call_code first;
    bool is_second_cut;
    enum call_code passed_on;
} refusals[] = {
    { CALL_REMOTE_FAILED, false, CALL_REMOTE_FAILED }, { CALL_REMOTE_FAILED, true, CALL_LINK_DOWN },
    { CALL_DRAINING, true, CALL_DRAINING },
    { CALL_LINK_DOWN, false, CALL_LINK_DOWN }, /* eu-1 is a hub, and would hold the call */
};

/* Only link_down and draining let the caller come back, and ask the hub to hold the call. */
TEST_LOOP(hub_that_expects_a_way_hides_the_refusal_of_its_other_route, 0, COUNT_OF(refusals))
{
    open_pair(refusals[_i].first == CALL_LINK_DOWN ? behind : plain);
    if (refusals[_i].is_second_cut) {
        cut(EU_2);
    }
    call_in_transit(AP, (struct link_call){ .call_id = 7, .has_other_way = true });
    refuse_unexecuted(EU_1, refusals[_i].first);
    if (!refusals[_i].is_second_cut) {
        refuse_unexecuted(EU_2, CALL_REMOTE_FAILED);
    }
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.not_run);
    ck_assert_uint_eq(frame.reply.code, refusals[_i].passed_on);
}

TEST(calls_in_transit_are_spread_over_the_far_bridges)
{
    open_links(through, all);
    announce(EU_1, 2, plain);
    announce(EU_2, 2, plain);
    for (uint64_t i = 1; i <= 6; i++) {
        call_in_transit(AP, (struct link_call){ .call_id = i });
    }
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 3);
}

TEST_LOOP(call_in_transit_takes_only_imports_that_the_export_rule_accepts, 0, 3)
{
    const struct policy_rule_source public_only[] = {
        { .id = T("public"),
            .tags = { .all = LIST(T("public")) },
            .transit = true,
            .action = POLICY_ACCEPT },
    };
    const struct rib_route others[] = {
        { .route_id = 1, .name = "f" },
        { .route_id = 1,
            .name = "f",
            .tags = LIST(T("public")),
            .origin = T("sa"),
            .path = LIST(T("sa"), T("eu")) },
        { .route_id = 1, .name = "f", .tags = LIST(T("public"), T("more")) },
    };
    open_links(public_only, preferring);
    announce(EU_1, 2, (struct rib_route){ .route_id = 1, .name = "f", .tags = LIST(T("public")) });
    announce(EU_2, 2, others[_i]);
    call_in_transit(AP, (struct link_call){ .call_id = 7 });
    refuse_unexecuted(EU_1, CALL_DRAINING);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), _i == 2);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), _i != 2);
}

/* eu-1 announces a route of sa. The other import differs as the row says. */
static const struct {
    struct rib_route other;
    enum route_freedom freedom;
    bool is_taken;
} detours[] = {
    { { .origin = T("sa"), .path = LIST(T("sa"), T("oc"), T("eu")) }, ROUTE_AS_ANNOUNCED, false },
    { { .origin = T("sa"), .path = LIST(T("sa"), T("oc"), T("eu")) }, ROUTE_ANY_PATH, true },
    { { .origin = T("oc"), .path = LIST(T("oc"), T("eu")) }, ROUTE_ANY_PATH, false },
    { { .origin = T("oc"), .path = LIST(T("oc"), T("eu")) }, ROUTE_ANY_ORIGIN, true },
    { { .origin = T("ap"), .path = LIST(T("ap"), T("eu")) }, ROUTE_ANY_ORIGIN, false },
    { { .hops_left = 1 }, ROUTE_ANY_ORIGIN, false },
    { { .tags = LIST(T("experimental")) }, ROUTE_ANY_ORIGIN, false },
};

TEST_LOOP(
    call_in_transit_leaves_the_announced_route_as_far_as_its_caller_allows, 0, COUNT_OF(detours))
{
    struct rib_route other = detours[_i].other;
    other.route_id = 1;
    other.name = "f";
    open_links(through, preferring);
    announce(EU_1, 2, behind);
    announce(EU_2, 2, other);
    call_in_transit(
        AP, (struct link_call){ .call_id = 7, .freedom = (uint8_t)detours[_i].freedom });
    ck_assert_int_eq(far_called(far[EU_1])->has_other_way, detours[_i].is_taken);
    ck_assert_uint_eq(frame.call.freedom, detours[_i].freedom);
    refuse_unexecuted(EU_1, CALL_DRAINING);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), detours[_i].is_taken);
}

/* ap announces the function that it is offered in transit, and asks for its own route with a path that omits ap. */
TEST(call_with_a_false_path_does_not_return_to_its_sender)
{
    struct link_frame sent = { .type = LINK_FRAME_CALL,
        .call = { .call_id = 7,
            .timeout_ms = 20000,
            .hops_left = 4,
            .freedom = ROUTE_ANY_ORIGIN,
            .target = T("ap"),
            .path = LIST(T("oc")),
            .args = T("[]"),
            .kwargs = T("{}") } };
    open_pair(plain);
    announce(AP, 2, plain);
    sent.call.route_id = route_of("f");
    rig_far_send(&rig, far[AP], &sent);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_CALL), 0);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert_uint_eq(frame.reply.code, CALL_INVALID);
}

TEST_LOOP(call_is_as_free_as_the_rules_on_its_way_allow, 0, 3)
{
    const struct policy_rule_source rules[] = {
        [ROUTE_AS_ANNOUNCED] = { .id = T("path"),
            .transit = true,
            .path_excludes = LIST(T("oc")),
            .action = POLICY_ACCEPT },
        [ROUTE_ANY_PATH] = { .id = T("origin"),
            .transit = true,
            .origins = LIST(T("sa")),
            .action = POLICY_ACCEPT },
        [ROUTE_ANY_ORIGIN] = through[0],
    };
    open_links(&rules[_i], all);
    announce(EU_1, 2, behind);
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_int_eq(far_called(far[EU_1])->freedom, _i);
    call_in_transit(AP, (struct link_call){ .call_id = 7, .freedom = ROUTE_ANY_ORIGIN });
    ck_assert_int_eq(far_called(far[EU_1])->freedom, _i);
}

TEST_LOOP(call_for_another_federation_runs_neither_here_nor_elsewhere, 0, 2)
{
    open_links(through, all);
    if (_i == 0) {
        announce(EU_1, 2, plain);
    } else {
        rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f" });
    }
    call_in_transit(AP, (struct link_call){ .call_id = 7, .target = SPAN("sa") });
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.code == CALL_NOT_FOUND && frame.reply.not_run);
}

TEST(same_id_of_two_partners_leaves_as_two_ids)
{
    uint8_t first[LINK_CALL_ID_SIZE];
    open_pair(idempotent);
    call_in_transit(AP, (struct link_call){ .call_id = 7, .id = SPAN("0123456789abcdef") });
    memcpy(first, far_called(far[EU_1])->id.data, sizeof(first));
    call_in_transit(AF, (struct link_call){ .call_id = 7, .id = SPAN("0123456789abcdef") });
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 2);
    ck_assert_int_ne(memcmp(first, frame.call.id.data, sizeof(first)), 0);
}

TEST(held_call_in_transit_is_checked_before_it_turns_to_a_node)
{
    open_links(through, all);
    announce(EU_1, 2, plain);
    cut(EU_1);
    call_in_transit(
        AP, (struct link_call){ .call_id = 7, .args = SPAN("[],\"command\":\"secret\"") });
    call_in_transit(AP, (struct link_call){ .call_id = 8 });
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f" });
    rig_pass(&rig, 10 * MS_NS);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.call_id == 7 && frame.reply.code == CALL_INVALID);
    ck_assert(span_is(rig_peer_called(&rig, node)->args, "[1]"));
    ck_assert_uint_eq(node->call_count, 1);
}

TEST_LOOP(tag_that_an_export_rule_adds_is_not_demanded_of_providers, 0, 2)
{
    const struct policy_rule_source tagging[] = {
        { .id = T("tagging"),
            .transit = true,
            .add_tags = LIST(T("idempotent")),
            .action = POLICY_ACCEPT },
    };
    open_links(tagging, all);
    if (_i == 0) {
        announce(EU_1, 2, plain);
    } else {
        rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f" });
    }
    call_in_transit(AP, (struct link_call){ .call_id = 7, .id = SPAN("0123456789abcdef") });
    ck_assert(_i == 0 ? heard(EU_1, LINK_FRAME_CALL) == 1 : rig_peer_called(&rig, node) != NULL);
}

TEST(retry_of_an_import_rule_repeats_no_call_on_a_node)
{
    static const struct policy_rule_source retrying[] = {
        { .id = T("all"), .retries = 1, .action = POLICY_ACCEPT },
    };
    open_links(through, retrying);
    announce(EU_1, 2, plain);
    call_in_transit(AP, (struct link_call){ .call_id = 7 });
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f" });
    cut(EU_1);
    ck_assert_ptr_null(rig_peer_called(&rig, node));
}

TEST(duplicates_are_few_and_held_to_the_limits_of_their_rule)
{
    static const struct policy_rule_source strict[] = {
        { .id = T("strict"),
            .limits = { .in_flight = 1, .result_size = 2 },
            .action = POLICY_ACCEPT },
    };
    open_links(strict, all);
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f" });
    for (uint64_t i = 1; i <= CALL_LINKS_MAX + 2; i++) {
        call_in_transit(AP, (struct link_call){ .call_id = i, .id = SPAN("0123456789abcdef") });
    }
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert_uint_eq(frame.reply.code, CALL_OVERLOADED);
    inbound_cancel(rig.bridges[US].bridge, bridge_session(rig.bridges[US].bridge, AP), 1);
    call_in_transit(AP, (struct link_call){ .call_id = 99 });
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 2);
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), true, SPAN("123"));
    ck_assert_uint_eq(node->call_count, 1);
    ck_assert_uint_eq(rig_link_stats(&rig, US, AP)
                          .counters.from_link.by_result[call_result_index(CALL_PAYLOAD_TOO_LARGE)],
        CALL_LINKS_MAX);
}

TEST_LOOP(compression_off_travels_with_the_route, 0, 4)
{
    static const struct policy_rule_source secret[] = {
        { .id = T("secret"), .transit = true, .uncompressed = true, .action = POLICY_ACCEPT },
    };
    static const struct policy_rule_source secret_import[] = {
        { .id = T("secret"), .uncompressed = true, .action = POLICY_ACCEPT },
    };
    open_links(_i == 0 ? secret : through, _i == 1 ? secret_import : all);
    announce(EU_1, 2, (struct rib_route){ .route_id = 1, .name = "f", .uncompressed = _i == 2 });
    ck_assert_uint_eq(heard(AP, LINK_FRAME_ANNOUNCE), 1);
    ck_assert_int_eq(frame.announce.routes[0].advertisement.uncompressed, _i < 3);
    call_in_transit(AP, (struct link_call){ .call_id = 7 });
    ck_assert_int_eq(far_called(far[EU_1])->uncompressed, _i < 3);
}
