/* SPDX-License-Identifier: Apache-2.0 */
/*
 * history_route.h - the answer of /v1/history.
 *
 * The last PRUNE_REASON_COUNT columns of the cluster and of a link count what was removed, by reason. They are left zeroed in the
 * list of columns, which makes them counters without a name.
 */
#ifndef ADMIN_COMMON_HISTORY_ROUTE_H
#define ADMIN_COMMON_HISTORY_ROUTE_H

#include "admin/admin.h"
#include "admin/history/admin_history.h"
#include "core/json/json_put.h"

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

/* Add the first `count` columns to the open object. The subject must have a history. */
void admin_history_write_columns(
    struct admin_history_answer *answer, const struct admin_subject *subject, uint32_t count);

#endif
