/* SPDX-License-Identifier: Apache-2.0 */
/* record_runs.c - witnesses and their runs, the record's clock, and the expiry of old data. */
#include <stdlib.h>

#include "admin/stability/folds.h"
#include "admin/stability/record_parts.h"

/* A larger difference between the two clocks means that the wall clock was set. */
#define CLOCK_STEP_MS 2000

/* A shorter run is taken for a step of a crash loop. */
#define BRIEF_RUN_MS 60000

/* JSON readers keep an id of 48 bits exact. */
#define ID_SHIFT 16

uint64_t
record_run_id(const struct record *record, const struct record_run *run)
{
    const struct hash_key key = { .k0 = record->witnesses[run->witness],
        .k1 = (uint64_t)run->since_ms };
    return hash_bytes(&key, SPAN("run"));
}

static void
note_runs_changed(struct record *record)
{
    buf_reset(&record->edges);
    record->segments_of = NULL;
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        list_move_all(&record->unreported, &link->undecided);
    }
}

static bool
continues(const struct record *record, const struct record_run *run)
{
    return (record->live >> run->witness & 1) != 0 &&
           run->until_ms == record->seen_ms[run->witness];
}

/* Drop the runs that have ended by this time. What remains of that time is incomplete, and no longer counts. */
static void
drop_runs(struct record *record, int64_t until_ms)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < record->run_count; i++) {
        if (record->runs[i].until_ms <= until_ms && !continues(record, &record->runs[i])) {
            record_note_removal(record, record_run_id(record, &record->runs[i]));
        } else {
            record->runs[count++] = record->runs[i];
        }
    }
    record->run_count = count;
    record->floor_ms = later_ms(record->floor_ms, until_ms);
    note_runs_changed(record);
}

bool
record_has_witness(const struct record *record, uint64_t id)
{
    bool found = false;
    for (uint8_t i = 0; !found && i < RECORD_WITNESSES_MAX; i++) {
        found = record->witnesses[i] == id || record->witnesses[i] == 0;
    }
    return found;
}

uint8_t
record_witness(struct record *record, uint64_t id)
{
    uint8_t oldest = record->self == 0;
    for (uint8_t i = 0; i < RECORD_WITNESSES_MAX; i++) {
        if (record->witnesses[i] == id || record->witnesses[i] == 0) {
            record->witnesses[i] = id;
            return i;
        }
        /* A witness without a run is new: its runs follow its marks. */
        bool is_older = (uint64_t)record->seen_ms[i] - 1 < (uint64_t)record->seen_ms[oldest] - 1;
        oldest = i != record->self && is_older ? i : oldest;
    }
    record->live &= ~(UINT64_C(1) << oldest);
    drop_runs(record, record->seen_ms[oldest]);
    record_drop_witness_marks(record, oldest);
    record->witnesses[oldest] = id;
    record->seen_ms[oldest] = 0;
    return oldest;
}

/* Drop the oldest brief run, so that a crash loop costs no other past. false: there is none. */
static bool
drop_brief_run(struct record *record)
{
    for (uint32_t i = 0; i < record->run_count; i++) {
        struct record_run *run = &record->runs[i];
        if (run->until_ms - run->since_ms < BRIEF_RUN_MS && !run->ends_record &&
            !continues(record, run)) {
            LIST_EACH (struct record_link, link, &record->links, in_all) {
                record_note_loss(
                    record, link->subject, (struct window){ run->since_ms, run->until_ms });
            }
            record_note_removal(record, record_run_id(record, run));
            record->run_count--;
            memmove(run, run + 1, (record->run_count - i) * sizeof(*run));
            return true;
        }
    }
    return false;
}

static void
insert_run(struct record *record, struct record_run run)
{
    if (record->run_count == RECORD_RUNS_MAX && !drop_brief_run(record)) {
        int64_t first_end_ms = INT64_MAX;
        for (uint32_t i = 0; i < record->run_count; i++) {
            first_end_ms = continues(record, &record->runs[i])
                               ? first_end_ms
                               : earlier_ms(first_end_ms, record->runs[i].until_ms);
        }
        drop_runs(record, first_end_ms);
    }
    if (record->run_count == RECORD_RUNS_MAX) {
        record->dropped++;
        return;
    }
    uint32_t at = record->run_count++;
    for (; at > 0 && record->runs[at - 1].since_ms > run.since_ms; at--) {
        record->runs[at] = record->runs[at - 1];
    }
    run.revision = ++record->revision;
    record->runs[at] = run;
    note_runs_changed(record);
}

