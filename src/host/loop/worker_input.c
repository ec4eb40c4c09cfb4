/* SPDX-License-Identifier: Apache-2.0 */
/* worker_input.c - see worker_input.h. */
#include "host/loop/worker_input.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

#include "host/loop/child_reading.h"

#define PERIOD_MS   10u
#define POLL_MAX_MS 16u

/* A worker gets a quarter as many calls ahead as it has just answered, or as it holds open. */
#define AHEAD_DIVISOR 4u

/* The capacity of a pipe. */
#define RECALL_SIZE_MAX ((size_t)64 * 1024)

struct write_request {
    uv_write_t request;
    struct worker_input *input;
    struct mem *mem;
    size_t size;
    char bytes[];
};

static void
on_written(uv_write_t *request, int status)
{
    struct write_request *write = CONTAINER_OF(request, struct write_request, request);
    (void)status; /* a broken pipe is followed by the exit, which ends the calls */
    write->input->size -= write->size;
    mem_give(write->mem, write, sizeof(*write) + write->size);
}

/* A line that the pipe does not take at once is copied, since its call may end first. false: no memory, nothing changed. */
static bool
write_bytes(struct worker_input *input, struct mem *mem, struct span bytes)
{
    uv_stream_t *pipe = (uv_stream_t *)&input->pipe;
    uv_buf_t part = uv_buf_init((char *)(uintptr_t)bytes.data, (unsigned)bytes.size);
    /* A pipe takes so much whole or not at all. */
    if (bytes.size <= PIPE_BUF && uv_try_write(pipe, &part, 1) > 0) {
        input->written_size += bytes.size;
        return true;
    }
    struct write_request *write = mem_take(mem, sizeof(*write) + bytes.size);
    if (write == NULL) {
        return false;
    }
    *write = (struct write_request){ .input = input, .mem = mem, .size = bytes.size };
    part.base = memcpy(write->bytes, bytes.data, bytes.size);
    input->size += bytes.size;
    input->written_size += bytes.size;
    int status = uv_write(&write->request, pipe, &part, 1, on_written);
    if (status != 0) {
        on_written(&write->request, status);
    }
    return true;
}

void
worker_input_release(struct worker_input *input, struct worker_line *line)
{
    input->kept_size -= line->bytes.size;
    buf_destroy(&line->bytes);
    list_remove(&line->link);
}

static void
keep(struct worker_input *input, struct worker_line *line)
{
    list_move(&input->kept, &line->link);
    line->end = input->written_size;
    input->size -= line->bytes.size;
    input->kept_size += line->bytes.size;
    while (input->kept_size > WORKER_QUEUE_MAX) {
        worker_input_release(input, LIST_FIRST(struct worker_line, &input->kept, link));
    }
}

/* Bytes in the pipe; SIZE_MAX: more than it holds. */
static size_t
unread_size(const struct worker_input *input)
{
    int size = 0;
    if (uv_stream_get_write_queue_size((const uv_stream_t *)&input->pipe) > 0) {
        return SIZE_MAX;
    }
    return ioctl(input->read_end, FIONREAD, &size) == 0 ? (size_t)size : 0;
}

static size_t
count_answers(struct worker_input *input, size_t more)
{
    uint64_t period = uv_now(input->timer.loop) / PERIOD_MS;
    if (period != input->period) {
        input->answers[1] = period == input->period + 1 ? input->answers[0] : 0;
        input->answers[0] = 0;
        input->period = period;
    }
    input->answers[0] += more;
    return input->answers[0] + input->answers[1];
}

static void on_poll(uv_timer_t *timer);

static void
poll_in(struct worker_input *input, uint64_t ms)
{
    input->poll_ms = ms < POLL_MAX_MS ? ms : POLL_MAX_MS;
    if (!list_empty(&input->waiting)) {
        uv_timer_start(&input->timer, on_poll, input->poll_ms, 0);
    }
}

/* Whether anything was written. */
static bool
feed(struct worker_input *input)
{
    size_t before = input->unanswered;
    size_t limit = count_answers(input, 0) / AHEAD_DIVISOR;
    if (before > limit && !list_empty(&input->waiting) && unread_size(input) == 0) {
        limit = before + before / AHEAD_DIVISOR;
    }
    while (input->unanswered <= limit && !list_empty(&input->waiting)) {
        struct worker_line *line = CONTAINER_OF(input->waiting.next, struct worker_line, link);
        if (!write_bytes(input, line->bytes.mem, buf_span(&line->bytes))) {
            break;
        }
        keep(input, line);
        input->last = line;
        input->last_size = line->bytes.size;
        input->unanswered++;
    }
    return input->unanswered > before;
}

