/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_groups.c - the functions of a link and direction that have the same fault, so that one alert covers the outage.
 *
 * Functions whose findings begin together share their group's alert, and their own alerts are its parts. A later one is another event.
 */
#include <inttypes.h>

#include "admin/views/admin_bridge.h"

/* Failed and refused calls raise the same alert. */
static enum finding_kind
alert_kind_of(const struct finding *finding)
{
    return finding->kind == FINDING_CALLS_REFUSED ? FINDING_FUNCTION_FAILING : finding->kind;
}

static const struct group_notes *
last_notes_of(const struct findings *findings, const struct finding *finding)
{
    return NOTED_LAST(findings, group_notes, finding->link,
        .detail = span_from_text(finding->function.direction), .number = alert_kind_of(finding));
}

void
finding_group_share(struct findings *findings, const struct finding *finding)
{
    NOTE(findings, finding_notes, finding->subject, .number = alert_kind_of(finding))
        ->shares_alert = true;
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
           NOTED_LAST(findings, finding_notes, finding->subject, .number = alert_kind_of(finding))
               ->shares_alert;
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

struct group_notes *
finding_group_notes(struct findings *findings, const struct finding *finding)
{
    return NOTE(findings, group_notes, finding->link,
        .detail = span_from_text(finding->function.direction), .number = alert_kind_of(finding));
}

bool
findings_find_group(
    const struct findings *findings, const struct finding *finding, struct finding_group *group)
{
    if (!finding_group_is_sharing(findings, finding)) {
        return false;
    }
    const struct group_notes *last = last_notes_of(findings, finding);
    uint32_t all = last->young + last->old;
    uint32_t count = last->ended < all ? all - last->ended : all;
    group->is_of_others = finding->has_ended && count < all;
    finding_group_describe(finding, count, group);
    if (count > 1) {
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
    bool is_young = !findings_has_lasted(findings, finding, TIMER_GROUP, FINDINGS_TOGETHER_S);
    bool shares = finding_group_is_sharing(findings, finding);
    if (!shares && !(is_young && may_join)) {
        return;
    }
    const struct group_notes *last = last_notes_of(findings, finding);
    struct group_notes *group = finding_group_notes(findings, finding);
    group->young += is_young;
    group->old += !is_young;
    group->ended += finding->has_ended;
    if (shares || (last->young > 1 && last->old == 0)) {
        finding_group_share(findings, finding);
    }
}
