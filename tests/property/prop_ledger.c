/* SPDX-License-Identifier: Apache-2.0 */
/*
 * prop_ledger.c - the ledger names planted incidents in generated traffic, and raises no alert for healthy functions.
 *
 * The rule is statistical, so each seed stands for a group of functions. tests/bench/bench_ledger.c measures the exact rates.
 */
#include "tests/support/check_failed.h"
#include "tests/support/ledger_traffic.h"
#include "tests/support/property.h"

#include "base/span.h"

#define GROUP_SIZE 25u
#define HEALTHY_S  (3u * 3600u)

static bool
names_all(uint64_t seed, enum traffic_incident incident, uint32_t late_max)
{
    uint32_t late = 0;
    for (uint64_t i = 0; i < GROUP_SIZE; i++) {
        const struct traffic_detection result =
            traffic_run_incident(seed * GROUP_SIZE + i, incident);
        if (!result.is_named || !result.has_cleared) {
            return false;
        }
        late += !result.is_in_time;
    }
    return late <= late_max;
}

static bool
names_outages(uint64_t seed)
{
    return names_all(seed, TRAFFIC_OUTAGE, 1);
}

static bool
names_new_errors(uint64_t seed)
{
    return names_all(seed, TRAFFIC_NEW_ERRORS, 3);
}

static bool
names_slowdowns(uint64_t seed)
{
    return names_all(seed, TRAFFIC_SLOWDOWN, 1);
}

static bool
names_outages_with_a_usual_error(uint64_t seed)
{
    return names_all(seed, TRAFFIC_USUAL_OUTAGE, 6);
}

static bool
spares_healthy_functions(uint64_t seed)
{
    struct traffic_false_alarms all = { 0 };
    for (uint64_t i = 0; i < GROUP_SIZE; i++) {
        const struct traffic_false_alarms alarms =
            traffic_run_healthy(seed * GROUP_SIZE + i, (uint64_t)HEALTHY_S);
        all.findings += alarms.findings;
        all.alerts += alarms.alerts;
    }
    return all.alerts == 0 && all.findings <= 1;
}

int
main(int argc, char **argv)
{
    static const struct property properties[] = {
        { "an outage is named within 60 s or three calls", names_outages },
        { "20 points of new errors are named within 5 minutes or 50 calls", names_new_errors },
        { "a fivefold slowdown is named within 5 minutes or 50 calls", names_slowdowns },
        { "an outage with a usual error is named", names_outages_with_a_usual_error },
        { "healthy functions raise no alert", spares_healthy_functions },
    };
    return property_main(argc, argv, properties, COUNT_OF(properties), 2);
}
