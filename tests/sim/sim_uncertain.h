/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_uncertain.h - how many publications the books may count as uncertain without a failure.
 *
 * Two documented limits cause that (sim_excuses.h). Each excuses only the publications that met
 * its reload or restart, once for each link or server that counts them.
 */
#ifndef TESTS_SIM_SIM_UNCERTAIN_H
#define TESTS_SIM_SIM_UNCERTAIN_H

#include "tests/sim/sim_pubsub.h"

/* `missed`: the episode's counted losses, by enum policy_direction. false: they are too many. */
bool sim_uncertain_excuse(
    struct sim_pubsub *pubsub, const struct sim_books_episode *episode, const uint64_t missed[2]);

#endif
