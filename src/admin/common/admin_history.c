/* SPDX-License-Identifier: Apache-2.0 */
/* admin_history.c - what is noted of each subject, and its columns as JSON. */
#include "admin/common/admin_history.h"

#include <stdio.h>
#include <string.h>

#include "host/loop/log_sink.h"

/* ---- Notes ---- */

void
admin_history_free(struct admin_history *history)
{
    admin_history_forget(&history->cluster);
    for (uint32_t i = 0; i < RIB_LINKS_MAX; i++) {
        admin_history_forget(&history->links[i]);
    }
}

bool
admin_history_is_due(struct admin_history *history, struct instant now)
{
    bool due = instant_reached(history->due, now);
    if (due) {
        history->due.ns =
            now.ns + HISTORY_STEP_NS - admin_history_clock(history, now).ns % HISTORY_STEP_NS;
    }
    return due;
}

void
admin_history_forget(struct admin_subject *subject)
{
    history_free(subject->history);
    *subject = (struct admin_subject){ .history = NULL };
}

void
admin_history_note(struct admin_history *history, struct admin_subject *subject,
    const struct admin_note *note, struct instant now)
{
    now = admin_history_clock(history, now);
    if (history->mem.cap == 0) {
        mem_init(&history->mem, SIZE_MAX);
    }
    if (subject->history == NULL || !span_is(note->name, subject->name)) {
        admin_history_forget(subject);
        subject->columns = note->columns;
        subject->history =
            history_create(&history->mem, note->columns->list, note->columns->count, now);
        (void)snprintf(subject->name, sizeof(subject->name), "%.*s", SPAN_ARGS(note->name));
    }
    if (subject->history != NULL) {
        history_note(subject->history, note->values, now);
    }
}

/* ---- One value ---- */

/* In billionths, so that shares and seconds are exact. false: a mean of nothing. */
static bool
read_item(enum history_kind kind, const uint32_t *cell, uint32_t told_ms, int64_t *value_ns)
{
    switch (kind) {
    case HISTORY_GROWTH:
    case HISTORY_LAST:
    case HISTORY_MOST:
        *value_ns = (int64_t)(*cell * SEC_NS);
        return true;
    case HISTORY_TIME:
        *value_ns = (int64_t)((*cell < told_ms ? *cell : told_ms) * SEC_NS / told_ms);
        return true;
    case HISTORY_SUM:
        *value_ns = cell[1] == 0 ? 0 : (int64_t)(*cell * US_NS / cell[1]);
        return cell[1] > 0;
    }
    return false;
}

bool
admin_history_value(const struct admin_subject *subject, const char *series,
    enum history_range range, uint64_t slot, double *value)
{
    uint32_t told_ms = 0;
    const uint32_t *cells =
        subject->history == NULL ? NULL : history_at(subject->history, range, slot, &told_ms);
    for (uint32_t i = 0; cells != NULL && i < subject->columns->count; i++) {
        const struct history_column *column = &subject->columns->list[i];
        if (column->name != NULL && strcmp(column->name, series) == 0) {
            int64_t value_ns = 0;
            bool is_known = read_item(column->kind, &cells[i], told_ms, &value_ns);
            *value = (double)value_ns / (double)SEC_NS;
            return is_known;
        }
    }
    return false;
}

/* ---- The answer ---- */

static const char *
range_name(enum history_range range)
{
    switch (range) {
    case HISTORY_HOUR:
        return "hour";
    case HISTORY_DAY:
        return "day";
    case HISTORY_MONTH:
        return "month";
    }
    return "unknown";
}

static bool
read_range(const struct admin_call *call, enum history_range *range)
{
    struct span name;
    *range = HISTORY_DAY;
    if (!admin_query(call, "range", &name)) {
        return true;
    }
    for (uint32_t i = 0; i < HISTORY_RANGE_COUNT; i++) {
        *range = (enum history_range)i;
        if (span_is(name, range_name(*range))) {
            return true;
        }
    }
    admin_reply_error(call->response, 400, "range must be hour, day or month");
    return false;
}

/* When a slot began, by the clock of this machine as it is now. */
static struct wall
wall_of(uint64_t slot, enum history_range range, struct now now)
{
    struct instant begin = { slot * history_step_ns(range) };
    return (struct wall){ now.wall.ns - (int64_t)instant_between(begin, now.mono) };
}

