/* SPDX-License-Identifier: Apache-2.0 */
/* latency_bucket.h - the buckets of call times for percentiles: 8 for each power of two. */
#ifndef BASE_LATENCY_BUCKET_H
#define BASE_LATENCY_BUCKET_H

#include <stdint.h>

#define LATENCY_BUCKET_COUNT 240u

static inline uint32_t
latency_bucket(uint32_t time_us)
{
    uint32_t shift = 28 - (uint32_t)__builtin_clz(time_us | 8);
    return shift * 8 + (time_us >> shift);
}

static inline uint64_t
latency_bucket_start_us(uint32_t bucket)
{
    return bucket < 8 ? bucket : (uint64_t)(8 + bucket % 8) << (bucket / 8 - 1);
}

static inline uint64_t
latency_bucket_middle_us(uint32_t bucket)
{
    return (latency_bucket_start_us(bucket) + latency_bucket_start_us(bucket + 1)) / 2;
}

#endif
