/* SPDX-License-Identifier: Apache-2.0 */
/*
 * history.c - see history.h.
 *
 * A hub has a history for each link, and most columns of most links stay 0. So a column gets a place in the rows with its first
 * other value, and a ring has only the rows that its time span needs.
 */
#include "base/history.h"

#include <string.h>

#include "base/minmax.h"

static const struct {
    uint64_t step_ns;
    uint32_t slot_count;
} ranges[HISTORY_RANGE_COUNT] = {
    [HISTORY_HOUR] = { .step_ns = HISTORY_STEP_NS, .slot_count = 360 },
    [HISTORY_DAY] = { .step_ns = 300 * SEC_NS, .slot_count = 288 },
    [HISTORY_MONTH] = { .step_ns = 10800 * SEC_NS, .slot_count = 240 },
};

/* Slot n is in row n % row_count. A row has the time told in ms, then the columns that have a place. */
struct ring {
    uint64_t first;  /* the oldest slot that was noted or restored */
    uint64_t newest; /* slots up to here are in the ring */
    uint32_t row_count;
    uint32_t width;
    uint32_t *cells; /* NULL: nothing was noted yet */
};

struct history {
    struct mem *mem;
    const struct history_column *columns;
    uint32_t column_count;
    uint32_t width;         /* that rows need: 1, and the columns with a place */
    struct instant told_at; /* the last note, or the beginning */
    struct ring rings[HISTORY_RANGE_COUNT];
    uint64_t *before; /* the last value of each column */
    uint32_t *places; /* of each column in a row; 0: it has none */
    uint32_t *shown;  /* what history_at() returns */
};

#define ROWS_MIN 4u

static size_t
head_size(uint32_t column_count)
{
    return sizeof(struct history) + column_count * (sizeof(uint64_t) + 2 * sizeof(uint32_t));
}

static size_t
ring_size(uint32_t row_count, uint32_t width)
{
    return (size_t)row_count * width * sizeof(uint32_t);
}

size_t
history_size(uint32_t column_count)
{
    size_t size = head_size(column_count);
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        size += ring_size(ranges[range].slot_count, column_count + 1);
    }
    return size;
}

struct history *
history_create(struct mem *mem, const struct history_column *columns, uint32_t column_count,
    struct instant now)
{
    CHECK(column_count <= HISTORY_COLUMNS_MAX);
    struct history *history = mem_take(mem, head_size(column_count));
    if (history == NULL) {
        return NULL;
    }
    history->mem = mem;
    history->columns = columns;
    history->column_count = column_count;
    history->width = 1;
    history->told_at = now;
    history->before = (uint64_t *)(history + 1);
    history->places = (uint32_t *)(history->before + column_count);
    history->shown = history->places + column_count;
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        struct ring *ring = &history->rings[range];
        ring->first = ring->newest = now.ns / ranges[range].step_ns;
    }
    return history;
}

void
history_free(struct history *history)
{
    if (history == NULL) {
        return;
    }
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        struct ring *ring = &history->rings[range];
        mem_give(history->mem, ring->cells, ring_size(ring->row_count, ring->width));
    }
    mem_give(history->mem, history, head_size(history->column_count));
}

static uint32_t *
row_of(const struct ring *ring, uint64_t slot)
{
    return ring->cells + slot % ring->row_count * ring->width;
}

/* Make the ring large enough for its slots together with `slot`, and for all places. false: no memory; it is unchanged. */
static bool
reserve(struct history *history, enum history_range range, uint64_t slot)
{
    struct ring *ring = &history->rings[range];
    const struct history_slots known = history_slots(history, range);
    uint64_t span = max_u64(known.last, slot) - min_u64(known.first, slot) + 1;
    uint32_t row_count = ring->cells == NULL ? ROWS_MIN : ring->row_count;
    while (row_count < min_u64(span, ranges[range].slot_count)) {
        row_count = (uint32_t)min_u64((uint64_t)row_count * 2, ranges[range].slot_count);
    }
    if (row_count == ring->row_count && history->width == ring->width) {
        return true;
    }
    struct ring grown = *ring;
    grown.row_count = row_count;
    grown.width = history->width;
    grown.cells = mem_take(history->mem, ring_size(row_count, history->width));
    if (grown.cells == NULL) {
        return false;
    }
    for (uint64_t each = known.first; ring->cells != NULL && each <= known.last; each++) {
        memcpy(row_of(&grown, each), row_of(ring, each), ring_size(1, ring->width));
    }
    mem_give(history->mem, ring->cells, ring_size(ring->row_count, ring->width));
    *ring = grown;
    return true;
}

static void
place_column(struct history *history, uint32_t column, uint64_t value)
{
    if (value != 0 && history->places[column] == 0) {
        history->places[column] = history->width++;
    }
}

