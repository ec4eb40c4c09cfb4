/* SPDX-License-Identifier: Apache-2.0 */
/* worker_queue.c - see worker_queue.h. */
#include "host/loop/worker_queue.h"

#include <stdio.h>

#include "base/reason.h"
#include "host/loop/worker_call.h"
#include "host/loop/worker_message.h"

static void
enter(struct worker_pool *pool, struct worker_call *call)
{
    list_move(&pool->waiting, &call->link);
    tickets_add(&pool->waiting_by_ticket, &call->ticket, call->ticket.number);
    pool->waiting_size += call->line.bytes.size;
    pool->workers->waiting_count++;
}

static void
leave(struct worker_pool *pool, struct worker_call *call)
{
    list_remove(&call->link);
    tickets_remove(&pool->waiting_by_ticket, &call->ticket);
    pool->waiting_size -= call->line.bytes.size;
    pool->workers->waiting_count--;
}

/* The engine hears of it from the loop, never from inside its own step. */
static void
fail(struct worker_pool *pool, struct worker_call *call, const char *type, const char *message)
{
    call->error_type = type;
    (void)snprintf(call->message, sizeof(call->message), "%s", message);
    list_move(&pool->workers->failed, &call->link);
}

static void
fail_as_overloaded(struct worker_pool *pool, struct worker_call *call)
{
    fail(pool, call, "WorkerOverloaded", "the worker does not keep up; too many calls wait for it");
}

/* Returns the least load, and leaves its process in last_chosen unless that has no room. */
static uint64_t
choose_process(struct worker_pool *pool)
{
    uint64_t least = UINT64_MAX;
    uint32_t best = 0;
    /* The search begins after the last choice, so equally busy processes alternate. */
    for (uint32_t i = 1; i <= pool->process_count && least > 0; i++) {
        const uint32_t at = (pool->last_chosen + i) % pool->process_count;
        const uint64_t load = worker_load(pool->processes[at], pool->concurrency);
        if (load < least) {
            least = load;
            best = at;
        }
    }
    if ((least & WORKER_LOAD_FULL) == 0) {
        pool->last_chosen = best;
    }
    return least;
}

void
worker_queue_dispatch(struct worker_pool *pool)
{
    LIST_EACH (struct worker_call, call, &pool->waiting, link) {
        const uint64_t load = choose_process(pool);
        if ((load & WORKER_LOAD_AWAY) != 0) {
            struct reason text;
            reason_set(&text, "%s; it is being started again",
                worker_status(pool->processes[0]).last_error);
            leave(pool, call);
            fail(pool, call, "WorkerDied", text.text);
            continue;
        }
        if ((load & WORKER_LOAD_FULL) != 0) {
            return;
        }
        leave(pool, call);
        if (!worker_take(pool->processes[pool->last_chosen], call)) {
            fail_as_overloaded(pool, call);
        }
    }
}

void
worker_queue_add(struct worker_pool *pool, const struct worker_question *question)
{
    const struct worker_host *host = &pool->workers->host;
    struct worker_call *call = mem_take(host->mem, sizeof(*call));
    if (call == NULL) {
        LOG_ERROR(host->log, "worker.no_memory",
            LOG_TEXT("worker", worker_status(pool->processes[0]).program),
            LOG_TEXT("name", pool->name));
        return; /* The engine's own deadline ends the call. */
    }
    struct buf *bytes = &call->line.bytes;
    list_init(&call->link);
    call->ticket.number = question->ticket;
    call->deadline_ns = uv_now(host->loop) * MS_NS + question->timeout_ns;
    call->is_repeatable = question->execution != NULL && question->execution->is_idempotent;
    buf_init(bytes, host->mem, WORKER_LINE_MAX);
    worker_message_write_call(bytes, question);
    if (bytes->overflowed || pool->waiting_size + bytes->size > WORKER_QUEUE_MAX ||
        pool->waiting_by_ticket.count >= WORKER_CALLS_MAX) {
        fail_as_overloaded(pool, call);
        return;
    }
    enter(pool, call);
    worker_queue_dispatch(pool);
}

void
worker_queue_take_back(struct worker_pool *pool, const struct worker_end *end)
{
    struct list later;
    list_init(&later);
    list_move_all(&later, &pool->waiting);
    LIST_EACH (struct worker_call, call, end->calls, link) {
        if (call->line.bytes.size == 0 || (call->may_have_begun && !call->is_repeatable)) {
            fail(pool, call, "WorkerDied", end->reason);
        } else {
            call->is_repeatable &= !call->may_have_begun;
            enter(pool, call);
        }
    }
    list_move_all(&pool->waiting, &later);
}

static void
forget(struct worker_pool *pool, struct worker_call *call)
{
    leave(pool, call);
    worker_call_free(pool->workers->host.mem, call);
}

bool
worker_queue_cancel(struct worker_pool *pool, uint64_t ticket)
{
    struct ticket *found = tickets_find(&pool->waiting_by_ticket, ticket);
    if (found != NULL) {
        forget(pool, CONTAINER_OF(found, struct worker_call, ticket));
    }
    return found != NULL;
}

void
worker_queue_clear(struct worker_pool *pool)
{
    LIST_EACH (struct worker_call, call, &pool->waiting, link) {
        forget(pool, call);
    }
}
