/* SPDX-License-Identifier: Apache-2.0 */
/* test_finding_quota.c - the quota of a group counts functions, however many findings each has. */
#include "admin/views/admin_bridge.h"
#include "tests/support/listed_findings.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"

TEST_FIXTURE(set_up, tear_down)

static const struct config_alerts no_alerts = { .enabled = false };
static const char *const functions[] = { "a", "b", "c", "d", "e", "f", "g" };

/* Returns the number of findings that may name their function. */
static uint32_t
open_breakers(struct admin_bridge *admin, const char *provider, size_t function_count)
{
    uint32_t named = 0;
    for (size_t i = 0; i < function_count; i++) {
        struct reason subject;
        reason_set(&subject, "eu:%s:%s", functions[i], provider);
        const struct finding finding = { FINDING_BREAKERS_OPEN, span_from_text(subject.text),
            .link = SPAN("eu"), .cause = "why",
            .function = { .name = span_from_text(functions[i]), .direction = "import" } };
        named += findings_may_name(admin, &finding, &(struct finding_standing){});
    }
    return named;
}

static const struct {
    size_t functions;
    uint32_t named;
    const char *rest;
} cases[] = {
    { 3, 3, "" },
    { 7, 5, "7 imports of link eu have a provider that keeps failing" },
};

TEST_LOOP(a_function_with_two_failing_providers_counts_once, 0, COUNT_OF(cases))
{
    open_world("import: {rules: []}\n");
    static struct admin_bridge admin;
    admin = (struct admin_bridge){ .bridge = us(), .name = SPAN("us-1"), .federation = SPAN("us") };
    admin.alerts.config = &no_alerts;
    findings_begin_round(&admin, rig.now);
    ck_assert_uint_eq(open_breakers(&admin, "eu-1", cases[_i].functions), cases[_i].named);
    ck_assert_uint_eq(open_breakers(&admin, "eu-2", cases[_i].functions), cases[_i].named);
    findings_end_round(&admin);
    ck_assert_str_eq(
        admin_get_text(json_array_get(findings_list(&admin.alerts.findings), 0), "cause"),
        cases[_i].rest);
    findings_destroy(&admin.alerts.findings);
}
