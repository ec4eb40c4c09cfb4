/* SPDX-License-Identifier: Apache-2.0 */
/* test_lost_functions.c - the alert of a lost function ends only by its return or an operator. */
#include "admin/stability/timeline.h"
#include "core/member/member_state.h"
#include "tests/support/check_failed.h"
#include "tests/support/flow_steps.h"
#include "tests/support/test.h"

TEST_FIXTURE(set_up, close_flows)

static struct rib_facts offer;

static void
provide(const char *version)
{
    offer = (struct rib_facts){ .name = "a.f", .version = version };
    rig_peer_offer(&rig, nodes[AP], offer);
    watch(3);
}

/* Row 0: the callers ask for the function. Row 1: they ask for its version 1. */
static void
use(int row)
{
    provide("1.0.0");
    call("a.f", 1, NULL);
    if (row == 1) {
        (void)requirements_count(
            &admin.state->requirements, SPAN("a.f"), SPAN("<2.0.0"), &NO_TEXTS, rig.now.mono);
    }
    watch(1);
}

static void
lose(int row)
{
    const struct rib_facts first = offer;
    if (row == 1) {
        provide("2.0.0");
    }
    rig_peer_retract(&rig, nodes[AP], first);
    watch(15);
}

static void
begin_loss(int row)
{
    open_flows();
    use(row);
    lose(row);
    ck_assert(fires("function-lost"));
}

static json_t *
store_uses(uint32_t hours_ago)
{
    struct buf text;
    buf_init(&text, &admin.state->mem, SIZE_MAX);
    stored_uses_write(
        admin.state, &text, (struct wall){ rig.now.wall.ns - (int64_t)(hours_ago * USE_HOUR_NS) });
    json_t *stored = admin_parse(buf_span(&text));
    buf_destroy(&text);
    return stored;
}

static void
restart_with(json_t *stored)
{
    restart_admin();
    stored_uses_restore(admin.state, stored, rig.now);
    json_decref(stored);
    watch(15);
}

static void
acknowledge(void)
{
    ck_assert_ptr_nonnull(alert_book_acknowledge(
        &admin.alerts.book, admin_get_span(find_finding("function-lost"), "alert"), rig.now.wall));
    watch(1);
}

static bool
is_down_in_record(void)
{
    struct period outage;
    return timeline_find_outage(
        admin.record, record_find_import(admin.record, SPAN("a.f")), &outage);
}

TEST_LOOP(a_loss_outlasts_weeks_and_a_restart_and_ends_with_the_return, 0, 2)
{
    begin_loss(_i);
    skip_hours(500);
    ck_assert(fires("function-lost"));
    restart_with(store_uses(72));
    ck_assert(fires("function-lost"));
    expect_verdict("a.f");
    provide("1.0.0");
    ck_assert(!fires("function-lost"));
    /* No call has followed, but its callers have had no time for one. */
    lose(0);
    ck_assert(fires("function-lost"));
}

/* The rules for Prometheus read the findings, and would resolve the alert without one. */
TEST(the_finding_of_a_loss_outlasts_a_break_of_its_link)
{
    begin_loss(0);
    watch(20);
    cut(US, HUB);
    watch(15);
    ck_assert_ptr_nonnull(find_finding("link-down"));
    ck_assert_ptr_nonnull(find_finding("function-lost"));
}

TEST_LOOP(an_acknowledged_loss_ends_within_an_hour_and_covers_no_later_one, 0, 2)
{
    begin_loss(_i);
    acknowledge();
    restart_with(store_uses(0));
    expect_verdict("only acknowledged");
    skip_hours(1);
    expect_verdict("no problem");
    use(_i);
    lose(0);
    expect_verdict("a.f");
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "severity"), "failed");
}

