/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_siblings.c - a bridge without a working route leaves calls to a sibling, and repeats only what did not run. */
#include <stdlib.h>
#include <string.h>

#include "bridge/calls/decision.h"
#include "bridge/siblings/sibling_offers.h"
#include "bridge/state/bridge_state.h"
#include "core/member/member_state.h"
#include "tests/support/bridge_calls.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const struct rib_facts fresh = { .name = "f",
    .tags = LIST(T(ADVERTISEMENT_TAG_ORIGIN "eu")) };
static const struct rib_facts stale = { .name = "f",
    .tags = LIST(T(ADVERTISEMENT_TAG_ORIGIN "eu"), T(SIBLINGS_TAG_STALE)) };
static struct rig_peer *sibling;

static uint32_t
add_sibling(uint32_t far)
{
    sibling = rig_peer_join(&rig, US, "ws://us-2:1");
    const struct node_descriptor descriptor = {
        .key = { .cluster_id = SPAN("us"), .node_id = sibling->url },
        .scope = SPAN("zone"),
        .capabilities = LIST(T(BRIDGE_CAPABILITY)),
        .advertised_at = wall_after(rig.now.wall, MS_NS),
        .ttl_ns = 3600 * SEC_NS,
    };
    struct delta delta = { .nodes = &descriptor, .node_count = 1 };
    rig_peer_gossip(&rig, sibling, &delta);
    rig_peer_offer(&rig, sibling, fresh);
    return far;
}

static void
cut(uint32_t far)
{
    rig_disconnect(&rig, far, SPAN("reset"));
    rig_run(&rig);
}

static void
command(enum link_verb verb)
{
    ck_assert_int_eq(bridge_link_command(rig.bridges[US].bridge, 0, verb), LINK_VERB_TAKEN);
    rig_pass(&rig, 2 * SEC_NS);
}

static void
block_link(void)
{
    bridge_link(rig.bridges[US].bridge, 0)->config.is_disabled = true;
    bridge_note_blocks(rig.bridges[US].bridge);
    rig_pass(&rig, 2 * SEC_NS);
}

static bool
is_marked(void)
{
    const struct catalog_entry *entry = rig_peer_sees(&rig, node, "f");
    ck_assert_ptr_nonnull(entry);
    return text_list_has(&entry->facts->tags, SPAN(SIBLINGS_TAG_STALE));
}

static void
expect_handed_over(struct span call)
{
    const struct fabric_request *handed = rig_peer_called(&rig, sibling);
    ck_assert_ptr_nonnull(handed);
    ck_assert(span_is(handed->args, "[1]"));
    rig_peer_answer(&rig, sibling, handed, true, SPAN("2"));
    expect_result(call, "2");
    ck_assert_uint_eq(link_stats().counters.handed_over, 1);
}

TEST(stale_offer_is_withdrawn_only_while_a_sibling_has_it_fresh)
{
    cut(add_sibling(open_lasting()));
    ck_assert(is_marked());
    rig_pass(&rig, REACHABILITY_OUTAGE_NS);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
    expect_handed_over(rig_peer_call(&rig, node, "f", "[1]"));
    rig_peer_offer(&rig, sibling, stale);
    ck_assert(is_marked());
    rig_far_announce(&rig, rig_far_join(&rig, US, "eu", "eu-1"), 2, "eu",
        (struct rib_route){ .route_id = 1, .name = "f" });
    ck_assert(!is_marked());
}

TEST(offer_is_marked_for_a_sibling_that_has_left_it_to_us)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    rig_peer_retract(&rig, sibling, stale);
    cut(far);
    rig_pass(&rig, REACHABILITY_OUTAGE_NS);
    ck_assert(is_marked());
}

static void
stop_beside_a_server(void)
{
    struct bridge *bridge = rig.bridges[US].bridge;
    struct member *member = bridge->member;
    member_peer(member, roster_find(&member->roster, node->url)->inbound)->serial = true;
    bridge->config.live.restart_grace_ns = 10 * SEC_NS;
    bridge->config.live.leave_time_ns = 35 * SEC_NS;
    rig_stop(&rig, US);
}

/* Let the rest of leave_time pass beside a sibling that answers. */
static bool
announces_restart(void)
{
    const struct member *member = rig.bridges[US].bridge->member;
    for (uint32_t second = 0; second < 36 && !member->stopping; second++) {
        rig_peer_status(&rig, sibling);
        rig_pass(&rig, SEC_NS);
    }
    ck_assert(member->stopping);
    return member->restart_grace_ns > 0;
}

enum {
    SIBLING_FALLS_SILENT,
    SIBLING_WITHDRAWS,
    SIBLING_IS_STALE,
    SILENT_AND_OWN_LINK_BREAKS,
    LEAVE_CASE_COUNT
};

