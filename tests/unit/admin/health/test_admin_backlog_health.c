/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_backlog_health.c - a finding about the losses of a backlog names the party that has caused them. */
#include "admin/views/admin_topics.h"
#include "config/value/value.h"
#include "tests/support/check_failed.h"
#include "tests/support/keep_world.h"
#include "tests/support/listed_findings.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, tear_down)

static const struct config_alerts no_alerts = { .enabled = false };
static struct admin_bridge admin;

/* Each second has a round of the checks. */
static void
run(uint32_t seconds)
{
    for (uint32_t i = 0; i < seconds; i++) {
        pass(SEC_NS);
        findings_begin_round(&admin, rig.now);
        findings_check_topics(&admin, rig.now);
        findings_end_round(&admin);
    }
}

static const char *
text_of(const char *id, const char *field)
{
    const json_t *list = findings_list(&admin.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *finding = json_array_get(list, i);
        if (strcmp(admin_get_text(finding, "id"), id) == 0 &&
            strcmp(admin_get_text(finding, "link"), "ap") != 0) {
            return admin_get_text(finding, field);
        }
    }
    return "";
}

static const char *
party_of_loss(void)
{
    return text_of("publications-lost", "party");
}

TEST(what_expires_during_the_wait_for_further_subscribers_is_no_fault_of_the_path)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    for (int i = 0; i < 16; i++) {
        publish("x");
        pass(500 * MS_NS);
    }
    pass(51 * SEC_NS);
    run(3);
    ck_assert_str_eq(party_of_loss(), "partner_cluster");
    pass(500 * MS_NS);
    send_interest("a.#");
    run(4);
    confirm_all();
    run(1);
    ck_assert_str_eq(party_of_loss(), "partner_cluster");
    findings_destroy(&admin.alerts.findings);
}

/* Row 0: we disable the link. Row 1: the partner loses its cluster, and so ends its term. */
TEST_LOOP(what_expires_while_nobody_takes_it_is_no_fault_of_the_path, 0, 2)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "ab");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    if (_i == 0) {
        ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    } else {
        rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .imports = true });
    }
    pass(55 * SEC_NS);
    run(6);
    ck_assert_str_eq(party_of_loss(), _i == 0 ? "bridge" : "partner_cluster");
    findings_destroy(&admin.alerts.findings);
}

TEST(closing_a_link_takes_no_blame_for_an_earlier_loss)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    run(1);
    bridge_session(us(), TO_EU)->topics.counters[POLICY_EXPORT].results[TOPIC_EXPIRED]++;
    run(5);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    run(5);
    ck_assert_str_eq(party_of_loss(), "path");
    findings_destroy(&admin.alerts.findings);
}

/* Only the partner's checkpoints show the other sender. Without its notes, nothing says whether it keeps. */
TEST(a_sending_sibling_that_is_not_heard_may_keep)
{
    open_keep(ALL);
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    const struct link_consent consent = { SPAN("a.#"), 3600 * SEC_NS, MS_NS };
    rig_far_interest(&rig, far[TO_EU],
        (struct link_interest){
            .imports = true, .knows_subscribers = true, .consents = &consent, .consent_count = 1 });
    for (int i = 0; i < 30; i++) {
        tell_checkpoint();
        run(1);
    }
    ck_assert_str_eq(text_of("keep-unused", "cause"),
        "link eu, rule all: delivery is live only: the sibling "
        "that sends does not keep, or cannot be reached");
    findings_destroy(&admin.alerts.findings);
}

static const struct alert *
run_alerts(uint32_t seconds)
{
    pass(seconds * SEC_NS);
    run(1);
    alert_book_end_round(&admin.alerts.book, rig.now);
    return alert_next(&admin.alerts.book.now, NULL);
}

