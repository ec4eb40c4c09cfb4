/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_border_transit.h - the last episode of the scenario "border": the hub passes topics between its partners.
 *
 * The faulty partner lies about ways, paths, births and the origins of its checkpoints, and knows the source of the neighbour's
 * publications. Those still reach the hub's subscriber once and in order. Nothing of the partner arrives in the neighbour's name,
 * returns to the partner, or reaches a federation that its path or its `avoid` names.
 */
#ifndef TESTS_SIM_SIM_BORDER_TRANSIT_H
#define TESTS_SIM_SIM_BORDER_TRANSIT_H

#include "tests/sim/sim_partner.h"

/* `node` belongs to the cluster of partner->bridge, and `far_node` to that of `neighbour`. scenario->events are replaced meanwhile. */
void sim_border_transit_run(struct sim_partner *partner, struct sim_host *node,
    struct sim_host *neighbour, struct sim_host *far_node);

#endif
