/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_causes.c - which outage explains a symptom, so that one event raises one alert.
 *
 * An outage has *scopes*: the traffic that passes through it. It explains only a symptom that lies in one of them.
 *
 * A symptom can take up an outage only in its own first seconds, and only one that is new. Once that outage has ended, the symptom
 * is released and raises its own alert. So neither a member that is unreachable for days, nor one that is silent now and then,
 * hides other events.
 */
#include "admin/health/findings.h"
#include "admin/views/admin_bridge.h"

/* A symptom can appear this long after its outage. */
#define OUTAGE_NEW_S 120u

/* The delay of the default rule link-down. The finding does not know the alerts of rules. */
#define LINK_DOWN_ALERT_S 60u

/* The notes of this file are read with NOTED_LATELY, so the order of the checks does not matter. */
struct outage {
    bool exists;
    bool has_alerted;
    enum finding_kind kind;
    struct span subject;
};

struct scope_notes {
    struct outage nearest; /* to the cause */
};

struct symptom_notes {
    struct outage cause;
};

#define NO_OUTAGE ((struct outage){ .exists = false })

static enum finding_kind
kind_of(struct outage outage)
{
    return outage.exists ? outage.kind : FINDING_KIND_COUNT;
}

static struct outage
first_of(struct outage a, struct outage b)
{
    return a.exists ? a : b;
}

static struct outage
find_outage(const struct findings *findings, enum finding_kind kind, struct span subject)
{
    return *NOTED_LATELY(findings, outage, subject, .number = kind);
}

static struct outage
find_in_scope(const struct findings *findings, enum finding_scope scope, struct span link,
    struct span function)
{
    return NOTED_LATELY(findings, scope_notes, link, .detail = function, .number = scope)->nearest;
}

static void
add_to_scope(struct findings *findings, enum finding_scope scope, struct span link,
    struct span function, struct outage outage)
{
    struct scope_notes *notes =
        NOTE(findings, scope_notes, link, .detail = function, .number = scope);
    notes->nearest = outage.kind < kind_of(notes->nearest) ? outage : notes->nearest;
}

/* Whether any lost function of the link may explain it: it counts the calls of several, or their cluster has lost its publishers too. */
static bool
follows_any_function(const struct finding *symptom)
{
    if (span_is(span_from_text(finding_row(symptom->kind)->group), "topics")) {
        return symptom->party == PARTY_PARTNER_CLUSTER && symptom->party_link.size == 0 &&
               (symptom->has_evidence || symptom->origin.size == 0);
    }
    return symptom->kind != FINDING_FUNCTION_FAILING &&
           (symptom->function.name.size == 0 || span_is(symptom->function.name, "(other)"));
}

/* For a function that this hub passes on: the outage, of any age, that has taken its import away. */
static struct outage
find_source_outage(const struct findings *findings, const struct finding *symptom)
{
    const struct span link = NOTED_LATELY(findings, lost_source, symptom->function.name)->link;
    if (link.size == 0 || span_equal(link, symptom->link) || symptom->origin.size == 0 ||
        !span_is(span_from_text(symptom->function.direction), "export")) {
        return NO_OUTAGE;
    }
    return first_of(find_outage(findings, FINDING_LINK_DOWN, link),
        first_of(find_outage(findings, FINDING_PARTNER_UNREACHABLE, link),
            find_in_scope(findings, SCOPE_FUNCTION, link, symptom->function.name)));
}

static void
note_outage(
    struct findings *findings, const struct finding *finding, bool is_firing, bool may_be_new)
{
    bool is_new = !findings_has_lasted(findings, finding, TIMER_OUTAGE, OUTAGE_NEW_S) && may_be_new;
    bool has_alerted = finding->kind == FINDING_LINK_DOWN
                           ? findings_has_lasted(findings, finding, TIMER_OUTAGE, LINK_DOWN_ALERT_S)
                           : is_firing;
    const struct outage outage = { true, has_alerted, finding->kind,
        round_notes_copy(&findings->notes, finding->subject) };
    *NOTE(findings, outage, finding->subject, .number = finding->kind) = outage;
    enum finding_scope scope = finding_row(finding->kind)->explains;
    /* A lost function explains its own calls at any age. */
    if (scope == SCOPE_FUNCTION) {
        add_to_scope(findings, scope, finding->link, finding->function.name, outage);
        scope = SCOPE_SOME_FUNCTIONS;
    }
    if (is_new) {
        add_to_scope(findings, SCOPE_ANY_LINK, SPAN_NONE, SPAN_NONE, outage);
        add_to_scope(findings, scope, finding->link, SPAN_NONE, outage);
    }
}

