/* SPDX-License-Identifier: Apache-2.0 */
/*
 * latency.h - histograms of call times that can be added, stored and asked for percentiles.
 *
 * Each power of two has 8 buckets, so a percentile is off by less than an eighth. A histogram has memory only for the range of
 * buckets that it uses. A count that gets no memory is left out.
 */
#ifndef STATE_LATENCY_H
#define STATE_LATENCY_H

#include "base/latency_bucket.h"
#include "core/json/json_write.h"

enum latency_part {
    LATENCY_TOTAL = 0,
    LATENCY_PATH, /* to the far bridge and back, with the queues of the link */
    LATENCY_FAR,  /* from the call's arrival at the far bridge until its answer */
};
#define LATENCY_PART_COUNT (LATENCY_FAR + 1)

struct latency_histogram {
    uint64_t *counts; /* of `size` buckets from `first` on */
    uint32_t max_us;  /* kept by the caller of latency_count() */
    uint16_t first;
    uint16_t size;
};

/* Zeroed is empty. */
struct latency {
    struct latency_histogram of[LATENCY_PART_COUNT];
};

MUST_CHECK bool latency_widen(struct latency_histogram *to, struct mem *mem, uint32_t bucket);

static inline void
latency_count(struct latency_histogram *to, struct mem *mem, uint32_t bucket, uint64_t count)
{
    if (bucket - to->first < to->size || latency_widen(to, mem, bucket)) {
        to->counts[bucket - to->first] += count;
    }
}

void latency_clear(struct latency *latency, struct mem *mem);

void latency_encode(struct buf *out, const struct latency *latency);

/* Add encoded histograms, as far as they are intact. */
void latency_add_encoded(struct latency *latency, struct mem *mem, struct span encoded);

/* The calls that were timed. */
uint64_t latency_calls(const struct latency *latency);

/* A percentile of one part, over the sum of `count` histograms. 0: they have no call. */
uint64_t latency_percentile_ns(
    const struct latency *latencies, size_t count, enum latency_part part, uint64_t percent);

/*
 * The sum of `count` histograms, as {"max_seconds", "total", "path", "far"}. A part is null or
 * {"calls", "p50_seconds", "p95_seconds", "p99_seconds"}.
 */
void latency_write(struct json_writer *json, const struct latency *latencies, size_t count);

#endif
