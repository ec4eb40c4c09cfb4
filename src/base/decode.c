/* SPDX-License-Identifier: Apache-2.0 */
/* decode.c - see decode.h. */
#include "base/decode.h"

#include <iconv.h>

#define UTF_8_MARK SPAN("\xef\xbb\xbf")

/* Append the converted text. false: it is not valid, or out->overflowed. */
static bool
convert(const char *to, const char *from, struct span text, struct buf *out)
{
    iconv_t converter = iconv_open(to, from);
    char *rest = (char *)(uintptr_t)text.data;
    out->overflowed |= (intptr_t)converter == -1;
    for (bool goes_on = true; goes_on && text.size > 0 && !out->overflowed;) {
        char chunk[4096];
        char *end = chunk;
        size_t room = sizeof(chunk);
        (void)iconv(converter, &rest, &text.size, &end, &room);
        buf_add(out, span_from(chunk, sizeof(chunk) - room));
        goes_on = end != chunk;
    }
    if ((intptr_t)converter != -1) {
        (void)iconv_close(converter);
    }
    return text.size == 0 && !out->overflowed;
}

/* iconv's name for the encoding that the byte order mark gives; NULL: it is not UTF-16. */
static const char *
name_utf_16(struct span text)
{
    return span_starts_with(text, SPAN("\xfe\xff"))   ? "UTF-16BE"
           : span_starts_with(text, SPAN("\xff\xfe")) ? "UTF-16LE"
                                                      : NULL;
}

struct span
decode_text(struct span text, struct buf *out)
{
    if (name_utf_16(text) == NULL) {
        return span_after(text, span_starts_with(text, UTF_8_MARK) ? UTF_8_MARK.size : 0);
    }
    if (convert("UTF-8", name_utf_16(text), span_after(text, 2), out)) {
        return buf_span(out);
    }
    return out->overflowed ? SPAN_NONE : text;
}

void
encode_text_like(struct span text, struct span model, struct buf *out)
{
    if (name_utf_16(model) == NULL) {
        buf_add(out, span_starts_with(model, UTF_8_MARK) ? UTF_8_MARK : SPAN_NONE);
        buf_add(out, text);
        return;
    }
    buf_add(out, span_part(model, 0, 2));
    out->overflowed |= !convert(name_utf_16(model), "UTF-8", text, out);
}