/* This bridge's own list stands for that of a sibling, which was acknowledged while this one was down. */
TEST_LOOP(the_acknowledgement_of_a_sibling_counts, 0, 2)
{
    begin_loss(_i);
    json_t *stored = store_uses(0);
    acknowledge();
    json_t *flows = flows_describe(&admin, rig.now.mono);
    restart_with(stored);
    admin.siblings.slots[0] =
        (struct admin_sibling){ .flows = flows, .seen_at = rig.now.mono, .entry = json_object() };
    watch(1);
    expect_verdict("only acknowledged");
    skip_hours(1);
    ck_assert(!fires("function-lost"));
    use(_i);
    lose(0);
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "severity"), "failed");
}

TEST(a_loss_outlasts_the_sibling_that_carried_the_calls)
{
    begin_loss(0);
    json_t *flows = flows_describe(&admin, rig.now.mono);
    restart_admin();
    admin.siblings.slots[0] =
        (struct admin_sibling){ .flows = flows, .seen_at = rig.now.mono, .entry = json_object() };
    json_t *again = json_deep_copy(flows);
    watch(15);
    skip_hours(30);
    ck_assert(fires("function-lost"));
    /* Nor does the return of that sibling resolve the alert. */
    json_decref(admin.siblings.slots[0].flows);
    json_decref(admin.siblings.slots[0].entry);
    admin.siblings.slots[0] = (struct admin_sibling){ .flows = again,
        .seen_at = rig.now.mono,
        .entry = json_pack("{s:{s:{s:{s:b}}}}", "partners", "hub", "working", "0", true) };
    watch(5);
    ck_assert(fires("function-lost"));
}

static const struct {
    const char *kind;
    const char *name;
    uint32_t hours;
    bool retires;
} silences[] = {
    { "function", "a.f", 2, true },
    { "function", "hub:import:a.f", 2, true },
    { "function", "a.f", 0, false },
    { "partner", "hub", 2, false },
    { "bridge", "us-1", 2, false },
};

TEST_LOOP(only_a_silence_of_the_function_for_over_an_hour_retires_it, 0, COUNT_OF(silences))
{
    begin_loss(0);
    ck_assert(admin_silences_insert(
        &admin.alerts.silences, &(struct silence){ "s", silences[_i].kind,
                                    span_from_text(silences[_i].name), .until_ms = INT64_MAX }));
    admin_silences_update(&admin, rig.now.wall);
    watch(5);
    skip_hours(silences[_i].hours);
    ck_assert(admin_silences_cancel(&admin.alerts.silences, "s"));
    admin_silences_update(&admin, rig.now.wall);
    watch(1);
    skip_hours(3);
    ck_assert(fires("function-lost") != silences[_i].retires);
    ck_assert(is_down_in_record() != silences[_i].retires);
}

TEST(a_function_whose_callers_have_left_goes_without_an_alert)
{
    open_flows();
    use(0);
    skip_hours(2);
    lose(0);
    expect_verdict("no problem");
}

TEST(damaged_items_of_the_stored_uses_are_skipped)
{
    begin_loss(0);
    json_t *stored = store_uses(0);
    json_t *damaged =
        admin_parse(SPAN("[7,[],[[-1,\"\"],-1,7,\"hub\",\"<<\"],[[0,0,0,0,0,0,4294967295,9,0,"
                         "9223372036854775807],1,9223372036854775807,\"x\",\"\",1,2,3,4,5]]"));
    ck_assert_int_eq(json_array_extend(json_object_get(stored, "functions"), damaged), 0);
    ck_assert_int_eq(json_object_set_new(stored, "requirements", damaged), 0);
    restart_with(stored);
    ck_assert_uint_eq(admin.state->uses.by_names.count, 1);
    ck_assert(fires("function-lost"));
}

TEST(an_acknowledgement_does_not_end_the_recorded_downtime)
{
    begin_loss(0);
    acknowledge();
    skip_hours(2);
    ck_assert(!fires("function-lost") && is_down_in_record());
}

