/* SPDX-License-Identifier: Apache-2.0 */
/*
 * worker.c - one program, its pipes, and the calls that it has not answered yet.
 *
 * States: running (process and pipes are there), leaving (the process is there, but is of no use any more), waiting (for
 * the retry timer), stopping.
 */
#include "host/loop/worker.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/buf.h"
#include "base/list.h"
#include "base/reason.h"
#include "host/loop/child.h"
#include "host/loop/child_reading.h"
#include "host/loop/worker_call.h"
#include "host/loop/worker_message.h"
#include "host/loop/worker_silence.h"

#define READ_SIZE ((size_t)64 * 1024)

/* Between two checks of a process that starts or has work. */
#define WATCH_MS 250u

/* So many checks make the second of on_blocked. */
#define BLOCKED_CHECKS 4u

struct worker {
    struct worker_config config;
    struct child child;
    struct worker_input input; /* its stdin */
    uv_pipe_t out;             /* its stdout */
    uv_timer_t timer;          /* restart, or the kill after a stop */
    uv_timer_t watch;          /* runs while it starts or has work */
    unsigned handles;          /* not closed yet; the process is one */
    bool process_alive;        /* or being started */
    bool leaving;              /* it was told to end, and serves no calls */
    bool has_started;          /* see WORKER_START_MIN_NS */
    bool is_hung;              /* that is why it leaves */
    bool has_answered;         /* this process */
    bool has_failed;           /* the last process that has ended */
    bool pipes_open;
    bool stopping;
    struct list open;
    struct tickets by_ticket;
    uint64_t abandoned_count; /* of the open calls */
    uint64_t unread_checks;   /* in a row, since its last answer */
    struct worker_told told;
    bool warned_no_result;  /* once for each process */
    bool warned_echo;       /* likewise */
    uint64_t cancelled_max; /* an answer up to this id may have crossed its cancellation */
    struct buf line;
    struct worker_reader reader;
    uint8_t chunk[READ_SIZE];
    uint64_t pause_ns;
    uint64_t started_ns;
    uint64_t answered_ns;        /* by the loop's clock */
    uint64_t cancelled_until_ns; /* the latest deadline of a cancelled call */
    uint64_t restarts;
    uint64_t hangs;
    struct worker_call_counts calls;
    struct worker_silence silence;
    char last_error[WORKER_ERROR_SIZE];
    size_t size;             /* of this allocation */
    const char *arguments[]; /* followed by their texts, and the directory */
};

/* The three timers. */
#define HANDLES_OF_ITS_LIFE 3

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
stop_awaiting(struct worker *worker, struct worker_call *call)
{
    worker->calls.awaited -= call->number != 0;
    call->number = 0;
}

static void
let_go(struct worker *worker, struct worker_call *call)
{
    stop_awaiting(worker, call);
    worker->abandoned_count -= call->is_abandoned;
    tickets_remove(&worker->by_ticket, &call->ticket);
}

static void
end_call(struct worker *worker, struct worker_call *call)
{
    let_go(worker, call);
    worker_call_free(worker->config.host->mem, call);
}

/* What it answers. */

