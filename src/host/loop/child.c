/* SPDX-License-Identifier: Apache-2.0 */
/*
 * child.c - starting by posix_spawn(), which does not copy the tables of a large process, and reaping.
 */
#include "host/loop/child.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <spawn.h>

#include "host/system/descriptors.h"

/* ---- The lifeline ---- */

/*
 * Make the kernel kill the child's group when we end. We hold both ends of a pipe, and closing
 * either raises the I/O signal of the other. PR_SET_PDEATHSIG would miss the programs that a
 * wrapper script starts, and posix_spawn() cannot set it.
 */
static void
arm_lifeline(const struct child *child)
{
    for (size_t i = 0; i < COUNT_OF(child->lifeline); i++) {
        (void)fcntl(child->lifeline[i], F_SETOWN, -child->pid);
        (void)fcntl(child->lifeline[i], F_SETSIG, SIGKILL);
        (void)fcntl(child->lifeline[i], F_SETFL, O_ASYNC);
    }
}

static void
close_lifeline(const struct child *child)
{
    (void)close(child->lifeline[0]);
    (void)close(child->lifeline[1]);
}

/* ---- The end ---- */

static struct child *
find_child(const struct children *children, pid_t pid)
{
    LIST_EACH (struct child, child, &children->list, link) {
        if (child->pid == pid) {
            return child;
        }
    }
    return NULL;
}

static void
close_if_done(struct children *children)
{
    uv_handle_t *handle = (uv_handle_t *)&children->ended;
    if (children->closing && children->starting == 0 && list_empty(&children->list) &&
        uv_is_closing(handle) == 0) {
        uv_close(handle, NULL);
    }
}

/* It has ended, and is not reaped yet: so nobody else can have its number, nor that of its group. */
static void
end_child(struct child *child, const siginfo_t *info)
{
    bool exited = info->si_code == CLD_EXITED;
    (void)kill(-child->pid, SIGKILL);
    close_lifeline(child);
    (void)waitpid(child->pid, NULL, 0);
    list_remove(&child->link);
    child->on_exit(child, exited ? info->si_status : 0, exited ? 0 : info->si_status);
}

