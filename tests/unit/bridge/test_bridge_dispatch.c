/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_dispatch.c - a call takes a way that works, from the cluster and in transit, and runs no more often than it may. */
#include <stdlib.h>
#include <string.h>

#include "bridge/bridge_state.h"
#include "bridge/calls/inbound.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/check_failed.h"

/* The links of us-1: two bridges of eu, and the callers in transit. */
enum { EU_1, EU_2, AP, AF, LINK_COUNT };
static const char *const federations[] = { "eu", "eu", "ap", "af" };
static const char *const bridges[] = { "eu-1", "eu-2", "ap-1", "af-1" };
static uint32_t far[LINK_COUNT];

static const struct policy_rule_source through[] = {
    { .id = T("through"), .transit = true, .action = POLICY_ACCEPT },
};
static const struct policy_rule_source preferring[] = {
    { .id = T("all"), .has_preference = true, .preference = 200, .action = POLICY_ACCEPT },
};
static const struct policy_rule_source tiny[] = {
    { .id = T("tiny"), .limits = { .args_size = 1 }, .action = POLICY_ACCEPT },
};

static const struct rib_route plain = { .route_id = 1, .name = "f" };
static const struct rib_route idempotent = { .route_id = 1,
    .name = "f",
    .tags = LIST(T("idempotent")) };
/* eu is a hub for it. */
static const struct rib_route behind = { .route_id = 1,
    .name = "f",
    .origin = T("sa"),
    .path = LIST(T("sa"), T("eu")) };

/* `first`: the import rule of the link to eu-1. */
static void
open_links(const struct policy_rule_source *exports, const struct policy_rule_source *first)
{
    struct rig_link links[LINK_COUNT];
    for (uint32_t i = 0; i < LINK_COUNT; i++) {
        links[i] = (struct rig_link){ federations[i], NULL,
            rig_policy(&rig, exports, 1, i == EU_1 ? first : all, 1) };
    }
    rig.resume_window_ns = WINDOW_NS;
    rig.stale_time_ns = STALE_NS;
    rig.far_bridges = bridges;
    rig_add_bridge(&rig, "us", links, LINK_COUNT);
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    for (uint32_t i = 0; i < LINK_COUNT; i++) {
        far[i] = rig_far_join(&rig, US, federations[i], bridges[i]);
    }
}

static void
announce(uint32_t link, uint64_t sequence, struct rib_route route)
{
    rig_far_announce(&rig, far[link], sequence, federations[link], route);
}

/* Both bridges of eu have the route, and eu-1 is preferred. */
static void
open_pair(struct rib_route route)
{
    open_links(through, preferring);
    announce(EU_1, 2, route);
    announce(EU_2, 2, route);
}

/* The last of them is in `frame`. */
static uint32_t
heard(uint32_t link, enum link_frame_type type)
{
    return rig_far_heard(&rig, far[link], type, &frame);
}

static void
cut(uint32_t link)
{
    rig_disconnect(&rig, far[link], SPAN("reset"));
    rig_run(&rig);
}

static void
call_in_transit(uint32_t link, struct link_call call)
{
    call.route_id = route_of("f");
    call.timeout_ms = 20000;
    call.hops_left = 4;
    call.path = (struct text_list){ &rig.bridges[US].config.links[link].session.federation, 1 };
    call.args = call.args.size > 0 ? call.args : SPAN("[1]");
    call.kwargs = SPAN("{}");
    rig_far_send(&rig, far[link], &(struct link_frame){ .type = LINK_FRAME_CALL, .call = call });
}

static bool
says_not_run(struct span call)
{
    return member_error_did_not_run(
        rig.bridges[US].bridge->member, rig_peer_answered(&rig, node, call)->error);
}

static void
refuse_unexecuted(uint32_t link, enum call_code code)
{
    const struct link_reply reply = { .call_id = far_called(far[link])->call_id,
        .status = LINK_REPLY_ERROR,
        .code = (uint16_t)code,
        .not_run = true,
        .body = SPAN("no") };
    rig_far_send(&rig, far[link], &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = reply });
}

START_TEST(working_link_beats_a_preferred_one_that_is_cut)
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
END_TEST

