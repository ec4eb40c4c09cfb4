/* SPDX-License-Identifier: Apache-2.0 */
/*
 * child.h - programs that we start, and the end of every child process.
 *
 * A program runs in a session and a process group of its own, so Ctrl-C on a terminal does not reach it, and what it has
 * started itself ends with it: when it has ended, the rest of its group is killed. Who is to live on calls setsid().
 *
 * The kernel kills the group when this process ends, also by SIGKILL.
 *
 * It is started in a thread of libuv, because its file may be on a disk that is slow or does not answer.
 *
 * As process 1 of a container we inherit every process whose parent has ended; likewise what was a child of a shell
 * that we took the place of. They are reaped too, so all child processes of this process are ours: nobody else waits for
 * one.
 */
#ifndef HOST_LOOP_CHILD_H
#define HOST_LOOP_CHILD_H

#include <sys/types.h>

#include <uv.h>

#include "base/list.h"
#include "host/loop/program.h"

/* All child processes of a loop. Must not move. */
struct children {
    uv_signal_t ended;
    struct list list; /* those that run */
    size_t starting;
    bool closing;
};

struct child_program {
    const char *const *arguments; /* NULL-terminated; the first is looked up in PATH */
    const char *directory;        /* where it runs; NULL: ours */
    int in;                       /* its descriptors 0 and 1; it shares ours of 2 */
    int out;
};

struct child {
    struct list link;
    struct children *children;
    struct child_program program;
    uv_work_t start;
    pid_t pid;       /* 0: it does not run yet */
    int lifeline[2]; /* a pipe whose closing kills its process group */
    int error;       /* errno of its start */
    struct program_fault fault;
    /* From the loop, once. NULL: it runs, and on_exit follows. Otherwise the child may be used again. */
    void (*on_start)(struct child *child, const struct program_fault *fault);
    /* From the loop, once. signal_number is 0 when it exited by itself. The child may be used again. */
    void (*on_exit)(struct child *child, int status, int signal_number);
};

void children_open(struct children *children, uv_loop_t *loop);

/* The loop runs until those there are have ended. No others are started. */
void children_close(struct children *children);

/* on_start and on_exit are set. The texts live as long as the child; `in` and `out` are closed here. */
void child_start(
    struct children *children, struct child *child, const struct child_program *program);

/* To its whole process group. It has not ended; nothing happens when it does not run yet. */
void child_signal(const struct child *child, int signal_number);

#endif
