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
#include "config/value/value.h"

/* A symptom can appear this long after its outage. */
#define OUTAGE_NEW_S 120u

/* The delay of the default rule link-down. The finding does not know the alerts of rules. */
#define LINK_DOWN_ALERT_S 60u

struct scopes {
    size_t count;
    struct reason keys[4];
};

static struct reason
key_of(const char *what, struct span name)
{
    struct reason key;
    reason_set(&key, "%s %.*s", what, SPAN_ARGS(name));
    return key;
}

/* An outage is noted as [its key, its kind, whether it has alerted]. */
static enum finding_kind
kind_of(const json_t *outage)
{
    return json_is_array(outage) ? (enum finding_kind)json_integer_value(json_array_get(outage, 1))
                                 : FINDING_KIND_COUNT;
}

/* Without memory the note is lost, and a symptom raises its own alert. */
static void
write_note(struct findings *findings, const char *key, json_t *note)
{
    (void)json_object_set_nocheck(findings->notes, key, note);
}

/* The previous round counts too, so the order of the checks does not matter. */
static json_t *
read_note(const struct findings *findings, const char *key)
{
    json_t *note = json_object_get(findings->notes, key);
    return note != NULL ? note : json_object_get(findings->notes_before, key);
}

static void
add_scope(struct scopes *scopes, const char *what, struct span link, struct span function)
{
    CHECK(scopes->count < COUNT_OF(scopes->keys));
    reason_set(&scopes->keys[scopes->count++], "new outage of %s %.*s %.*s", what, SPAN_ARGS(link),
        SPAN_ARGS(function));
}

