/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_path_limits.c - what a call tells hubs about the federations that it may pass, and how a hub obeys that. */
#include <stdlib.h>

#include "bridge/state/bridge_state.h"
#include "tests/support/bridge_routes.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

/* Routes of eu-1 and eu-2 for the function that `behind` has from sa. */
static const struct rib_route detour = { .route_id = 1,
    .name = "f",
    .origin = T("sa"),
    .path = LIST(T("sa"), T("oc"), T("eu")) };
static const struct rib_route other_origin = { .route_id = 1,
    .name = "f",
    .origin = T("oc"),
    .path = LIST(T("oc"), T("eu")) };

static char names[LINK_CALL_AVOID_MAX + 1][16];
static struct span blocked_items[COUNT_OF(names)];
static struct text_list blocked = { .items = blocked_items };

static bool
has_blocked(const void *owner, struct span federation)
{
    return text_list_has(owner, federation);
}

static uint32_t
list_blocked(const void *owner, struct span *items, uint32_t capacity)
{
    const struct text_list *list = owner;
    ck_assert_uint_le(list->count, capacity);
    memcpy(items, list->items, list->count * sizeof(*items));
    return list->count;
}

/* Block `first`, and `count` - 1 federations that are on no path. No step follows. */
static void
block(const char *first, uint32_t count)
{
    for (blocked.count = 0; blocked.count < count; blocked.count++) {
        snprintf(names[blocked.count], sizeof(names[0]), "former-%u", blocked.count);
        blocked_items[blocked.count] =
            span_from_text(blocked.count == 0 ? first : names[blocked.count]);
    }
    bridge_use_block_list(
        rig.bridges[US].bridge, (struct block_list){ &blocked, has_blocked, list_blocked });
    bridge_note_blocks(rig.bridges[US].bridge);
}

static void
expect_limits(
    uint32_t link, enum route_freedom freedom, struct text_list via, struct text_list avoid)
{
    const struct link_call *call = far_called(far[link]);
    ck_assert_int_eq(call->freedom, freedom);
    ck_assert(text_list_equal(&call->via, &via));
    ck_assert(text_list_equal(&call->avoid, &avoid));
}

static const struct text_list none;

TEST_LOOP(call_without_blocks_or_conditions_has_no_limits, 0, 2)
{
    open_links(all, all);
    announce(EU_1, 2, _i == 0 ? plain : behind);
    rig_peer_call(&rig, node, "f", "[1]");
    expect_limits(EU_1, _i == 0 ? ROUTE_AS_ANNOUNCED : ROUTE_ANY_ORIGIN, none, none);
}

TEST_LOOP(call_to_a_hub_names_the_blocked_federations_or_keeps_to_its_route, 0, 2)
{
    open_links(all, all);
    announce(EU_1, 2, behind);
    block("oc", _i == 0 ? LINK_CALL_AVOID_MAX : LINK_CALL_AVOID_MAX + 1);
    rig_peer_call(&rig, node, "f", "[1]");
    if (_i == 0) {
        expect_limits(EU_1, ROUTE_ANY_ORIGIN, none, blocked);
    } else {
        expect_limits(EU_1, ROUTE_AS_ANNOUNCED, behind.path, none);
    }
}

TEST_LOOP(partner_that_serves_the_function_itself_gets_no_list_of_blocks, 0, 2)
{
    open_links(all, all);
    announce(EU_1, 2, plain);
    if (_i == 0) {
        block("oc", 1);
        rig_peer_call(&rig, node, "f", "[1]");
    } else {
        rig_peer_call_target(&rig, node, "f", "[1]", "eu");
    }
    expect_limits(EU_1, ROUTE_AS_ANNOUNCED, (struct text_list)LIST(T("eu")), none);
}

TEST(link_that_its_file_disables_counts_as_a_block)
{
    struct bridge_link_config links[LINK_COUNT];
    open_links(all, all);
    announce(EU_1, 2, behind);
    struct bridge_config config = rig.bridges[US].config;
    memcpy(links, config.links, sizeof(links));
    config.links = links;
    links[EU_2].is_disabled = true; /* eu has another link */
    links[AF].is_disabled = true;
    ck_assert(bridge_reconfigure(rig.bridges[US].bridge, &config));
    rig_peer_call(&rig, node, "f", "[1]");
    expect_limits(EU_1, ROUTE_ANY_ORIGIN, none, (struct text_list)LIST(T("af")));
}

TEST(block_holds_before_the_imports_are_evaluated_again)
{
    open_links(all, all);
    announce(EU_1, 2, behind);
    block("sa", 1);
    rig_peer_call(&rig, node, "f", "[1]");
    ck_assert_uint_eq(heard(EU_1, LINK_FRAME_CALL), 0);
}

