/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_topic_health.c - a finding about publications names the party that has caused it. */
#include "admin/views/admin_topics.h"
#include "bridge/state/bridge_state.h"
#include "bridge/topics/coverage/gap_list.h"
#include "tests/support/check_failed.h"
#include "tests/support/listed_findings.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"
#include "tests/support/topics_inside.h"

TEST_FIXTURE(set_up, tear_down)

#define RULES   "topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n"
#define EXPORTS "topics: {export: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n"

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
    const char *found = "";
    findings_begin_round(&admin, rig.now);
    findings_check_topics(&admin, rig.now);
    for (size_t i = 0; i < json_array_size(findings_in(&admin.alerts.findings.notes.open)); i++) {
        const json_t *finding = json_array_get(findings_in(&admin.alerts.findings.notes.open), i);
        if (strcmp(admin_get_text(finding, "id"), id) == 0 &&
            strcmp(admin_get_text(finding, "link"), "eu") == 0) {
            found = admin_get_text(finding, "party");
            count++;
        }
    }
    ck_assert_str_eq(found, party);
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

TEST_LOOP(a_loss_has_the_party_of_its_result_and_direction, 0, COUNT_OF(losses))
{
    begin(true)->counters[losses[_i].direction].results[losses[_i].result]++;
    expect_party("publications-lost", losses[_i].party);
}

static const struct {
    enum gap_cause cause;
    const char *party;
} gaps[] = {
    { GAP_NO_EXPORTER, "bridge" },
    { GAP_LOST_BACKLOG, "bridge" },
    { GAP_SUBSCRIBERS_APART, "cluster" },
    { GAP_MEMBER_DOWN, "cluster" },
    { GAP_MEMBER_SILENT, "cluster" },
    { GAP_MEMBER_APART, "cluster" },
    { GAP_MEMBER_CLOCK, "cluster" },
};

TEST_LOOP(a_gap_has_the_party_of_its_cause, 0, COUNT_OF(gaps))
{
    (void)begin(true);
    gap_list_report(us(), bridge_link(us(), TO_EU),
        (struct stream_gap){
            .from = rig.now.wall, .until = rig.now.wall, .cause = gaps[_i].cause });
    expect_party("publications-lost", gaps[_i].party);
}

TEST(a_gap_is_dated_by_its_beginning_and_not_by_its_discovery)
{
    (void)begin(true);
    const struct wall from = { rig.now.wall.ns - (int64_t)(4 * SEC_NS) };
    gap_list_report(us(), bridge_link(us(), TO_EU),
        (struct stream_gap){ .from = from, .until = rig.now.wall, .cause = GAP_MEMBER_APART });
    findings_begin_round(&admin, rig.now);
    findings_check_topics(&admin, rig.now);
    const json_t *list = findings_in(&admin.alerts.findings.notes.open);
    const char *since = "";
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *finding = json_array_get(list, i);
        if (strcmp(admin_get_text(finding, "id"), "publications-lost") == 0) {
            since = admin_get_text(finding, "since");
        }
    }
    json_t *expected = admin_time(from);
    ck_assert_str_eq(since, json_string_value(expected));
    json_decref(expected);
    findings_end_round(&admin);
    findings_destroy(&admin.alerts.findings);
}

/* A restarted server keeps the route of a publication that came before our subscription. */
TEST(a_gap_has_not_stopped_before_its_end_and_only_warns_meanwhile)
{
    (void)begin(true);
    const struct wall until = { rig.now.wall.ns + (int64_t)(31 * SEC_NS) };
    gap_list_report(us(), bridge_link(us(), TO_EU),
        (struct stream_gap){ .from = rig.now.wall, .until = until, .cause = GAP_MEMBER_DOWN });
    for (int second = 0; second < 35; second++) {
        findings_begin_round(&admin, rig.now);
        findings_check_topics(&admin, rig.now);
        const json_t *finding = json_array_get(findings_in(&admin.alerts.findings.notes.open), 0);
        ck_assert_str_eq(admin_get_text(finding, "id"), "publications-lost");
        ck_assert_int_eq(json_is_true(json_object_get(finding, "stopped")), second >= 31);
        ck_assert_str_eq(admin_get_text(finding, "severity"), second < 31 ? "warning" : "note");
        findings_end_round(&admin);
        pass(SEC_NS);
    }
    findings_destroy(&admin.alerts.findings);
}

TEST(a_subscriber_that_does_not_read_is_a_fault_of_our_cluster)
{
    struct feed_account *feed = &begin(true)->feed;
    feed->queued_size = PUBLICATIONS_QUEUE_MAX;
    expect_party("topics-blocked", "cluster");
    feed->queued_size = 0;
}