TEST_LOOP(stopping_bridge_offers_again_only_while_no_sibling_answers, 0, LEAVE_CASE_COUNT)
{
    uint32_t far = add_sibling(open_lasting());
    const struct member *member = rig.bridges[US].bridge->member;
    stop_beside_a_server();
    rig_pass(&rig, SEC_NS);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));

    if (_i == SILENT_AND_OWN_LINK_BREAKS) {
        cut(far);
    }
    if (_i == SIBLING_WITHDRAWS) {
        rig_peer_retract(&rig, sibling, fresh);
    } else if (_i == SIBLING_IS_STALE) {
        rig_peer_offer(&rig, sibling, stale);
    } else {
        rig_pass(&rig, 2 * MEMBER_STATUS_NS + SEC_NS);
    }
    rig_pass(&rig, MEMBER_STATUS_NS);
    if (_i == SIBLING_FALLS_SILENT) {
        ck_assert(is_marked());
        ck_assert_uint_gt(member->load_penalty, 0);
        ck_assert_uint_lt(member->load_penalty, 500);
        rig_peer_status(&rig, sibling);
        rig_pass(&rig, MEMBER_STATUS_NS);
        ck_assert_uint_eq(member->load_penalty, 0);
    }
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));

    /* After a second offer, a server may still have a route to us. So the bridge announces its return. */
    if (_i == SIBLING_FALLS_SILENT || _i == SIBLING_IS_STALE) {
        ck_assert_int_eq(announces_restart(), _i == SIBLING_FALLS_SILENT);
    }
}

/* Row 0: the sibling marks its offer as we do. Row 1: it withdraws at once. */
TEST_LOOP(offer_stays_when_the_sibling_stops_at_the_same_moment, 0, 2)
{
    add_sibling(open_lasting());
    stop_beside_a_server();
    rig_pass(&rig, 50 * MS_NS);
    ck_assert(is_marked());
    if (_i == 0) {
        rig_peer_offer(&rig, sibling, stale);
    } else {
        rig_peer_retract(&rig, sibling, fresh);
    }
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert_int_eq(rig.bridges[US].bridge->stop.phase, STOP_WITHDRAWING);
    ck_assert(announces_restart());
    ck_assert(is_marked());
}

TEST(servers_are_told_to_prefer_the_sibling_of_a_bridge_that_stops_in_an_outage)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    cut(far);
    stop_beside_a_server();
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert(is_marked());
    ck_assert_uint_gt(rig.bridges[US].bridge->member->load_penalty, 0);
}

/* Row 0: the sibling speaks again. Row 1: it does not. */
TEST_LOOP(call_waits_for_a_slow_sibling_until_it_is_down, 0, 2)
{
    add_sibling(open_lasting());
    command(LINK_VERB_DRAIN);
    roster_find(&rig.bridges[US].bridge->member->roster, sibling->url)->status.has_coverage = true;
    rig_pass(&rig, 5 * SEC_NS);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    rig_pass(&rig, 5 * SEC_NS);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    if (_i == 0) {
        rig_peer_status(&rig, sibling);
        rig_pass(&rig, SEC_NS / 2);
        expect_handed_over(call);
    } else {
        rig_pass(&rig, 5 * SEC_NS);
        expect_near_error("down", call, CALL_LINK_DOWN, "us-1", "near");
    }
}

TEST(the_default_leave_time_lasts_while_a_server_may_have_a_route)
{
    add_sibling(open_lasting());
    rig.bridges[US].bridge->config.live.is_leave_time_default = true;
    stop_beside_a_server();
    for (uint32_t second = 0; second < 34; second++) {
        rig_peer_status(&rig, sibling);
        rig_pass(&rig, SEC_NS);
    }
    ck_assert(!rig.bridges[US].bridge->member->stopping);
    ck_assert(!announces_restart());
}

/* The sibling's link returns during our leave_time. A server may have cached its route to us just before. */
TEST(late_withdrawal_does_not_end_in_a_goodbye)
{
    add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    stop_beside_a_server();
    rig_pass(&rig, 10 * SEC_NS);
    ck_assert(!is_marked());
    ck_assert_uint_eq(rig.bridges[US].bridge->member->load_penalty, 0);
    rig_peer_offer(&rig, sibling, fresh);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
    ck_assert(announces_restart());
}

/* A member may get our withdrawal before the sibling's offer, which comes over another connection. */
TEST(offer_outlasts_a_new_offer_of_a_sibling)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_retract(&rig, sibling, fresh);
    cut(far);
    rig_pass(&rig, 2 * REACHABILITY_OUTAGE_NS);
    rig_peer_offer(&rig, sibling, fresh);
    rig_pass(&rig, REACHABILITY_OUTAGE_NS / 2);
    ck_assert(is_marked());
    rig_pass(&rig, REACHABILITY_OUTAGE_NS / 2);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
}

enum {
    NO_ROUTE_RETURNS,
    ROUTE_RETURNS,
    NO_SERVER,
    BESIDE_SIBLING,
    BESIDE_PROVIDER,
    STOPPING,
    BLOCKED,
    LOSS_COUNT
};

