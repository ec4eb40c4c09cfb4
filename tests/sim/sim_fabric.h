/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_fabric.h - clusters that are direct peers, in a line or a ring: forwarded calls and publications.
 *
 * Each cluster allows its neighbours, with transit. Some nodes are strict. At all times no call runs twice, no subscriber gets
 * a message twice or unasked, and nothing of another cluster reaches or leaves a strict node. Once the world is healed, every
 * other call is answered and every other message delivered, and a subscription ends everywhere with its client.
 */
#ifndef TESTS_SIM_SIM_FABRIC_H
#define TESTS_SIM_SIM_FABRIC_H

#include "tests/sim/sim_world.h"

/* Draws such a world from the seed, runs and destroys it. false: it failed. Its hash is mixed into *hash. */
bool sim_fabric_run(uint64_t seed, bool trace, uint64_t *hash);

#endif
