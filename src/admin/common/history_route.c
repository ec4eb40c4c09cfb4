/* SPDX-License-Identifier: Apache-2.0 */
/* history_route.c - the columns of a subject as JSON. */
#include "admin/common/history_route.h"

#include "host/loop/log_sink.h"

static_assert(ADMIN_SUBJECT_NAME_MAX >= CONFIG_NAME_SIZE_MAX, "a subject has the name of its link");

static const char *const range_names[] = { "hour", "day", "month" };
static_assert(COUNT_OF(range_names) == HISTORY_RANGE_COUNT, "each range has a name");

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
    bool chosen[HISTORY_RANGE_COUNT];
    if (!admin_query_choice(call, "range", range_names, HISTORY_RANGE_COUNT, chosen,
            "range must be hour, day or month")) {
        return false;
    }
    enum history_range range = chosen[HISTORY_DAY]    ? HISTORY_DAY
                               : chosen[HISTORY_HOUR] ? HISTORY_HOUR
                                                      : HISTORY_MONTH;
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
    json_put_text(writer, "range", range_names[range]);
    json_put_seconds(writer, "step_seconds", (int64_t)history_step_ns(range));
    json_put_text(writer, "from", log_sink_time(from).text);
    json_put_u64(writer, "slots", answer->slots.last - answer->slots.first + 1);
    json_write_key(writer, "cluster");
    admin_history_write(answer, &history->cluster);
    return true;
}

static void
write_item(
    struct json_writer *writer, enum history_kind kind, const uint32_t *cell, uint32_t told_ms)
{
    switch (kind) {
    case HISTORY_GROWTH:
    case HISTORY_LAST:
    case HISTORY_MOST:
        json_write_u64(writer, *cell);
        break;
    case HISTORY_TIME:
        /* In billionths, so that shares and seconds are exact. */
        json_write_seconds(
            writer, (int64_t)((*cell < told_ms ? *cell : told_ms) * SEC_NS / told_ms));
        break;
    case HISTORY_SUM:
        if (cell[1] == 0) {
            json_write_null(writer); /* a mean of nothing */
        } else {
            json_write_seconds(writer, (int64_t)(*cell * US_NS / cell[1]));
        }
        break;
    }
}

/* For write_column(): how much of each slot is known, which is less than its length at a start, a stop and the present. */
#define KNOWN_TIME UINT32_MAX

static void
write_column(struct admin_history_answer *answer, const struct admin_subject *subject,
    const char *key, uint32_t column)
{
    struct json_writer *writer = &answer->writer;
    json_put_array(writer, key);
    for (uint64_t slot = answer->slots.first; slot <= answer->slots.last; slot++) {
        uint32_t told_ms = 0;
        const uint32_t *cells = history_at(subject->history, answer->range, slot, &told_ms);
        if (cells == NULL) {
            json_write_null(writer);
        } else if (column == KNOWN_TIME) {
            json_write_seconds(writer, (int64_t)(told_ms * MS_NS));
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

void
admin_history_write_columns(
    struct admin_history_answer *answer, const struct admin_subject *subject, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        if (subject->columns->list[i].name != NULL) {
            write_column(answer, subject, subject->columns->list[i].name, i);
        }
    }
}

void
admin_history_write(struct admin_history_answer *answer, const struct admin_subject *subject)
{
    struct json_writer *writer = &answer->writer;
    json_begin_object(writer);
    if (subject->history != NULL) {
        uint32_t own = subject->columns->count - PRUNE_REASON_COUNT;
        admin_history_write_columns(answer, subject, own);
        if (subject->name[0] == '\0') {
            write_column(answer, subject, "seconds", KNOWN_TIME);
        }
        json_put_object(writer, "prunes");
        for (uint32_t i = 0; i < PRUNE_REASON_COUNT; i++) {
            if (has_occurred(answer, subject, own + i)) {
                write_column(answer, subject, prune_reason_name((enum prune_reason)i), own + i);
            }
        }
        json_end_object(writer);
    }
    json_end_object(writer);
}
