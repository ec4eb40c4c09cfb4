/* SPDX-License-Identifier: Apache-2.0 */
/* admin_history.c - see admin_history.h. */
#include "admin/history/admin_history.h"

#include <stdio.h>

void
admin_history_free(struct admin_history *history)
{
    admin_history_forget(&history->totals);
    admin_history_forget(&history->cluster);
    admin_history_forget(&history->traffic);
    for (uint32_t i = 0; i < RIB_LINKS_MAX; i++) {
        admin_history_forget(&history->links[i]);
    }
    for (uint32_t i = 0; i < ADMIN_HISTORY_FUNCTIONS_MAX; i++) {
        history_free(history->functions[i].history);
        history->functions[i].history = NULL;
    }
}

bool
admin_history_is_due(struct admin_history *history, struct instant now)
{
    bool due = instant_reached(history->due, now);
    if (due) {
        history->round++;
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

static struct history *
create(struct admin_history *history, const struct admin_columns *columns, struct instant clock)
{
    if (history->mem.cap == 0) {
        mem_init(&history->mem, SIZE_MAX);
    }
    return history_create(&history->mem, columns->list, columns->count, clock);
}

void
admin_history_note(struct admin_history *history, struct admin_subject *subject,
    const struct admin_columns *columns, struct span name, const uint64_t *values,
    struct instant now)
{
    now = admin_history_clock(history, now);
    if (subject->history == NULL || !span_is(name, subject->name)) {
        admin_history_forget(subject);
        subject->columns = columns;
        subject->history = create(history, columns, now);
        (void)snprintf(subject->name, sizeof(subject->name), "%.*s", SPAN_ARGS(name));
    }
    if (subject->history != NULL) {
        history_note(subject->history, values, now);
    }
}

/* The place of a function, else a free one, else ADMIN_HISTORY_FUNCTIONS_MAX. */
static uint32_t
find_place(const struct admin_history *history, uint64_t id)
{
    uint32_t vacant = ADMIN_HISTORY_FUNCTIONS_MAX;
    for (uint32_t i = 0; i < ADMIN_HISTORY_FUNCTIONS_MAX; i++) {
        if (history->functions[i].history == NULL) {
            vacant = i;
        } else if (history->functions[i].id == id) {
            return i;
        }
    }
    return vacant;
}

void
admin_history_note_function(struct admin_history *history, uint64_t id,
    const struct admin_columns *columns, const uint64_t *values, struct instant now)
{
    uint32_t place = find_place(history, id);
    if (place == ADMIN_HISTORY_FUNCTIONS_MAX) {
        return;
    }
    struct admin_function_subject *subject = &history->functions[place];
    now = admin_history_clock(history, now);
    if (subject->history == NULL) {
        subject->id = id;
        subject->history = create(history, columns,
            history->functions_noted_at.ns == 0 ? now : history->functions_noted_at);
    }
    if (subject->history != NULL) {
        subject->round = history->round;
        history_note(subject->history, values, now);
    }
}

void
admin_history_end_functions(struct admin_history *history, struct instant now)
{
    history->functions_noted_at = admin_history_clock(history, now);
    for (uint32_t i = 0; i < ADMIN_HISTORY_FUNCTIONS_MAX; i++) {
        if (history->functions[i].round != history->round) {
            history_free(history->functions[i].history);
            history->functions[i].history = NULL;
        }
    }
}

struct history *
admin_history_find_function(const struct admin_history *history, uint64_t id)
{
    uint32_t place = find_place(history, id);
    return place == ADMIN_HISTORY_FUNCTIONS_MAX ? NULL : history->functions[place].history;
}

struct history_slots
admin_history_window(const struct admin_history *history, enum history_range range,
    uint64_t duration_ns, struct instant now)
{
    return history_slots_until(admin_history_clock(history, now).ns / history_step_ns(range),
        duration_ns / history_step_ns(range));
}