/* Row 0 is a batch worker, and row 1 a service with slow deployments. In row 2 our rule ends the worker's function. */
TEST_LOOP(a_function_that_usually_comes_and_goes_raises_no_alert, 0, 3)
{
    open_flows();
    for (int run = 0; run < 2; run++) {
        use(0);
        watch(_i == 1 ? 90 : 0);
        lose(0);
        ck_assert(fires("function-lost"));
        watch(20);
    }
    use(0);
    if (_i == 2) {
        (void)plant(OUR_RULE);
        watch(1);
    }
    lose(0);
    ck_assert(fires("function-lost") == (_i != 0));
}

TEST(a_lost_export_does_not_name_a_member_that_left_later)
{
    open_flows();
    move_admin(AP);
    use(0);
    lose(0);
    struct rig_peer *other = rig_peer_join(&rig, AP, "ws://other:1");
    watch(2);
    rig_peer_leave(&rig, other);
    rig_disconnect(&rig, other->conn, SPAN("stopped"));
    watch(1);
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "is gone") != NULL && strstr(cause, "member") == NULL, "%s", cause);
}

TEST(our_limit_has_the_fault_if_it_keeps_a_function_from_returning)
{
    begin_loss(0);
    set_policy(US, TO_HUB,
        "import: {limits: {functions: {max: 1, action: block}}, rules: [{id: all, action: "
        "accept}]}\n");
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = "a.g" });
    watch(3);
    provide("1.0.0");
    expect_verdict("The fault is in our bridge us-1");
    expect_verdict("our import limit rejects it");
}

/* In row 1 the local function was there first, and the import has only stood in for it. */
TEST_LOOP(a_local_function_that_displaces_an_import_in_use_is_named, 0, 2)
{
    const struct rib_facts local = { .name = "a.f", .version = "1.0.0" };
    open_flows();
    if (_i == 1) {
        rig_peer_offer(&rig, nodes[US], local);
        provide("1.0.0");
        rig_peer_retract(&rig, nodes[US], local);
    }
    use(0);
    rig_peer_offer(&rig, nodes[US], local);
    watch(3);
    expect_verdict(_i == 0 ? "The fault is in our cluster: Import a.f" : "no problem");
    rig_peer_retract(&rig, nodes[US], local);
    watch(3);
    expect_verdict("no problem");
}

TEST(a_function_stays_in_use_through_a_long_outage_of_its_link)
{
    open_flows();
    use(0);
    cut(US, HUB);
    lose(0);
    skip_hours(3);
    LIST_EACH (struct function_use, used, &admin.state->uses.all, in_all) {
        ck_assert_uint_gt(used->clock.left_ns, 0);
    }
    ck_assert_uint_eq(admin.state->uses.by_names.count, 1);
}

TEST(a_silence_retires_a_loss_that_was_acknowledged)
{
    begin_loss(0);
    acknowledge();
    ck_assert(admin_silences_insert(&admin.alerts.silences,
        &(struct silence){ "s", "function", SPAN("a.f"), .until_ms = INT64_MAX }));
    admin_silences_update(&admin, rig.now.wall);
    skip_hours(2);
    ck_assert(!is_down_in_record());
}

TEST(a_missed_function_stays_in_use_for_the_report)
{
    begin_loss(0);
    struct record_subject *function = record_find_import(admin.record, SPAN("a.f"));
    function->last_used_day = function->first_used_day = 1;
    watch(2);
    ck_assert_int_eq(function->last_used_day, admin.record->now_ms / RECORD_DAY_MS);
}

TEST(a_version_that_callers_miss_is_in_use_for_the_report)
{
    begin_loss(1);
    const struct record_key key = { RECORD_IMPORT, SPAN("hub"), SPAN("a.f"), SPAN("1.0.0") };
    ck_assert_uint_ne(record_find(admin.record, &key)->last_used_day, 0);
}