static void
on_poll(uv_timer_t *timer)
{
    struct worker_input *input = CONTAINER_OF(timer, struct worker_input, timer);
    poll_in(input, feed(input) ? 1 : input->poll_ms * 2);
}

void
worker_input_open(struct worker_input *input, int read_end)
{
    list_init(&input->waiting);
    list_init(&input->kept);
    input->kept_size = 0;
    input->written_size = 0;
    input->read_end = fcntl(read_end, F_DUPFD_CLOEXEC, 0);
    input->unanswered = 0;
}

static void
drop(struct worker_input *input, struct worker_line *line)
{
    input->size -= line->bytes.size;
    list_remove(&line->link);
}

/* Read from the worker's end of the pipe. That end blocks, so read() would not do. */
static ssize_t
take_from_pipe(const struct worker_input *input, void *bytes, size_t size)
{
    return vmsplice(input->read_end, &(struct iovec){ bytes, size }, 1, SPLICE_F_NONBLOCK);
}

uint64_t
worker_input_close(struct worker_input *input)
{
    uint8_t bytes[RECALL_SIZE_MAX];
    uint64_t read_size =
        input->written_size - uv_stream_get_write_queue_size((uv_stream_t *)&input->pipe);
    /* The pipe is emptied, so that a child which has outlived the process cannot run a call that goes to another. */
    for (ssize_t size; (size = take_from_pipe(input, bytes, sizeof(bytes))) > 0;) {
        read_size -= (uint64_t)size;
    }
    LIST_EACH (struct worker_line, line, &input->waiting, link) {
        drop(input, line);
    }
    list_clear(&input->kept);
    if (input->read_end >= 0) {
        (void)close(input->read_end);
    }
    uv_timer_stop(&input->timer);
    input->last = NULL;
    return read_size;
}

void
worker_input_push(struct worker_input *input, struct worker_line *line)
{
    bool first = list_empty(&input->waiting);
    line->end = 0;
    input->size += line->bytes.size;
    list_push(&input->waiting, &line->link);
    if (feed(input) || first) {
        poll_in(input, 1);
    }
}

void
worker_input_notify(struct worker_input *input, struct mem *mem, struct span line)
{
    input->last = NULL;
    (void)write_bytes(input, mem, line);
}

/* Empty the pipe if it holds just the last line. */
static bool
read_back(struct worker_input *input)
{
    uint8_t bytes[RECALL_SIZE_MAX];
    if (input->last_size > sizeof(bytes) || unread_size(input) != input->last_size) {
        return false;
    }
    ssize_t size = take_from_pipe(input, bytes, input->last_size);
    if (size > 0 && (size_t)size < input->last_size) {
        /* The worker has just read the beginning. The pipe is empty, so it takes the rest back. */
        const uv_buf_t rest = uv_buf_init((char *)bytes, (unsigned)size);
        (void)uv_try_write((uv_stream_t *)&input->pipe, &rest, 1);
    }
    if (size != (ssize_t)input->last_size) {
        return false;
    }
    input->written_size -= input->last_size;
    return true;
}

bool
worker_input_recall(struct worker_input *input, struct worker_line *line)
{
    if (line->end != 0 && (line != input->last || !read_back(input))) {
        return false;
    }
    worker_input_done(input, line, false);
    return true;
}

void
worker_input_done(struct worker_input *input, struct worker_line *line, bool answered)
{
    if (line->end == 0) {
        drop(input, line);
        return;
    }
    worker_input_release(input, line);
    input->last = input->last == line ? NULL : input->last;
    input->unanswered--;
    /* Not after a cancellation: the next call may be about to be cancelled too. */
    if (answered) {
        (void)count_answers(input, 1);
        (void)feed(input);
    }
    poll_in(input, 1);
}

bool
worker_input_is_empty(const struct worker_input *input)
{
    return unread_size(input) == 0;
}

bool
worker_input_is_awaited(const struct worker_input *input, pid_t pid)
{
    /* An event loop makes its input non-blocking, and our copy of that end shares the flag. */
    int flags = fcntl(input->read_end, F_GETFL);
    return flags >= 0 && worker_input_is_empty(input) &&
           ((flags & O_NONBLOCK) != 0 ||
               child_check_reading(pid, input->read_end) == CHILD_IS_READING);
}
