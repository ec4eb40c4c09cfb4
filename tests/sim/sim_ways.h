/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_ways.h - the ways that a call may take: from the caller's node over bridges to a provider.
 *
 * It reads the topology and the record of sim_outages.h, and shares no code with the engines.
 */
#ifndef TESTS_SIM_SIM_WAYS_H
#define TESTS_SIM_SIM_WAYS_H

#include "tests/sim/sim_outages.h"

/* Between federations. */
struct sim_journey {
    uint32_t from;
    uint32_t to;
    enum sim_service service;
};

struct sim_way {
    uint32_t hosts[SIM_TOPOLOGY_FEDERATIONS + 2];
    uint32_t count;
};

/* Of all ways that links and policies allow, whether they work or not. */
struct sim_allowed {
    uint64_t hosts; /* on any of them, and the bridges of the caller; 0: there is none */
    uint32_t hops;  /* links of the longest */
};

struct sim_allowed sim_ways_allowed(
    const struct sim_topology *topology, const struct sim_journey *journey);

/* The shortest allowed way that worked without a break from `begin` to `end`. false: there is none. */
bool sim_ways_find(const struct sim_outages *outages, const struct sim_journey *journey,
    uint64_t begin, uint64_t end, struct sim_way *way);

/*
 * A bridge announces only its best route, and never back along that route. So a way is certain to be known before a fault only if
 * none of its hubs has one that is as short by way of the federation before it.
 */
bool sim_ways_is_announced(const struct sim_topology *topology, const struct sim_way *way);

/* Whether two hosts were connected without a break from `begin` to `end`. */
bool sim_ways_connected(
    const struct sim_outages *outages, uint32_t a, uint32_t b, uint64_t begin, uint64_t end);

#endif
