/* SPDX-License-Identifier: Apache-2.0 */
/*
 * worker.c - one program, its pipes, and the calls that it has not answered yet.
 *
 * States: running (process and pipes are there), leaving (the process is there, but is of no use any more), waiting (for
 * the retry timer), stopping. Failures that are found while the engine is inside a call are put off to the loop's next
 * turn by `later`.
 */
#include "host/loop/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/list.h"
#include "base/tickets.h"
#include "host/loop/child.h"
#include "host/loop/child_reading.h"
#include "host/loop/worker_input.h"
#include "host/loop/worker_message.h"
#include "host/loop/worker_silence.h"

#define READ_SIZE ((size_t)64 * 1024)

/* Between two checks of a process that starts or has work. */
#define WATCH_MS 250u

struct open_call {
    struct list link;     /* in worker->open or worker->failed */
    struct ticket ticket; /* in worker->by_ticket while it is open */
    struct worker_line line;
    uint64_t number;        /* among the calls of this worker; 0: nobody waits for it */
    uint64_t deadline_ns;   /* by the loop's clock */
    const char *error_type; /* in worker->failed */
    char message[160];
};

struct worker {
    struct worker_config config;
    struct child child;
    struct worker_input input; /* its stdin */
    uv_pipe_t out;             /* its stdout */
    uv_timer_t timer;          /* restart, or the kill after a stop */
    uv_timer_t later;          /* deliver failures */
    uv_timer_t watch;          /* runs while it starts or has work */
    unsigned handles;          /* not closed yet; the process is one */
    bool process_alive;        /* or being started */
    bool leaving;              /* it was told to end, and serves no calls */
    bool has_started;          /* see WORKER_START_MIN_NS */
    bool is_hung;              /* that is why it leaves */
    bool pipes_open;
    bool stopping;
    struct list open;
    struct list failed;
    struct tickets by_ticket;
    bool wants_cancellations;
    bool warned_no_result;  /* once for each process */
    bool warned_echo;       /* likewise */
    uint64_t cancelled_max; /* an answer up to this id may have crossed its cancellation */
    struct buf line;
    struct worker_reader reader;
    uint8_t chunk[READ_SIZE];
    uint64_t pause_ns;
    uint64_t outage_ns;
    uint64_t started_ns;
    uint64_t answered_ns;        /* by the loop's clock */
    uint64_t cancelled_until_ns; /* the latest deadline of a cancelled call */
    uint64_t restarts;
    uint64_t hangs;
    struct worker_call_counts calls;
    struct worker_silence silence;
    char last_error[160];
    size_t size;             /* of this allocation */
    const char *arguments[]; /* followed by their texts, and the directory */
};

/* The four timers. */
#define HANDLES_OF_ITS_LIFE 4

static void start(struct worker *worker);
static void spawn_again(uv_timer_t *timer);

static uint64_t
loop_now_ns(const struct worker *worker)
{
    return uv_now(worker->config.host->loop) * MS_NS;
}

/* The loop's clock stands still during a turn, and before the first one: starting many workers takes a while. */
static void
arm(struct worker *worker, uv_timer_cb callback, uint64_t delay_ns)
{
    uv_update_time(worker->config.host->loop);
    uv_timer_start(&worker->timer, callback, delay_ns / MS_NS, 0);
}

static void
end_handle(struct worker *worker)
{
    CHECK(worker->handles > 0);
    if (--worker->handles > 0 || !worker->stopping) {
        return;
    }
    struct mem *mem = worker->config.host->mem;
    buf_destroy(&worker->line);
    json_tape_destroy(&worker->reader.tape);
    arena_destroy(&worker->reader.arena);
    mem_give(mem, worker, worker->size);
}

static void
handle_closed(uv_handle_t *handle)
{
    end_handle(handle->data);
}

static void
close_handle(struct worker *worker, uv_handle_t *handle)
{
    handle->data = worker;
    if (!uv_is_closing(handle)) {
        uv_close(handle, handle_closed);
    }
}

static void
free_call(struct worker *worker, struct open_call *call)
{
    list_remove(&call->link);
    mem_give(worker->config.host->mem, call, sizeof(*call));
}

static void
stop_awaiting(struct worker *worker, struct open_call *call)
{
    worker->calls.awaited -= call->number != 0;
    call->number = 0;
}

