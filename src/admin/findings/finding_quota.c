/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_quota.c - how many functions get a finding of their own, so that one large outage does not raise an alert for each.
 *
 * Each link and direction has a quota for each kind of finding. The functions beyond it share one finding.
 */
#include <inttypes.h>

#include "admin/bridge/admin_bridge.h"
#include "admin/findings/findings.h"

#define NAMED_MAX 5

static json_int_t
get(const json_t *quota, const char *key)
{
    return json_integer_value(json_object_get(quota, key));
}

/* Returns the new count. Without memory a function is named rather than hidden. */
static json_int_t
count(json_t *quota, const char *key)
{
    (void)json_object_set_new(quota, key, json_integer(get(quota, key) + 1));
    return get(quota, key);
}

static json_t *
find_quota(struct findings *findings, const struct finding *finding)
{
    struct reason key;
    reason_set(&key, "%d %s %.*s",
        (int)(finding->kind == FINDING_CALLS_REFUSED ? FINDING_FUNCTION_FAILING : finding->kind),
        finding->function.direction, SPAN_ARGS(finding->link));
    if (json_object_get(findings->next.quotas, key.text) == NULL) {
        (void)json_object_set_new_nocheck(findings->next.quotas, key.text, json_object());
    }
    return json_object_get(findings->next.quotas, key.text);
}

/* The shared finding takes after the first of its gravest functions. */
static void
note_unnamed(json_t *quota, const struct finding *finding)
{
    const json_t *first = json_object_get(quota, "unnamed");
    if (first == NULL || (get(first, "is_mild") != 0 && !finding->is_mild)) {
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
    json_t *quota = find_quota(&admin->alerts.findings, finding);
    const struct alert *firing = findings_find_firing(admin, finding);
    /* A function that needs no attention takes no place from one that does. */
    bool is_quiet = findings_is_silenced(admin, finding) || finding->has_ended ||
                    (firing != NULL && firing->acknowledged_at.ns != 0);
    bool has_place = is_quiet ? count(quota, "quiet") <= FINDINGS_OF_KIND_MAX
                              : count(quota, "open") <= NAMED_MAX;
    /* An alert that fires already must not look resolved. */
    if (has_place || firing != NULL) {
        return true;
    }
    if (!is_quiet) {
        note_unnamed(quota, finding);
    }
    return false;
}

static void
report_unnamed(struct admin_bridge *admin, const json_t *first, uint32_t function_count)
{
    struct reason subject;
    struct reason cause;
    struct finding finding = {
        .kind = (enum finding_kind)get(first, "kind"),
        .cause = cause.text,
        .link = admin_get_span(first, "link"),
        .is_mild = get(first, "is_mild") != 0,
        .party = (enum finding_party)get(first, "party"),
        .party_link = admin_get_span(first, "party_link"),
        .function = { .direction = admin_get_text(first, "direction"), .count = function_count },
    };
    bool is_export = span_is(admin_get_span(first, "direction"), "export");
    reason_set(&subject, "%.*s%s", SPAN_ARGS(finding.link), is_export ? ":export" : "");
    reason_set(&cause, "%" PRIu32 " %s%s%.*s %s", function_count, is_export ? "exports" : "imports",
        finding.link.size > 0 ? " of link " : "", SPAN_ARGS(finding.link),
        finding.kind == FINDING_FUNCTION_LOST   ? "that were in use are gone"
        : finding.kind == FINDING_BREAKERS_OPEN ? "have a provider that keeps failing"
        : finding.kind == FINDING_FUNCTION_SLOW ? "are slower than usual"
                                                : "fail more often than usual");
    finding.subject = span_from_text(subject.text);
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
            report_unnamed(admin, json_object_get(quota, "unnamed"), (uint32_t)get(quota, "open"));
        }
    }
}
