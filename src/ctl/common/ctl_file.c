/* SPDX-License-Identifier: Apache-2.0 */
/* ctl_file.c - read until nothing comes any more; write beside, then over it. */
#include "ctl/common/ctl_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

bool
ctl_file_read(const char *path, struct buf *into)
{
    FILE *file = fopen(path, "rbe");
    size_t got = 1;
    if (file == NULL) {
        return false;
    }
    while (got > 0 && !into->overflowed) {
        uint8_t part[4096];
        got = fread(part, 1, sizeof(part), file);
        buf_add(into, span_from(part, got));
    }
    int reason = into->overflowed ? EFBIG : errno;
    bool good = ferror(file) == 0 && !into->overflowed;
    (void)fclose(file);
    errno = reason;
    return good;
}

static bool
write_all(int descriptor, struct span text)
{
    while (text.size > 0) {
        ssize_t written = write(descriptor, text.data, text.size);
        if (written < 0) {
            return false;
        }
        text = span_after(text, (size_t)written);
    }
    return true;
}

bool
ctl_file_write(const char *path, struct span text, mode_t mode, bool replace)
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
    bool good =
        write_all(descriptor, text) && fchmod(descriptor, mode) == 0 && fsync(descriptor) == 0;
    good = close(descriptor) == 0 && good &&
           (replace ? rename(beside, path) : link(beside, path)) == 0;
    int reason = errno;
    if (!good || !replace) {
        (void)unlink(beside);
    }
    errno = reason;
    return good;
}
