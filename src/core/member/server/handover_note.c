/* SPDX-License-Identifier: Apache-2.0 */
/* handover_note.c - one byte for `borrowed`, two for the size of the URL, the URL, the instance id. */
#include "core/member/server/handover_note.h"

#define HEAD_SIZE ((size_t)3)

void
handover_note_encode(struct buf *out, const struct handover_note *note)
{
    CHECK(note->url.size <= UINT16_MAX);
    buf_add_u8(out, note->borrowed);
    buf_add_u16(out, (uint16_t)note->url.size);
    buf_add(out, note->url);
    buf_add(out, note->instance_id);
}

bool
handover_note_decode(struct span bytes, struct handover_note *note)
{
    size_t url_size = bytes.size < HEAD_SIZE ? 0 : (size_t)bytes.data[1] << 8 | bytes.data[2];
    if (url_size == 0 || url_size > bytes.size - HEAD_SIZE) {
        return false;
    }
    note->borrowed = bytes.data[0] != 0;
    note->url = span_part(bytes, HEAD_SIZE, url_size);
    note->instance_id = span_after(bytes, HEAD_SIZE + url_size);
    return true;
}