TEST(a_lost_version_outlasts_the_sibling_that_carried_the_calls)
{
    open_flows();
    (void)requirements_count(
        &admin.state->requirements, SPAN("a.f"), SPAN(">=1.0.0"), &NO_TEXTS, rig.now.mono);
    use(1);
    lose(1);
    json_t *flows = flows_describe(&admin, rig.now.mono);
    restart_admin();
    /* Other callers fail over to this bridge, which is no move to another version. */
    (void)requirements_count(
        &admin.state->requirements, SPAN("a.f"), SPAN(">=1.0.0"), &NO_TEXTS, rig.now.mono);
    admin.siblings.slots[0] =
        (struct admin_sibling){ .flows = flows, .seen_at = rig.now.mono, .entry = json_object() };
    watch(15);
    skip_hours(30);
    ck_assert(fires("function-lost"));
    expect_verdict("version <2.0.0");
    provide("1.0.0");
    ck_assert(!fires("function-lost"));
}

TEST_LOOP(a_sibling_inherits_a_loss_unless_that_is_acknowledged, 0, 2)
{
    begin_loss(0);
    if (_i == 1) {
        acknowledge();
    }
    json_t *flows = flows_describe(&admin, rig.now.mono);
    stop_admin();
    start_admin();
    admin.siblings.slots[0] =
        (struct admin_sibling){ .flows = flows, .seen_at = rig.now.mono, .entry = json_object() };
    watch(30);
    ck_assert(fires("function-lost") == (_i == 0));
}

TEST(a_deferral_does_not_end_the_loss_of_an_export)
{
    open_flows();
    move_admin(AP);
    use(0);
    lose(0);
    struct member *member = bridge_member(admin.bridge);
    member->rounds.rounds_behind = 10;
    member->rounds.is_covered = true;
    run_round();
    ck_assert_int_eq(cluster_verdict(member), CLUSTER_DEFERRED);
    ck_assert(fires("function-lost"));
}

/* Row 0: the sibling misses another member. Row 1: the same one. Row 2: the same one, but it defers to a third bridge too. */
TEST_LOOP(a_deferral_covers_no_member_that_the_working_sibling_misses_too, 0, 3)
{
    open_flows();
    admin.siblings.slots[0].entry = json_pack("{s:s,s:[{s:s,s:s},{s:s,s:s}]}", "bridge", "us-2",
        "findings", "id", "member-silent", "subject", _i == 0 ? "ws://other:1" : "ws://gone:1",
        "id", _i == 2 ? "deferred" : "link-flaps", "subject", "us-2");
    struct member *member = bridge_member(admin.bridge);
    member->rounds.rounds_behind = 10;
    member->rounds.is_covered = true;
    findings_begin_round(&admin, rig.now);
    findings_recall_member(&admin.alerts.findings, SPAN("ws://gone:1"));
    findings_end_round(&admin);
    run_round();
    const struct alert *alert = alert_next(&admin.alerts.book.now, NULL);
    ck_assert_str_eq(alert->subject, "ws://gone:1");
    ck_assert_str_eq(alert->severity, _i == 1 ? "critical" : "warning");
    json_decref(admin.siblings.slots[0].entry);
    admin.siblings.slots[0].entry = NULL;
}

TEST(our_limit_has_the_fault_if_it_closes_the_link)
{
    open_flows();
    use_function("a.f");
    set_policy(US, TO_HUB,
        "import: {limits: {functions: {max: 1, action: disable}}, rules: [{id: all, action: "
        "accept}]}\n");
    rig_peer_offer(&rig, nodes[AP], (struct rib_facts){ .name = "a.g" });
    for (int i = 0; i < 25; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        watch(1);
    }
    expect_verdict("The fault is in our bridge us-1");
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "party"), "bridge");
    ck_assert_uint_eq(record_find_link(admin.record, SPAN("hub"))->prunes[PRUNE_LINK_DOWN], 0);
    ck_assert_uint_gt(record_find_link(admin.record, SPAN("hub"))->prunes[PRUNE_LIMIT_EXCEEDED], 0);
    set_policy(US, TO_HUB, PASSES("import", "a.*", ""));
    watch(10);
    ck_assert_str_eq(admin_get_text(find_finding("calls-refused"), "party"), "bridge");
}