static void
end_call(struct worker *worker, struct open_call *call)
{
    stop_awaiting(worker, call);
    tickets_remove(&worker->by_ticket, &call->ticket);
    free_call(worker, call);
}

/* Failures are told from the loop, never from inside worker_call. */

static void
deliver_failures(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    while (!list_empty(&worker->failed)) {
        struct open_call *call = CONTAINER_OF(worker->failed.next, struct open_call, link);
        struct worker_result result = {
            .ticket = call->ticket.number,
            .error_type = span_from_text(call->error_type),
            .message = span_from_text(call->message),
        };
        list_remove(&call->link);
        worker->config.on_result(worker->config.owner, &result);
        mem_give(worker->config.host->mem, call, sizeof(*call));
    }
}

static void
fail_call(
    struct worker *worker, struct open_call *call, const char *error_type, const char *message)
{
    list_remove(&call->link);
    tickets_remove(&worker->by_ticket, &call->ticket);
    stop_awaiting(worker, call);
    call->error_type = error_type;
    snprintf(call->message, sizeof(call->message), "%s", message);
    list_push(&worker->failed, &call->link);
    uv_timer_start(&worker->later, deliver_failures, 0, 0);
}

static void
fail_open_calls(struct worker *worker, const char *message)
{
    LIST_EACH (struct open_call, call, &worker->open, link) {
        fail_call(worker, call, "WorkerDied", message);
    }
}

/* What it answers. */

static struct open_call *
find_call(struct worker *worker, uint64_t ticket)
{
    struct ticket *found = tickets_find(&worker->by_ticket, ticket);
    return found == NULL ? NULL : CONTAINER_OF(found, struct open_call, ticket);
}

/* The log omits the line, which has a caller's arguments. */
static void
warn_of_echo(struct worker *worker)
{
    if (!worker->warned_echo) {
        worker->warned_echo = true;
        LOG_WARN(worker->config.host->log, "worker.echo",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
            LOG_TEXT("advice", "a line that repeats a request is skipped; log to stderr"));
    }
}

static void
note_answer(struct worker *worker)
{
    worker->has_started = true;
    worker->answered_ns = loop_now_ns(worker);
    worker->silence = (struct worker_silence){ 0 };
}

static void
take_line(struct worker *worker, struct span line)
{
    if (line.size == 0 || worker->stopping) {
        return;
    }
    struct worker_result result = { .success = false };
    arena_reset(&worker->reader.arena);
    struct open_call *call = NULL;
    enum worker_message_kind kind = worker_message_read_answer(&worker->reader, line, &result);
    if (kind == WORKER_MESSAGE_ECHO) {
        warn_of_echo(worker);
        return;
    }
    if (kind == WORKER_MESSAGE_EMPTY_ANSWER && !worker->warned_no_result) {
        worker->warned_no_result = true;
        LOG_WARN(worker->config.host->log, "worker.no_result",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
            LOG_U64("id", result.ticket),
            LOG_TEXT("advice", "the answer has neither result nor error, so the caller gets null"));
    }
    if (kind != WORKER_MESSAGE_OTHER) {
        call = find_call(worker, result.ticket);
        if (call == NULL && result.ticket > 0 && result.ticket <= worker->cancelled_max) {
            note_answer(worker);
            return;
        }
    }
    if (call == NULL &&
        worker_message_read_said(&worker->reader, line, &worker->wants_cancellations)) {
        worker->config.on_said(worker->config.owner, line);
        return;
    }
    if (call == NULL) {
        LOG_WARN(worker->config.host->log, "worker.bad_line",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
            LOG_SPAN("line", line),
            LOG_TEXT("advice", "print one JSON object with the call's id a line; log to stderr"));
        return;
    }
    note_answer(worker);
    worker_input_done(&worker->input, &call->line, true);
    end_call(worker, call);
    worker->config.on_result(worker->config.owner, &result);
}

/* The first `searched` bytes have no line end. */
static void
take_lines(struct worker *worker, size_t searched)
{
    size_t start_at = 0;
    struct span text = buf_span(&worker->line);
    for (;;) {
        struct span rest = span_after(text, start_at);
        size_t end = searched + span_find(span_after(rest, searched), '\n');
        searched = 0;
        if (end == rest.size) {
            break;
        }
        take_line(worker, span_part(rest, 0, end));
        start_at += end + 1;
    }
    buf_drop(&worker->line, start_at);
}