TEST_LOOP(offer_outlasts_the_withdrawal_by_a_hub_only_for_servers, 0, LOSS_COUNT)
{
    const struct rib_route behind = {
        .route_id = 1, .name = "f", .origin = T("sa"), .path = LIST(T("sa"), T("eu"))
    };
    uint32_t far = open_lasting();
    struct member *member = rig.bridges[US].bridge->member;
    rig_far_announce(&rig, far, 3, "eu", behind);
    if (_i == BESIDE_SIBLING) {
        add_sibling(far);
    } else if (_i == BESIDE_PROVIDER) {
        rig_peer_offer(&rig, rig_peer_join(&rig, US, "ws://us-other:1"),
            (struct rib_facts){ .name = "f", .version = "0.1.0" });
        ck_assert_ptr_nonnull(rig_peer_sees(&rig, node, "f"));
    }
    member_peer(member, roster_find(&member->roster, node->url)->inbound)->serial = _i != NO_SERVER;
    if (_i == STOPPING) {
        /* The open call keeps the bridge in its cluster. */
        rig_peer_call(&rig, node, "f", "[1]");
        rig_stop(&rig, US);
        rig_far_withdraw(&rig, far, 4, behind.route_id);
    } else if (_i == BLOCKED) {
        ck_assert_int_eq(
            bridge_link_command(rig.bridges[US].bridge, 0, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    } else {
        rig_far_withdraw(&rig, far, 4, behind.route_id);
    }
    rig_pass(&rig, SEC_NS / 2);
    ck_assert_int_eq(rig_peer_sees(&rig, node, "f") != NULL, _i <= ROUTE_RETURNS);
    if (_i == ROUTE_RETURNS) {
        rig_far_announce(&rig, far, 5, "eu", behind);
    } else if (_i == NO_ROUTE_RETURNS) {
        expect_near_error(
            "gone", rig_peer_call(&rig, node, "f", "[1]"), CALL_NOT_FOUND, "us-1", "near");
    }
    rig_pass(&rig, SEC_NS);
    ck_assert_int_eq(rig_peer_sees(&rig, node, "f") != NULL, _i == ROUTE_RETURNS);
}

/* Servers choose by load alone, so the penalty must last as long as the offer. */
TEST(kept_fallback_offer_keeps_its_load_penalty)
{
    const struct rib_route behind = { .route_id = 1,
        .name = "f",
        .origin = T("sa"),
        .path = LIST(T("sa"), T("eu")),
        .resources = LIST(T("gpu")) };
    uint32_t far = open_lasting();
    struct member *member = rig.bridges[US].bridge->member;
    rig_far_announce(&rig, far, 3, "eu", behind);
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f", .version = "0.1.0" });
    member_peer(member, roster_find(&member->roster, node->url)->inbound)->serial = true;
    rig_far_withdraw(&rig, far, 4, behind.route_id);
    rig_pass(&rig, SEC_NS / 2);
    ck_assert_uint_gt(member->load_penalty, 0);
    rig_pass(&rig, SEC_NS);
    ck_assert_uint_eq(member->load_penalty, 0);
}

/* A session with flow control, whose far bridge acknowledges nothing. */
static uint32_t
open_unacknowledged(void)
{
    rig.links_wait = true;
    cut(open_lasting());
    uint32_t far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_greet(&rig, far, "eu", "eu-1", (struct link_hello){});
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 });
    rig_far_announce(
        &rig, add_sibling(far), 2, "eu", (struct rib_route){ .route_id = 1, .name = "f" });
    return far;
}

/* The sibling holds calls for our link only if it has seen the tag before the withdrawal. Row 1: the silent connection breaks. */
TEST_LOOP(offer_of_a_silent_link_is_tagged_before_it_is_withdrawn, 0, 2)
{
    uint32_t far = open_unacknowledged();
    const struct reachability *own = &bridge_session(rig.bridges[US].bridge, 0)->reachability;
    rig_peer_call(&rig, node, "f", "[1]");
    uint64_t tagged_ns = 0;
    for (int step = 0; step < 50 && rig_peer_sees(&rig, node, "f") != NULL; step++) {
        if (_i == 1 && own->state == REACHABILITY_SILENT &&
            instant_between(rig.now.mono, own->unreachable_at) < 300 * MS_NS) {
            cut(far);
        }
        tagged_ns += is_marked() ? 100 * MS_NS : 0;
        rig_pass(&rig, 100 * MS_NS);
    }
    ck_assert_int_eq(own->state, _i == 0 ? REACHABILITY_SILENT : REACHABILITY_CLOSED);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
    ck_assert_uint_eq(tagged_ns, REACHABILITY_OUTAGE_NS);
}

TEST(call_of_a_sibling_is_not_handed_back)
{
    cut(add_sibling(open_lasting()));
    rig_peer_call(&rig, sibling, "f", "[1]");
    ck_assert_ptr_null(rig_peer_called(&rig, sibling));
}