/* Row 0 is an import, and row 1 an export. */
TEST_LOOP(the_prune_by_our_policy_names_the_rule_that_rejects, 0, 2)
{
    open_flows();
    move_admin(_i == 0 ? US : AP);
    use(0);
    set_policy(admin_site, TO_HUB,
        _i == 0 ? "import: {rules: [{id: oops, action: reject}]}\n"
                : "export: {rules: [{id: oops, action: reject}]}\n");
    watch(2);
    ck_assert(
        span_is(rib_newest_event(bridge_rib(admin.bridge), RIB_EVENT_PRUNED)->rule_id, "oops"));
}

/* The cluster works on with another member, and the roster forgets this one together with its export. */
TEST(a_silent_member_keeps_its_alert_until_its_export_returns)
{
    open_flows();
    move_admin(AP);
    struct rig_peer *other = rig_peer_join(&rig, AP, "ws://other:1");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "a.f" });
    serve(other);
    watch(2);
    (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
    rig_peer_answer(&rig, other, rig_peer_called(&rig, other), true, SPAN("1"));
    watch(20);
    rig_disconnect(&rig, other->conn, SPAN("timed out"));
    watch(120);
    ck_assert(fires("member-silent") && !fires("function-lost"));
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "member ws://other:1 was lost") != NULL, "%s", cause);
    provide("1.0.0");
    watch(15);
    ck_assert(!fires("member-silent"));
}

TEST(an_export_names_a_killed_member_that_the_roster_has_forgotten)
{
    open_flows();
    move_admin(AP);
    struct rig_peer *other = rig_peer_join(&rig, AP, "ws://other:1");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "a.f" });
    serve(other);
    watch(2);
    (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
    rig_peer_answer(&rig, other, rig_peer_called(&rig, other), true, SPAN("1"));
    serve(other);
    rig_disconnect(&rig, other->conn, SPAN("killed"));
    watch(80);
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "member ws://other:1 was lost") != NULL, "%s", cause);
}

TEST(a_bystander_that_has_left_does_not_keep_a_loss_from_being_acknowledged)
{
    open_flows();
    move_admin(AP);
    struct rig_peer *idle = rig_peer_join(&rig, AP, "ws://idle:1");
    struct rig_peer *other = rig_peer_join(&rig, AP, "ws://other:1");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "a.f" });
    serve(other);
    watch(2);
    (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
    rig_peer_answer(&rig, other, rig_peer_called(&rig, other), true, SPAN("1"));
    for (int i = 0; i < 20; i++) {
        serve(idle);
        watch(1);
    }
    rig_disconnect(&rig, idle->conn, SPAN("killed"));
    rig_disconnect(&rig, other->conn, SPAN("timed out"));
    watch(120);
    ck_assert_ptr_nonnull(
        strstr(admin_get_text(find_finding("function-lost"), "cause"), "ws://idle:1"));
    ck_assert_ptr_nonnull(alert_book_acknowledge(
        &admin.alerts.book, admin_get_span(find_finding("member-silent"), "alert"), rig.now.wall));
    watch(2);
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "severity"), "acknowledged");
}

