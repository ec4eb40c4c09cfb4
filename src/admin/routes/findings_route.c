/* SPDX-License-Identifier: Apache-2.0 */
/* findings_route.c - /v1/findings: the findings of the federation, and their verdict. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

/* An older sibling writes its own remedies, and does not know that opening a link would open a gap in a block. */
static void
add_caution(json_t *finding, const json_t *caution)
{
    if (caution != NULL) {
        (void)json_object_set_new(finding, "remedy",
            json_sprintf("%s; after that, %s", json_string_value(caution),
                admin_get_text(finding, "remedy")));
    }
}

static void
add_cautions(const struct admin_bridge *admin, json_t *findings)
{
    json_t *cautions = admin_blocks_list_cautions(admin);
    for (size_t i = 0; json_object_size(cautions) > 0 && i < json_array_size(findings); i++) {
        json_t *finding = json_array_get(findings, i);
        const char *subject = admin_get_text(finding, "subject");
        struct reason key;
        if (finding_kind_of(finding) == FINDING_LINK_CLOSED) {
            reason_set(&key, "%s %s", admin_get_text(finding, "bridge"), subject);
            add_caution(finding, json_object_get(cautions, key.text));
        } else if (finding_kind_of(finding) == FINDING_SIBLINGS_DIFFER) {
            add_caution(finding, json_object_get(cautions, subject));
        }
    }
    json_decref(cautions);
}

void
findings_serve(void *self, const struct admin_call *call)
{
    struct admin_bridge *admin = self;
    uint64_t fresh = 0;
    if (!admin_query_number(call, "fresh", 1, &fresh)) {
        return;
    }
    if (fresh == 1) {
        admin_alerts_run_round(admin, call->now);
    }
    json_t *all = findings_merge(admin);
    add_cautions(admin, all);
    admin_reply_json(
        call->response, json_pack("{s:o,s:o}", "findings", all, "verdict",
                            findings_describe_verdict(admin, call->token, call->now.wall)));
}
