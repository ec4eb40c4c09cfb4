/* SPDX-License-Identifier: Apache-2.0 */
/*
 * buf.h - owned bytes that grow up to a cap given at birth.
 *
 * Appending is sticky: once an append did not fit, `overflowed` is set, the content stays as it was
 * at that point and every later append is ignored. A writer appends a whole message and asks once
 * at its end. Binary integers are big-endian, as on the link.
 */
#ifndef BASE_BUF_H
#define BASE_BUF_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/mem.h"
#include "base/span.h"

struct buf {
    struct mem *mem;
    uint8_t *data;
    size_t size;     /* bytes in use */
    size_t room;     /* bytes allocated */
    size_t size_max; /* the cap */
    bool overflowed;
};

void buf_init(struct buf *buf, struct mem *mem, size_t size_max);
void buf_destroy(struct buf *buf);

/* A buffer in the caller's memory. It cannot grow, and is not destroyed. */
static inline struct buf
buf_over(uint8_t *memory, size_t size)
{
    return (struct buf){ .data = memory, .room = size, .size_max = size };
}

/* Empty it and forget an overflow; the memory is kept. */
void buf_reset(struct buf *buf);

/* Room for `size` more bytes, to be written by the caller and made part of the content with
 * buf_commit(). NULL (and overflowed): they do not fit. */
MUST_CHECK uint8_t *buf_reserve(struct buf *buf, size_t size);
void buf_commit(struct buf *buf, size_t size);

void buf_add(struct buf *buf, struct span bytes);
void buf_add_text(struct buf *buf, const char *text);
void buf_add_u8(struct buf *buf, uint8_t value);
void buf_add_u16(struct buf *buf, uint16_t value);
void buf_add_u32(struct buf *buf, uint32_t value);
void buf_add_u64(struct buf *buf, uint64_t value);
/* Decimal digits. */
void buf_add_decimal(struct buf *buf, uint64_t value);

/* Overwrite four bytes written before, as for a length that is known at the end. */
void buf_put_u32(struct buf *buf, size_t at, uint32_t value);

/* Drop the first `count` bytes. count <= size. */
void buf_drop(struct buf *buf, size_t count);

/* Whether more than `size` bytes can be written at &data[size] as it is. */
static inline bool
buf_has_room(const struct buf *buf, size_t size)
{
    return size < buf->room - buf->size && buf->room <= buf->size_max && !buf->overflowed;
}

/* buf_add() for hot paths: a constant is copied without a call. */
static ALWAYS_INLINE void
buf_add_inline(struct buf *buf, struct span bytes)
{
    if (bytes.size > 0 && buf_has_room(buf, bytes.size)) {
        uint8_t *place = &buf->data[buf->size];
        buf->size += bytes.size;
        memcpy(place, bytes.data, bytes.size);
    } else {
        buf_add(buf, bytes);
    }
}

/* Write the low `size` bytes of `value`, 1 to 8, in big-endian order. Returns the position behind them. */
static ALWAYS_INLINE uint8_t *
buf_store(uint8_t *place, uint64_t value, size_t size)
{
    value <<= 8 * (sizeof(value) - size);
    value = __BYTE_ORDER__ == __ORDER_BIG_ENDIAN__ ? value : __builtin_bswap64(value);
    memcpy(place, &value, size);
    return place + size;
}

static inline struct span
buf_span(const struct buf *buf)
{
    return span_from(buf->data, buf->size);
}

#endif
