/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_incidents.h - the history of a world's clusters: when two hosts were apart, and when a bridge
 * was stopping or down. The excuses of sim_causes.h are bounded by it.
 */
#ifndef TESTS_SIM_SIM_INCIDENTS_H
#define TESTS_SIM_SIM_INCIDENTS_H

#include "tests/sim/sim_world.h"

#define SIM_INCIDENTS_MAX 4096u

/* An incident lasts while it is noted at least this often. */
#define SIM_INCIDENT_POLL_NS (50 * MS_NS)

/* Both ends are included. */
struct sim_period {
    uint64_t from;
    uint64_t until;
};

struct sim_incident {
    struct sim_period period;
    struct sim_incident *previous; /* of the same hosts; or NULL */
};

struct sim_incidents {
    struct sim_incident *latest[SIM_HOSTS_MAX][SIM_HOSTS_MAX];
    struct sim_incident items[SIM_INCIDENTS_MAX];
    uint32_t count;
};

/* The hosts `a` and `b` are apart now. If they are the same, that host is stopping or down. */
void sim_incidents_note(struct sim_incidents *incidents, uint32_t a, uint32_t b, uint64_t now_ns);

/* The number of their incidents that overlap the period. */
uint32_t sim_incidents_count(
    const struct sim_incidents *incidents, uint32_t a, uint32_t b, struct sim_period period);

#endif
