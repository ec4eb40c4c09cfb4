/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_counts.c - where a refused call is counted, and which functions /v1/busy lists. */
#include "admin/store/admin_state_parts.h"
#include "bridge/control/reconfigure.h"
#include "bridge/state/bridge_state.h"
#include "tests/support/admin_world.h"
#include "tests/support/test.h"

#define BUSY_MAX 64u

static const struct config_bridge config;
static char names[2 * BUSY_MAX][16];

static void
open_counting(void)
{
    struct reason reason;
    set_up();
    ck_assert(admin_state_start(&admin_us, &config, NULL, &reason));
    join_both();
}

static void
close_counting(void)
{
    admin_state_stop(&admin_us);
    tear_down();
}

TEST_FIXTURE(open_counting, close_counting)

static void
offer_many(void)
{
    for (uint32_t i = 0; i < COUNT_OF(names); i++) {
        (void)snprintf(names[i], sizeof(names[i]), "f%u", i);
        rig_peer_offer(rig, eu_node, (struct rib_facts){ .name = names[i] });
    }
    rig_pass(rig, SEC_NS);
}

static void
call(struct rig_peer *from, struct rig_peer *to, const char *function, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        (void)rig_peer_call(rig, from, function, "[]");
        rig_peer_answer(rig, to, rig_peer_called(rig, to), true, SPAN("1"));
    }
}

static void
expect_busy(size_t count, const char *first, json_int_t calls)
{
    json_t *json = asked("/v1/busy", "");
    const json_t *list = at(json, "functions");
    ck_assert_uint_eq(json_array_size(list), count);
    if (count > 0) {
        ck_assert_str_eq(text_at(json_array_get(list, 0), "function"), first);
        ck_assert_int_eq(number_at(json_array_get(list, 0), "calls"), calls);
    }
    json_decref(json);
}

TEST(a_busy_function_stays_among_many)
{
    offer_many();
    for (uint32_t i = 0; i < COUNT_OF(names); i++) {
        call(us_node, eu_node, names[i], 1);
        call(us_node, eu_node, render.name, i % 16 == 0);
    }
    expect_busy(BUSY_MAX, render.name, COUNT_OF(names) / 16);
}

TEST(a_function_that_was_busy_once_makes_room)
{
    offer_many();
    for (uint32_t i = 0; i < BUSY_MAX; i++) {
        call(us_node, eu_node, names[i], 2);
    }
    struct now later = rig->now;
    for (uint32_t period = 0; period < 2; period++) {
        later.mono.ns += USAGE_PERIOD_NS;
        admin_state_notice(&admin_us, later);
    }
    call(us_node, eu_node, render.name, 1);
    expect_busy(1, render.name, 1);
}

TEST(a_withdrawn_function_is_not_busy_until_it_returns)
{
    call(us_node, eu_node, render.name, 2);
    call(eu_node, us_node, "us.math.add", 1);
    expect_busy(2, render.name, 2);
    rig_peer_retract(rig, eu_node, render);
    rig_pass(rig, SEC_NS);
    expect_busy(1, math_add.name, 1);
    rig_peer_retract(rig, us_node, math_add);
    rig_pass(rig, SEC_NS);
    expect_busy(0, NULL, 0);
    rig_peer_offer(rig, eu_node, render);
    rig_pass(rig, SEC_NS);
    expect_busy(1, render.name, 2);
}

TEST(a_removed_link_has_no_busy_function)
{
    call(us_node, eu_node, render.name, 1);
    struct bridge_config without = admin_us.bridge->config;
    without.link_count = 0;
    ck_assert(bridge_reconfigure(admin_us.bridge, &without));
    rig_pass(rig, SEC_NS);
    expect_busy(0, NULL, 0);
}

static uint64_t
not_found_calls(void)
{
    return rig_link_stats(rig, US, 0).counters.to_link.by_result[call_result_index(CALL_NOT_FOUND)];
}

TEST(a_call_of_a_withdrawn_function_counts_on_the_link_that_offered_it)
{
    rig_peer_retract(rig, eu_node, render);
    rig_pass(rig, SEC_NS);
    (void)rig_peer_call(rig, us_node, render.name, "[]");
    (void)rig_peer_call(rig, us_node, "never.offered", "[]");
    ck_assert_uint_eq(not_found_calls(), 1);
}

TEST(a_call_that_goes_back_to_a_sibling_is_counted_there)
{
    struct rig_peer *sibling = rig_peer_join(rig, US, "ws://us-2:1");
    const struct node_descriptor descriptor = {
        .key = { .cluster_id = SPAN("us"), .node_id = sibling->url },
        .scope = SPAN("zone"),
        .capabilities = LIST(T(BRIDGE_CAPABILITY)),
        .advertised_at = wall_after(rig->now.wall, MS_NS),
        .ttl_ns = 3600 * SEC_NS,
    };
    rig_peer_gossip(rig, sibling, &(struct delta){ .nodes = &descriptor, .node_count = 1 });
    rig_peer_offer(rig, sibling,
        (struct rib_facts){ .name = "other", .tags = LIST(T(ADVERTISEMENT_TAG_ORIGIN "eu")) });
    struct rig_peer *callers[] = { sibling, us_node };
    for (size_t i = 0; i < COUNT_OF(callers); i++) {
        struct span id = rig_peer_call(rig, callers[i], render.name, "[]");
        rig_peer_answer(rig, eu_node, rig_peer_called(rig, eu_node), false,
            SPAN("{\"error\":\"fabric_route_not_found\"}"));
        ck_assert_ptr_nonnull(rig_peer_answered(rig, callers[i], id));
        ck_assert_uint_eq(not_found_calls(), i);
    }
}
