/* SPDX-License-Identifier: Apache-2.0 */
/* stored_record.c - the stability record in the database, and the history of earlier releases. */
#include "admin/stability/record_codec.h"
#include "admin/store/admin_state_parts.h"
#include "admin/views/earlier_figures.h"

/* The most bytes of items in one round. Encoding them takes about a millisecond. */
#define ROUND_SIZE ((size_t)256 * 1024)

/* The times in a slot of the history are rounded, and differ by less than this. */
#define SLACK_MS 100

static void
put_item(void *batch, uint64_t id, struct span item)
{
    STATE_ADD(batch, STATE_PUT_STABILITY, STATE_NUMBER(id), STATE_SPAN(item));
}

void
stored_record_submit(struct admin_state *state)
{
    struct record *record = state->admin->record;
    struct state_batch *batch = state_batch_create();
    if (batch == NULL) {
        return;
    }
    for (size_t at = 0; at < record->removed.size; at += sizeof(uint64_t)) {
        uint64_t id = 0;
        memcpy(&id, &record->removed.data[at], sizeof(id));
        STATE_ADD(batch, STATE_DROP_STABILITY, STATE_NUMBER(id));
    }
    uint64_t revision = record_encode_changes(
        record, state->saved_record, state->is_stopping ? SIZE_MAX : ROUND_SIZE, put_item, batch);
    if (state_take_statistics(state->disk, batch)) {
        buf_reset(&record->removed);
        state->saved_record = revision;
    }
}

static void
restore_item(void *owner, const struct state_value *columns)
{
    struct record *record = owner;
    struct record_subject *subject = NULL;
    json_t *item = admin_parse(columns[1].bytes);
    if (!record_merge_item(record, item, &subject) && !json_memory_has_failed()) {
        record_note_removal(record, (uint64_t)columns[0].number);
    }
    json_decref(item);
}

/* ---- Releases before 0.8.0 ---- */

/* The witness of the converted time. */
static uint64_t
converted_id(const struct record *record)
{
    return record->name_hash >> 32 | 1;
}

/* Their slots say how long a link was up, but not when. The time in which it was down comes first. */
static void
convert_slot(const struct admin_bridge *admin, enum history_range range, uint64_t slot,
    int64_t until_ms, struct record_run *run)
{
    struct record *record = admin->record;
    uint32_t covered_ms = 0;
    int64_t at_ms = (int64_t)(slot * (history_step_ns(range) / MS_NS));
    if (history_at(admin->history.cluster.history, range, slot, &covered_ms) == NULL ||
        covered_ms < SLACK_MS) {
        return;
    }
    run->witness = record_witness(record, converted_id(record));
    run->since_ms = at_ms - run->until_ms < SLACK_MS ? run->since_ms : at_ms;
    run->until_ms = earlier_ms(at_ms + covered_ms, until_ms);
    record_merge_run(record, *run);
    for (uint32_t i = 0; admin_bridge_seek_link(admin, &i); i++) {
        const struct admin_subject *link = &admin->history.links[i];
        const uint32_t *cells =
            link->history == NULL ? NULL : history_at(link->history, range, slot, &covered_ms);
        struct record_subject *subject =
            cells == NULL
                ? NULL
                : record_ensure(record, &(struct record_key){ .link = span_from_text(link->name) });
        if (subject == NULL) {
            continue;
        }
        int64_t down_ms = (int64_t)covered_ms - cells[STORED_COLUMN_UP];
        down_ms = down_ms < SLACK_MS ? 0 : down_ms;
        record->self = run->witness;
        if (down_ms > 0) {
            record_note(record, subject, RECORD_STATE(RECORD_UNKNOWN, NONE), at_ms);
        }
        if (cells[STORED_COLUMN_UP] > 0) {
            record_note(record, subject, RECORD_STATE(RECORD_UP, NONE), at_ms + down_ms);
        }
        record->self = RECORD_WITNESSES_MAX;
    }
}

/* Convert the slots after the record's end, each time from the finest range that has it. */
static void
convert_history(const struct admin_bridge *admin, int64_t now_ms)
{
    const struct history *cluster = admin->history.cluster.history;
    struct record_run run = { .ends_record = true };
    int64_t at_ms = 0;
    for (uint32_t i = 0; i < admin->record->run_count; i++) {
        at_ms = later_ms(at_ms, admin->record->runs[i].until_ms + RECORD_PAUSE_MS);
    }
    for (int range = HISTORY_MONTH; cluster != NULL && range >= HISTORY_HOUR; range--) {
        static const int64_t finer_range_ms[] = { 0, RECORD_DAY_MS / 24, RECORD_DAY_MS };
        const struct history_slots slots = history_slots(cluster, (enum history_range)range);
        int64_t step_ms = (int64_t)(history_step_ns((enum history_range)range) / MS_NS);
        for (uint64_t slot = max_u64(slots.first, (uint64_t)((at_ms + step_ms - 1) / step_ms));
             slot <= slots.last && (int64_t)slot * step_ms < now_ms - finer_range_ms[range];
             slot++) {
            convert_slot(admin, (enum history_range)range, slot, now_ms, &run);
            at_ms = (int64_t)(slot + 1) * step_ms;
        }
    }
}

/* The converted time has no functions, and so no prunes. */
static void
note_converted_as_lost(struct record *record)
{
    struct window time = { 0, 0 };
    for (uint32_t i = 0; i < record->run_count; i++) {
        const struct record_run *run = &record->runs[i];
        if (record->witnesses[run->witness] == converted_id(record)) {
            time = window_join(time, (struct window){ run->since_ms, run->until_ms });
        }
    }
    LIST_EACH (struct record_link, link, &record->links, in_all) {
        if (link->subject->mark_count > 0 && link->subject->marks[0].at_ms < time.until_ms) {
            record_note_loss(record, link->subject, time);
        }
    }
}

void
stored_record_restore(struct admin_state *state, struct now now)
{
    struct record *record = state->admin->record;
    record->is_stored = true;
    state_read(state->disk, STATE_GET_STABILITY, restore_item, record);
    /* After state_max was lowered, what was trimmed meanwhile has to shrink on the disk too. */
    state->saved_record = record->has_trimmed ? 0 : record->revision;
    convert_history(state->admin, stored_time(now.wall));
    note_converted_as_lost(record);
}
