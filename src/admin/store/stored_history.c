/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_history.c - the slots of /v1/history in the database.
 *
 * A slot is stored as LEB128 numbers, since most are 0: the milliseconds that it covers, then its columns. The cluster has the
 * empty link name.
 */
#include <string.h>

#include "admin/store/admin_state_parts.h"
#include "admin/views/earlier_figures.h"
#include "base/minmax.h"

#define CELLS_MAX     64u
#define CELL_SIZE_MAX 5u

/* Returns its size, at most CELL_SIZE_MAX. */
static size_t
encode_cell(uint8_t *out, uint32_t cell)
{
    size_t size = 0;
    for (; cell >= 0x80; cell >>= 7) {
        out[size++] = (uint8_t)(cell | 0x80);
    }
    out[size++] = (uint8_t)cell;
    return size;
}

/* `cells` are zeroed. Returns how many are complete. */
static size_t
decode_cells(struct span bytes, uint32_t cells[CELLS_MAX])
{
    size_t count = 0;
    uint32_t shift = 0;
    for (size_t i = 0; i < bytes.size && count < CELLS_MAX && shift < 32; i++) {
        bool is_last = bytes.data[i] < 0x80;
        cells[count] |= (bytes.data[i] & 0x7fu) << shift;
        count += is_last;
        shift = is_last ? 0 : shift + 7;
    }
    return count;
}

static void
save_slot(struct state_batch *batch, const struct admin_subject *subject, enum history_range range)
{
    uint8_t bytes[CELLS_MAX * CELL_SIZE_MAX];
    uint32_t told_ms = 0;
    uint64_t step_ms = history_step_ns(range) / MS_NS;
    uint64_t slot = history_slots(subject->history, range).last;
    const uint32_t *columns = history_at(subject->history, range, slot, &told_ms);
    size_t count = subject->columns->count;
    CHECK(count < CELLS_MAX);
    if (columns == NULL) {
        return;
    }
    /* The last column of the cluster and of a link is optional, and 0.8.0 skips a slot that has it. */
    count -= strcmp(subject->name, TRAFFIC_HISTORY_NAME) != 0 && columns[count - 1] == 0;
    size_t size = encode_cell(bytes, told_ms);
    for (size_t i = 0; i < count; i++) {
        size += encode_cell(&bytes[size], columns[i]);
    }
    STATE_ADD(batch, STATE_PUT_HISTORY, STATE_NUMBER(step_ms), STATE_NUMBER(slot * step_ms),
        STATE_TEXT(subject->name), STATE_BLOB(span_from(bytes, size)));
}

void
stored_history_save(struct admin_state *state, struct state_batch *batch)
{
    const struct admin_history *history = &state->admin->history;
    if (history->due.ns == state->saved_history.ns || history->cluster.history == NULL) {
        return;
    }
    state->saved_history = history->due;
    for (enum history_range range = 0; range < HISTORY_RANGE_COUNT; range++) {
        uint64_t step_ms = history_step_ns(range) / MS_NS;
        save_slot(batch, &history->cluster, range);
        if (history->traffic.history != NULL) {
            save_slot(batch, &history->traffic, range);
        }
        for (uint32_t i = 0; i < bridge_link_count(state->admin->bridge); i++) {
            if (history->links[i].history != NULL) {
                save_slot(batch, &history->links[i], range);
            }
        }
        /* The link's row now includes what 0.4.0 stored for "eu~2" in this slot; see merge_slot(). */
        STATE_ADD(batch, STATE_DROP_SESSION_SLOTS, STATE_NUMBER(step_ms),
            STATE_NUMBER(history_slots(history->cluster.history, range).last * step_ms));
        STATE_ADD(batch, STATE_TRIM_HISTORY, STATE_NUMBER(step_ms),
            STATE_NUMBER(history_slots(history->cluster.history, range).first * step_ms));
    }
}

/* 0.4.0 stored a slot for each bridge of a partner, "eu~2" beside "eu". Counters add up, and other columns are those of the bridge that was up longest. */
static void
merge_slot(const struct admin_subject *subject, enum history_range range, uint64_t slot,
    uint32_t cells[CELLS_MAX])
{
    uint32_t known_ms = 0;
    const uint32_t *known = history_at(subject->history, range, slot, &known_ms);
    if (known == NULL) {
        return;
    }
    bool is_better = cells[1 + STORED_COLUMN_UP] > known[STORED_COLUMN_UP];
    cells[0] = (uint32_t)max_u64(cells[0], known_ms);
    for (uint32_t i = 0; i < subject->columns->count; i++) {
        enum history_kind kind = subject->columns->list[i].kind;
        cells[i + 1] = (uint32_t)(kind == HISTORY_GROWTH || kind == HISTORY_SUM
                                      ? min_u64((uint64_t)cells[i + 1] + known[i], UINT32_MAX)
                                  : is_better ? cells[i + 1]
                                              : known[i]);
    }
}

static void
restore_slot(void *owner, const struct state_value *columns)
{
    struct admin_state *state = owner;
    struct admin_history *history = &state->admin->history;
    uint32_t cells[CELLS_MAX] = { 0 };
    uint32_t link = 0;
    bool is_traffic = span_is(columns[2].bytes, TRAFFIC_HISTORY_NAME);
    if (columns[2].bytes.size > 0 && !is_traffic &&
        !stored_link(state, session_name_link(columns[2].bytes), &link)) {
        return;
    }
    struct admin_subject *subject = is_traffic                   ? &history->traffic
                                    : columns[2].bytes.size == 0 ? &history->cluster
                                                                 : &history->links[link];
    /* The slots of 0.8.0 and earlier end before the column of the reason `unknown`. */
    size_t count = decode_cells(columns[3].bytes, cells);
    if (subject->history == NULL || count > subject->columns->count + 1 ||
        count < subject->columns->count + is_traffic) {
        return;
    }
    for (enum history_range range = 0; range < HISTORY_RANGE_COUNT; range++) {
        uint64_t step_ms = history_step_ns(range) / MS_NS;
        if (step_ms == (uint64_t)columns[0].number) {
            uint64_t slot = (uint64_t)columns[1].number / step_ms;
            merge_slot(subject, range, slot, cells);
            history_restore(subject->history, range, slot, cells[0], &cells[1]);
        }
    }
}

void
stored_history_restore(struct admin_state *state, struct now now)
{
    state->admin->history.offset_ns = (uint64_t)now.wall.ns - now.mono.ns;
    admin_bridge_note_history(state->admin, now.mono);
    state_read(state->disk, STATE_GET_HISTORY, restore_slot, state);
    state->saved_history = state->admin->history.due;
}