static struct worker_call *
find_call(struct worker *worker, uint64_t ticket)
{
    struct ticket *found = tickets_find(&worker->by_ticket, ticket);
    return found == NULL ? NULL : CONTAINER_OF(found, struct worker_call, ticket);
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
    worker->has_answered = true;
    worker->unread_checks = 0;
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
    struct worker_call *call = NULL;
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
    if (call == NULL && worker_message_read_said(&worker->reader, line, &worker->told)) {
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

/* End a process that is of no use any more. Its exit ends the open calls, and is followed by a new start. */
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

/* The exit of a process may be noticed before its last answers. */
static void
read_rest(struct worker *worker)
{
    uv_os_fd_t out = -1;
    int left = 0;
    if (!worker->pipes_open || uv_fileno((uv_handle_t *)&worker->out, &out) != 0 ||
        ioctl(out, FIONREAD, &left) != 0) {
        return;
    }
    for (ssize_t size; left > 0 && worker->pipes_open && !worker->line.overflowed &&
                       (size = read(out, worker->chunk, READ_SIZE)) > 0;
         left -= (int)size) {
        on_read((uv_stream_t *)&worker->out, size, &(uv_buf_t){ .base = (char *)worker->chunk });
    }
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
discount_abandoned(struct worker *worker)
{
    for (struct list *link = worker->open.prev; worker->abandoned_count > 0; link = link->prev) {
        struct worker_call *call = CONTAINER_OF(link, struct worker_call, link);
        worker->abandoned_count -= call->is_abandoned;
        call->is_abandoned = false;
    }
}

/* The process waits for input, so it has skipped its cancelled calls. They stay open, in case it has a queue of its own. */
static void
note_idle(struct worker *worker)
{
    worker->silence.has_dropped_call |=
        !worker->told.wants_cancellations &&
        worker_silence_has_timed_out(&worker->silence, loop_now_ns(worker));
    worker_silence_note_idle(&worker->silence);
    discount_abandoned(worker);
}

static void
watch_input(struct worker *worker)
{
    const bool is_unread =
        worker->has_started && worker->calls.awaited > 0 && !worker_input_is_empty(&worker->input);
    worker->unread_checks = is_unread ? worker->unread_checks + 1 : 0;
    if (worker->unread_checks > BLOCKED_CHECKS) {
        worker->config.on_blocked(worker->config.owner);
    }
}

static void
on_watch(uv_timer_t *timer)
{
    struct worker *worker = timer->data;
    const struct worker_host *host = worker->config.host;
    uint64_t lived_ns = uv_hrtime() - worker->started_ns;
    if (!worker->has_started && lived_ns >= WORKER_START_MIN_NS) {
        bool is_assumed = lived_ns >= WORKER_START_MAX_NS &&
                          (worker->has_failed || child_check_reading(worker->child.pid,
                                                     worker->input.read_end) == CHILD_IS_HIDDEN);
        worker->has_started = is_assumed || worker->told.has_registered ||
                              worker_input_is_awaited(&worker->input, worker->child.pid);
    }
    watch_input(worker);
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
        /* Only a further call can show whether a process that /proc hides has skipped the others. */
        if (worker->abandoned_count > 0 && worker_input_is_empty(&worker->input) &&
            worker_silence_has_timed_out(&worker->silence, loop_now_ns(worker)) &&
            child_check_reading(worker->child.pid, worker->input.read_end) == CHILD_IS_HIDDEN) {
            discount_abandoned(worker);
        }
    } else {
        note_idle(worker);
        if (worker->has_started) {
            uv_timer_stop(timer);
        }
    }
}

/* Its life. */

/* Returns for how long it is not expected to serve calls. */
static uint64_t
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
    worker->is_hung = false;
    worker->has_failed = true;
    arm(worker, spawn_again, worker->pause_ns);
    return worker->pause_ns + (crashes ? lived_ns : 0);
}

/* This also notes which calls the process may have begun. It gets none of the others. */
static void
drop_pipes(struct worker *worker)
{
    if (!worker->pipes_open) {
        return;
    }
    worker->pipes_open = false;
    const uint64_t read_size = worker_input_close(&worker->input);
    LIST_EACH (struct worker_call, call, &worker->open, link) {
        /* A line that is too long for the program would end one process after the other. */
        const bool is_cut =
            call->line.end != 0 && call->line.end - call->line.bytes.size < read_size;
        call->may_have_begun =
            worker_line_was_read(&call->line, read_size) || (is_cut && call->was_cut);
        call->was_cut |= is_cut;
    }
    close_handle(worker, (uv_handle_t *)&worker->input.pipe);
    close_handle(worker, (uv_handle_t *)&worker->out);
}

/* There is no process any more. false: nor is there a worker. */
static bool
forget_process(struct worker *worker)
{
    bool goes_on = !worker->stopping;
    worker->process_alive = false;
    worker->leaving = false;
    worker->told = (struct worker_told){ false, false };
    worker->warned_no_result = false;
    worker->warned_echo = false;
    worker->has_started = false;
    worker->has_answered = false;
    worker_silence_note_end(&worker->silence, worker->is_hung);
    uv_timer_stop(&worker->watch);
    drop_pipes(worker);
    if (!goes_on) {
        close_handle(worker, (uv_handle_t *)&worker->timer);
    }
    end_handle(worker);
    return goes_on;
}

/* Tell the pool, and give it the calls. The worker may be stopped afterwards. */
static void
report_end(struct worker *worker, struct worker_end end)
{
    struct list calls;
    list_init(&calls);
    LIST_EACH (struct worker_call, call, &worker->open, link) {
        if (call->number == 0) {
            end_call(worker, call);
        } else {
            let_go(worker, call);
            list_move(&calls, &call->link);
        }
    }
    buf_reset(&worker->line);
    end.calls = &calls;
    worker->config.on_ended(worker->config.owner, &end);
}

static void
recycle(struct worker *worker)
{
    LOG_INFO(worker->config.host->log, "worker.recycled",
        LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name));
    worker->has_failed = false;
    worker->pause_ns = 0;
    arm(worker, spawn_again, 0);
    report_end(worker,
        (struct worker_end){ .reason = "the worker exited with status 0 after it had read the call",
            .is_recycled = true });
}

