/* SPDX-License-Identifier: Apache-2.0 */
/*
 * runtime.c - the loop around an engine.
 *
 * Everything comes down to runtime_run_event(): sample both clocks, step the engine, perform its actions. A
 * prepare handle, which runs before the loop waits, ticks the engine when its deadline has come and no
 * socket has something for us, or at the latest half a millisecond later (host/link/yield.h), and else
 * sets the one timer; so the deadline is asked for once a turn and not once a message. The transports'
 * own prepare handles run after ours and send what the turn has queued.
 */
#include "host/loop/runtime.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "host/link/yield.h"
#include "host/loop/log_sink.h"
#include "host/loop/log_writer.h"
#include "host/loop/runtime_state.h"
#include "host/tls/tls_thread.h"

/* This clock goes on while the machine is suspended, as the rest of the world does. */
static struct instant
read_mono(void)
{
    struct timespec mono;
    clock_gettime(CLOCK_BOOTTIME, &mono);
    return (struct instant){ .ns = (uint64_t)mono.tv_sec * SEC_NS + (uint64_t)mono.tv_nsec };
}

struct now
runtime_now(const struct runtime *runtime)
{
    (void)runtime;
    return (struct now){ .mono = read_mono(), .wall = log_sink_now().wall };
}

/* Reading a clock costs 2 % of a call, so the wall clock is read at most once a millisecond, and follows the other in between. */
static struct now
now_for_engine(struct runtime *runtime)
{
    struct instant mono = read_mono();
    uint64_t since_ns = instant_between(runtime->clocks.mono, mono);
    if (since_ns < MS_NS) {
        return (struct now){ .mono = mono, .wall = wall_after(runtime->clocks.wall, since_ns) };
    }
    runtime->clocks = runtime_now(runtime);
    return runtime->clocks;
}

uint64_t
runtime_entropy(void)
{
    uint64_t value;
    if (getrandom(&value, sizeof(value), 0) != (ssize_t)sizeof(value)) {
        perror("getrandom");
        abort();
    }
    return value;
}

void
runtime_run_event(struct runtime *runtime, const struct event *event)
{
    if (runtime->finished) {
        return;
    }
    const struct runtime_engine *engine = &runtime->config.engine;
    runtime->stats.events++;
    const struct now now = now_for_engine(runtime);
    if (event->bytes.size >= MEMORY_TRIM_MESSAGE) {
        memory_trim_note_message(&runtime->trim, event->bytes.size, now.mono);
    }
    runtime_perform(runtime, engine->step(engine->self, event, now));
}

/* What is left may never end, so nothing can be freed. */
static void
abandon(const struct runtime *runtime)
{
    LOG_WARN(runtime->config.log, "runtime.abandoned",
        LOG_TEXT("reason", "a file, a connection or a worker does not let go"));
    (void)log_writer_rescue(SEC_NS);
    _exit(1);
}

static void
on_hard_stop(uv_timer_t *timer)
{
    struct runtime *runtime = timer->data;
    if (runtime->finished) {
        abandon(runtime);
    }
    LOG_WARN(runtime->config.log, "runtime.cut_off",
        LOG_TEXT("reason", "the engine did not finish in time"));
    runtime->cut_off = true;
    runtime_shut_down(runtime);
}

void
runtime_shut_down(struct runtime *runtime)
{
    if (runtime->finished) {
        return;
    }
    runtime->finished = true;
    ws_host_stop(runtime->ws);
    if (runtime->links != NULL) {
        link_host_stop(runtime->links);
    }
    workers_stop(&runtime->workers);
    if (!runtime->config.is_forked) {
        children_close(&runtime->children);
    }
    uv_handle_t *handles[] = {
        (uv_handle_t *)&runtime->prepare,
        (uv_handle_t *)&runtime->last_prepare,
        (uv_handle_t *)&runtime->timer,
    };
    for (size_t i = 0; i < COUNT_OF(handles); i++) {
        uv_close(handles[i], NULL);
    }
    runtime_keeper_stop(runtime->keeper);
    runtime_notifier_close(&runtime->notifier);
    for (size_t i = 0; i < COUNT_OF(runtime->watches); i++) {
        file_watches_close(&runtime->watches[i].files);
    }
    uv_update_time(&runtime->loop);
    uv_timer_start(&runtime->hard_stop, on_hard_stop, RUNTIME_CLOSE_MAX_NS / MS_NS, 0);
}

