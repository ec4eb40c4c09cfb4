/* SPDX-License-Identifier: Apache-2.0 */
/* folds.c - see folds.h. */
#include "admin/stability/folds.h"

#include <time.h>

#include "admin/stability/record_parts.h"
#include "admin/stability/timeline.h"

static_assert(sizeof(struct record_fold) <= FOLD_MARKS * RECORD_MARK_COST);

/* RECORD_KEEP_MS touches 15 months. Downtime and wrong clocks add some. */
#define FOLDS_MAX 32u

/* The numbers of a stored fold before its prunes. */
#define FIXED_NUMBERS 11u

/* NULL: no capacity. */
static struct record_fold *
add_fold(struct record *record, struct record_subject *subject, int64_t since_ms)
{
    size_t size = subject->fold_count * sizeof(*subject->folds);
    bool fits = subject->fold_count < FOLDS_MAX &&
                (record->fold_count + 1) * FOLD_MARKS <= record_mark_capacity(record) / 2;
    struct record_fold *folds =
        fits ? mem_resize(&record->mem, subject->folds, size, size + sizeof(*folds)) : NULL;
    if (folds == NULL) {
        return NULL;
    }
    subject->folds = folds;
    record->fold_count++;
    folds[subject->fold_count] = (struct record_fold){ .time = { since_ms, since_ms } };
    return &folds[subject->fold_count++];
}

void
folds_drop(struct record *record, struct record_subject *subject, int64_t before_ms)
{
    struct record_fold *old = subject->folds;
    uint32_t count = subject->fold_count;
    if (count == 0 || old[0].time.since_ms >= before_ms) {
        return;
    }
    subject->folds = NULL;
    subject->fold_count = 0;
    record->fold_count -= count;
    for (uint32_t i = 0; i < count; i++) {
        struct record_fold *kept =
            old[i].time.since_ms < before_ms ? NULL : add_fold(record, subject, 0);
        if (kept != NULL) {
            *kept = old[i];
        } else {
            record_note_loss(record, subject, old[i].time);
        }
    }
    mem_give(&record->mem, old, count * sizeof(*old));
}

/* ---- Folding ---- */

/* The start of the next month. */
static int64_t
month_end_ms(int64_t at_ms)
{
    time_t seconds = at_ms / 1000;
    struct tm day = { .tm_mday = 1 };
    (void)gmtime_r(&seconds, &day);
    struct tm first = { .tm_year = day.tm_year, .tm_mon = day.tm_mon + 1, .tm_mday = 1 };
    return (int64_t)timegm(&first) * 1000;
}

struct folding {
    struct record_fold *fold;
    struct window window;
};

static void
fold_period(void *owner, const struct period *period)
{
    const struct folding *folding = owner;
    struct record_fold *fold = folding->fold;
    int64_t length_ms = window_overlap_ms(folding->window, period);
    fold->recorded_ms += length_ms;
    fold->returns += period->has_returned && window_has(folding->window, period->until_ms);
    if (!window_has_outage(folding->window, period)) {
        return;
    }
    fold->down_ms += length_ms;
    if (period->since_ms < folding->window.since_ms) {
        fold->carried_reason = period->state.reason;
        fold->carried = period->is_of_link ? FOLD_CARRIES_LINKS : FOLD_CARRIES_OWN;
    } else {
        fold->outages++;
        fold->own_outages += !period->is_of_link;
        fold->flaps += period->state.reason == PRUNE_LINK_DOWN;
        fold->stalls += period->state.reason == RECORD_STALLED;
    }
    if (period->state.is_gone && window_has(folding->window, period->pruned_ms)) {
        fold->prunes[period->state.reason]++;
    }
}

/* Returns the end of what was folded. */
static int64_t
fold_time(struct record *record, struct record_subject *subject, struct window time)
{
    while (time.since_ms < time.until_ms) {
        int64_t end_ms = month_end_ms(time.since_ms);
        struct record_fold *fold =
            subject->fold_count == 0 ? NULL : &subject->folds[subject->fold_count - 1];
        if (fold == NULL || fold->time.until_ms != time.since_ms ||
            month_end_ms(fold->time.since_ms) != end_ms) {
            fold = add_fold(record, subject, time.since_ms);
        }
        if (fold == NULL) {
            break;
        }
        struct folding folding = { fold, { time.since_ms, earlier_ms(end_ms, time.until_ms) } };
        timeline_walk(record, subject, folding.window, fold_period, &folding);
        time.since_ms = fold->time.until_ms = folding.window.until_ms;
    }
    return time.since_ms;
}