TEST(call_that_goes_back_to_a_sibling_without_offers_is_counted_only_there)
{
    add_sibling(open_lasting());
    rig_peer_retract(&rig, sibling, fresh);
    command(LINK_VERB_DISABLE);
    const uint32_t not_found = call_result_index(CALL_NOT_FOUND);
    rig_peer_call(&rig, node, "f", "[1]");
    rig_peer_call(&rig, sibling, "f", "[1]");
    rig_pass(&rig, 5 * SEC_NS);
    ck_assert_uint_eq(link_stats().counters.to_link.by_result[not_found], 1);
}

TEST(sibling_with_a_target_is_told_that_a_way_is_expected)
{
    cut(add_sibling(open_lasting()));
    struct span call = rig_peer_call_target(&rig, sibling, "f", "[1]", "eu");
    struct span error = rig_peer_answered(&rig, sibling, call)->error;
    ck_assert(member_error_did_not_run(rig.bridges[US].bridge->member, error));
    ck_assert(call_error_expects_way(error, &rig.bridges[US].bridge->tape));
}

static const enum call_code refusals[] = { CALL_DRAINING, CALL_NOT_FOUND };

TEST_LOOP(
    sibling_is_told_that_a_way_is_expected_after_a_refusal_by_the_partner, 0, COUNT_OF(refusals))
{
    uint32_t far = add_sibling(open_lasting());
    struct span call = rig_peer_call_target(&rig, sibling, "f", "[1]", "eu");
    uint64_t call_id = far_called(far)->call_id;
    rig_far_send(
        &rig, far, &(struct link_frame){ .type = LINK_FRAME_DRAIN, .restart_ns = 10 * SEC_NS });
    far_replies(far, call_id, LINK_REPLY_ERROR, (uint16_t)refusals[_i], SPAN("no"));
    struct span error = rig_peer_answered(&rig, sibling, call)->error;
    ck_assert(member_error_did_not_run(rig.bridges[US].bridge->member, error));
    ck_assert(call_error_expects_way(error, &rig.bridges[US].bridge->tape));
}

/* The sibling would ask again each second, and each question would be a new call to the partner that refuses. */
TEST_LOOP(sibling_is_not_told_to_wait_while_a_working_route_refuses, 0, 2)
{
    uint32_t far = add_sibling(open_lasting());
    uint32_t other = rig_far_join(&rig, US, "ap", "ap-1");
    rig_far_announce(&rig, other, 2, "ap",
        (struct rib_route){
            .route_id = 1, .name = "f", .origin = T("eu"), .path = LIST(T("eu"), T("ap")) });
    cut(other);
    struct span call = rig_peer_call_target(&rig, sibling, "f", "[1]", "eu");
    const struct link_reply reply = { .call_id = far_called(far)->call_id,
        .status = LINK_REPLY_ERROR,
        .code = _i == 0 ? CALL_NOT_FOUND : CALL_LINK_DOWN,
        .not_run = true,
        .body = SPAN("no") };
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_REPLY, .reply = reply });
    struct span error = rig_peer_answered(&rig, sibling, call)->error;
    ck_assert(member_error_did_not_run(rig.bridges[US].bridge->member, error));
    ck_assert(!call_error_expects_way(error, &rig.bridges[US].bridge->tape));
}

TEST(sibling_is_told_to_wait_for_the_session_that_replaces_the_one_with_its_call)
{
    static char args[400 * 1024]; /* more than the link's window, so the call stays queued */
    memset(args, ' ', sizeof(args) - 1);
    args[0] = '[';
    args[1] = '"';
    args[sizeof(args) - 3] = '"';
    args[sizeof(args) - 2] = ']';
    (void)open_unacknowledged();
    struct span call = rig_peer_call_target(&rig, sibling, "f", args, "eu");
    ck_assert_ptr_null(rig_peer_answered(&rig, sibling, call));
    rig_far_hello(&rig, rig_far_connect(&rig, US, "eu", "eu-1"), "eu", "eu-1");
    struct span error = rig_peer_answered(&rig, sibling, call)->error;
    ck_assert(member_error_did_not_run(rig.bridges[US].bridge->member, error));
    ck_assert(call_error_expects_way(error, &rig.bridges[US].bridge->tape));
}

TEST(call_waits_while_a_sibling_expects_a_way)
{
    add_sibling(open_lasting());
    command(LINK_VERB_DRAIN);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    rig_peer_answer(&rig, sibling, rig_peer_called(&rig, sibling), false,
        SPAN("{\"details\":{\"executed\":false,\"expected\":true}}"));
    rig_pass(&rig, SEC_NS);
    const struct fabric_request *again = rig_peer_called(&rig, sibling);
    ck_assert_uint_eq(sibling->call_count, 2);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    rig_peer_answer(&rig, sibling, again, false, SPAN("{\"details\":{\"executed\":false}}"));
    ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
}

TEST(overload_behind_a_sibling_keeps_its_cause)
{
    add_sibling(open_lasting());
    command(LINK_VERB_DRAIN);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    rig_peer_answer(&rig, sibling, rig_peer_called(&rig, sibling), false,
        SPAN("{\"error\":\"slow link\",\"code\":2005,\"details\":{\"executed\":false}}"));
    struct span error = rig_peer_answered(&rig, node, call)->error;
    ck_assert_ptr_nonnull(memmem(error.data, error.size, "\"slow link\"", 11));
    ck_assert(member_error_did_not_run(rig.bridges[US].bridge->member, error));
}

