/* SPDX-License-Identifier: Apache-2.0 */
/* json_text.c - see json_text.h. */
#include "core/json/json_text.h"

#include "base/utf8_avx2.h"
#include "core/json/json_plain.h"

const uint8_t *
json_text_end_portable(const uint8_t *at, const uint8_t *end)
{
    for (size_t size = 1; size > 0 && at < end; at += size) {
        size = *at < 0x80 ? (size_t)(json_plain_end(at, end) - at)
                          : utf8_sequence_size(span_from(at, (size_t)(end - at)), 0);
    }
    return at;
}

#ifdef UTF8_AVX2
/* A bit for each quote, backslash and control byte. The XOR moves the quote next to the latter. */
UTF8_AVX2 static ALWAYS_INLINE uint32_t
find_specials(__m256i block)
{
    __m256i moved = block ^ _mm256_set1_epi8(2);
    return (uint32_t)_mm256_movemask_epi8(
        _mm256_cmpeq_epi8(_mm256_min_epu8(moved, _mm256_set1_epi8(0x20)), moved) |
        _mm256_cmpeq_epi8(block, _mm256_set1_epi8('\\')));
}

/* As signed bytes, all that are not ASCII lie below the control bytes. */
UTF8_AVX2 static const uint8_t *
ascii_end_avx2(const uint8_t *at, const uint8_t *end)
{
    const uint8_t *tail = end - (size_t)(end - at) % UTF8_BLOCK_SIZE;
    for (; at != tail; at += UTF8_BLOCK_SIZE) {
        __m256i block = _mm256_loadu_si256((const void *)at);
        uint32_t others = (uint32_t)_mm256_movemask_epi8(
            _mm256_cmpgt_epi8(_mm256_set1_epi8(0x21), block ^ _mm256_set1_epi8(2)) |
            _mm256_cmpeq_epi8(block, _mm256_set1_epi8('\\')));
        if (others != 0) {
            return at + __builtin_ctz(others);
        }
    }
    return json_plain_long_end(at, end);
}

/* The portable code locates an error, and reads the last bytes. */
UTF8_AVX2 static const uint8_t *
text_end_avx2(const uint8_t *start, const uint8_t *end)
{
    const uint8_t *at = start;
    __m256i previous = _mm256_setzero_si256();
    for (; (size_t)(end - at) >= UTF8_BLOCK_SIZE; at += UTF8_BLOCK_SIZE) {
        __m256i block = _mm256_loadu_si256((const void *)at);
        uint32_t specials = find_specials(block);
        uint32_t up_to_first = specials ^ (specials - 1);
        if ((utf8_block_errors(previous, block) & up_to_first) != 0) {
            break;
        }
        if (specials != 0) {
            return at + __builtin_ctz(specials);
        }
        previous = block;
    }
    return json_text_end_portable(utf8_resume_at(start, at), end);
}
#endif

const uint8_t *
json_text_end(const uint8_t *at, const uint8_t *end)
{
#ifdef UTF8_AVX2
    if (utf8_has_avx2()) {
        return text_end_avx2(at, end);
    }
#endif
    return json_text_end_portable(at, end);
}

const uint8_t *
json_ascii_end(const uint8_t *at, const uint8_t *end)
{
#ifdef UTF8_AVX2
    if (utf8_has_avx2()) {
        return ascii_end_avx2(at, end);
    }
#endif
    return json_plain_end(at, end);
}
