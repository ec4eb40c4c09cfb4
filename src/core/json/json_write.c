/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_write.c - commas, escapes and numbers. Whether it all fitted is for the buf to say.
 */
#include "core/json/json_write.h"

#include <string.h>

#include "base/ascii.h"
#include "base/check.h"
#include "base/utf8.h"
#include "core/json/json_plain.h"

#define SECOND_NS       UINT64_C(1000000000)
#define WHOLE_DIGITS    10 /* of the seconds in 63 bits of nanoseconds */
#define FRACTION_DIGITS 9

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
    size_t end = at;
    for (size_t size = 1; size > 0; end += size) {
        end = (size_t)(json_plain_end(&text.data[end], &text.data[text.size]) - text.data);
        size = end < text.size && text.data[end] >= 0x80 ? utf8_sequence_size(text, end) : 0;
    }
    return end - at;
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

/* Writes the last `count` digits of `value` before `end`, an even number of them. */
static ALWAYS_INLINE void
put_digits(uint8_t *end, uint32_t value, size_t count)
{
    static const char pairs[] = "00010203040506070809101112131415161718192021222324"
                                "25262728293031323334353637383940414243444546474849"
                                "50515253545556575859606162636465666768697071727374"
                                "75767778798081828384858687888990919293949596979899";
#pragma GCC unroll 5
    for (size_t i = 2; i <= count; i += 2, value /= 100) {
        memcpy(end - i, &pairs[value % 100 * 2], 2);
    }
}

void
json_write_seconds(struct json_writer *writer, int64_t ns)
{
    separate(writer);
    uint64_t total_ns = add_sign(writer->buf, ns);
    uint8_t text[WHOLE_DIGITS + 1 + FRACTION_DIGITS];
    uint64_t whole = total_ns / SECOND_NS;
    /* Division is cheaper in 32 bits, which hold all but the last two digits. */
    put_digits(&text[WHOLE_DIGITS - 2], (uint32_t)(whole / 100), WHOLE_DIGITS - 2);
    put_digits(&text[WHOLE_DIGITS], (uint32_t)(whole % 100), 2);
    put_digits(&text[sizeof(text)], (uint32_t)(total_ns % SECOND_NS), 1 + FRACTION_DIGITS);
    text[WHOLE_DIGITS] = '.';
    size_t start = 0;
    size_t end = sizeof(text);
    while (start < WHOLE_DIGITS - 1 && text[start] == '0') {
        start++;
    }
    while (end > WHOLE_DIGITS + 2 && text[end - 1] == '0') {
        end--;
    }
    buf_add(writer->buf, span_from(&text[start], end - start));
    writer->comma = true;
}
