/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_history.h - the last hour, day and 30 days of the program's own numbers.
 *
 * It is the only history, with one clock and one timer. /v1/history, the monitoring pages, alert rules and the state database read it.
 * When admin_history_is_due(), the program notes all subjects. A subject costs up to history_size() of its columns, and nothing
 * after it is gone. Without memory for it, it has no history.
 */
#ifndef ADMIN_HISTORY_ADMIN_HISTORY_H
#define ADMIN_HISTORY_ADMIN_HISTORY_H

#include "base/history.h"
#include "base/span.h"
#include "core/limits.h"

#define ADMIN_SUBJECT_NAME_MAX 64

struct admin_columns {
    const struct history_column *list;
    uint32_t count;
};

/* The totals, the cluster, or a link. */
struct admin_subject {
    struct history *history; /* NULL: nothing is known */
    const struct admin_columns *columns;
    char name[ADMIN_SUBJECT_NAME_MAX + 1]; /* of the link that it belongs to */
};

#define ADMIN_HISTORY_FUNCTIONS_MAX 200u

struct admin_function_subject {
    struct history *history; /* NULL: the place is free */
    uint64_t id;
    uint64_t round; /* of its last note */
};

/* Zeroed is new. */
struct admin_history {
    struct mem mem;
    struct instant due;
    uint64_t offset_ns;          /* admin_history_clock(); set before the first note */
    uint64_t round;              /* counts how often it was due */
    struct admin_subject totals; /* of the whole process (monitor_totals.h); they are not stored */
    struct admin_subject cluster;
    struct admin_subject traffic; /* of a bridge: its publications, and its calls in transit */
    struct admin_subject links[RIB_LINKS_MAX];
    struct admin_function_subject functions[ADMIN_HISTORY_FUNCTIONS_MAX]; /* they are not stored */
    struct instant functions_noted_at; /* by admin_history_clock(); 0: never */
};

void admin_history_free(struct admin_history *history);

/* The clock by which slots are numbered. A stored history needs Unix time, which outlasts a reboot. */
static inline struct instant
admin_history_clock(const struct admin_history *history, struct instant now)
{
    return (struct instant){ now.ns + history->offset_ns };
}

/* Whether to note now. If so, it is due again at the end of the next slot. */
MUST_CHECK bool admin_history_is_due(struct admin_history *history, struct instant now);

/* Note a subject as it is now, with one value for each column. Another name than before begins a new history. */
void admin_history_note(struct admin_history *history, struct admin_subject *subject,
    const struct admin_columns *columns, struct span name, const uint64_t *values,
    struct instant now);

/* Note a function, which the caller identifies by `id`. Its counters began at 0 after the previous round. Without a free place, nothing is noted. */
void admin_history_note_function(struct admin_history *history, uint64_t id,
    const struct admin_columns *columns, const uint64_t *values, struct instant now);

/* After the notes of a round: forget the functions that got none. */
void admin_history_end_functions(struct admin_history *history, struct instant now);

/* NULL: it has no history. */
struct history *admin_history_find_function(const struct admin_history *history, uint64_t id);

/* The slots of the last `duration_ns`, with the present one. */
struct history_slots admin_history_window(const struct admin_history *history,
    enum history_range range, uint64_t duration_ns, struct instant now);

/* Free the subject's history. */
void admin_history_forget(struct admin_subject *subject);

#endif
