/* SPDX-License-Identifier: Apache-2.0 */
/* test_whole_file.c - a file is written whole, and another one is replaced only on request. */
#include "host/system/whole_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <sys/stat.h>
#include <unistd.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

static char folder[32];
static char path[64];

static void
set_up(void)
{
    (void)strcpy(folder, "/tmp/mpreg-ctl-file-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(folder));
    (void)snprintf(path, sizeof(path), "%s/file", folder);
}

static void
tear_down(void)
{
    (void)unlink(path);
    ck_assert_int_eq(rmdir(folder), 0); /* nothing was left beside it */
}

TEST_FIXTURE(set_up, tear_down)

static void
expect_content(const char *want, mode_t mode)
{
    struct mem mem;
    struct buf text;
    struct stat status;
    mem_init(&mem, 65536);
    buf_init(&text, &mem, 4096);
    ck_assert(whole_file_read(path, &text));
    ck_assert(span_is(buf_span(&text), want));
    buf_destroy(&text);
    ck_assert_int_eq(stat(path, &status), 0);
    ck_assert_uint_eq(status.st_mode & 07777, mode);
}

TEST(a_new_file_has_its_text_and_mode)
{
    ck_assert(whole_file_write(path, SPAN("one"), 0640, false));
    expect_content("one", 0640);
}

TEST(an_existing_file_is_replaced_on_request_only)
{
    ck_assert(whole_file_write(path, SPAN("one"), 0600, false));
    ck_assert(!whole_file_write(path, SPAN("two"), 0600, false));
    ck_assert_int_eq(errno, EEXIST);
    expect_content("one", 0600);
    ck_assert(whole_file_write(path, SPAN("two"), 0644, true));
    expect_content("two", 0644);
}

TEST(a_missing_folder_is_named_by_errno)
{
    ck_assert(!whole_file_write("/tmp/mpreg-no-such-folder/file", SPAN("one"), 0600, true));
    ck_assert_int_eq(errno, ENOENT);
}

TEST(a_file_may_fill_the_buffer_but_not_exceed_it)
{
    static const uint8_t bytes[40000] = { [39999] = 7 };
    struct mem mem;
    struct buf text;
    mem_init(&mem, SIZE_MAX);
    ck_assert(whole_file_write(path, span_from(bytes, sizeof(bytes)), 0600, false));
    buf_init(&text, &mem, sizeof(bytes));
    ck_assert(whole_file_read(path, &text));
    ck_assert(span_equal(buf_span(&text), span_from(bytes, sizeof(bytes))));
    buf_destroy(&text);
    buf_init(&text, &mem, sizeof(bytes) - 1);
    ck_assert(!whole_file_read(path, &text));
    ck_assert_int_eq(errno, EFBIG);
    ck_assert_uint_eq(text.size, sizeof(bytes) - 1);
    buf_reset(&text);
    ck_assert(!whole_file_read(folder, &text));
    ck_assert_int_eq(errno, EISDIR);
    buf_destroy(&text);
}
