/* SPDX-License-Identifier: Apache-2.0 */
/* test_handover.c - connections pass through a child to the next process, once. */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/instant.h"
#include "host/system/handover.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

/* Longer than a test may take. */
#define FOR_EVER_NS (3600 * SEC_NS)
/* More than a socket holds. */
#define UNREAD_SIZE ((size_t)3 * 1024 * 1024)

static struct mem mem;
static struct handover old;
static struct handover next;
static int far_end;

/* `old` listens and has one connection, whose peer is `far_end`. */
static void
begin(uint64_t keep_ns)
{
    char name[32];
    int ends[2];
    (void)snprintf(name, sizeof(name), "test %d", (int)getpid());
    mem_init(&mem, SIZE_MAX);
    handover_init(&old, &mem, span_from_text(name));
    handover_init(&next, &mem, span_from_text(name));
    ck_assert(handover_listen(&old));
    ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    ck_assert_int_eq(fcntl(ends[0], F_SETFD, FD_CLOEXEC), 0);
    far_end = ends[1]; /* inheritable, so the child must close it */
    struct handover_connection *connection = handover_add(&old, ends[0]);
    buf_add_text(&connection->note, "note");
    memset(buf_reserve(&connection->unread, UNREAD_SIZE), 'x', UNREAD_SIZE);
    buf_commit(&connection->unread, UNREAD_SIZE);
    old.keep_ns = keep_ns;
}

/* The child exits with 1 if the connection is left over. */
static void
fork_child(bool gets_term)
{
    if (handover_fork(&old)) {
        if (gets_term) {
            (void)raise(SIGTERM);
        }
        handover_serve(&old);
        _exit(handover_first(&old) != NULL);
    }
    handover_destroy(&old);
}

static void
expect_child(int code)
{
    int status = 0;
    ck_assert_int_gt(wait(&status), 0);
    ck_assert(WIFEXITED(status));
    ck_assert_int_eq(WEXITSTATUS(status), code);
    handover_fetch(&next);
    ck_assert_ptr_null(handover_first(&next));
    handover_destroy(&next);
    ck_assert_uint_eq(mem.used, 0);
}

TEST(the_next_process_gets_the_connection_and_its_bytes)
{
    char byte = 0;
    begin(FOR_EVER_NS);
    fork_child(false);
    ck_assert_int_eq(write(far_end, "y", 1), 1);
    handover_fetch(&next);
    struct handover_connection *connection = handover_first(&next);
    ck_assert_ptr_nonnull(connection);
    ck_assert(span_is(buf_span(&connection->note), "note"));
    ck_assert_uint_eq(connection->unread.size, UNREAD_SIZE);
    ck_assert_int_eq(connection->unread.data[UNREAD_SIZE - 1], 'x');
    ck_assert_int_eq(read(connection->descriptor, &byte, 1), 1);
    ck_assert_int_eq(byte, 'y');
    handover_remove(&next, connection);
    expect_child(0);
}

TEST(the_child_stops_waiting_when_the_time_is_over)
{
    begin(MS_NS);
    fork_child(false);
    expect_child(1);
}

TEST(the_child_stops_waiting_on_term)
{
    begin(FOR_EVER_NS);
    fork_child(true);
    expect_child(1);
}

TEST(a_connection_that_its_peer_closes_is_dropped)
{
    begin(FOR_EVER_NS);
    fork_child(false);
    ck_assert_int_eq(close(far_end), 0);
    expect_child(0);
}

/* As a thread that still runs holds the lock of state_dir, at a low or a high descriptor. */
TEST_LOOP(the_child_keeps_no_lock_of_its_parent, 0, 2)
{
    char folder[] = "/tmp/test_handover.XXXXXX";
    ck_assert_ptr_nonnull(mkdtemp(folder));
    int opened = open(folder, O_RDONLY | O_CLOEXEC);
    int lock = fcntl(opened, F_DUPFD_CLOEXEC, _i == 0 ? 0 : 1000);
    ck_assert_int_eq(close(opened), 0);
    ck_assert_int_eq(flock(lock, LOCK_EX | LOCK_NB), 0);
    begin(FOR_EVER_NS);
    fork_child(false);
    ck_assert_int_eq(close(lock), 0);
    lock = open(folder, O_RDONLY | O_CLOEXEC);
    int locked = flock(lock, LOCK_EX | LOCK_NB);
    ck_assert_int_eq(rmdir(folder), 0);
    ck_assert_int_eq(close(far_end), 0);
    expect_child(0);
    ck_assert_int_eq(locked, 0);
}

TEST(a_name_has_one_listener_and_no_child_starts_without_it)
{
    struct handover other;
    begin(FOR_EVER_NS);
    ck_assert(!handover_listen(&next));
    ck_assert_ptr_nonnull(handover_add(&next, far_end));
    ck_assert(!handover_fork(&next));
    handover_init(&other, &mem, SPAN("another name"));
    handover_fetch(&other);
    ck_assert_ptr_null(handover_first(&other));
    handover_destroy(&old);
    handover_destroy(&next);
}

/* Only root can be a second user. */
TEST_IF(another_user_gets_nothing, geteuid() == 0)
{
    begin(FOR_EVER_NS);
    fork_child(false);
    pid_t stranger = fork();
    if (stranger == 0) {
        char byte;
        int channel = setuid(65534) == 0 ? socket(AF_UNIX, SOCK_STREAM, 0) : -1;
        _exit(connect(channel, (const struct sockaddr *)&next.address, next.address_size) != 0 ||
              read(channel, &byte, 1) != 0);
    }
    int status = -1;
    ck_assert_int_eq(waitpid(stranger, &status, 0), stranger);
    ck_assert_int_eq(status, 0);
    handover_fetch(&next);
    ck_assert_ptr_nonnull(handover_first(&next));
    handover_destroy(&next);
    expect_child(0);
}

TEST(a_daemon_that_init_has_adopted_ends_no_container)
{
    ck_assert(!handover_ends_container(1200, 1, false));
    ck_assert(!handover_ends_container(40, 1, true));
    ck_assert(!handover_ends_container(9, 7, false));
    ck_assert(handover_ends_container(7, 1, false));
    ck_assert(handover_ends_container(1, 0, false));
}