TEST(sibling_is_preferred_to_an_open_breaker)
{
    uint32_t far = add_sibling(open_lasting());
    rig.bridges[US].bridge->breakers->config =
        (struct breakers_config){ .failures = 1, .open_ns = 10 * SEC_NS };
    rig_peer_call(&rig, node, "f", "[1]");
    far_replies(far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_REMOTE_FAILED, SPAN("lost"));
    expect_handed_over(rig_peer_call(&rig, node, "f", "[1]"));
    rig_peer_call(&rig, sibling, "f", "[2]");
    ck_assert(span_is(far_called(far)->args, "[2]"));
}

TEST(call_on_a_cached_route_is_handed_over_after_a_disable_without_a_block)
{
    add_sibling(open_lasting());
    command(LINK_VERB_DISABLE);
    expect_handed_over(rig_peer_call(&rig, node, "f", "[1]"));
}

TEST(call_after_a_disable_goes_to_a_sibling_that_offers_again_only_then)
{
    add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    rig_peer_retract(&rig, sibling, stale);
    command(LINK_VERB_DISABLE);
    rig_peer_offer(&rig, sibling, fresh);
    expect_handed_over(rig_peer_call(&rig, node, "f", "[1]"));
}

TEST(call_on_a_cached_route_is_handed_over_after_a_drain)
{
    add_sibling(open_lasting());
    command(LINK_VERB_DRAIN);
    for (int i = 0; i < 6; i++) {
        rig_pass(&rig, MEMBER_STATUS_NS);
        rig_peer_status(&rig, sibling);
    }
    expect_handed_over(rig_peer_call(&rig, node, "f", "[1]"));
}

TEST(call_on_a_cached_route_waits_for_a_restarting_sibling_only_within_its_grace)
{
    add_sibling(open_lasting());
    command(LINK_VERB_DRAIN);
    struct member *member = rig.bridges[US].bridge->member;
    struct roster_node *restarts = roster_find(&member->roster, sibling->url);
    stop_notice_receive(
        &restarts->stop, &(struct peer_text){ .size = 0 }, 3 * SEC_NS, rig.now.mono);
    rig_peer_status(&rig, sibling);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    rig_disconnect(&rig, sibling->conn, SPAN("closed"));
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    rig_pass(&rig, 8 * SEC_NS);
    expect_near_error("not returned", call, CALL_LINK_DOWN, "us-1", "near");
    ck_assert(member_error_did_not_run(member, rig_peer_answered(&rig, node, call)->error));
}

/* The sibling's link breaks and it withdraws its offer. Then our partner's bridge stops for good. */
static uint32_t
lose_both_routes(bool sibling_withdraws_first)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    if (sibling_withdraws_first) {
        rig_peer_retract(&rig, sibling, stale);
    }
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_DRAIN });
    if (!sibling_withdraws_first) {
        rig_peer_retract(&rig, sibling, stale);
    }
    return far;
}

/* Row 0: the sibling's session resumes. Row 1: it does not. */
TEST_LOOP(call_waits_for_a_sibling_that_has_left_its_offer_to_us, 0, 2)
{
    lose_both_routes(true);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    rig_pass(&rig, WINDOW_NS / 2);
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    if (_i == 0) {
        rig_peer_status(&rig, sibling);
        rig_peer_offer(&rig, sibling, fresh);
        rig_pass(&rig, SEC_NS);
        expect_handed_over(call);
    } else {
        rig_pass(&rig, WINDOW_NS / 2 + SEC_NS);
        expect_near_error("not resumed", call, CALL_DRAINING, "us-1", "near");
    }
}

/* Row 0: the new table has the function. Row 1: it does not. Row 2: it has, and the partner refuses the call. */
TEST_LOOP(call_waits_for_that_sibling_while_our_next_session_syncs, 0, 3)
{
    uint32_t far = lose_both_routes(true);
    rig.bridges[US].bridge->config.live.stale_time_ns = 0;
    rig_peer_offer(&rig, sibling, stale);
    cut(far);
    rig_pass(&rig, 2 * SEC_NS);
    ck_assert_ptr_null(rig_peer_sees(&rig, node, "f"));
    far = rig_far_connect(&rig, US, "eu", "eu-1");
    rig_far_hello(&rig, far, "eu", "eu-1");
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    if (_i != 1) {
        rig_far_announce(&rig, far, 1, "eu", (struct rib_route){ .route_id = 1, .name = "f" });
        rig_pass(&rig, 100 * MS_NS);
        ck_assert(span_is(far_called(far)->args, "[1]"));
        if (_i == 2) {
            far_replies(
                far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_NOT_FOUND, SPAN("no"));
            ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
        }
    } else {
        rig_far_send(
            &rig, far, &(struct link_frame){ .type = LINK_FRAME_END_OF_SYNC, .sequence = 1 });
        rig_pass(&rig, 100 * MS_NS);
        expect_near_error("not in the table", call, CALL_NOT_FOUND, "us-1", "near");
    }
}