TEST(hub_adds_its_own_blocks)
{
    open_pair(behind);
    block("oc", 2);
    call_in_transit(
        AP, (struct link_call){
                .call_id = 7, .freedom = ROUTE_ANY_ORIGIN, .avoid = LIST(T("zz"), T("oc")) });
    expect_limits(
        EU_1, ROUTE_ANY_ORIGIN, none, (struct text_list)LIST(T("zz"), T("oc"), T("former-1")));
}

/* The hub announces the route of eu-1, and eu-2 has `behind`. */
static const struct {
    const char *name;
    const struct rib_route *announced;
    struct link_call call;
    int taken; /* the link; -1: none */
} choices[] = {
    { "unrelated block", &detour, { .freedom = ROUTE_ANY_ORIGIN, .avoid = LIST(T("zz")) }, EU_1 },
    { "blocked in transit", &detour, { .freedom = ROUTE_ANY_ORIGIN, .avoid = LIST(T("oc")) },
        EU_2 },
    { "blocked origin", &other_origin, { .freedom = ROUTE_ANY_ORIGIN, .avoid = LIST(T("oc")) },
        EU_2 },
    { "all blocked", &detour, { .freedom = ROUTE_ANY_ORIGIN, .avoid = LIST(T("sa")) }, -1 },
    { "present path", &detour, { .via = LIST(T("sa"), T("oc"), T("eu"), T("us")) }, EU_1 },
    { "former path", &detour, { .via = LIST(T("sa"), T("eu"), T("us")) }, EU_2 },
    { "lost path", &detour, { .via = LIST(T("sa"), T("zz"), T("us")) }, -1 },
    { "served here before", &detour, { .via = LIST(T("us")) }, -1 },
    { "former origin", &other_origin, { .freedom = ROUTE_ANY_PATH, .via = LIST(T("sa")) }, EU_2 },
    { "lost origin", &detour, { .freedom = ROUTE_ANY_PATH, .via = LIST(T("zz")) }, -1 },
};

TEST_LOOP(hub_takes_only_a_route_within_the_limits, 0, COUNT_OF(choices))
{
    open_links(through, preferring);
    announce(EU_1, 2, *choices[_i].announced);
    announce(EU_2, 2, behind);
    call_in_transit(AP, choices[_i].call);
    for (int link = EU_1; link <= EU_2; link++) {
        ck_assert_msg(heard((uint32_t)link, LINK_FRAME_CALL) == (choices[_i].taken == link), "%s",
            choices[_i].name);
    }
    if (choices[_i].taken < 0) {
        ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
        ck_assert(frame.reply.code == CALL_NOT_FOUND && frame.reply.not_run);
        ck_assert(span_starts_with(frame.reply.body, SPAN("its route has changed")));
    }
}

TEST_LOOP(limits_hold_for_a_second_attempt_and_others_keep_their_failover, 0, 2)
{
    open_links(through, preferring);
    announce(EU_1, 2, behind);
    announce(EU_2, 2, detour);
    const struct span avoided = _i == 0 ? SPAN("oc") : SPAN("zz");
    call_in_transit(AP,
        (struct link_call){ .call_id = 7, .freedom = ROUTE_ANY_ORIGIN, .avoid = { &avoided, 1 } });
    refuse_unexecuted(EU_1, CALL_DRAINING);
    ck_assert_uint_eq(heard(EU_2, LINK_FRAME_CALL), (uint32_t)_i);
}

TEST_LOOP(call_for_another_origin_does_not_run_in_the_hubs_cluster, 0, 2)
{
    open_links(through, all);
    rig_peer_offer(&rig, node, (struct rib_facts){ .name = "f" });
    const struct span origin = _i == 0 ? SPAN("sa") : SPAN("us");
    call_in_transit(
        AP, (struct link_call){ .call_id = 7, .freedom = ROUTE_ANY_PATH, .via = { &origin, 1 } });
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), _i == 0);
}

TEST(held_call_ends_when_its_caller_behind_a_hub_is_blocked)
{
    struct link_frame sent = { .type = LINK_FRAME_CALL,
        .call = { .call_id = 7,
            .timeout_ms = 20000,
            .hops_left = 4,
            .path = LIST(T("oc"), T("ap")),
            .args = T("[]"),
            .kwargs = T("{}") } };
    open_links(through, all);
    announce(EU_1, 2, plain);
    sent.call.route_id = route_of("f");
    cut(EU_1);
    rig_far_send(&rig, far[AP], &sent);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 0);
    block("oc", 1);
    rig_pass(&rig, 100 * MS_NS);
    ck_assert_uint_eq(heard(AP, LINK_FRAME_REPLY), 1);
    ck_assert_uint_eq(frame.reply.code, CALL_POLICY_REJECTED);
}