/* At a hub, the outage that keeps an export from working also explains the sums of the export's link. */
static void
pass_on_source_outage(struct findings *findings, const struct finding *symptom)
{
    struct outage source = find_source_outage(findings, symptom);
    if (source.exists && !findings_has_lasted(findings, symptom, TIMER_OUTAGE, OUTAGE_NEW_S) &&
        !symptom->has_ended) {
        source.subject = round_notes_copy(&findings->notes, source.subject);
        add_to_scope(findings, SCOPE_SOME_FUNCTIONS, symptom->link, SPAN_NONE, source);
    }
}

/* A new outage in one of the symptom's scopes, whose kind comes before `limit`. */
static struct outage
find_new_outage(
    const struct findings *findings, const struct finding *symptom, enum finding_kind limit)
{
    const struct span link = symptom->link;
    bool is_at_partner = symptom->party == PARTY_PARTNER_CLUSTER && symptom->party_link.size == 0;
    bool is_refusal =
        symptom->kind == FINDING_CALLS_REFUSED || symptom->kind == FINDING_BREAKERS_OPEN;
    const struct {
        struct span link;
        enum finding_scope scope;
        bool applies;
    } scopes[] = {
        /* A new process refuses calls before it knows their link. They have only this scope. */
        { SPAN_NONE, SCOPE_ANY_LINK, link.size == 0 },
        { SPAN_NONE, SCOPE_LINK, !symptom->has_evidence },
        { link, SCOPE_LINK, !symptom->has_evidence },
        { link, SCOPE_PARTNER, !symptom->has_evidence || is_at_partner },
        { link, SCOPE_SOME_FUNCTIONS, follows_any_function(symptom) },
        { link, SCOPE_FUNCTION, is_refusal && !follows_any_function(symptom) },
    };
    for (size_t i = 0; i < (link.size == 0 ? 1 : COUNT_OF(scopes)); i++) {
        struct outage outage = find_in_scope(findings, scopes[i].scope, scopes[i].link, SPAN_NONE);
        if (scopes[i].applies && kind_of(outage) < limit) {
            return outage;
        }
    }
    return NO_OUTAGE;
}

/*
 * A symptom stays with its outage, or passes to a new one that is nearer to the cause. It counts the last minutes, so it outlasts
 * the outage. After an outage that has raised no alert, the symptom raises its own. NO_OUTAGE: it is released.
 */
static struct outage
follow_outage(struct findings *findings, const struct finding *symptom, struct outage before)
{
    const struct outage same = find_outage(findings, before.kind, before.subject);
    const struct outage nearer =
        find_new_outage(findings, symptom, same.exists ? same.kind : symptom->kind);
    if (nearer.exists && !before.has_alerted) {
        return nearer;
    }
    /* Evidence has come over the link, and shows the present. So only a lasting outage at the partner can still explain it. */
    if (symptom->has_evidence && (!same.exists || same.kind < FINDING_PARTNER_UNREACHABLE) &&
        !symptom->has_ended) {
        return NO_OUTAGE;
    }
    if (same.exists) {
        return same;
    }
    bool is_aftermath =
        !findings_has_lasted(findings, symptom, TIMER_AFTERMATH, FINDINGS_AFTERMATH_S);
    return before.has_alerted && (is_aftermath || symptom->has_ended) ? before : NO_OUTAGE;
}

static enum finding_kind
explain_symptom(
    struct findings *findings, const struct finding *symptom, bool is_firing, bool is_silenced)
{
    const struct note_key *key = NOTE_KEY(
        symptom_notes, symptom->subject, .detail = symptom->topic, .number = symptom->kind);
    const struct symptom_notes *before = round_notes_get(&findings->notes, true, key);
    /* A silenced outage is new when its silence ends, so its symptoms must be new then too. */
    bool is_young =
        is_silenced || !findings_has_lasted(findings, symptom, TIMER_SYMPTOM, FINDINGS_TOGETHER_S);
    struct outage outage =
        before->cause.exists ? follow_outage(findings, symptom, before->cause) : NO_OUTAGE;
    if (!outage.exists && !is_firing) {
        outage = is_young ? find_new_outage(findings, symptom, symptom->kind) : NO_OUTAGE;
        if (!outage.exists && symptom->function.name.size > 0 &&
            symptom->kind > FINDING_FUNCTION_LOST) {
            outage = find_in_scope(findings, SCOPE_FUNCTION, symptom->link, symptom->function.name);
        }
        outage = first_of(outage, find_source_outage(findings, symptom));
    }
    if (outage.exists) {
        outage.subject = round_notes_copy(&findings->notes, outage.subject);
        ((struct symptom_notes *)round_notes_put(&findings->notes, key))->cause = outage;
    }
    return kind_of(outage);
}

