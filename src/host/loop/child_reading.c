/* SPDX-License-Identifier: Apache-2.0 */
/* child_reading.c - see child_reading.h, and proc(5) for the files `syscall` and `children`. */
#include "host/loop/child_reading.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/reason.h"

/* The search runs on the loop, so it is bounded. */
#define PROCESSES_MAX 16u
#define THREADS_MAX   64u

struct search {
    struct reason pipe; /* as /proc names it; stat() could block on another file */
    long pids[PROCESSES_MAX];
    size_t pid_count;
    size_t thread_count;
};

/* The beginning of the file; empty if it cannot be read. */
static struct reason
read_thread_file(long pid, const char *thread, const char *name)
{
    struct reason path;
    struct reason content = { "" };
    reason_set(&path, "/proc/%ld/task/%s/%s", pid, thread, name);
    int file = open(path.text, O_RDONLY | O_CLOEXEC);
    if (file >= 0) {
        ssize_t size = read(file, content.text, sizeof(content.text) - 1);
        content.text[size > 0 ? size : 0] = '\0';
        (void)close(file);
    }
    return content;
}

static bool
is_reading(const struct search *search, long pid, const char *thread)
{
    const struct reason call = read_thread_file(pid, thread, "syscall");
    struct reason path;
    struct reason target = { "" };
    char *arguments = NULL;
    long number = strtol(call.text, &arguments, 10);
    if (arguments == call.text || (number != SYS_read && number != SYS_readv)) {
        return false;
    }
    reason_set(&path, "/proc/%ld/fd/%ld", pid, strtol(arguments, NULL, 16));
    return readlink(path.text, target.text, sizeof(target.text) - 1) > 0 &&
           strcmp(target.text, search->pipe.text) == 0;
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

bool
child_is_reading(pid_t pid, int descriptor)
{
    struct search search = { .pids = { pid }, .pid_count = 1 };
    struct stat status;
    if (fstat(descriptor, &status) != 0) {
        return false;
    }
    reason_set(&search.pipe, "pipe:[%ju]", (uintmax_t)status.st_ino);
    for (size_t i = 0; i < search.pid_count; i++) {
        if (search_threads(&search, search.pids[i])) {
            return true;
        }
    }
    return false;
}
