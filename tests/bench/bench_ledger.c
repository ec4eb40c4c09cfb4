/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bench_ledger.c - how soon the ledger names planted incidents, and how often it names a healthy function.
 *
 * bench_ledger incidents FIRST_SEED FUNCTIONS
 * bench_ledger healthy FIRST_SEED FUNCTIONS DAYS
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/check_failed.h"
#include "tests/support/ledger_traffic.h"

static void
report_incidents(uint64_t first, uint64_t count)
{
    printf("%-36s %8s %8s %8s\n", "incident", "in time", "named", "cleared");
    for (enum traffic_incident incident = 0; incident < TRAFFIC_INCIDENT_COUNT; incident++) {
        uint64_t in_time = 0;
        uint64_t named = 0;
        uint64_t cleared = 0;
        for (uint64_t seed = first; seed < first + count; seed++) {
            const struct traffic_detection result = traffic_run_incident(seed, incident);
            in_time += result.is_in_time;
            named += result.is_named;
            cleared += result.has_cleared;
        }
        printf("%-36s %8" PRIu64 " %8" PRIu64 " %8" PRIu64 "\n", traffic_incident_name(incident),
            in_time, named, cleared);
    }
}

static void
report_healthy(uint64_t first, uint64_t count, uint64_t days)
{
    struct traffic_false_alarms all = { 0 };
    for (uint64_t seed = first; seed < first + count; seed++) {
        const struct traffic_false_alarms alarms = traffic_run_healthy(seed, days * 86400);
        if (alarms.findings > 0) {
            printf("seed %" PRIu64 ": %" PRIu32 " findings, %" PRIu32 " alerts\n", seed,
                alarms.findings, alarms.alerts);
        }
        all.findings += alarms.findings;
        all.alerts += alarms.alerts;
    }
    printf("%" PRIu64 " functions, %" PRIu64 " days: %" PRIu32 " false findings, %" PRIu32
           " false alerts\n",
        count, days, all.findings, all.alerts);
}

int
main(int argc, char **argv)
{
    uint64_t numbers[3] = { 0 };
    for (int i = 2; i < argc && i < 5; i++) {
        numbers[i - 2] = strtoull(argv[i], NULL, 10);
    }
    if (argc == 4 && strcmp(argv[1], "incidents") == 0) {
        report_incidents(numbers[0], numbers[1]);
    } else if (argc == 5 && strcmp(argv[1], "healthy") == 0) {
        report_healthy(numbers[0], numbers[1], numbers[2]);
    } else {
        (void)fputs("usage: bench_ledger incidents FIRST_SEED FUNCTIONS\n"
                    "       bench_ledger healthy FIRST_SEED FUNCTIONS DAYS\n",
            stderr);
        return EXIT_FAILURE;
    }
    return EXIT_SUCCESS;
}
