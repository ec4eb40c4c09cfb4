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
#include <unistd.h>

#include "base/buf.h"
#include "base/list.h"
#include "base/reason.h"
#include "base/tickets.h"
#include "core/json/json_put.h"
#include "core/json/json_scan.h"
#include "host/loop/child.h"
#include "host/loop/worker_input.h"

#define READ_SIZE ((size_t)64 * 1024)

struct open_call {
    struct list link;     /* in worker->open or worker->failed */
    struct ticket ticket; /* in worker->by_ticket while it is open */
    struct worker_line line;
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
    unsigned handles;          /* not closed yet; the process is one */
    bool process_alive;        /* or being started */
    bool leaving;              /* it was told to end, and serves no calls */
    bool pipes_open;
    bool stopping;
    struct list open;
    struct list failed;
    struct tickets by_ticket;
    bool wants_cancellations;
    bool warned_no_result;  /* once for each process */
    uint64_t cancelled_max; /* an answer up to this id may have crossed its cancellation */
    struct buf line;
    struct json_tape tape;
    struct arena arena;
    uint8_t chunk[READ_SIZE];
    uint64_t pause_ns;
    uint64_t outage_ns;
    uint64_t started_ns;
    uint64_t restarts;
};

/* The three timers. */
#define HANDLES_OF_ITS_LIFE 3

static void start(struct worker *worker);
static void spawn_again(uv_timer_t *timer);

/* The loop's clock stands still during a turn, and before the first one: starting many workers takes a while. */
static void
arm(struct worker *worker, uv_timer_cb callback, uint64_t delay_ns)
{
    uv_update_time(worker->config.loop);
    uv_timer_start(&worker->timer, callback, delay_ns / MS_NS, 0);
}

static void
end_handle(struct worker *worker)
{
    CHECK(worker->handles > 0);
    if (--worker->handles > 0 || !worker->stopping) {
        return;
    }
    struct mem *mem = worker->config.mem;
    buf_destroy(&worker->line);
    json_tape_destroy(&worker->tape);
    arena_destroy(&worker->arena);
    mem_give(mem, worker, sizeof(*worker));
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
    mem_give(worker->config.mem, call, sizeof(*call));
}

static void
end_call(struct worker *worker, struct open_call *call)
{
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
        mem_give(worker->config.mem, call, sizeof(*call));
    }
}

