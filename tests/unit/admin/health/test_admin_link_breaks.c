/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_link_breaks.c - whose fault it is that a link has broken often. */
#include "tests/support/alerts_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_world)

TEST_LOOP(breaks_for_lack_of_memory_count_against_the_bridge_that_lacked_it, 0, 3)
{
    static const char *const parties[] = { "bridge", "partner_bridge", "path" };
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    judge_with_node(1);
    struct link_session_stats *stats = &bridge_session(admin_us.bridge, 0)->protocol.stats;
    stats->flaps = 7;
    stats->last_cause = _i == 2 ? CONN_CAUSE_UNREACHABLE : CONN_CAUSE_NO_MEMORY;
    stats->ended_far = _i == 1;
    judge_with_node(1);
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.id"), "link-flaps");
    ck_assert_str_eq(text_at(json, "findings.0.party"), parties[_i]);
    json_decref(json);
}
