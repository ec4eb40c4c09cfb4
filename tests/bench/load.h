/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load.h - keeps calls open on each of the ends, and reports their rate and duration as one line of JSON.
 *
 * A call is known by its slot, which travels as LOAD_DIGITS decimal digits.
 */
#ifndef TESTS_BENCH_LOAD_H
#define TESTS_BENCH_LOAD_H

#include "tests/bench/ends.h"

#define LOAD_CALL_SIZE 931u
#define LOAD_DIGITS    6u
#define LOAD_DEPTH_MAX 256u
#define LOAD_WAIT_NS   (35 * SEC_NS)
#define LOAD_US_MAX    (1u << 18)

static struct {
    uint32_t depth;
    uint64_t every_ns; /* a call so often on the first end; 0: whenever one is answered */
    void (*call)(struct end *end, uint32_t slot);
    bool calls_again;
    uint64_t open;
    uint64_t answered;
    uint64_t failed;
    uint64_t sent_ns[ENDS_MAX][LOAD_DEPTH_MAX]; /* 0: the slot is free */
    uint32_t by_us[LOAD_US_MAX];
} load;

static inline void
load_write_slot(uint8_t *digits, uint32_t slot)
{
    for (size_t i = LOAD_DIGITS; i > 0; i--, slot /= 10) {
        digits[i - 1] = (uint8_t)('0' + slot % 10);
    }
}

static inline void
load_call(struct end *end, uint32_t slot)
{
    load.sent_ns[end->index][slot] = ends.now_ns;
    load.open++;
    load.call(end, slot);
}

static inline void
load_answered(struct end *end, const uint8_t *digits, bool ok)
{
    uint32_t slot = 0;
    for (size_t i = 0; i < LOAD_DIGITS; i++) {
        slot = slot * 10 + (uint32_t)(digits[i] - '0');
    }
    if (slot >= load.depth || load.sent_ns[end->index][slot] == 0) {
        die("an answer belongs to no call");
    }
    uint64_t us = (ends.now_ns - load.sent_ns[end->index][slot]) / US_NS;
    load.by_us[us < LOAD_US_MAX ? us : LOAD_US_MAX - 1]++;
    load.sent_ns[end->index][slot] = 0;
    load.open--;
    load.answered++;
    load.failed += !ok;
    if (load.calls_again) {
        load_call(end, slot);
    }
}

static inline uint32_t
load_percentile(uint64_t percent)
{
    uint32_t us = 0;
    for (uint64_t seen = 0; seen * 100 < load.answered * percent; us++) {
        seen += load.by_us[us];
    }
    return us;
}

static inline void
load_fill(void)
{
    for (uint32_t i = 0; i < ends.count; i++) {
        for (uint32_t slot = 0; slot < load.depth; slot++) {
            load_call(&ends.list[i], slot);
        }
        end_flush(&ends.list[i]);
    }
}

/* Returns the exit code: a failure when a call was lost or has failed. */
static inline int
load_run(double seconds)
{
    CHECK(load.depth > 0 && load.depth <= LOAD_DEPTH_MAX);
    uint64_t began_ns = ends.now_ns = ends_clock(CLOCK_MONOTONIC);
    uint64_t end_ns = began_ns + (uint64_t)(seconds * 1e9);
    uint64_t next_ns = began_ns + load.every_ns;
    load.calls_again = load.every_ns == 0;
    load_fill();
    while (ends.now_ns < end_ns) {
        ends_turn(load.calls_again ? 100 : 1);
        if (load.open == 0 && ends.now_ns >= next_ns) {
            next_ns += load.every_ns;
            load_fill();
        }
    }
    load.calls_again = false;
    while (load.open > 0 && ends.now_ns < end_ns + LOAD_WAIT_NS) {
        ends_turn(100);
    }
    printf("{\"calls\":%lu,\"lost\":%lu,\"failed\":%lu,\"rate\":%.0f,\"p50\":%u,\"p99\":%u}\n",
        (unsigned long)load.answered, (unsigned long)load.open, (unsigned long)load.failed,
        (double)load.answered * 1e9 / (double)(ends.now_ns - began_ns), load_percentile(50),
        load_percentile(99));
    return load.open == 0 && load.failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

#endif
