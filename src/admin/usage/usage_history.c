/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_history.c - the past calls of single functions, for /v1/history.
 *
 * A function has a history while its usage row has Prometheus series of its own, which bounds their number and shares them among the links.
 */
#include <string.h>

#include "admin/store/admin_state_parts.h"

static_assert(ADMIN_HISTORY_FUNCTIONS_MAX >= USAGE_SERIES_MAX, "each series has a history");

static const struct history_column function_list[] = {
    { "ok", HISTORY_GROWTH },
    { "failed", HISTORY_GROWTH },
    { "refused", HISTORY_GROWTH },
    { "call_ms", HISTORY_GROWTH },
};
static const struct admin_columns function_columns = { function_list, COUNT_OF(function_list) };

void
admin_state_note_history(struct admin_bridge *admin, struct instant now)
{
    if (admin->state == NULL) {
        return;
    }
    LIST_EACH (const struct usage_row, row, &admin->state->usage.all, in_all) {
        if (row->level == USAGE_FUNCTION && usage_has_own_series(row)) {
            const struct usage_sums sums = row->series->sums;
            const uint64_t values[COUNT_OF(function_list)] = { sums.calls - sums.failed -
                                                                   sums.refused,
                sums.failed, sums.refused, sums.time_ns / MS_NS };
            admin_history_note_function(&admin->history, row->hash, &function_columns, values, now);
        }
    }
    admin_history_end_functions(&admin->history, now);
    traffic_history_note(admin->state, now);
}

void
admin_state_write_history(const struct admin_bridge *admin, struct admin_history_answer *answer,
    struct span federation, struct span function)
{
    struct reason member;
    reason_set(&member, ",\"federation\":\"%.*s\",", SPAN_ARGS(federation));
    if (admin->state == NULL) {
        return;
    }
    LIST_EACH (const struct usage_row, row, &admin->state->usage.all, in_all) {
        if (row->level != USAGE_FUNCTION || !span_equal(row->key.function, function) ||
            memmem(row->key.text.data, row->key.link_size, member.text, strlen(member.text)) ==
                NULL) {
            continue;
        }
        const struct admin_subject subject = {
            .history = admin_history_find_function(&admin->history, row->hash),
            .columns = &function_columns,
        };
        if (subject.history != NULL) {
            json_begin_object(&answer->writer);
            json_put_string(&answer->writer, "link", row->key.link);
            json_put_text(&answer->writer, "direction",
                row->direction == POLICY_EXPORT ? "export" : "import");
            json_put_object(&answer->writer, "series");
            admin_history_write_columns(answer, &subject, function_columns.count);
            json_end_object(&answer->writer);
            json_end_object(&answer->writer);
        }
    }
}
