/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_choice.c - imports beside local functions of their name, added resources, and weights. */
#include <stdlib.h>

#include "tests/support/bridge_calls.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static bool
is_fallback(const char *name)
{
    const struct catalog_entry *entry = rig_peer_sees(&rig, node, name);
    ck_assert_ptr_nonnull(entry);
    return text_list_has(&entry->facts->tags, SPAN(FUNCTION_TAG_FALLBACK));
}

static const struct {
    struct rib_facts local;
    bool hides;
} overlaps[] = {
    { { .name = "model", .resources = LIST(T("data-us")) }, false },
    { { .name = "model", .resources = LIST(T("data-eu")), .version = "2.0.0" }, false },
    { { .name = "model", .resources = LIST(T("data-eu")) }, true },
    { { .name = "model", .resources = LIST(T("data-us"), T("data-eu")) }, true },
};

TEST_LOOP(local_function_hides_only_an_import_that_it_covers, 0, COUNT_OF(overlaps))
{
    const struct rib_route model = {
        .route_id = 2, .name = "model", .resources = LIST(T("data-eu"))
    };
    rig_far_announce(&rig, open_with_far_eu(), 3, "eu", model);
    ck_assert(!is_fallback("model"));
    rig_peer_offer(&rig, node, overlaps[_i].local);
    ck_assert(
        overlaps[_i].hides ? rig_peer_sees(&rig, node, "model") == NULL : is_fallback("model"));
    rig_peer_retract(&rig, node, overlaps[_i].local);
    ck_assert(!is_fallback("model"));
}

TEST(added_resource_does_not_reach_the_provider)
{
    const struct policy_rule_source add[] = {
        { .id = T("add"), .add_resources = LIST(T("us")), .action = POLICY_ACCEPT }
    };
    uint32_t far = open_with_policy(rig_policy(&rig, add, 1, all, 1));
    rig_far_heard(&rig, far, LINK_FRAME_ANNOUNCE, &frame);
    ck_assert(text_list_has(&frame.announce.routes[0].advertisement.resources, SPAN("us")));
    far_calls(far, &plain_call);
    ck_assert_uint_eq(rig_peer_called(&rig, node)->resources.count, 0);
}

static const uint32_t weights[] = { 0, 10, 50, 75 };

TEST_LOOP(weights_split_calls_between_equal_links, 0, COUNT_OF(weights))
{
    const struct policy_rule_source split[] = {
        { .id = T("eu"),
            .origins = LIST(T("eu")),
            .has_weight = true,
            .weight = weights[_i],
            .action = POLICY_ACCEPT },
        { .id = T("ap"), .has_weight = true, .weight = 100 - weights[_i], .action = POLICY_ACCEPT },
    };
    uint32_t eu = open_with_policy(rig_policy(&rig, all, 1, split, 2));
    rig_far_announce(&rig, rig_far_join(&rig, US, "ap", "ap-1"), 2, "ap",
        (struct rib_route){ .route_id = 1, .name = "f" });
    for (uint32_t i = 0; i < 100; i++) {
        rig_peer_call(&rig, node, "f", "[]");
    }
    int sent = (int)rig_far_heard(&rig, eu, LINK_FRAME_CALL, &frame);
    ck_assert_int_le(abs(sent - (int)weights[_i]), weights[_i] == 0 ? 0 : 2);
}
