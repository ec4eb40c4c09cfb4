/* SPDX-License-Identifier: Apache-2.0 */
/* child_reading.c - see child_reading.h, and proc(5) for the files `syscall` and `children`. */
#include "host/loop/child_reading.h"

#include <dirent.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/reason.h"

/* The search runs on the loop, so it is bounded. */
#define PROCESSES_MAX 16u
#define THREADS_MAX   64u
#define POLLED_MAX    16u

/* Newer architectures have only the variants with a signal mask. */
#ifndef SYS_select
#define SYS_select SYS_pselect6
#endif
#ifndef SYS_poll
#define SYS_poll       SYS_ppoll
#define SYS_epoll_wait SYS_epoll_pwait
#endif

/* epoll_pwait2 has this number on all architectures, and the headers of glibc before 2.33 lack it. */
#ifndef SYS_epoll_pwait2
#define SYS_epoll_pwait2 441
#endif

struct search {
    struct reason pipe; /* as /proc names it; stat() could block on another file */
    long pids[PROCESSES_MAX];
    size_t pid_count;
    size_t thread_count;
    bool is_incomplete;
};

/* Read up to `size` bytes of /proc/PID/NAME. */
static bool
read_at(long pid, const char *name, off_t offset, void *bytes, size_t size)
{
    struct reason path;
    reason_set(&path, "/proc/%ld/%s", pid, name);
    int file = open(path.text, O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        return false;
    }
    bool is_read = pread(file, bytes, size, offset) > 0;
    (void)close(file);
    return is_read;
}

/* The beginning of the file; empty if it cannot be read. */
static struct reason
read_thread_file(long pid, const char *thread, const char *name)
{
    struct reason content = { "" };
    struct reason path;
    reason_set(&path, "task/%s/%s", thread, name);
    (void)read_at(pid, path.text, 0, content.text, sizeof(content.text) - 1);
    return content;
}

static bool
is_pipe(const struct search *search, long pid, long descriptor)
{
    struct reason path;
    struct reason target = { "" };
    reason_set(&path, "/proc/%ld/fd/%ld", pid, descriptor);
    return readlink(path.text, target.text, sizeof(target.text) - 1) > 0 &&
           strcmp(target.text, search->pipe.text) == 0;
}

/* Whether a system call with these first two arguments waits for standard input among others. */
static bool
polls_stdin(long pid, long number, long first, long second)
{
    if (number == SYS_select || number == SYS_pselect6) {
        unsigned long set = 0;
        return first > 0 && read_at(pid, "mem", second, &set, sizeof(set)) && (set & 1) != 0;
    }
    if (number == SYS_epoll_wait || number == SYS_epoll_pwait || number == SYS_epoll_pwait2) {
        char entries[4096] = "";
        struct reason name;
        reason_set(&name, "fdinfo/%ld", first);
        return read_at(pid, name.text, 0, entries, sizeof(entries) - 1) &&
               strstr(entries, " 0 events:") != NULL;
    }
    struct pollfd polled[POLLED_MAX] = { 0 };
    size_t count = (size_t)second < POLLED_MAX ? (size_t)second : POLLED_MAX;
    bool polls = (number == SYS_poll || number == SYS_ppoll) &&
                 read_at(pid, "mem", first, polled, count * sizeof(*polled));
    for (size_t i = 0; polls && i < count; i++) {
        if (polled[i].fd == STDIN_FILENO && polled[i].events != 0) {
            return true;
        }
    }
    return false;
}

static bool
is_reading(struct search *search, long pid, const char *thread)
{
    struct reason call = read_thread_file(pid, thread, "syscall");
    char *rest = NULL;
    long number = strtol(call.text, &rest, 10);
    /* A thread that has just ended has no files at all. */
    search->is_incomplete |=
        call.text[0] == '\0' && read_thread_file(pid, thread, "comm").text[0] != '\0';
    if (rest == call.text) {
        return false;
    }
    long first = strtol(rest, &rest, 16);
    if (number == SYS_read || number == SYS_readv) {
        return is_pipe(search, pid, first);
    }
    return polls_stdin(pid, number, first, strtol(rest, NULL, 16)) &&
           is_pipe(search, pid, STDIN_FILENO);
}

static void
add_children(struct search *search, long pid, const char *thread)
{
    struct reason children = read_thread_file(pid, thread, "children");
    char *rest = children.text;
    for (long child = strtol(rest, &rest, 10); child > 0 && search->pid_count < PROCESSES_MAX;
         child = strtol(rest, &rest, 10)) {
        search->pids[search->pid_count++] = child;
    }
}

static bool
search_threads(struct search *search, long pid)
{
    struct reason path;
    bool found = false;
    reason_set(&path, "/proc/%ld/task", pid);
    DIR *threads = opendir(path.text);
    if (threads == NULL) {
        search->is_incomplete |= pid == search->pids[0];
        return false;
    }
    for (const struct dirent *thread = readdir(threads);
         thread != NULL && !found && search->thread_count < THREADS_MAX;
         thread = readdir(threads)) {
        if (thread->d_name[0] != '.') {
            search->thread_count++;
            found = is_reading(search, pid, thread->d_name);
            add_children(search, pid, thread->d_name);
        }
    }
    (void)closedir(threads);
    return found;
}

enum child_reading
child_check_reading(pid_t pid, int descriptor)
{
    struct search search = { .pids = { pid }, .pid_count = 1 };
    struct stat status;
    if (fstat(descriptor, &status) != 0) {
        return CHILD_IS_HIDDEN;
    }
    reason_set(&search.pipe, "pipe:[%ju]", (uintmax_t)status.st_ino);
    for (size_t i = 0; i < search.pid_count; i++) {
        if (search_threads(&search, search.pids[i])) {
            return CHILD_IS_READING;
        }
    }
    bool is_cut = search.pid_count == PROCESSES_MAX || search.thread_count == THREADS_MAX;
    return search.is_incomplete || is_cut ? CHILD_IS_HIDDEN : CHILD_IS_BUSY;
}
