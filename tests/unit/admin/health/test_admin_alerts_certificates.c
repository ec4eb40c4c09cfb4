/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_alerts_certificates.c - the alerts of certificates, authorities and revocation lists that end. */
#include "tests/support/alerts_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_world)

static void
list_expired_shared_certificate(
    void *self, enum runtime_certificate_use use, tls_visit_expiry visit, void *owner)
{
    (void)self;
    (void)use;
    visit(owner, &(struct tls_expiry){ TLS_ITEM_CERTIFICATE, .end = { 1 } });
    visit(owner, &(struct tls_expiry){ TLS_ITEM_CERTIFICATE, "ap", .end = { INT64_MAX } });
}

TEST(an_expired_shared_certificate_is_not_blamed_for_a_link_with_its_own)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_us.admin.source.list_expiries = list_expired_shared_certificate;
    judge();
    findings_begin_round(&admin_us, rig->now);
    ck_assert(findings_has_expired_certificate(&admin_us.alerts.findings, SPAN("eu")));
    ck_assert(!findings_has_expired_certificate(&admin_us.alerts.findings, SPAN("ap")));
}

static struct tls_expiry expiry;

static void
list_expiry(void *owner, enum runtime_certificate_use use, tls_visit_expiry visit, void *visitor)
{
    (void)owner;
    if (use == RUNTIME_CERTIFICATE_LINKS) {
        visit(visitor, &expiry);
    }
}

TEST(a_short_certificate_of_a_peer_alerts_in_its_last_tenth)
{
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){ .link = "eu",
        .of_peer = true,
        .start = rig->now.wall,
        .end = wall_after(rig->now.wall, 100 * SEC_NS) };
    pass_with_node(80);
    judge();
    expect_state("(none)", "");
    pass_with_node(10);
    judge();
    expect_state("firing", "the partner's side of link eu");
    char *text = metrics_text();
    ck_assert(has_line(text, "mpreg_chain_expiry_seconds{use=\"links\",link=\"eu\",side=\"peer\","
                             "kind=\"certificate\"} 8"));
    ck_assert(has_line(text, "mpreg_chain_lifetime_seconds{use=\"links\",link=\"eu\",side=\"peer\","
                             "kind=\"certificate\"} 100"));
    free(text);

    /* The connection has ended and the link is still up: only its authority file is listed. */
    expiry.of_authority_file = true;
    expiry.end = wall_after(rig->now.wall, 100000 * SEC_NS);
    judge();
    expect_state("firing", "the partner's side of link eu");
    expiry.of_authority_file = false;
    judge();
    expect_state("resolved", "the partner's side of link eu");
}

/* Row 0: the authority is in our chain. Row 1: it is only in the file of trusted ones. */
TEST_LOOP(our_expired_authority_counts_as_our_expired_certificate, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){ TLS_ITEM_AUTHORITY, .of_authority_file = _i == 1, .end = { 1 } };
    judge();
    findings_begin_round(&admin_us, rig->now);
    ck_assert(findings_has_expired_certificate(&admin_us.alerts.findings, SPAN("eu")) == (_i == 0));
}

/* Row 0: our certificate. Row 1: a revocation list. No connection has failed yet, as after a start. */
TEST_LOOP(a_link_that_is_down_names_our_expired_files, 0, 2)
{
    const char *fault =
        _i == 0 ? "our certificate has expired" : "a CRL in our crl_file has expired";
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){ _i == 0 ? TLS_ITEM_CERTIFICATE : TLS_ITEM_REVOCATIONS,
        .start = { 1 }, .end = { 2 } };
    judge();
    judge();
    expect_state("firing", fault);
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, rig->now.wall);
    ck_assert_ptr_nonnull(strstr(text_at(verdict, "text"), fault));
    ck_assert_str_eq(text_at(verdict, "party"), "bridge");
    json_decref(verdict);
}

