/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_groups.c - the functions of a link and direction that have the same fault, so that one alert covers the outage.
 *
 * Functions whose findings begin together share their group's alert, and their own alerts are its parts. A later one is another event.
 * Each group has a quota of findings that name a function. The functions beyond it share one finding.
 */
#include <inttypes.h>

#include "admin/store/admin_state_parts.h"

#define NAMED_MAX 5

/* The functions of a group in one round. */
struct group_notes {
    uint32_t young, old;  /* that share the alert or may join it, by FINDINGS_TOGETHER_S */
    uint32_t ended;       /* those of them that have recovered */
    uint32_t beyond;      /* that share the alert, are faulty, and have no place in the quota */
    uint32_t open, quiet; /* that ask to be named, by whether they need attention */
    bool has_unnamed;
    struct finding unnamed; /* the first of the gravest beyond the quota */
};

static const struct group_notes *
last_notes_of(const struct findings *findings, const struct finding *finding)
{
    return NOTED_LAST(findings, group_notes, finding->link,
        .detail = span_from_text(finding->function.direction),
        .number = finding_alert_kind(finding->kind));
}

/* The finding shares its group's alert in the next round. */
static void
share_alert(struct findings *findings, const struct finding *finding)
{
    NOTE(findings, finding_notes, finding->subject, .number = finding_alert_kind(finding->kind))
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
    return may_share(finding) && NOTED_LAST(findings, finding_notes, finding->subject,
                                     .number = finding_alert_kind(finding->kind))
                                     ->shares_alert;
}

/* The parts with colons between them. A round builds such a subject for each lost function, and printf() would take most of its time. */
static struct reason
join(const struct span *parts, size_t count)
{
    struct reason text;
    size_t size = 0;
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < parts[i].size && size + count - i < sizeof(text.text); k++) {
            text.text[size++] = (char)parts[i].data[k];
        }
        text.text[size++] = i + 1 < count ? ':' : '\0';
    }
    return text;
}

struct reason
finding_group_subject(const struct finding *finding)
{
    bool is_export = strcmp(finding->function.direction, "export") == 0;
    return join((struct span[]){ finding->link, SPAN("export") }, is_export ? 2 : 1);
}

struct reason
finding_subject_of_function(const struct finding *finding)
{
    return join((struct span[]){ finding->link, span_from_text(finding->function.direction),
                    finding->function.name },
        3);
}

static struct reason
describe(const struct finding *finding, uint32_t function_count)
{
    struct reason text;
    reason_set(&text, "%" PRIu32 " %ss%s%.*s %s", function_count, finding->function.direction,
        finding->link.size > 0 ? " of link " : "", SPAN_ARGS(finding->link),
        finding_row(finding_alert_kind(finding->kind))->of_several);
    return text;
}

static struct group_notes *
notes_of(struct findings *findings, const struct finding *finding)
{
    return NOTE(findings, group_notes, finding->link,
        .detail = span_from_text(finding->function.direction),
        .number = finding_alert_kind(finding->kind));
}

bool
finding_group_write_message(
    const struct findings *findings, const struct finding *finding, struct reason *message)
{
    const struct group_notes *last = last_notes_of(findings, finding);
    uint32_t all = last->young + last->old + last->beyond;
    uint32_t count = last->ended < all ? all - last->ended : all;
    *message = count > 1 ? describe(finding, count) : (struct reason){};
    reason_add(message, "%s%s", count > 1 ? ", such as: " : "", finding->cause);
    return !finding->has_ended || count == all;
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
    struct group_notes *group = notes_of(findings, finding);
    group->young += is_young;
    group->old += !is_young;
    group->ended += finding->has_ended;
    if (shares || (last->young > 1 && last->old == 0)) {
        share_alert(findings, finding);
    }
}

/*
 * After a start, the group's alert gets its stored acknowledgement back as soon as it begins. Lost
 * functions store their own, so that of the group must not cover them.
 */
bool
findings_is_group_acknowledged(const struct admin_bridge *admin, const struct finding *finding,
    const struct finding_standing *standing)
{
    struct reason key;
    if (standing->of_group != NULL || finding->kind != FINDING_FUNCTION_LOST ||
        finding->function.direction == NULL || admin->state == NULL) {
        return standing->of_group != NULL && standing->of_group->acknowledged_at.ns != 0;
    }
    reason_set(&key, "%s:%s", finding_row(finding->kind)->id, finding_group_subject(finding).text);
    return json_object_get(admin->state->awaited_alerts, key.text) != NULL ||
           json_object_get(admin->state->acknowledged, key.text) != NULL;
}

/* By function, link, and the rest of its group. */
struct place_notes {
    uint32_t rank; /* from 1 */
};

/* A function takes one place, although it has a finding for each provider whose breaker is open. */
static bool
take_place(struct findings *findings, struct group_notes *group, const struct finding *finding,
    bool is_quiet)
{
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
findings_may_name(struct admin_bridge *admin, const struct finding *finding,
    const struct finding_standing *standing)
{
    struct findings *findings = &admin->alerts.findings;
    struct group_notes *group = notes_of(findings, finding);
    /* A function that needs no attention takes no place from one that does. */
    bool is_quiet = standing->is_silenced || finding->has_ended || standing->is_acknowledged;
    /* An alert that fires already must not look resolved. */
    if (take_place(findings, group, finding, is_quiet) || standing->own != NULL) {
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
    group->beyond += standing->shares_alert && !finding->has_ended;
    /* The function stays with the group's alert when a place becomes free, as after an acknowledgement. */
    if (standing->shares_alert ||
        (!is_quiet && !findings_is_group_acknowledged(admin, finding, standing))) {
        share_alert(findings, finding);
    }
    return false;
}

void
finding_groups_visit_unnamed(struct admin_bridge *admin,
    void (*report)(struct admin_bridge *admin, const struct finding *finding))
{
    NOTES_EACH (group_notes, group, &admin->alerts.findings.notes.open) {
        if (group->has_unnamed) {
            struct finding finding = group->unnamed;
            const struct reason subject = finding_group_subject(&finding);
            const struct reason cause = describe(&finding, group->open);
            finding.subject = span_from_text(subject.text);
            finding.cause = cause.text;
            finding.function.count = group->open;
            report(admin, &finding);
        }
    }
}
