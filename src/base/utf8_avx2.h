/* SPDX-License-Identifier: Apache-2.0 */
/*
 * utf8_avx2.h - validate UTF-8 in blocks of 32 bytes. Callers ask utf8_has_avx2() first.
 *
 * The method is that of Keiser and Lemire, "Validating UTF-8 in less than one instruction per
 * byte" (2021). Three nibbles of each pair of bytes look up the errors that they may be part of.
 * An error is present if all three name it.
 */
#ifndef BASE_UTF8_AVX2_H
#define BASE_UTF8_AVX2_H

#include "base/utf8.h"

#ifdef __x86_64__
#include <immintrin.h>

#define UTF8_AVX2       __attribute__((target("avx2")))
#define UTF8_BLOCK_SIZE sizeof(__m256i)

static inline bool
utf8_has_avx2(void)
{
    return __builtin_cpu_supports("avx2");
}

UTF8_AVX2 static ALWAYS_INLINE __m256i
utf8_look_up(const uint8_t table[16], __m256i low_nibbles)
{
    return _mm256_shuffle_epi8(_mm256_broadcastsi128_si256(_mm_loadu_si128((const void *)table)),
        low_nibbles & _mm256_set1_epi8(0x0f));
}

/*
 * A bit for each byte of `block` that cannot follow the bytes before it. `previous` is the block
 * before, or zeros. A wrong lead byte and a truncated character show at the next byte.
 */
UTF8_AVX2 static ALWAYS_INLINE uint32_t
utf8_block_errors(__m256i previous, __m256i block)
{
    enum {
        STRAY = 0x01,   /* ASCII, then a continuation */
        CUT = 0x02,     /* a lead byte, then no continuation */
        C0_ANY = 0x04,  /* C0 or C1, then 80 to BF: overlong */
        E0_LOW = 0x08,  /* E0, then 80 to 9F: overlong */
        ED_HIGH = 0x10, /* ED, then A0 to BF: a surrogate */
        F_LOW = 0x20,   /* F0 or F5 to FF, then 80 to 8F: overlong or too large */
        F_HIGH = 0x40,  /* F4 to FF, then 90 to BF: too large */
        TAIL = 0x80,    /* two continuations: required as third or fourth byte, and else wrong */
        ANY = STRAY | CUT | TAIL,
        F5 = ANY | F_LOW | F_HIGH,
        NEXT = STRAY | C0_ANY | TAIL,
    };
    static const uint8_t by_first_high[16] = { STRAY, STRAY, STRAY, STRAY, STRAY, STRAY, STRAY,
        STRAY, TAIL, TAIL, TAIL, TAIL, CUT | C0_ANY, CUT, CUT | E0_LOW | ED_HIGH,
        CUT | F_LOW | F_HIGH };
    static const uint8_t by_first_low[16] = { ANY | C0_ANY | E0_LOW | F_LOW, ANY | C0_ANY, ANY, ANY,
        ANY | F_HIGH, F5, F5, F5, F5, F5, F5, F5, F5, F5 | ED_HIGH, F5, F5 };
    static const uint8_t by_second_high[16] = { CUT, CUT, CUT, CUT, CUT, CUT, CUT, CUT,
        NEXT | E0_LOW | F_LOW, NEXT | E0_LOW | F_HIGH, NEXT | ED_HIGH | F_HIGH,
        NEXT | ED_HIGH | F_HIGH, CUT, CUT, CUT, CUT };

    __m256i back_16 = _mm256_permute2x128_si256(previous, block, 0x21);
    __m256i back_1 = _mm256_alignr_epi8(block, back_16, 15);
    __m256i found = utf8_look_up(by_first_high, _mm256_srli_epi16(back_1, 4)) &
                    utf8_look_up(by_first_low, back_1) &
                    utf8_look_up(by_second_high, _mm256_srli_epi16(block, 4));
    /* The high bit survives two bytes after E0 to FF, and three bytes after F0 to FF. */
    __m256i required =
        _mm256_subs_epu8(_mm256_alignr_epi8(block, back_16, 14), _mm256_set1_epi8(0xe0 - TAIL)) |
        _mm256_subs_epu8(_mm256_alignr_epi8(block, back_16, 13), _mm256_set1_epi8(0xf0 - TAIL));
    return ~(uint32_t)_mm256_movemask_epi8(
        _mm256_cmpeq_epi8(found, required & _mm256_set1_epi8((char)TAIL)));
}

/* Where portable code goes on after the blocks from `start` to `at`: at their last character. */
static inline const uint8_t *
utf8_resume_at(const uint8_t *start, const uint8_t *at)
{
    while (at > start && utf8_is_continuation(*--at)) {
    }
    return at;
}
#endif

#endif
