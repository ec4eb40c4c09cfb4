/* SPDX-License-Identifier: Apache-2.0 */
/*
 * finding_causes.c - which outage explains a symptom. A round reports its outages before their symptoms.
 *
 * An outage explains the symptoms that it meets in its first minutes. So a member that stays unreachable for days does not hide
 * the alerts of later events.
 */
#include "admin/findings/findings.h"

#define OUTAGE_NEW_S 300u

/* Traffic needs this long to recover after an outage, for instance from a server's route cache. */
#define AFTERMATH_S 45u

static struct reason
key_of(const char *what, struct span link)
{
    struct reason key;
    reason_set(&key, "%s %.*s", what, SPAN_ARGS(link));
    return key;
}

/* Of several, the first stays. Without memory the note is lost, and a symptom raises its own alert. */
static void
note_kind(struct findings *findings, const struct reason *key, enum finding_kind kind)
{
    if (json_object_get(findings->notes, key->text) == NULL) {
        (void)json_object_set_new_nocheck(findings->notes, key->text, json_integer(kind));
    }
}

/* The kind of an outage of the link or of the whole bridge; NULL: there is none. */
static const json_t *
find_outage(const struct findings *findings, const char *what, struct span link)
{
    const json_t *kind = json_object_get(findings->notes, key_of(what, SPAN("")).text);
    return kind != NULL ? kind : json_object_get(findings->notes, key_of(what, link).text);
}

static const char *
explain_symptom(struct findings *findings, const struct finding *finding)
{
    struct reason key;
    reason_set(&key, "%d explained %.*s", (int)finding->kind, SPAN_ARGS(finding->subject));
    const json_t *before = json_object_get(findings->notes_before, key.text);
    const json_t *outage =
        find_outage(findings, before == NULL ? "new outage" : "outage", finding->link);
    /* A symptom counts the last minutes, so it outlasts its outage. */
    if (outage == NULL && before != NULL &&
        (!findings_has_lasted(findings, finding, "aftermath", AFTERMATH_S) || finding->has_ended)) {
        outage = before;
    }
    if (outage == NULL) {
        return NULL;
    }
    enum finding_kind kind = (enum finding_kind)json_integer_value(outage);
    note_kind(findings, &key, kind);
    return finding_row(kind)->id;
}

static void
note_on_link(struct findings *findings, const char *what, const struct finding *finding)
{
    const struct reason key = key_of(what, finding->link);
    note_kind(findings, &key, finding->kind);
}

const char *
findings_explain(struct findings *findings, const struct finding *finding)
{
    enum finding_role role = finding_row(finding->kind)->role;
    if (finding->kind == FINDING_FAILURES) {
        note_on_link(findings, "failures", finding);
    }
    if (role == FINDING_OUTAGE) {
        note_on_link(findings, "outage", finding);
        if (!findings_has_lasted(findings, finding, "outage", OUTAGE_NEW_S)) {
            note_on_link(findings, "new outage", finding);
        }
    }
    return role == FINDING_SYMPTOM ? explain_symptom(findings, finding) : NULL;
}

bool
findings_has_rule_alert(const struct findings *findings, const struct finding *finding)
{
    return finding->kind == FINDING_CALLS_REFUSED &&
           json_object_get(findings->notes, key_of("failures", finding->link).text) != NULL;
}
