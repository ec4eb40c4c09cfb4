/* SPDX-License-Identifier: Apache-2.0 */
/* utf8.c - see utf8.h. */
#include "base/utf8.h"

#include "base/utf8_avx2.h"

bool
utf8_valid_portable(struct span text)
{
    for (size_t size = utf8_size(text); size > 0; size = utf8_size(text)) {
        text = span_after(text, size);
    }
    return text.size == 0;
}

#ifdef UTF8_AVX2
UTF8_AVX2 static bool
valid_avx2(struct span text)
{
    const uint8_t *at = text.data;
    const uint8_t *end = at + text.size;
    __m256i previous = _mm256_setzero_si256();
    for (; (size_t)(end - at) >= UTF8_BLOCK_SIZE; at += UTF8_BLOCK_SIZE) {
        __m256i block = _mm256_loadu_si256((const void *)at);
        if (utf8_block_errors(previous, block) != 0) {
            return false;
        }
        previous = block;
    }
    at = utf8_resume_at(text.data, at);
    return utf8_valid_portable(span_from(at, (size_t)(end - at)));
}
#endif

bool
utf8_valid(struct span text)
{
#ifdef UTF8_AVX2
    if (text.size >= UTF8_BLOCK_SIZE && utf8_has_avx2()) {
        return valid_avx2(text);
    }
#endif
    return utf8_valid_portable(text);
}
