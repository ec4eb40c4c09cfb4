/* SPDX-License-Identifier: Apache-2.0 */
/* record_marks.c - adds marks, and drops the oldest ones of the subjects that have the most. */
#include "admin/stability/folds.h"
#include "admin/stability/record_parts.h"

/* A search for marks to drop reads all subjects, so one that has failed is not repeated sooner. */
#define TRIM_PAUSE_MS 10000

static bool
resize(struct record *record, struct record_subject *subject, uint32_t capacity)
{
    struct record_mark *marks = mem_resize(&record->mem, subject->marks,
        subject->mark_capacity * sizeof(*marks), capacity * sizeof(*marks));
    if (marks != NULL) {
        subject->marks = marks;
        subject->mark_capacity = capacity;
    }
    return marks != NULL;
}

static void
shorten(struct record *record, struct record_subject *subject, uint32_t count)
{
    if (count < subject->mark_count) {
        record->mark_count -= subject->mark_count - count;
        subject->mark_count = count;
        (void)resize(record, subject, count + 1);
        record_note_change(record, subject);
    }
}

/* The number of marks up to and with this time. */
static uint32_t
count_until(const struct record_subject *subject, int64_t at_ms)
{
    uint32_t low = 0;
    for (uint32_t high = subject->mark_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        if (subject->marks[middle].at_ms <= at_ms) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* The last earlier mark of each witness stays, since it gives the state at the floor. */
void
record_raise_floor(struct record *record, struct record_subject *subject, int64_t floor_ms)
{
    subject->floor_ms = later_ms(subject->floor_ms, floor_ms);
    uint32_t first = count_until(subject, subject->floor_ms);
    uint64_t kept = 0;
    for (uint32_t i = first; i-- > 0;) {
        uint64_t bit = UINT64_C(1) << subject->marks[i].witness;
        if ((kept & bit) == 0) {
            kept |= subject->marks[i].state.reason == RECORD_RETIRED ? 0 : bit;
            subject->marks[--first] = subject->marks[i];
        }
    }
    if (first > 0) {
        memmove(subject->marks, &subject->marks[first],
            (subject->mark_count - first) * sizeof(*subject->marks));
        shorten(record, subject, subject->mark_count - first);
    }
    record->segments_of = subject->key.kind == RECORD_LINK ? NULL : record->segments_of;
}

static void
keep_newest(struct record *record, struct record_subject *subject, uint32_t count)
{
    if (subject->mark_count > count) {
        int64_t wanted_ms = subject->marks[subject->mark_count - count].at_ms;
        record_raise_floor(record, subject, folds_add(record, subject, wanted_ms));
    }
}

void
record_drop_witness_marks(struct record *record, uint8_t witness)
{
    LIST_EACH (struct record_subject, subject, &record->revisions, in_revisions) {
        uint32_t count = 0;
        for (uint32_t i = 0; i < subject->mark_count; i++) {
            subject->marks[count] = subject->marks[i];
            count += subject->marks[i].witness != witness;
        }
        shorten(record, subject, count);
    }
}

static size_t
used_capacity(const struct record *record)
{
    return record->mark_count + FOLD_MARKS * record->fold_count;
}

/* Returns the most marks that a subject has left. A link comes after its functions, whose folds need its marks. */
static uint32_t
apply_quota(struct record *record, uint32_t quota)
{
    uint32_t most = 0;
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        size_t cursor = 0;
        for (struct record_subject *subject = NULL; subject != link->subject;) {
            subject = map_next(&link->functions, &cursor);
            subject = subject == NULL ? link->subject : subject;
            keep_newest(record, subject, quota);
            most = subject->mark_count > most ? subject->mark_count : most;
        }
    }
    return most;
}

/* Lower one quota for all subjects until a sixteenth is free. false: no mark fits. */
static bool
make_capacity(struct record *record)
{
    size_t count_max = record_mark_capacity(record);
    if (used_capacity(record) < count_max ||
        (record->full_ms != 0 && record->now_ms - record->full_ms < TRIM_PAUSE_MS)) {
        return used_capacity(record) < count_max;
    }
    record->has_trimmed = true;
    size_t goal = count_max / 16 * 15;
    for (uint32_t quota = RECORD_MARKS_MAX; quota > 0 && used_capacity(record) > goal;) {
        uint32_t most = apply_quota(record, quota);
        quota = (most < quota ? most : quota) * 3 / 4;
    }
    record->full_ms = used_capacity(record) > goal ? record->now_ms + 1 : 0;
    return used_capacity(record) < count_max;
}

/* Whether the subject has this mark, or has dropped it for a later one below its floor. */
static bool
is_known(const struct record_subject *subject, struct record_mark mark)
{
    for (uint32_t i = count_until(subject, later_ms(mark.at_ms, subject->floor_ms));
         i-- > 0 && subject->marks[i].at_ms >= mark.at_ms;) {
        if (subject->marks[i].witness == mark.witness) {
            return true;
        }
    }
    return false;
}

void
record_merge_mark(struct record *record, struct record_subject *subject, struct record_mark mark)
{
    if (is_known(subject, mark)) {
        return;
    }
    if (subject->mark_count >= RECORD_MARKS_MAX) {
        keep_newest(record, subject, RECORD_MARKS_MAX / 8 * 7);
    }
    if (!make_capacity(record) || (subject->mark_count == subject->mark_capacity &&
                                      !resize(record, subject, 2 * subject->mark_count + 1))) {
        record_note_overflow(record, subject->link, mark.at_ms);
        return;
    }
    uint32_t at = count_until(subject, mark.at_ms);
    memmove(
        &subject->marks[at + 1], &subject->marks[at], (subject->mark_count - at) * sizeof(mark));
    subject->marks[at] = mark;
    subject->mark_count++;
    record->mark_count++;
    record_note_change(record, subject);
}

/* ---- The marks of this bridge ---- */

struct record_mark
record_own_mark(const struct record *record, const struct record_subject *subject)
{
    for (uint32_t i = subject->mark_count; i-- > 0;) {
        if (subject->marks[i].witness == record->self &&
            subject->marks[i].state.reason != RECORD_RETIRED) {
            return subject->marks[i];
        }
    }
    return (struct record_mark){ .state.reason = RECORD_ABSENT };
}

/* A witness has one mark for each time, so a second one moves by a millisecond. */
static void
append(
    struct record *record, struct record_subject *subject, struct record_state state, int64_t at_ms)
{
    struct record_mark mark = { later_ms(at_ms, record_own_mark(record, subject).at_ms + 1),
        record->self, state };
    mark.at_ms = later_ms(mark.at_ms, earlier_ms(subject->floor_ms, record->now_ms));
    mark.at_ms += is_known(subject, mark);
    record_merge_mark(record, subject, mark);
}

void
record_note(
    struct record *record, struct record_subject *subject, struct record_state state, int64_t at_ms)
{
    const struct record_state last = record_own_mark(record, subject).state;
    if (state.reason != last.reason || state.party != last.party || state.is_gone != last.is_gone) {
        append(record, subject, state, at_ms);
    }
    if (subject->key.kind == RECORD_LINK || record_state_is_held(state)) {
        list_remove(&subject->in_gone);
    } else if (record_state_is_held(last)) {
        list_move(&subject->link->gone, &subject->in_gone);
    }
}

void
record_backdate(struct record *record, struct record_subject *subject, uint8_t party, int64_t at_ms)
{
    int64_t until_ms = INT64_MAX;
    for (uint32_t i = subject->mark_count; i-- > 0 && at_ms < until_ms;) {
        const struct record_mark mark = subject->marks[i];
        if (mark.witness == record->self && mark.state.reason == RECORD_UP) {
            record_merge_mark(record, subject,
                (struct record_mark){ later_ms(at_ms, mark.at_ms + 1), record->self,
                    { RECORD_UNREACHABLE, party, false } });
            return;
        }
        until_ms = mark.witness == record->self ? mark.at_ms : until_ms;
    }
}

void
record_retire(struct record *record, struct record_subject *subject)
{
    append(record, subject, RECORD_STATE(RECORD_RETIRED, NONE), record->now_ms);
}
