/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_quiet_topics.c - a steady topic that stops is a warning; an irregular or unwanted one is not. */
#include "tests/support/check_failed.h"
#include "tests/support/flow_world.h"
#include "tests/support/test.h"

static void
open_quiet(void)
{
    set_up();
    open_flows();
}

TEST_FIXTURE(open_quiet, close_flows)

/* One round after so many seconds. Returns the cause of topic-quiet, or "". */
static const char *
round_after(uint32_t seconds, bool has_publication)
{
    wait_seconds(seconds);
    if (has_publication) {
        publish_at_ap();
    }
    run_round();
    return admin_get_text(find_finding("topic-quiet"), "cause");
}

static void
publish_each(uint32_t seconds, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_str_eq(round_after(seconds, true), "");
    }
}

TEST_LOOP(a_steady_topic_that_stops_is_named_for_an_hour_or_until_it_returns, 0, 2)
{
    publish_each(10, 70);
    ck_assert_str_eq(round_after(119, false), "");
    ck_assert_str_eq(round_after(1, false), "link hub: the partner's topic a.x has not arrived "
                                            "for 2 min; its longest pause before was 10 s");
    ck_assert_str_eq(round_after(_i == 0 ? 3600 : 1, _i == 1), "");
}

TEST(a_topic_with_long_pauses_may_pause_longer)
{
    publish_each(10, 70);
    publish_each(100, 1);
    ck_assert_str_eq(round_after(499, false), "");
    ck_assert_str_ne(round_after(1, false), "");
}

/* Row 0: many publications in a short time. Row 1: a few over a long time. */
TEST_LOOP(a_topic_that_was_not_steady_is_not_missed, 0, 2)
{
    publish_each(_i == 0 ? 1 : 60, _i == 0 ? 500 : 15);
    ck_assert_str_eq(round_after(600, false), "");
}

/* Row 0: the subscriber leaves, and a last publication is under way. Row 1: it changes to the new name later. */
TEST_LOOP(a_change_of_our_interest_explains_the_stop, 0, 2)
{
    publish_each(10, 70);
    if (_i == 1) {
        ck_assert_str_ne(round_after(300, false), "");
    }
    subscribe_to(_i == 0 ? "b.#" : "a.y");
    (void)round_after(1, false);
    (void)round_after(1, _i == 0);
    ck_assert_str_eq(round_after(300, false), "");
}

TEST(a_partner_with_ever_new_topics_takes_only_its_share_of_the_table)
{
    char name[16];
    for (uint32_t i = 0; i < 2 * FLOWS_OF_PARTNER_MAX; i++) {
        (void)snprintf(name, sizeof(name), "a.%u", i);
        rig_peer_publish(&rig, nodes[AP],
            (struct fabric_publication){ .published.topic = span_from_text(name) });
        (void)round_after(1, false);
    }
    ck_assert_uint_eq(admin.state->flows.by_key.count, FLOWS_OF_PARTNER_MAX);
}
