/* SPDX-License-Identifier: Apache-2.0 */
/*
 * faulty_disk.c - preloaded into a bridge: writes below the folder MPREG_FAULTY_DISK fail or hang while a file exists that has
 * the folder's name and the suffix .full, .readonly or .slow. With .nfs, the folder seems to be on NFS. With .sync, each sync takes 5 ms more.
 * With .slow, listing a folder hangs too. With .tight, it seems to have no free space, although writes succeed.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/vfs.h>
#include <unistd.h>

static bool
has_fault(const char *path, const char *fault)
{
    const char *folder = getenv("MPREG_FAULTY_DISK");
    char marker[PATH_MAX];
    if (folder == NULL || strncmp(path, folder, strlen(folder)) != 0) {
        return false;
    }
    (void)snprintf(marker, sizeof(marker), "%s.%s", folder, fault);
    return access(marker, F_OK) == 0;
}

static bool
may_write(int descriptor)
{
    char link[64];
    char path[PATH_MAX] = "";
    (void)snprintf(link, sizeof(link), "/proc/self/fd/%d", descriptor);
    if (readlink(link, path, sizeof(path) - 1) < 0) {
        return true;
    }
    while (has_fault(path, "slow")) {
        (void)usleep(10000);
    }
    bool is_full = has_fault(path, "full");
    if (is_full || has_fault(path, "readonly")) {
        errno = is_full ? ENOSPC : EROFS;
        return false;
    }
    return true;
}

ssize_t faulty_write(int descriptor, const void *bytes, size_t size) __asm__("write");
ssize_t faulty_pwrite(int descriptor, const void *bytes, size_t size, off_t offset) __asm__(
    "pwrite64");
int faulty_open(const char *path, int flags, mode_t mode) __asm__("open64");

ssize_t
faulty_write(int descriptor, const void *bytes, size_t size)
{
    return may_write(descriptor) ? syscall(SYS_write, descriptor, bytes, size) : -1;
}

ssize_t
faulty_pwrite(int descriptor, const void *bytes, size_t size, off_t offset)
{
    return may_write(descriptor) ? syscall(SYS_pwrite64, descriptor, bytes, size, offset) : -1;
}

int
faulty_open(const char *path, int flags, mode_t mode)
{
    if ((flags & O_ACCMODE) != O_RDONLY && has_fault(path, "readonly")) {
        errno = EROFS;
        return -1;
    }
    return (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
}

DIR *faulty_opendir(const char *path) __asm__("opendir");

DIR *
faulty_opendir(const char *path)
{
    char real[PATH_MAX];
    while (realpath(path, real) != NULL && has_fault(real, "slow")) {
        (void)usleep(10000);
    }
    int descriptor = (int)syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return descriptor < 0 ? NULL : fdopendir(descriptor);
}

int faulty_statvfs(const char *path, struct statvfs *status) __asm__("statvfs");

int
faulty_statvfs(const char *path, struct statvfs *status)
{
    char real[PATH_MAX];
    struct statfs disk;
    if (realpath(path, real) == NULL || syscall(SYS_statfs, path, &disk) != 0) {
        return -1;
    }
    bool is_tight = has_fault(real, "tight");
    *status = (struct statvfs){ .f_frsize = (unsigned long)disk.f_frsize,
        .f_blocks = disk.f_blocks,
        .f_bfree = is_tight ? 0 : disk.f_bfree,
        .f_bavail = is_tight ? 0 : disk.f_bavail };
    return 0;
}

int faulty_statfs(const char *path, struct statfs *status) __asm__("statfs");

int
faulty_statfs(const char *path, struct statfs *status)
{
    char real[PATH_MAX];
    int result = (int)syscall(SYS_statfs, path, status);
    if (result == 0 && realpath(path, real) != NULL && has_fault(real, "nfs")) {
        status->f_type = NFS_SUPER_MAGIC;
    }
    return result;
}

int slow_fsync(int descriptor) __asm__("fsync");
int slow_fdatasync(int descriptor) __asm__("fdatasync");

static int
sync_slowly(long call, int descriptor)
{
    const char *folder = getenv("MPREG_FAULTY_DISK");
    if (folder != NULL && has_fault(folder, "sync")) {
        (void)usleep(5000);
    }
    return (int)syscall(call, descriptor);
}

int
slow_fsync(int descriptor)
{
    return sync_slowly(SYS_fsync, descriptor);
}

int
slow_fdatasync(int descriptor)
{
    return sync_slowly(SYS_fdatasync, descriptor);
}