static void
on_exit(struct child *child, int status, int signal_number)
{
    struct worker *worker = CONTAINER_OF(child, struct worker, child);
    char *message = worker->last_error;
    const size_t size = sizeof(worker->last_error);
    worker->leaving = true;
    read_rest(worker);
    const bool has_answered = worker->has_answered;
    if (!forget_process(worker)) {
        return;
    }
    if (worker->is_hung) {
        snprintf(message, size, "the worker answered nothing while its calls timed out");
    } else if (worker->line.overflowed) {
        snprintf(message, size, "the worker wrote a line that is too long");
    } else if (signal_number != 0) {
        snprintf(message, size, "the worker was killed by signal %d", signal_number);
    } else if (status != 0 || !has_answered) {
        snprintf(message, size, "the worker exited with status %d", status);
    } else {
        recycle(worker);
        return;
    }
    const uint64_t outage_ns = retry_later(worker);
    LOG_ERROR(worker->config.host->log, "worker.ended",
        LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
        LOG_TEXT("reason", message), LOG_U64("open_calls", worker->by_ticket.count),
        LOG_MS("pause_ms", worker->pause_ns));
    report_end(worker, (struct worker_end){ .reason = message, .outage_ns = outage_ns });
}

/* Returns what retry_later() does. */
static uint64_t
start_failed(struct worker *worker, const char *reason, const char *advice)
{
    LOG_ERROR(worker->config.host->log, "worker.cannot_start",
        LOG_TEXT("worker", worker->config.arguments[0]), LOG_TEXT("name", worker->config.name),
        LOG_TEXT("reason", reason), LOG_TEXT("advice", advice));
    snprintf(worker->last_error, sizeof(worker->last_error), "the worker cannot be started");
    return retry_later(worker);
}

