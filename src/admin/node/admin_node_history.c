/* SPDX-License-Identifier: Apache-2.0 */
/* admin_node_history.c - the columns of a node's /v1/history: samples and serves them. */
#include "admin/node/admin_node.h"

#include <string.h>

enum {
    COLUMN_FUNCTIONS = 0,
    COLUMN_LOCAL,
    COLUMN_NODES,
    COLUMN_REQUESTS,
    COLUMN_REQUESTS_FAILED,
    COLUMN_CALLS_LOCAL,
    COLUMN_CALLS_REMOTE,
    COLUMN_CALLS_SERVED,
    COLUMN_REJECTS,
    COLUMN_PRUNES,
    COLUMN_COUNT = COLUMN_PRUNES + PRUNE_REASON_COUNT,
};

static const struct history_column column_list[COLUMN_COUNT] = {
    [COLUMN_FUNCTIONS] = { "functions_known", HISTORY_LAST },
    [COLUMN_LOCAL] = { "functions_local", HISTORY_LAST },
    [COLUMN_NODES] = { "nodes", HISTORY_LAST },
    [COLUMN_REQUESTS] = { "requests", HISTORY_GROWTH },
    [COLUMN_REQUESTS_FAILED] = { "requests_failed", HISTORY_GROWTH },
    [COLUMN_CALLS_LOCAL] = { "calls_local", HISTORY_GROWTH },
    [COLUMN_CALLS_REMOTE] = { "calls_remote", HISTORY_GROWTH },
    [COLUMN_CALLS_SERVED] = { "calls_served", HISTORY_GROWTH },
    [COLUMN_REJECTS] = { "rejects", HISTORY_GROWTH },
};
static const struct admin_columns columns = { column_list, COUNT_OF(column_list) };

void
admin_node_note_history(struct admin_node *admin, struct instant now)
{
    if (!admin_history_is_due(&admin->history, now)) {
        return;
    }
    const struct node_stats stats = node_stats(admin->node);
    const struct catalog *catalog = member_catalog(node_member(admin->node));
    uint64_t values[COLUMN_COUNT] = {
        [COLUMN_FUNCTIONS] = stats.functions_known,
        [COLUMN_LOCAL] = stats.functions_local,
        [COLUMN_NODES] = stats.nodes_known,
        [COLUMN_REQUESTS] = stats.requests,
        [COLUMN_REQUESTS_FAILED] = stats.requests_failed,
        [COLUMN_CALLS_LOCAL] = stats.calls_local,
        [COLUMN_CALLS_REMOTE] = stats.calls_remote,
        [COLUMN_CALLS_SERVED] = stats.calls_served,
        [COLUMN_REJECTS] = admin_sum(stats.member.rejects, PRUNE_REASON_COUNT),
    };
    memcpy(&values[COLUMN_PRUNES], catalog_prunes(catalog), PRUNE_REASON_COUNT * sizeof(*values));
    admin_history_note(&admin->history, &admin->history.cluster, &columns, SPAN_NONE, values, now);
}

void
admin_node_serve_history(void *self, const struct admin_call *call)
{
    const struct admin_node *admin = self;
    struct admin_history_answer answer;
    if (admin_history_begin(&admin->history, call, &answer)) {
        json_end_object(&answer.writer);
        buf_add_u8(call->response->body, '\n');
    }
}
