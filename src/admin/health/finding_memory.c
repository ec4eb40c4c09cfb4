/* SPDX-License-Identifier: Apache-2.0 */
/* finding_memory.c - what a round remembers of the previous ones: how long a finding has lasted, and whether its harm has stopped. */
#include "admin/health/findings.h"

struct instant
findings_instant_of(struct now now, struct wall then)
{
    uint64_t age_ns = wall_between(then, now.wall);
    return (struct instant){ now.mono.ns > age_ns ? now.mono.ns - age_ns : 1 };
}

void
findings_backdate(struct findings *findings, const struct finding *finding)
{
    struct finding_notes *notes =
        NOTE(findings, finding_notes, finding->subject, .number = finding->kind);
    notes->timers[TIMER_FOUND] = notes->timers[TIMER_GRAVE] = finding->since;
}

struct instant
findings_first_seen(
    struct findings *findings, const struct finding *finding, enum finding_timer timer)
{
    struct instant *since =
        &NOTE(findings, finding_notes, finding->subject, .number = finding->kind)->timers[timer];
    if (since->ns == 0) {
        *since = NOTED_LAST(findings, finding_notes, finding->subject, .number = finding->kind)
                     ->timers[timer];
    }
    *since = since->ns == 0 ? findings->now.mono : *since;
    return *since;
}

bool
findings_has_lasted(struct findings *findings, const struct finding *finding,
    enum finding_timer timer, uint32_t seconds)
{
    if (seconds == 0) {
        return true;
    }
    const struct instant since = findings_first_seen(findings, finding, timer);
    /* Without memory for its timer, a finding is shown early rather than never. */
    return findings->notes.open.is_incomplete ||
           instant_between(since, findings->now.mono) >= seconds * SEC_NS;
}

enum finding_party
findings_keep_party(
    struct findings *findings, const struct finding *about, enum finding_party party, bool keeps)
{
    const struct note_key *key =
        NOTE_KEY(finding_notes, about->subject, .detail = about->rule_id, .number = about->kind);
    const struct finding_notes *last = round_notes_get(&findings->notes, true, key);
    struct finding_notes *notes = round_notes_put(&findings->notes, key);
    notes->party = keeps ? last->party : party;
    return notes->party;
}

bool
findings_mark(struct findings *findings, enum finding_kind kind, struct span subject)
{
    struct finding_notes *notes = NOTE(findings, finding_notes, subject, .number = kind);
    bool is_first = !notes->is_marked;
    notes->is_marked = true;
    return is_first;
}

bool
findings_has_recovered(
    const struct findings *findings, struct span subject, uint64_t successes, uint64_t failures)
{
    uint64_t success_age_ns = counter_log_read(
        &findings->counters, "successes", subject, successes, 0, findings->now.mono)
                                  .age_ns;
    uint64_t failure_age_ns =
        counter_log_read(&findings->counters, "failures", subject, failures, 0, findings->now.mono)
            .age_ns;
    return failure_age_ns >= FINDINGS_PRESENT_S * SEC_NS && success_age_ns < failure_age_ns;
}

const struct note_set *
findings_shown(const struct findings *findings)
{
    if (findings->shown.is_incomplete) {
        json_memory_fail();
    }
    return &findings->notes.last;
}
