/* SPDX-License-Identifier: Apache-2.0 */
/* test_decode.c - what a byte order mark says, and nothing is guessed without one. */
#include <stdlib.h>

#include "base/decode.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define TEXT(text_)                                                                                \
    {                                                                                              \
        (const uint8_t *)(text_), sizeof(text_) - 1                                                \
    }

static const struct decode_case {
    const char *name;
    struct span text;
    const char *want;
} cases[] = {
    { "nothing", TEXT(""), "" },
    { "no mark", TEXT("caf\xc3\xa9"), "caf\xc3\xa9" },
    { "not UTF-8, and no mark", TEXT("caf\xe9"), "caf\xe9" },
    { "the mark of UTF-8", TEXT("\xef\xbb\xbfx"), "x" },
    { "one mark is taken", TEXT("\xef\xbb\xbf\xef\xbb\xbfx"), "\xef\xbb\xbfx" },
    { "little end first", TEXT("\xff\xfex\0\xe9\0"), "x\xc3\xa9" },
    { "big end first", TEXT("\xfe\xff\0x\0\xe9"), "x\xc3\xa9" },
    { "only a mark", TEXT("\xff\xfe"), "" },
    { "a character of two units", TEXT("\xff\xfe\x34\xd8\x1e\xdd"), "\xf0\x9d\x84\x9e" },
    { "halves of it", TEXT("\xff\xfe\x1e\xdd\x34\xd8"), "\xff\xfe\x1e\xdd\x34\xd8" },
    { "half a unit", TEXT("\xff\xfexyz"), "\xff\xfexyz" },
};

TEST_LOOP(text_is_utf8_without_a_mark, 0, COUNT_OF(cases))
{
    const struct decode_case *c = &cases[_i];
    struct mem mem;
    struct buf out;
    mem_init(&mem, 1024);
    buf_init(&out, &mem, 1024);
    struct span got = decode_text(c->text, &out);
    ck_assert_msg(span_is(got, c->want), "%s: got %.*s", c->name, SPAN_ARGS(got));
    buf_destroy(&out);
}

TEST(too_little_room_is_told)
{
    struct mem mem;
    struct buf out;
    mem_init(&mem, 1024);
    buf_init(&out, &mem, 2);
    struct span got = decode_text(SPAN("\xff\xfex\0y\0z\0"), &out);
    ck_assert_ptr_null(got.data);
    ck_assert(out.overflowed);
    buf_destroy(&out);
}
