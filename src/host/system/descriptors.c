/* SPDX-License-Identifier: Apache-2.0 */
/* descriptors.c - see descriptors.h. */
#include "host/system/descriptors.h"

#include <fcntl.h>
#include <stddef.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Older headers lack the number, but the kernel that runs the program may have the call. */
#ifndef SYS_close_range
#define SYS_close_range 436
#endif

/* The default of fs.nr_open. Containers may have a limit of a billion, which is too many to try. */
#define CLOSED_SINGLY_MAX 1048576

/* The limits belong to the process, and so does what is remembered of them. */
static struct {
    bool raised;
    struct rlimit given; /* before it was raised */
    int spare;           /* /dev/null; for descriptors_refuse_one() */
} process = { .spare = -1 };

void
descriptors_fill_standard(void)
{
    int descriptor;
    do {
        descriptor = open("/dev/null", O_RDWR);
    } while (descriptor >= 0 && descriptor <= STDERR_FILENO);
    if (descriptor >= 0) {
        (void)close(descriptor);
    }
}

/* Also after another thread took its place while it was in use. */
static void
keep_spare(void)
{
    if (process.spare < 0) {
        process.spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
    }
}

void
descriptors_raise_limit(void)
{
    struct rlimit limit;
    keep_spare();
    if (process.raised || getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return;
    }
    process.given = limit;
    rlim_t wanted = limit.rlim_max < DESCRIPTORS_MAX ? limit.rlim_max : DESCRIPTORS_MAX;
    if (limit.rlim_cur < wanted) {
        limit.rlim_cur = wanted;
        process.raised = setrlimit(RLIMIT_NOFILE, &limit) == 0;
    }
}

void
descriptors_restore_limit(pid_t child)
{
    if (process.raised) {
        (void)prlimit(child, RLIMIT_NOFILE, &process.given, NULL);
    }
}

bool
descriptors_are_short(int descriptor, int kept)
{
    struct rlimit limit;
    keep_spare();
    return getrlimit(RLIMIT_NOFILE, &limit) == 0 &&
           (rlim_t)descriptor + (rlim_t)kept >= limit.rlim_cur;
}

bool
descriptors_refuse_one(int listening)
{
    if (process.spare < 0) {
        return false;
    }
    (void)close(process.spare);
    int descriptor = accept4(listening, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (descriptor >= 0) {
        (void)close(descriptor);
    }
    process.spare = -1;
    keep_spare();
    return descriptor >= 0;
}

void
descriptors_close_from(int first)
{
    if (syscall(SYS_close_range, first, ~0U, 0) == 0) {
        return;
    }
    long limit = sysconf(_SC_OPEN_MAX);
    for (int descriptor = first; descriptor < limit && descriptor < CLOSED_SINGLY_MAX;
         descriptor++) {
        (void)close(descriptor);
    }
}
