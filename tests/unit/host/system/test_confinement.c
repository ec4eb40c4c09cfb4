/* SPDX-License-Identifier: Apache-2.0 */
/* test_confinement.c - each denial, tried by a thread of a child process, before and after the child confines itself. */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "host/system/confinement.h"
#include "host/system/log_opener.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define LANDLOCK_CREATE_RULESET 444
#define LANDLOCK_VERSION        syscall(LANDLOCK_CREATE_RULESET, NULL, 0L, 1L)

static int
remove_entry(const char *path, const struct stat *status, int type, struct FTW *place)
{
    (void)status;
    (void)type;
    (void)place;
    return remove(path);
}

/* The child works in a new folder, which has the file `policy` and the folders `state` and `empty`. It fails by CHECK(). */
static void
run_in_child(void (*run)(int row), int row)
{
    char folder[] = "/tmp/mpreg-confinement-XXXXXX";
    int status = -1;
    ck_assert_ptr_nonnull(mkdtemp(folder));
    pid_t child = fork();
    if (child == 0) {
        CHECK(chdir(folder) == 0 && mkdir("state", 0700) == 0 && mkdir("empty", 0700) == 0);
        CHECK(close(creat("policy", 0600)) == 0);
        run(row);
        _exit(0);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(nftw(folder, remove_entry, 4, FTW_DEPTH | FTW_PHYS), 0);
    ck_assert_int_eq(status, 0);
}

static void
run_in_thread(void *(*run)(void *argument), void *argument)
{
    pthread_t thread;
    CHECK(pthread_create(&thread, NULL, run, argument) == 0 && pthread_join(thread, NULL) == 0);
}

/* Stands for an older kernel, or for the filter of a service. */
static void
answer_call_with(long number, uint32_t action)
{
    struct sock_filter filter[] = { BPF_STMT(BPF_LD | BPF_W | BPF_ABS,
                                        offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (uint32_t)number, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, action), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW) };
    const struct sock_fprog program = { COUNT_OF(filter), filter };
    CHECK(prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0);
    CHECK(prctl(PR_SET_SECCOMP, (long)SECCOMP_MODE_FILTER, &program) == 0);
}

/* ---- Calls ---- */

static struct call {
    const char *name;
    long number;
    long request;
} calls[] = {
#define CALL(name_)                                                                                \
    {                                                                                              \
#name_, SYS_##name_, 0                                                                     \
    }
#ifndef MPREG_SANITIZED
    CALL(execve),
    CALL(ptrace),
#endif
    CALL(execveat),
    CALL(process_vm_readv),
    CALL(process_vm_writev),
    CALL(perf_event_open),
    CALL(bpf),
    CALL(userfaultfd),
    CALL(mount),
    CALL(umount2),
    CALL(pivot_root),
    CALL(chroot),
    CALL(unshare),
    CALL(setns),
    CALL(open_by_handle_at),
    CALL(init_module),
    CALL(finit_module),
    CALL(delete_module),
    CALL(truncate),
    { "io_uring_setup", 425, 0 },
    { "open_tree", 428, 0 },
    { "move_mount", 429, 0 },
    { "fsopen", 430, 0 },
    { "fspick", 433, 0 },
    { "pidfd_getfd", 438, 0 },
    { "mount_setattr", 442, 0 },
    { "execve of x32", 0x40000000 + 520, 0 },
    { "TIOCSTI", SYS_ioctl, TIOCSTI },
    { "TIOCLINUX", SYS_ioctl, TIOCLINUX },
};

static void *
try_call(void *row)
{
    const struct call *call = row;
    if (syscall(call->number, -1L, call->request, 0L, 0L, 0L, 0L) != -1 || errno != EPERM) {
        check_failed(call->name, __FILE__, __LINE__);
    }
    return NULL;
}

/* An earlier filter answers with EDOM. So the call never runs, and EPERM can only come from the filter under test. */
static void
deny_call(int row)
{
    answer_call_with(calls[row].number, SECCOMP_RET_ERRNO | EDOM);
    CHECK(
        syscall(calls[row].number, -1L, calls[row].request, 0L, 0L, 0L, 0L) == -1 && errno == EDOM);
    confinement_deny_calls();
    run_in_thread(try_call, &calls[row]);
    CHECK(ioctl(-1, FIONREAD, NULL) == -1 && errno != EPERM);
}

TEST_LOOP(each_listed_call_is_denied, 0, COUNT_OF(calls))
{
    run_in_child(deny_call, _i);
}

/* ---- Files ---- */

static void
deny_writes(void)
{
    const char *const folders[] = { NULL, "", "absent", "policy", "state" };
    CHECK(confinement_can_deny_writes(folders, COUNT_OF(folders)));
    confinement_deny_writes(folders, COUNT_OF(folders));
    CHECK(confinement_status()->has_landlock);
}