bool
admin_history_begin(const struct admin_history *history, const struct admin_call *call,
    struct admin_history_answer *answer)
{
    const struct history *cluster = history->cluster.history;
    enum history_range range;
    if (!read_range(call, &range)) {
        return false;
    }
    const struct now now = { admin_history_clock(history, call->now.mono), call->now.wall };
    uint64_t present = now.mono.ns / history_step_ns(range);
    call->response->content_type = "application/json";
    *answer = (struct admin_history_answer){
        .writer = json_write_into(call->response->body),
        .range = range,
        .slots = { .first = present, .last = present },
    };
    if (cluster != NULL) {
        answer->slots = history_slots(cluster, range);
    }
    struct json_writer *writer = &answer->writer;
    struct wall from = wall_of(answer->slots.first, range, now);
    json_begin_object(writer);
    json_write_key(writer, "range");
    json_write_text(writer, range_name(range));
    json_write_key(writer, "step_seconds");
    json_write_seconds(writer, (int64_t)history_step_ns(range));
    json_write_key(writer, "from");
    json_write_text(writer, log_sink_time(from).text);
    json_write_key(writer, "slots");
    json_write_u64(writer, answer->slots.last - answer->slots.first + 1);
    json_write_key(writer, "cluster");
    admin_history_write(answer, &history->cluster);
    return true;
}

static void
write_item(
    struct json_writer *writer, enum history_kind kind, const uint32_t *cell, uint32_t told_ms)
{
    int64_t value_ns = 0;
    if (!read_item(kind, cell, told_ms, &value_ns)) {
        json_write_null(writer);
    } else if (kind == HISTORY_TIME || kind == HISTORY_SUM) {
        json_write_seconds(writer, value_ns);
    } else {
        json_write_u64(writer, *cell);
    }
}

static void
write_column(
    struct admin_history_answer *answer, const struct admin_subject *subject, uint32_t column)
{
    struct json_writer *writer = &answer->writer;
    json_begin_array(writer);
    for (uint64_t slot = answer->slots.first; slot <= answer->slots.last; slot++) {
        uint32_t told_ms = 0;
        const uint32_t *cells = history_at(subject->history, answer->range, slot, &told_ms);
        if (cells == NULL) {
            json_write_null(writer);
        } else {
            write_item(writer, subject->columns->list[column].kind, &cells[column], told_ms);
        }
    }
    json_end_array(writer);
}

static bool
has_occurred(
    const struct admin_history_answer *answer, const struct admin_subject *subject, uint32_t column)
{
    for (uint64_t slot = answer->slots.first; slot <= answer->slots.last; slot++) {
        uint32_t told_ms = 0;
        const uint32_t *cells = history_at(subject->history, answer->range, slot, &told_ms);
        if (cells != NULL && cells[column] > 0) {
            return true;
        }
    }
    return false;
}

/* How much of each slot is known: less than its length at a start, a stop and the present. */
static void
write_known_time(struct admin_history_answer *answer, const struct admin_subject *subject)
{
    json_write_key(&answer->writer, "seconds");
    json_begin_array(&answer->writer);
    for (uint64_t slot = answer->slots.first; slot <= answer->slots.last; slot++) {
        uint32_t told_ms = 0;
        if (history_at(subject->history, answer->range, slot, &told_ms) == NULL) {
            json_write_null(&answer->writer);
        } else {
            json_write_seconds(&answer->writer, (int64_t)(told_ms * MS_NS));
        }
    }
    json_end_array(&answer->writer);
}

void
admin_history_write(struct admin_history_answer *answer, const struct admin_subject *subject)
{
    struct json_writer *writer = &answer->writer;
    json_begin_object(writer);
    if (subject->history != NULL) {
        uint32_t own = subject->columns->count - PRUNE_REASON_COUNT;
        for (uint32_t i = 0; i < own; i++) {
            if (subject->columns->list[i].name != NULL) {
                json_write_key(writer, subject->columns->list[i].name);
                write_column(answer, subject, i);
            }
        }
        if (subject->name[0] == '\0') {
            write_known_time(answer, subject);
        }
        json_write_key(writer, "prunes");
        json_begin_object(writer);
        for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
            if (has_occurred(answer, subject, own + i)) {
                json_write_key(writer, prune_reason_name((enum prune_reason)i));
                write_column(answer, subject, own + i);
            }
        }
        json_end_object(writer);
    }
    json_end_object(writer);
}
