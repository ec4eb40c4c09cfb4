/* SPDX-License-Identifier: Apache-2.0 */
/* test_line_file.c - a full disk damages no later line. */
#include "state/line_file.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include <sched.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/support/test.h"

static char path[64];

static void
set_up(void)
{
    strcpy(path, "/tmp/test_line_file.XXXXXX");
    ck_assert_int_eq(close(mkstemp(path)), 0);
}

static void
tear_down(void)
{
    ck_assert_int_eq(unlink(path), 0);
}

TEST_FIXTURE(set_up, tear_down)

/* One process, whose files cannot grow beyond `room` bytes. Check writes to a file too, so nothing is asserted meanwhile. */
static void
run_with(struct span first, struct span second, rlim_t room)
{
    struct rlimit before;
    ck_assert_int_eq(getrlimit(RLIMIT_FSIZE, &before), 0);
    (void)signal(SIGXFSZ, SIG_IGN);
    (void)setrlimit(RLIMIT_FSIZE, &(struct rlimit){ room, before.rlim_max });
    struct line_file *file = line_file_create(path);
    line_file_put(file, first);
    line_file_put(file, second);
    line_file_free(file);
    (void)setrlimit(RLIMIT_FSIZE, &before);
}

static void
expect_text(const char *expected)
{
    char text[64] = "";
    FILE *file = fopen(path, "r");
    ck_assert_ptr_nonnull(file);
    ck_assert_uint_lt(fread(text, 1, sizeof(text) - 1, file), sizeof(text) - 1);
    ck_assert_int_eq(fclose(file), 0);
    ck_assert_str_eq(text, expected);
}

TEST(a_line_that_fits_only_in_part_is_taken_back)
{
    run_with(SPAN("one\n"), SPAN("two\n"), 6);
    expect_text("one\n");
    run_with(SPAN("three\n"), SPAN("four\n"), 60);
    expect_text("one\nthree\nfour\n");
}

TEST(a_torn_line_of_an_earlier_process_is_ended)
{
    FILE *file = fopen(path, "w");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_ge(fputs("one\ntw", file), 0);
    ck_assert_int_eq(fclose(file), 0);
    run_with(SPAN("three\n"), SPAN("four\n"), 60);
    expect_text("one\ntw\nthree\nfour\n");
}

TEST(the_fault_of_a_file_ends_with_the_move_to_another)
{
    struct line_file *file = line_file_create("/dev/full");
    line_file_put(file, SPAN("one\n"));
    while (line_file_status(file).dropped == 0) {
        (void)sched_yield();
    }
    line_file_move(file, "/dev/full");
    struct line_file_status status = line_file_status(file);
    ck_assert_str_eq(status.fault.text, "/dev/full: No space left on device");
    line_file_move(file, path);
    status = line_file_status(file);
    ck_assert_str_eq(status.fault.text, "");
    line_file_free(file);
}