static void
reap_children(struct children *children)
{
    LIST_EACH (struct child, child, &children->list, link) {
        siginfo_t info = { .si_pid = 0 };
        if (waitid(P_PID, (id_t)child->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 &&
            info.si_pid != 0) {
            end_child(child, &info);
        }
    }
}

static void
reap_all(struct children *children)
{
    for (;;) {
        siginfo_t info = { .si_pid = 0 };
        if (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid == 0) {
            return;
        }
        struct child *child = find_child(children, info.si_pid);
        if (child != NULL) {
            end_child(child, &info);
        } else {
            (void)waitpid(info.si_pid, NULL, 0);
        }
    }
}

static void
reap(struct children *children)
{
    if (children->starting > 0) {
        reap_children(children); /* a stranger may be one that has just been started */
    } else {
        reap_all(children);
    }
    close_if_done(children);
}

static void
on_ended(uv_signal_t *handle, int number)
{
    (void)number;
    reap(handle->data);
}

void
children_open(struct children *children, uv_loop_t *loop)
{
    *children = (struct children){ .closing = false };
    list_init(&children->list);
    CHECK(uv_signal_init(loop, &children->ended) == 0);
    children->ended.data = children;
    CHECK(uv_signal_start(&children->ended, on_ended, SIGCHLD) == 0);
    reap_all(children); /* who ended before has told nobody */
}

void
children_close(struct children *children)
{
    children->closing = true;
    close_if_done(children);
}

/* ---- The start ---- */

/* NULL with glibc 2.28, which lacks it. */
extern int posix_spawn_file_actions_addchdir_np(
    posix_spawn_file_actions_t *actions, const char *path) __attribute__((weak));

/* Start `sh WORDS… ARGUMENTS…`. Both lists end with NULL. */
static int
start_shell(const char *const *words, const char *const *arguments,
    const posix_spawn_file_actions_t *actions, const posix_spawnattr_t *attributes, pid_t *pid)
{
    size_t word_count = 0;
    size_t count = 0;
    while (words[word_count] != NULL) {
        word_count++;
    }
    while (arguments[count] != NULL) {
        count++;
    }
    char **line = calloc(word_count + count + 2, sizeof(*line));
    if (line == NULL) {
        return ENOMEM;
    }
    line[0] = (char *)(uintptr_t) "sh";
    memcpy(&line[1], words, word_count * sizeof(*line));
    memcpy(&line[1 + word_count], arguments, count * sizeof(*line));
    int error = posix_spawn(pid, "/bin/sh", actions, attributes, line, environ);
    free(line);
    return error;
}

static int
spawn(const struct child_program *program, const posix_spawn_file_actions_t *actions,
    const posix_spawnattr_t *attributes, pid_t *pid)
{
    struct program_path path;
    if (program->directory != NULL && posix_spawn_file_actions_addchdir_np == NULL) {
        const char *const words[] = { "-c", "CDPATH= cd -P -- \"$0\" && exec \"$@\"",
            program->directory, NULL };
        return program_find(program->arguments[0], program->directory, &path)
                   ? start_shell(words, program->arguments, actions, attributes, pid)
                   : ENOENT;
    }
    /* posix_spawnp() wants mutable strings and changes none of them. */
    char **arguments = (char **)(uintptr_t)program->arguments;
    int error = posix_spawnp(pid, arguments[0], actions, attributes, arguments, environ);
    /* As execvp() does it: a file that the system cannot run is a script for the shell. */
    if (error == ENOEXEC && program_find(arguments[0], program->directory, &path)) {
        const char *const words[] = { path.text, NULL };
        return start_shell(words, &program->arguments[1], actions, attributes, pid);
    }
    return error;
}

/* 0, or what the system says. */
static int
describe(const struct child_program *program, posix_spawn_file_actions_t *actions,
    posix_spawnattr_t *attributes)
{
    sigset_t all;
    sigset_t none;
    (void)sigfillset(&all);
    (void)sigemptyset(&none);
    int error = posix_spawnattr_setflags(
        attributes, (short)(POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK));
    error = error != 0 ? error : posix_spawnattr_setsigdefault(attributes, &all);
    error = error != 0 ? error : posix_spawnattr_setsigmask(attributes, &none);
    if (program->directory != NULL && posix_spawn_file_actions_addchdir_np != NULL && error == 0) {
        error = posix_spawn_file_actions_addchdir_np(actions, program->directory);
    }
    error = error != 0 ? error : posix_spawn_file_actions_adddup2(actions, program->in, 0);
    return error != 0 ? error : posix_spawn_file_actions_adddup2(actions, program->out, 1);
}

/* In a thread. */
static void
start(uv_work_t *request)
{
    struct child *child = request->data;
    const struct child_program *program = &child->program;
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    CHECK(posix_spawn_file_actions_init(&actions) == 0);
    CHECK(posix_spawnattr_init(&attributes) == 0);
    child->error = describe(program, &actions, &attributes);
    if (child->error == 0 && pipe2(child->lifeline, O_CLOEXEC) != 0) {
        child->error = errno;
    } else if (child->error == 0) {
        child->error = spawn(program, &actions, &attributes, &child->pid);
        if (child->error == 0) {
            arm_lifeline(child);
        } else {
            close_lifeline(child);
        }
    }
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)posix_spawnattr_destroy(&attributes);
    (void)close(program->in);
    (void)close(program->out);
    if (child->error == 0) {
        descriptors_restore_limit(child->pid);
    } else if (program_check(program->arguments, program->directory, &child->fault)) {
        reason_set(&child->fault.what, "%s", strerror(child->error));
        reason_set(&child->fault.advice, "start it by hand to see more");
    }
}

static void
on_started(uv_work_t *request, int status)
{
    struct child *child = request->data;
    struct children *children = child->children;
    CHECK(status == 0); /* nobody cancels it */
    children->starting--;
    if (child->error == 0) {
        list_push(&children->list, &child->link);
        child->on_start(child, NULL);
    } else {
        child->pid = 0;
        child->on_start(child, &child->fault);
    }
    reap(children); /* it may have ended already */
}

void
child_start(struct children *children, struct child *child, const struct child_program *program)
{
    CHECK(!children->closing);
    list_init(&child->link);
    child->children = children;
    child->program = *program;
    child->pid = 0;
    child->start.data = child;
    children->starting++;
    CHECK(uv_queue_work(children->ended.loop, &child->start, start, on_started) == 0);
}

void
child_signal(const struct child *child, int signal_number)
{
    if (!list_empty(&child->link)) {
        (void)kill(-child->pid, signal_number);
    }
}