/* Row 0: the partner refuses the call. Row 1: our operator drains the link. */
TEST_LOOP(call_waits_for_that_sibling_only_in_an_outage, 0, 2)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    rig_peer_retract(&rig, sibling, stale);
    if (_i == 1) {
        command(LINK_VERB_DRAIN);
    }
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    if (_i == 0) {
        far_replies(far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_NOT_FOUND, SPAN("no"));
    }
    ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
}

/* Both bridges have lost their routes within a second, so neither has withdrawn. Row 0: the sibling holds the call. Row 1: it refuses. */
TEST_LOOP(call_without_a_route_goes_to_a_sibling_whose_offer_is_stale, 0, 2)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_DRAIN });
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    if (_i == 0) {
        expect_handed_over(call);
        return;
    }
    const struct fabric_request *handed = rig_peer_called(&rig, sibling);
    ck_assert_ptr_nonnull(handed);
    rig_peer_answer(&rig, sibling, handed, false, SPAN("{\"details\":{\"executed\":false}}"));
    expect_near_error("no route", call, CALL_DRAINING, "us-1", "near");
    struct span of_sibling = rig_peer_call(&rig, sibling, "f", "[1]");
    ck_assert_ptr_nonnull(rig_peer_answered(&rig, sibling, of_sibling));
}

TEST(block_does_not_send_a_held_call_to_a_stale_sibling)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    cut(far);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_ptr_null(rig_peer_answered(&rig, node, call));
    block_link();
    ck_assert_ptr_null(rig_peer_called(&rig, sibling));
    ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
}

TEST(refusal_by_the_partner_does_not_send_a_call_to_a_stale_sibling)
{
    uint32_t far = add_sibling(open_lasting());
    rig_peer_offer(&rig, sibling, stale);
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    far_replies(far, far_called(far)->call_id, LINK_REPLY_ERROR, CALL_NOT_FOUND, SPAN("no"));
    ck_assert_ptr_nonnull(rig_peer_answered(&rig, node, call));
}

TEST(call_does_not_wait_for_a_sibling_that_has_lost_its_route_after_us)
{
    lose_both_routes(false);
    expect_near_error(
        "no route", rig_peer_call(&rig, node, "f", "[1]"), CALL_DRAINING, "us-1", "near");
}

TEST_LOOP(call_that_the_operator_or_the_policy_refuses_is_not_handed_over, 0, 3)
{
    add_sibling(open_lasting());
    if (_i == 0) {
        block_link();
    } else if (_i == 1) {
        command(LINK_VERB_DRAIN);
    }
    if (_i > 0) {
        ck_assert(rib_replace_policy(rig.bridges[US].bridge->rib, 0, NULL));
        rig_run(&rig);
    }
    expect_near_error(
        "refused", rig_peer_call(&rig, node, "f", "[1]"), CALL_NOT_FOUND, "us-1", "near");
    ck_assert_ptr_null(rig_peer_called(&rig, sibling));
}

static const enum call_code far_codes[] = { CALL_DRAINING, CALL_LINK_DOWN, CALL_RATE_LIMITED,
    CALL_OVERLOADED };

/* eu has not connected to this process. The link to ap: row 0 is up, row 1 is broken, row 2 has rejected an import, row 3 has then broken, and row 4 has then lost its table. */
TEST_LOOP(new_process_hands_over_an_unknown_function_unless_it_has_rejected_one, 0, 5)
{
    static const struct policy_rule_source none[] = { { .id = T("none"),
        .action = POLICY_REJECT } };
    const struct rig_link links[] = {
        { "ap", NULL, rig_policy(&rig, all, 1, _i >= 2 ? none : all, 1) },
        { "eu", NULL, rig_policy(&rig, all, 1, all, 1) },
    };
    rig.resume_window_ns = WINDOW_NS;
    rig_add_bridge(&rig, "us", links, COUNT_OF(links));
    rig_start(&rig);
    node = rig_peer_join(&rig, US, "ws://us-node:1");
    uint32_t far = add_sibling(rig_far_join(&rig, US, "ap", "ap-1"));
    rig_far_announce(&rig, far, 2, "ap", (struct rib_route){ .route_id = 1, .name = "g" });
    rig_pass(&rig, rig.bridges[US].config.live.restart_grace_ns + SEC_NS);
    rig_peer_status(&rig, sibling);
    if (_i == 1 || _i >= 3) {
        cut(far);
    }
    if (_i == 4) {
        command(LINK_VERB_DISABLE);
        command(LINK_VERB_ENABLE);
    }
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_int_eq(rig_peer_called(&rig, sibling) != NULL, _i < 2);
}