/* Time. */

static void
on_timer(uv_timer_t *timer)
{
    (void)timer; /* it only ends the wait; on_prepare asks the engine */
}

static void
tell_refused(struct runtime *runtime)
{
    while (!list_empty(&runtime->refused)) {
        struct runtime_dial *dial = CONTAINER_OF(runtime->refused.next, struct runtime_dial, link);
        runtime_dial_refused(runtime, dial, dial->refusal);
    }
}

static void
on_prepare(uv_prepare_t *prepare)
{
    struct runtime *runtime = prepare->data;
    const struct runtime_engine *engine = &runtime->config.engine;
    if (!runtime->started) {
        struct event start = { .kind = EVENT_START };
        runtime->started = true;
        runtime_run_event(runtime, &start);
        runtime_inherit(runtime);
        if (!runtime->finished) {
            runtime_notifier_start(&runtime->notifier);
        }
    }
    tell_refused(runtime);
    workers_poll(&runtime->workers);
    struct now now = now_for_engine(runtime);
    struct instant at = engine->deadline(engine->self, now);
    bool due = instant_reached(at, now.mono);
    struct yield yield = due ? yield_to(&runtime->loop) : (struct yield){ .loop = NULL };
    due = due && yield_may_begin(&yield, &runtime->ticked_ns);
    while (due && !runtime->finished) {
        struct event tick = { .kind = EVENT_TICK };
        runtime_run_event(runtime, &tick);
        now = now_for_engine(runtime);
        at = engine->deadline(engine->self, now);
        due = instant_reached(at, now.mono) && !yield_is_due(&yield);
    }
    if (runtime->finished) {
        return;
    }
    size_t used = engine->memory_used(engine->self) + runtime->config.mem->used;
    if (memory_trim_is_due(&runtime->trim, used, now.mono)) {
        memory_trim();
    }
    runtime->events_prepared = runtime->stats.events;
    workers_serve(&runtime->workers);
    if (runtime->finished) {
        return;
    }
    uv_update_time(&runtime->loop);
    if (at.ns == INSTANT_NEVER.ns) {
        uv_timer_stop(&runtime->timer);
        return;
    }
    /* Rounded up: a wait that ends before the deadline would only be followed by another. */
    uint64_t wait_ms = (instant_between(now.mono, at) + MS_NS - 1) / MS_NS;
    uv_timer_start(&runtime->timer, on_timer, wait_ms, 0);
}

/* The transports' prepare handles may have raised events. Those may have moved the deadline, or queued something to send. */
static void
on_last_prepare(uv_prepare_t *prepare)
{
    struct runtime *runtime = prepare->data;
    if (runtime->stats.events != runtime->events_prepared) {
        uv_timer_start(&runtime->timer, on_timer, 0, 0);
    }
}

void
runtime_stop(struct runtime *runtime, bool for_good)
{
    struct event stop = { .kind = EVENT_STOP, .for_good = for_good };
    uint64_t limit_ns = RUNTIME_STOP_MAX_NS + (for_good ? 0 : runtime->leave_time_ns);
    if (runtime->stopping || runtime->finished) {
        return;
    }
    runtime->stopping = true;
    stop.can_hand_over =
        !for_good && runtime->handover != NULL && handover_listen(runtime->handover);
    runtime_notifier_say_goodbye(&runtime->notifier);
    uv_timer_start(&runtime->hard_stop, on_hard_stop, limit_ns / MS_NS, 0);
    runtime_run_event(runtime, &stop);
}

void
runtime_set_leave_time(struct runtime *runtime, uint64_t leave_time_ns)
{
    runtime->leave_time_ns = leave_time_ns;
}

static void
hang_up(struct runtime *runtime)
{
    if (runtime->hangup.handle != NULL) {
        runtime->hangup.handle(runtime->hangup.owner);
        return;
    }
    LOG_WARN(runtime->config.log, "runtime.nothing_to_reload",
        LOG_TEXT("advice", "a changed configuration needs a restart"));
}

