/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_recall.c - a call that waits at a hub is recalled when another route works, and returns if that route refuses it. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_routes.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const struct policy_rule_source tiny[] = {
    { .id = T("tiny"), .limits = { .args_size = 1 }, .action = POLICY_ACCEPT },
};

static const struct policy_rule_source one_retry[] = {
    { .id = T("once"), .retries = 1, .action = POLICY_ACCEPT },
};

TEST(call_at_a_broken_hub_is_recalled_when_another_route_appears)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    open_links(through, all);
    announce(EU_1, 2, lost);
    rig_pass(&rig, SEC_NS);
    rig_peer_call(&rig, node, "f", "[1]");
    uint64_t call_id = far_called(far[EU_1])->call_id;
    ck_assert(!frame.call.has_other_way);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_RECALL), 0);

    announce(EU_2, 2, behind);
    rig_pass(&rig, SEC_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_RECALL), 1);
    ck_assert_uint_eq(frame.recall, call_id);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 0);
    refuse_unexecuted(EU_1, CALL_LINK_DOWN);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
}

/* A call waits at eu-2, and is recalled when eu-1 announces a route. `first`: the import rule of the link to eu-1. */
static void
recall_from_second_hub(const struct policy_rule_source *first)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    open_links(through, first);
    announce(EU_2, 2, lost);
    rig_peer_call(&rig, node, "f", "[1]");
    announce(EU_1, 2, behind);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_RECALL), 1);
}

TEST(recalled_call_returns_to_its_hub_if_the_other_route_refuses_it)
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

TEST(recalled_call_returns_to_its_hub_if_the_other_route_is_overloaded)
{
    recall_from_second_hub(all);
    refuse_unexecuted(EU_2, CALL_LINK_DOWN);
    refuse_unexecuted(EU_1, CALL_OVERLOADED);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 2);
}

/* The call was recalled from eu-2, and is held for ap. The rule of the link to eu-1 refuses it. */
static struct span
hold_recalled_call(void)
{
    const struct rib_route over_ap = {
        .route_id = 1, .name = "f", .origin = T("sa"), .path = LIST(T("sa"), T("ap"))
    };
    struct rib_route lost = behind;
    lost.unreachable = true;
    open_links(through, tiny);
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

TEST(recalled_call_returns_to_its_hub_if_it_is_refused_after_it_was_held)
{
    hold_recalled_call();
    announce(EU_1, 2, behind);
    rig_pass(&rig, 100 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 0);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 2);
}

TEST(recalled_call_gets_the_refusal_if_the_link_to_its_hub_is_down)
{
    struct span call = hold_recalled_call();
    cut(EU_2);
    announce(EU_1, 2, behind);
    rig_pass(&rig, 100 * MS_NS);
    expect_near_error_by_rule("recalled", call, CALL_PAYLOAD_TOO_LARGE, "us-1", "near", "tiny");
}

TEST(repeated_call_stays_at_its_hub_after_the_other_route_was_overloaded)
{
    struct rib_route working = behind;
    working.tags = idempotent.tags;
    struct rib_route lost = working;
    lost.unreachable = true;
    open_links(through, all);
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

/* An idempotent function of sa, as the hub on this link announces it. */
static void
announce_idempotent(uint32_t link, uint64_t sequence, bool unreachable)
{
    struct rib_route route = behind;
    const struct span path[] = { SPAN("sa"), span_from_text(federations[link]) };
    route.path = (struct text_list){ path, COUNT_OF(path) };
    route.tags = idempotent.tags;
    route.unreachable = unreachable;
    announce(link, sequence, route);
}

/* A call goes to the hub `first`, whose route then breaks. It is repeated at `second`. */
static struct span
leave_first_hub(uint32_t first, uint32_t second, const struct policy_rule_source *rule_of_eu_1)
{
    open_links(through, rule_of_eu_1);
    announce_idempotent(first, 2, false);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    announce_idempotent(second, 2, false);
    announce_idempotent(first, 3, true);
    rig_pass(&rig, 200 * MS_NS);
    ck_assert_uint_eq(heard(second, LINK_FRAME_CALL), 1);
    return call;
}

/* One fault behind two hubs. Row 0: no rule has `retry`. Row 1: that of the first hub allows one repeat. */
TEST_LOOP(idempotent_call_leaves_each_hub_whose_route_breaks, 0, 2)
{
    struct span call = leave_first_hub(EU_1, EU_2, _i == 1 ? one_retry : all);
    announce_idempotent(AP, 2, false);
    announce_idempotent(EU_2, 3, true);
    rig_pass(&rig, 200 * MS_NS);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_CALL), _i == 1 ? 0 : 1);

    /* A hub that has the call does not get it again when its route returns. */
    announce_idempotent(EU_1, 4, false);
    announce_idempotent(AP, 3, true);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);
    far_replies(far[EU_1], far_called(far[EU_1])->call_id, LINK_REPLY_OK, 0, SPAN("2"));
    ck_assert_uint_eq(rig_peer_answered(&rig, node, call)->error.size, 0);
}