static void
offer_chunk(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
    struct worker *worker = handle->data;
    (void)suggested;
    *buffer = uv_buf_init((char *)worker->chunk, READ_SIZE);
}

static void
kill_now(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    if (worker->process_alive) {
        child_signal(&worker->child, SIGKILL);
    }
}

/* It is of no use any more. Its exit fails the open calls, and is followed by a new start. */
static void
dismiss(struct worker *worker, int signal_number)
{
    uv_read_stop((uv_stream_t *)&worker->out);
    uv_timer_stop(&worker->watch);
    worker->leaving = true;
    child_signal(&worker->child, signal_number);
    arm(worker, kill_now, WORKER_STOP_NS);
}

static void
on_read(uv_stream_t *stream, ssize_t size, const uv_buf_t *buffer)
{
    struct worker *worker = stream->data;
    if (size < 0) {
        dismiss(worker, SIGTERM); /* it has closed its stdout; mostly because it ends */
        return;
    }
    buf_add(&worker->line, span_from(buffer->base, (size_t)size));
    if (worker->line.overflowed) {
        LOG_ERROR(worker->config.host->log, "worker.line_too_long",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
            LOG_U64("limit_bytes", WORKER_LINE_MAX));
        dismiss(worker, SIGKILL);
        return;
    }
    take_lines(worker, worker->line.size - (size_t)size);
}

/* Supervision. */

static bool
has_work(const struct worker *worker)
{
    if (worker->calls.awaited > 0 || worker->silence.last_call == 0) {
        return worker->calls.awaited > 0;
    }
    /* It may skip cancelled calls without an answer, but then it reads on. */
    return list_empty(&worker->open) ? !worker_input_is_empty(&worker->input)
                                     : !worker_input_is_awaited(&worker->input, worker->child.pid);
}

static void
on_watch(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    const struct worker_host *host = worker->config.host;
    uint64_t lived_ns = uv_hrtime() - worker->started_ns;
    if (!worker->has_started && lived_ns >= WORKER_START_MIN_NS) {
        bool is_assumed = lived_ns >= WORKER_START_MAX_NS &&
                          (worker->restarts > 0 || child_check_reading(worker->child.pid,
                                                       worker->input.read_end) == CHILD_IS_HIDDEN);
        worker->has_started =
            is_assumed || worker_input_is_awaited(&worker->input, worker->child.pid);
    }
    if (worker_silence_is_hang(&worker->silence, host->hang_time_ns, loop_now_ns(worker))) {
        LOG_ERROR(host->log, "worker.hung", LOG_TEXT("worker", worker->config.arguments[0]),
            LOG_TEXT("name", worker->config.name), LOG_U64("pid", (uint64_t)worker->child.pid),
            LOG_MS("silent_ms", worker->silence.owed_ns),
            LOG_TEXT("advice", "it is replaced; if it was only slow, raise hang_time"));
        worker->is_hung = true;
        worker->hangs++;
        dismiss(worker, SIGTERM);
    } else if (has_work(worker)) {
        /* Counted in checks, so that a pause of the node or its host does not count. */
        worker->silence.owed_ns += WATCH_MS * MS_NS;
    } else {
        worker->silence.has_dropped_call |=
            !worker->wants_cancellations &&
            worker_silence_has_timed_out(&worker->silence, loop_now_ns(worker));
        worker_silence_note_idle(&worker->silence);
        if (worker->has_started) {
            uv_timer_stop(timer);
        }
    }
}

/* Its life. */

static void
retry_later(struct worker *worker)
{
    uint64_t lived_ns = uv_hrtime() - worker->started_ns;
    bool stable = worker->is_hung ? worker->answered_ns > worker->started_ns + WORKER_RETRY_MAX_NS
                                  : lived_ns > WORKER_RETRY_MAX_NS;
    worker->pause_ns = stable || worker->pause_ns == 0 ? WORKER_RETRY_MIN_NS : worker->pause_ns * 2;
    if (worker->pause_ns > WORKER_RETRY_MAX_NS) {
        worker->pause_ns = WORKER_RETRY_MAX_NS;
    }
    /* A program that crashes again and again will probably take as long the next time. */
    bool crashes = !worker->is_hung && worker->pause_ns > WORKER_RETRY_MIN_NS;
    worker->outage_ns = worker->pause_ns + (crashes ? lived_ns : 0);
    worker->is_hung = false;
    arm(worker, spawn_again, worker->pause_ns);
}