TEST_LOOP(only_a_call_that_an_outage_kept_from_running_is_handed_over, 0, COUNT_OF(far_codes))
{
    uint32_t far = add_sibling(open_lasting());
    struct span call = rig_peer_call(&rig, node, "f", "[1]");
    far_replies(
        far, far_called(far)->call_id, LINK_REPLY_ERROR, (uint16_t)far_codes[_i], SPAN("no"));
    if (far_codes[_i] == CALL_DRAINING) {
        expect_handed_over(call);
    } else {
        expect_near_error("far", call, far_codes[_i], "eu-1", "far");
        ck_assert(!member_error_did_not_run(
            rig.bridges[US].bridge->member, rig_peer_answered(&rig, node, call)->error));
    }
}

TEST(call_that_one_node_did_not_run_goes_to_another)
{
    uint32_t far = open_with_far_eu();
    struct rig_peer *other = rig_peer_join(&rig, US, "ws://us-node:2");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "ours" });
    far_calls(far, &plain_call);
    rig_peer_answer(&rig, node, rig_peer_called(&rig, node), false,
        SPAN("{\"error\":\"fabric_route_not_found\"}"));
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_REPLY, &frame), 0);
    rig_peer_answer(&rig, other, rig_peer_called(&rig, other), true, SPAN("3"));
    ck_assert_uint_eq(rig_far_heard(&rig, far, LINK_FRAME_REPLY, &frame), 1);
    ck_assert(span_is(frame.reply.body, "3"));
}

/* The situations of a call of f. Each row cites its number in docs/internals/failover.md, "The next hop of a call". */
static const struct {
    const char *name;
    uint32_t step;
    enum decision_action action;
    enum call_event_kind event;
    enum attempt_outcome outcome;
    struct attempt earlier; /* over the link; the log has it unless it is ATTEMPT_QUEUED */
    bool is_refused;        /* the first decision cannot be carried out */
    bool has_sibling;
    bool is_cut;
    bool is_large;
    bool is_from_sibling;
    bool is_unreachable;
    bool is_disabled;
    bool both_are_lost; /* the partner drains, and the sibling's offer is stale */
} situations[] = {
    { "a healthy route comes before a sibling", 2, .has_sibling = true },
    { "a sibling comes before a route that may return", 3, .has_sibling = true, .is_cut = true },
    { "a sibling comes before a broken hub", 3, .has_sibling = true, .is_unreachable = true },
    { "a full route asks no sibling", 4, .has_sibling = true, .is_large = true },
    { "a sibling's call goes back", 5, DECISION_GIVE_BACK, .has_sibling = true, .is_cut = true,
        .is_from_sibling = true },
    { "a suspended session is awaited", 8, DECISION_HOLD, .is_cut = true },
    { "a broken hub is the last route", 9, .is_unreachable = true },
    { "a stale sibling comes before a refusal", 9, .has_sibling = true, .both_are_lost = true },
    { "a sibling does not bypass a block", 12, DECISION_FAIL, .has_sibling = true,
        .is_disabled = true },
    { "a sibling does not bypass a limit", 12, DECISION_FAIL, .has_sibling = true,
        .is_refused = true },
    { "a sibling that cannot take the call leaves the next step", 8, DECISION_HOLD,
        .has_sibling = true, .is_cut = true, .is_refused = true },
    { "a queued call leaves a cut link", 3, DECISION_SEND, CALL_EVENT_INTERRUPTED, ATTEMPT_QUEUED,
        .has_sibling = true, .is_cut = true },
    { "a queued call is held", 8, DECISION_HOLD, CALL_EVENT_INTERRUPTED, ATTEMPT_QUEUED,
        .is_cut = true },
    { "a call that is partly sent stays", 11, DECISION_KEEP, CALL_EVENT_INTERRUPTED, ATTEMPT_UNSENT,
        .is_cut = true },
    { "a call that may run stays", 11, DECISION_KEEP, CALL_EVENT_INTERRUPTED, ATTEMPT_OPEN,
        .has_sibling = true, .is_cut = true },
    { "a call that may run stays at a broken hub", 11, DECISION_KEEP, CALL_EVENT_UNREACHABLE,
        ATTEMPT_OPEN, .is_unreachable = true },
    { "it is recalled for a sibling", 11, DECISION_RECALL, CALL_EVENT_UNREACHABLE, ATTEMPT_OPEN,
        .has_sibling = true, .is_unreachable = true },
    { "a call that did not run goes on", 3, DECISION_SEND, CALL_EVENT_ENDED, ATTEMPT_DECLINED,
        .earlier = { .outcome = ATTEMPT_DECLINED, .had_other_way = true }, .has_sibling = true },
    { "a call that may have run does not", 12, DECISION_FAIL, CALL_EVENT_ENDED, ATTEMPT_LOST,
        .earlier = { .outcome = ATTEMPT_LOST }, .has_sibling = true, .is_cut = true },
    { "a recalled call that is refused returns to its hub", 10, DECISION_SEND, CALL_EVENT_ENDED,
        ATTEMPT_REFUSED,
        .earlier = { .outcome = ATTEMPT_DECLINED, .had_other_way = true, .was_recalled = true } },
    { "an open attempt comes before a refusal", 11, DECISION_RESUME, CALL_EVENT_ENDED,
        ATTEMPT_REFUSED, .earlier = { .outcome = ATTEMPT_OPEN, .route_id = 1, .repeats = 1 } },
    { "an open attempt comes before the way back", 11, DECISION_RESUME, CALL_EVENT_READY,
        .earlier = { .outcome = ATTEMPT_OPEN, .route_id = 1, .repeats = 1 },
        .is_from_sibling = true },
};

