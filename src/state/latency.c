/* SPDX-License-Identifier: Apache-2.0 */
/* latency.c - a part is stored as its maximum, a count and a bucket for each bucket in use, and 0. Numbers are LEB128. */
#include "state/latency.h"

#include "base/cursor.h"
#include "base/minmax.h"
#include "core/json/json_put.h"

bool
latency_widen(struct latency_histogram *to, struct mem *mem, uint32_t bucket)
{
    uint64_t first = min_u64(bucket & ~7u, to->size == 0 ? LATENCY_BUCKET_COUNT : to->first);
    uint64_t end = max_u64((bucket | 7u) + 1, (uint64_t)to->first + to->size);
    uint64_t *counts = mem_take(mem, (end - first) * sizeof(*counts));
    if (counts == NULL) {
        return false;
    }
    if (to->size > 0) {
        memcpy(&counts[to->first - first], to->counts, to->size * sizeof(*counts));
    }
    mem_give(mem, to->counts, to->size * sizeof(*counts));
    *to =
        (struct latency_histogram){ counts, to->max_us, (uint16_t)first, (uint16_t)(end - first) };
    return true;
}

void
latency_clear(struct latency *latency, struct mem *mem)
{
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        mem_give(mem, latency->of[part].counts, latency->of[part].size * sizeof(uint64_t));
    }
    memset(latency, 0, sizeof(*latency));
}

static void
add_number(struct buf *out, uint64_t number)
{
    for (; number >= 0x80; number >>= 7) {
        buf_add_u8(out, (uint8_t)(number | 0x80));
    }
    buf_add_u8(out, (uint8_t)number);
}

/* 0 at the end of the input. */
static uint64_t
read_number(struct cursor *cursor)
{
    uint64_t number = 0;
    uint8_t byte = 0x80;
    for (uint32_t shift = 0; byte >= 0x80 && shift < 64; shift += 7) {
        byte = cursor_u8(cursor);
        number |= (uint64_t)(byte & 0x7f) << shift;
    }
    return number;
}

void
latency_encode(struct buf *out, const struct latency *latency)
{
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        const struct latency_histogram *from = &latency->of[part];
        add_number(out, from->max_us);
        for (uint32_t i = 0; i < from->size; i++) {
            if (from->counts[i] > 0) {
                add_number(out, from->counts[i]);
                buf_add_u8(out, (uint8_t)(from->first + i));
            }
        }
        add_number(out, 0);
    }
}

void
latency_add_encoded(struct latency *latency, struct mem *mem, struct span encoded)
{
    struct cursor cursor = cursor_over(encoded);
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        struct latency_histogram *to = &latency->of[part];
        to->max_us = (uint32_t)max_u64(to->max_us, read_number(&cursor));
        for (uint64_t count; (count = read_number(&cursor)) > 0;) {
            uint32_t bucket = cursor_u8(&cursor);
            if (cursor.failed || bucket >= LATENCY_BUCKET_COUNT) {
                return;
            }
            latency_count(to, mem, bucket, count);
        }
    }
}

/* The time of the call of this rank, from 1 on. The calls of a bucket are taken to be evenly spread. */
static int64_t
time_of_rank_ns(const uint64_t *counts, uint64_t rank, uint64_t max_us)
{
    uint32_t bucket = 0;
    for (; bucket + 1 < LATENCY_BUCKET_COUNT && rank > counts[bucket]; bucket++) {
        rank -= counts[bucket];
    }
    uint64_t end_us = min_u64(latency_bucket_start_us(bucket + 1), max_us);
    uint64_t start_us = min_u64(latency_bucket_start_us(bucket), end_us);
    double share = rank >= counts[bucket] ? 1 : (double)rank / (double)counts[bucket];
    return (int64_t)(start_us + (uint64_t)(share * (double)(end_us - start_us))) * 1000;
}

/* The sum of one part of several histograms. */
struct part_sum {
    uint64_t counts[LATENCY_BUCKET_COUNT];
    uint64_t calls;
    uint64_t max_us;
};

static void
add_part(struct part_sum *sum, const struct latency *latencies, size_t count, size_t part)
{
    for (size_t i = 0; i < count; i++) {
        const struct latency_histogram *from = &latencies[i].of[part];
        sum->max_us = max_u64(sum->max_us, from->max_us);
        for (uint32_t at = 0; at < from->size; at++) {
            sum->counts[from->first + at] += from->counts[at];
            sum->calls += from->counts[at];
        }
    }
}

static int64_t
percentile_ns(const struct part_sum *sum, uint64_t percent)
{
    return time_of_rank_ns(sum->counts, (sum->calls * percent + 99) / 100, sum->max_us);
}

uint64_t
latency_calls(const struct latency *latency)
{
    const struct latency_histogram *total = &latency->of[LATENCY_TOTAL];
    uint64_t calls = 0;
    for (uint32_t at = 0; at < total->size; at++) {
        calls += total->counts[at];
    }
    return calls;
}

uint64_t
latency_percentile_ns(
    const struct latency *latencies, size_t count, enum latency_part part, uint64_t percent)
{
    struct part_sum sum = { .calls = 0 };
    add_part(&sum, latencies, count, part);
    return sum.calls == 0 ? 0 : (uint64_t)percentile_ns(&sum, percent);
}

/* Returns the part's maximum. */
static uint64_t
write_part(struct json_writer *json, const struct latency *latencies, size_t count, size_t part)
{
    static const char *const keys[] = { "p50_seconds", "p95_seconds", "p99_seconds" };
    static const uint64_t percents[] = { 50, 95, 99 };
    struct part_sum sum = { .calls = 0 };
    add_part(&sum, latencies, count, part);
    if (sum.calls == 0) {
        json_write_null(json);
        return sum.max_us;
    }
    json_begin_object(json);
    json_put_u64(json, "calls", sum.calls);
    for (size_t i = 0; i < COUNT_OF(keys); i++) {
        json_put_seconds(json, keys[i], percentile_ns(&sum, percents[i]));
    }
    json_end_object(json);
    return sum.max_us;
}

void
latency_write(struct json_writer *json, const struct latency *latencies, size_t count)
{
    static const char *const names[LATENCY_PART_COUNT] = { "total", "path", "far" };
    uint64_t max_us = 0;
    json_begin_object(json);
    for (size_t part = 0; part < LATENCY_PART_COUNT; part++) {
        json_write_key(json, names[part]);
        max_us = max_u64(max_us, write_part(json, latencies, count, part));
    }
    json_put_seconds(json, "max_seconds", (int64_t)max_us * 1000);
    json_end_object(json);
}
