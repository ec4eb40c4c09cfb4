/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_http.c - the load of a measurement through an HTTP proxy (script/bench cache): equal GET requests of 931 bytes.
 *
 *   bench_http PORT PATH CONNECTIONS DEPTH SECONDS
 *
 * With a DEPTH above 1 the requests are pipelined. Each answer must have a Content-Length.
 */
#include "tests/bench/load.h"

static struct buf request;
static uint32_t answered_counts[ENDS_MAX];

static const uint8_t *
find_after(const uint8_t *data, size_t size, struct span text)
{
    const uint8_t *found = memmem(data, size, text.data, text.size);
    return found == NULL ? NULL : found + text.size;
}

/* Answers come in the order of the requests, so their count gives the slot. */
static size_t
take(struct end *end, uint8_t *data, size_t size)
{
    const uint8_t *body = find_after(data, size, SPAN("\r\n\r\n"));
    if (body == NULL) {
        return 0;
    }
    const uint8_t *length = find_after(data, (size_t)(body - data), SPAN("Content-Length: "));
    if (length == NULL) {
        die("an answer has no Content-Length");
    }
    size_t whole = (size_t)(body - data) + strtoul((const char *)length, NULL, 10);
    if (whole > size) {
        return 0;
    }
    uint8_t digits[LOAD_DIGITS];
    load_write_slot(digits, answered_counts[end->index]++ % load.depth);
    load_answered(end, digits, span_starts_with(span_from(data, size), SPAN("HTTP/1.1 200 ")));
    return whole;
}

static void
call(struct end *end, uint32_t slot)
{
    (void)slot;
    buf_add(&end->out, buf_span(&request));
}

static int
number(const char *text)
{
    return (int)strtol(text, NULL, 10);
}

int
main(int argc, char **argv)
{
    if (argc != 6) {
        die("usage: PORT PATH CONNECTIONS DEPTH SECONDS");
    }
    const struct span tail = SPAN(" HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
    ends_open(take);
    buf_init(&request, &ends.mem, SIZE_MAX);
    buf_add_text(&request, "GET ");
    buf_add_text(&request, argv[2]);
    buf_add_u8(&request, '?');
    while (request.size + tail.size < LOAD_CALL_SIZE) {
        buf_add_u8(&request, 'x');
    }
    buf_add(&request, tail);
    for (int i = 0; i < number(argv[3]); i++) {
        (void)ends_connect(number(argv[1]), NULL);
    }
    load.depth = (uint32_t)number(argv[4]);
    load.call = call;
    return load_run(strtod(argv[5], NULL));
}