TEST(an_export_names_each_member_that_was_lost_with_it)
{
    open_flows();
    move_admin(AP);
    struct rig_peer *idle = rig_peer_join(&rig, AP, "ws://idle:1");
    struct rig_peer *other = rig_peer_join(&rig, AP, "ws://other:1");
    rig_peer_offer(&rig, other, (struct rib_facts){ .name = "a.f" });
    serve(idle);
    serve(other);
    watch(2);
    (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
    rig_peer_answer(&rig, other, rig_peer_called(&rig, other), true, SPAN("1"));
    watch(20);
    rig_disconnect(&rig, idle->conn, SPAN("timed out"));
    rig_disconnect(&rig, other->conn, SPAN("timed out"));
    watch(120);
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "ws://idle:1") != NULL && strstr(cause, "ws://other:1") != NULL &&
                      strstr(cause, "were lost at that time") != NULL,
        "%s", cause);
}

/* The other member runs, as its descriptors show, but has never had a connection with the bridge. */
TEST(a_member_that_has_long_been_disconnected_is_not_blamed_for_a_loss)
{
    open_flows();
    move_admin(AP);
    use(0);
    for (int i = 0; i < 30; i++) {
        rig_peer_tell_of_node(&rig, nodes[AP], SPAN("ws://other:1"));
        if (i == 20) {
            ck_assert(fires("member-disconnected"));
            rig_peer_retract(&rig, nodes[AP], offer);
        }
        watch(10);
    }
    ck_assert(fires("function-lost"));
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "was lost at that time") == NULL, "%s", cause);
}

TEST(an_import_whose_id_the_cluster_has_under_another_name_is_reported)
{
    const struct rib_facts local = { .name = "other", .id = "a.f" };
    open_flows();
    rig_peer_offer(&rig, nodes[US], local);
    watch(2);
    provide("1.0.0");
    expect_verdict("conflicts with the cluster's: 1, such as a.f");
    admin.alerts.silences.active = json_pack("{s:b}", "function a.f", true);
    run_round();
    json_decref(admin.alerts.silences.active);
    admin.alerts.silences.active = NULL;
    ck_assert_ptr_null(find_finding("import-conflicts"));
    watch(1);
    ck_assert_ptr_nonnull(find_finding("import-conflicts"));
    rig_peer_retract(&rig, nodes[US], local);
    watch(15);
    ck_assert_ptr_null(find_finding("import-conflicts"));
}

TEST(an_import_that_went_with_its_link_is_not_called_withdrawn)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    cut(AP, HUB);
    watch(200);
    ck_assert_int_eq(bridge_link_command(admin.bridge, UPSTREAM, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    watch(15);
    ck_assert_int_eq(
        bridge_link_command(admin.bridge, UPSTREAM, LINK_VERB_ENABLE), LINK_VERB_TAKEN);
    watch(5);
    const json_t *finding = find_finding_of("function-lost", "ap:import:a.f");
    ck_assert_msg(strstr(admin_get_text(finding, "cause"), "went with a connection") != NULL,
        "got %s", admin_get_text(finding, "cause"));
    ck_assert_str_eq(admin_get_text(finding, "party"), "path");
}

TEST(a_drain_is_not_blamed_while_the_link_of_the_sibling_is_down)
{
    open_flows();
    use_function("a.f");
    ck_assert_int_eq(bridge_link_command(us(), TO_HUB, LINK_VERB_DRAIN), LINK_VERB_TAKEN);
    watch(20);
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "party"), "bridge");
    admin.siblings.slots[0].entry =
        json_pack("{s:s,s:[{s:s,s:s,s:s,s:s}]}", "bridge", "us-2", "findings", "id", "link-down",
            "subject", "hub", "party", "path", "cause", "link hub is down");
    watch(1);
    ck_assert_str_eq(admin_get_text(find_finding("function-lost"), "party"), "path");
    ck_assert_ptr_nonnull(strstr(
        admin_get_text(find_finding("function-lost"), "cause"), "on us-2, link hub is down"));
    json_object_set_new(
        json_array_get(json_object_get(admin.siblings.slots[0].entry, "findings"), 0), "party",
        json_string("bridge"));
    watch(1);
    expect_verdict("in our bridge us-2: Import");
}

