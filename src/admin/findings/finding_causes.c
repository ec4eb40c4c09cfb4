/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_causes.c - which outage explains a symptom, so that one event raises one alert.
 *
 *     UNDECIDED --an outage that began at about the same time--> EXPLAINED --the outage ends--> RELEASED
 *         +-------------------------- LOOKBACK_S without one ---------------------------------------^
 *
 * A released symptom raises its own alert, and stays released. So neither a member that is unreachable for days, nor one that
 * is silent now and then, hides other events.
 */
#include "admin/findings/findings.h"

/* A symptom can appear this long before its outage is found, or this long after. */
#define LOOKBACK_S   30u
#define OUTAGE_NEW_S 120u

/* Traffic needs this long to recover after an outage, for instance from a server's route cache. */
#define AFTERMATH_S 45u

/* For an outage without a built-in alert: the delay of the default rule link-down. */
#define ALERT_DELAY_S 60u

/* What a round notes of an outage, and of a symptom that it explains. */
struct cause {
    enum finding_kind kind; /* FINDING_KIND_COUNT: there is none */
    bool is_new;
    bool has_alerted;
};

/* The scope for calls whose link is unknown, as for those that a new process refuses before it has a table. */
#define ANY_LINK SPAN("*")

#define NO_CAUSE ((struct cause){ .kind = FINDING_KIND_COUNT })

static struct reason
key_of(const char *what, struct span name)
{
    struct reason key;
    reason_set(&key, "%s %.*s", what, SPAN_ARGS(name));
    return key;
}

static struct cause
read_cause(const json_t *note)
{
    return json_array_size(note) == 0
               ? NO_CAUSE
               : (struct cause){ (enum finding_kind)json_integer_value(json_array_get(note, 0)),
                     json_is_true(json_array_get(note, 1)), json_is_true(json_array_get(note, 2)) };
}

/* Without memory the note is lost, and a symptom raises its own alert. */
static void
write_cause(struct findings *findings, struct reason key, struct cause cause)
{
    (void)json_object_set_new_nocheck(findings->notes, key.text,
        json_pack("[i,b,b]", (int)cause.kind, cause.is_new, cause.has_alerted));
}

static void
note_outage(struct findings *findings, const struct finding *finding, struct span scope)
{
    const struct finding_row *row = finding_row(finding->kind);
    const struct reason key = key_of("outage", scope);
    struct cause cause = read_cause(json_object_get(findings->notes, key.text));
    cause.kind = cause.kind < finding->kind ? cause.kind : finding->kind;
    cause.is_new |= !findings_has_lasted(findings, finding, "new", OUTAGE_NEW_S);
    cause.has_alerted |= findings_has_lasted(
        findings, finding, "alerted", row->condition == NULL ? ALERT_DELAY_S : row->fires_after_s);
    write_cause(findings, key, cause);
}

/* An outage of the bridge or of the symptom's link. The previous round counts too, so the order of the checks does not matter. */
static struct cause
find_outage(const struct findings *findings, const struct finding *symptom, bool only_new)
{
    const struct span scopes[] = { SPAN(""), symptom->link.size > 0 ? symptom->link : ANY_LINK };
    const json_t *rounds[] = { findings->notes, findings->notes_before };
    for (size_t i = 0; i < COUNT_OF(scopes) * COUNT_OF(rounds); i++) {
        const struct reason key = key_of("outage", scopes[i / COUNT_OF(rounds)]);
        struct cause cause = read_cause(json_object_get(rounds[i % COUNT_OF(rounds)], key.text));
        if (cause.kind < symptom->kind && (cause.is_new || !only_new)) {
            return cause;
        }
    }
    return NO_CAUSE;
}

/* A symptom counts the last minutes, so it outlasts its outage. After a short outage, the symptom's alert is the only one. */
static struct cause
follow_outage(struct findings *findings, const struct finding *symptom, struct cause before)
{
    struct cause cause = find_outage(findings, symptom, false);
    if (cause.kind != FINDING_KIND_COUNT) {
        cause.has_alerted |= before.has_alerted;
        return cause;
    }
    bool is_aftermath = !findings_has_lasted(findings, symptom, "aftermath", AFTERMATH_S);
    return before.has_alerted && (is_aftermath || symptom->has_ended) ? before : NO_CAUSE;
}

static struct cause
explain_symptom(struct findings *findings, const struct finding *symptom, bool is_firing)
{
    const struct reason key = key_of(finding_row(symptom->kind)->id, symptom->subject);
    const json_t *note = json_object_get(findings->notes_before, key.text);
    struct cause cause = read_cause(note);
    bool is_undecided =
        note == NULL && !is_firing && !findings_has_lasted(findings, symptom, "open", LOOKBACK_S);
    if (is_undecided) {
        cause = find_outage(findings, symptom, true);
    } else if (cause.kind != FINDING_KIND_COUNT) {
        cause = follow_outage(findings, symptom, cause);
    }
    if (!is_undecided || cause.kind != FINDING_KIND_COUNT) {
        write_cause(findings, key, cause);
    }
    return cause;
}

const char *
findings_explain(struct findings *findings, const struct finding *finding, bool is_firing)
{
    const struct finding_row *row = finding_row(finding->kind);
    const struct cause cause =
        row->is_symptom ? explain_symptom(findings, finding, is_firing) : NO_CAUSE;
    if (finding->kind == FINDING_FAILURES) {
        write_cause(findings, key_of("rule on", finding->link), NO_CAUSE);
    }
    if (row->is_outage && cause.kind == FINDING_KIND_COUNT) {
        note_outage(findings, finding, finding->link);
        note_outage(findings, finding, ANY_LINK);
    }
    return cause.kind == FINDING_KIND_COUNT ? NULL : finding_row(cause.kind)->id;
}

bool
findings_has_rule_alert(const struct findings *findings, const struct finding *finding)
{
    return finding->kind == FINDING_CALLS_REFUSED &&
           json_object_get(findings->notes, key_of("rule on", finding->link).text) != NULL;
}
