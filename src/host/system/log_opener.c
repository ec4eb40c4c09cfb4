/* SPDX-License-Identifier: Apache-2.0 */
/* log_opener.c - see log_opener.h. A request is one packet. The answer is an errno, with the descriptor if that is 0. */
#include "host/system/log_opener.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/system/descriptor_passing.h"

/* Lines for an earlier path may still wait when a reload names the next. */
#define APPROVED_MAX 4

#define STOP_MS 1000

struct request {
    uint8_t opens; /* 0: an announcement, which gets no answer */
    char path[PATH_MAX];
};

static struct {
    int channel;
    pid_t pid;
} child = { .channel = -1 };

static int
open_log(const char *path)
{
    return open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY, 0640);
}

/* ---- The child ---- */

static bool
is_approved(const char path[PATH_MAX], log_opener_approve *approve, const void *owner)
{
    static char approved[APPROVED_MAX][PATH_MAX];
    static size_t count;
    for (size_t i = 0; i < APPROVED_MAX; i++) {
        if (strcmp(approved[i], path) == 0) {
            return true;
        }
    }
    if (!approve(owner, path)) {
        return false;
    }
    memcpy(approved[count++ % APPROVED_MAX], path, PATH_MAX);
    return true;
}

static void
serve(int channel, log_opener_approve *approve, const void *owner)
{
    struct request request;
    while (recv(channel, &request, sizeof(request), 0) == (ssize_t)sizeof(request)) {
        request.path[sizeof(request.path) - 1] = '\0';
        bool is_allowed = is_approved(request.path, approve, owner);
        if (request.opens == 0) {
            continue;
        }
        errno = EACCES;
        int descriptor = is_allowed ? open_log(request.path) : -1;
        int error = descriptor < 0 ? errno : 0;
        (void)descriptor_passing_send(channel, descriptor, &error, sizeof(error));
        if (descriptor >= 0) {
            (void)close(descriptor);
        }
    }
}

/* ---- The parent ---- */

bool
log_opener_start(log_opener_approve *approve, const void *owner)
{
    sigset_t all;
    sigset_t before;
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
        return false;
    }
    (void)sigfillset(&all);
    (void)sigprocmask(SIG_BLOCK, &all, &before);
    child.pid = fork();
    if (child.pid == 0) {
        (void)prctl(PR_SET_NAME, "mpreg-log-open");
        (void)prctl(PR_SET_PDEATHSIG, (long)SIGKILL);
        (void)close(ends[0]);
        serve(ends[1], approve, owner);
        _exit(0);
    }
    (void)sigprocmask(SIG_SETMASK, &before, NULL);
    (void)close(ends[1]);
    if (child.pid < 0) {
        (void)close(ends[0]);
        return false;
    }
    child.channel = ends[0];
    return true;
}

/* The channel stays open, since a thread may still wait on it for a slow disk. */
void
log_opener_stop(void)
{
    if (child.channel >= 0 && shutdown(child.channel, SHUT_WR) == 0 &&
        poll(&(struct pollfd){ .fd = child.channel }, 1, STOP_MS) > 0) {
        (void)waitpid(child.pid, NULL, 0);
    }
}

static bool
ask(const char *path, bool opens)
{
    struct request request = { .opens = opens };
    (void)snprintf(request.path, sizeof(request.path), "%s", path);
    return send(child.channel, &request, sizeof(request),
               MSG_NOSIGNAL | (opens ? 0 : MSG_DONTWAIT)) > 0;
}

void
log_opener_announce(const char *path)
{
    if (child.channel >= 0) {
        (void)ask(path, false);
    }
}

int
log_opener_open(const char *path)
{
    int descriptor = open_log(path);
    if (descriptor < 0 && errno == EACCES && child.channel >= 0) {
        int error = ECHILD;
        descriptor =
            ask(path, true) ? descriptor_passing_receive(child.channel, &error, sizeof(error)) : -1;
        /* The kernel drops a passed descriptor for which the receiver has no room. */
        errno = error == 0 ? EMFILE : error;
    }
    return descriptor;
}
