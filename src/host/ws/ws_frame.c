/* SPDX-License-Identifier: Apache-2.0 */
/* ws_frame.c - see ws_frame.h. */
#include "host/ws/ws_frame.h"

#include "base/utf8.h"

#define RESERVED_BITS 0x70
#define MASK_BIT      0x80
#define SIZE_16_BITS  126
#define SIZE_64_BITS  127

static bool
is_known(uint8_t opcode)
{
    return opcode <= WS_FRAME_BINARY || (opcode >= WS_FRAME_CLOSE && opcode <= WS_FRAME_PONG);
}

/* Bytes behind the first two that say how long the payload is. */
static size_t
length_size(uint8_t short_size)
{
    return short_size == SIZE_16_BITS ? 2 : short_size == SIZE_64_BITS ? 8 : 0;
}

enum ws_frame_result
ws_frame_read(struct span bytes, struct ws_frame *frame)
{
    if (bytes.size < 2) {
        return WS_FRAME_PART;
    }
    const uint8_t *at = bytes.data;
    uint8_t short_size = at[1] & 0x7f;
    size_t more = length_size(short_size);
    frame->opcode = at[0] & 0x0f;
    frame->is_final = (at[0] & WS_FRAME_FINAL) != 0;
    frame->is_masked = (at[1] & MASK_BIT) != 0;
    frame->head_size = 2 + more + (frame->is_masked ? sizeof(frame->key) : 0);
    if ((at[0] & RESERVED_BITS) != 0 || !is_known(frame->opcode) ||
        (ws_frame_is_control(frame) && (!frame->is_final || more > 0))) {
        return WS_FRAME_MALFORMED;
    }
    if (bytes.size < frame->head_size) {
        return WS_FRAME_PART;
    }
    frame->size = more == 0 ? short_size : 0;
    for (size_t i = 0; i < more; i++) {
        frame->size = frame->size << 8 | at[2 + i];
    }
    if (frame->is_masked) {
        memcpy(frame->key, &at[2 + more], sizeof(frame->key));
    }
    return frame->size > INT64_MAX ? WS_FRAME_MALFORMED : WS_FRAME_OK;
}

size_t
ws_frame_head_size(size_t payload_size, bool is_masked)
{
    size_t more = payload_size < SIZE_16_BITS ? 0 : payload_size <= UINT16_MAX ? 2 : 8;
    return 2 + more + (is_masked ? 4 : 0);
}

uint8_t *
ws_frame_write_head(uint8_t *place, uint8_t opcode, size_t payload_size, const uint8_t *key)
{
    uint8_t short_size = payload_size < SIZE_16_BITS  ? (uint8_t)payload_size
                         : payload_size <= UINT16_MAX ? SIZE_16_BITS
                                                      : SIZE_64_BITS;
    size_t more = length_size(short_size);
    *place++ = WS_FRAME_FINAL | opcode;
    *place++ = (key == NULL ? 0 : MASK_BIT) | short_size;
    for (size_t i = 0; i < more; i++) {
        *place++ = (uint8_t)((uint64_t)payload_size >> (8 * (more - 1 - i)));
    }
    if (key != NULL) {
        memcpy(place, key, 4);
        place += 4;
    }
    return place;
}

/* What most processors handle at once. */
typedef uint64_t lanes __attribute__((vector_size(16)));

static lanes
load(const uint8_t *from)
{
    lanes piece;
    memcpy(&piece, from, sizeof(piece));
    return piece;
}

uint8_t
ws_frame_mask(uint8_t *to, const uint8_t *from, size_t size, const uint8_t key[4], uint64_t offset)
{
    uint8_t twice[8];
    uint32_t turned;
    memcpy(twice, key, 4);
    memcpy(&twice[4], key, 4);
    memcpy(&turned, &twice[offset % 4], sizeof(turned));
    uint64_t word = (uint64_t)turned << 32 | turned;
    const lanes keys = { word, word };
    lanes seen = { 0, 0 };
    size_t i = 0;
#pragma GCC unroll 2
    for (; size - i >= 2 * sizeof(lanes); i += 2 * sizeof(lanes)) {
        lanes first = load(&from[i]) ^ keys;
        lanes second = load(&from[i + sizeof(lanes)]) ^ keys;
        seen |= first | second;
        memcpy(&to[i], &first, sizeof(first));
        memcpy(&to[i + sizeof(lanes)], &second, sizeof(second));
    }
    uint64_t both = seen[0] | seen[1];
    for (; size - i >= sizeof(turned); i += sizeof(turned)) {
        uint32_t piece;
        memcpy(&piece, &from[i], sizeof(piece));
        piece ^= turned;
        both |= piece;
        memcpy(&to[i], &piece, sizeof(piece));
    }
    both |= both >> 32;
    both |= both >> 16;
    uint8_t all = (uint8_t)(both | both >> 8);
    for (; i < size; i++) {
        to[i] = from[i] ^ twice[(offset + i) % 4];
        all |= to[i];
    }
    return all;
}

/* RFC 6455 7.4 and IANA's registry, which has added 1012 to 1014. */
static bool
may_travel(uint16_t code)
{
    return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) ||
           (code >= 3000 && code <= 4999);
}

enum ws_close_result
ws_frame_read_close(struct span payload, uint16_t *code, struct span *reason)
{
    if (payload.size == 0) {
        return WS_CLOSE_EMPTY;
    }
    if (payload.size == 1) {
        return WS_CLOSE_BAD_CODE;
    }
    *code = (uint16_t)(payload.data[0] << 8 | payload.data[1]);
    *reason = span_after(payload, 2);
    if (!may_travel(*code)) {
        return WS_CLOSE_BAD_CODE;
    }
    return utf8_valid(*reason) ? WS_CLOSE_OK : WS_CLOSE_BAD_TEXT;
}
