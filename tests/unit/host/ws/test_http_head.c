/* SPDX-License-Identifier: Apache-2.0 */
/* test_http_head.c - heads of requests, as clients, proxies and attackers write them. */
#include <stdlib.h>

#include "host/ws/http_head.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define GET  "GET / HTTP/1.1\r\n"
#define HOST "Host: h\r\n"
#define END  "\r\n"

static const struct {
    const char *name;
    const char *text;
    enum http_head_result result;
} heads[] = {
    { "smallest", GET HOST END, HTTP_HEAD_OK },
    { "bare line feeds", "GET / HTTP/1.1\nHost: h\n\n", HTTP_HEAD_OK },
    { "empty lines first", "\r\n\r\n" GET HOST END, HTTP_HEAD_OK },
    { "HTTP/1.0 needs no host", "GET / HTTP/1.0\r\n" END, HTTP_HEAD_OK },
    { "empty host", GET "Host:\r\n" END, HTTP_HEAD_OK },
    { "equal lengths", GET HOST "Content-Length: 5\r\nContent-Length: 5\r\n" END, HTTP_HEAD_OK },
    { "nothing", "", HTTP_HEAD_PART },
    { "half a line", "GET / HT", HTTP_HEAD_PART },
    { "no end", GET HOST, HTTP_HEAD_PART },
    { "no host", GET END, HTTP_HEAD_MALFORMED },
    { "two hosts", GET HOST HOST END, HTTP_HEAD_MALFORMED },
    { "different lengths", GET HOST "Content-Length: 5\r\nContent-Length: 6\r\n" END,
        HTTP_HEAD_MALFORMED },
    { "list of lengths", GET HOST "Content-Length: 5, 5\r\n" END, HTTP_HEAD_MALFORMED },
    { "empty length", GET HOST "Content-Length:\r\n" END, HTTP_HEAD_MALFORMED },
    { "space before the colon", GET HOST "Accept : a\r\n" END, HTTP_HEAD_MALFORMED },
    { "folded line", GET HOST " b: c\r\n" END, HTTP_HEAD_MALFORMED },
    { "line without a colon", GET HOST "accept\r\n" END, HTTP_HEAD_MALFORMED },
    { "carriage return inside", GET HOST "Accept: a\rb: c\r\n" END, HTTP_HEAD_MALFORMED },
    { "no target", "GET HTTP/1.1\r\n" HOST END, HTTP_HEAD_MALFORMED },
    { "target without a slash", "GET x HTTP/1.1\r\n" HOST END, HTTP_HEAD_MALFORMED },
    { "space in the target", "GET /a b HTTP/1.1\r\n" HOST END, HTTP_HEAD_MALFORMED },
    { "no version", "GET /\r\n" HOST END, HTTP_HEAD_MALFORMED },
    { "another protocol", "GET / ICY/1.1\r\n" HOST END, HTTP_HEAD_MALFORMED },
    { "HTTP/2", "PRI * HTTP/2.0\r\n" END, HTTP_HEAD_BAD_VERSION },
    { "method in lower case", "get / HTTP/1.1\r\n" HOST END, HTTP_HEAD_UNKNOWN_METHOD },
    { "TRACE", "TRACE / HTTP/1.1\r\n" HOST END, HTTP_HEAD_UNKNOWN_METHOD },
    { "chunks", GET HOST "Transfer-Encoding: Chunked\r\n" END, HTTP_HEAD_OK },
    { "chunks and a length", GET HOST "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n" END,
        HTTP_HEAD_MALFORMED },
    { "chunks in HTTP/1.0", "GET / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n" END,
        HTTP_HEAD_MALFORMED },
    { "chunks of chunks",
        GET HOST "Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked\r\n" END,
        HTTP_HEAD_UNKNOWN_CODING },
    { "compressed", GET HOST "Transfer-Encoding: gzip, chunked\r\n" END, HTTP_HEAD_UNKNOWN_CODING },
    { "another expectation", GET HOST "Expect: more\r\n" END, HTTP_HEAD_BAD_EXPECT },
};

TEST_LOOP(heads_are_judged, 0, COUNT_OF(heads))
{
    struct http_head head;
    enum http_head_result result = http_head_read(span_from_text(heads[_i].text), &head);
    ck_assert_msg(result == heads[_i].result, "%s: got %d", heads[_i].name, (int)result);
}

