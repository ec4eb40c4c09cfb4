/* SPDX-License-Identifier: Apache-2.0 */
/* finding_quota.c - each group of finding_groups.c has a quota of findings that name a function. The functions beyond it share one finding. */
#include "admin/views/admin_bridge.h"

#define NAMED_MAX 5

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
