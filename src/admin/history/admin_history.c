/* SPDX-License-Identifier: Apache-2.0 */
/* admin_history.c - see admin_history.h. */
#include "admin/history/admin_history.h"

#include <stdio.h>

void
admin_history_free(struct admin_history *history)
{
    admin_history_forget(&history->totals);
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

void
admin_history_note(struct admin_history *history, struct admin_subject *subject,
    const struct admin_columns *columns, struct span name, const uint64_t *values,
    struct instant now)
{
    now = admin_history_clock(history, now);
    if (history->mem.cap == 0) {
        mem_init(&history->mem, SIZE_MAX);
    }
    if (subject->history == NULL || !span_is(name, subject->name)) {
        admin_history_forget(subject);
        subject->columns = columns;
        subject->history = history_create(&history->mem, columns->list, columns->count, now);
        (void)snprintf(subject->name, sizeof(subject->name), "%.*s", SPAN_ARGS(name));
    }
    if (subject->history != NULL) {
        history_note(subject->history, values, now);
    }
}

struct history_slots
admin_history_window(const struct admin_history *history, enum history_range range,
    uint64_t duration_ns, struct instant now)
{
    return history_slots_until(admin_history_clock(history, now).ns / history_step_ns(range),
        duration_ns / history_step_ns(range));
}
