/* SPDX-License-Identifier: Apache-2.0 */
/* tls_pem.c - see tls_pem.h. */
#include "host/tls/tls_pem.h"

#include <stdbool.h>

#include "base/ascii.h"

#define DASHES SPAN("-----")

/* LF, CR LF, or CR alone. */
static size_t
line_end_size(struct span text)
{
    bool is_one = text.size > 0 && (text.data[0] == '\n' || text.data[0] == '\r');
    return span_starts_with(text, SPAN("\r\n")) ? 2 : is_one;
}

/* Up to the line end, or to the end of a boundary that has something behind it. */
static size_t
line_size(struct span text)
{
    size_t size = span_find(span_part(text, 0, span_find(text, '\n')), '\r');
    bool is_boundary =
        span_starts_with(text, SPAN("-----BEGIN ")) || span_starts_with(text, SPAN("-----END "));
    for (size_t at = DASHES.size; is_boundary && at + DASHES.size <= size; at++) {
        if (span_starts_with(span_after(text, at), DASHES)) {
            return at + DASHES.size;
        }
    }
    return size;
}

void
tls_pem_tidy(struct span text, struct buf *tidy)
{
    while (text.size > 0) {
        while (text.size > 0 && ascii_is_blank(text.data[0])) {
            text = span_after(text, 1);
        }
        size_t size = line_size(text);
        buf_add(tidy, span_part(text, 0, size));
        buf_add_u8(tidy, '\n');
        text = span_after(text, size);
        text = span_after(text, line_end_size(text));
    }
}
