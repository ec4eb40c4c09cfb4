/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_border_topics.h - an episode of the scenario "border": the hub gets rules for topics and services.
 *
 * The faulty partner asks for everything, and sends what it likes. It gets nothing denied, brings nothing denied into the
 * cluster, makes nobody publish on a topic of its choice, and closes no connection of the cluster.
 */
#ifndef TESTS_SIM_SIM_BORDER_TOPICS_H
#define TESTS_SIM_SIM_BORDER_TOPICS_H

#include "tests/sim/sim_partner.h"

/* `node` belongs to the cluster of partner->bridge. scenario->events are replaced meanwhile. */
void sim_border_topics_run(struct sim_partner *partner, struct sim_host *node);

#endif
