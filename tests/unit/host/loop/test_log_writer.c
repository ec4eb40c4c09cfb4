/* SPDX-License-Identifier: Apache-2.0 */
/* test_log_writer.c - nobody waits for who reads the log, and what is missing is said where it is missing. */
#include "host/loop/log_writer.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define LONG_NS (60 * SEC_NS)

/* Writers stay as long as the process: one for each test that may run in it. */
static struct log_writer writers[6];

struct desk {
    struct log_writer *writer;
    int ends[2];
    char *text;
    size_t size;
};

static void
desk_open(struct desk *desk, unsigned test)
{
    *desk = (struct desk){ .writer = &writers[test] };
    ck_assert_int_eq(pipe2(desk->ends, O_CLOEXEC), 0);
    ck_assert(log_writer_open(desk->writer, desk->ends[1], LOG_SINK_TEXT));
}

static void
put(struct desk *desk, unsigned number)
{
    char line[128];
    int size = snprintf(line, sizeof(line), "line %u %0100u\n", number, number);
    log_writer_put(desk->writer, span_from(line, (size_t)size));
}

/* Read until there are `count` lines. */
static void
read_lines(struct desk *desk, size_t count)
{
    size_t lines = 0;
    while (lines < count) {
        desk->text = realloc(desk->text, desk->size + 65537);
        ck_assert_ptr_nonnull(desk->text);
        ssize_t size = read(desk->ends[0], &desk->text[desk->size], 65536);
        ck_assert_int_gt(size, 0);
        for (size_t i = 0; i < (size_t)size; i++) {
            lines += desk->text[desk->size + i] == '\n';
        }
        desk->size += (size_t)size;
        desk->text[desk->size] = '\0';
    }
}

static void
desk_close(struct desk *desk)
{
    ck_assert(log_writer_close(desk->writer, LONG_NS));
    (void)close(desk->ends[0]);
    (void)close(desk->ends[1]);
    free(desk->text);
}

TEST(lines_come_whole_and_in_order)
{
    struct desk desk;
    desk_open(&desk, 0);
    for (unsigned i = 0; i < 3000; i++) {
        put(&desk, i);
    }
    read_lines(&desk, 3000);
    const char *at = desk.text;
    for (unsigned i = 0; i < 3000; i++) {
        char want[32];
        int size = snprintf(want, sizeof(want), "line %u ", i);
        ck_assert_int_eq(strncmp(at, want, (size_t)size), 0);
        at = strchr(at, '\n') + 1;
    }
    ck_assert_uint_eq(log_writer_dropped(desk.writer), 0);
    desk_close(&desk);
}

/* One line that the pipe cannot take. A thread that changed buffers while lines are dropped would leave two gaps. */
static void
block_thread(struct desk *desk)
{
    static char line[128 * 1024];
    struct pollfd begun = { .fd = desk->ends[0], .events = POLLIN };
    (void)fcntl(desk->ends[1], F_SETPIPE_SZ, 1);
    memset(line, 'x', sizeof(line));
    line[sizeof(line) - 1] = '\n';
    log_writer_put(desk->writer, span_from(line, sizeof(line)));
    ck_assert_int_eq(poll(&begun, 1, -1), 1);
}

/* Without the thread, the first 64 KiB would already stop the test. */
TEST(nobody_waits_for_the_reader_and_lost_lines_are_counted)
{
    struct desk desk;
    unsigned count = 1;
    desk_open(&desk, 1);
    block_thread(&desk);
    while (log_writer_dropped(desk.writer) < 1000) {
        put(&desk, count++);
    }
    uint64_t dropped = log_writer_dropped(desk.writer);
    read_lines(&desk, count - dropped + 1);
    char want[64];
    (void)snprintf(want, sizeof(want), "log.dropped lines=%llu ", (unsigned long long)dropped);
    const char *notice = strstr(desk.text, "log.dropped");
    ck_assert_ptr_nonnull(notice);
    ck_assert_int_eq(strncmp(notice, want, strlen(want)), 0);
    ck_assert_ptr_eq(strchr(notice, '\n') + 1, &desk.text[desk.size]); /* the last one */

    put(&desk, count);
    read_lines(&desk, 1);
    ck_assert_uint_eq(log_writer_dropped(desk.writer), dropped);
    desk_close(&desk);
}

TEST(the_end_does_not_wait_for_ever)
{
    struct desk desk;
    desk_open(&desk, 2);
    for (unsigned i = 0; i < 5000; i++) {
        put(&desk, i);
    }
    ck_assert(!log_writer_close(desk.writer, 10 * MS_NS));
    read_lines(&desk, 5000);
    desk_close(&desk);
}

TEST(what_is_left_is_written_at_the_end)
{
    struct desk desk;
    desk_open(&desk, 3);
    for (unsigned i = 0; i < 100; i++) {
        put(&desk, i);
    }
    ck_assert(log_writer_close(desk.writer, LONG_NS));
    read_lines(&desk, 100);
    desk_close(&desk);
}

TEST(lines_without_a_reader_are_lost_and_counted)
{
    struct desk desk;
    (void)signal(SIGPIPE, SIG_IGN);
    desk_open(&desk, 4);
    (void)close(desk.ends[0]);
    put(&desk, 1);
    put(&desk, 2);
    ck_assert(log_writer_close(desk.writer, LONG_NS));
    ck_assert_uint_eq(log_writer_dropped(desk.writer), 2);
    (void)close(desk.ends[1]);
}

TEST(a_descriptor_that_does_not_block_loses_nothing)
{
    struct desk desk;
    desk_open(&desk, 5);
    ck_assert_int_eq(fcntl(desk.ends[1], F_SETFL, O_NONBLOCK), 0);
    for (unsigned i = 0; i < 5000; i++) {
        put(&desk, i);
    }
    read_lines(&desk, 5000);
    ck_assert_uint_eq(log_writer_dropped(desk.writer), 0);
    desk_close(&desk);
}