START_TEST(call_by_name_takes_another_offer_that_fits)
{
    open_links(all, all);
    announce(EU_1, 2, (struct rib_route){ .route_id = 1, .name = "f", .resources = LIST(T("a")) });
    announce(AP, 2, (struct rib_route){ .route_id = 1, .name = "f", .resources = LIST(T("b")) });
    cut(_i == 0 ? EU_1 : AP);
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_uint_eq(heard(_i == 0 ? AP : EU_1, LINK_FRAME_CALL), 1);
}
END_TEST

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

START_TEST(call_that_was_never_sent_uses_the_new_session)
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
END_TEST

START_TEST(held_calls_were_admitted_when_they_came)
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
END_TEST

START_TEST(held_call_takes_another_link_that_comes_up)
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
END_TEST

/* The session of a link that was cut goes on. */
static void
resume(uint32_t link)
{
    ck_assert_uint_eq(heard(link, LINK_FRAME_HELLO), 1);
    far[link] = rig_far_come_back(&rig, US, bridges[link], frame.hello.session,
        rig_link_stats(&rig, US, link).session->sequence_sent);
}

START_TEST(result_of_the_link_that_a_call_has_left_reaches_the_caller)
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
END_TEST

START_TEST(held_call_gets_the_timeout_of_the_rule_that_carries_it)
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
END_TEST

START_TEST(call_that_may_have_run_is_never_reported_as_not_executed)
{
    open_pair(idempotent);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    far_replies(
        far[EU_1], far_called(far[EU_1])->call_id, LINK_REPLY_ERROR, CALL_LINK_DOWN, SPAN("lost"));
    refuse_unexecuted(EU_2, CALL_DRAINING);
    expect_near_error("repeat", call, CALL_LINK_DOWN, "eu-2", "far");
    ck_assert(!says_not_run(call));
}
END_TEST

START_TEST(overloaded_function_is_reported_as_not_executed_and_not_waited_for)
{
    open_pair(plain);
    cut(EU_2);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    expect_near_error("overload", call, CALL_OVERLOADED, "eu-1", "far");
    ck_assert(says_not_run(call));
}
END_TEST

START_TEST(call_of_an_overloaded_function_takes_another_working_link)
{
    open_pair(plain);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    refuse_unexecuted(EU_2, CALL_OVERLOADED);
    expect_near_error("overload", call, CALL_OVERLOADED, "eu-2", "far");
    ck_assert(says_not_run(call));
}
END_TEST

/* With hubs. */

START_TEST(hub_is_told_whether_the_caller_has_another_way)
{
    open_pair(behind);
    rig_peer_call_target(&rig, node, "f", "[1]", "sa");
    ck_assert(far_called(far[EU_1])->has_other_way);
    ck_assert(span_is(frame.call.target, "sa"));
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    ck_assert(!far_called(far[EU_2])->has_other_way);
}
END_TEST

START_TEST(hub_that_refused_for_another_way_is_asked_to_hold_when_that_fails)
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
END_TEST

START_TEST(preferred_hub_that_has_lost_its_way_is_the_last_choice)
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
END_TEST

#define RECALL_FEATURES (LINK_FEATURE_SEGMENTS | LINK_FEATURE_RECALL)
#define SEGMENT_SIZE    ((size_t)32 * 1024)

/* Replace the link's session by one whose far bridge has these features. */
static void
rejoin(uint32_t link, uint64_t features)
{
    cut(link);
    far[link] = rig_far_connect(&rig, US, federations[link], bridges[link]);
    rig_far_greet(&rig, far[link], federations[link], bridges[link],
        (struct link_hello){ .features = features });
    rig_far_send(
        &rig, far[link], &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 });
}

/* _i: whether the hub knows RECALL. */
START_TEST(call_at_a_broken_hub_is_recalled_when_another_route_appears)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, all);
    rejoin(EU_1, _i == 1 ? RECALL_FEATURES : LINK_FEATURE_SEGMENTS);
    announce(EU_1, 2, lost);
    rig_pass(&rig, SEC_NS);
    rig_peer_call(&rig, node, "f", "[1]");
    uint64_t call_id = far_called(far[EU_1])->call_id;
    ck_assert(!frame.call.has_other_way);
    rig_far_send(&rig, far[EU_1], &(struct link_frame){ .type = LINK_FRAME_ACK, .sequence = 1 });
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_RECALL), 0);

    announce(EU_2, 2, behind);
    rig_pass(&rig, SEC_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_RECALL), (uint32_t)_i);
    ck_assert(_i == 0 || frame.recall == call_id);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 0);
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
}
END_TEST

