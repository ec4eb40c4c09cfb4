/* SPDX-License-Identifier: Apache-2.0 */
/* finding_memory.c - what a round remembers of the previous ones: how long a finding has lasted, and whether its harm has stopped. */
#include "admin/health/findings.h"

static struct reason
timer_key_of(const struct finding *finding, const char *phase)
{
    struct reason key;
    reason_set(&key, "%d %s %.*s", (int)finding->kind, phase, SPAN_ARGS(finding->subject));
    return key;
}

void
findings_backdate(struct findings *findings, const struct finding *finding)
{
    static const char *const phases[] = { "found", "grave" };
    if (findings->notes_before == NULL) {
        findings->notes_before = json_object();
    }
    for (size_t i = 0; i < COUNT_OF(phases); i++) {
        (void)json_object_set_new_nocheck(findings->notes_before,
            timer_key_of(finding, phases[i]).text, json_integer((json_int_t)finding->since.ns));
    }
}

struct instant
findings_first_seen(struct findings *findings, const struct finding *finding, const char *phase)
{
    const struct reason key = timer_key_of(finding, phase);
    const json_t *known = json_object_get(findings->notes_before, key.text);
    const struct instant since = { known == NULL ? findings->now.mono.ns
                                                 : (uint64_t)json_integer_value(known) };
    bool is_kept = json_object_set_new_nocheck(
                       findings->notes, key.text, json_integer((json_int_t)since.ns)) == 0;
    return is_kept ? since : (struct instant){ 0 };
}

bool
findings_has_lasted(
    struct findings *findings, const struct finding *finding, const char *phase, uint32_t seconds)
{
    if (seconds == 0) {
        return true;
    }
    const struct instant since = findings_first_seen(findings, finding, phase);
    /* Without memory for its timer, a finding is shown early rather than never. */
    return since.ns == 0 || instant_between(since, findings->now.mono) >= seconds * SEC_NS;
}

void
findings_add_key(struct findings *findings, const char *key)
{
    /* Without memory the key is forgotten, as if its condition had ended. */
    (void)json_object_set_new_nocheck(findings->notes, key, json_true());
}

bool
findings_had_key(const struct findings *findings, const char *key)
{
    return json_object_get(findings->notes_before, key) != NULL;
}

bool
findings_has_key(const struct findings *findings, const char *key)
{
    return json_object_get(findings->notes, key) != NULL;
}

enum finding_kind
findings_keep_kind(
    struct findings *findings, const char *key, enum finding_kind kind, enum finding_kind last_kept)
{
    const json_t *before = json_object_get(findings->notes_before, key);
    if (before != NULL && json_integer_value(before) <= last_kept) {
        kind = (enum finding_kind)json_integer_value(before);
    }
    /* Without memory for the note, the next round has the present kind. */
    (void)json_object_set_new_nocheck(findings->notes, key, json_integer(kind));
    return kind;
}

bool
findings_has_recovered(
    const struct findings *findings, struct span subject, uint64_t successes, uint64_t failures)
{
    struct reason key;
    reason_set(&key, "successes of %.*s", SPAN_ARGS(subject));
    uint64_t success_age_ns =
        counter_log_read(&findings->counters, key.text, successes, 0, findings->now.mono).age_ns;
    reason_set(&key, "failures of %.*s", SPAN_ARGS(subject));
    uint64_t failure_age_ns =
        counter_log_read(&findings->counters, key.text, failures, 0, findings->now.mono).age_ns;
    return failure_age_ns >= FINDINGS_PRESENT_S * SEC_NS && success_age_ns < failure_age_ns;
}
