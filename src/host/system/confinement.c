/* SPDX-License-Identifier: Apache-2.0 */
/* confinement.c - see confinement.h. */
#include "host/system/confinement.h"

#include <errno.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <fcntl.h>
#include <libgen.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"

#if defined(__x86_64__) && defined(__LP64__)
#define NATIVE_ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__AARCH64EL__) && defined(__LP64__)
#define NATIVE_ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define NATIVE_ARCHITECTURE 0
#endif

/* The headers of Linux 4.18 lack these calls. Their numbers are the same on both architectures. */
enum {
    CALL_IO_URING_SETUP = 425,
    CALL_OPEN_TREE = 428,
    CALL_MOVE_MOUNT = 429,
    CALL_FSOPEN = 430,
    CALL_FSPICK = 433,
    CALL_PIDFD_GETFD = 438,
    CALL_MOUNT_SETATTR = 442,
    CALL_LANDLOCK_CREATE_RULESET = 444,
    CALL_LANDLOCK_ADD_RULE = 445,
    CALL_LANDLOCK_RESTRICT_SELF = 446,
    CALL_FIRST_OF_X32 = 0x40000000,
};

static struct confinement_status status;

const struct confinement_status *
confinement_status(void)
{
    return &status;
}

static void
note_missing(const char *restriction, const char *cause)
{
    reason_add(&status.reason, "%sno %s: %s", status.reason.text[0] == '\0' ? "" : "; ",
        restriction, cause);
}

static bool
is_known_architecture(const char *restriction)
{
    if (NATIVE_ARCHITECTURE == 0) {
        note_missing(restriction, "it needs x86-64 or arm64");
    }
    return NATIVE_ARCHITECTURE != 0;
}

/* ---- seccomp ---- */

#define LOAD(member_) BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, member_))
#define REFUSE        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM)
#define ALLOW         BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)
#define DENY(value_)  BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (value_), 0, 1), REFUSE

/* The filter lists what is denied. A list of allowed calls would break when a library or a name service begins to use another. */
static struct sock_filter filter[] = {
    /* The 32-bit interfaces have other numbers for the same calls. */
    LOAD(arch),
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, NATIVE_ARCHITECTURE, 1, 0),
    REFUSE,
    LOAD(nr),
    BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, CALL_FIRST_OF_X32, 0, 1),
    REFUSE,
#ifndef MPREG_SANITIZED
    /* A sanitizer needs these two, to run its symbolizer and to stop threads for the search for leaks. */
    DENY(SYS_execve),
    DENY(SYS_ptrace),
#endif
    DENY(SYS_execveat),
    DENY(SYS_process_vm_readv),
    DENY(SYS_process_vm_writev),
    DENY(CALL_PIDFD_GETFD),
    DENY(SYS_perf_event_open),
    DENY(SYS_bpf),
    DENY(SYS_userfaultfd),
    DENY(CALL_IO_URING_SETUP),
    DENY(SYS_mount),
    DENY(SYS_umount2),
    DENY(SYS_pivot_root),
    DENY(SYS_chroot),
    DENY(CALL_OPEN_TREE),
    DENY(CALL_MOVE_MOUNT),
    DENY(CALL_FSOPEN),
    DENY(CALL_FSPICK),
    DENY(CALL_MOUNT_SETATTR),
    DENY(SYS_unshare),
    DENY(SYS_setns),
    DENY(SYS_open_by_handle_at),
    DENY(SYS_init_module),
    DENY(SYS_finit_module),
    DENY(SYS_delete_module),
    /* Landlock covers this only since Linux 6.2. */
    DENY(SYS_truncate),
    /* Input that is pushed into a terminal would make its shell start a program. */
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_ioctl, 1, 0),
    ALLOW,
    LOAD(args[1]),
    DENY(TIOCSTI),
    DENY(TIOCLINUX),
    ALLOW,
};

