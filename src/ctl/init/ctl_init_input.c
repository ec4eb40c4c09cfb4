/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_init_input.c - see ctl_init_input.h. */
#include "ctl/init/ctl_init_input.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/instant.h"
#include "ctl/common/ctl.h"

#define PAUSE_NS          (10 * MS_NS)
#define PROCESS_FILE_SIZE 4096

static ssize_t
peek_pipe(char *bytes, size_t capacity)
{
    int copy[2];
    if (pipe2(copy, O_CLOEXEC) != 0) {
        return -1;
    }
    ssize_t size = tee(STDIN_FILENO, copy[1], capacity, SPLICE_F_NONBLOCK);
    size = size > 0 ? read(copy[0], bytes, capacity) : size;
    (void)close(copy[0]);
    (void)close(copy[1]);
    return size;
}

/* Copy the bytes that wait. Returns whether the first line may still grow. */
static bool
peek(const struct stat *status, char text[CTL_INIT_LINE_SIZE])
{
    const size_t capacity = CTL_INIT_LINE_SIZE - 1;
    struct pollfd end = { .fd = STDIN_FILENO, .events = POLLRDHUP };
    bool is_open =
        (S_ISFIFO(status->st_mode) || S_ISSOCK(status->st_mode)) && poll(&end, 1, 0) == 0;
    ssize_t size = 0;
    if (S_ISFIFO(status->st_mode)) {
        size = peek_pipe(text, capacity);
    } else if (S_ISSOCK(status->st_mode)) {
        size = recv(STDIN_FILENO, text, capacity, MSG_PEEK | MSG_DONTWAIT);
    } else if (S_ISREG(status->st_mode)) {
        size = pread(STDIN_FILENO, text, capacity, lseek(STDIN_FILENO, 0, SEEK_CUR));
    }
    text[size > 0 ? size : 0] = '\0';
    return is_open && size < (ssize_t)capacity && strchr(text, '\n') == NULL;
}

/* Read the start of /proc/PID/NAME, and add a NUL. Returns its size; 0: it cannot be read. */
static size_t
read_process_file(long pid, const char *name, char text[PROCESS_FILE_SIZE])
{
    char path[64];
    (void)snprintf(path, sizeof(path), "/proc/%ld/%s", pid, name);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? 0 : read(file, text, PROCESS_FILE_SIZE - 1);
    size = size > 0 ? size : 0;
    text[size] = '\0';
    if (file >= 0) {
        (void)close(file);
    }
    return (size_t)size;
}

/* The process that has called this command. Wrappers such as sudo and timeout are skipped; their arguments end with ours. */
static long
find_caller(void)
{
    char own[PROCESS_FILE_SIZE];
    char text[PROCESS_FILE_SIZE];
    size_t own_size = read_process_file(getpid(), "cmdline", own);
    for (long pid = getppid();;) {
        size_t size = read_process_file(pid, "cmdline", text);
        bool is_wrapper = size > own_size && memcmp(&text[size - own_size], own, own_size) == 0;
        const char *line = is_wrapper && read_process_file(pid, "status", text) > 0
                               ? strstr(text, "\nPPid:")
                               : NULL;
        if (line == NULL) {
            return pid;
        }
        pid = strtol(line + strlen("\nPPid:"), NULL, 10);
    }
}

static bool
is_shared(const struct stat *status)
{
    char path[64];
    struct stat parent;
    (void)snprintf(path, sizeof(path), "/proc/%ld/fd/0", find_caller());
    return !S_ISREG(status->st_mode) && stat(path, &parent) == 0 &&
           parent.st_dev == status->st_dev && parent.st_ino == status->st_ino;
}

struct ctl_init_input
ctl_init_input_peek(void)
{
    struct ctl_init_input input = { .line = "" };
    struct stat status;
    /* A file that is partly read is the calling script, or the list of its loop. */
    if (fstat(STDIN_FILENO, &status) != 0 ||
        (S_ISREG(status.st_mode) && lseek(STDIN_FILENO, 0, SEEK_CUR) > 0)) {
        return input;
    }
    for (uint64_t waited_ns = 0; peek(&status, input.line); waited_ns += PAUSE_NS) {
        if (waited_ns >= CTL_INIT_INPUT_WAIT_S * SEC_NS) {
            return (struct ctl_init_input){ .is_idle = true };
        }
        ctl_sleep(PAUSE_NS);
    }
    char *newline = strchr(input.line, '\n');
    if (newline != NULL) {
        input.has_more = newline[strspn(newline, " \t\r\n")] != '\0';
        newline[1] = '\0';
    } else if (strlen(input.line) == CTL_INIT_LINE_SIZE - 1) {
        input.line[0] = '\0';
    }
    input.is_shared = is_shared(&status);
    return input;
}

bool
ctl_init_input_consume(const struct ctl_init_input *input)
{
    char bytes[CTL_INIT_LINE_SIZE];
    size_t size = strnlen(input->line, sizeof(bytes));
    return read(STDIN_FILENO, bytes, size) == (ssize_t)size;
}