static void
drop_pipes(struct worker *worker)
{
    if (worker->pipes_open) {
        worker->pipes_open = false;
        worker_input_close(&worker->input);
        close_handle(worker, (uv_handle_t *)&worker->input.pipe);
        close_handle(worker, (uv_handle_t *)&worker->out);
    }
}

/* There is no process any more. false: nor is there a worker. */
static bool
forget_process(struct worker *worker)
{
    bool goes_on = !worker->stopping;
    worker->process_alive = false;
    worker->leaving = false;
    worker->wants_cancellations = false;
    worker->warned_no_result = false;
    worker->warned_echo = false;
    worker->has_started = false;
    worker_silence_note_end(&worker->silence, worker->is_hung);
    uv_timer_stop(&worker->watch);
    /* What it printed before it ended is still in the pipe's buffer; it is lost with it. */
    drop_pipes(worker);
    if (!goes_on) {
        close_handle(worker, (uv_handle_t *)&worker->timer);
    }
    end_handle(worker);
    return goes_on;
}

static void
on_exit(struct child *child, int status, int signal_number)
{
    struct worker *worker = CONTAINER_OF(child, struct worker, child);
    char *message = worker->last_error;
    const size_t size = sizeof(worker->last_error);
    if (!forget_process(worker)) {
        return;
    }
    if (worker->is_hung) {
        snprintf(message, size, "the worker answered nothing while its calls timed out");
    } else if (worker->line.overflowed) {
        snprintf(message, size, "the worker wrote a line that is too long");
    } else if (signal_number != 0) {
        snprintf(message, size, "the worker was killed by signal %d", signal_number);
    } else {
        snprintf(message, size, "the worker exited with status %d", status);
    }
    retry_later(worker);
    LOG_ERROR(worker->config.host->log, "worker.ended",
        LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
        LOG_TEXT("reason", message), LOG_U64("open_calls", worker->by_ticket.count),
        LOG_MS("pause_ms", worker->pause_ns));
    fail_open_calls(worker, message);
    buf_reset(&worker->line);
    worker->config.on_ended(worker->config.owner, worker);
}

static void
start_failed(struct worker *worker, const char *reason, const char *advice)
{
    LOG_ERROR(worker->config.host->log, "worker.cannot_start",
        LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
        LOG_TEXT("reason", reason), LOG_TEXT("advice", advice));
    snprintf(worker->last_error, sizeof(worker->last_error), "the worker cannot be started");
    fail_open_calls(worker, worker->last_error);
    retry_later(worker);
}

static void
on_start(struct child *child, const struct program_fault *fault)
{
    struct worker *worker = CONTAINER_OF(child, struct worker, child);
    if (fault != NULL) {
        if (forget_process(worker)) {
            start_failed(worker, fault->what.text, fault->advice.text);
            worker->config.on_ended(worker->config.owner, worker);
        }
    } else if (worker->stopping) {
        arm(worker, kill_now, WORKER_STOP_NS); /* its stdin has ended already */
    } else {
        LOG_INFO(worker->config.host->log, "worker.started",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
            LOG_U64("pid", (uint64_t)child->pid));
        if (!worker->leaving) {
            uv_timer_start(&worker->watch, on_watch, WATCH_MS, WATCH_MS);
        }
    }
}

/* One pipe: our end goes to `ours`, the other one is returned. Negative: what uv says. */
static int
open_pipe(struct worker *worker, uv_pipe_t *ours, bool we_write)
{
    uv_file ends[2]; /* to read, to write */
    /* uv_pipe_open() makes our end non-blocking. */
    if (pipe2(ends, O_CLOEXEC) != 0) {
        return uv_translate_sys_error(errno);
    }
    CHECK(uv_pipe_init(worker->config.host->loop, ours, 0) == 0);
    ours->data = worker;
    worker->handles++;
    CHECK(uv_pipe_open(ours, ends[we_write]) == 0);
    return ends[!we_write];
}

/* The pipes, with their other ends in `program`. 0, or what uv says. */
static int
open_pipes(struct worker *worker, struct child_program *program)
{
    program->in = open_pipe(worker, &worker->input.pipe, true);
    if (program->in < 0) {
        return program->in;
    }
    program->out = open_pipe(worker, &worker->out, false);
    if (program->out < 0) {
        (void)close(program->in);
        close_handle(worker, (uv_handle_t *)&worker->input.pipe);
        return program->out;
    }
    worker->pipes_open = true;
    worker_input_open(&worker->input, program->in);
    return 0;
}

