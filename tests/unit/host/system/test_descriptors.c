/* SPDX-License-Identifier: Apache-2.0 */
/* test_descriptors.c - descriptors that are missing at the start, and the last ones below the limit. */
#include "host/system/descriptors.h"

#include <stdlib.h>
#include <string.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

/* Everything here changes what belongs to the whole process: a child does it, and exits with 0 if all was right. */
static void
run_in_child(bool (*test)(void))
{
    int status = -1;
    pid_t child = fork();
    ck_assert_int_ge(child, 0);
    if (child == 0) {
        _exit(test() ? 0 : 1);
    }
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
}

static bool
is_null_device(int descriptor)
{
    struct stat there;
    struct stat null;
    return fstat(descriptor, &there) == 0 && stat("/dev/null", &null) == 0 &&
           there.st_rdev == null.st_rdev && S_ISCHR(there.st_mode);
}

static bool
closed_ones_are_replaced(void)
{
    (void)close(0);
    (void)close(1);
    (void)close(2);
    descriptors_fill_standard();
    bool filled = is_null_device(0) && is_null_device(1) && is_null_device(2);
    int next = open("/dev/null", O_RDONLY);
    return filled && next > 2 && write(2, "x", 1) == 1;
}

static bool
open_ones_stay(void)
{
    int ends[2];
    char byte = 0;
    if (pipe(ends) != 0 || dup2(ends[1], 1) != 1) {
        return false;
    }
    (void)close(0);
    descriptors_fill_standard();
    return is_null_device(0) && write(1, "x", 1) == 1 && read(ends[0], &byte, 1) == 1;
}

TEST(standard_descriptors_are_always_there)
{
    run_in_child(closed_ones_are_replaced);
    run_in_child(open_ones_stay);
}

static bool
limit_is_raised_for_us_alone(void)
{
    struct rlimit limit;
    struct rlimit raised;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return false;
    }
    limit.rlim_cur = 64;
    rlim_t want = limit.rlim_max < DESCRIPTORS_MAX ? limit.rlim_max : DESCRIPTORS_MAX;
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return false;
    }
    descriptors_raise_limit();
    if (getrlimit(RLIMIT_NOFILE, &raised) != 0 || raised.rlim_cur != want ||
        raised.rlim_max != limit.rlim_max) {
        return false;
    }
    descriptors_restore_limit(getpid()); /* as for a program that we have started */
    return getrlimit(RLIMIT_NOFILE, &raised) == 0 && raised.rlim_cur == 64;
}

TEST(the_limit_is_raised_and_given_back)
{
    run_in_child(limit_is_raised_for_us_alone);
}

static bool
last_numbers_are_kept(void)
{
    const struct rlimit limit = { .rlim_cur = 100, .rlim_max = 100 };
    return setrlimit(RLIMIT_NOFILE, &limit) == 0 && !descriptors_are_short(67, 32) &&
           descriptors_are_short(68, 32) && !descriptors_are_short(68, 16) &&
           descriptors_are_short(84, 16);
}

TEST(the_last_numbers_are_not_for_everybody)
{
    run_in_child(last_numbers_are_kept);
}

/* With every descriptor in use, who knocks is taken and closed: it sees the end at once. */
static bool
one_is_refused_at_the_limit(void)
{
    const struct rlimit limit = { .rlim_cur = 40, .rlim_max = 40 };
    struct sockaddr_in address = { .sin_family = AF_INET,
        .sin_addr = { .s_addr = htonl(INADDR_LOOPBACK) } };
    socklen_t size = sizeof(address);
    char byte = 0;
    int listening = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    int knocking = socket(AF_INET, SOCK_STREAM, 0);
    if (setrlimit(RLIMIT_NOFILE, &limit) != 0) {
        return false;
    }
    descriptors_raise_limit(); /* keeps one */
    bool listens = bind(listening, (struct sockaddr *)&address, size) == 0 &&
                   listen(listening, 4) == 0 &&
                   getsockname(listening, (struct sockaddr *)&address, &size) == 0;
    while (open("/dev/null", O_RDONLY) >= 0) {
    }
    bool nobody = !descriptors_refuse_one(listening);
    return listens && nobody && connect(knocking, (struct sockaddr *)&address, size) == 0 &&
           descriptors_refuse_one(listening) && read(knocking, &byte, 1) <= 0 &&
           !descriptors_refuse_one(listening);
}

TEST(at_the_limit_one_can_still_be_refused)
{
    run_in_child(one_is_refused_at_the_limit);
}
