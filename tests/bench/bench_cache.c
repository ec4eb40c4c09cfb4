/* SPDX-License-Identifier: Apache-2.0 */
/* bench_cache.c - the hit rate of the cache with a tenth of 100,000 keys, beside the best fixed choice of keys. */
#include <stdio.h>

#include "tests/support/cache_traffic.h"
#include "tests/support/check_failed.h"

int
main(void)
{
    static const double skews[] = { 0.8, 1.0, 1.2 };
    printf("%5s %5s %9s %9s %6s\n", "skew", "scan", "hit rate", "best", "ratio");
    for (size_t i = 0; i < COUNT_OF(skews); i++) {
        for (uint32_t scan = 0; scan <= 500; scan += 500) {
            const struct cache_hit_rates rates =
                cache_traffic_run((struct cache_traffic){ 100000, skews[i], scan });
            printf("%5.1f %4u%% %9.3f %9.3f %6.2f\n", skews[i], scan / 10, rates.store, rates.best,
                rates.store / rates.best);
        }
    }
    return EXIT_SUCCESS;
}
