/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_write.c - commas, escapes and numbers. Whether it all fitted is for the buf to say.
 */
#include "core/json/json_write.h"

#include <string.h>

#include "base/ascii.h"
#include "base/check.h"
#include "core/json/json_plain.h"
#include "core/json/json_text.h"

#define SECOND_NS    UINT64_C(1000000000)
#define EIGHT_DIGITS 100000000u

struct json_writer
json_write_into(struct buf *buf)
{
    return (struct json_writer){ .buf = buf };
}

struct json_writer
json_write_anew(struct buf *buf)
{
    buf_reset(buf);
    return json_write_into(buf);
}

/* What precedes a key or an item. */
static void
separate(struct json_writer *writer)
{
    if (writer->comma) {
        buf_add_u8(writer->buf, ',');
    }
    writer->comma = false;
}

void
json_begin_object(struct json_writer *writer)
{
    separate(writer);
    buf_add_u8(writer->buf, '{');
}

void
json_end_object(struct json_writer *writer)
{
    buf_add_u8(writer->buf, '}');
    writer->comma = true;
}

void
json_begin_array(struct json_writer *writer)
{
    separate(writer);
    buf_add_u8(writer->buf, '[');
}

void
json_end_array(struct json_writer *writer)
{
    buf_add_u8(writer->buf, ']');
    writer->comma = true;
}

/* Bytes from `at` on that may stand in a string as they are. */
static size_t
plain_size(struct span text, size_t at)
{
    const uint8_t *end = &text.data[text.size];
    const uint8_t *stop = json_plain_end(&text.data[at], end);
    return (
        size_t)((stop < end && *stop >= 0x80 ? json_text_end(stop, end) : stop) - &text.data[at]);
}

/* One byte that may not stand as it is. */
static void
add_escape(struct buf *buf, uint8_t byte)
{
    const struct span special = SPAN("\"\\\b\f\n\r\t");
    const struct span letters = SPAN("\"\\bfnrt");
    size_t index = span_find(special, byte);
    if (byte >= 0x80) {
        /* Part of no well-formed character. */
        buf_add(buf, SPAN("\xef\xbf\xbd"));
    } else if (index < special.size) {
        const uint8_t escape[] = { '\\', letters.data[index] };
        buf_add(buf, span_from(escape, sizeof(escape)));
    } else {
        char escape[] = "\\u0000";
        ascii_write_hex(&escape[2], byte, 4);
        buf_add_text(buf, escape);
    }
}

/* A text of `size` to twice as many bytes: its first and its last bytes overlap. */
static ALWAYS_INLINE bool
copy_ends(uint8_t *to, struct span text, size_t size)
{
    typedef uint64_t words __attribute__((vector_size(JSON_BLOCK_SIZE)));
    uint64_t first = UINT64_C(0x2020202020202020);
    uint64_t last = first;
    memcpy(&first, text.data, size);
    memcpy(&last, &text.data[text.size - size], size);
    memcpy(to, &first, size);
    memcpy(&to[text.size - size], &last, size);
    const words both = { first, last };
    return json_block_run(json_block_plain((const uint8_t *)&both)) == JSON_BLOCK_SIZE;
}

/* Copy `text` to `to`. false: it is not all plain. */
static ALWAYS_INLINE bool
copy_plain(uint8_t *to, struct span text)
{
    if (text.size > JSON_BLOCK_SIZE) {
        size_t last = text.size - JSON_BLOCK_SIZE;
        json_block plain = json_block_plain(&text.data[last]);
        memcpy(&to[last], &text.data[last], JSON_BLOCK_SIZE);
        for (size_t at = 0; at < last; at += JSON_BLOCK_SIZE) {
            plain &= json_block_plain(&text.data[at]);
            memcpy(&to[at], &text.data[at], JSON_BLOCK_SIZE);
        }
        return json_block_run(plain) == JSON_BLOCK_SIZE;
    }
    if (text.size >= 4) {
        return text.size >= 8 ? copy_ends(to, text, 8) : copy_ends(to, text, 4);
    }
    return text.size >= 2 ? copy_ends(to, text, 2) : text.size == 0 || copy_ends(to, text, 1);
}

bool
json_copy_string(uint8_t *to, struct span text)
{
    to[0] = to[text.size + 1] = '"';
    return copy_plain(to + 1, text);
}

void
json_add_escaped(struct buf *buf, struct span text)
{
    if (buf_has_room(buf, text.size) && copy_plain(&buf->data[buf->size], text)) {
        buf->size += text.size;
        return;
    }
    for (size_t at = 0; at < text.size;) {
        size_t plain = plain_size(text, at);
        buf_add(buf, span_part(text, at, plain));
        at += plain;
        if (at < text.size) {
            add_escape(buf, text.data[at]);
            at++;
        }
    }
}