static void
on_signal(void *owner, int number)
{
    struct runtime *runtime = owner;
    const char *name = number == SIGHUP ? "HUP" : number == SIGINT ? "INT" : "TERM";
    LOG_INFO(runtime->config.log, "runtime.signal", LOG_TEXT("signal", name));
    if (number != SIGHUP && !runtime->stopping) {
        runtime_stop(runtime, number == SIGINT);
    } else if (number != SIGHUP) {
        runtime_shut_down(runtime); /* a second signal means now */
    } else if (!runtime->stopping && !runtime->finished) {
        hang_up(runtime);
    }
}

/* Birth. */

static void
on_file_change(void *owner)
{
    const struct runtime_watches *watches = owner;
    if (!watches->runtime->stopping) {
        watches->change.handle(watches->change.owner);
    }
}

static void
init_watches(
    struct runtime *runtime, enum runtime_watch_set set, struct file_watch *items, uint32_t max)
{
    struct runtime_watches *watches = &runtime->watches[set];
    watches->runtime = runtime;
    watches->files = (struct file_watches){ .loop = &runtime->loop,
        .items = items,
        .max = max,
        .owner = watches,
        .on_change = on_file_change };
}

static void
init_handles(struct runtime *runtime)
{
    uv_timer_init(&runtime->loop, &runtime->timer);
    uv_timer_init(&runtime->loop, &runtime->hard_stop);
    uv_prepare_init(&runtime->loop, &runtime->prepare);
    runtime->timer.data = runtime;
    runtime->hard_stop.data = runtime;
    uv_unref((uv_handle_t *)&runtime->hard_stop); /* a limit, and no reason to go on */
    runtime->prepare.data = runtime;
    /* Started first, so it runs last. */
    uv_prepare_init(&runtime->loop, &runtime->last_prepare);
    runtime->last_prepare.data = runtime;
    uv_prepare_start(&runtime->last_prepare, on_last_prepare);
    runtime->signals = (struct signals){ .owner = runtime, .on_signal = on_signal };
    init_watches(runtime, RUNTIME_WATCH_CONFIG, runtime->watched_config, RUNTIME_WATCHES_MAX);
    init_watches(runtime, RUNTIME_WATCH_TOKENS, runtime->watched_tokens, RUNTIME_TOKEN_WATCHES_MAX);
    if (!runtime->config.is_forked) {
        signals_listen(&runtime->signals, &runtime->loop);
        children_open(&runtime->children, &runtime->loop);
    }
}

struct runtime *
runtime_create(const struct runtime_config *config, struct reason *reason)
{
    struct runtime *runtime = mem_take(config->mem, sizeof(*runtime));
    if (runtime == NULL || uv_loop_init(&runtime->loop) != 0) {
        reason_set(reason, "no memory for the event loop");
        mem_give(config->mem, runtime, runtime == NULL ? 0 : sizeof(*runtime));
        return NULL;
    }
    runtime->config = *config;
    mem_init(&runtime->dial_mem, SIZE_MAX);
    list_init(&runtime->dials);
    list_init(&runtime->refused);
    runtime->conns.mem = config->mem;
    init_handles(runtime);
    runtime_init_workers(runtime);
    struct ws_host_config ws = {
        .loop = &runtime->loop,
        .mem = config->mem,
        .owner = runtime,
        .on_turned_away = runtime_ws_turned_away,
    };
    runtime->ws = ws_host_create(&ws, reason);
    if (runtime->ws == NULL) {
        runtime_free(runtime);
        return NULL;
    }
    return runtime;
}

struct beside {
    uv_work_t request;
    void *self;
    void (*work)(void *self);
    void (*done)(void *self);
};

static void
on_work(uv_work_t *request)
{
    struct beside *beside = request->data;
    beside->work(beside->self);
    /* libuv ends its threads only after OpenSSL's cleanup at the exit. */
    tls_thread_release();
}

static void
on_worked(uv_work_t *request, int status)
{
    struct beside *beside = request->data;
    CHECK(status == 0); /* nobody cancels it */
    beside->done(beside->self);
    free(beside);
}