static uint32_t
narrow(uint64_t value)
{
    return value < UINT32_MAX ? (uint32_t)value : UINT32_MAX;
}

/* Bring the ring up to `slot`; what it passes over is empty. */
static void
advance(struct ring *ring, uint64_t slot)
{
    uint64_t next = ring->newest + 1;
    if (slot >= next + ring->row_count) {
        next = slot - ring->row_count + 1;
    }
    for (; next <= slot; next++) {
        memset(row_of(ring, next), 0, ring_size(1, ring->width));
    }
    ring->newest = max_u64(ring->newest, slot);
}

static uint64_t
combine(enum history_kind kind, uint32_t cell, uint64_t before, uint64_t value)
{
    switch (kind) {
    case HISTORY_GROWTH:
    case HISTORY_TIME:
    case HISTORY_SUM:
        return (uint64_t)cell + narrow(value < before ? value : value - before);
    case HISTORY_LAST:
        return value;
    case HISTORY_MOST:
        return value > cell ? value : cell;
    }
    return value;
}

static void
note_in_row(const struct history *history, uint32_t *row, const uint64_t *values, uint64_t told_ms)
{
    row[0] = narrow((uint64_t)row[0] + told_ms);
    for (uint32_t i = 0; i < history->column_count; i++) {
        uint32_t place = history->places[i];
        if (place != 0) {
            row[place] = narrow(
                combine(history->columns[i].kind, row[place], history->before[i], values[i]));
        }
    }
}

void
history_note(struct history *history, const uint64_t *values, struct instant now)
{
    for (uint32_t i = 0; i < history->column_count; i++) {
        place_column(history, i, values[i]);
    }
    for (enum history_range range = 0; range < HISTORY_RANGE_COUNT; range++) {
        uint64_t slot = history->told_at.ns / ranges[range].step_ns;
        if (reserve(history, range, slot)) {
            advance(&history->rings[range], slot);
            note_in_row(history, row_of(&history->rings[range], slot), values,
                instant_between(history->told_at, now) / MS_NS);
        }
    }
    memcpy(history->before, values, history->column_count * sizeof(*values));
    history->told_at = now;
}

uint64_t
history_step_ns(enum history_range range)
{
    return ranges[range].step_ns;
}

struct history_slots
history_slots(const struct history *history, enum history_range range)
{
    uint64_t last = history->rings[range].newest;
    uint64_t count = ranges[range].slot_count;
    uint64_t oldest = last >= count ? last - count + 1 : 0;
    uint64_t first = history->rings[range].first;
    return (struct history_slots){ .first = first > oldest ? first : oldest, .last = last };
}

const uint32_t *
history_at(
    const struct history *history, enum history_range range, uint64_t slot, uint32_t *told_ms)
{
    struct history_slots known = history_slots(history, range);
    const struct ring *ring = &history->rings[range];
    if (slot < known.first || slot > known.last) {
        return NULL;
    }
    const uint32_t *row = ring->cells == NULL ? NULL : row_of(ring, slot);
    *told_ms = row == NULL ? 0 : row[0];
    if (*told_ms == 0) {
        return NULL;
    }
    for (uint32_t i = 0; i < history->column_count; i++) {
        uint32_t place = history->places[i];
        history->shown[i] = place == 0 || place >= ring->width ? 0 : row[place];
    }
    return history->shown;
}

struct history_sums
history_sum(const struct history *history, enum history_range range, struct history_slots slots)
{
    struct history_sums sums = { .slot_count = 0 };
    for (uint64_t slot = slots.first; history != NULL && slot <= slots.last; slot++) {
        uint32_t covered_ms = 0;
        const uint32_t *cells = history_at(history, range, slot, &covered_ms);
        if (cells == NULL) {
            continue;
        }
        sums.slot_count++;
        sums.covered_ms += covered_ms;
        for (uint32_t i = 0; i < history->column_count; i++) {
            sums.columns[i] += cells[i];
        }
    }
    return sums;
}

void
history_restore(struct history *history, enum history_range range, uint64_t slot, uint32_t told_ms,
    const uint32_t *columns)
{
    struct ring *ring = &history->rings[range];
    if (slot > ring->newest || ring->newest - slot >= ranges[range].slot_count) {
        return;
    }
    for (uint32_t i = 0; i < history->column_count; i++) {
        place_column(history, i, columns[i]);
    }
    if (!reserve(history, range, slot)) {
        return;
    }
    uint32_t *row = row_of(ring, slot);
    for (uint32_t i = 0; i < history->column_count; i++) {
        if (history->places[i] != 0) {
            row[history->places[i]] = columns[i];
        }
    }
    row[0] = told_ms;
    ring->first = min_u64(ring->first, slot);
}

uint64_t
history_last(const struct history *history, uint32_t column, struct instant *noted_at)
{
    *noted_at = history->told_at;
    return history->before[column];
}
