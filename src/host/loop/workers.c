/* SPDX-License-Identifier: Apache-2.0 */
/* workers.c - see workers.h. */
#include "host/loop/workers.h"

#include <stdio.h>
#include <string.h>

#include "host/loop/worker_call.h"
#include "host/loop/worker_queue.h"

/* ---- Events of processes ---- */

static void
on_result(void *owner, const struct worker_result *result)
{
    const struct worker_pool *pool = owner;
    const struct event event = {
        .kind = EVENT_RESULT,
        .ticket = result->ticket,
        .success = result->success,
        .bytes = result->result,
        .error_type = result->error_type,
        .reason = result->message,
    };
    pool->workers->on_event(pool->workers->owner, &event);
}

/* The processes of a pool mostly write the same long line, which the engine need only read once. */
static void
keep_said(struct worker_pool *pool, struct span line)
{
    const struct span last = span_after(buf_span(&pool->said), pool->last_said_at);
    if (last.size != line.size + 1 || !span_starts_with(last, line)) {
        pool->last_said_at = pool->said.size;
        buf_add(&pool->said, line);
        buf_add_text(&pool->said, "\n");
    }
}

static void
on_said(void *owner, struct span line)
{
    struct worker_pool *pool = owner;
    const struct event event = { .kind = EVENT_WORKER_SAID, .worker = pool->index, .bytes = line };
    for (uint32_t i = 0; i < pool->process_count && !pool->has_registered; i++) {
        pool->has_registered = worker_status(pool->processes[i]).has_registered;
    }
    if (pool->phase == POOL_IN_USE) {
        pool->workers->on_event(pool->workers->owner, &event);
    } else if (pool->phase == POOL_TRIAL) {
        keep_said(pool, line);
    }
}

static void
on_ended(void *owner, const struct worker_end *end)
{
    struct worker_pool *pool = owner;
    const struct event event = { .kind = EVENT_WORKER_ENDED,
        .worker = pool->index,
        .success = end->is_recycled,
        .retry_after_ns = end->outage_ns };
    worker_queue_take_back(pool, end);
    if (end->is_recycled ? pool->process_count > 1 : worker_pool_is_serving(pool)) {
        return;
    }
    buf_reset(&pool->said);
    pool->last_said_at = 0;
    if (pool->phase == POOL_IN_USE) {
        pool->workers->on_event(pool->workers->owner, &event);
    }
}

static void
on_blocked(void *owner)
{
    struct worker_pool *pool = owner;
    for (uint32_t i = 0; i < pool->process_count && pool->concurrency == 0; i++) {
        const struct worker_status status = worker_status(pool->processes[i]);
        pool->has_blocked_calls |= status.state == WORKER_UP && status.open_calls == 0;
    }
}

bool
worker_pool_is_serving(const struct worker_pool *pool)
{
    for (uint32_t i = 0; i < pool->process_count; i++) {
        if (worker_status(pool->processes[i]).state != WORKER_DOWN) {
            return true;
        }
    }
    return false;
}

/* ---- Pools ---- */

/* Stop its idle processes, or all. The pool is freed with the last one. */
static void
stop_processes(struct workers *workers, struct worker_pool *pool, bool stops_all)
{
    for (uint32_t i = pool->process_count; i-- > 0;) {
        if (stops_all || worker_wind_down(pool->processes[i])) {
            workers->former_restarts += worker_status(pool->processes[i]).restarts;
            worker_stop(pool->processes[i]);
            pool->processes[i] = pool->processes[--pool->process_count];
        }
    }
    if (pool->process_count == 0) {
        worker_queue_clear(pool);
        workers->retired_count -= pool->phase == POOL_RETIRED;
        workers->pools[pool->index] = NULL;
        buf_destroy(&pool->said);
        mem_give(workers->host.mem, pool, sizeof(*pool));
    }
}

/* Indexes are reused late, since the engine keeps its measurements of a queue by index. */
static bool
find_free_index(struct workers *workers, uint32_t *index)
{
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        *index = (workers->last_index + i) % WORKERS_MAX;
        if (workers->pools[*index] == NULL) {
            workers->last_index = *index;
            return true;
        }
    }
    return false;
}

