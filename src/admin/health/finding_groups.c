/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_groups.c - the functions of a link and direction that have the same fault, so that one alert covers the outage.
 *
 * Functions whose findings begin together share their group's alert, and their own alerts are its parts. A later one is another event.
 * Each group has a quota of findings that name a function. The functions beyond it share one finding.
 */
#include <inttypes.h>

#include "admin/views/admin_bridge.h"

#define NAMED_MAX 5

/* The functions of a group in one round. */
struct group_notes {
    uint32_t young, old;  /* that share the alert or may join it, by FINDINGS_TOGETHER_S */
    uint32_t ended;       /* those of them that have recovered */
    uint32_t open, quiet; /* that ask to be named, by whether they need attention */
    bool has_unnamed;
    struct finding unnamed; /* the first of the gravest beyond the quota */
};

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

/* The finding shares its group's alert in the next round. */
static void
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

static bool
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

static struct group_notes *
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

/* By function, link, and the rest of its group. */
struct place_notes {
    uint32_t rank; /* from 1 */
};

/* A function takes one place, although it has a finding for each provider whose breaker is open. */
static bool
take_place(struct findings *findings, const struct finding *finding, bool is_quiet)
{
    struct group_notes *group = finding_group_notes(findings, finding);
    bool is_export = strcmp(finding->function.direction, "export") == 0;
    struct place_notes *place = NOTE(findings, place_notes,
        finding->function.name.size > 0 ? finding->function.name : finding->subject,
        .detail = finding->link, .number = finding->kind * 4u + is_export * 2u + is_quiet);
    if (place->rank == 0) {
        place->rank = is_quiet ? ++group->quiet : ++group->open;
    }
    return place->rank <= (is_quiet ? FINDINGS_OF_KIND_MAX : NAMED_MAX);
}

bool
findings_may_name(struct admin_bridge *admin, const struct finding *finding)
{
    struct findings *findings = &admin->alerts.findings;
    struct group_notes *group = finding_group_notes(findings, finding);
    /* A function that needs no attention takes no place from one that does. */
    bool is_quiet = findings_is_silenced(admin, finding) || finding->has_ended ||
                    findings_is_acknowledged(admin, finding);
    bool has_place = take_place(findings, finding, is_quiet);
    bool shares = finding_group_is_sharing(findings, finding);
    /* An alert that fires already must not look resolved. */
    if (has_place || findings_find_own_firing(admin, finding) != NULL) {
        return true;
    }
    if (!is_quiet && (!group->has_unnamed || (group->unnamed.is_mild && !finding->is_mild))) {
        group->has_unnamed = true;
        group->unnamed = (struct finding){ .kind = finding->kind,
            .link = round_notes_copy(&findings->notes, finding->link),
            .is_mild = finding->is_mild,
            .party = finding->party,
            .party_link = round_notes_copy(&findings->notes, finding->party_link),
            .function.direction = finding->function.direction };
    }
    /* The function stays with the group's alert when a place becomes free, as after an acknowledgement. */
    if (shares || (!is_quiet && !findings_is_group_acknowledged(admin, finding))) {
        finding_group_share(findings, finding);
    }
    return false;
}

void
findings_report_unnamed(struct admin_bridge *admin)
{
    NOTES_EACH (group_notes, group, &admin->alerts.findings.notes.open) {
        if (group->has_unnamed) {
            struct finding finding = group->unnamed;
            struct finding_group texts;
            finding_group_describe(&finding, group->open, &texts);
            finding.subject = span_from_text(texts.subject.text);
            finding.cause = texts.cause.text;
            finding.function.count = group->open;
            findings_report(admin, &finding);
        }
    }
}