/* The filter is set with prctl(), since Valgrind and systemd's @system-service may lack the call seccomp(). */
void
confinement_deny_calls(void)
{
    const struct sock_fprog program = { .len = COUNT_OF(filter), .filter = filter };
    status.is_enabled = true;
    if (!is_known_architecture("seccomp")) {
        return;
    }
    if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 ||
        prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &program, 0L, 0L) != 0) {
        note_missing("seccomp", errno == EINVAL ? "the kernel lacks it" : strerror(errno));
        return;
    }
#ifdef MPREG_SANITIZED
    note_missing("seccomp", "the sanitizers of this build need execve and ptrace");
#else
    status.has_seccomp = true;
#endif
}

/* ---- Landlock ---- */

/* The kernel's interface, which older headers lack. */
enum {
    RULESET_GET_VERSION = 1,
    RULE_PATH_BENEATH = 1,
    VERSION_WITH_TRUNCATE = 3,
    ACCESS_WRITE_FILE = 1 << 1,
    ACCESS_REMOVE_DIR = 1 << 4,
    ACCESS_REMOVE_FILE = 1 << 5,
    ACCESS_MAKE_CHAR = 1 << 6,
    ACCESS_MAKE_DIR = 1 << 7,
    ACCESS_MAKE_REG = 1 << 8,
    ACCESS_MAKE_SOCK = 1 << 9,
    ACCESS_MAKE_FIFO = 1 << 10,
    ACCESS_MAKE_BLOCK = 1 << 11,
    ACCESS_MAKE_SYM = 1 << 12,
    ACCESS_TRUNCATE = 1 << 14,
};

struct path_rule {
    uint64_t access;
    int32_t descriptor;
} __attribute__((packed));

static long
landlock_version(void)
{
    return syscall(CALL_LANDLOCK_CREATE_RULESET, NULL, 0L, (long)RULESET_GET_VERSION);
}

/* false: errno says why. */
static bool
allow_path(int ruleset, const char *path, int flags, uint64_t access)
{
    const struct path_rule rule = { access,
        path == NULL ? -1 : open(path, O_PATH | O_CLOEXEC | flags) };
    if (rule.descriptor < 0) {
        return true;
    }
    bool done =
        syscall(CALL_LANDLOCK_ADD_RULE, (long)ruleset, (long)RULE_PATH_BENEATH, &rule, 0L) == 0;
    return close(rule.descriptor) == 0 && done;
}

#ifdef MPREG_SANITIZED
/* A sanitizer creates the file of its option log_path only when it has something to report. */
static void
allow_reports(int ruleset, uint64_t access)
{
    static const char *const names[] = { "ASAN_OPTIONS", "LSAN_OPTIONS", "TSAN_OPTIONS",
        "UBSAN_OPTIONS" };
    for (size_t i = 0; i < COUNT_OF(names); i++) {
        const char *at = getenv(names[i]);
        while (at != NULL && (at = strstr(at, "log_path=")) != NULL) {
            char path[PATH_MAX];
            at += strlen("log_path=");
            (void)snprintf(path, sizeof(path), "%.*s", (int)strcspn(at, ":, "), at);
            (void)allow_path(ruleset, dirname(path), O_DIRECTORY, access);
        }
    }
}
#endif

/* Returns an errno, or 0. */
static int
restrict_writes(const char *const *folders, size_t count)
{
    const uint64_t of_file =
        ACCESS_WRITE_FILE | (landlock_version() >= VERSION_WITH_TRUNCATE ? ACCESS_TRUNCATE : 0);
    const uint64_t of_folder =
        of_file | ACCESS_REMOVE_DIR | ACCESS_REMOVE_FILE | ACCESS_MAKE_DIR | ACCESS_MAKE_REG;
    const uint64_t handled = of_folder | ACCESS_MAKE_CHAR | ACCESS_MAKE_SOCK | ACCESS_MAKE_FIFO |
                             ACCESS_MAKE_BLOCK | ACCESS_MAKE_SYM;
    int ruleset = (int)syscall(CALL_LANDLOCK_CREATE_RULESET, &handled, sizeof(handled), 0L);
    bool done = ruleset >= 0 && allow_path(ruleset, "/dev/null", 0, of_file);
    for (size_t i = 0; done && i < count; i++) {
        done = allow_path(ruleset, folders[i], O_DIRECTORY, of_folder);
    }
#ifdef MPREG_SANITIZED
    allow_reports(ruleset, of_folder);
#endif
    done = done && prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 &&
           syscall(CALL_LANDLOCK_RESTRICT_SELF, (long)ruleset, 0L) == 0;
    int error = done ? 0 : errno;
    if (ruleset >= 0) {
        (void)close(ruleset);
    }
    return error;
}

