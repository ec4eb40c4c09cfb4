/* SPDX-License-Identifier: Apache-2.0 */
/* findings_route.c - /v1/findings: the findings of the federation, and their verdict. */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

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
    json_t *all = findings_encode_all(admin);
    admin_reply_json(
        call->response, json_pack("{s:o,s:o}", "findings", all, "verdict",
                            findings_describe_verdict(admin, call->token, call->now.wall)));
}