const char *
findings_explain(struct findings *findings, const struct finding *finding,
    const struct finding_standing *standing)
{
    if (finding->is_of_new_partner) {
        return FINDING_NEW_PARTNER;
    }
    const struct finding_row *row = finding_row(finding->kind);
    const struct alert *firing = standing->firing;
    bool is_silenced = standing->is_silenced;
    enum finding_kind cause = row->is_symptom
                                  ? explain_symptom(findings, finding, firing != NULL, is_silenced)
                                  : FINDING_KIND_COUNT;
    /* A silence, or an acknowledgement of lost traffic, says that the outage is intended. It must hide no other fault. */
    bool is_intended = is_silenced || (firing != NULL && firing->acknowledged_at.ns != 0 &&
                                          row->impact == FINDING_TRAFFIC_FAILS);
    if (finding->kind == FINDING_FAILURES) {
        NOTE(findings, link_notes, finding->link)->has_failures_rule = true;
    }
    if (row->explains_breaker && !finding->has_ended && finding->function.name.size > 0) {
        NOTE(findings, failing_function, finding->function.name, .detail = finding->link)
            ->finding_id = row->id;
    }
    /* Once a sibling has taken over, calls that still fail have another cause, which a mere warning must not hide. */
    bool is_covered = finding->kind == FINDING_LINK_DOWN && finding->is_mild &&
                      findings_has_lasted(findings, finding, TIMER_COVERED, FINDINGS_AFTERMATH_S);
    /* An export that went with its import still explains the calls of its own link. */
    if (row->explains != SCOPE_NONE &&
        (cause == FINDING_KIND_COUNT || find_source_outage(findings, finding).exists) &&
        !is_intended && !is_covered) {
        note_outage(findings, finding, firing != NULL, true);
    }
    if (finding->kind == FINDING_CALLS_REFUSED && cause != FINDING_KIND_COUNT && !is_intended) {
        pass_on_source_outage(findings, finding);
    }
    return is_silenced                   ? FINDING_SILENCED
           : cause != FINDING_KIND_COUNT ? finding_row(cause)->id
                                         : finding->explained_by;
}

/* The subject in the id of an alert, "RULE:SUBJECT:NUMBER". That of a shared alert differs from the finding's. */
static struct span
subject_in_id(struct span id, struct span rule)
{
    while (id.size > 0 && id.data[id.size - 1] != ':') {
        id.size--;
    }
    return id.size > rule.size + 2 ? span_from(id.data + rule.size + 1, id.size - rule.size - 2)
                                   : SPAN("");
}

/* One sibling may carry a link's calls and another its topics, and only the first notices lost functions. */
static void
note_sibling_outage(struct admin_alerts *alerts, const struct sibling_view *sibling,
    const struct finding_item *item)
{
    const struct finding_row *row = finding_row(item->kind);
    if (row->explains == SCOPE_NONE || row->impact != FINDING_TRAFFIC_FAILS ||
        item->severity < FINDING_SEVERITY_WARNING) {
        return;
    }
    const struct finding outage = { item->kind, span_from_text(item->subject),
        .link = span_from_text(item->link), .function.name = span_from_text(item->function) };
    const struct span rule = span_from_text(row->id);
    const struct alert_fault fault = { .rule = rule,
        .subject = subject_in_id(span_from_text(item->alert), rule),
        .condition = row->condition,
        .severity = row->severity };
    if (outage.link.size == 0 || fault.subject.size == 0 || fault.condition == NULL) {
        return;
    }
    /* These kinds fail when their alert fires. One whose harm has stopped is a warning only if its alert fires. */
    bool is_firing = item->severity == FINDING_SEVERITY_FAILED || item->has_stopped;
    /* The sibling's start counts, since this bridge may see an old outage for the first time. */
    bool is_new = wall_between(item->since, alerts->findings.now.wall) < OUTAGE_NEW_S * SEC_NS;
    /* An outage hides nothing if our webhook does not hear of it, or if it is acknowledged here. */
    bool is_unheard =
        (is_firing || !is_new) && admin_alerts_misses_webhook(alerts, sibling, &fault);
    const struct alert *own = alert_book_find_firing(&alerts->book, &fault);
    if (!is_unheard && (own == NULL || own->acknowledged_at.ns == 0)) {
        note_outage(&alerts->findings, &outage, is_firing, is_new);
    }
}

void
findings_note_sibling_outages(struct admin_bridge *admin)
{
    EACH_SIBLING (sibling, &admin->alerts.findings.siblings) {
        EACH_FINDING (item, sibling->findings) {
            note_sibling_outage(&admin->alerts, sibling, item);
        }
    }
}