static void *
try_writes(void *argument)
{
    const bool is_confined = *(bool *)argument;
#define OUTSIDE(call_)                                                                             \
    CHECK((call_) < 0 ? is_confined && (errno == EACCES || errno == EXDEV) : !is_confined)
    CHECK(open("policy", O_RDONLY) >= 0 && open("/dev/null", O_RDWR) >= 0);
    CHECK(mkdir("state/keep", 0700) == 0 && creat("state/keep/a", 0600) >= 0);
    CHECK(rename("state/keep/a", "state/keep/b") == 0 && unlink("state/keep/b") == 0);
    CHECK(ftruncate(creat("state/new", 0600), 1) == 0);
    OUTSIDE(open("policy", O_WRONLY));
    OUTSIDE(open("state/../policy", O_RDWR | O_APPEND));
    OUTSIDE(creat("new", 0600));
    OUTSIDE(mkdir("folder", 0700));
    OUTSIDE(rmdir("empty"));
    OUTSIDE(symlink("../policy", "state/symbolic"));
    OUTSIDE(link("policy", "state/hard"));
    OUTSIDE(mkfifo("state/fifo", 0600));
    if (LANDLOCK_VERSION >= 3) {
        OUTSIDE(open("policy", O_RDONLY | O_TRUNC));
    }
    OUTSIDE(rename("state/new", "policy"));
    OUTSIDE(unlink("policy"));
    return NULL;
}

/* A sanitizer's log_path would make its folder writable. */
static void
write_files(int row)
{
    bool is_confined = row == 1;
    CHECK(clearenv() == 0);
    if (is_confined) {
        deny_writes();
    }
    run_in_thread(try_writes, &is_confined);
}

TEST_IF(only_the_named_folders_can_be_written, LANDLOCK_VERSION > 0)
{
    run_in_child(write_files, 0);
    run_in_child(write_files, 1);
}

static bool
approve_logs(const void *owner, const char *path)
{
    return strstr(path, owner) != NULL && access("state/withdrawn", F_OK) != 0;
}

static void
open_logs(int row)
{
    (void)row;
    CHECK(log_opener_start(approve_logs, ".log"));
    deny_writes();
    log_opener_announce("announced.log");
    CHECK(creat("a.log", 0600) < 0 && write(log_opener_open("a.log"), "x", 1) == 1);
    CHECK(log_opener_open("policy") < 0 && errno == EACCES);
    CHECK(creat("state/withdrawn", 0600) >= 0);
    CHECK(log_opener_open("announced.log") >= 0 && log_opener_open("late.log") < 0);
    log_opener_stop();
    CHECK(log_opener_open("a.log") < 0 && errno == ECHILD);
}

TEST_IF(the_opener_opens_only_what_it_has_approved, LANDLOCK_VERSION > 0)
{
    run_in_child(open_logs, 0);
}

/* ---- Older kernels ---- */

static const struct {
    long number;
    uint32_t action;
    const char *reason;
} lacks[] = {
    { LANDLOCK_CREATE_RULESET, SECCOMP_RET_ERRNO | ENOSYS, "no Landlock: the kernel or" },
    { LANDLOCK_CREATE_RULESET, SECCOMP_RET_ERRNO | EOPNOTSUPP,
        "no Landlock: the kernel was started" },
    { LANDLOCK_CREATE_RULESET, SECCOMP_RET_ERRNO | EPERM, "filter forbids" },
    { LANDLOCK_CREATE_RULESET, SECCOMP_RET_KILL_PROCESS, "filter forbids" },
    { SYS_prctl, SECCOMP_RET_ERRNO | EINVAL, "no seccomp: the kernel lacks it" },
};

static void
go_on_without(int row)
{
    answer_call_with(lacks[row].number, lacks[row].action);
    confinement_deny_calls();
    if (confinement_can_deny_writes(NULL, 0)) {
        confinement_deny_writes(NULL, 0);
    }
    const struct confinement_status *status = confinement_status();
    CHECK(status->is_enabled && !status->has_landlock);
    CHECK(strstr(status->reason.text, lacks[row].reason) != NULL);
    CHECK(log_opener_open("a.log") >= 0);
}

TEST_LOOP(a_missing_restriction_is_named_and_stops_nothing, 0, COUNT_OF(lacks))
{
    run_in_child(go_on_without, _i);
}

/* A rule that succeeds without effect, as one does on 9p. */
static void
go_on_with_idle_rules(int unused)
{
    const char *const folders[] = { "absent", "state" };
    (void)unused;
    answer_call_with(LANDLOCK_CREATE_RULESET + 1, SECCOMP_RET_ERRNO | 0);
    CHECK(!confinement_can_deny_writes(folders, COUNT_OF(folders)));
    CHECK(strstr(confinement_status()->reason.text, "fails on the file system of state") != NULL);
    CHECK(access("state/.landlock-trial", F_OK) != 0);
}

TEST_IF(landlock_is_left_out_where_it_would_deny_the_state, LANDLOCK_VERSION > 0)
{
    run_in_child(go_on_with_idle_rules, 0);
}