void
record_merge_run(struct record *record, struct record_run run)
{
    struct record_run *known = NULL;
    for (uint32_t i = record->run_count;
         known == NULL && i-- > 0 && record->runs[i].since_ms >= run.since_ms;) {
        bool is_same =
            record->runs[i].witness == run.witness && record->runs[i].since_ms == run.since_ms;
        known = is_same ? &record->runs[i] : NULL;
    }
    if (known == NULL && (run.until_ms > record->floor_ms || run.until_ms == record->now_ms)) {
        insert_run(record, run);
    } else if (known != NULL &&
               (run.until_ms > known->until_ms || (run.ends_record && !known->ends_record))) {
        if (!continues(record, known) || run.ends_record) {
            note_runs_changed(record);
        }
        known->until_ms = later_ms(known->until_ms, run.until_ms);
        known->ends_record |= run.ends_record;
        known->revision = ++record->revision;
    }
    record->seen_ms[run.witness] = later_ms(record->seen_ms[run.witness], run.until_ms);
}

void
record_set_live(struct record *record, uint64_t siblings)
{
    uint64_t live = siblings | UINT64_C(1) << record->self;
    if (live != record->live) {
        record->live = live;
        note_runs_changed(record);
    }
}

/* The times of a witness only grow. A bridge whose clock was set back continues as another one. */
static void
choose_witness(struct record *record)
{
    uint8_t before = record->self;
    uint8_t next = 0;
    uint64_t generation = 0;
    do {
        next = record_witness(record, (record->name_hash >> ID_SHIFT) + ++generation);
    } while (record->seen_ms[next] > record->now_ms);
    uint64_t last = record->revision;
    LIST_EACH (struct record_subject, subject, &record->revisions, in_revisions) {
        if (before == RECORD_WITNESSES_MAX || before == next || subject->revision > last) {
            break;
        }
        record->self = before;
        const struct record_state state = record_own_mark(record, subject).state;
        record->self = next;
        record_note(record, subject, state, record->now_ms);
    }
    record->self = next;
    record_set_live(record, before == next ? record->live : 0);
}

static void
extend_run(struct record *record, int64_t until_ms, bool ends_record)
{
    record_merge_run(record, (struct record_run){ .since_ms = record->run_since_ms,
                                 .until_ms = until_ms,
                                 .witness = record->self,
                                 .ends_record = ends_record });
}

void
record_set_time(struct record *record, struct now now)
{
    int64_t wall_ms = later_ms(now.wall.ns / (int64_t)MS_NS, 1);
    int64_t passed_ms = (int64_t)(instant_between(record->now, now.mono) / MS_NS);
    bool is_first = record->now_ms == 0;
    bool is_set = !is_first && llabs(wall_ms - record->now_ms - passed_ms) > CLOCK_STEP_MS;
    bool has_paused = passed_ms > RECORD_PAUSE_MS;
    if (is_set) {
        extend_run(record, record->now_ms + (has_paused ? 0 : passed_ms), true);
    }
    record->now = now.mono;
    record->now_ms = is_set ? wall_ms : later_ms(wall_ms, record->now_ms);
    if (is_first || is_set || has_paused) {
        choose_witness(record);
        record->run_since_ms = record->now_ms;
        record->started_ms = is_first ? wall_ms : earlier_ms(record->started_ms, wall_ms);
        record->resumed_ms =
            is_first ? record->seen_ms[record->self] : earlier_ms(record->resumed_ms, wall_ms);
    }
    extend_run(record, record->now_ms, false);
}

/* The time after which some bridge has run for RECORD_KEEP_MS; 0: there is none. */
static int64_t
find_expiry(const struct record *record)
{
    int64_t excess_ms = -RECORD_KEEP_MS;
    /* The first pass adds up the recorded time, and the second one skips its excess. */
    for (int pass = 0; pass < 2 && (pass == 0 || excess_ms > 0); pass++) {
        int64_t covered_ms = 0;
        for (uint32_t i = 0; i < record->run_count; i++) {
            int64_t since_ms = later_ms(record->runs[i].since_ms, covered_ms);
            covered_ms = later_ms(since_ms, earlier_ms(record->runs[i].until_ms, record->now_ms));
            if (pass == 1 && covered_ms - since_ms >= excess_ms) {
                return since_ms + excess_ms;
            }
            excess_ms += pass == 0 ? covered_ms - since_ms : since_ms - covered_ms;
        }
    }
    return 0;
}

void
record_expire(struct record *record)
{
    int64_t floor_ms = find_expiry(record);
    if (floor_ms == 0) {
        return;
    }
    drop_runs(record, floor_ms);
    LIST_EACH (struct record_subject, subject, &record->revisions, in_revisions) {
        bool is_held = false;
        folds_drop(record, subject, floor_ms);
        if (subject->mark_count == 0 || subject->marks[0].at_ms >= floor_ms) {
            continue;
        }
        record_raise_floor(record, subject, floor_ms);
        for (uint32_t i = 0; !is_held && i < subject->mark_count; i++) {
            const struct record_mark *mark = &subject->marks[i];
            is_held = mark->at_ms > floor_ms || (record_state_is_held(mark->state) &&
                                                    record->seen_ms[mark->witness] > floor_ms);
        }
        if (!is_held && subject->key.kind != RECORD_LINK && list_empty(&subject->in_touched)) {
            record_remove_function(record, subject);
        }
    }
}
