/* SPDX-License-Identifier: Apache-2.0 */
/* cache_traffic.h - the hit rate of an answer store with a tenth of the keys, for Zipf-distributed keys beside a scan. */
#ifndef TESTS_SUPPORT_CACHE_TRAFFIC_H
#define TESTS_SUPPORT_CACHE_TRAFFIC_H

#include <math.h>
#include <stdlib.h>

#include "base/prng.h"
#include "bridge/cache/answer_store.h"

struct cache_traffic {
    uint32_t key_count;
    double skew;             /* the exponent of the distribution */
    uint32_t scan_per_mille; /* of the calls have a key that is used once */
};

/* Both are shares of all calls, after a warm-up. */
struct cache_hit_rates {
    double store;
    double best; /* of the most popular keys that fit */
};

static inline bool
cache_traffic_call(struct answer_store *store, uint64_t number)
{
    static const struct hash_key secret = { 1, 2 };
    const struct answer_key key =
        answer_key_make(&secret, 1, span_from(&number, sizeof(number)), SPAN("{}"));
    if (answer_store_find(store, &key) != NULL) {
        return true;
    }
    CHECK(answer_store_put(store, &key, SPAN("1234")) != NULL);
    return false;
}

static inline struct cache_hit_rates
cache_traffic_run(struct cache_traffic traffic)
{
    const uint32_t call_count = 20 * traffic.key_count;
    double *sums = calloc(traffic.key_count, sizeof(*sums));
    struct prng prng = { .state = 7 };
    struct mem mem;
    struct answer_store store;
    uint64_t hits = 0;
    uint64_t best = 0;
    CHECK(sums != NULL);
    for (uint32_t i = 0; i < traffic.key_count; i++) {
        sums[i] = (i == 0 ? 0 : sums[i - 1]) + pow(i + 1, -traffic.skew);
    }
    mem_init(&mem, SIZE_MAX);
    answer_store_init(&store, &mem, SIZE_MAX);
    (void)cache_traffic_call(&store, UINT64_MAX);
    store.size_max = store.size * (traffic.key_count / 10);
    for (uint32_t call = 0; call < 2 * call_count; call++) {
        double point = (double)(prng_next(&prng) >> 11) * 0x1p-53 * sums[traffic.key_count - 1];
        uint64_t key = 0;
        for (uint64_t above = traffic.key_count - 1; key < above;) {
            uint64_t middle = (key + above) / 2;
            *(sums[middle] < point ? &key : &above) = middle + (sums[middle] < point);
        }
        key = prng_chance(&prng, traffic.scan_per_mille) ? traffic.key_count + call : key;
        hits += cache_traffic_call(&store, key) && call >= call_count;
        best += key < traffic.key_count / 10 && call >= call_count;
    }
    answer_store_destroy(&store);
    CHECK(mem.used == 0);
    free(sums);
    return (struct cache_hit_rates){ (double)hits / call_count, (double)best / call_count };
}

#endif
