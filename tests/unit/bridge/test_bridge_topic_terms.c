/* SPDX-License-Identifier: Apache-2.0 */
/* test_bridge_topic_terms.c - an exporter that takes over from a sibling repeats no publication. */
#include "tests/support/check_failed.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

TEST_FIXTURE(set_up, tear_down)

#define SIBLING "ws://us-0:1"
#define EXPORTS "topics: {export: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n"

/* The partner's carrier begins a term after a break. */
static void
begin_term(uint64_t number)
{
    const struct link_checkpoint checkpoint = {
        .epoch = number, .term = number, .break_term = number
    };
    rig_far_send(&rig, far[TO_EU],
        &(struct link_frame){ .type = LINK_FRAME_CHECKPOINT, .checkpoint = checkpoint });
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){ .term = number, .exports = true, .patterns = LIST(T("a.#")) });
}

static void
expect_export(enum topic_result result)
{
    uint64_t before = bridge_session_topics(us(), TO_EU)->counters[POLICY_EXPORT].results[result];
    rig_peer_publish(&rig, node,
        (struct fabric_publication){ .published = { .topic = SPAN("a.x"), .payload = SPAN("1") } });
    ck_assert_uint_eq(
        bridge_session_topics(us(), TO_EU)->counters[POLICY_EXPORT].results[result], before + 1);
}

static void
meet_sibling(void)
{
    rig_peer_subscribe(&rig, rig_peer_join(&rig, US, SIBLING), "mpreg-bridge:" SIBLING "/exports",
        NO_TEXTS, NO_TEXTS);
}

static uint32_t
echoes(void)
{
    rig_peer_read(&rig, node);
    return node->call_count;
}

static void
answer_echo(uint32_t index)
{
    ck_assert_uint_gt(echoes(), index);
    rig_peer_answer(&rig, node, &node->calls[index], true, SPAN("[]"));
}

TEST(a_new_term_skips_what_a_sibling_may_have_exported)
{
    open_world(EXPORTS);
    carry(far[TO_EU + 1], (struct link_interest){ .term = 1, .patterns = LIST(T("a.#")) });
    begin_term(8);
    expect_export(TOPIC_PASSED);
    meet_sibling();
    begin_term(9);
    expect_export(TOPIC_NOT_CARRIER);
    ck_assert_uint_eq(
        bridge_session_topics(us(), TO_EU + 1)->counters[POLICY_EXPORT].results[TOPIC_PASSED], 2);
    pass(200 * MS_NS);
    begin_term(10);
    ck_assert_uint_eq(echoes(), 1);
    answer_echo(0);
    expect_export(TOPIC_NOT_CARRIER);
    answer_echo(1);
    expect_export(TOPIC_PASSED);
    /* Neither a late answer nor the same term again starts another wait. */
    answer_echo(0);
    pass(200 * MS_NS);
    begin_term(10);
    expect_export(TOPIC_PASSED);
    ck_assert_uint_eq(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_PUBLISH, &frame), 3);
    /* The node does not answer, and is asked again for the next term. */
    begin_term(11);
    pass(SEC_NS);
    expect_export(TOPIC_PASSED);
    begin_term(12);
    ck_assert_uint_eq(echoes(), 4);
}

/* With export rules, and without. */
TEST_LOOP(a_partner_cannot_flood_a_node_with_echoes, 0, 2)
{
    open_world(_i == 0 ? EXPORTS : "");
    meet_sibling();
    for (uint64_t number = 1; number <= 20; number++) {
        begin_term(number);
        if (echoes() > 0) {
            answer_echo(echoes() - 1);
        }
    }
    ck_assert_uint_eq(echoes(), _i == 0);
}