/* In row 1 the process has just started, so the acknowledgement is a stored one. */
TEST_LOOP(the_acknowledgement_of_one_filling_backlog_covers_no_later_one, 0, 2)
{
    static const struct config_alerts alerts = { .enabled = true };
    static struct log quiet;
    open_with_backlog("topics: {export: {rules: ["
                      "{id: short, match: {topic: a.x}, keep: {for: 1m}, action: accept},"
                      "{id: long, match: {topic: a.y}, keep: {for: 70s}, action: accept}]}}\n",
        "xy");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &alerts };
    alert_book_init(&admin.alerts.book, &quiet);
    const struct alert *alert = run_alerts(46);
    ck_assert_str_eq(alert->rule, "backlog-filling");
    ck_assert_ptr_nonnull(
        alert_book_acknowledge(&admin.alerts.book, span_from_text(alert->id), rig.now.wall));
    ck_assert_int_ne(run_alerts(0)->acknowledged_at.ns, 0);
    admin.admin.started.mono.ns = _i == 1 ? rig.now.mono.ns : 0;
    ck_assert_int_eq(run_alerts(6)->acknowledged_at.ns != 0, _i == 1);
    ck_assert_ptr_nonnull(strstr(alert->message, "also affected"));
    alert_book_destroy(&admin.alerts.book);
    findings_destroy(&admin.alerts.findings);
}

TEST(the_partner_hears_of_sent_publications_that_expire_for_lack_of_its_subscriber)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "ab");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    /* Both have gone to a bridge of the partner that never confirmed them. */
    LIST_EACH (struct kept_stream, stream, &us()->keep.streams, in_all) {
        stream->sent_end = stream->spool.next.number;
    }
    pass(SEC_NS);
    publish("c");
    pass(54 * SEC_NS);
    run(5);
    ck_assert_ptr_nonnull(strstr(text_of("publications-lost", "cause"), "uncertain"));
    ck_assert_ptr_nonnull(strstr(text_of("publications-lost", "remedy"), "subscriber running"));
    ck_assert(bridge_link(us(), TO_EU)->topics.export_fails);
    findings_destroy(&admin.alerts.findings);
}

TEST(a_backlog_that_catches_up_keeps_the_party_that_has_filled_it)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "ab");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    pass(45 * SEC_NS);
    run(2);
    ck_assert_str_eq(text_of("backlog-filling", "party"), "partner_cluster");
    send_interest("a.#");
    run(4);
    ck_assert_ptr_nonnull(strstr(text_of("backlog-filling", "cause"), "catching up"));
    ck_assert_str_eq(text_of("backlog-filling", "party"), "partner_cluster");
    findings_destroy(&admin.alerts.findings);
}

/* Row 0: the link has broken. Row 1: it has not been up since the start, so its session has no cause. */
TEST_LOOP(a_backlog_that_has_aged_before_the_start_is_no_fault_of_the_path, 0, 2)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1m}, ") "}\n", "ab");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    tell_interest("a.#");
    rig_disconnect(&rig, far[TO_EU], SPAN("reset"));
    pass(45 * SEC_NS);
    if (_i == 1) {
        bridge_session(us(), TO_EU)->protocol.stats.last_cause = CONN_CAUSE_NONE;
    }
    run(2);
    ck_assert_str_eq(text_of("backlog-filling", "party"), _i == 0 ? "path" : "bridge");
    findings_destroy(&admin.alerts.findings);
}

TEST(a_loss_is_not_dated_from_an_earlier_one_of_another_kind)
{
    open_with_backlog("topics: {export: " RULES_OF("all", "a.*", "keep: {for: 1h}, ") "}\n", "");
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    uint64_t *results = bridge_session(us(), TO_EU)->topics.counters[POLICY_EXPORT].results;
    run(1);
    results[TOPIC_UNCERTAIN]++;
    pass(20 * SEC_NS);
    run(5);
    results[TOPIC_RATE_LIMITED]++;
    run(1);
    ck_assert_ptr_nonnull(strstr(text_of("publications-lost", "cause"), "limits.rate"));
    struct wall since = { 0 };
    ck_assert_int_eq(value_read_time(text_of("publications-lost", "since"), &since), VALUE_OK);
    ck_assert_int_eq(since.ns, rig.now.wall.ns);
    findings_destroy(&admin.alerts.findings);
}
