/* SPDX-License-Identifier: Apache-2.0 */
/* finding_groups.c - see finding_groups.h. */
#include "admin/health/finding_groups.h"

#include <inttypes.h>

#include "admin/views/admin_bridge.h"

json_int_t
finding_group_get(const json_t *quota, const char *key)
{
    return json_integer_value(json_object_get(quota, key));
}

json_int_t
finding_group_count(json_t *quota, const char *key)
{
    (void)json_object_set_new(quota, key, json_integer(finding_group_get(quota, key) + 1));
    return finding_group_get(quota, key);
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

struct reason
finding_group_sharing_key(const struct finding *finding)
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

bool
finding_group_is_sharing(const struct findings *findings, const struct finding *finding)
{
    return may_share(finding) &&
           findings_had_key(findings, finding_group_sharing_key(finding).text);
}

void
finding_group_describe(
    const struct finding *finding, uint32_t function_count, struct finding_group *group)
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

json_t *
finding_group_quota(struct findings *findings, const struct finding *finding)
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
    if (!finding_group_is_sharing(findings, finding)) {
        return false;
    }
    const json_t *quota = json_object_get(findings->shown.quotas, group_key_of(finding).text);
    json_int_t function_count = finding_group_get(quota, "young") + finding_group_get(quota, "old");
    finding_group_describe(finding, (uint32_t)function_count, group);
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
    bool is_young = !findings_has_lasted(findings, finding, "together", FINDINGS_TOGETHER_S);
    bool shares = finding_group_is_sharing(findings, finding);
    if (!shares && !(is_young && may_join)) {
        return;
    }
    const json_t *before = json_object_get(findings->shown.quotas, group_key_of(finding).text);
    (void)finding_group_count(finding_group_quota(findings, finding), is_young ? "young" : "old");
    if (shares ||
        (finding_group_get(before, "young") > 1 && finding_group_get(before, "old") == 0)) {
        findings_add_key(findings, finding_group_sharing_key(finding).text);
    }
}