static void
fail_call(
    struct worker *worker, struct open_call *call, const char *error_type, const char *message)
{
    list_remove(&call->link);
    tickets_remove(&worker->by_ticket, &call->ticket);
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

static struct span
text_member(struct worker *worker, const struct json_doc *doc, uint32_t index, const char *absent)
{
    bool text = index != 0 && json_kind_of(doc, index) == JSON_KIND_STRING;
    struct span value = text ? json_read_text(doc, index, &worker->arena) : SPAN_NONE;
    return value.data == NULL ? span_from_text(absent) : value;
}

static bool
read_error(
    struct worker *worker, const struct json_doc *doc, uint32_t error, struct worker_result *result)
{
    uint32_t type = 0;
    uint32_t message = 0;
    const struct json_want wants[] = {
        { SPAN("type"), &type },
        { SPAN("message"), &message },
    };
    if (json_pick(doc, error, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK) {
        return false;
    }
    result->error_type = text_member(worker, doc, type, "Error");
    result->message = text_member(worker, doc, message, "the worker gave no message");
    return true;
}

/*
 * false: not even whose answer it is can be read. Python writes NaN and halves of characters into its JSON: the call has
 * to end at once all the same.
 */
static bool
scan_answer(struct worker *worker, struct span line, struct json_doc *doc, enum json_result *fault)
{
    static const struct span opaque[] = { { (const uint8_t *)"result", 6 } };
    static const struct span unread[] = {
        { (const uint8_t *)"result", 6 },
        { (const uint8_t *)"error", 5 },
    };
    *fault = json_scan(line, opaque, COUNT_OF(opaque), &worker->tape, doc, NULL);
    return *fault == JSON_OK ||
           json_salvage(line, unread, COUNT_OF(unread), &worker->tape, doc) == JSON_OK;
}

/* What it answered cannot be sent to anybody. */
static void
spoil_answer(struct worker *worker, enum json_result fault, struct worker_result *result)
{
    struct reason reason;
    reason_set(&reason, "the worker's answer is not JSON: %s", json_result_name(fault));
    result->success = false;
    result->error_type = SPAN("ValueError");
    result->message = arena_copy(&worker->arena, span_from_text(reason.text));
}

static bool
read_answer(struct worker *worker, struct span line, struct worker_result *result)
{
    struct json_doc doc;
    enum json_result fault;
    uint32_t id = 0;
    uint32_t value = 0;
    uint32_t error = 0;
    const struct json_want wants[] = {
        { SPAN("id"), &id },
        { SPAN("result"), &value },
        { SPAN("error"), &error },
    };
    int64_t number;
    if (!scan_answer(worker, line, &doc, &fault) ||
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK || id == 0 ||
        !json_read_integer(&doc, id, &number) || number < 0) {
        return false;
    }
    if (error != 0 && json_kind_of(&doc, error) == JSON_KIND_NULL) {
        error = 0; /* as JSON-RPC 1.0 says that there is none */
    }
    result->ticket = (uint64_t)number;
    if (fault != JSON_OK) {
        spoil_answer(worker, fault, result);
        return true;
    }
    if (value == 0 && error == 0 && !worker->warned_no_result) {
        worker->warned_no_result = true;
        LOG_WARN(worker->config.log, "worker.no_result",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_U64("id", result->ticket),
            LOG_TEXT("advice", "the answer has neither result nor error, so the caller gets null"));
    }
    result->success = error == 0;
    result->result = value == 0 ? SPAN("null") : json_raw(&doc, value);
    return error == 0 || read_error(worker, &doc, error, result);
}

/* Not an answer, but a word about its functions or its options. */
static bool
read_said(struct worker *worker, struct span line)
{
    struct json_doc doc;
    uint32_t id = 0;
    uint32_t described = 0;
    uint32_t registered = 0;
    uint32_t withdrawn = 0;
    uint32_t cancellations = 0;
    const struct json_want wants[] = {
        { SPAN("id"), &id },
        { SPAN("describe"), &described },
        { SPAN("register"), &registered },
        { SPAN("withdraw"), &withdrawn },
        { SPAN("cancellations"), &cancellations },
    };
    if (json_scan(line, NULL, 0, &worker->tape, &doc, NULL) != JSON_OK ||
        json_pick(&doc, 0, wants, COUNT_OF(wants), NULL) != JSON_PICK_OK || id != 0) {
        return false;
    }
    if (cancellations != 0) {
        worker->wants_cancellations = span_is(json_raw(&doc, cancellations), "true");
    }
    return described + registered + withdrawn + cancellations > 0;
}

static void
take_line(struct worker *worker, struct span line)
{
    if (line.size == 0) {
        return;
    }
    struct worker_result result = { .success = false };
    arena_reset(&worker->arena);
    struct open_call *call = NULL;
    if (read_answer(worker, line, &result)) {
        call = find_call(worker, result.ticket);
        if (call == NULL && result.ticket > 0 && result.ticket <= worker->cancelled_max) {
            return;
        }
    }
    if (call == NULL && read_said(worker, line)) {
        worker->config.on_said(worker->config.owner, worker, line);
        return;
    }
    if (call == NULL) {
        LOG_WARN(worker->config.log, "worker.bad_line",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_SPAN("line", line),
            LOG_TEXT("advice", "print one JSON object with the call's id a line; log to stderr"));
        return;
    }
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
        LOG_ERROR(worker->config.log, "worker.line_too_long",
            LOG_TEXT("worker", worker->config.arguments[0]),
            LOG_U64("limit_bytes", WORKER_LINE_MAX));
        dismiss(worker, SIGKILL);
        return;
    }
    take_lines(worker, worker->line.size - (size_t)size);
}

/* Its life. */

static void
retry_later(struct worker *worker)
{
    uint64_t lived_ns = uv_hrtime() - worker->started_ns;
    bool stable = lived_ns > WORKER_RETRY_MAX_NS;
    worker->pause_ns = stable || worker->pause_ns == 0 ? WORKER_RETRY_MIN_NS : worker->pause_ns * 2;
    if (worker->pause_ns > WORKER_RETRY_MAX_NS) {
        worker->pause_ns = WORKER_RETRY_MAX_NS;
    }
    /* A program that crashes again and again will probably take as long the next time. */
    worker->outage_ns = worker->pause_ns + (worker->pause_ns > WORKER_RETRY_MIN_NS ? lived_ns : 0);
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
    char message[160];
    if (!forget_process(worker)) {
        return;
    }
    if (signal_number != 0) {
        snprintf(message, sizeof(message), "the worker was killed by signal %d", signal_number);
    } else {
        snprintf(message, sizeof(message), "the worker exited with status %d", status);
    }
    LOG_ERROR(worker->config.log, "worker.ended", LOG_TEXT("worker", worker->config.arguments[0]),
        LOG_TEXT("reason", message), LOG_U64("open_calls", worker->by_ticket.count));
    fail_open_calls(worker, message);
    buf_reset(&worker->line);
    retry_later(worker);
    worker->config.on_ended(worker->config.owner, worker);
}

static void
start_failed(struct worker *worker, const char *reason, const char *advice)
{
    LOG_ERROR(worker->config.log, "worker.cannot_start",
        LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("reason", reason),
        LOG_TEXT("advice", advice));
    fail_open_calls(worker, "the worker cannot be started");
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
        LOG_INFO(worker->config.log, "worker.started",
            LOG_TEXT("worker", worker->config.arguments[0]), LOG_U64("pid", (uint64_t)child->pid));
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
    CHECK(uv_pipe_init(worker->config.loop, ours, 0) == 0);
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
    child_start(worker->config.children, &worker->child, &program);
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

struct worker *
worker_create(const struct worker_config *config)
{
    CHECK(config->arguments[0] != NULL);
    struct worker *worker = mem_take(config->mem, sizeof(*worker));
    if (worker == NULL) {
        return NULL;
    }
    worker->config = *config;
    list_init(&worker->open);
    list_init(&worker->failed);
    buf_init(&worker->line, config->mem, WORKER_LINE_MAX);
    json_tape_init(&worker->tape, config->mem);
    arena_init(&worker->arena, config->mem);
    uv_timer_init(config->loop, &worker->timer);
    uv_timer_init(config->loop, &worker->later);
    uv_timer_init(config->loop, &worker->input.timer);
    tickets_init(&worker->by_ticket, config->mem);
    worker->timer.data = worker;
    worker->later.data = worker;
    worker->handles = HANDLES_OF_ITS_LIFE;
    start(worker);
    return worker;
}

/* What it is asked. */

/* White space may be a line's end in JSON; between us it ends a call. */
static void
add_on_one_line(struct buf *buf, struct span json)
{
    size_t from = buf->size + span_find(span_part(json, 0, span_find(json, '\n')), '\r');
    buf_add(buf, json);
    for (size_t at = from; at < buf->size; at++) {
        if (buf->data[at] == '\n' || buf->data[at] == '\r') {
            buf->data[at] = ' ';
        }
    }
}

static void
write_execution(struct json_writer *writer, const struct execution *execution)
{
    json_put_nonempty(writer, "tracestate", execution->tracestate);
    json_put_nonempty(writer, "version", execution->version);
    json_put_array(writer, "resources");
    for (uint32_t i = 0; i < execution->resource_count; i++) {
        json_write_string(writer, execution->resources[i]);
    }
    json_end_array(writer);
    json_put_nonempty(writer, "federation", execution->federation);
    json_put_seconds(writer, "deadline", execution->deadline.ns);
}

static bool
send_line(struct worker *worker, struct open_call *call, const struct worker_question *question)
{
    struct buf *bytes = &call->line.bytes;
    buf_init(bytes, worker->config.mem, WORKER_LINE_MAX);
    struct json_writer writer = json_write_into(bytes);
    json_begin_object(&writer);
    json_put_u64(&writer, "id", question->ticket);
    json_put_string(&writer, "function", question->function);
    buf_add_text(bytes, ",\"args\":");
    add_on_one_line(bytes, question->args);
    buf_add_text(bytes, ",\"kwargs\":");
    add_on_one_line(bytes, question->kwargs);
    json_put_nonempty(&writer, "traceparent", question->traceparent);
    if (question->execution != NULL) {
        write_execution(&writer, question->execution);
    }
    buf_add_text(bytes, "}\n");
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
    struct open_call *call = mem_take(worker->config.mem, sizeof(*call));
    if (call == NULL) {
        LOG_ERROR(worker->config.log, "worker.no_memory",
            LOG_TEXT("worker", worker->config.arguments[0]));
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
    }
}

void
worker_cancel(struct worker *worker, uint64_t ticket)
{
    struct open_call *call = find_call(worker, ticket);
    if (call == NULL) {
        return;
    }
    if (worker_input_recall(&worker->input, &call->line)) {
        end_call(worker, call);
    } else if (worker->wants_cancellations) {
        struct buf line;
        buf_init(&line, worker->config.mem, WORKER_LINE_MAX);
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
    drop_pipes(worker);
    while (!list_empty(&worker->open)) {
        end_call(worker, CONTAINER_OF(worker->open.next, struct open_call, link));
    }
    while (!list_empty(&worker->failed)) {
        free_call(worker, CONTAINER_OF(worker->failed.next, struct open_call, link));
    }
    close_handle(worker, (uv_handle_t *)&worker->later);
    close_handle(worker, (uv_handle_t *)&worker->input.timer);
    if (worker->process_alive) {
        arm(worker, kill_now, WORKER_STOP_NS);
    } else {
        close_handle(worker, (uv_handle_t *)&worker->timer);
    }
}

uint64_t
worker_restarts(const struct worker *worker)
{
    return worker->restarts;
}

bool
worker_is_idle(const struct worker *worker)
{
    return list_empty(&worker->open) && list_empty(&worker->failed);
}

uint64_t
worker_outage_ns(const struct worker *worker)
{
    return worker->outage_ns;
}
