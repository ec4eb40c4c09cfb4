/* SPDX-License-Identifier: Apache-2.0 */
/* line_file.c - the loop fills one buffer while the thread writes the other. */
#include "state/line_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/system/log_opener.h"
#include "state/state_sync.h"

#define BUFFER_SIZE ((size_t)4 * 1024 * 1024)

/* Lines are collected until one of these is reached. */
#define WRITE_SIZE ((size_t)256 * 1024)
#define WRITE_NS   (200 * MS_NS)

struct lines {
    char path[PATH_MAX]; /* where they are being written */
    size_t size;
    uint64_t count;
    char bytes[BUFFER_SIZE];
};

struct line_file {
    /* The thread's: */
    int descriptor;
    bool is_torn; /* the file ends within a line */
    /* Shared: */
    struct state_sync sync;
    char path[PATH_MAX];
    struct line_file_status status;
    struct instant slow_at;
    bool closing;
    unsigned filling;
    struct lines buffers[2];
};

static void
close_file(struct line_file *file)
{
    if (file->descriptor >= 0) {
        (void)close(file->descriptor);
    }
}

/* Whether an earlier process has left a part of a line. The log's own descriptor cannot read. */
static bool
ends_within_line(int descriptor, const char *path)
{
    struct stat status;
    char last = '\n';
    if (fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode) || status.st_size == 0) {
        return false;
    }
    int reader = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY | O_NONBLOCK);
    if (reader < 0) {
        return false;
    }
    bool is_torn = pread(reader, &last, 1, status.st_size - 1) == 1 && last != '\n';
    (void)close(reader);
    return is_torn;
}

/* Remove the last `size` bytes that were written. false: they stay, as in a pipe or before another writer's bytes. Keeps errno. */
static bool
take_back(int descriptor, size_t size)
{
    int error = errno;
    struct stat status;
    off_t end = lseek(descriptor, 0, SEEK_CUR);
    bool is_removed = fstat(descriptor, &status) == 0 && status.st_size == end &&
                      ftruncate(descriptor, end - (off_t)size) == 0 &&
                      lseek(descriptor, 0, SEEK_END) >= 0;
    errno = error;
    return is_removed;
}

/* false: errno says why. */
static bool
follow_path(struct line_file *file, const char *path)
{
    struct stat named;
    struct stat opened;
    if (file->descriptor >= 0 && stat(path, &named) == 0 && fstat(file->descriptor, &opened) == 0 &&
        named.st_dev == opened.st_dev && named.st_ino == opened.st_ino) {
        return true;
    }
    close_file(file);
    /* Under systemd the standard output is a socket, which cannot be opened. */
    file->descriptor = strcmp(path, "/dev/stdout") == 0 ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                                                        : log_opener_open(path);
    file->is_torn = file->descriptor >= 0 && ends_within_line(file->descriptor, path);
    return file->descriptor >= 0;
}

/* Returns the number of whole lines written. If those are not all, errno says why. */
static uint64_t
append(struct line_file *file, const struct lines *lines)
{
    size_t size = 0;
    if (!follow_path(file, lines->path) ||
        (file->is_torn && write(file->descriptor, "\n", 1) != 1)) {
        return 0;
    }
    while (size < lines->size) {
        ssize_t written = write(file->descriptor, &lines->bytes[size], lines->size - size);
        if (written <= 0) {
            break;
        }
        size += (size_t)written;
    }
    size_t whole_size = size;
    while (whole_size > 0 && lines->bytes[whole_size - 1] != '\n') {
        whole_size--;
    }
    file->is_torn = whole_size < size && !take_back(file->descriptor, size - whole_size);
    uint64_t count = lines->count;
    for (size_t i = size; i < lines->size; i++) {
        count -= lines->bytes[i] == '\n';
    }
    return count;
}

/* Called with the lock, which is released meanwhile. */
static void
write_lines(struct line_file *file)
{
    struct lines *lines = &file->buffers[file->filling];
    file->filling = 1 - file->filling;
    file->slow_at = state_sync_after(STATE_SLOW_NS);
    memcpy(lines->path, file->path, sizeof(lines->path));
    state_sync_unlock(&file->sync);
    uint64_t written = append(file, lines);
    int error = errno;
    state_sync_lock(&file->sync);
    file->slow_at = INSTANT_NEVER;
    file->status.written += written;
    file->status.dropped += lines->count - written;
    file->status.fault.text[0] = '\0';
    file->status.has_lost_opener = written < lines->count && error == ECHILD;
    if (written < lines->count) {
        reason_set(&file->status.fault, "%s: %s", lines->path,
            file->status.has_lost_opener ? "the process mpreg-log-open has ended"
                                         : strerror(error));
    }
    lines->size = 0;
    lines->count = 0;
}

static void *
run(void *self)
{
    struct line_file *file = self;
    state_sync_lock(&file->sync);
    while (!file->closing || file->buffers[file->filling].size > 0) {
        if (!file->closing && file->buffers[file->filling].size < WRITE_SIZE) {
            (void)state_sync_wait(&file->sync, state_sync_after(WRITE_NS));
        }
        if (file->buffers[file->filling].size > 0) {
            write_lines(file);
        }
    }
    state_sync_unlock(&file->sync);
    close_file(file);
    state_sync_lock(&file->sync);
    if (state_sync_release(&file->sync)) {
        free(file);
    }
    return NULL;
}

struct line_file *
line_file_create(const char *path)
{
    struct line_file *file = calloc(1, sizeof(*file));
    if (file == NULL) {
        return NULL;
    }
    file->descriptor = -1;
    file->slow_at = INSTANT_NEVER;
    state_sync_init(&file->sync);
    line_file_move(file, path);
    if (!state_sync_spawn(&file->sync, run, file)) {
        line_file_free(file);
        return NULL;
    }
    return file;
}

void
line_file_free(struct line_file *file)
{
    if (file == NULL) {
        return;
    }
    state_sync_lock(&file->sync);
    file->closing = true;
    if (state_sync_release_last(&file->sync)) {
        free(file);
    }
}

void
line_file_move(struct line_file *file, const char *path)
{
    log_opener_announce(path);
    state_sync_lock(&file->sync);
    if (strcmp(file->path, path) != 0 && !file->status.has_lost_opener) {
        file->status.fault.text[0] = '\0'; /* it is about the former file */
    }
    (void)snprintf(file->path, sizeof(file->path), "%s", path);
    state_sync_unlock(&file->sync);
}

void
line_file_put(struct line_file *file, struct span line)
{
    state_sync_lock(&file->sync);
    struct lines *lines = &file->buffers[file->filling];
    if (line.size == 0 || line.size > BUFFER_SIZE - lines->size) {
        file->status.dropped++;
    } else {
        memcpy(&lines->bytes[lines->size], line.data, line.size);
        lines->size += line.size;
        lines->count++;
    }
    if (lines->size >= WRITE_SIZE) {
        state_sync_notify(&file->sync);
    }
    state_sync_unlock(&file->sync);
}

struct line_file_status
line_file_status(struct line_file *file)
{
    state_sync_lock(&file->sync);
    struct line_file_status status = file->status;
    if (instant_reached(file->slow_at, state_sync_after(0))) {
        reason_set(&status.fault, "%s: a write has taken more than %d s", file->path,
            (int)(STATE_SLOW_NS / SEC_NS));
    }
    state_sync_unlock(&file->sync);
    return status;
}
