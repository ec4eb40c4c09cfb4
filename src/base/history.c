/* SPDX-License-Identifier: Apache-2.0 */
/* history.c - the rings behind history.h: one allocation, whose cells are found by counting. */
#include "base/history.h"

#include <string.h>

static const struct {
    uint64_t step_ns;
    uint32_t slot_count;
} ranges[HISTORY_RANGE_COUNT] = {
    [HISTORY_HOUR] = { .step_ns = HISTORY_STEP_NS, .slot_count = 360 },
    [HISTORY_DAY] = { .step_ns = 300 * SEC_NS, .slot_count = 288 },
    [HISTORY_MONTH] = { .step_ns = 10800 * SEC_NS, .slot_count = 240 },
};

struct history {
    struct mem *mem;
    const struct history_column *columns;
    uint32_t column_count;
    struct instant told_at;               /* the last note, or the beginning */
    uint64_t first[HISTORY_RANGE_COUNT];  /* slot of the beginning */
    uint64_t newest[HISTORY_RANGE_COUNT]; /* slots up to here are in the ring */
    uint32_t *cells[HISTORY_RANGE_COUNT]; /* of each slot: the time told in ms, then its columns */
    uint64_t *before;                     /* the last value of each column */
};

static size_t
ring_size(uint32_t range, uint32_t column_count)
{
    return (size_t)ranges[range].slot_count * (column_count + 1) * sizeof(uint32_t);
}

size_t
history_size(uint32_t column_count)
{
    size_t size = sizeof(struct history) + column_count * sizeof(uint64_t);
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        size += ring_size(range, column_count);
    }
    return size;
}

struct history *
history_create(struct mem *mem, const struct history_column *columns, uint32_t column_count,
    struct instant now)
{
    struct history *history = mem_take(mem, history_size(column_count));
    if (history == NULL) {
        return NULL;
    }
    history->mem = mem;
    history->columns = columns;
    history->column_count = column_count;
    history->told_at = now;
    history->before = (uint64_t *)(history + 1);
    uint32_t *cells = (uint32_t *)(history->before + column_count);
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        history->first[range] = now.ns / ranges[range].step_ns;
        history->newest[range] = history->first[range];
        history->cells[range] = cells;
        cells += ring_size(range, column_count) / sizeof(*cells);
    }
    return history;
}

void
history_free(struct history *history)
{
    if (history != NULL) {
        mem_give(history->mem, history, history_size(history->column_count));
    }
}

static uint32_t *
cells_of(const struct history *history, uint32_t range, uint64_t slot)
{
    return history->cells[range] + slot % ranges[range].slot_count * (history->column_count + 1);
}

static uint32_t
narrow(uint64_t value)
{
    return value < UINT32_MAX ? (uint32_t)value : UINT32_MAX;
}

/* Bring the ring up to `slot`; what it passes over is empty. */
static void
advance(struct history *history, uint32_t range, uint64_t slot)
{
    uint64_t count = ranges[range].slot_count;
    uint64_t next = history->newest[range] + 1;
    if (slot >= next + count) {
        next = slot - count + 1;
    }
    for (; next <= slot; next++) {
        memset(cells_of(history, range, next), 0, (history->column_count + 1) * sizeof(uint32_t));
    }
    if (slot > history->newest[range]) {
        history->newest[range] = slot;
    }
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

void
history_note(struct history *history, const uint64_t *values, struct instant now)
{
    uint64_t told_ms = instant_between(history->told_at, now) / MS_NS;
    for (uint32_t range = 0; range < HISTORY_RANGE_COUNT; range++) {
        uint64_t slot = history->told_at.ns / ranges[range].step_ns;
        advance(history, range, slot);
        uint32_t *cells = cells_of(history, range, slot);
        cells[0] = narrow((uint64_t)cells[0] + told_ms);
        for (uint32_t i = 0; i < history->column_count; i++) {
            cells[i + 1] = narrow(
                combine(history->columns[i].kind, cells[i + 1], history->before[i], values[i]));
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
    uint64_t last = history->newest[range];
    uint64_t count = ranges[range].slot_count;
    uint64_t oldest = last >= count ? last - count + 1 : 0;
    uint64_t first = history->first[range];
    return (struct history_slots){ .first = first > oldest ? first : oldest, .last = last };
}

const uint32_t *
history_at(
    const struct history *history, enum history_range range, uint64_t slot, uint32_t *told_ms)
{
    struct history_slots known = history_slots(history, range);
    if (slot < known.first || slot > known.last) {
        return NULL;
    }
    const uint32_t *cells = cells_of(history, range, slot);
    *told_ms = cells[0];
    return cells[0] == 0 ? NULL : cells + 1;
}

void
history_restore(struct history *history, enum history_range range, uint64_t slot, uint32_t told_ms,
    const uint32_t *columns)
{
    if (slot > history->newest[range] ||
        history->newest[range] - slot >= ranges[range].slot_count) {
        return;
    }
    uint32_t *cells = cells_of(history, range, slot);
    cells[0] = told_ms;
    memcpy(&cells[1], columns, history->column_count * sizeof(*columns));
    if (slot < history->first[range]) {
        history->first[range] = slot;
    }
}

uint64_t
history_last(const struct history *history, uint32_t column, struct instant *noted_at)
{
    *noted_at = history->told_at;
    return history->before[column];
}