TEST(missing_export_rules_are_a_fault_of_the_partners_bridge)
{
    (void)begin(false);
    expect_party("topics-blocked", "partner_bridge");
}

/* ---- Losses on export, over many rounds ---- */

static void
begin_exporting(void)
{
    open_world(EXPORTS);
    admin = (struct admin_bridge){ .bridge = us(), .name = SPAN("us-1"), .federation = SPAN("us") };
    admin.alerts.config = &no_alerts;
}

/* Run a round after `pause_ns`. Returns the party of publications-lost on eu; "": there is no such finding. */
static const char *
party_after(uint64_t pause_ns)
{
    const char *party = "";
    pass(pause_ns);
    findings_begin_round(&admin, rig.now);
    findings_check_topics(&admin, rig.now);
    findings_end_round(&admin);
    const json_t *list = findings_list(&admin.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *finding = json_array_get(list, i);
        if (strcmp(admin_get_text(finding, "id"), "publications-lost") == 0 &&
            strcmp(admin_get_text(finding, "link"), "eu") == 0) {
            party = admin_get_text(finding, "party");
        }
    }
    return party;
}

static void
lose(enum topic_result result)
{
    bridge_session(us(), TO_EU)->topics.counters[POLICY_EXPORT].results[result]++;
}

static const char *
remedy_of_loss(void)
{
    const json_t *list = findings_list(&admin.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(admin_get_text(json_array_get(list, i), "id"), "publications-lost") == 0) {
            return admin_get_text(json_array_get(list, i), "remedy");
        }
    }
    return "";
}

/* The loss comes with the link's return in row 0, and a minute later in row 1. */
TEST_LOOP(the_losses_of_an_outage_keep_its_party_after_the_repair, 0, 2)
{
    begin_exporting();
    (void)party_after(SEC_NS);
    const struct link_outage outage = { PARTY_BRIDGE, rig.now.mono, .until = rig.now.mono };
    pass(_i == 0 ? SEC_NS : 60 * SEC_NS);
    lose(TOPIC_UNCERTAIN);
    findings_begin_round(&admin, rig.now);
    *NOTE(&admin.alerts.findings, link_outage, SPAN("eu")) = outage;
    findings_end_round(&admin);
    ck_assert_str_eq(party_after(0), _i == 0 ? "bridge" : "path");
    findings_destroy(&admin.alerts.findings);
}

/* In row 0 the partner is new, and in row 1 it has been up before. */
TEST_LOOP(publications_for_a_new_partner_are_not_lost, 0, 2)
{
    begin_exporting();
    admin.alerts.findings.knows_partners = _i == 0;
    (void)party_after(0);
    rig_peer_publish(&rig, node,
        (struct fabric_publication){ .published = { .topic = SPAN("a.x"), .payload = SPAN("1") } });
    ck_assert_str_eq(party_after(40 * SEC_NS), _i == 0 ? "" : "path");
    ck_assert_uint_eq(
        bridge_link_topics(us(), TO_EU)->streams.books.results[TOPIC_NO_INTEREST], _i == 0);
    findings_destroy(&admin.alerts.findings);
}

TEST_LOOP(the_losses_of_a_closed_link_are_not_reported_after_its_return_either, 0, 2)
{
    begin_exporting();
    ck_assert_int_eq(
        bridge_link_command(us(), TO_EU, _i == 0 ? LINK_VERB_DISABLE : LINK_VERB_DRAIN),
        LINK_VERB_TAKEN);
    pass(10 * SEC_NS);
    lose(TOPIC_LINK_DOWN);
    ck_assert_str_eq(party_after(SEC_NS), "");
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_ENABLE), LINK_VERB_TAKEN);
    ck_assert_str_eq(party_after(SEC_NS), "");
    lose(TOPIC_LINK_DOWN); /* it was waiting at the return */
    ck_assert_str_eq(party_after(SEC_NS), "");
    ck_assert_str_eq(party_after(60 * SEC_NS), "");
    lose(TOPIC_LINK_DOWN);
    ck_assert_str_eq(party_after(SEC_NS), "path");
    findings_destroy(&admin.alerts.findings);
}

TEST(unconfirmed_publications_of_a_disabled_link_are_not_reported)
{
    begin_exporting();
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    lose(TOPIC_UNCERTAIN);
    ck_assert_str_eq(party_after(SEC_NS), "");
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_ENABLE), LINK_VERB_TAKEN);
    ck_assert_str_eq(party_after(SEC_NS), "");
    ck_assert_str_eq(party_after(60 * SEC_NS), "");
    lose(TOPIC_UNCERTAIN);
    ck_assert_str_eq(party_after(SEC_NS), "path");
    ck_assert_ptr_nonnull(strstr(remedy_of_loss(), "disabled"));
    findings_destroy(&admin.alerts.findings);
}

