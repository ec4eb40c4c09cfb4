/* SPDX-License-Identifier: Apache-2.0 */
/* sim_incidents.c - see sim_incidents.h. */
#include "tests/sim/sim_incidents.h"

/* Hosts have heard of each other again this long after an incident. */
#define REUNION_NS (200 * MS_NS)

void
sim_incidents_note(struct sim_incidents *incidents, uint32_t a, uint32_t b, uint64_t now_ns)
{
    struct sim_incident *latest = incidents->latest[a][b];
    if (latest != NULL && latest->period.until + SIM_INCIDENT_POLL_NS >= now_ns) {
        latest->period.until = now_ns;
        return;
    }
    CHECK(incidents->count < SIM_INCIDENTS_MAX);
    struct sim_incident *added = &incidents->items[incidents->count++];
    *added = (struct sim_incident){ .period = { now_ns, now_ns }, .previous = latest };
    incidents->latest[a][b] = incidents->latest[b][a] = added;
}

uint32_t
sim_incidents_count(
    const struct sim_incidents *incidents, uint32_t a, uint32_t b, struct sim_period period)
{
    uint32_t count = 0;
    for (const struct sim_incident *incident = incidents->latest[a][b];
         incident != NULL && incident->period.until + REUNION_NS >= period.from;
         incident = incident->previous) {
        count += incident->period.from <= period.until + SIM_INCIDENT_POLL_NS;
    }
    return count;
}
