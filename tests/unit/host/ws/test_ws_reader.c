/* SPDX-License-Identifier: Apache-2.0 */
/* test_ws_reader.c - frames as RFC 6455 has them, and as nobody should send them, in pieces of any size. */
#include <stdlib.h>

#include "host/ws/ws_reader.h"
#include "tests/support/check_failed.h"
#include "tests/support/test.h"

#define SIZE_MAX_HERE ((size_t)20)

/* What the reader says, a letter each: message, ping, pong, close, malformed, large, text that is none. */
static const struct story {
    const char *name;
    const char *frames; /* unmasked, as a server sends them */
    size_t size;
    const char *want;
} stories[] = {
#define STORY(name_, frames_, want_)                                                               \
    {                                                                                              \
        name_, frames_, sizeof(frames_) - 1, want_                                                 \
    }
    STORY("a text", "\x81\x05hello", "m:hello "),
    STORY("two messages", "\x81\x01\x61\x82\x01\x62", "m:a m:b "),
    STORY("nothing in it", "\x82\x00\x81\x00", "m: m: "),
    STORY("as long as it may be",
        "\x82\x14"
        "01234567890123456789",
        "m:01234567890123456789 "),
    STORY("one byte longer",
        "\x82\x15"
        "012345678901234567890\x89\x01p",
        "l: i:p "),
    STORY("longer in parts",
        "\x02\x14"
        "01234567890123456789\x00\x01y\x80\x01z\x89\x01p",
        "l: i:p "),
    STORY("its length in 16 bits",
        "\x82\x7e\x00\x03"
        "abc",
        "m:abc "),
    STORY("its length in 64 bits",
        "\x82\x7f\x00\x00\x00\x00\x00\x00\x00\x03"
        "abc",
        "m:abc "),
    STORY("a length that no number holds",
        "\x82\x7f\x80\x00\x00\x00\x00\x00\x00\x03"
        "abc",
        "x: "),
    STORY("parts",
        "\x01\x04"
        "frag\x00\x03men\x80\x02ts",
        "m:fragments "),
    STORY("empty parts", "\x01\x00\x00\x00\x80\x00", "m: "),
    STORY("a ping between parts", "\x01\x01\x61\x89\x04ping\x80\x01\x62", "i:ping m:ab "),
    STORY("a pong", "\x8a\x02ok", "o:ok "),
    STORY("a close",
        "\x88\x05\x03\xe8"
        "bye",
        "c:\x03\xe8"
        "bye "),
    STORY("text that is UTF-8", "\x81\x04z\xc3\xbcz", "m:z\xc3\xbcz "),
    STORY("a character over two parts", "\x01\x02z\xc3\x80\x02\xbcz", "m:z\xc3\xbcz "),
    STORY("text that is not", "\x81\x02z\xc3\x89\x01p", "t: i:p "),
    STORY("not in the first part", "\x01\x01\xff\x80\x01z", "t: "),
    STORY("bytes need not be UTF-8", "\x82\x02z\xc3", "m:z\xc3 "),
    STORY("a ping's bytes are no part of a text", "\x01\x01\x61\x89\x01\xff\x80\x01\x62",
        "i:\xff m:ab "),
    STORY("a reserved bit", "\xc1\x01\x61", "x: "),
    STORY("an unknown opcode", "\x83\x01\x61", "x: "),
    STORY("an unknown control frame", "\x8b\x01\x61", "x: "),
    STORY("a control frame in parts", "\x09\x01\x61", "x: "),
    STORY("a control frame that is too long", "\x89\x7e\x00\x7e", "x: "),
    STORY("a part of nothing", "\x80\x01\x61", "x: "),
    STORY("a message inside of another", "\x01\x01\x61\x81\x01\x62", "x: "),
    STORY("masked, as only clients do", "\x81\x81\x00\x00\x00\x00\x61", "x: "),
};

static char
letter(enum ws_reading reading)
{
    switch (reading) {
    case WS_READING_MESSAGE:
        return 'm';
    case WS_READING_PING:
        return 'i';
    case WS_READING_PONG:
        return 'o';
    case WS_READING_CLOSE:
        return 'c';
    case WS_READING_MALFORMED:
        return 'x';
    case WS_READING_TOO_LARGE:
        return 'l';
    case WS_READING_DISCARDED:
        return 'd';
    case WS_READING_BAD_TEXT:
        return 't';
    case WS_READING_MORE:
    case WS_READING_NO_MEMORY:
        break;
    }
    return '?';
}

/* Feed it in pieces of `step` bytes. */
static void
tell(struct ws_reader *reader, struct span frames, size_t step, struct buf *told)
{
    uint8_t piece[256];
    enum ws_reading reading = WS_READING_MORE;
    while (frames.size > 0 && reading != WS_READING_MALFORMED) {
        struct ws_bytes bytes = { .data = piece, .size = frames.size < step ? frames.size : step };
        struct span payload = SPAN_NONE;
        memcpy(piece, frames.data, bytes.size);
        frames = span_after(frames, bytes.size);
        while (reading != WS_READING_MALFORMED &&
               (reading = ws_reader_next(reader, &bytes, &payload)) != WS_READING_MORE) {
            bool fails = reading >= WS_READING_MALFORMED;
            buf_add_u8(told, (uint8_t)letter(reading));
            buf_add_u8(told, ':');
            buf_add(told, fails ? SPAN_NONE : payload);
            buf_add_u8(told, ' ');
            if (fails && reading != WS_READING_DISCARDED) {
                ws_reader_skip(reader);
            }
        }
    }
}

