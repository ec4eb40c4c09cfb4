/* SPDX-License-Identifier: Apache-2.0 */
/*
 * json_plain.h - runs of plain bytes: ASCII that stands for itself in a JSON string. Most bytes of a message are plain.
 */
#ifndef CORE_JSON_JSON_PLAIN_H
#define CORE_JSON_JSON_PLAIN_H

#include "base/span.h"

#ifdef __SSE2__
#include <emmintrin.h>
#endif

/* One SSE2 or NEON register. */
typedef int8_t json_block __attribute__((vector_size(16)));

#define JSON_BLOCK_SIZE sizeof(json_block)

static inline bool
json_is_plain(uint8_t byte)
{
    return byte >= 0x20 && byte < 0x80 && byte != '"' && byte != '\\';
}

/* -1 for each plain byte, 0 for the others. The XOR moves the quote next to the control bytes; from 0x80 on they are negative. */
static inline json_block
json_block_plain(const uint8_t *at)
{
    json_block bytes;
    memcpy(&bytes, at, sizeof(bytes));
#ifdef __SSE2__
    /* From the portable form, gcc makes twice as many comparisons for several blocks. */
    return (json_block)_mm_andnot_si128((__m128i)(bytes == '\\'), (__m128i)((bytes ^ 2) > 0x20));
#else
    return ((bytes ^ 2) > 0x20) & ~(bytes == '\\');
#endif
}

/* Index of the first byte that is not plain, or JSON_BLOCK_SIZE. */
static inline size_t
json_block_run(json_block plain)
{
#ifdef __SSE2__
    return (size_t)__builtin_ctz((unsigned)_mm_movemask_epi8((__m128i)plain) + 1);
#else
    uint64_t halves[2];
    memcpy(halves, &plain, sizeof(halves));
    size_t run = (halves[0] & halves[1]) == UINT64_MAX ? JSON_BLOCK_SIZE : 0;
    while (run < JSON_BLOCK_SIZE && plain[run] != 0) {
        run++;
    }
    return run;
#endif
}

/* json_plain_end() for runs of any length. */
const uint8_t *json_plain_long_end(const uint8_t *at, const uint8_t *end);

/* The first byte from `at` on that is not plain, or `end`. */
static ALWAYS_INLINE const uint8_t *
json_plain_end(const uint8_t *at, const uint8_t *end)
{
    /* Names and ids have at most three blocks. */
    if ((size_t)(end - at) >= 3 * JSON_BLOCK_SIZE) {
        for (size_t i = 0; i < 3; i++) {
            size_t run = json_block_run(json_block_plain(at));
            if (run < JSON_BLOCK_SIZE) {
                return at + run;
            }
            at += JSON_BLOCK_SIZE;
        }
    }
    return json_plain_long_end(at, end);
}

#endif