/* Create a file in the folder, and remove it. Returns an errno, or 0. */
static int
try_write(const char *folder)
{
    char path[PATH_MAX];
    if (folder == NULL || folder[0] == '\0' ||
        (size_t)snprintf(path, sizeof(path), "%s/.landlock-trial", folder) >= sizeof(path)) {
        return ENOENT;
    }
    (void)unlink(path);
    int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    return file >= 0 && close(file) == 0 && unlink(path) == 0 ? 0 : errno;
}

struct trial {
    int error;       /* of the restriction itself; or 0 */
    uint32_t denied; /* a bit for each folder in which the confined child could not write */
};

/*
 * Try the restriction in a child, since it cannot be undone. An inherited filter may kill a process
 * for a call that it does not know. And on some shared file systems, such as 9p, Landlock denies
 * writes that a rule allows.
 */
static struct trial
try_landlock(const char *const *folders, size_t count)
{
    int ends[2];
    struct trial trial = { .error = EPERM };
    if (pipe(ends) != 0) {
        return (struct trial){ .error = errno };
    }
    pid_t child = fork();
    if (child == 0) {
        (void)prctl(PR_SET_DUMPABLE, 0L, 0L, 0L, 0L);
        trial.error = restrict_writes(folders, count);
        for (size_t i = 0; trial.error == 0 && i < count; i++) {
            trial.denied |= (uint32_t)(try_write(folders[i]) == EACCES) << i;
        }
        _exit(write(ends[1], &trial, sizeof(trial)) < 0);
    }
    trial.error = child < 0 ? errno : trial.error;
    (void)close(ends[1]);
    if (read(ends[0], &trial, sizeof(trial)) < 0) {
        trial.error = errno;
    }
    (void)close(ends[0]);
    if (child > 0) {
        (void)waitpid(child, NULL, 0);
    }
    return trial;
}

bool
confinement_can_deny_writes(const char *const *folders, size_t count)
{
    const char *preloaded = getenv("LD_PRELOAD");
    CHECK(count <= 32);
    status.is_enabled = true;
    if (!is_known_architecture("Landlock")) {
        return false;
    }
    if (preloaded != NULL && strstr(preloaded, "/vgpreload_core") != NULL) {
        note_missing("Landlock", "Valgrind writes files of its own");
        return false;
    }
    const struct trial trial = try_landlock(folders, count);
    int error = trial.error;
    if (error != 0) {
        note_missing("Landlock", error == ENOSYS ? "the kernel or the container engine lacks it"
                                 : error == EOPNOTSUPP ? "the kernel was started without it"
                                 : error == EPERM ? "the service's or container's filter forbids it"
                                                  : strerror(error));
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        /* A folder that is not writable anyway is no reason to give up the protection. */
        if ((trial.denied >> i & 1) != 0 && try_write(folders[i]) == 0) {
            note_missing("Landlock", "the bridge may write all files of its user, since ");
            reason_add(&status.reason, "Landlock fails on the file system of %s", folders[i]);
            return false;
        }
    }
    return true;
}

void
confinement_deny_writes(const char *const *folders, size_t count)
{
    int error = restrict_writes(folders, count);
    status.has_landlock = error == 0;
    if (error != 0) {
        note_missing("Landlock", strerror(error));
    }
}
