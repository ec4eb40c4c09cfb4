/* SPDX-License-Identifier: Apache-2.0 */
/* test_http_chunks.c - bodies in chunks, as clients and proxies write them, and as nobody should. */
#include <stdlib.h>

#include "host/http/http_chunks.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define HEAD     "head"
#define ROOM_MAX 20u

static const struct {
    const char *name;
    const char *text;
    enum http_chunks_result result;
    const char *left; /* in the buffer */
} bodies[] = {
    { "nothing", "0\r\n\r\n", HTTP_CHUNKS_WHOLE, "" },
    { "two", "3\r\nabc\r\n1\r\nd\r\n0\r\n\r\n", HTTP_CHUNKS_WHOLE, "abcd" },
    { "as much as may be", "14\r\nabcdefghijklmnopqrst\r\n0\r\n\r\n", HTTP_CHUNKS_WHOLE,
        "abcdefghijklmnopqrst" },
    { "digits in both cases", "a\r\n0123456789\r\nA\r\n0123456789\r\n0\r\n\r\n", HTTP_CHUNKS_WHOLE,
        "01234567890123456789" },
    { "zeros first", "0003\r\nabc\r\n000\r\n\r\n", HTTP_CHUNKS_WHOLE, "abc" },
    { "extensions", "3;a=\"b c\";d\r\nabc\r\n0 ; e\r\n\r\n", HTTP_CHUNKS_WHOLE, "abc" },
    { "trailers", "3\r\nabc\r\n0\r\nDigest: x\r\nA: b\r\n\r\n", HTTP_CHUNKS_WHOLE, "abc" },
    { "the next request", "3\r\nabc\r\n0\r\n\r\nGET /", HTTP_CHUNKS_WHOLE, "abcGET /" },
    { "line ends as data", "4\r\n\r\n\r\n\r\n0\r\n\r\n", HTTP_CHUNKS_WHOLE, "\r\n\r\n" },
    { "no end", "3\r\nabc\r\n0\r\n", HTTP_CHUNKS_PART, "abc" },
    { "half a chunk", "3\r\nab", HTTP_CHUNKS_PART, "ab" },
    { "one byte too much", "15\r\n", HTTP_CHUNKS_TOO_LARGE, "" },
    { "too much together", "14\r\nabcdefghijklmnopqrst\r\n1\r\n", HTTP_CHUNKS_TOO_LARGE, NULL },
    { "a size that would wrap", "10000000000000003\r\nabc", HTTP_CHUNKS_TOO_LARGE, NULL },
    { "no size", "\r\nabc", HTTP_CHUNKS_MALFORMED, NULL },
    { "a sign", "+3\r\nabc", HTTP_CHUNKS_MALFORMED, NULL },
    { "another notation", "0x3\r\nabc", HTTP_CHUNKS_MALFORMED, NULL },
    { "a bare line feed behind the size", "3\nabc", HTTP_CHUNKS_MALFORMED, NULL },
    { "a bare line feed behind the data", "3\r\nabc\n0\r\n\r\n", HTTP_CHUNKS_MALFORMED, NULL },
    { "a bare carriage return", "3\rabc", HTTP_CHUNKS_MALFORMED, NULL },
    { "more data than was said", "3\r\nabcd\r\n", HTTP_CHUNKS_MALFORMED, NULL },
    { "a line feed in an extension", "3;a\nb\r\nabc", HTTP_CHUNKS_MALFORMED, NULL },
    { "a line feed in a trailer", "0\r\na: b\n\r\n", HTTP_CHUNKS_MALFORMED, NULL },
};

static struct mem mem;

static void
begin(struct buf *in, struct http_chunks *chunks)
{
    mem_init(&mem, SIZE_MAX);
    buf_init(in, &mem, SIZE_MAX);
    buf_add_text(in, HEAD);
    http_chunks_begin(chunks, in->size, ROOM_MAX);
}

TEST_LOOP(bodies_are_read_at_once_and_byte_by_byte, 0, COUNT_OF(bodies))
{
    struct span text = span_from_text(bodies[_i].text);
    for (size_t step = 1; step <= text.size; step += text.size > 1 ? text.size - 1 : 1) {
        struct buf in;
        struct http_chunks chunks;
        begin(&in, &chunks);
        enum http_chunks_result result = HTTP_CHUNKS_PART;
        for (size_t at = 0; at < text.size; at += step) {
            buf_add(&in, span_part(text, at, step));
            if (result == HTTP_CHUNKS_PART) {
                result = http_chunks_read(&chunks, &in);
            }
        }
        ck_assert_msg(result == bodies[_i].result, "%s: got %d", bodies[_i].name, (int)result);
        if (bodies[_i].left != NULL && result <= HTTP_CHUNKS_PART) {
            ck_assert(span_is(span_part(buf_span(&in), 0, 4), HEAD));
            ck_assert_msg(span_is(span_after(buf_span(&in), 4), bodies[_i].left), "%s: got '%.*s'",
                bodies[_i].name, SPAN_ARGS(buf_span(&in)));
        }
        buf_destroy(&in);
    }
}

TEST(what_has_no_meaning_is_bounded)
{
    static const char *const begins[] = { "0;", "0\r\n", "" };
    static const char *const more[] = { "aaaa", "a:b\r\n", "0000" };
    for (size_t i = 0; i < COUNT_OF(begins); i++) {
        struct buf in;
        struct http_chunks chunks;
        enum http_chunks_result result = HTTP_CHUNKS_PART;
        size_t count = 0;
        begin(&in, &chunks);
        buf_add_text(&in, begins[i]);
        while (result == HTTP_CHUNKS_PART) {
            buf_add_text(&in, more[i]);
            result = http_chunks_read(&chunks, &in);
            ck_assert_uint_le(in.size, 4 + strlen(more[i]));
            ck_assert_uint_le(++count, HTTP_CHUNKS_REST_MAX);
        }
        ck_assert_int_eq(result, HTTP_CHUNKS_TOO_LARGE);
        buf_destroy(&in);
    }
}
