/* SPDX-License-Identifier: Apache-2.0 */
/* findings_transit.c - findings about topics that a hub does not pass. */
#include "admin/views/admin_topics.h"
#include "bridge/topics/origins/way_views.h"

static void
check_missing(struct admin_bridge *admin, const struct incomplete_origin *origin)
{
    struct reason cause;
    reason_set(&cause, "the topics of %.*s come through %.*s, which does not pass",
        SPAN_ARGS(origin->federation), SPAN_ARGS(origin->chosen));
    for (uint32_t i = 0; i < origin->missing_count && i < COUNT_OF(origin->missing); i++) {
        reason_add(&cause, "%s %s (%.*s has it)", i == 0 ? "" : ",",
            reason_escape(origin->missing[i].topic).text, SPAN_ARGS(origin->missing[i].partner));
    }
    reason_add(
        &cause, "%s", origin->missing_count > COUNT_OF(origin->missing) ? ", and others" : "");
    findings_report(
        admin, &(struct finding){ FINDING_WAYS_DIFFER, origin->federation, .cause = cause.text });
}

void
findings_check_origins(struct admin_bridge *admin)
{
    struct incomplete_origin origin = { .cursor = NULL };
    while (bridge_next_incomplete_origin(admin->bridge, &origin)) {
        check_missing(admin, &origin);
    }
}