TEST(head_is_taken_apart)
{
    static const char text[] =
        "HEAD http://admin:9180?a=1 HTTP/1.1\r\nHOST: other\r\naccept: \t*/* \r\n"
        "Authorization:Basic x\r\nContent-Type: a/b\r\nContent-Length: 007\r\n"
        "Connection: keep-alive, CLOSE\r\nExpect: 100-Continue\r\n\r\nbody";
    struct http_head head;
    ck_assert_int_eq(http_head_read(span_from_text(text), &head), HTTP_HEAD_OK);
    ck_assert_int_eq(head.method, HTTP_GET);
    ck_assert(head.is_head && head.closes && head.expects_continue && head.has_length);
    ck_assert_uint_eq(head.content_length, 7);
    ck_assert_uint_eq(head.size, sizeof(text) - 1 - 4);
    ck_assert(span_is(head.path, "/"));
    ck_assert(span_is(head.query, "a=1"));
    ck_assert(span_is(head.host, "admin:9180"));
    ck_assert(span_is(head.accept, "*/*"));
    ck_assert(span_is(head.authorization, "Basic x"));
    ck_assert(span_is(head.content_type, "a/b"));
}

TEST(head_has_a_largest_size)
{
    static char text[HTTP_HEAD_SIZE_MAX + 1];
    struct http_head head;
    memset(text, 'a', sizeof(text));
    memcpy(text, "GET /", 5);
    ck_assert_int_eq(
        http_head_read(span_from(text, HTTP_HEAD_SIZE_MAX - 1), &head), HTTP_HEAD_PART);
    ck_assert_int_eq(
        http_head_read(span_from(text, HTTP_HEAD_SIZE_MAX), &head), HTTP_HEAD_TOO_LARGE);
}

static const struct {
    const char *escaped;
    const char *plain; /* NULL: a broken escape */
} escapes[] = {
    { "", "" },
    { "a%26b%3F%c3%A9+", "a&b?\xc3\xa9+" },
    { "%25%32%35", "%25" },
    { "%", NULL },
    { "a%2", NULL },
    { "%2g", NULL },
    { "%-1", NULL },
};

TEST_LOOP(escapes_are_undone, 0, COUNT_OF(escapes))
{
    uint8_t room[32];
    struct span plain = SPAN_NONE;
    bool good = http_unescape(span_from_text(escapes[_i].escaped), room, &plain);
    ck_assert_int_eq(good, escapes[_i].plain != NULL);
    ck_assert(!good || span_is(plain, escapes[_i].plain));
}

TEST(arguments_have_a_largest_count)
{
    static struct http_arguments arguments;
    char query[4 * HTTP_ARGUMENTS_MAX + 5] = "";
    for (size_t i = 0; i <= HTTP_ARGUMENTS_MAX; i++) {
        ck_assert(http_arguments_read(span_from_text(query), &arguments));
        ck_assert_uint_eq(arguments.count, i);
        memcpy(&query[4 * i], "a=b&", 5);
    }
    ck_assert(!http_arguments_read(span_from_text(query), &arguments));
    ck_assert(!http_arguments_read(SPAN("a=%"), &arguments));
}

static const struct {
    const char *accept;
    bool json; /* it is liked better than plain text */
} accepts[] = {
    { "", false },
    { "*/*", false },
    { "application/json", true },
    { "Application/JSON; charset=utf-8", true },
    { "application/*", true },
    { "text/plain, application/json;q=0.9", false },
    { "text/plain;q=0.9 , application/json", true },
    { "application/json;q=0.2,*/*;q=0.1", true },
    { "application/json;q=0,*/*", false },
    { "text/*;q=0.001, application/json;v=1;Q=0.01", true },
    /* As Prometheus, curl and a browser write it. */
    { "application/openmetrics-text;version=1.0.0;q=0.5,text/plain;version=0.0.4;q=0.3,*/*;q=0.1",
        false },
    { "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8", false },
    { ",;q=,=;;q", false },
};

TEST_LOOP(accept_says_what_is_liked, 0, COUNT_OF(accepts))
{
    struct span accept = span_from_text(accepts[_i].accept);
    ck_assert_msg(http_accept_prefers(accept, "application/json", "text/plain") == accepts[_i].json,
        "'%s'", accepts[_i].accept);
}
