/* SPDX-License-Identifier: Apache-2.0 */
/* test_notify.c - a service manager that listens, one that does not, and one that has too much to read. */
#include "host/system/notify.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <unistd.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define MANAGER_NAME "mpreg-test-notify-%d"

static char folder[] = "/tmp/mpreg-test.XXXXXX";
static char path[sizeof(folder) + 16];
static int manager = -1;
static struct notify notify;

/* A name without a file, or NULL for `path`. */
static void
listen_at(const char *name)
{
    struct sockaddr_un address = { .sun_family = AF_UNIX };
    size_t size = strlen(name == NULL ? path : name);
    memcpy(address.sun_path + (name != NULL), name == NULL ? path : name, size);
    size += offsetof(struct sockaddr_un, sun_path) + (name != NULL);
    manager = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
    ck_assert_int_ge(manager, 0);
    ck_assert_int_eq(bind(manager, (struct sockaddr *)&address, (socklen_t)size), 0);
}

static void
set_up(void)
{
    ck_assert_ptr_nonnull(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/notify", folder);
    unsetenv("NOTIFY_SOCKET");
    unsetenv("WATCHDOG_USEC");
    unsetenv("WATCHDOG_PID");
}

static void
tear_down(void)
{
    notify_close(&notify);
    if (manager >= 0) {
        (void)close(manager);
        manager = -1;
    }
    (void)unlink(path);
    (void)rmdir(folder);
    memcpy(folder + sizeof(folder) - 7, "XXXXXX", 6);
}

TEST_FIXTURE(set_up, tear_down)

static void
expect_heard(const char *text)
{
    char heard[64] = "";
    ck_assert_int_eq(recv(manager, heard, sizeof(heard) - 1, 0), (ssize_t)strlen(text));
    ck_assert_str_eq(heard, text);
}

TEST(a_socket_with_a_file_hears_it)
{
    listen_at(NULL);
    setenv("NOTIFY_SOCKET", path, 1);
    notify_open(&notify);
    ck_assert(notify_send(&notify, SPAN("READY=1\n")));
    expect_heard("READY=1\n");
}

TEST(a_socket_without_a_file_hears_it)
{
    char name[64];
    char address[65];
    (void)snprintf(name, sizeof(name), MANAGER_NAME, (int)getpid());
    (void)snprintf(address, sizeof(address), "@%s", name);
    listen_at(name);
    setenv("NOTIFY_SOCKET", address, 1);
    notify_open(&notify);
    ck_assert(notify_send(&notify, SPAN("READY=1\n")));
    expect_heard("READY=1\n");
}

TEST(nobody_has_to_listen)
{
    const char *const addresses[] = { NULL, "", "/", "notify", "vsock:2:1234" };
    for (size_t i = 0; i < COUNT_OF(addresses); i++) {
        if (addresses[i] != NULL) {
            setenv("NOTIFY_SOCKET", addresses[i], 1);
        }
        setenv("WATCHDOG_USEC", "1000000", 1);
        notify_open(&notify);
        ck_assert_msg(notify.socket == -1, "address %zu", i);
        ck_assert_uint_eq(notify.watchdog_ns, 0);
        ck_assert(!notify_send(&notify, SPAN("READY=1\n")));
    }
}

TEST(an_address_that_is_too_long_is_none)
{
    char address[sizeof(notify.address.sun_path) + 1];
    memset(address, '/', sizeof(address) - 1);
    address[sizeof(address) - 1] = '\0';
    setenv("NOTIFY_SOCKET", address, 1);
    notify_open(&notify);
    ck_assert_int_eq(notify.socket, -1);
}

TEST(who_has_gone_does_no_harm)
{
    listen_at(NULL);
    setenv("NOTIFY_SOCKET", path, 1);
    notify_open(&notify);
    (void)close(manager);
    manager = -1;
    ck_assert(!notify_send(&notify, SPAN("READY=1\n")));
}

TEST(who_does_not_read_is_not_waited_for)
{
    unsigned heard = 0;
    listen_at(NULL);
    setenv("NOTIFY_SOCKET", path, 1);
    notify_open(&notify);
    while (notify_send(&notify, SPAN("WATCHDOG=1\n"))) {
        heard++;
    }
    ck_assert_uint_gt(heard, 0);
    expect_heard("WATCHDOG=1\n");
    ck_assert(notify_send(&notify, SPAN("READY=1\n")));
}

TEST(programs_that_we_start_are_told_nothing)
{
    setenv("NOTIFY_SOCKET", path, 1);
    setenv("WATCHDOG_USEC", "1000000", 1);
    setenv("WATCHDOG_PID", "1", 1);
    notify_open(&notify);
    ck_assert_ptr_null(getenv("NOTIFY_SOCKET"));
    ck_assert_ptr_null(getenv("WATCHDOG_USEC"));
    ck_assert_ptr_null(getenv("WATCHDOG_PID"));
}

/* NULL: the variable is not there. "me": our process. */
static const struct {
    const char *limit;
    const char *pid;
    uint64_t watchdog_ns;
} watchdogs[] = {
    { "30000000", NULL, UINT64_C(30000000000) },
    { "30000000", "me", UINT64_C(30000000000) },
    { "30000000", "1", 0 },
    { "30000000", "we", 0 },
    { "0", NULL, 0 },
    { "-1", NULL, 0 },
    { "30s", NULL, 0 },
    { "18446744073709551615", NULL, 0 },
    { "18446744073709551616", NULL, 0 },
    { NULL, "me", 0 },
};

TEST_LOOP(the_watchdog_is_that_of_this_process, 0, COUNT_OF(watchdogs))
{
    char own[16];
    const char *pid = watchdogs[_i].pid;
    (void)snprintf(own, sizeof(own), "%d", (int)getpid());
    setenv("NOTIFY_SOCKET", path, 1);
    if (watchdogs[_i].limit != NULL) {
        setenv("WATCHDOG_USEC", watchdogs[_i].limit, 1);
    }
    if (pid != NULL) {
        setenv("WATCHDOG_PID", strcmp(pid, "me") == 0 ? own : pid, 1);
    }
    notify_open(&notify);
    ck_assert_uint_eq(notify.watchdog_ns, watchdogs[_i].watchdog_ns);
}
