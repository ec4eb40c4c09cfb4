/* SPDX-License-Identifier: Apache-2.0 */
/* admin_workers.c - see admin_workers.h. */
#include "admin/node/admin_workers.h"

#include <inttypes.h>
#include <string.h>

#include "host/loop/workers.h"

static const char *const state_names[WORKER_STATE_COUNT] = {
    [WORKER_STARTING] = "starting",
    [WORKER_UP] = "up",
    [WORKER_SILENT] = "silent",
    [WORKER_DOWN] = "down",
    [WORKER_DRAINING] = "draining",
};

/* *cursor starts as 0. NULL: the end. */
static const struct worker_pool *
next_pool(const struct workers *workers, uint32_t *cursor)
{
    const struct worker_pool *pool = NULL;
    while (workers != NULL && pool == NULL && *cursor < WORKERS_MAX) {
        pool = workers->pools[(*cursor)++];
    }
    return pool;
}

static struct worker_status
status_of(const struct worker_pool *pool, uint32_t process)
{
    struct worker_status status = worker_status(pool->processes[process]);
    if (pool->phase != POOL_IN_USE && status.state != WORKER_SILENT) {
        status.state = pool->phase == POOL_TRIAL ? WORKER_STARTING : WORKER_DRAINING;
    }
    return status;
}

json_t *
admin_workers_list(const struct workers *workers)
{
    json_t *list = json_array();
    const struct worker_pool *pool;
    for (uint32_t cursor = 0; (pool = next_pool(workers, &cursor)) != NULL;) {
        for (uint32_t i = 0; i < pool->process_count; i++) {
            const struct worker_status status = status_of(pool, i);
            (void)json_array_append_new(list,
                json_pack("{s:o,s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:b,s:b}", "name",
                    admin_string(pool->name), "state", state_names[status.state], "pid",
                    status.pid == 0 ? json_null() : admin_u64(status.pid), "open_calls",
                    admin_u64(status.open_calls), "restarts", admin_u64(status.restarts), "hangs",
                    admin_u64(status.hangs), "last_error", admin_string_or_null(status.last_error),
                    "waiting_calls", admin_u64(pool->waiting_by_ticket.count), "blocks_calls",
                    pool->has_blocked_calls, "kept", pool->is_kept && pool->phase == POOL_IN_USE));
        }
    }
    return list;
}

/* The sums of the processes with one name. During a deployment, they are of several pools. */
struct totals {
    const char *name;
    uint64_t states[WORKER_STATE_COUNT];
    uint64_t open_calls;
    uint64_t in_use; /* processes; only those count for the next two */
    uint64_t restarts;
    uint64_t hangs;
};

/* Returns the number of names. */
static size_t
sum_by_name(const struct workers *workers, struct totals list[WORKERS_MAX])
{
    size_t count = 0;
    const struct worker_pool *pool;
    for (uint32_t cursor = 0; (pool = next_pool(workers, &cursor)) != NULL;) {
        size_t at = 0;
        while (at < count && strcmp(list[at].name, pool->name) != 0) {
            at++;
        }
        if (at == count) {
            list[count++] = (struct totals){ .name = pool->name };
        }
        list[at].open_calls += pool->waiting_by_ticket.count;
        for (uint32_t i = 0; i < pool->process_count; i++) {
            const struct worker_status status = status_of(pool, i);
            list[at].states[status.state]++;
            list[at].open_calls += status.open_calls;
            if (pool->phase == POOL_IN_USE) {
                list[at].in_use++;
                list[at].restarts += status.restarts;
                list[at].hangs += status.hangs;
            }
        }
    }
    return count;
}

void
admin_workers_add_metrics(struct admin_metrics *metrics, const struct workers *workers)
{
    struct totals list[WORKERS_MAX];
    size_t count = sum_by_name(workers, list);
    admin_metrics_family(metrics, "mpreg_worker_processes", "Processes, by worker and state.");
    for (size_t i = 0; i < count; i++) {
        for (size_t state = 0; state < WORKER_STATE_COUNT; state++) {
            admin_metrics_sample(metrics,
                ADMIN_LABELS({ "worker", span_from_text(list[i].name) },
                    { "state", span_from_text(state_names[state]) }),
                list[i].states[state]);
        }
    }
    admin_metrics_family(metrics, "mpreg_worker_calls_open", "Calls that wait for a worker.");
    for (size_t i = 0; i < count; i++) {
        admin_metrics_by(metrics, "worker", list[i].name, list[i].open_calls);
    }
    admin_metrics_family(
        metrics, "mpreg_worker_process_restarts_total", "Restarts of a worker's processes.");
    for (size_t i = 0; i < count; i++) {
        admin_metrics_by(metrics, "worker", list[i].name, list[i].restarts);
    }
    admin_metrics_family(
        metrics, "mpreg_worker_hangs_total", "Processes that were ended because they hung.");
    for (size_t i = 0; i < count; i++) {
        admin_metrics_by(metrics, "worker", list[i].name, list[i].hangs);
    }
}

bool
admin_workers_fill_findings(
    const struct workers *workers, struct arena *arena, struct monitor_view *view)
{
    struct totals list[WORKERS_MAX];
    size_t count = sum_by_name(workers, list);
    view->findings.list = arena_take(arena, (count + 1) * sizeof(*view->findings.list));
    for (size_t i = 0; view->findings.list != NULL && i < count; i++) {
        uint64_t failing = list[i].states[WORKER_SILENT] + list[i].states[WORKER_DOWN];
        struct reason text;
        if (failing == 0) {
            continue;
        }
        reason_set(&text, "worker %s: %" PRIu64 " of %" PRIu64 " processes are down or silent",
            list[i].name, failing, list[i].in_use);
        if (list[i].states[WORKER_SILENT] > 0 && workers->host.hang_time_ns == 0) {
            reason_add(&text, "; without hang_time, a silent one is not replaced");
        }
        const struct span message = arena_copy(arena, span_from_text(text.text));
        if (message.data == NULL) {
            return false;
        }
        view->findings.list[view->findings.count++] = (struct monitor_alert){
            .id = span_from_text(list[i].name),
            .severity =
                list[i].states[WORKER_DOWN] == list[i].in_use ? SPAN("critical") : SPAN("warning"),
            .metric = SPAN("worker_down"),
            .value = monitor_count(failing),
            .limit = monitor_count(0),
            .cluster_id = view->cluster_id,
            .node_id = view->node_id,
            .at = view->now.wall,
            .message = message,
        };
    }
    return view->findings.list != NULL;
}