static void
set_up_situation(uint32_t row)
{
    uint32_t far = open_lasting();
    if (situations[row].has_sibling) {
        add_sibling(far);
    }
    if (situations[row].is_unreachable) {
        rig_far_announce(&rig, far, 3, "eu",
            (struct rib_route){ .route_id = 1, .name = "f", .unreachable = true });
    }
    if (situations[row].both_are_lost) {
        rig_peer_offer(&rig, sibling, stale);
        rig_far_send(&rig, far, &(struct link_frame){ .type = LINK_FRAME_DRAIN });
    }
    if (situations[row].is_cut) {
        cut(far);
    }
    if (situations[row].is_disabled) {
        block_link();
    }
}

TEST_LOOP(the_decision_is_the_first_step_that_applies_and_changes_nothing, 0, COUNT_OF(situations))
{
    static struct bridge before;
    set_up_situation((uint32_t)_i);
    const struct bridge *bridge = rig.bridges[US].bridge;
    const struct call_error error = {
        .code = situations[_i].outcome == ATTEMPT_REFUSED ? CALL_OVERLOADED : CALL_LINK_DOWN
    };
    const struct call_event event = { situations[_i].event, situations[_i].outcome,
        situations[_i].event == CALL_EVENT_ENDED ? &error : NULL };
    bool is_at_link = event.kind > CALL_EVENT_ENDED;
    struct call_copy copy = { .attempt_count = situations[_i].earlier.outcome != ATTEMPT_QUEUED,
        .attempts = { situations[_i].earlier } };
    copy.attempts[0].generation = session_generation(bridge_session(bridge, 0));
    copy.attempts[0].left_at = bridge->now.mono;
    struct call call = {
        .state = is_at_link ? CALL_AT_LINK : CALL_IDLE,
        .function = SPAN("f"),
        .request = &copy.request,
        .copy = &copy,
        .args_size = situations[_i].is_large ? UINT32_MAX : 0,
        .from_sibling = situations[_i].is_from_sibling,
    };
    call_init(&call, CALL_FROM_CLUSTER, bridge->now.mono);
    if (event.kind != CALL_EVENT_READY) {
        call.out = (struct call_outbound){ .hop = CALL_AT_LINK, .route_id = 1 };
    }
    struct mem mem;
    struct arena scratch;
    mem_init(&mem, SIZE_MAX);
    arena_init(&scratch, &mem);
    memcpy(&before, bridge, sizeof(before));
    struct decision first;
    decision_make(bridge, &call, &event, NULL, &scratch, &first);
    struct decision decision = first;
    if (situations[_i].is_refused) {
        if (first.hop.node != NULL) {
            call.round.nodes[call.round.count++] = first.hop.node->number;
        }
        decision_make(bridge, &call, &event, &(struct decision_refusal){ &first, error }, &scratch,
            &decision);
    }
    arena_destroy(&scratch);
    ck_assert_msg(decision.step == situations[_i].step && decision.action == situations[_i].action,
        "%s: step %d, action %d", situations[_i].name, decision.step, decision.action);
    ck_assert(span_equal(span_from(&before, sizeof(before)), span_from(bridge, sizeof(*bridge))));
}

/* The grace of the partner's last restart is still running. */
TEST_LOOP(held_call_tries_a_restarted_hub_again_when_its_refusal_has_lapsed, 0, 2)
{
    (void)open_lasting();
    struct bridge *bridge = rig.bridges[US].bridge;
    struct link_session *protocol = &bridge_session(bridge, 0)->protocol;
    protocol->restart_until = instant_after(bridge->now.mono, 10 * SEC_NS);
    struct call_copy copy = {
        .attempt_count = 1,
        .attempts = { { .generation = (uint32_t)protocol->stats.sessions,
            .outcome = ATTEMPT_DECLINED,
            .left_at = { bridge->now.mono.ns - (_i == 0 ? SEC_NS : 2 * SEC_NS) } } },
    };
    const struct call call = {
        .state = CALL_HELD,
        .function = SPAN("f"),
        .request = &copy.request,
        .copy = &copy,
        .out.session = SESSION_NONE,
    };
    struct mem mem;
    struct arena scratch;
    mem_init(&mem, SIZE_MAX);
    arena_init(&scratch, &mem);
    struct hop hop;
    next_hop_choose(bridge, &call, false, &scratch, &hop);
    arena_destroy(&scratch);
    ck_assert_int_eq(hop.step, _i == 0 ? HOP_STEP_HOLD : HOP_STEP_HEALTHY);
}
