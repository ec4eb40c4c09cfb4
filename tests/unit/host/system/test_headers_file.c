/* SPDX-License-Identifier: Apache-2.0 */
/* test_headers_file.c - files of secret headers, as people write them. */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "host/system/headers_file.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

/* The lines of a file with this text, or why it is refused. */
static const char *
read_text(const char *text)
{
    static char lines[HEADERS_FILE_SIZE_MAX + 1];
    static struct reason reason;
    char path[] = "/tmp/mpreg-headers-XXXXXX";
    int file = mkstemp(path);
    ck_assert(file >= 0 && dprintf(file, "%s", text) >= 0 && close(file) == 0);
    bool is_read = headers_file_read(path, lines, &reason);
    ck_assert_int_eq(unlink(path), 0);
    return is_read ? lines : reason.text;
}

static const char *const rows[][2] = {
    { "A: b:c #d", "A: b:c #d\r\n" },
    { "\xef\xbb\xbf# note\r\n\r\n A :b \r\nC:\td\r\n", "A: b\r\nC: d\r\n" },
    { "A: b\rC: d\r", "A: b\r\nC: d\r\n" },
    { "", "the file has no header" },
    { "A: b\nsecret\n", "line 2 is not of the form 'Name: value'" },
    { "A:\n", "line 1 is not of the form 'Name: value'" },
    { "A: b\rC: d\n", "line 1 has a character that is not printable ASCII" },
    { "HOST: b\n", "line 1 sets a header that belongs to the WebSocket upgrade" },
};

TEST_LOOP(a_file_gives_its_headers_or_names_the_wrong_line, 0, COUNT_OF(rows))
{
    ck_assert_str_eq(read_text(rows[_i][0]), rows[_i][1]);
}

TEST(the_headers_have_a_limit)
{
    char text[HEADERS_FILE_SIZE_MAX] = "A: ";
    memset(&text[3], 'b', sizeof(text) - 5);
    ck_assert_uint_eq(strlen(read_text(text)), HEADERS_FILE_SIZE_MAX);
    text[sizeof(text) - 2] = 'b';
    ck_assert_str_eq(read_text(text), "the headers are longer than 8192 bytes");
}
