/* SPDX-License-Identifier: Apache-2.0 */
/* decode.c - unit by unit; a character above U+FFFF has two. */
#include "base/decode.h"

#include "base/utf8.h"

#define REPLACEMENT 0xfffdu

static bool
is_high(uint32_t unit)
{
    return unit >= 0xd800 && unit < 0xdc00;
}

static bool
is_low(uint32_t unit)
{
    return unit >= 0xdc00 && unit < 0xe000;
}

/* Take the next unit off *rest; a last byte alone is half a character. */
static uint32_t
take_unit(struct span *rest, bool big_endian)
{
    const struct span unit = span_part(*rest, 0, rest->size < 2 ? rest->size : 2);
    *rest = span_after(*rest, unit.size);
    return unit.size < 2 ? REPLACEMENT
                         : (uint32_t)unit.data[!big_endian] << 8 | unit.data[big_endian];
}

static uint32_t
take_character(struct span *rest, bool big_endian)
{
    uint32_t unit = take_unit(rest, big_endian);
    struct span after_pair = *rest;
    uint32_t low = take_unit(&after_pair, big_endian);
    if (is_high(unit) && is_low(low)) {
        *rest = after_pair;
        return 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
    }
    return is_high(unit) || is_low(unit) ? REPLACEMENT : unit;
}

struct span
decode_text(struct span text, struct buf *out)
{
    bool big_endian = span_starts_with(text, SPAN("\xfe\xff"));
    if (span_starts_with(text, SPAN("\xef\xbb\xbf"))) {
        return span_after(text, 3);
    }
    if (!big_endian && !span_starts_with(text, SPAN("\xff\xfe"))) {
        return text;
    }
    for (struct span rest = span_after(text, 2); rest.size > 0 && !out->overflowed;) {
        uint8_t bytes[UTF8_SEQUENCE_MAX];
        size_t size = utf8_encode(take_character(&rest, big_endian), bytes);
        buf_add(out, span_from(bytes, size));
    }
    return out->overflowed ? SPAN_NONE : buf_span(out);
}

static void
add_unit(struct buf *out, uint32_t unit, bool big_endian)
{
    buf_add_u16(out, (uint16_t)(big_endian ? unit : unit << 8 | unit >> 8));
}

void
encode_text_like(struct span text, struct span model, struct buf *out)
{
    bool big_endian = span_starts_with(model, SPAN("\xfe\xff"));
    if (!big_endian && !span_starts_with(model, SPAN("\xff\xfe"))) {
        buf_add(out, span_part(model, 0, span_starts_with(model, SPAN("\xef\xbb\xbf")) ? 3 : 0));
        buf_add(out, text);
        return;
    }
    buf_add(out, span_part(model, 0, 2));
    for (; text.size > 0; text = span_after(text, utf8_size(text))) {
        uint32_t character = utf8_decode(text);
        if (character >= 0x10000) {
            add_unit(out, 0xd800 + ((character - 0x10000) >> 10), big_endian);
            character = 0xdc00 + (character & 0x3ff);
        }
        add_unit(out, character, big_endian);
    }
}
