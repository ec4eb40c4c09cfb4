/* SPDX-License-Identifier: Apache-2.0 */
/*
 * worker_input.h - lines on their way to a worker's standard input. Private to the files worker*.c.
 *
 * A worker runs whatever it has read, and reads ahead as much as the pipe holds. So calls wait here, where they can be
 * cancelled, and enter the pipe only as fast as the worker takes them.
 */
#ifndef HOST_LOOP_WORKER_INPUT_H
#define HOST_LOOP_WORKER_INPUT_H

#include <uv.h>

#include "base/buf.h"
#include "base/list.h"
#include "host/loop/worker.h"

struct worker_line {
    struct list link; /* in input->waiting, then in input->kept while it has its bytes */
    struct buf bytes;
    uint64_t end; /* input->written_size after it was written; 0: it waits */
};

/* The owner initialises and closes both handles. */
struct worker_input {
    uv_pipe_t pipe;
    uv_timer_t timer; /* a pipe does not report that it has become empty */
    int read_end;     /* a copy of the worker's end; -1: none */
    struct list waiting;
    size_t size;                    /* bytes that wait, here or in libuv */
    struct list kept;               /* written lines, which another process may need */
    size_t kept_size;               /* at most WORKER_QUEUE_MAX */
    uint64_t written_size;          /* all that this process was given */
    size_t unanswered;              /* calls written */
    const struct worker_line *last; /* written last, and still open; or NULL */
    size_t last_size;
    uint64_t poll_ms;
    uint64_t period;   /* of the loop's clock, in which answers[0] were counted */
    size_t answers[2]; /* in this period and the one before */
};

/* For a new process. `read_end` is duplicated. */
void worker_input_open(struct worker_input *input, int read_end);

/* Take back what the process has not read, and let go of all lines. Returns how many bytes it has read. */
uint64_t worker_input_close(struct worker_input *input);

/* Whether a process that has read so many bytes has the whole call. It need not wait for the line end. */
static inline bool
worker_line_was_read(const struct worker_line *line, uint64_t read_size)
{
    return line->end != 0 && read_size >= line->end - 1;
}

/* Queue a call. `line` lives until it is recalled or done, or the input is closed. */
void worker_input_push(struct worker_input *input, struct worker_line *line);

/* Write a line that is no call, ahead of those that wait. */
void worker_input_notify(struct worker_input *input, struct mem *mem, struct span line);

/* Take a call back. false: the worker may have read it. */
bool worker_input_recall(struct worker_input *input, struct worker_line *line);

/* Free the bytes of a written line that no other process will get. */
void worker_input_release(struct worker_input *input, struct worker_line *line);

/* The call was answered, or will not be. */
void worker_input_done(struct worker_input *input, struct worker_line *line, bool answered);

/* Whether the process has read all that was written. */
bool worker_input_is_empty(const struct worker_input *input);

/* Whether it also waits for more, in a read or in an event loop. */
bool worker_input_is_awaited(const struct worker_input *input, pid_t pid);

#endif