bool
workers_add(struct workers *workers, const struct worker_program *program, uint32_t *index)
{
    CHECK(program->process_count > 0 && program->process_count <= WORKER_PROCESSES_MAX);
    bool has_index = !workers->is_stopped && find_free_index(workers, index);
    struct worker_pool *pool = has_index ? mem_take(workers->host.mem, sizeof(*pool)) : NULL;
    if (pool == NULL) {
        return false;
    }
    const struct worker_config config = { .host = &workers->host,
        .arguments = program->arguments,
        .directory = program->directory,
        .name = pool->name,
        .owner = pool,
        .on_result = on_result,
        .on_said = on_said,
        .on_ended = on_ended,
        .on_blocked = on_blocked };
    *pool = (struct worker_pool){ .workers = workers, .index = *index };
    (void)snprintf(pool->name, sizeof(pool->name), "%s", program->name);
    list_init(&pool->waiting);
    tickets_init(&pool->waiting_by_ticket, workers->host.mem);
    buf_init(&pool->said, workers->host.mem, WORKER_QUEUE_MAX);
    workers->pools[*index] = pool;
    for (; pool->process_count < program->process_count; pool->process_count++) {
        pool->processes[pool->process_count] = worker_create(&config);
        if (pool->processes[pool->process_count] == NULL) {
            stop_processes(workers, pool, true);
            return false;
        }
    }
    return true;
}

void
workers_use(struct workers *workers, uint32_t index, const struct worker_program *program)
{
    struct worker_pool *pool = workers->pools[index];
    CHECK(pool->phase != POOL_RETIRED);
    pool->phase = POOL_IN_USE;
    buf_destroy(&pool->said);
    (void)snprintf(pool->name, sizeof(pool->name), "%s", program->name);
    pool->last_said_at = 0;
    pool->concurrency = program->concurrency;
    pool->has_blocked_calls &= pool->concurrency == 0;
}

void
workers_retire(struct workers *workers, uint32_t index)
{
    CHECK(workers->pools[index]->phase != POOL_RETIRED);
    workers->pools[index]->phase = POOL_RETIRED;
    workers->retired_count++;
}

void
workers_poll(struct workers *workers)
{
    if (workers->on_poll != NULL && !workers->is_stopped) {
        workers->on_poll(workers->observer);
    }
    for (uint32_t i = 0; workers->retired_count > 0 && i < WORKERS_MAX; i++) {
        if (workers->pools[i] != NULL && workers->pools[i]->phase == POOL_RETIRED &&
            !workers->pools[i]->is_held && list_empty(&workers->pools[i]->waiting)) {
            stop_processes(workers, workers->pools[i], false);
        }
    }
}

void
workers_stop(struct workers *workers)
{
    workers->is_stopped = true;
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        if (workers->pools[i] != NULL) {
            stop_processes(workers, workers->pools[i], true);
        }
    }
    LIST_EACH (struct worker_call, call, &workers->failed, link) {
        worker_call_free(workers->host.mem, call);
    }
}

uint64_t
workers_restarts(const struct workers *workers)
{
    uint64_t count = workers->former_restarts;
    for (uint32_t i = 0; i < WORKERS_MAX; i++) {
        const struct worker_pool *pool = workers->pools[i];
        for (uint32_t j = 0; pool != NULL && j < pool->process_count; j++) {
            count += worker_status(pool->processes[j]).restarts;
        }
    }
    return count;
}

/* ---- Calls ---- */

void
workers_call(struct workers *workers, uint32_t index, const struct worker_question *question)
{
    CHECK(index < WORKERS_MAX && workers->pools[index] != NULL);
    worker_queue_add(workers->pools[index], question);
}

void
workers_cancel(struct workers *workers, uint32_t index, uint64_t ticket)
{
    struct worker_pool *pool = workers->pools[index];
    if (pool == NULL || worker_queue_cancel(pool, ticket)) {
        return;
    }
    for (uint32_t i = 0; i < pool->process_count; i++) {
        worker_cancel(pool->processes[i], ticket);
    }
}

void
workers_serve(struct workers *workers)
{
    for (uint32_t i = 0; workers->waiting_count > 0 && i < WORKERS_MAX; i++) {
        if (workers->pools[i] != NULL) {
            worker_queue_dispatch(workers->pools[i]);
        }
    }
    while (!list_empty(&workers->failed)) {
        struct worker_call *call = LIST_FIRST(struct worker_call, &workers->failed, link);
        const struct event event = {
            .kind = EVENT_RESULT,
            .ticket = call->ticket.number,
            .error_type = span_from_text(call->error_type),
            .reason = span_from_text(call->message),
        };
        list_remove(&call->link);
        workers->on_event(workers->owner, &event);
        worker_call_free(workers->host.mem, call);
    }
}
