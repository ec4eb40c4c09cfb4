/* SPDX-License-Identifier: Apache-2.0 */
/*
 * loop_turns.c - preloaded into a program, it measures the CPU time between two polls of the event loop.
 *
 * The file $LOOP_TURNS holds the longest such turn in nanoseconds, as a uint64_t. Its reader may set that to 0.
 * Unlike the round trip of a probe, the figure does not depend on what else the machine runs.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

static volatile uint64_t *longest_ns;
static thread_local uint64_t woken_ns;
static typeof(epoll_pwait) *real_wait;

[[gnu::constructor]] static void
map_file(void)
{
    const char *path = getenv("LOOP_TURNS");
    int file = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    void *shared = mmap(NULL, sizeof(*longest_ns), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (shared == MAP_FAILED) {
        abort();
    }
    close(file);
    longest_ns = shared;
    *(void **)&real_wait = dlsym(RTLD_NEXT, "epoll_pwait");
}

static uint64_t
thread_cpu_ns(void)
{
    struct timespec time;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return (uint64_t)time.tv_sec * 1000000000 + (uint64_t)time.tv_nsec;
}

/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */
int
epoll_pwait(int poll, struct epoll_event *events, int count, int timeout_ms, const sigset_t *mask)
{
    uint64_t turn_ns = thread_cpu_ns() - woken_ns;
    if (turn_ns > *longest_ns) {
        *longest_ns = turn_ns;
    }
    int ready = real_wait(poll, events, count, timeout_ms, mask);
    woken_ns = thread_cpu_ns();
    return ready;
}

int
epoll_wait(int poll, struct epoll_event *events, int count, int timeout_ms)
{
    return epoll_pwait(poll, events, count, timeout_ms, NULL);
}
/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
