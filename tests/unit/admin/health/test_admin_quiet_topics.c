/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_quiet_topics.c - a steady topic that stops is a warning; an irregular or unwanted one is not. */
#include "admin/views/admin_bridge.h"

#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static const struct config_alerts no_alerts = { .enabled = false };
static struct admin_bridge admin;
static struct recent_topic seen;
static struct now now;
static uint64_t interest;

static void
set_up(void)
{
    admin = (struct admin_bridge){ .name = SPAN("us-1"), .alerts.config = &no_alerts };
    now = (struct now){ { 1000 * SEC_NS }, { (int64_t)(5000 * SEC_NS) } };
    seen =
        (struct recent_topic){ .topic = SPAN("news.eu"), .result = TOPIC_PASSED, .at = now.mono };
    interest = 1;
}

static void
tear_down(void)
{
    findings_destroy(&admin.alerts.findings);
}

TEST_FIXTURE(set_up, tear_down)

/* One round after so many seconds. Returns the cause of its finding, or "". */
static const char *
round_after(uint64_t seconds, bool has_publication)
{
    now = (struct now){ instant_after(now.mono, seconds * SEC_NS),
        wall_after(now.wall, seconds * SEC_NS) };
    seen.at = has_publication ? now.mono : seen.at;
    findings_begin_round(&admin.alerts.findings, now);
    findings_check_quiet_topics(
        &admin, SPAN("eu"), &(struct recent_topics){ 1, { seen } }, interest);
    findings_end_round(&admin);
    return admin_get_text(json_array_get(findings_list(&admin.alerts.findings), 0), "cause");
}

static void
publish_each(uint64_t seconds, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        ck_assert_str_eq(round_after(seconds, true), "");
    }
}

TEST_LOOP(a_steady_topic_that_stops_is_named_for_an_hour_or_until_it_returns, 0, 2)
{
    publish_each(10, 100);
    ck_assert_str_eq(round_after(119, false), "");
    ck_assert_str_eq(round_after(1, false), "link eu: the partner's topic news.eu has not arrived "
                                            "for 2 min; its longest pause before was 10 s");
    ck_assert_str_eq(round_after(_i == 0 ? 3600 : 1, _i == 1), "");
}

TEST(a_topic_with_long_pauses_may_pause_longer)
{
    publish_each(10, 100);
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
    publish_each(10, 100);
    if (_i == 1) {
        ck_assert_str_ne(round_after(300, false), "");
    }
    interest++;
    (void)round_after(1, false);
    (void)round_after(1, _i == 0);
    ck_assert_str_eq(round_after(300, false), "");
}

TEST(the_notes_of_topics_that_the_engine_has_dropped_are_dropped_too)
{
    char name[16];
    for (uint32_t i = 0; i < 5 * TOPICS_RECENT_MAX; i++) {
        (void)snprintf(name, sizeof(name), "t.%u", i);
        seen.topic = span_from_text(name);
        (void)round_after(1, true);
    }
    size_t count = json_object_size(json_object_get(admin.alerts.findings.notes, "paces of eu"));
    ck_assert(count > 0 && count <= 2 * (size_t)TOPICS_RECENT_MAX + 1);
}