/* A call waits at eu-2, and is recalled when eu-1 announces a route. `first`: the import rule of the link to eu-1. */
static void
recall_from_second_hub(const struct policy_rule_source *first)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, first);
    rejoin(EU_2, RECALL_FEATURES);
    announce(EU_2, 2, lost);
    rig_peer_call(&rig, node, "f", "[1]");
    announce(EU_1, 2, behind);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_RECALL), 1);
}

START_TEST(recalled_call_returns_to_its_hub_if_the_other_route_refuses_it)
{
    recall_from_second_hub(tiny);
    refuse_unexecuted(EU_2, CALL_LINK_DOWN);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 0);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 2);
    ck_assert(!frame.call.has_other_way);

    /* The next recalls follow after 1 s and 2 s. The one after them is not due within this time. */
    for (uint32_t step = 0, answered = 1; step < 50; step++) {
        rig_pass(&rig, 100 * MS_NS);
        if (heard(EU_2, LINK_FRAME_RECALL) > answered) {
            answered++;
            refuse_unexecuted(EU_2, CALL_LINK_DOWN);
        }
    }
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_RECALL), 3);
}
END_TEST

START_TEST(recalled_call_returns_to_its_hub_if_the_other_route_is_overloaded)
{
    recall_from_second_hub(all);
    refuse_unexecuted(EU_2, CALL_LINK_DOWN);
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 2);
}
END_TEST

/* The call was recalled from eu-2, and is held for ap. The rule of the link to eu-1 refuses it. */
static struct span
hold_recalled_call(void)
{
    const struct rib_route over_ap = {
        .route_id = 1, .name = "f", .origin = T("sa"), .path = LIST(T("sa"), T("ap"))
    };
    struct rib_route lost = behind;
    lost.unreachable = true;
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, tiny);
    rejoin(EU_2, RECALL_FEATURES);
    announce(EU_2, 2, lost);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    announce(AP, 2, over_ap);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_RECALL), 1);
    cut(AP);
    refuse_unexecuted(EU_2, CALL_LINK_DOWN);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
    return call;
}

START_TEST(recalled_call_returns_to_its_hub_if_it_is_refused_after_it_was_held)
{
    hold_recalled_call();
    announce(EU_1, 2, behind);
    rig_pass(&rig, 100 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 0);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 2);
}
END_TEST

START_TEST(recalled_call_gets_the_refusal_if_the_link_to_its_hub_is_down)
{
    struct span call = hold_recalled_call();
    cut(EU_2);
    announce(EU_1, 2, behind);
    rig_pass(&rig, 100 * MS_NS);
    expect_near_error_by_rule("recalled", call, CALL_PAYLOAD_TOO_LARGE, "us-1", "near", "tiny");
}
END_TEST

START_TEST(repeated_call_stays_at_its_hub_after_the_other_route_was_overloaded)
{
    struct rib_route working = behind;
    working.tags = idempotent.tags;
    struct rib_route lost = working;
    lost.unreachable = true;
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, all);
    rejoin(EU_2, RECALL_FEATURES);
    announce(EU_2, 2, lost);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    const struct link_reply result = { .call_id = far_called(far[EU_2])->call_id,
        .body = SPAN("2") };
    announce(EU_1, 2, working);
    rig_pass(&rig, 600 * MS_NS);
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    rig_pass(&rig, 1200 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_RECALL), 0);
    rig_far_send(
        &rig, far[EU_2], &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = result });
    ck_assert_uint_eq(rig_peer_answered(&rig, node, call)->error.size, 0);
}
END_TEST

/* As a hub. */

START_TEST(call_that_lost_its_caller_remembers_an_overloaded_route)
{
    struct link_call call = { .call_id = 7, .id = SPAN("0123456789abcdef") };
    struct rib_route working = behind;
    working.tags = idempotent.tags;
    struct rib_route lost = working;
    lost.unreachable = true;
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, all);
    rejoin(EU_2, RECALL_FEATURES);
    announce(EU_2, 2, lost);
    call_in_transit(AP, call);
    announce(EU_1, 2, working);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);

    rejoin(AP, 0);
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    call_in_transit(AP, call);
    ck_assert_uint_eq(rig.bridges[US].bridge->counters.calls_recognised, 1);
    rig_pass(&rig, 1200 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_RECALL), 0);
    far_replies(far[EU_2], far_called(far[EU_2])->call_id, LINK_REPLY_OK, 0, SPAN("2"));
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(span_is(frame.reply.body, "2"));
}
END_TEST