TEST_LOOP(frames_are_read_in_any_pieces, 0, COUNT_OF(stories))
{
    const struct story *story = &stories[_i];
    static const size_t steps[] = { 256, 1, 2, 3, 7 };
    for (size_t i = 0; i < COUNT_OF(steps); i++) {
        struct mem mem;
        struct buf told;
        struct ws_reader reader;
        mem_init(&mem, SIZE_MAX);
        buf_init(&told, &mem, SIZE_MAX);
        ws_reader_init(&reader, &mem, SIZE_MAX_HERE, false);
        tell(&reader, span_from(story->frames, story->size), steps[i], &told);
        ck_assert_msg(span_is(buf_span(&told), story->want), "%s, by %zu: %.*s", story->name,
            steps[i], SPAN_ARGS(buf_span(&told)));
        ws_reader_destroy(&reader);
        buf_destroy(&told);
        ck_assert_uint_eq(mem.used, 0);
    }
}

TEST_LOOP(a_discarded_message_costs_only_itself, 1, 64)
{
    static const char frames[] = "\x82\x15"
                                 "012345678901234567890\x82\x01x\x02\x14"
                                 "01234567890123456789\x00\x01y\x89\x01p\x80\x01z\x82\x01w";
    struct mem mem;
    struct buf told;
    struct ws_reader reader;
    mem_init(&mem, SIZE_MAX);
    buf_init(&told, &mem, SIZE_MAX);
    ws_reader_init(&reader, &mem, SIZE_MAX_HERE, false);
    reader.discards_large = true;
    tell(&reader, span_from(frames, sizeof(frames) - 1), (size_t)_i, &told);
    ck_assert_msg(
        span_is(buf_span(&told), "d: m:x i:p d: m:w "), "%.*s", SPAN_ARGS(buf_span(&told)));
    ws_reader_destroy(&reader);
    buf_destroy(&told);
}

TEST(masks_are_taken_off_at_any_offset)
{
    static const uint8_t key[4] = { 0x37, 0xfa, 0x21, 0x3d };
    uint8_t plain[100];
    uint8_t masked[100];
    for (size_t size = 0; size <= sizeof(plain); size++) {
        for (size_t offset = 0; offset < 5; offset++) {
            uint8_t all = 0;
            for (size_t i = 0; i < size; i++) {
                plain[i] = (uint8_t)(i * 7 + size);
                masked[i] = plain[i] ^ key[(i + offset) % 4];
                all |= plain[i];
            }
            ck_assert_uint_eq(ws_frame_mask(masked, masked, size, key, offset), all);
            ck_assert_int_eq(memcmp(masked, plain, size), 0);
        }
    }
}

static const struct goodbye {
    const char *payload;
    size_t size;
    enum ws_close_result result;
    uint16_t code;
} goodbyes[] = {
    { "", 0, WS_CLOSE_EMPTY, 0 },
    { "\x03", 1, WS_CLOSE_BAD_CODE, 0 },
    { "\x03\xe8", 2, WS_CLOSE_OK, 1000 },
    { "\x03\xe7", 2, WS_CLOSE_BAD_CODE, 999 },
    { "\x03\xec", 2, WS_CLOSE_BAD_CODE, 1004 },
    { "\x03\xed", 2, WS_CLOSE_BAD_CODE, 1005 },
    { "\x03\xee", 2, WS_CLOSE_BAD_CODE, 1006 },
    { "\x03\xf4 restarts", 11, WS_CLOSE_OK, 1012 },
    { "\x03\xf6", 2, WS_CLOSE_OK, 1014 },
    { "\x03\xf7", 2, WS_CLOSE_BAD_CODE, 1015 },
    { "\x0b\xb8", 2, WS_CLOSE_OK, 3000 },
    { "\x13\x87", 2, WS_CLOSE_OK, 4999 },
    { "\x13\x88", 2, WS_CLOSE_BAD_CODE, 5000 },
    { "\x03\xe8\xff", 3, WS_CLOSE_BAD_TEXT, 1000 },
};

TEST_LOOP(close_frames_say_a_code_and_a_reason, 0, COUNT_OF(goodbyes))
{
    const struct goodbye *goodbye = &goodbyes[_i];
    uint16_t code = 0;
    struct span reason = SPAN_NONE;
    enum ws_close_result result =
        ws_frame_read_close(span_from(goodbye->payload, goodbye->size), &code, &reason);
    ck_assert_int_eq(result, goodbye->result);
    ck_assert_uint_eq(code, goodbye->code);
    ck_assert_uint_eq(reason.size, goodbye->size > 2 ? goodbye->size - 2 : 0);
}

TEST(no_memory_is_said)
{
    struct mem mem;
    struct ws_reader reader;
    uint8_t frame[] = "\x02\x05hello\x89\x01p";
    struct ws_bytes bytes = { .data = frame, .size = sizeof(frame) - 1 };
    struct span payload;
    mem_init(&mem, 0);
    ws_reader_init(&reader, &mem, SIZE_MAX_HERE, false);
    ck_assert_int_eq(ws_reader_next(&reader, &bytes, &payload), WS_READING_NO_MEMORY);
    ws_reader_skip(&reader);
    ck_assert_int_eq(ws_reader_next(&reader, &bytes, &payload), WS_READING_PING);
    ws_reader_destroy(&reader);
}