static struct scopes
scopes_of_outage(const struct finding *outage, bool is_new)
{
    struct scopes scopes = { .count = 0 };
    /* A lost function explains its own calls at any age. Without a name, it stands for those beyond the quota. */
    if (outage->kind == FINDING_FUNCTION_LOST) {
        add_scope(&scopes, "function", outage->link, outage->function.name);
    }
    if (is_new) {
        add_scope(&scopes, "any link", SPAN(""), SPAN(""));
        add_scope(&scopes,
            outage->kind == FINDING_FUNCTION_LOST         ? "some functions"
            : outage->kind == FINDING_PARTNER_UNREACHABLE ? "partner"
                                                          : "link",
            outage->link, SPAN(""));
    }
    return scopes;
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

static struct scopes
scopes_of_symptom(const struct finding *symptom)
{
    struct scopes scopes = { .count = 0 };
    /* A new process refuses calls before it knows their link. */
    if (symptom->link.size == 0) {
        add_scope(&scopes, "any link", SPAN(""), SPAN(""));
        return scopes;
    }
    if (!symptom->has_evidence) {
        add_scope(&scopes, "link", SPAN(""), SPAN(""));
        add_scope(&scopes, "link", symptom->link, SPAN(""));
    }
    if (!symptom->has_evidence ||
        (symptom->party == PARTY_PARTNER_CLUSTER && symptom->party_link.size == 0)) {
        add_scope(&scopes, "partner", symptom->link, SPAN(""));
    }
    if (follows_any_function(symptom)) {
        add_scope(&scopes, "some functions", symptom->link, SPAN(""));
    } else if (symptom->kind == FINDING_CALLS_REFUSED || symptom->kind == FINDING_BREAKERS_OPEN) {
        add_scope(&scopes, "function", symptom->link, SPAN(""));
    }
    return scopes;
}

/* The loss of the symptom's own function; or NULL. */
static json_t *
find_own_loss(const struct findings *findings, const struct finding *symptom)
{
    struct scopes own = { .count = 0 };
    add_scope(&own, "function", symptom->link, symptom->function.name);
    return symptom->function.name.size > 0 && symptom->kind > FINDING_FUNCTION_LOST
               ? read_note(findings, own.keys[0].text)
               : NULL;
}

static struct reason
outage_key_of(enum finding_kind kind, struct span subject)
{
    struct reason key;
    reason_set(&key, "outage %d %.*s", (int)kind, SPAN_ARGS(subject));
    return key;
}

void
findings_note_lost_source(struct findings *findings, struct span function, struct span link)
{
    (void)json_object_set_new_nocheck(
        findings->notes, key_of("lost source of", function).text, admin_text(link));
}

/* For a function that this hub passes on: the outage, of any age, that has taken its import away. Else NULL. */
static json_t *
find_source_outage(const struct findings *findings, const struct finding *symptom)
{
    const struct span link = span_from_text(json_string_value(
        read_note(findings, key_of("lost source of", symptom->function.name).text)));
    if (link.size == 0 || span_equal(link, symptom->link) || symptom->origin.size == 0 ||
        !span_is(span_from_text(symptom->function.direction), "export")) {
        return NULL;
    }
    struct scopes own = { .count = 0 };
    add_scope(&own, "function", link, symptom->function.name);
    const struct reason keys[] = { outage_key_of(FINDING_LINK_DOWN, link),
        outage_key_of(FINDING_PARTNER_UNREACHABLE, link), own.keys[0] };
    json_t *outage = NULL;
    for (size_t i = 0; i < COUNT_OF(keys) && outage == NULL; i++) {
        outage = read_note(findings, keys[i].text);
    }
    return outage;
}

static void
note_outage(
    struct findings *findings, const struct finding *finding, bool is_firing, bool may_be_new)
{
    const struct reason key = outage_key_of(finding->kind, finding->subject);
    bool is_new = !findings_has_lasted(findings, finding, "new", OUTAGE_NEW_S) && may_be_new;
    bool has_alerted = finding->kind == FINDING_LINK_DOWN
                           ? findings_has_lasted(findings, finding, "alerted", LINK_DOWN_ALERT_S)
                           : is_firing;
    json_t *outage =
        json_pack("[o,i,b]", json_string_nocheck(key.text), (int)finding->kind, has_alerted);
    write_note(findings, key.text, outage);
    const struct scopes scopes = scopes_of_outage(finding, is_new);
    for (size_t i = 0; i < scopes.count; i++) {
        if (finding->kind < kind_of(json_object_get(findings->notes, scopes.keys[i].text))) {
            write_note(findings, scopes.keys[i].text, outage);
        }
    }
    json_decref(outage);
}

/* A new outage in one of the symptom's scopes, whose kind comes before `limit`; or NULL. */
static json_t *
find_new_outage(
    const struct findings *findings, const struct finding *symptom, enum finding_kind limit)
{
    const struct scopes scopes = scopes_of_symptom(symptom);
    for (size_t i = 0; i < scopes.count; i++) {
        json_t *outage = read_note(findings, scopes.keys[i].text);
        if (kind_of(outage) < limit) {
            return outage;
        }
    }
    return NULL;
}

/*
 * A symptom stays with its outage, or passes to a new one that is nearer to the cause. It counts the last minutes, so it outlasts
 * the outage. After an outage that has raised no alert, the symptom raises its own. NULL: it is released.
 */
static json_t *
follow_outage(struct findings *findings, const struct finding *symptom, json_t *before)
{
    json_t *same = read_note(findings, json_string_value(json_array_get(before, 0)));
    json_t *nearer =
        find_new_outage(findings, symptom, same != NULL ? kind_of(same) : symptom->kind);
    bool has_alerted = json_is_true(json_array_get(before, 2));
    if (nearer != NULL && !has_alerted) {
        return nearer;
    }
    /* Evidence has come over the link, and shows the present. So only a lasting outage at the partner can still explain it. */
    if (symptom->has_evidence && (same == NULL || kind_of(same) < FINDING_PARTNER_UNREACHABLE) &&
        !symptom->has_ended) {
        return NULL;
    }
    if (same != NULL) {
        return same;
    }
    bool is_aftermath = !findings_has_lasted(findings, symptom, "aftermath", FINDINGS_AFTERMATH_S);
    return has_alerted && (is_aftermath || symptom->has_ended) ? before : NULL;
}

static enum finding_kind
explain_symptom(struct findings *findings, const struct finding *symptom, bool is_firing)
{
    struct reason key = key_of(finding_row(symptom->kind)->id, symptom->subject);
    reason_add(&key, " %.*s", SPAN_ARGS(symptom->topic));
    json_t *before = json_object_get(findings->notes_before, key.text);
    bool is_young = !findings_has_lasted(findings, symptom, "open", FINDINGS_TOGETHER_S);
    json_t *outage = json_is_array(before) ? follow_outage(findings, symptom, before) : NULL;
    if (outage == NULL && is_young && !is_firing) {
        outage = find_new_outage(findings, symptom, symptom->kind);
    }
    outage = outage == NULL && !is_firing ? find_own_loss(findings, symptom) : outage;
    outage = outage == NULL && !is_firing ? find_source_outage(findings, symptom) : outage;
    if (outage != NULL) {
        write_note(findings, key.text, outage);
    }
    return kind_of(outage);
}

const char *
findings_explain(struct findings *findings, const struct finding *finding,
    const struct alert *firing, bool is_silenced)
{
    const struct finding_row *row = finding_row(finding->kind);
    enum finding_kind cause =
        row->is_symptom ? explain_symptom(findings, finding, firing != NULL) : FINDING_KIND_COUNT;
    /* A silence, or an acknowledgement of lost traffic, says that the outage is intended. It must hide no other fault. */
    bool is_intended = is_silenced || (firing != NULL && firing->acknowledged_at.ns != 0 &&
                                          row->impact == FINDING_TRAFFIC_FAILS);
    if (finding->kind == FINDING_FAILURES) {
        findings_add_key(findings, key_of("rule on", finding->link).text);
    }
    /* Once a sibling has taken over, calls that still fail have another cause, which a mere warning must not hide. */
    bool is_covered = finding->kind == FINDING_LINK_DOWN && finding->is_mild &&
                      findings_has_lasted(findings, finding, "covered", FINDINGS_AFTERMATH_S);
    /* An export that went with its import still explains the calls of its own link. */
    if (row->is_outage &&
        (cause == FINDING_KIND_COUNT || find_source_outage(findings, finding) != NULL) &&
        !is_intended && !is_covered) {
        note_outage(findings, finding, firing != NULL, true);
    }
    return cause == FINDING_KIND_COUNT ? NULL : finding_row(cause)->id;
}

const char *
findings_explain_breaker(struct findings *findings, const struct finding *finding)
{
    struct reason key;
    if (finding->function.name.size == 0) {
        return NULL;
    }
    reason_set(
        &key, "failing %.*s %.*s", SPAN_ARGS(finding->link), SPAN_ARGS(finding->function.name));
    if ((finding->kind == FINDING_FUNCTION_FAILING || finding->kind == FINDING_CALLS_REFUSED) &&
        !finding->has_ended) {
        (void)json_object_set_new_nocheck(findings->notes, key.text, json_integer(finding->kind));
    }
    const json_t *kind =
        finding->kind == FINDING_BREAKERS_OPEN ? read_note(findings, key.text) : NULL;
    return kind == NULL ? NULL : finding_row((enum finding_kind)json_integer_value(kind))->id;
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

/* The sibling's start counts, since this bridge may see an old outage for the first time. */
static bool
has_begun_lately(const json_t *item, struct wall now)
{
    struct wall since = { 0 };
    return value_read_time(admin_get_text(item, "since"), &since) == VALUE_OK &&
           since.ns > now.ns - (int64_t)(OUTAGE_NEW_S * SEC_NS);
}

/* One sibling may carry a link's calls and another its topics, and only the first notices lost functions. */
static void
note_sibling_outage(struct admin_alerts *alerts, const json_t *sibling, const json_t *item)
{
    uint32_t kind = finding_kind_of(item);
    enum finding_severity severity = finding_severity_of(item);
    if (kind == FINDING_KIND_COUNT || !finding_row(kind)->is_outage ||
        finding_row(kind)->impact != FINDING_TRAFFIC_FAILS || severity < FINDING_SEVERITY_WARNING) {
        return;
    }
    const struct finding outage = { (enum finding_kind)kind, admin_get_span(item, "subject"),
        .link = admin_get_span(item, "link"), .function.name = admin_get_span(item, "function") };
    const struct finding_row *row = finding_row(kind);
    const struct span rule = span_from_text(row->alert != NULL ? row->alert : row->id);
    const struct alert_fault fault = { .rule = rule,
        .subject = subject_in_id(admin_get_span(item, "alert"), rule),
        .condition = row->condition,
        .severity = row->severity };
    if (outage.link.size == 0 || fault.subject.size == 0 || fault.condition == NULL) {
        return;
    }
    /* These kinds fail when their alert fires. One whose harm has stopped is a warning only if its alert fires. */
    bool is_firing =
        severity == FINDING_SEVERITY_FAILED || json_is_true(json_object_get(item, "stopped"));
    bool is_new = has_begun_lately(item, alerts->findings.now.wall);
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
    for (size_t i = 0; i < ADMIN_SIBLINGS_MAX; i++) {
        const json_t *sibling = admin->siblings.slots[i].entry;
        const json_t *list = json_object_get(sibling, "findings");
        for (size_t at = 0; at < json_array_size(list); at++) {
            note_sibling_outage(&admin->alerts, sibling, json_array_get(list, at));
        }
    }
}

bool
findings_has_rule_alert(const struct findings *findings, const struct finding *finding)
{
    return finding->kind == FINDING_CALLS_REFUSED && finding->rule == NULL &&
           !finding->function.is_down &&
           findings_has_key(findings, key_of("rule on", finding->link).text);
}