TEST(the_end_of_a_revocation_list_is_not_that_of_its_issuer)
{
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){ .link = "eu",
        .of_peer = true,
        .kind = TLS_ITEM_REVOCATIONS,
        .name = "CN=issuer",
        .end = wall_after(rig->now.wall, 100 * SEC_NS) };
    judge();
    expect_state("firing", "The revocation list of CN=issuer expires at ");
    expect_state("firing", "(link eu)");
}

TEST(a_certificate_is_told_of_before_it_ends)
{
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    join_both();
    judge();
    expect_state("(none)", "");
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){ .kind = TLS_ITEM_AUTHORITY, .name = "CN=ca" };
    expiry.end = wall_after(rig->now.wall, 8 * 24 * 3600 * SEC_NS);
    judge();
    expect_state("(none)", "");
    expiry.end = wall_after(rig->now.wall, 6 * 24 * 3600 * SEC_NS);
    judge();
    expect_state("firing", "CN=ca expires at ");
}

TEST_LOOP(an_overdue_renewal_says_whether_the_certificate_has_expired, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){ .kind = TLS_ITEM_CERTIFICATE, .name = "CN=us-1" };
    expiry.end.ns = rig->now.wall.ns + (_i == 0 ? 100 : -100) * (int64_t)SEC_NS;
    judge();
    expect_state("firing", _i == 0 ? "in use and expires at " : "in use and expired at ");
}

/* Row 0: the link is silenced. Row 1: the end is further off than the list of findings looks. */
TEST_LOOP(a_rule_alerts_for_a_certificate_without_an_open_finding, 0, 2)
{
    constexpr uint64_t day_ns = 86400 * SEC_NS;
    begin(CONDITION_CERTIFICATE, 90 * day_ns, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){
        .link = "eu", .of_peer = true, .end = wall_after(rig->now.wall, (_i == 0 ? 1 : 60) * day_ns)
    };
    const struct silence silence = { .id = "a",
        .kind = "partner",
        .name = SPAN("eu"),
        .until_ms = rig->now.wall.ns / (int64_t)MS_NS + 60000 };
    ck_assert(_i == 1 || admin_silences_insert(&admin_us.alerts.silences, &silence));
    judge();
    expect_state("firing", "");
    FINDINGS_EACH (item, &admin_us.alerts.findings) {
        ck_assert_int_lt(item->severity, FINDING_SEVERITY_WARNING);
    }
}

TEST(the_acknowledgement_of_a_rules_alert_reaches_its_finding)
{
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){
        .link = "eu", .of_peer = true, .end = wall_after(rig->now.wall, 100 * SEC_NS)
    };
    for (int is_known = 0; is_known <= 1; is_known++) {
        judge();
        json_t *json = asked("/v1/findings", "");
        ck_assert_str_eq(text_at(json, "findings.0.id"), "certificate-expiring");
        ck_assert_str_eq(
            text_at(json, "findings.0.severity"), is_known ? "acknowledged" : "warning");
        json_decref(json);
        const struct alert *alert = alert_next(&admin_us.alerts.book.now, NULL);
        ck_assert_ptr_nonnull(alert_book_acknowledge(
            &admin_us.alerts.book, span_from_text(alert->id), rig->now.wall));
    }
}

static void
list_expiry_twice(
    void *owner, enum runtime_certificate_use use, tls_visit_expiry visit, void *visitor)
{
    list_expiry(owner, use, visit, visitor);
    list_expiry(owner, use, visit, visitor);
}

TEST(an_acknowledgement_covers_no_other_certificate)
{
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry_twice;
    expiry = (struct tls_expiry){ .link = "eu",
        .of_peer = true,
        .name = "CN=eu-1",
        .end = wall_after(rig->now.wall, 100 * SEC_NS) };
    judge_with_node(20);
    const struct alert *alert = alert_next(&admin_us.alerts.book.now, NULL);
    ck_assert_ptr_null(strstr(alert->message, "also affected"));
    (void)alert_book_acknowledge(&admin_us.alerts.book, span_from_text(alert->id), rig->now.wall);
    judge_with_node(2);
    ck_assert_int_ne(alert->acknowledged_at.ns, 0);
    strcpy(expiry.name, "CN=eu-2");
    judge_with_node(2);
    ck_assert_int_eq(alert->acknowledged_at.ns, 0);
    ck_assert_ptr_nonnull(strstr(told, "CN=eu-2 expires"));
}

