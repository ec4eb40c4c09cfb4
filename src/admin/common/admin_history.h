/* SPDX-License-Identifier: Apache-2.0 */
/*
 * admin_history.h - /v1/history: the last hour, day and 30 days of the program's own numbers.
 *
 * The program's steps feed it: when admin_history_is_due(), the program notes all of its subjects, the cluster and each
 * link. A subject costs up to history_size() of its columns, and nothing after it is gone. Without
 * memory for it, it has no history.
 */
#ifndef ADMIN_ADMIN_HISTORY_H
#define ADMIN_ADMIN_HISTORY_H

#include "admin/admin.h"
#include "base/history.h"
#include "core/json/json_put.h"
#include "core/limits.h"

/*
 * The last PRUNE_REASON_COUNT columns of each subject count what was removed, by reason. They are left zeroed in its list, which
 * makes them counters without a name.
 */
struct admin_columns {
    const struct history_column *list;
    uint32_t count;
};

/* The cluster, or a link. */
struct admin_subject {
    struct history *history; /* NULL: nothing is known */
    const struct admin_columns *columns;
    char name[CONFIG_NAME_SIZE_MAX + 1]; /* of the link that it belongs to */
    bool is_restored;                    /* it has slots of an earlier process */
};

/* Zeroed is new. */
struct admin_history {
    struct mem mem;
    struct instant due;
    uint64_t offset_ns; /* admin_history_clock(); set before the first note */
    struct admin_subject cluster;
    struct admin_subject links[RIB_LINKS_MAX];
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

/* It is gone. */
void admin_history_forget(struct admin_subject *subject);

/*
 * Begin the answer: {"range", "step_seconds", "from", "slots", "cluster": {…}}, of ?range=hour|day|month. The slots are those since
 * the first note of the cluster. The caller adds subjects, and ends the object. false: answered with 400.
 */
struct admin_history_answer {
    struct json_writer writer;
    enum history_range range;
    struct history_slots slots;
};
MUST_CHECK bool admin_history_begin(const struct admin_history *history,
    const struct admin_call *call, struct admin_history_answer *answer);

/* {name: [one item a slot, null where nothing is known]}, and in "prunes" the same for reasons that occurred. */
void admin_history_write(struct admin_history_answer *answer, const struct admin_subject *subject);

#endif