TEST(retry_rule_of_a_later_hub_limits_the_repeats_from_there_on)
{
    leave_first_hub(EU_2, EU_1, one_retry);
    announce_idempotent(AP, 2, false);
    announce_idempotent(EU_1, 3, true);
    rig_pass(&rig, 200 * MS_NS);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_CALL), 1);
    announce_idempotent(AF, 2, false);
    announce_idempotent(AP, 3, true);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(AF, LINK_FRAME_CALL), 0);
}

TEST(move_away_from_a_hub_needs_the_retry_budget)
{
    leave_first_hub(EU_1, EU_2, all);
    struct retry_budget *budget = &bridge_link(rig.bridges[US].bridge, EU_2)->retry_budget;
    while (retry_budget_allows(budget)) {
        retry_budget_note_repeat(budget);
    }
    announce_idempotent(AP, 2, false);
    announce_idempotent(EU_2, 3, true);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_CALL), 0);
}

TEST(call_is_not_repeated_because_its_route_became_idempotent_later)
{
    open_links(through, all);
    announce(EU_1, 2, behind);
    rig_peer_call(&rig, node, "f", "[1]");
    announce_idempotent(EU_2, 2, false);
    announce_idempotent(EU_1, 3, true);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 0);
}

TEST(call_does_not_bounce_between_a_broken_hub_and_one_that_refuses_it)
{
    leave_first_hub(EU_1, EU_2, all);
    for (uint32_t step = 0, refused = 0; step < 80; step++) {
        if (heard(EU_2, LINK_FRAME_CALL) > refused) {
            refused++;
            refuse_unexecuted(EU_2, CALL_LINK_DOWN);
        }
        rig_pass(&rig, 100 * MS_NS);
    }
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 2);
}

TEST(refused_call_returns_to_the_first_hub_if_the_second_has_withdrawn_its_route)
{
    struct span call = leave_first_hub(EU_1, EU_2, all);
    announce_idempotent(AP, 2, false);
    announce_idempotent(EU_2, 3, true);
    rig_pass(&rig, 200 * MS_NS);
    rig_far_withdraw(&rig, far[EU_2], 4, behind.route_id);
    refuse_unexecuted(AP, CALL_OVERLOADED);
    far_replies(far[EU_1], far_called(far[EU_1])->call_id, LINK_REPLY_OK, 0, SPAN("2"));
    ck_assert_uint_eq(rig_peer_answered(&rig, node, call)->error.size, 0);
}

TEST(call_is_not_sent_again_to_a_hub_that_has_lost_it)
{
    leave_first_hub(EU_1, EU_2, all);
    far_replies(
        far[EU_2], far_called(far[EU_2])->call_id, LINK_REPLY_ERROR, CALL_LINK_DOWN, SPAN("lost"));
    rig_pass(&rig, 1200 * MS_NS);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), 1);
}

TEST(call_does_not_return_to_a_hub_whose_result_was_dropped)
{
    struct span call = leave_first_hub(EU_1, EU_2, all);
    rig_far_withdraw(&rig, far[EU_1], 4, behind.route_id);
    far_replies(far[EU_1], far_called(far[EU_1])->call_id, LINK_REPLY_OK, 0, SPAN("2"));
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    announce_idempotent(EU_1, 6, false); /* the reply had number 5 */
    refuse_unexecuted(EU_2, CALL_OVERLOADED);
    ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
}

/* As a hub. */

TEST(call_that_lost_its_caller_remembers_an_overloaded_route)
{
    struct link_call call = { .call_id = 7, .id = SPAN("0123456789abcdef") };
    struct rib_route working = behind;
    working.tags = idempotent.tags;
    struct rib_route lost = working;
    lost.unreachable = true;
    open_links(through, all);
    announce(EU_2, 2, lost);
    call_in_transit(AP, call);
    announce(EU_1, 2, working);
    rig_pass(&rig, 600 * MS_NS);
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 1);

    cut(AP);
    far[AP] = rig_far_join(&rig, US, federations[AP], bridges[AP]);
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

static void
recall_in_transit(uint32_t link, uint64_t call_id)
{
    rig_far_send(
        &rig, far[link], &(struct link_frame){ .type = LINK_FRAME_RECALL, .recall = call_id });
}

TEST(hub_returns_a_recalled_call_only_if_it_holds_it)
{
    open_links(through, all);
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

TEST(hub_passes_a_recall_on_to_the_next_hub)
{
    struct rib_route lost = behind;
    lost.unreachable = true;
    open_links(through, all);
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
