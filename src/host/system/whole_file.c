/* SPDX-License-Identifier: Apache-2.0 */
/* whole_file.c - read until nothing comes any more; write beside, then over it. */
#include "host/system/whole_file.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "base/minmax.h"

#define PIPE_WAIT_MS 500
#define READ_SIZE    ((size_t)16 * 1024)

bool
whole_file_read_from(int descriptor, struct buf *into)
{
    for (;;) {
        /* With a full buffer, one more byte tells whether the file has ended. */
        uint8_t extra;
        size_t size = min_u64(READ_SIZE, into->size_max - into->size);
        uint8_t *place = size == 0 ? &extra : buf_reserve(into, size);
        if (place == NULL) {
            errno = ENOMEM;
            return false;
        }
        ssize_t got = read(descriptor, place, max_u64(size, 1));
        if (got == 0 || (got < 0 && errno != EINTR)) {
            return got == 0;
        }
        if (got > 0 && size == 0) {
            errno = EFBIG;
            return false;
        }
        buf_commit(into, got < 0 ? 0 : (size_t)got);
    }
}

bool
whole_file_read(const char *path, struct buf *into)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC);
    if (descriptor < 0) {
        return false;
    }
    bool done = whole_file_read_from(descriptor, into);
    int error = errno;
    (void)close(descriptor);
    errno = error;
    return done;
}

bool
whole_file_is_pipe(const char *path)
{
    struct stat status;
    return path != NULL && stat(path, &status) == 0 && S_ISFIFO(status.st_mode);
}

static int64_t
monotonic_ms(void)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC, &now) == 0);
    return ((int64_t)now.tv_sec * 1000) + (now.tv_nsec / 1000000);
}

bool
whole_file_read_watched(const char *path, struct buf *into)
{
    char real[PATH_MAX];
    /* The pipe behind /dev/stdin has no real path, and has its writer already. */
    if (!whole_file_is_pipe(path) || realpath(path, real) == NULL) {
        return whole_file_read(path, into);
    }
    struct pollfd pipe = { .fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC), .events = POLLIN };
    if (pipe.fd < 0) {
        return false;
    }
    const int64_t end_ms = monotonic_ms() + PIPE_WAIT_MS;
    int error = EAGAIN;
    while (error == EAGAIN) {
        int64_t left_ms = end_ms - monotonic_ms();
        error = left_ms <= 0 || poll(&pipe, 1, (int)left_ms) != 1 ? ESPIPE
                : whole_file_read_from(pipe.fd, into)             ? 0
                                                                  : errno;
    }
    (void)close(pipe.fd);
    errno = error;
    return error == 0;
}

const char *
whole_file_error_text(int error)
{
    return error == ESPIPE ? "it is a named pipe, and one reading got no whole file within 0.5 s; "
                             "use a regular file"
                           : strerror(error);
}

bool
whole_file_write_to(int descriptor, struct span text)
{
    while (text.size > 0) {
        ssize_t written = write(descriptor, text.data, text.size);
        if (written < 0 && errno == EINTR) {
            continue;
        }
        if (written < 0) {
            return false;
        }
        text = span_after(text, (size_t)written);
    }
    return fsync(descriptor) == 0;
}

bool
whole_file_is_same(const char *a, const char *b)
{
    struct stat first;
    struct stat second;
    return a != NULL && b != NULL && stat(a, &first) == 0 && stat(b, &second) == 0 &&
           first.st_dev == second.st_dev && first.st_ino == second.st_ino;
}

const char *
whole_file_enter_folder(const char *path)
{
    const char *slash = strrchr(path, '/');
    char *folder = slash == NULL ? strdup(".") : strndup(path, (size_t)(slash + 1 - path));
    bool done = folder != NULL && chdir(folder) == 0;
    free(folder);
    return !done ? NULL : slash == NULL ? path : slash + 1;
}

/* Give the new file the POSIX ACL of `path`, if that has one. A later fchmod() sets its mask. */
static bool
copy_acl(const char *path, int descriptor)
{
    static const char name[] = "system.posix_acl_access";
    uint8_t acl[4096];
    ssize_t size = lgetxattr(path, name, acl, sizeof(acl));
    return size <= 0 || fsetxattr(descriptor, name, acl, (size_t)size, 0) == 0;
}

bool
whole_file_write(const char *path, struct span text, mode_t mode, bool replace)
{
    char beside[4096];
    int size = snprintf(beside, sizeof(beside), "%s.XXXXXX", path);
    if (size < 0 || (size_t)size >= sizeof(beside)) {
        errno = ENAMETOOLONG;
        return false;
    }
    struct stat status;
    int descriptor = mkostemp(beside, O_CLOEXEC);
    if (descriptor < 0) {
        return false;
    }
    if (replace && stat(path, &status) == 0 &&
        fchown(descriptor, status.st_uid, status.st_gid) != 0) {
        errno = 0; /* who may not give files away makes an own one */
    }
    bool good = (!replace || copy_acl(path, descriptor)) && fchmod(descriptor, mode) == 0 &&
                whole_file_write_to(descriptor, text);
    good = close(descriptor) == 0 && good &&
           (replace ? rename(beside, path) : link(beside, path)) == 0;
    int reason = errno;
    if (!good || !replace) {
        (void)unlink(beside);
    }
    errno = reason;
    return good;
}