TEST(the_alert_of_a_silent_cluster_outlasts_a_break_of_the_link)
{
    open_flows();
    move_admin(HUB);
    use_function("a.f");
    for (int second = 0; second < 220; second++) {
        if (second == 40) {
            cut(AP, HUB);
        } else if (second == 120) {
            rig.bridges[HUB].unreachable = rig.bridges[AP].unreachable = false;
        }
        rig_pass(&rig, SEC_NS);
        serve(nodes[HUB]);
        /* These rounds lack the step that keeps the alerts of a link that is down. */
        for (struct alert *alert = NULL;
             (alert = alert_next(&admin.alerts.book.now, alert)) != NULL;) {
            alert->is_found = bridge_link_stats(admin.bridge, UPSTREAM).state != LINK_UP &&
                              strcmp(alert->condition, "function_lost") == 0;
        }
        admin_state_refresh(&admin);
        run_round();
        ck_assert_msg(second < 35 || fires("partner-unreachable"), "at %d s", second);
    }
    ck_assert_ptr_null(find_finding("link-down"));
}

TEST(the_calls_after_a_loss_are_not_counted_as_those_before_it)
{
    begin_loss(0);
    const struct function_use *lost =
        LIST_FIRST(struct function_use, &admin.state->uses.all, in_all);
    const struct call_error error = { .code = CALL_LINK_DOWN };
    /* Refusals count for the link while an import is only unreachable. */
    struct call_record refused = { .direction = POLICY_IMPORT,
        .session = lost->session,
        .function = SPAN("a.f"),
        .route_id = lost->row->route_id,
        .result = call_result_index(error.code),
        .error = &error };
    for (int i = 0; i < 5; i++) {
        (void)rig_peer_call(&rig, nodes[US], "a.f", "[]");
        refused.started_at = rig.now.mono;
        ck_assert_ptr_nonnull(usage_count(&admin.state->usage, &refused, rig.now));
        watch(1);
    }
    const char *cause = admin_get_text(find_finding("function-lost"), "cause");
    ck_assert_msg(strstr(cause, "is gone after 1 call ") != NULL, "got %s", cause);
}

TEST(acknowledged_losses_share_their_alert_again_after_a_restart)
{
    static const char *const names[] = { "a.f", "a.g" };
    open_flows();
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        use_function(names[i]);
    }
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        rig_peer_retract(&rig, nodes[AP], (struct rib_facts){ .name = names[i] });
    }
    watch(15);
    const struct finding shared = { FINDING_FUNCTION_LOST, SPAN("hub"), .cause = "" };
    const struct alert *alert = findings_standing_of(&admin, &shared).firing;
    ck_assert_ptr_nonnull(
        alert_book_acknowledge(&admin.alerts.book, span_from_text(alert->id), rig.now.wall));
    watch(2);
    json_t *stored = store_uses(0);
    restart_admin();
    json_decref(admin.state->awaited_alerts);
    admin.state->awaited_alerts = json_pack("{s:i}", "function-lost:hub", 1);
    stored_uses_restore(admin.state, stored, rig.now);
    json_decref(stored);
    watch(20);
    ck_assert_ptr_nonnull(findings_standing_of(&admin, &shared).firing);
}

/* `count` imports that were in use, and that nobody offers. */
static void
miss_functions(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        struct reason name;
        reason_set(&name, "a.f%u", i);
        const struct span function = span_from_text(name.text);
        struct function_use *use = function_uses_ensure(&admin.state->uses,
            &(struct function_names){ POLICY_IMPORT, SPAN("hub"), function, function, SPAN_NONE });
        use->calls = 1;
        use_clock_note_call(&use->clock, 0, rig.now.wall);
    }
}

/* Returns the number of its slices. */
static uint32_t
run_sliced_round(void)
{
    uint32_t slices = 0;
    wait_seconds(1);
    do {
        admin_alerts_run_slice(&admin, rig.now, ADMIN_ALERTS_SLICE_LINKS);
        slices++;
    } while (admin.alerts.is_round_open);
    return slices;
}

