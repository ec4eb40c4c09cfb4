/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fuzz_ws_reader.c - ws_reader_next() on any bytes, and ws_frame_read_close() on what a close frame says.
 *
 * Oracles: what is read is the same in one piece and in many, also when they are put where the reader wants them; no
 * message is larger than it may be; a text is UTF-8; nothing is left in memory.
 */
#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "host/ws/ws_reader.h"
#include "tests/support/check_failed.h"

#define MESSAGE_SIZE_MAX ((size_t)20000)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Add what was read to `story`. false: nothing more can be read. */
static bool
note(struct buf *story, struct ws_reader *reader, enum ws_reading reading, struct span payload)
{
    uint16_t code;
    struct span reason;
    buf_add_u8(story, (uint8_t)reading);
    buf_add_u32(story, (uint32_t)payload.size);
    buf_add(story, payload);
    switch (reading) {
    case WS_READING_MORE:
    case WS_READING_MALFORMED:
        return false;
    case WS_READING_MESSAGE:
        CHECK(payload.size <= MESSAGE_SIZE_MAX);
        CHECK(!reader->is_text || utf8_valid(payload));
        return true;
    case WS_READING_CLOSE:
        CHECK(payload.size <= WS_FRAME_CONTROL_MAX);
        CHECK(ws_frame_read_close(payload, &code, &reason) != WS_CLOSE_OK || payload.size >= 2);
        return true;
    case WS_READING_PING:
    case WS_READING_PONG:
        CHECK(payload.size <= WS_FRAME_CONTROL_MAX);
        return true;
    case WS_READING_DISCARDED:
        return true;
    case WS_READING_TOO_LARGE:
    case WS_READING_BAD_TEXT:
    case WS_READING_NO_MEMORY:
        ws_reader_skip(reader);
        return true;
    }
    return false;
}

static void
read_in_steps(struct span input, size_t step, bool from_client, struct buf *story)
{
    struct ws_reader reader;
    uint8_t *scratch = malloc(step);
    ws_reader_init(&reader, story->mem, MESSAGE_SIZE_MAX, from_client);
    enum ws_reading reading = WS_READING_MORE;
    while (input.size > 0 && reading != WS_READING_MALFORMED) {
        size_t size = input.size < step ? input.size : step;
        uint8_t *place = ws_reader_place(&reader, &size);
        struct ws_bytes bytes = { .data = place == NULL ? scratch : place, .size = size };
        memcpy(bytes.data, input.data, size);
        input = span_after(input, size);
        struct span payload = SPAN_NONE;
        while ((reading = ws_reader_next(&reader, &bytes, &payload)) != WS_READING_MORE &&
               note(story, &reader, reading, payload)) {
            payload = SPAN_NONE;
        }
    }
    ws_reader_destroy(&reader);
    free(scratch);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mem mem;
    struct buf whole;
    struct buf pieces;
    if (size < 2) {
        return 0;
    }
    struct span input = span_after(span_from(data, size), 1);
    bool from_client = (data[0] & 1) != 0;
    mem_init(&mem, SIZE_MAX);
    buf_init(&whole, &mem, SIZE_MAX);
    buf_init(&pieces, &mem, SIZE_MAX);
    read_in_steps(input, input.size, from_client, &whole);
    read_in_steps(input, data[0] / 2u + 1, from_client, &pieces);
    CHECK(span_equal(buf_span(&whole), buf_span(&pieces)));
    buf_destroy(&whole);
    buf_destroy(&pieces);
    CHECK(mem.used == 0);
    return 0;
}
