/* SPDX-License-Identifier: Apache-2.0 */
/*
 * history.h - a few numbers over the last hour, day and 30 days, in bounded memory.
 *
 * A history has columns. Whoever keeps it notes the present value of each, every HISTORY_STEP_NS: counters
 * as they stand since the start, gauges as they are. Each range is a ring of slots of time; slot n is the time from n
 * steps of its range on, of the clock that history_note() is given. What a counter has grown since the last note belongs
 * to the slot in which that last note was: so a note at the end of a slot tells of that slot.
 */
#ifndef BASE_HISTORY_H
#define BASE_HISTORY_H

#include <stdint.h>

#include "base/instant.h"
#include "base/mem.h"

/* How often to note: the slots of the shortest range. */
#define HISTORY_STEP_NS (UINT64_C(10) * SEC_NS)

enum history_range {
    HISTORY_HOUR = 0, /* 360 slots of 10 s */
    HISTORY_DAY,      /* 288 slots of 5 min */
    HISTORY_MONTH,    /* 240 slots of 3 h */
};
#define HISTORY_RANGE_COUNT (HISTORY_MONTH + 1)

/* What a slot keeps of a column. Values above UINT32_MAX are kept as that. */
enum history_kind {
    HISTORY_GROWTH = 0, /* of a counter; one that is lower than before has begun again from 0 */
    HISTORY_TIME,       /* likewise, of the milliseconds that something has lasted */
    HISTORY_SUM,        /* likewise, of a sum; the next column counts what is in it */
    HISTORY_LAST,       /* the last value */
    HISTORY_MOST,       /* the largest value */
};

struct history_column {
    const char *name; /* for whoever shows it; NULL: not shown by itself */
    enum history_kind kind;
};

struct history;

/* The columns live as long as the history. NULL: no memory. */
MUST_CHECK struct history *history_create(struct mem *mem, const struct history_column *columns,
    uint32_t column_count, struct instant now);
void history_free(struct history *history);

/* The most that a history keeps of its account: when its rings are full, and each column has been other than 0. Bytes. */
size_t history_size(uint32_t column_count);

/* One value for each column. Without memory, a range misses the note. */
void history_note(struct history *history, const uint64_t *values, struct instant now);

uint64_t history_step_ns(enum history_range range);

/* The first slot that may be known, and the last one; first > last: none is. */
struct history_slots {
    uint64_t first;
    uint64_t last;
};
struct history_slots history_slots(const struct history *history, enum history_range range);

/* The `count` slots that end with `last`, or as many of them as there are. */
static inline struct history_slots
history_slots_until(uint64_t last, uint64_t count)
{
    return (struct history_slots){ .first = last >= count ? last - count + 1 : 0, .last = last };
}

#define HISTORY_COLUMNS_MAX 64u

/* The sum of each column over the slots that have data. */
struct history_sums {
    uint64_t slot_count;
    uint64_t covered_ms;
    uint64_t columns[HISTORY_COLUMNS_MAX];
};

/* `history` may be NULL, which has no slots. */
struct history_sums history_sum(
    const struct history *history, enum history_range range, struct history_slots slots);

/* The columns of a slot, until the next call; *told_ms is for how much of its time they speak. NULL: nothing was noted of it. */
const uint32_t *history_at(
    const struct history *history, enum history_range range, uint64_t slot, uint32_t *told_ms);

/* Put back what history_at() gave in an earlier process. Slots outside the ring are ignored. */
void history_restore(struct history *history, enum history_range range, uint64_t slot,
    uint32_t told_ms, const uint32_t *columns);

/* The value of a column in the last note, and the time of that note. */
uint64_t history_last(const struct history *history, uint32_t column, struct instant *noted_at);

#endif
