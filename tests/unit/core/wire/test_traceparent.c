/* SPDX-License-Identifier: Apache-2.0 */
/* test_traceparent.c - what W3C Trace Context takes for a traceparent, and what not. */
#include "core/wire/traceparent.h"

#include <stdlib.h>

#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define ID     "0af7651916cd43dd8448eb211c80319c"
#define PARENT "b7ad6b7169203331"

static const struct {
    const char *text;
    bool valid;
    bool sampled;
} texts[] = {
    { "00-" ID "-" PARENT "-01", true, true },
    { "00-" ID "-" PARENT "-00", true, false },
    { "00-" ID "-" PARENT "-fe", true, false },
    { "01-" ID "-" PARENT "-01", true, true },
    { "01-" ID "-" PARENT "-01-what-comes", true, true },
    { "01-" ID "-" PARENT "-01what-comes", false, false },
    { "00-" ID "-" PARENT "-01-what-comes", false, false },
    { "ff-" ID "-" PARENT "-01", false, false },
    { "00-00000000000000000000000000000000-" PARENT "-01", false, false },
    { "00-" ID "-0000000000000000-01", false, false },
    { "00-0AF7651916CD43DD8448EB211C80319C-" PARENT "-01", false, false },
    { "00-" ID "-" PARENT "-1", false, false },
    { "00_" ID "-" PARENT "-01", false, false },
    { "00-" ID "_" PARENT "-01", false, false },
    { "00-" ID "-" PARENT "_01", false, false },
    { "00-" ID "-" PARENT "-0x", false, false },
    { "", false, false },
};

TEST_LOOP(only_well_formed_texts_are_one, 0, (int)(sizeof(texts) / sizeof(texts[0])))
{
    struct span text = span_from_text(texts[_i].text);
    struct traceparent read = traceparent_read(text);
    ck_assert_uint_eq(read.text.size, texts[_i].valid ? 55 : 0);
    ck_assert_uint_eq(read.id.size, texts[_i].valid ? TRACE_ID_SIZE : 0);
    ck_assert_int_eq(read.sampled, texts[_i].sampled);
    ck_assert(!texts[_i].valid || span_is(read.id, ID));
}
