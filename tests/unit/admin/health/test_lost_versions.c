/* SPDX-License-Identifier: Apache-2.0 */
/* test_lost_versions.c - an import that has lost the version or resources that its callers ask for. */
#include "admin/health/verdict.h"
#include "tests/support/ledger_world.h"
#include "tests/support/test.h"

TEST_FIXTURE(open_world, close_world)

static void
call_with(const char *constraint, struct text_list resources)
{
    const struct fabric_request request = {
        .headers = { .correlation_id = SPAN("pinned"),
            .source_cluster = SPAN("us"),
            .target_cluster = SPAN("us"),
            .routing_path = { .items = &us_node->url, .count = 1 } },
        .request_id = SPAN("pinned"),
        .command = SPAN("eu.render"),
        .version_constraint = span_from_text(constraint),
        .resources = resources,
        .args = SPAN("[]"),
        .kwargs = SPAN("{}"),
        .target_node = rig->bridges[US].config.member.url,
        .reply_to = us_node->url,
    };
    buf_reset(&rig->wire.out);
    wire_join_request(&rig->wire.out, &rig->wire.mem, &request, rig->now.wall);
    rig_peer_say(rig, us_node);
    rig_pass(rig, SEC_NS);
    now = rig->now;
}

static const struct {
    const char *constraint;
    struct text_list resources;
    const char *cause;
} deployments[] = {
    { "<2.0.0", { 0 },
        "Import eu.render of link eu is no longer offered in version <2.0.0, which 1 call asked "
        "for; it now has version 2.0.0 with resource tpu" },
    { "", LIST(T("gpu")),
        "Import eu.render of link eu is no longer offered with resource gpu, which 1 call asked "
        "for; it now has version 2.0.0 with resource tpu" },
    { ">=1.0.0", { 0 }, "" },
    { "", { 0 }, "" },
};

TEST(a_lost_version_stays_lost_when_its_function_goes_while_a_sibling_watches_that)
{
    const struct rib_facts next = { .name = "eu.render", .version = "2.0.0" };
    call_with("<2.0.0", (struct text_list){ 0 });
    ck_assert_str_eq(cause_of("function-lost"), "");
    rig_peer_offer(rig, eu_node, next);
    rig_peer_retract(rig, eu_node, render);
    rig_pass(rig, SEC_NS);
    now = rig->now;
    ck_assert_ptr_nonnull(strstr(cause_of("function-lost"), "it now has version 2.0.0"));
    /* A bridge does not watch a function that a sibling has carried last. */
    LIST_EACH (struct function_use, use, &admin_us.state->uses.all, in_all) {
        use->session = SESSION_NONE;
    }
    rig_peer_retract(rig, eu_node, next);
    rig_pass(rig, SEC_NS);
    now = rig->now;
    ck_assert_ptr_nonnull(strstr(cause_of("function-lost"), "it now has no provider"));
}

TEST(a_loss_counts_from_its_alert_in_the_previous_process)
{
    const struct alert_fault stored = { .rule = SPAN("function-lost"),
        .subject = SPAN("eu:import:eu.render"),
        .condition = finding_row(FINDING_FUNCTION_LOST)->condition,
        .severity = "warning",
        .message = "" };
    const struct wall fired_at = { admin_us.admin.started.wall.ns - 100 * (int64_t)SEC_NS };
    call_with("<2.0.0", (struct text_list){ 0 });
    ck_assert_str_eq(cause_of("function-lost"), "");
    ck_assert_ptr_nonnull(alert_book_restore(&admin_us.alerts.book, &stored, fired_at, now));
    rig_peer_offer(rig, eu_node, (struct rib_facts){ .name = "eu.render", .version = "2.0.0" });
    rig_peer_retract(rig, eu_node, render);
    rig_pass(rig, SEC_NS);
    now = rig->now;
    ck_assert_str_ne(cause_of("function-lost"), "");
    json_t *verdict = findings_describe_verdict(&admin_us, NULL, now.wall);
    ck_assert_int_eq(verdict_since_of(verdict).ns, fired_at.ns);
    json_decref(verdict);
}

TEST_LOOP(a_deployment_is_named_if_it_drops_what_callers_ask_for, 0, COUNT_OF(deployments))
{
    const struct text_list tpu = LIST(T("tpu"));
    call_with(deployments[_i].constraint, deployments[_i].resources);
    ck_assert_str_eq(cause_of("function-lost"), "");
    rig_peer_offer(rig, eu_node,
        (struct rib_facts){ .name = "eu.render", .version = "2.0.0", .resources = tpu });
    rig_peer_retract(rig, eu_node, render);
    rig_pass(rig, SEC_NS);
    now = rig->now;
    ck_assert_str_eq(cause_of("function-lost"), deployments[_i].cause);
    call_with(">=2.0.0", tpu);
    ck_assert_str_eq(cause_of("function-lost"), "");
    /* A bridge that gets no more calls learns it from the sibling that does. */
    json_t *of_sibling = json_pack("{s:O}", "findings", findings_list(&admin_us.alerts.findings));
    struct required_function *function =
        LIST_FIRST(struct required_function, &admin_us.state->requirements.all, in_all);
    for (size_t i = 0; i < COUNT_OF(function->slots); i++) {
        if (span_is(function->slots[i].constraint, ">=2.0.0")) {
            function->slots[i] = (struct requirement){ .calls = 0 };
        }
    }
    ck_assert_str_eq(cause_of("function-lost"), deployments[_i].cause);
    admin_us.siblings.slots[0].entry = of_sibling;
    ck_assert_str_eq(cause_of("function-lost"), "");
}
