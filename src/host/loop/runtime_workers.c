/* SPDX-License-Identifier: Apache-2.0 */
/* runtime_workers.c - exec workers: their start, their events, and those that come and go while the runtime runs. */
#include <string.h>

#include "host/loop/runtime_state.h"

static void
on_worker_result(void *owner, const struct worker_result *result)
{
    struct event event = {
        .kind = EVENT_RESULT,
        .ticket = result->ticket,
        .success = result->success,
        .bytes = result->result,
        .error_type = result->error_type,
        .reason = result->message,
    };
    runtime_run_event(owner, &event);
}

/* Of one that gets no calls any more nothing is heard. */
static void
run_worker_event(struct runtime *runtime, const struct worker *worker, struct event *event)
{
    uint32_t index = 0;
    while (index < RUNTIME_WORKERS_MAX && runtime->workers[index] != worker) {
        index++;
    }
    if (index < RUNTIME_WORKERS_MAX && !runtime->places[index].retires) {
        event->worker = index;
        runtime_run_event(runtime, event);
    }
}

static void
on_worker_said(void *owner, const struct worker *worker, struct span line)
{
    struct event event = { .kind = EVENT_WORKER_SAID, .bytes = line };
    run_worker_event(owner, worker, &event);
}

static void
on_worker_ended(void *owner, const struct worker *worker)
{
    struct event event = { .kind = EVENT_WORKER_ENDED, .retry_after_ns = worker_outage_ns(worker) };
    run_worker_event(owner, worker, &event);
}

/* NULL: no memory. The texts live as long as the worker. */
static struct worker *
start_worker(struct runtime *runtime, const struct runtime_worker *worker)
{
    const struct worker_config config = {
        .loop = &runtime->loop,
        .children = &runtime->children,
        .mem = runtime->config.mem,
        .log = runtime->config.log,
        .arguments = worker->arguments,
        .directory = worker->directory,
        .owner = runtime,
        .on_result = on_worker_result,
        .on_said = on_worker_said,
        .on_ended = on_worker_ended,
    };
    return worker_create(&config);
}

bool
runtime_start_workers(struct runtime *runtime, struct reason *reason)
{
    const struct runtime_config *config = &runtime->config;
    CHECK(config->worker_count <= RUNTIME_WORKERS_MAX);
    for (uint32_t i = 0; i < config->worker_count; i++) {
        runtime->workers[i] = start_worker(runtime, &config->workers[i]);
        if (runtime->workers[i] == NULL) {
            reason_set(reason, "no memory for the exec workers");
            return false;
        }
    }
    return true;
}

/* A copy of a worker's texts: its arguments, with NULL behind them, its directory, and then what they point to. */
static void *
copy_texts(
    struct mem *mem, const struct runtime_worker *from, struct runtime_worker *to, size_t *size)
{
    size_t count = 0;
    size_t text_size = from->directory == NULL ? 0 : strlen(from->directory) + 1;
    while (from->arguments[count] != NULL) {
        text_size += strlen(from->arguments[count]) + 1;
        count++;
    }
    *size = (count + 1) * sizeof(char *) + text_size;
    const char **arguments = mem_take(mem, *size);
    if (arguments == NULL) {
        return NULL;
    }
    char *text = (char *)&arguments[count + 1];
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(from->arguments[i]) + 1;
        arguments[i] = memcpy(text, from->arguments[i], length);
        text += length;
    }
    *to = (struct runtime_worker){ .arguments = arguments };
    if (from->directory != NULL) {
        to->directory = memcpy(text, from->directory, strlen(from->directory) + 1);
    }
    return arguments;
}

static void
free_texts(struct runtime *runtime, struct runtime_place *place)
{
    mem_give(runtime->config.mem, place->texts, place->texts_size);
    *place = (struct runtime_place){ .texts = NULL };
}

/* The index after the one that was taken last: a process that has just been told to end keeps its texts for long. */
static uint32_t
free_place(struct runtime *runtime)
{
    uint32_t index = runtime->last_place;
    do {
        index = (index + 1) % RUNTIME_WORKERS_MAX;
    } while (runtime->workers[index] != NULL && index != runtime->last_place);
    return index;
}

bool
runtime_add_worker(struct runtime *runtime, const struct runtime_worker *worker, uint32_t *index)
{
    struct runtime_worker copy;
    uint32_t place = free_place(runtime);
    struct runtime_place *at = &runtime->places[place];
    if (runtime->workers[place] != NULL || runtime->finished) {
        return false;
    }
    free_texts(runtime, at);
    at->texts = copy_texts(runtime->config.mem, worker, &copy, &at->texts_size);
    if (at->texts == NULL) {
        at->texts_size = 0;
        return false;
    }
    runtime->workers[place] = start_worker(runtime, &copy);
    if (runtime->workers[place] == NULL) {
        free_texts(runtime, at);
        return false;
    }
    runtime->last_place = place;
    if (place >= runtime->config.worker_count) {
        runtime->config.worker_count = place + 1;
    }
    *index = place;
    return true;
}

void
runtime_retire_worker(struct runtime *runtime, uint32_t index)
{
    CHECK(runtime->workers[index] != NULL);
    runtime->places[index].retires = true;
}

void
runtime_end_retired(struct runtime *runtime)
{
    for (uint32_t i = 0; i < runtime->config.worker_count; i++) {
        struct worker *worker = runtime->workers[i];
        if (runtime->places[i].retires && worker_is_idle(worker)) {
            runtime->stats.worker_restarts += worker_restarts(worker);
            worker_stop(worker);
            runtime->workers[i] = NULL;
            runtime->places[i].retires = false;
        }
    }
}

void
runtime_free_places(struct runtime *runtime)
{
    for (uint32_t i = 0; i < RUNTIME_WORKERS_MAX; i++) {
        free_texts(runtime, &runtime->places[i]);
    }
}
