/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_quota.c - the functions of a link and direction that have the same fault, so that one outage raises one alert.
 *
 * Each such group has a quota of findings that name a function. The functions beyond it share one finding. Functions whose
 * findings begin together share that finding's alert; a later one is another event, and gets its own.
 */
#include <inttypes.h>

#include "admin/bridge/admin_bridge.h"
#include "admin/findings/findings.h"

#define NAMED_MAX 5

/* Findings begin together if none of them is older than this. */
#define TOGETHER_S 30u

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

/* Failed and refused calls raise the same alert. */
static int
alert_kind_of(const struct finding *finding)
{
    return (int)(finding->kind == FINDING_CALLS_REFUSED ? FINDING_FUNCTION_FAILING : finding->kind);
}

static struct reason
group_key_of(const struct finding *finding)
{
    struct reason key;
    reason_set(&key, "%d %s %.*s", alert_kind_of(finding), finding->function.direction,
        SPAN_ARGS(finding->link));
    return key;
}

/* A round has this key if the finding shares its group's alert in the next round. */
static struct reason
sharing_key_of(const struct finding *finding)
{
    struct reason key;
    reason_set(&key, "shares %d %.*s", alert_kind_of(finding), SPAN_ARGS(finding->subject));
    return key;
}

static bool
may_share(const struct finding *finding)
{
    return finding->function.name.size > 0 && finding->function.direction != NULL &&
           finding->rule == NULL;
}

static bool
is_sharing(const struct findings *findings, const struct finding *finding)
{
    return may_share(finding) && findings_had_key(findings, sharing_key_of(finding).text);
}

static void
describe_group(const struct finding *finding, uint32_t function_count, struct finding_group *group)
{
    bool is_export = strcmp(finding->function.direction, "export") == 0;
    reason_set(&group->subject, "%.*s%s", SPAN_ARGS(finding->link), is_export ? ":export" : "");
    reason_set(&group->cause, "%" PRIu32 " %s%s%.*s %s", function_count,
        is_export ? "exports" : "imports", finding->link.size > 0 ? " of link " : "",
        SPAN_ARGS(finding->link),
        finding->kind == FINDING_FUNCTION_LOST   ? "that were in use are gone"
        : finding->kind == FINDING_BREAKERS_OPEN ? "have a provider that keeps failing"
        : finding->kind == FINDING_FUNCTION_SLOW ? "are slower than usual"
                                                 : "fail more often than usual");
}

static json_t *
find_quota(struct findings *findings, const struct finding *finding)
{
    const struct reason key = group_key_of(finding);
    if (json_object_get(findings->next.quotas, key.text) == NULL) {
        (void)json_object_set_new_nocheck(findings->next.quotas, key.text, json_object());
    }
    return json_object_get(findings->next.quotas, key.text);
}

bool
findings_find_group(
    const struct findings *findings, const struct finding *finding, struct finding_group *group)
{
    if (!is_sharing(findings, finding)) {
        return false;
    }
    const json_t *quota = json_object_get(findings->shown.quotas, group_key_of(finding).text);
    json_int_t function_count = get(quota, "young") + get(quota, "old");
    describe_group(finding, (uint32_t)function_count, group);
    if (function_count > 1) {
        reason_add(&group->cause, ", such as: %s", finding->cause);
    } else {
        reason_set(&group->cause, "%s", finding->cause);
    }
    return true;
}

void
findings_join_group(struct findings *findings, const struct finding *finding, bool may_join)
{
    if (!may_share(finding)) {
        return;
    }
    bool is_young = !findings_has_lasted(findings, finding, "together", TOGETHER_S);
    bool shares = is_sharing(findings, finding);
    if (!shares && !(is_young && may_join)) {
        return;
    }
    const json_t *before = json_object_get(findings->shown.quotas, group_key_of(finding).text);
    (void)count(find_quota(findings, finding), is_young ? "young" : "old");
    if (shares || (get(before, "young") > 1 && get(before, "old") == 0)) {
        findings_add_key(findings, sharing_key_of(finding).text);
    }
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
    bool shares = is_sharing(&admin->alerts.findings, finding);
    /* An alert that fires already must not look resolved. */
    if (has_place || (firing != NULL && !shares)) {
        return true;
    }
    if (!is_quiet) {
        note_unnamed(quota, finding);
    }
    /* The function stays with the group's alert when a place becomes free, as after an acknowledgement. */
    if (!is_quiet || shares) {
        findings_add_key(&admin->alerts.findings, sharing_key_of(finding).text);
    }
    return false;
}

static void
report_unnamed(struct admin_bridge *admin, const json_t *first, uint32_t function_count)
{
    struct finding_group group;
    struct finding finding = {
        .kind = (enum finding_kind)get(first, "kind"),
        .cause = group.cause.text,
        .link = admin_get_span(first, "link"),
        .is_mild = get(first, "is_mild") != 0,
        .party = (enum finding_party)get(first, "party"),
        .party_link = admin_get_span(first, "party_link"),
        .function = { .direction = admin_get_text(first, "direction"), .count = function_count },
    };
    describe_group(&finding, function_count, &group);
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
            report_unnamed(admin, json_object_get(quota, "unnamed"), (uint32_t)get(quota, "open"));
        }
    }
}
