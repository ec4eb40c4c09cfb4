/* SPDX-License-Identifier: Apache-2.0 */
/* test_admin_carriers.c - a sibling that keeps carrying the same partner's topics is a finding. */
#include "admin/views/admin_bridge.h"
#include "tests/support/check_failed.h"
#include "tests/support/listed_findings.h"
#include "tests/support/test.h"
#include "tests/support/topic_world.h"

TEST_FIXTURE(set_up, tear_down)

#define RULES "topics: {import: {rules: [{id: all, match: {topic: 'a.*'}, action: accept}]}}\n"

static const struct config_alerts no_alerts = { .enabled = false };
static struct admin_bridge admin;

/* One round of the checks, a second after the last. */
static bool
finds_two_carriers(void)
{
    bool is_found = false;
    pass(SEC_NS);
    findings_begin_round(&admin, rig.now);
    findings_check_cluster(&admin);
    for (size_t i = 0; i < json_array_size(findings_in(&admin.alerts.findings.notes.open)); i++) {
        const json_t *finding = json_array_get(findings_in(&admin.alerts.findings.notes.open), i);
        is_found = is_found || strcmp(admin_get_text(finding, "id"), "two-carriers") == 0;
    }
    findings_end_round(&admin);
    return is_found;
}

/* Row 0: the sibling carries the same partner. Row 1: it carries another one. */
TEST_LOOP(a_second_carrier_is_reported_once_it_has_lasted, 0, 2)
{
    open_world(RULES);
    (void)rig_peer_subscribe(&rig, node, "s", (struct text_list)LIST(T("a.#")), NO_TEXTS);
    rig_far_interest(&rig, far[TO_EU], (struct link_interest){ .term = 7, .exports = true });
    pass(5 * SEC_NS);
    ck_assert_uint_gt(rig_far_heard(&rig, far[TO_EU], LINK_FRAME_INTEREST, &frame), 0);
    admin = (struct admin_bridge){ .bridge = us(), .name = SPAN("us-1"), .federation = SPAN("us") };
    admin.alerts.config = &no_alerts;
    admin.siblings.slots[0].entry =
        json_pack("{s:s,s:{s:b}}", "bridge", "us-2", "carries", _i == 0 ? "eu" : "sa", true);
    ck_assert(admin_bridge_is_carrying(&admin, TO_EU));
    ck_assert(!finds_two_carriers());
    for (uint32_t i = 0; i < 15; i++) {
        (void)finds_two_carriers();
    }
    ck_assert(finds_two_carriers() == (_i == 0));
    json_decref(admin.siblings.slots[0].entry);
    findings_destroy(&admin.alerts.findings);
}