static void
recall_in_transit(uint32_t link, uint64_t call_id)
{
    rig_far_send(
        &rig, far[link], &(struct link_frame){ .type = LINK_FRAME_RECALL, .recall = call_id });
}

START_TEST(hub_returns_a_recalled_call_only_if_it_holds_it)
{
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, all);
    rejoin(AP, RECALL_FEATURES);
    announce(EU_1, 2, plain);
    call_in_transit(AP, (struct link_call){ .call_id = 7 });
    cut(EU_1);
    call_in_transit(AP, (struct link_call){ .call_id = 8 });
    recall_in_transit(AP, 7); /* it has crossed the link */
    recall_in_transit(AP, 9); /* unknown */
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 0);
    recall_in_transit(AP, 8);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.call_id == 8 && frame.reply.not_run);
}
END_TEST

START_TEST(hub_passes_a_recall_on_to_the_next_hub)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    rig.fragment_size = SEGMENT_SIZE;
    open_links(through, all);
    rejoin(EU_1, RECALL_FEATURES);
    rejoin(AP, RECALL_FEATURES);
    announce(EU_1, 2, lost);
    call_in_transit(AP, (struct link_call){ .call_id = 7 });
    recall_in_transit(AP, 7);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_RECALL), 1);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 0);
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.call_id == 7 && frame.reply.not_run);
}
END_TEST

static bool
is_announced_unreachable(void)
{
    ck_assert_uint_gt(heard(AP, LINK_FRAME_ANNOUNCE), 0);
    return frame.announce.routes[0].advertisement.unreachable;
}

START_TEST(hub_without_a_way_refuses_or_holds_and_tells_its_partners)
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
END_TEST

/* Only link_down and draining let the caller come back, and ask the hub to hold the call. */
START_TEST(hub_that_expects_a_way_hides_the_refusal_of_its_other_route)
{
    const enum call_code codes[] = { CALL_REMOTE_FAILED, CALL_LINK_DOWN, CALL_DRAINING };
    open_pair(plain);
    if (_i > 0) {
        cut(EU_2);
    }
    call_in_transit(AP, (struct link_call){ .call_id = 7, .has_other_way = true });
    refuse_unexecuted(EU_1, _i == 2 ? CALL_DRAINING : CALL_REMOTE_FAILED);
    if (_i == 0) {
        refuse_unexecuted(EU_2, CALL_REMOTE_FAILED);
    }
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert(frame.reply.not_run);
    ck_assert_uint_eq(frame.reply.code, codes[_i]);
}
END_TEST

START_TEST(calls_in_transit_are_spread_over_the_far_bridges)
{
    open_links(through, all);
    announce(EU_1, 2, plain);
    announce(EU_2, 2, plain);
    for (uint64_t i = 1; i <= 6; i++) {
        call_in_transit(AP, (struct link_call){ .call_id = i });
    }
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 3);
}
END_TEST

START_TEST(call_in_transit_takes_only_imports_that_the_export_rule_accepts)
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
END_TEST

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

START_TEST(call_in_transit_leaves_the_announced_route_as_far_as_its_caller_allows)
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
END_TEST

/* ap announces the function that it is offered in transit, and asks for its own route with a path that omits ap. */
START_TEST(call_with_a_false_path_does_not_return_to_its_sender)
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
END_TEST

START_TEST(call_is_as_free_as_the_rules_on_its_way_allow)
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
END_TEST

START_TEST(call_for_another_federation_runs_neither_here_nor_elsewhere)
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
END_TEST

START_TEST(same_id_of_two_partners_leaves_as_two_ids)
{
    uint8_t first[LINK_CALL_ID_SIZE];
    open_pair(idempotent);
    call_in_transit(AP, (struct link_call){ .call_id = 7, .id = SPAN("0123456789abcdef") });
    memcpy(first, far_called(far[EU_1])->id.data, sizeof(first));
    call_in_transit(AF, (struct link_call){ .call_id = 7, .id = SPAN("0123456789abcdef") });
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 2);
    ck_assert_int_ne(memcmp(first, frame.call.id.data, sizeof(first)), 0);
}
END_TEST

START_TEST(held_call_in_transit_is_checked_before_it_turns_to_a_node)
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
END_TEST