struct search {
    int64_t first_ms;
    int64_t wanted_ms;
    int64_t found_ms; /* 0: none yet */
};

/* Find a moment just after the subject came up: the last one by the wanted time, else the next. */
static void
find_floor(void *owner, const struct period *period)
{
    struct search *search = owner;
    int64_t at_ms = period->since_ms + 1;
    if (period->state.reason == RECORD_UP && period->since_ms > search->first_ms &&
        at_ms < period->until_ms &&
        (period->since_ms <= search->wanted_ms || search->found_ms == 0)) {
        search->found_ms = at_ms;
    }
}

/* A walk cannot take up an outage that began before its floor, so the floor goes between two. */
int64_t
folds_add(struct record *record, struct record_subject *subject, int64_t floor_ms)
{
    struct search search = { later_ms(subject->floor_ms, subject->marks[0].at_ms), floor_ms, 0 };
    if (floor_ms <= search.first_ms) {
        return subject->floor_ms;
    }
    timeline_walk(record, subject, (struct window){ 0, INT64_MAX }, find_floor, &search);
    struct window lost = { search.first_ms, search.found_ms == 0 ? floor_ms : search.found_ms };
    int64_t folded_ms = search.found_ms == 0 ? lost.since_ms : fold_time(record, subject, lost);
    /* The downtime of a link's functions is derived from the link's marks. */
    lost.since_ms = subject->key.kind == RECORD_LINK ? lost.since_ms : folded_ms;
    record_note_loss(record, subject, lost);
    record_note_change(record, subject);
    return lost.until_ms;
}

/* ---- Items ---- */

void
folds_write(struct json_writer *json, const struct record_subject *subject)
{
    json_begin_array(json);
    for (uint32_t i = 0; i < subject->fold_count; i++) {
        const struct record_fold *fold = &subject->folds[i];
        const int64_t numbers[FIXED_NUMBERS] = { fold->time.since_ms, fold->time.until_ms,
            fold->recorded_ms, fold->down_ms, fold->outages, fold->own_outages, fold->flaps,
            fold->stalls, fold->returns, fold->carried_reason, fold->carried };
        json_begin_array(json);
        for (size_t at = 0; at < FIXED_NUMBERS; at++) {
            json_write_i64(json, numbers[at]);
        }
        for (uint32_t reason = 0; reason < PRUNE_REASON_COUNT; reason++) {
            if (fold->prunes[reason] > 0) {
                json_write_u64(json, reason);
                json_write_u64(json, fold->prunes[reason]);
            }
        }
        json_end_array(json);
    }
    json_end_array(json);
}

static int64_t
number_at(const json_t *item, size_t index)
{
    return json_integer_value(json_array_get(item, index));
}

/* `unused` is the time that it may have. */
static bool
read_fold(struct record_fold *fold, const json_t *item, struct window unused)
{
    *fold = (struct record_fold){ .time = { number_at(item, 0), number_at(item, 1) },
        .recorded_ms = number_at(item, 2),
        .down_ms = number_at(item, 3),
        .outages = (uint32_t)number_at(item, 4),
        .own_outages = (uint32_t)number_at(item, 5),
        .flaps = (uint32_t)number_at(item, 6),
        .stalls = (uint32_t)number_at(item, 7),
        .returns = (uint32_t)number_at(item, 8),
        .carried_reason = (uint8_t)number_at(item, 9),
        .carried = (uint8_t)number_at(item, 10) };
    for (size_t at = FIXED_NUMBERS; at < json_array_size(item); at += 2) {
        uint64_t reason = (uint64_t)number_at(item, at);
        fold->prunes[reason < PRUNE_REASON_COUNT ? reason : PRUNE_UNKNOWN] +=
            (uint32_t)number_at(item, at + 1);
    }
    return window_includes(unused, fold->time) && fold->time.since_ms < fold->time.until_ms &&
           fold->down_ms >= 0 && fold->down_ms <= fold->recorded_ms &&
           fold->recorded_ms <= fold->time.until_ms - fold->time.since_ms;
}

bool
folds_read(struct record *record, struct record_subject *subject, const json_t *folds)
{
    struct window unused = { 1, subject->floor_ms };
    for (size_t i = 0; i < json_array_size(folds); i++) {
        struct record_fold read;
        struct record_fold *fold = read_fold(&read, json_array_get(folds, i), unused)
                                       ? add_fold(record, subject, 0)
                                       : NULL;
        if (fold == NULL) {
            return false;
        }
        *fold = read;
        unused.since_ms = read.time.until_ms;
    }
    return json_is_array(folds);
}