/* When both siblings are drained, neither knows at first whether the other has sent a publication. */
TEST(unconfirmed_publications_of_a_drained_link_are_not_reported)
{
    begin_exporting();
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    ck_assert_str_eq(party_after(35 * SEC_NS), "");
    lose(TOPIC_UNCERTAIN);
    ck_assert_str_eq(party_after(SEC_NS), "");
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_ENABLE), LINK_VERB_TAKEN);
    ck_assert_str_eq(party_after(SEC_NS), "");
    ck_assert_str_eq(party_after(60 * SEC_NS), "");
    lose(TOPIC_UNCERTAIN);
    ck_assert_str_eq(party_after(SEC_NS), "path");
    findings_destroy(&admin.alerts.findings);
}

static bool
has_loss_stopped_after(uint64_t seconds)
{
    ck_assert_str_eq(party_after(SEC_NS), "bridge");
    ck_assert_str_eq(party_after((seconds - 1) * SEC_NS), "bridge");
    const json_t *list = findings_list(&admin.alerts.findings);
    size_t at = 0;
    while (finding_decode(json_array_get(list, at)).kind != FINDING_PUBLICATIONS_LOST) {
        at++;
    }
    return json_is_true(json_object_get(json_array_get(list, at), "stopped"));
}

TEST(losses_in_bursts_have_not_stopped_between_the_bursts)
{
    begin_exporting();
    lose(TOPIC_RATE_LIMITED);
    ck_assert(has_loss_stopped_after(10));
    for (int burst = 0; burst < 3; burst++) {
        lose(TOPIC_RATE_LIMITED);
        ck_assert(!has_loss_stopped_after(10));
    }
    ck_assert(!has_loss_stopped_after(10));
    ck_assert(has_loss_stopped_after(20));
    lose(TOPIC_RATE_LIMITED);
    ck_assert_msg(has_loss_stopped_after(5), "a later event has its own pauses");
    findings_destroy(&admin.alerts.findings);
}

/* The partner takes a federation's topics from one cluster, and the bridges of another one count theirs as lost with the link up. */
TEST(the_remedy_for_link_down_names_a_second_cluster)
{
    begin_exporting();
    lose(TOPIC_LINK_DOWN);
    (void)party_after(SEC_NS);
    ck_assert_ptr_nonnull(strstr(remedy_of_loss(), "no other cluster has this federation's name"));
    findings_destroy(&admin.alerts.findings);
}

TEST(the_remedy_for_a_large_publication_names_the_limit_of_the_link)
{
    begin_exporting();
    lose(TOPIC_TOO_LARGE);
    ck_assert_str_eq(party_after(SEC_NS), "bridge");
    ck_assert_ptr_nonnull(strstr(remedy_of_loss(), "16 MiB"));
    findings_destroy(&admin.alerts.findings);
}

TEST(the_losses_during_a_silence_are_not_reported_after_it)
{
    begin_exporting();
    admin.alerts.silences.active = json_pack("{s:b}", "link eu", true);
    lose(TOPIC_LINK_DOWN);
    (void)party_after(SEC_NS);
    json_decref(admin.alerts.silences.active);
    admin.alerts.silences.active = NULL;
    ck_assert_str_eq(party_after(SEC_NS), "");
    findings_destroy(&admin.alerts.findings);
}

/* In row 0 the link has just returned. */
TEST_LOOP(the_partner_is_not_told_of_the_losses_of_an_outage, 0, 2)
{
    begin_exporting();
    (void)party_after(0);
    (void)party_after(_i == 0 ? 0 : 20 * SEC_NS);
    lose(TOPIC_LINK_DOWN);
    ck_assert_str_eq(party_after(SEC_NS), "path");
    ck_assert(bridge_link_topics(admin.bridge, 0)->export_fails == (_i == 1));
    findings_destroy(&admin.alerts.findings);
}

/* In row 1 publications expire too, so the link is slow. */
TEST_LOOP(uncertain_publications_on_a_link_that_stays_up_are_the_partners_fault, 0, 2)
{
    begin_exporting();
    (void)party_after(0);
    (void)party_after(40 * SEC_NS);
    lose(TOPIC_UNCERTAIN);
    if (_i == 1) {
        lose(TOPIC_EXPIRED);
    }
    ck_assert_str_eq(party_after(SEC_NS), _i == 0 ? "partner_cluster" : "path");
    ck_assert(bridge_link_topics(admin.bridge, 0)->export_fails == (_i == 1));
    findings_destroy(&admin.alerts.findings);
}

