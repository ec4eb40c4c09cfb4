/* SPDX-License-Identifier: Apache-2.0 */
/*
 * decode.h - files as editors and shells of Windows write them: with a byte order mark, or in UTF-16. They become plain
 * UTF-8 before anybody looks at them. Certificates, keys and revocation lists do not come here.
 */
#ifndef BASE_DECODE_H
#define BASE_DECODE_H

#include "base/buf.h"
#include "base/span.h"

/* Room for what becomes of so many bytes: three of UTF-8 for each two of UTF-16. */
#define DECODED_SIZE_MAX(size_) ((size_) / 2 * 3 + 3)

/*
 * The text without its byte order mark. From `out`, which is empty, when the mark is that of UTF-16; invalid UTF-16 is
 * returned as it is, for its parser to refuse. .data NULL and out->overflowed: there is no room for it.
 */
struct span decode_text(struct span text, struct buf *out);

/* Append the valid UTF-8 `text` with the byte order mark and the encoding that the file `model` has. */
void encode_text_like(struct span text, struct span model, struct buf *out);

#endif