/* The store updates the uses too, also while a round is open. */
TEST(a_round_goes_on_when_its_last_function_is_forgotten_between_slices)
{
    open_flows();
    admin.admin.source.stats = count_nothing;
    admin.alerts.judge_state = judge_flows;
    miss_functions(5000);
    wait_seconds(1);
    admin_alerts_run_slice(&admin, rig.now, ADMIN_ALERTS_SLICE_LINKS);
    struct function_uses *uses = &admin.state->uses;
    struct list *before = uses->cursor->prev;
    CONTAINER_OF(uses->cursor, struct function_use, in_all)->clock =
        (struct use_clock){ .idle_ns = (USE_HOURS + 1) * USE_HOUR_NS };
    function_uses_update(uses, rig.now);
    ck_assert_uint_eq(uses->by_names.count, 4999);
    ck_assert_ptr_eq(uses->cursor, before);
    ck_assert_uint_eq(run_sliced_round(), 4);
}

TEST(an_acknowledged_loss_keeps_its_count)
{
    open_flows();
    miss_functions(250);
    watch(15);
    const struct finding shared = { FINDING_FUNCTION_LOST, SPAN("hub"), .cause = "" };
    const struct alert *alert = findings_standing_of(&admin, &shared).firing;
    ck_assert_ptr_nonnull(
        alert_book_acknowledge(&admin.alerts.book, span_from_text(alert->id), rig.now.wall));
    watch(5);
    ck_assert_int_eq(strtol(findings_standing_of(&admin, &shared).firing->message, NULL, 10), 250);
}

TEST(many_lost_functions_are_checked_in_slices_and_counted_once)
{
    open_flows();
    admin.admin.source.stats = count_nothing;
    admin.alerts.judge_state = judge_flows;
    miss_functions(5000);
    for (int round = 0; round < 12; round++) {
        ck_assert_uint_eq(run_sliced_round(), 5);
    }
    ck_assert_uint_eq(finding_decode(find_finding_of("function-lost", "hub")).function_count, 5000);
    ck_assert(fires("function-lost"));
}

/* Row 1: a round is open, and has passed its first functions. */
TEST_LOOP(a_fresh_answer_comes_after_the_slices_of_a_new_round, 0, 2)
{
    struct mem mem;
    struct buf body;
    struct http_response response = { .status = 200, .body = &body };
    const struct http_request request = { .path = SPAN("/v1/findings"), .query = SPAN("fresh=1") };
    mem_init(&mem, SIZE_MAX);
    buf_init(&body, &mem, HTTP_RESPONSE_SIZE_MAX);
    open_flows();
    admin.admin.source.stats = count_nothing;
    admin.alerts.judge_state = judge_flows;
    miss_functions(5000);
    for (int round = 0; round < 12; round++) {
        (void)run_sliced_round();
    }
    if (_i == 1) {
        admin_alerts_run_slice(&admin, rig.now, ADMIN_ALERTS_SLICE_LINKS);
    }
    const uint64_t rounds_before = admin.alerts.rounds_ended;
    admin_bridge_serve(&admin, &request, &response);
    ck_assert_uint_eq(admin.alerts.rounds_ended, rounds_before);
    while (response.stream->next(response.stream, &body)) {
    }
    response.stream->release(response.stream);
    ck_assert_uint_eq(admin.alerts.rounds_ended, rounds_before + 1 + (uint64_t)_i);

    json_t *answer = admin_parse(buf_span(&body));
    admin_alerts_run_round(&admin, rig.now);
    json_t *whole = findings_encode_all(&admin);
    ck_assert(json_array_size(whole) > 0 && json_equal(json_object_get(answer, "findings"), whole));
    json_decref(whole);
    json_decref(answer);
    buf_destroy(&body);
}