bool
runtime_work(
    struct runtime *runtime, void *self, void (*work)(void *self), void (*done)(void *self))
{
    struct beside *beside = malloc(sizeof(*beside));
    if (beside == NULL) {
        return false;
    }
    *beside = (struct beside){ .self = self, .work = work, .done = done };
    beside->request.data = beside;
    if (uv_queue_work(&runtime->loop, &beside->request, on_work, on_worked) != 0) {
        free(beside);
        return false;
    }
    return true;
}

bool
runtime_watch_files(struct runtime *runtime, enum runtime_watch_set set, const char *const *paths,
    size_t path_count, const struct runtime_hangup *change, struct reason *reason)
{
    if (runtime->finished) {
        return true;
    }
    runtime->watches[set].change = *change;
    return file_watches_set(
        &runtime->watches[set].files, paths, path_count, !runtime->started, reason);
}

void
runtime_set_engine(struct runtime *runtime, const struct runtime_engine *engine,
    const struct runtime_hangup *hangup)
{
    CHECK(!runtime->started);
    runtime->config.engine = *engine;
    runtime->hangup = *hangup;
}

bool
runtime_open_admin(struct runtime *runtime, const struct http_config *config, struct reason *reason)
{
    struct http_server *server = http_listen(runtime->ws, config, reason);
    if (config->tls != NULL) {
        runtime->tls_admin = server;
    }
    return server != NULL;
}

/* Death. */

static void
close_unused(uv_handle_t *handle, void *unused)
{
    (void)unused;
    if (uv_is_closing(handle) == 0) {
        uv_close(handle, NULL);
    }
}

static void
free_dials(struct runtime *runtime, struct list *dials)
{
    LIST_EACH (struct runtime_dial, dial, dials, link) {
        list_remove(&dial->link);
        mem_give(&runtime->dial_mem, dial, sizeof(*dial));
    }
}

void
runtime_free(struct runtime *runtime)
{
    if (runtime == NULL) {
        return;
    }
    struct mem *mem = runtime->config.mem;
    if (!runtime->finished) {
        /* Never run: let go of everything the same way. */
        if (runtime->ws == NULL) {
            runtime->finished = true;
            uv_walk(&runtime->loop, close_unused, NULL);
        } else {
            runtime_shut_down(runtime);
        }
        uv_run(&runtime->loop, UV_RUN_DEFAULT);
    }
    if (uv_is_closing((uv_handle_t *)&runtime->hard_stop) == 0) {
        if (!runtime->config.is_forked) {
            signals_ignore(&runtime->signals);
        }
        uv_close((uv_handle_t *)&runtime->hard_stop, NULL);
        uv_run(&runtime->loop, UV_RUN_DEFAULT);
    }
    ws_host_free(runtime->ws);
    link_host_free(runtime->links);
    runtime_keeper_free(runtime->keeper);
    free_dials(runtime, &runtime->dials);
    free_dials(runtime, &runtime->refused);
    runtime_conns_destroy(&runtime->conns);
    int closed = uv_loop_close(&runtime->loop);
    CHECK(closed == 0);
    mem_give(mem, runtime, sizeof(*runtime));
}

int
runtime_run(struct runtime *runtime)
{
    CHECK(runtime->config.engine.step != NULL);
    /* Started last, so it runs first: before the transports' own prepare handles flush. */
    uv_prepare_start(&runtime->prepare, on_prepare);
    uv_timer_start(&runtime->timer, on_timer, 0, 0);
    uv_run(&runtime->loop, UV_RUN_DEFAULT);
    return runtime->cut_off ? 1 : 0;
}

struct runtime_stats
runtime_stats(const struct runtime *runtime)
{
    struct runtime_stats stats = runtime->stats;
    stats.ws = *ws_host_counters(runtime->ws);
    if (runtime->links != NULL) {
        memcpy(stats.link_handshakes, link_host_handshakes(runtime->links),
            sizeof(stats.link_handshakes));
    }
    stats.worker_restarts = workers_restarts(&runtime->workers);
    if (runtime->config.log_writer != NULL) {
        stats.log_lines_dropped = log_writer_dropped(runtime->config.log_writer);
    }
    return stats;
}
