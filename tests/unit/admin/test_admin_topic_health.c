/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_topic_health.c - a finding about publications names the party that has caused it. */
#include "admin/bridge/admin_topics.h"
#include "bridge/bridge_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/topic_world.h"

#define RULES "topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n"

static const struct config_alerts no_alerts = { .enabled = false };
static struct admin_bridge admin;

/* Our cluster subscribes, and this bridge carries if the partner `exports`. */
static struct session_topics *
begin(bool exports)
{
    open_world(RULES);
    (void)rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.#")), NO_TEXTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .exports = exports });
    pass(5 * SEC_NS);
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    admin = (struct admin_bridge){ .bridge = us(), .name = SPAN("us-1"), .federation = SPAN("us") };
    admin.alerts.config = &no_alerts;
    return &bridge_session(us(), TO_EU)->topics;
}

/* One round of the checks has one finding with this id for the link to eu. */
static void
expect_party(const char *id, const char *party)
{
    uint32_t count = 0;
    findings_begin_round(&admin.alerts.findings, rig.now);
    admin_topics_notice(&admin, rig.now);
    for (size_t i = 0; i < json_array_size(admin.alerts.findings.next.list); i++) {
        const json_t *finding = json_array_get(admin.alerts.findings.next.list, i);
        if (strcmp(admin_get_text(finding, "id"), id) == 0 &&
            strcmp(admin_get_text(finding, "link"), "eu") == 0) {
            ck_assert_str_eq(admin_get_text(finding, "party"), party);
            count++;
        }
    }
    ck_assert_uint_eq(count, 1);
    findings_end_round(&admin);
    findings_destroy(&admin.alerts.findings);
}

static const struct {
    enum policy_direction direction;
    enum topic_result result;
    const char *party;
} losses[] = {
    { POLICY_EXPORT, TOPIC_LINK_DOWN, "path" },
    { POLICY_EXPORT, TOPIC_QUEUE_FULL, "path" },
    { POLICY_EXPORT, TOPIC_INVALID, "cluster" },
    { POLICY_EXPORT, TOPIC_RATE_LIMITED, "bridge" },
    { POLICY_IMPORT, TOPIC_QUEUE_FULL, "cluster" },
    { POLICY_IMPORT, TOPIC_NODE_DOWN, "cluster" },
    { POLICY_IMPORT, TOPIC_UNCERTAIN, "cluster" },
    { POLICY_IMPORT, TOPIC_LATE_REPLY, "partner_cluster" },
    { POLICY_IMPORT, TOPIC_NO_MEMORY, "bridge" },
};

START_TEST(a_loss_has_the_party_of_its_result_and_direction)
{
    begin(true)->counters[losses[_i].direction].results[losses[_i].result]++;
    expect_party("publications-lost", losses[_i].party);
}
END_TEST

START_TEST(a_subscriber_that_does_not_read_is_a_fault_of_our_cluster)
{
    struct feed_account *feed = &begin(true)->feed;
    feed->queued_size = PUBLICATIONS_QUEUE_MAX;
    expect_party("topics-blocked", "cluster");
    feed->queued_size = 0;
}
END_TEST

START_TEST(missing_export_rules_are_a_fault_of_the_partners_bridge)
{
    (void)begin(false);
    expect_party("topics-blocked", "partner_bridge");
}
END_TEST

int
main(void)
{
    TCase *tcase = tcase_create("admin_topic_health");
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_loop_test(
        tcase, a_loss_has_the_party_of_its_result_and_direction, 0, (int)COUNT_OF(losses));
    tcase_add_test(tcase, a_subscriber_that_does_not_read_is_a_fault_of_our_cluster);
    tcase_add_test(tcase, missing_export_rules_are_a_fault_of_the_partners_bridge);
    Suite *suite = suite_create("admin_topic_health");
    suite_add_tcase(suite, tcase);
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