/* In row 0 our rule ends the topic that the partner wants. In row 1 the partner wants another one, and in row 2 it imports none. */
TEST_LOOP(an_exporter_has_stopped_a_topic_only_if_the_partner_still_wants_it, 0, 3)
{
    struct link_interest interest = { .term = 1, .imports = true, .patterns = LIST(T("a.x")) };
    const struct span other = SPAN("b.x");
    open_world(EXPORTS);
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    carry(far[TO_EU], interest);
    rig_peer_publish(&rig, node, (struct fabric_publication){ .published.topic = SPAN("a.x") });
    (void)party_after(SEC_NS);
    if (_i == 0) {
        struct policy *policy = load_policy(
            "topics: {export: {rules: [{id: all, match: {topic: a.y}, action: accept}]}}\n");
        struct policy *policies[] = { policy, policy };
        ck_assert(bridge_reload_begin(
            us(), &(struct reload_request){ .policies = policies, .apply = true, .force = true }));
    } else {
        interest.imports = _i == 1;
        interest.patterns = (struct text_list){ &other, interest.imports };
        carry(far[TO_EU], interest);
    }
    (void)party_after(5 * SEC_NS);
    const json_t *finding = json_array_get(findings_list(&admin.alerts.findings), 0);
    ck_assert_str_eq(admin_get_text(finding, "party_link"), _i == 1 ? "eu" : "");
    expect_party(
        _i == 0 ? "topics-stopped" : "topics-blocked", _i == 2 ? "partner_bridge" : "bridge");
}

TEST(the_removal_of_the_last_export_rule_stops_a_topic_too)
{
    open_world(EXPORTS);
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    carry(far[TO_EU],
        (struct link_interest){ .term = 1, .imports = true, .patterns = LIST(T("a.x")) });
    rig_peer_publish(&rig, node, (struct fabric_publication){ .published.topic = SPAN("a.x") });
    (void)party_after(SEC_NS);
    reload("");
    (void)party_after(5 * SEC_NS);
    expect_party("topics-stopped", "bridge");
}

TEST(the_removal_of_the_last_export_rule_stops_nothing_on_a_disabled_link)
{
    open_world(EXPORTS);
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    carry(far[TO_EU],
        (struct link_interest){ .term = 1, .imports = true, .patterns = LIST(T("a.x")) });
    rig_peer_publish(&rig, node, (struct fabric_publication){ .published.topic = SPAN("a.x") });
    (void)party_after(SEC_NS);
    ck_assert_int_eq(bridge_link_command(us(), TO_EU, LINK_VERB_DISABLE), LINK_VERB_TAKEN);
    reload("");
    (void)party_after(5 * SEC_NS);
    const json_t *list = findings_list(&admin.alerts.findings);
    for (size_t i = 0; i < json_array_size(list); i++) {
        ck_assert_str_ne(admin_get_text(json_array_get(list, i), "id"), "topics-stopped");
    }
    findings_destroy(&admin.alerts.findings);
}

/* Row 0: the partner reports losses before a kept topic loses its subscriber. Row 1: only afterwards. */
TEST_LOOP(a_missing_subscriber_explains_no_earlier_loss_of_the_partner, 0, 2)
{
    (void)begin(true);
    for (int second = 0; second < 30; second++) {
        rig_far_interest(&rig, far[TO_EU],
            (struct link_interest){ .exports = true, .export_fails = _i == 0 || second > 20 });
        pass(SEC_NS);
        findings_begin_round(&admin, rig.now);
        NOTE(&admin.alerts.findings, link_notes, SPAN("eu"))->has_unread_topic = second >= 15;
        findings_check_topics(&admin, rig.now);
        findings_end_round(&admin);
    }
    expect_party("partner-topics-failing", _i == 0 ? "partner_bridge" : "cluster");
}

TEST(a_silenced_export_is_no_stopped_topic_once_it_is_out_of_use)
{
    open_world(EXPORTS);
    admin = (struct admin_bridge){ .bridge = us(), .alerts.config = &no_alerts };
    carry(far[TO_EU],
        (struct link_interest){ .term = 1, .imports = true, .patterns = LIST(T("a.x")) });
    rig_peer_publish(&rig, node, (struct fabric_publication){ .published.topic = SPAN("a.x") });
    (void)party_after(SEC_NS);
    struct policy *policy = load_policy(
        "topics: {export: {rules: [{id: all, match: {topic: a.y}, action: accept}]}}\n");
    struct policy *policies[] = { policy, policy };
    ck_assert(bridge_reload_begin(
        us(), &(struct reload_request){ .policies = policies, .apply = true, .force = true }));
    admin.alerts.silences.active = json_pack("{s:b}", "topic a.x", true);
    (void)party_after(5 * SEC_NS);
    rig.now.mono.ns += 3600 * SEC_NS;
    expect_party("topics-blocked", "bridge");
    json_decref(admin.alerts.silences.active);
}
