/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_link_breaks.c - whose fault it is that a link has broken often. */
#include "admin/health/verdict.h"
#include "tests/support/alerts_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_world)

static void
expect_flaps_of(const char *party)
{
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.id"), "link-flaps");
    ck_assert_str_eq(text_at(json, "findings.0.party"), party);
    json_decref(json);
}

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
    expect_flaps_of(parties[_i]);
    /* The partner restarts. */
    stats->last_cause = CONN_CAUSE_SHUTDOWN;
    stats->ended_far = true;
    judge_with_node(1);
    expect_flaps_of(parties[_i]);
    stats->last_cause = CONN_CAUSE_PORT_CLOSED;
    stats->ended_far = false;
    stats->has_dial_failed = true;
    judge_with_node(1);
    expect_flaps_of(parties[_i]);
    /* The path breaks the next connection. */
    stats->last_cause = CONN_CAUSE_SILENT;
    stats->has_dial_failed = false;
    judge_with_node(1);
    expect_flaps_of("path");
}

/* Row 0: the clone may still run. Row 1: the partner has stopped. Row 2: the clone's time is over. */
TEST_LOOP(a_clone_is_not_blamed_for_an_outage_that_outlasts_it, 0, 3)
{
    static const enum finding_party parties[] = { PARTY_BRIDGE, PARTY_PARTNER_BRIDGE, PARTY_PATH };
    begin_rounds();
    const struct instant now = admin_us.alerts.findings.now.mono;
    const struct link_session_stats stats = { .broke_at = { now.ns - 2 },
        .clone_until = { _i == 2 ? now.ns - 1 : now.ns + 1 },
        .is_own_clone = true,
        .ended_far = _i == 1,
        .last_cause = _i == 1 ? CONN_CAUSE_SHUTDOWN : CONN_CAUSE_NONE };
    const struct bridge_link_stats link = {
        .name = SPAN("eu"), .state = LINK_DOWN, .session = &stats
    };
    ck_assert_int_eq(findings_party_of_end(&admin_us, &link), parties[_i]);
}

/* Row 0: the link is damped. Row 1: it is not. */
TEST_LOOP(a_link_that_keeps_breaking_is_not_up_after_a_moment, 0, 2)
{
    begin_rounds();
    struct findings *findings = &admin_us.alerts.findings;
    struct link_session_stats stats = { .up_since = findings->now.mono };
    const struct bridge_link_stats link = {
        .name = SPAN("eu"), .state = LINK_UP, .damped = _i == 0, .session = &stats
    };
    NOTE(findings, link_outage, link.name)->until = findings->now.mono;
    round_notes_end_round(&findings->notes);
    ck_assert(findings_is_link_down(findings, &link) == (_i == 0));
    stats.up_since.ns -= 2 * SEC_NS;
    ck_assert(!findings_is_link_down(findings, &link));
}

/* The verdict of the `link-down` findings alone, since a bridge that has not joined its cluster names that first. */
static json_t *
describe_links(void)
{
    const json_t *all = findings_list(&admin_us.alerts.findings);
    json_t *links = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        if (finding_decode(json_array_get(all, i)).kind == FINDING_LINK_DOWN) {
            ck_assert_int_eq(json_array_append(links, json_array_get(all, i)), 0);
        }
    }
    json_t *verdict = verdict_of_list(links, NULL, rig->now.wall);
    json_decref(links);
    return verdict;
}

TEST(a_link_is_no_fault_of_the_path_before_a_new_process_could_connect)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_us.admin.started = rig->now;
    for (int round = 0; round < 3; round++) {
        judge();
        json_t *verdict = describe_links();
        ck_assert_str_eq(text_at(verdict, "finding"), "link-down");
        ck_assert_str_eq(text_at(verdict, "party"), round < 2 ? "bridge" : "path");
        ck_assert((strstr(text_at(verdict, "text"), "us-1, or on the path to eu") != NULL) ==
                  (round < 2));
        json_decref(verdict);
        rig_pass(rig, 5 * SEC_NS);
    }
}

TEST(a_sibling_that_knows_the_cause_speaks_for_a_bridge_that_has_just_started)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_us.admin.started = rig->now;
    judge();
    json_t *sibling = json_pack("{s:[{s:s,s:s,s:s,s:s,s:s,s:s,s:s}]}", "findings", "id",
        "link-down", "subject", "eu", "link", "eu", "bridge", "us-2", "severity", "failed", "party",
        "partner_bridge", "cause", "it was disabled");
    admin_us.siblings.slots[0].entry = sibling;
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, rig->now.wall);
    ck_assert_str_eq(text_at(verdict, "state"), "failed");
    ck_assert_ptr_nonnull(strstr(text_at(verdict, "text"), "at the bridge of eu: it was disabled"));
    admin_us.siblings.slots[0].entry = NULL;
    json_decref(verdict);
    json_decref(sibling);
}
