/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_topic_terms.c - an exporter that takes over from a sibling repeats no publication. */
#include "tests/support/check_failed.h"
#include "tests/support/topic_world.h"

#define SIBLING "ws://us-0:1"

static void
begin_term(uint64_t number)
{
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){ .term = number, .exports = true, .patterns = LIST(T("a.#")) });
}

static void
expect_export(enum topic_result result)
{
    uint64_t before = bridge_topic_count(us(), TO_EU, POLICY_EXPORT, result);
    rig_peer_publish(&rig, node,
        (struct fabric_publication){ .published = { .topic = SPAN("a.x"), .payload = SPAN("1") } });
    ck_assert_uint_eq(bridge_topic_count(us(), TO_EU, POLICY_EXPORT, result), before + 1);
}

START_TEST(a_new_term_skips_what_a_sibling_may_have_exported)
{
    open_world("topics: {export: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n");
    rig_far_interest(
        &rig, far[TO_EU + 1], (struct link_interest){ .term = 1, .patterns = LIST(T("a.#")) });
    begin_term(8);
    expect_export(TOPIC_PASSED);
    rig_peer_subscribe(&rig, rig_peer_join(&rig, US, SIBLING), "mpreg-bridge:" SIBLING "/exports",
        NO_TEXTS, NO_TEXTS);
    begin_term(9);
    expect_export(TOPIC_NOT_CARRIER);
    ck_assert_uint_eq(bridge_topic_count(us(), TO_EU + 1, POLICY_EXPORT, TOPIC_PASSED), 2);
    begin_term(10);
    rig_peer_read(&rig, node);
    ck_assert_uint_eq(node->call_count, 2);
    rig_peer_answer(&rig, node, &node->calls[0], true, SPAN("[]"));
    expect_export(TOPIC_NOT_CARRIER);
    rig_peer_answer(&rig, node, &node->calls[1], true, SPAN("[]"));
    expect_export(TOPIC_PASSED);
    begin_term(10);
    expect_export(TOPIC_PASSED);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 3);
    /* The node does not answer. */
    begin_term(11);
    pass(SEC_NS);
    expect_export(TOPIC_PASSED);
}
END_TEST

int
main(void)
{
    TCase *tcase = tcase_create("bridge_topic_terms");
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_test(tcase, a_new_term_skips_what_a_sibling_may_have_exported);
    return run_suite("bridge_topic_terms", tcase);
}