/* Calls may be sent from now on: the pipe keeps them until the program runs. */
static void
start(struct worker *worker)
{
    struct child_program program = {
        .arguments = worker->config.arguments,
        .directory = worker->config.directory,
    };
    worker->started_ns = uv_hrtime();
    int status = open_pipes(worker, &program);
    if (status != 0) {
        start_failed(worker, uv_strerror(status), "raise the limit of open files");
        return;
    }
    worker->process_alive = true;
    worker->handles++;
    uv_read_start((uv_stream_t *)&worker->out, offer_chunk, on_read);
    worker->child.on_start = on_start;
    worker->child.on_exit = on_exit;
    child_start(worker->config.host->children, &worker->child, &program);
}

static void
spawn_again(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    if (worker->handles > HANDLES_OF_ITS_LIFE) {
        /* The last pipes close at the end of this turn. Not 0: the loop would call this until the end of time. */
        arm(worker, spawn_again, MS_NS);
        return;
    }
    worker->restarts++;
    start(worker);
}

/* A worker with its own copy of the configuration, which a reload may free. NULL: no memory. */
static struct worker *
alloc_worker(const struct worker_config *config)
{
    size_t count = 0;
    size_t size = sizeof(struct worker) + sizeof(char *) + strlen(config->directory) + 1;
    while (config->arguments[count] != NULL) {
        size += sizeof(char *) + strlen(config->arguments[count++]) + 1;
    }
    struct worker *worker = mem_take(config->host->mem, size);
    if (worker == NULL) {
        return NULL;
    }
    char *text = (char *)&worker->arguments[count + 1];
    for (size_t i = 0; i < count; i++) {
        size_t length = strlen(config->arguments[i]) + 1;
        worker->arguments[i] = memcpy(text, config->arguments[i], length);
        text += length;
    }
    worker->size = size;
    worker->config = *config;
    worker->config.arguments = worker->arguments;
    worker->config.directory = memcpy(text, config->directory, strlen(config->directory) + 1);
    return worker;
}

struct worker *
worker_create(const struct worker_config *config)
{
    CHECK(config->arguments[0] != NULL);
    struct worker *worker = alloc_worker(config);
    if (worker == NULL) {
        return NULL;
    }
    list_init(&worker->open);
    list_init(&worker->failed);
    buf_init(&worker->line, config->host->mem, WORKER_LINE_MAX);
    json_tape_init(&worker->reader.tape, config->host->mem);
    arena_init(&worker->reader.arena, config->host->mem);
    uv_timer_init(config->host->loop, &worker->timer);
    uv_timer_init(config->host->loop, &worker->later);
    uv_timer_init(config->host->loop, &worker->input.timer);
    uv_timer_init(config->host->loop, &worker->watch);
    tickets_init(&worker->by_ticket, config->host->mem);
    worker->timer.data = worker;
    worker->later.data = worker;
    worker->watch.data = worker;
    worker->handles = HANDLES_OF_ITS_LIFE;
    start(worker);
    return worker;
}

/* What it is asked. */

static bool
send_line(struct worker *worker, struct open_call *call, const struct worker_question *question)
{
    struct buf *bytes = &call->line.bytes;
    buf_init(bytes, worker->config.host->mem, WORKER_LINE_MAX);
    worker_message_write_call(bytes, question);
    if (bytes->overflowed || worker->input.size + bytes->size > WORKER_QUEUE_MAX) {
        buf_destroy(bytes);
        return false;
    }
    worker_input_push(&worker->input, &call->line);
    return true;
}

void
worker_call(struct worker *worker, const struct worker_question *question)
{
    struct open_call *call = mem_take(worker->config.host->mem, sizeof(*call));
    if (call == NULL) {
        LOG_ERROR(worker->config.host->log, "worker.no_memory",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name));
        return; /* The engine's own deadline ends the call. */
    }
    tickets_add(&worker->by_ticket, &call->ticket, question->ticket);
    list_init(&call->link);
    list_push(&worker->open, &call->link);
    if (!worker->process_alive || worker->leaving || worker->stopping) {
        fail_call(
            worker, call, "WorkerDied", "the worker is not running; it is being started again");
    } else if (worker->by_ticket.count > WORKER_CALLS_MAX || !send_line(worker, call, question)) {
        fail_call(worker, call, "WorkerOverloaded",
            "the worker does not keep up; too many calls wait for it");
    } else {
        call->number = ++worker->calls.total;
        call->deadline_ns = loop_now_ns(worker) + question->timeout_ns;
        worker->calls.awaited++;
        if (worker->has_started && uv_is_active((uv_handle_t *)&worker->watch) == 0) {
            uv_timer_start(&worker->watch, on_watch, WATCH_MS, WATCH_MS);
        }
    }
}