static void
list_cluster_expiry(
    void *owner, enum runtime_certificate_use use, tls_visit_expiry visit, void *visitor)
{
    (void)owner;
    if (use == RUNTIME_CERTIFICATE_CLUSTER) {
        visit(visitor, &expiry);
    }
}

/* Row 0: the certificate is valid. Row 1: it has expired. */
TEST_LOOP(a_lost_cluster_is_our_fault_if_our_certificate_for_it_has_expired, 0, 2)
{
    begin(CONDITION_LINK_DOWN, 0, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_cluster_expiry;
    expiry = (struct tls_expiry){ TLS_ITEM_CERTIFICATE, .end = { _i == 0 ? INT64_MAX : 1 } };
    judge_with_node(3);
    rig_pass(rig, 60 * SEC_NS);
    judge();
    json_t *json = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(json, "findings.0.id"), "cluster-lost");
    ck_assert_str_eq(text_at(json, "findings.0.party"), _i == 0 ? "cluster" : "bridge");
    json_decref(json);
}

TEST(a_break_does_not_date_a_partners_certificate_anew)
{
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    join_both();
    admin_us.admin.source.list_expiries = list_expiry;
    const struct tls_expiry ending = {
        .link = "eu", .of_peer = true, .end = wall_after(rig->now.wall, 100 * SEC_NS)
    };
    expiry = ending;
    judge();
    json_t *before = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(before, "findings.0.id"), "certificate-expiring");
    json_t *began = admin_time((struct wall){ ending.end.ns - 7 * 86400 * (int64_t)SEC_NS });
    ck_assert_str_eq(text_at(before, "findings.0.since"), json_string_value(began));
    json_decref(began);
    expiry = (struct tls_expiry){ .end = { INT64_MAX } };
    pass_with_node(10);
    judge();
    expiry = ending;
    judge();
    json_t *after = asked("/v1/findings", "");
    ck_assert_str_eq(text_at(after, "findings.0.since"), text_at(before, "findings.0.since"));
    json_decref(before);
    json_decref(after);
}

/* In row 1 the session can resume, so its bridge still counts as up in the first second. */
TEST_LOOP(the_alert_of_a_partners_certificate_outlasts_the_restart_of_its_bridge, 0, 2)
{
    const struct rig_link places[] = { { .federation = "eu" } };
    rig->resume_window_ns = _i == 1 ? 30 * SEC_NS : 0;
    rig->max_bridges = 2;
    uint32_t hub = rig_add_bridge(rig, "ap", places, COUNT_OF(places));
    admin_us.bridge = rig->bridges[hub].bridge;
    begin(CONDITION_CERTIFICATE, 7 * 24 * 3600 * SEC_NS, LINK_WINDOW_5_MINUTES);
    rig_start(rig);
    rig_far_join(rig, hub, "eu", "eu-1");
    uint32_t second = rig_far_join(rig, hub, "eu", "eu-2");
    admin_us.admin.source.list_expiries = list_expiry;
    expiry = (struct tls_expiry){
        .link = "eu", .of_peer = true, .end = wall_after(rig->now.wall, 1000 * SEC_NS)
    };
    judge();
    rig_pass(rig, SEC_NS / 2);
    rig_disconnect(rig, second, SPAN("stopped"));
    rig_pass(rig, SEC_NS / 2);
    expiry.end.ns = INT64_MAX;
    admin_alerts_notice(&admin_us, rig->now);
    ck_assert_int_eq(rig_link_stats(rig, hub, 0).bridges_up, 1 + _i);
    expect_state("firing", "the partner's side of link eu");
    /* It returns with a renewed certificate. */
    rig_far_join(rig, hub, "eu", "eu-2");
    judge();
    expect_state("resolved", "the partner's side of link eu");
}
