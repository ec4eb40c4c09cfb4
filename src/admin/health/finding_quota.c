/* SPDX-License-Identifier: Apache-2.0 */
/* finding_quota.c - each group of finding_groups.h has a quota of findings that name a function. The functions beyond it share one finding. */
#include "admin/health/finding_groups.h"
#include "admin/views/admin_bridge.h"

#define NAMED_MAX 5

/* The shared finding takes after the first of its gravest functions. */
static void
note_unnamed(json_t *quota, const struct finding *finding)
{
    const json_t *first = json_object_get(quota, "unnamed");
    if (first == NULL || (finding_group_get(first, "is_mild") != 0 && !finding->is_mild)) {
        (void)json_object_set_new(quota, "unnamed",
            json_pack("{s:i,s:i,s:i,s:o,s:o,s:s}", "kind", (int)finding->kind, "party",
                (int)finding->party, "is_mild", (int)finding->is_mild, "link",
                admin_text(finding->link), "party_link", admin_text(finding->party_link),
                "direction", finding->function.direction));
    }
}

bool
findings_may_name(struct admin_bridge *admin, const struct finding *finding)
{
    json_t *quota = finding_group_quota(&admin->alerts.findings, finding);
    const struct alert *firing = findings_find_firing(admin, finding);
    /* A function that needs no attention takes no place from one that does. */
    bool is_quiet = findings_is_silenced(admin, finding) || finding->has_ended ||
                    (firing != NULL && firing->acknowledged_at.ns != 0);
    bool has_place = is_quiet ? finding_group_count(quota, "quiet") <= FINDINGS_OF_KIND_MAX
                              : finding_group_count(quota, "open") <= NAMED_MAX;
    bool shares = finding_group_is_sharing(&admin->alerts.findings, finding);
    /* An alert that fires already must not look resolved. */
    if (has_place || findings_has_own_firing(admin, finding)) {
        return true;
    }
    if (!is_quiet) {
        note_unnamed(quota, finding);
    }
    /* The function stays with the group's alert when a place becomes free, as after an acknowledgement. */
    if (shares || (!is_quiet && !findings_is_group_acknowledged(admin, finding))) {
        findings_add_key(&admin->alerts.findings, finding_group_sharing_key(finding).text);
    }
    return false;
}

static void
report_unnamed(struct admin_bridge *admin, const json_t *first, uint32_t function_count)
{
    struct finding_group group;
    struct finding finding = {
        .kind = (enum finding_kind)finding_group_get(first, "kind"),
        .cause = group.cause.text,
        .link = admin_get_span(first, "link"),
        .is_mild = finding_group_get(first, "is_mild") != 0,
        .party = (enum finding_party)finding_group_get(first, "party"),
        .party_link = admin_get_span(first, "party_link"),
        .function = { .direction = admin_get_text(first, "direction"), .count = function_count },
    };
    finding_group_describe(&finding, function_count, &group);
    finding.subject = span_from_text(group.subject.text);
    findings_report(admin, &finding);
}

void
findings_report_unnamed(struct admin_bridge *admin)
{
    const char *key = NULL;
    const json_t *quota = NULL;
    json_object_foreach(admin->alerts.findings.next.quotas, key, quota)
    {
        if (json_object_get(quota, "unnamed") != NULL) {
            report_unnamed(admin, json_object_get(quota, "unnamed"),
                (uint32_t)finding_group_get(quota, "open"));
        }
    }
}