void
worker_cancel(struct worker *worker, uint64_t ticket)
{
    struct open_call *call = find_call(worker, ticket);
    if (call == NULL || call->number == 0) {
        return;
    }
    worker_silence_note_cancel(&worker->silence, worker->calls, call->number, call->deadline_ns);
    stop_awaiting(worker, call);
    if (call->deadline_ns > worker->cancelled_until_ns) {
        worker->cancelled_until_ns = call->deadline_ns;
    }
    if (worker_input_recall(&worker->input, &call->line)) {
        end_call(worker, call);
    } else if (worker->wants_cancellations) {
        struct buf line;
        buf_init(&line, worker->config.host->mem, WORKER_LINE_MAX);
        buf_add_text(&line, "{\"cancel\":");
        buf_add_decimal(&line, ticket);
        buf_add_text(&line, "}\n");
        worker_input_notify(&worker->input, &line);
        worker_input_done(&worker->input, &call->line, false);
        worker->cancelled_max = ticket > worker->cancelled_max ? ticket : worker->cancelled_max;
        end_call(worker, call);
    }
}

void
worker_stop(struct worker *worker)
{
    worker->stopping = true;
    worker->config.name = "";
    drop_pipes(worker);
    while (!list_empty(&worker->open)) {
        end_call(worker, CONTAINER_OF(worker->open.next, struct open_call, link));
    }
    while (!list_empty(&worker->failed)) {
        free_call(worker, CONTAINER_OF(worker->failed.next, struct open_call, link));
    }
    close_handle(worker, (uv_handle_t *)&worker->later);
    close_handle(worker, (uv_handle_t *)&worker->watch);
    close_handle(worker, (uv_handle_t *)&worker->input.timer);
    if (worker->process_alive) {
        arm(worker, kill_now, WORKER_STOP_NS);
    } else {
        close_handle(worker, (uv_handle_t *)&worker->timer);
    }
}

static enum worker_state
state_of(const struct worker *worker)
{
    if (!worker->process_alive || worker->leaving) {
        return WORKER_DOWN;
    }
    if (!worker->has_started) {
        return worker->restarts == 0 ? WORKER_STARTING : WORKER_DOWN;
    }
    /* Without open calls it is up again, or its pool would never give it one to answer. */
    bool is_silent = (worker->silence.has_dropped_call && worker->calls.awaited > 0) ||
                     worker_silence_has_timed_out(&worker->silence, loop_now_ns(worker));
    return is_silent ? WORKER_SILENT : WORKER_UP;
}

struct worker_status
worker_status(const struct worker *worker)
{
    /* Until the child is listed, the thread that starts it owns its pid. */
    bool runs = worker->process_alive && !list_empty(&worker->child.link);
    return (struct worker_status){ .state = state_of(worker),
        .pid = runs ? (uint64_t)worker->child.pid : 0,
        .open_calls = worker->calls.awaited,
        .restarts = worker->restarts,
        .hangs = worker->hangs,
        .last_error = worker->last_error };
}

uint64_t
worker_load(const struct worker *worker)
{
    if (!worker->process_alive || worker->leaving) {
        return 5 * WORKER_CALLS_MAX;
    }
    enum worker_state state = state_of(worker);
    /* After a cancellation, the process may be stuck in that call, so busy ones are better. */
    return worker->calls.awaited + (worker->silence.last_call != 0 ? WORKER_CALLS_MAX : 0) +
           (state == WORKER_SILENT || state == WORKER_DOWN ? 2 * WORKER_CALLS_MAX : 0);
}

bool
worker_is_idle(const struct worker *worker)
{
    bool has_dropped_all = worker->calls.awaited == 0 && worker->silence.last_call == 0 &&
                           loop_now_ns(worker) >= worker->cancelled_until_ns;
    return list_empty(&worker->failed) && (list_empty(&worker->open) || has_dropped_all);
}

uint64_t
worker_outage_ns(const struct worker *worker)
{
    return worker->outage_ns;
}