static void
on_start(struct child *child, const struct program_fault *fault)
{
    struct worker *worker = CONTAINER_OF(child, struct worker, child);
    if (fault != NULL) {
        if (forget_process(worker)) {
            const uint64_t outage_ns = start_failed(worker, fault->what.text, fault->advice.text);
            report_end(worker,
                (struct worker_end){ .reason = worker->last_error, .outage_ns = outage_ns });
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
        (void)start_failed(worker, uv_strerror(status), "raise the limit of open files");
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
    worker->restarts += worker->has_failed;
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
    buf_init(&worker->line, config->host->mem, WORKER_LINE_MAX);
    json_tape_init(&worker->reader.tape, config->host->mem);
    arena_init(&worker->reader.arena, config->host->mem);
    uv_timer_init(config->host->loop, &worker->timer);
    uv_timer_init(config->host->loop, &worker->input.timer);
    uv_timer_init(config->host->loop, &worker->watch);
    tickets_init(&worker->by_ticket, config->host->mem);
    worker->timer.data = worker;
    worker->watch.data = worker;
    worker->handles = HANDLES_OF_ITS_LIFE;
    start(worker);
    return worker;
}

/* What it is asked. */

bool
worker_take(struct worker *worker, struct worker_call *call)
{
    if (worker->by_ticket.count >= WORKER_CALLS_MAX ||
        worker->input.size + call->line.bytes.size > WORKER_QUEUE_MAX) {
        return false;
    }
    tickets_add(&worker->by_ticket, &call->ticket, call->ticket.number);
    list_push(&worker->open, &call->link);
    call->number = ++worker->calls.total;
    worker->calls.awaited++;
    worker_input_push(&worker->input, &call->line);
    if (worker->has_started && uv_is_active((uv_handle_t *)&worker->watch) == 0) {
        uv_timer_start(&worker->watch, on_watch, WATCH_MS, WATCH_MS);
    }
    return true;
}

void
worker_cancel(struct worker *worker, uint64_t ticket)
{
    struct worker_call *call = find_call(worker, ticket);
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
    } else if (worker->told.wants_cancellations) {
        struct reason line;
        reason_set(&line, "{\"cancel\":%" PRIu64 "}\n", ticket);
        worker_input_notify(&worker->input, worker->config.host->mem, span_from_text(line.text));
        worker_input_done(&worker->input, &call->line, false);
        worker->cancelled_max = ticket > worker->cancelled_max ? ticket : worker->cancelled_max;
        end_call(worker, call);
    } else {
        worker_input_release(&worker->input, &call->line);
        call->is_abandoned = true;
        worker->abandoned_count++;
    }
}

void
worker_stop(struct worker *worker)
{
    worker->stopping = true;
    worker->config.name = "";
    drop_pipes(worker);
    while (!list_empty(&worker->open)) {
        end_call(worker, CONTAINER_OF(worker->open.next, struct worker_call, link));
    }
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
    if (worker->is_hung) {
        return WORKER_DOWN;
    }
    if (!worker->has_started) {
        return worker->has_failed ? WORKER_DOWN : WORKER_STARTING;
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
        .has_registered = worker->told.has_registered,
        .program = worker->config.arguments[0],
        .last_error = worker->last_error };
}

uint64_t
worker_load(const struct worker *worker, uint32_t concurrency)
{
    if (!worker->process_alive && worker->pause_ns > WORKER_AWAITED_PAUSE_NS) {
        return WORKER_LOAD_AWAY | WORKER_LOAD_FULL;
    }
    const enum worker_state state = state_of(worker);
    const bool is_full =
        !worker->process_alive || worker->leaving ||
        (concurrency > 0 && worker->calls.awaited + worker->abandoned_count >= concurrency);
    /* A recycled process may still load its code, so it comes after equally busy ones. */
    const bool is_loading = state == WORKER_STARTING && worker->answered_ns != 0;
    return 2 * worker->calls.awaited + is_loading +
           (worker->silence.last_call != 0 ? WORKER_LOAD_DOUBTED : 0) +
           (is_full ? WORKER_LOAD_FULL : 0) + (state == WORKER_DOWN ? WORKER_LOAD_DOWN : 0) +
           (state == WORKER_SILENT ? WORKER_LOAD_SILENT : 0);
}

bool
worker_wind_down(struct worker *worker)
{
    bool has_dropped_all = worker->calls.awaited == 0 && worker->silence.last_call == 0 &&
                           loop_now_ns(worker) >= worker->cancelled_until_ns;
    if (!list_empty(&worker->open) && has_dropped_all && !worker->leaving) {
        /* Only the process knows whether it has skipped these calls or still runs them. */
        worker->leaving = true;
        close_handle(worker, (uv_handle_t *)&worker->input.pipe);
        if (worker->config.host->hang_time_ns > 0) {
            arm(worker, kill_now, worker->config.host->hang_time_ns);
        }
    }
    return list_empty(&worker->open);
}
