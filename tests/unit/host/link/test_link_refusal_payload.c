/* SPDX-License-Identifier: Apache-2.0 */
/* test_link_refusal_payload.c - the payload of REFUSED (host/link/link_refusal.h): written, read, and misread by nobody. */
#include <stdlib.h>
#include <string.h>

#include "base/instant.h"
#include "host/link/link_refusal.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

/* The zero byte, tag, size. */
#define RETRY_AFTER_HEAD "\0\x01\0\0\0\x08"

TEST_LOOP(what_is_written_is_read, 0, 8)
{
    static const uint64_t pauses_ns[] = { 0, 1, 30 * SEC_NS, UINT64_MAX };
    uint8_t place[LINK_REFUSAL_MAX];
    const struct link_refusal refusal = {
        .text = _i % 2 == 0 ? SPAN("no: gr\xc3\xbc\xc3\x9f") : SPAN_NONE,
        .retry_after_ns = pauses_ns[_i / 2],
    };
    size_t size = link_refusal_write(place, &refusal);
    ck_assert_uint_le(size, sizeof(place));
    struct link_refusal read = link_refusal_read(span_from(place, size));
    ck_assert(span_equal(read.text, refusal.text));
    ck_assert_uint_eq(read.retry_after_ns, refusal.retry_after_ns);
}

TEST(long_text_is_cut_and_the_pause_is_not)
{
    uint8_t place[LINK_REFUSAL_MAX];
    char text[2 * LINK_REFUSAL_MAX];
    memset(text, 'x', sizeof(text));
    struct link_refusal refusal = { .text = span_from(text, sizeof(text)), .retry_after_ns = 7 };
    ck_assert_uint_eq(link_refusal_write(place, &refusal), sizeof(place));
    struct link_refusal read = link_refusal_read(span_from(place, sizeof(place)));
    ck_assert_uint_eq(read.retry_after_ns, 7);
    ck_assert_uint_gt(read.text.size, 200);
    refusal.retry_after_ns = 0;
    ck_assert_uint_eq(link_refusal_write(place, &refusal), sizeof(place));
    ck_assert_uint_eq(link_refusal_read(span_from(place, sizeof(place))).text.size, sizeof(place));
}

#define BYTES(literal_)                                                                            \
    {                                                                                              \
        (const uint8_t *)(literal_), sizeof(literal_) - 1                                          \
    }

static const struct payload_case {
    const char *name;
    struct span payload;
    size_t text_size;
    uint64_t retry_after_ns;
} payload_cases[] = {
    { "nothing", { NULL, 0 }, 0, 0 },
    { "a text alone", BYTES("because"), 7, 0 },
    { "a text and nothing behind it", BYTES("because\0"), 7, 0 },
    { "a pause without a text", BYTES(RETRY_AFTER_HEAD "\0\0\0\0\0\0\0\x09"), 0, 9 },
    { "behind a field that nobody knows",
        BYTES("no\0\xff\0\0\0\x02xy\x01\0\0\0\x08\0\0\0\0\0\0\1\0"), 2, 256 },
    { "before a field that is cut", BYTES(RETRY_AFTER_HEAD "\0\0\0\0\0\0\0\x09\x07\0"), 0, 9 },
    { "cut in its value", BYTES(RETRY_AFTER_HEAD "\0\0\0\0\0\0\0"), 0, 0 },
    { "of four bytes", BYTES("\0\x01\0\0\0\x04\0\0\0\x09"), 0, 0 },
    { "a field of 4 GiB", BYTES("\0\x01\xff\xff\xff\xff"), 0, 0 },
};

TEST_LOOP(any_bytes_are_read, 0, COUNT_OF(payload_cases))
{
    const struct payload_case *c = &payload_cases[_i];
    struct link_refusal read = link_refusal_read(c->payload);
    ck_assert_msg(read.text.size == c->text_size, "%s: %zu bytes of text", c->name, read.text.size);
    ck_assert_msg(read.retry_after_ns == c->retry_after_ns, "%s: %lu ns", c->name,
        (unsigned long)read.retry_after_ns);
}

static const struct {
    const char *name;
    struct span payload;
    enum conn_cause cause;
} cause_cases[] = {
    { "no code", BYTES("it has expired"), CONN_CAUSE_OTHER },
    { "a code", BYTES("it has expired\0\2\0\0\0\x08\0\0\0\0\0\0\0\6"), CONN_CAUSE_NO_ACCEPT },
    { "a later code", BYTES("it has expired\0\2\0\0\0\x08\1\0\0\0\0\0\0\6"), CONN_CAUSE_OTHER },
};

TEST_LOOP(only_the_code_gives_the_cause, 0, COUNT_OF(cause_cases))
{
    uint8_t place[LINK_REFUSAL_MAX];
    const struct link_refusal read = link_refusal_read(cause_cases[_i].payload);
    ck_assert_msg(link_refusal_cause(&read) == cause_cases[_i].cause, "%s", cause_cases[_i].name);
    ck_assert(
        span_equal(span_from(place, link_refusal_write(place, &read)), cause_cases[_i].payload));
}