START_TEST(tag_that_an_export_rule_adds_is_not_demanded_of_providers)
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
END_TEST

START_TEST(retry_of_an_import_rule_repeats_no_call_on_a_node)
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
END_TEST

START_TEST(duplicates_are_few_and_held_to_the_limits_of_their_rule)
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
END_TEST

START_TEST(compression_off_travels_with_the_route)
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
END_TEST

int
main(void)
{
    Suite *suite = suite_create("bridge_dispatch");
    TCase *tcase = tcase_create("bridge_dispatch");
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_loop_test(tcase, working_link_beats_a_preferred_one_that_is_cut, 0, 3);
    tcase_add_loop_test(tcase, call_by_name_takes_another_offer_that_fits, 0, 2);
    tcase_add_test(tcase, call_that_was_never_sent_uses_the_new_session);
    tcase_add_test(tcase, held_calls_were_admitted_when_they_came);
    tcase_add_test(tcase, held_call_takes_another_link_that_comes_up);
    tcase_add_loop_test(tcase, result_of_the_link_that_a_call_has_left_reaches_the_caller, 0, 3);
    tcase_add_test(tcase, held_call_gets_the_timeout_of_the_rule_that_carries_it);
    tcase_add_loop_test(tcase, tag_that_an_export_rule_adds_is_not_demanded_of_providers, 0, 2);
    tcase_add_test(tcase, retry_of_an_import_rule_repeats_no_call_on_a_node);
    tcase_add_test(tcase, duplicates_are_few_and_held_to_the_limits_of_their_rule);
    tcase_add_test(tcase, call_that_may_have_run_is_never_reported_as_not_executed);
    tcase_add_test(tcase, overloaded_function_is_reported_as_not_executed_and_not_waited_for);
    tcase_add_loop_test(tcase, call_at_a_broken_hub_is_recalled_when_another_route_appears, 0, 2);
    tcase_add_test(tcase, recalled_call_returns_to_its_hub_if_the_other_route_refuses_it);
    tcase_add_test(tcase, recalled_call_returns_to_its_hub_if_the_other_route_is_overloaded);
    tcase_add_test(tcase, recalled_call_returns_to_its_hub_if_it_is_refused_after_it_was_held);
    tcase_add_test(tcase, recalled_call_gets_the_refusal_if_the_link_to_its_hub_is_down);
    tcase_add_test(tcase, repeated_call_stays_at_its_hub_after_the_other_route_was_overloaded);
    tcase_add_test(tcase, call_that_lost_its_caller_remembers_an_overloaded_route);
    tcase_add_test(tcase, hub_returns_a_recalled_call_only_if_it_holds_it);
    tcase_add_test(tcase, hub_passes_a_recall_on_to_the_next_hub);
    tcase_add_test(tcase, hub_is_told_whether_the_caller_has_another_way);
    tcase_add_test(tcase, hub_that_refused_for_another_way_is_asked_to_hold_when_that_fails);
    tcase_add_test(tcase, preferred_hub_that_has_lost_its_way_is_the_last_choice);
    tcase_add_test(tcase, hub_without_a_way_refuses_or_holds_and_tells_its_partners);
    tcase_add_loop_test(tcase, hub_that_expects_a_way_hides_the_refusal_of_its_other_route, 0, 3);
    tcase_add_test(tcase, calls_in_transit_are_spread_over_the_far_bridges);
    tcase_add_loop_test(
        tcase, call_in_transit_takes_only_imports_that_the_export_rule_accepts, 0, 3);
    tcase_add_loop_test(tcase,
        call_in_transit_leaves_the_announced_route_as_far_as_its_caller_allows, 0,
        COUNT_OF(detours));
    tcase_add_test(tcase, call_with_a_false_path_does_not_return_to_its_sender);
    tcase_add_loop_test(tcase, call_is_as_free_as_the_rules_on_its_way_allow, 0, 3);
    tcase_add_test(tcase, call_of_an_overloaded_function_takes_another_working_link);
    tcase_add_loop_test(tcase, call_for_another_federation_runs_neither_here_nor_elsewhere, 0, 2);
    tcase_add_test(tcase, same_id_of_two_partners_leaves_as_two_ids);
    tcase_add_test(tcase, held_call_in_transit_is_checked_before_it_turns_to_a_node);
    tcase_add_loop_test(tcase, compression_off_travels_with_the_route, 0, 4);
    suite_add_tcase(suite, tcase);

    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