__attribute__((noinline)) static void
add_any_string(struct buf *buf, struct span text)
{
    buf_add_u8(buf, '"');
    json_add_escaped(buf, text);
    buf_add_u8(buf, '"');
}

void
json_add_string(struct buf *buf, struct span text)
{
    if (!buf_has_room(buf, text.size + 2) || !json_copy_string(&buf->data[buf->size], text)) {
        add_any_string(buf, text);
        return;
    }
    buf->size += text.size + 2;
}

void
json_write_key_span(struct json_writer *writer, struct span key)
{
    separate(writer);
    json_add_string(writer->buf, key);
    buf_add_inline(writer->buf, SPAN(":"));
}

void
json_write_key(struct json_writer *writer, const char *key)
{
    json_write_key_span(writer, span_from_text(key));
}

void
json_write_string(struct json_writer *writer, struct span text)
{
    separate(writer);
    json_add_string(writer->buf, text);
    writer->comma = true;
}

void
json_write_text(struct json_writer *writer, const char *text)
{
    json_write_string(writer, span_from_text(text));
}

void
json_write_raw(struct json_writer *writer, struct span json)
{
    CHECK(json.size > 0);
    separate(writer);
    buf_add(writer->buf, json);
    writer->comma = true;
}

void
json_write_u64(struct json_writer *writer, uint64_t value)
{
    separate(writer);
    buf_add_decimal(writer->buf, value);
    writer->comma = true;
}

/* Writes a minus where one is due and returns the absolute value, which INT64_MIN has only unsigned. */
static uint64_t
add_sign(struct buf *buf, int64_t value)
{
    if (value >= 0) {
        return (uint64_t)value;
    }
    buf_add_u8(buf, '-');
    return (uint64_t) - (value + 1) + 1;
}

void
json_write_i64(struct json_writer *writer, int64_t value)
{
    separate(writer);
    buf_add_decimal(writer->buf, add_sign(writer->buf, value));
    writer->comma = true;
}

void
json_write_bool(struct json_writer *writer, bool value)
{
    json_write_raw(writer, value ? SPAN("true") : SPAN("false"));
}

void
json_write_null(struct json_writer *writer)
{
    json_write_raw(writer, SPAN("null"));
}

/* The eight digits of `value`, from 0 to 9, with the first in the lowest byte. Each round divides all parts with one multiplication. */
static ALWAYS_INLINE uint64_t
split_digits(uint32_t value)
{
    uint64_t parts = value / 10000 | (uint64_t)(value % 10000) << 32;
    uint64_t high = (parts * 10486 >> 20) & UINT64_C(0x0000007f0000007f); /* by 100 */
    parts = high | (parts - high * 100) << 16;
    high = (parts * 103 >> 10) & UINT64_C(0x000f000f000f000f); /* by 10 */
    return high | (parts - high * 10) << 8;
}

static ALWAYS_INLINE void
put_digits(uint8_t *to, uint64_t digits)
{
    digits |= UINT64_C(0x3030303030303030);
    digits = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? __builtin_bswap64(digits) : digits;
    memcpy(to, &digits, sizeof(digits));
}

void
json_write_seconds(struct json_writer *writer, int64_t ns)
{
    separate(writer);
    uint64_t total_ns = add_sign(writer->buf, ns);
    uint64_t whole = total_ns / SECOND_NS;
    uint32_t fraction = (uint32_t)(total_ns % SECOND_NS);
    uint64_t last_digits = split_digits(fraction % EIGHT_DIGITS);
    /* 63 bits of nanoseconds have ten digits before the point, and nine behind it. */
    uint8_t text[20];
    uint8_t first_two = (uint8_t)(whole / EIGHT_DIGITS);
    text[0] = (uint8_t)('0' + first_two / 10);
    text[1] = (uint8_t)('0' + first_two % 10);
    put_digits(&text[2], split_digits((uint32_t)(whole % EIGHT_DIGITS)));
    text[10] = '.';
    text[11] = (uint8_t)('0' + fraction / EIGHT_DIGITS);
    put_digits(&text[12], last_digits);
    size_t start = 0;
    size_t end = sizeof(text) - (last_digits == 0 ? 8 : (size_t)__builtin_clzll(last_digits) / 8);
    while (text[start] == '0' && text[start + 1] != '.') {
        start++;
    }
    buf_add(writer->buf, span_from(&text[start], end - start));
    writer->comma = true;
}
