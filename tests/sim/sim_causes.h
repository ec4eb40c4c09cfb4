/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_causes.h - which incidents of a world explain a duplicate or disorder.
 *
 * An excuse (sim_excuses.h) needs an incident of the hosts concerned, and that incident bounds it:
 *
 *   - It covers only the publications that were under way during the incident. A publication is
 *     under way until the subscriber gets it, or gets the one that overtakes it.
 *   - An importer's restart covers those that an exporter still held: 30 s.
 *   - An exporter's restart covers those that were published while it was stopping or down.
 *   - A change of route covers those that the new route repeats: 10 s of a standby, else 30 s.
 *   - Each incident at most doubles the copies of a publication.
 */
#ifndef TESTS_SIM_SIM_CAUSES_H
#define TESTS_SIM_SIM_CAUSES_H

#include "tests/sim/sim_pubsub.h"

/* The node's subscriber gets `late` now, after `early`. For a duplicate, they are the same. */
enum sim_excuse sim_causes_find(const struct sim_pubsub *pubsub,
    const struct sim_publication *early, const struct sim_publication *late, uint32_t node);

/* Whether wrap.** may have had an export rule of its own. All other topics share one. */
bool sim_causes_has_two_rules(
    const struct sim_pubsub *pubsub, const struct sim_publication *publication, uint32_t node);

/* Whether the publication has crossed the border between these federations, or may have. */
bool sim_publication_may_have_crossed(
    const struct sim_publication *publication, uint32_t from, uint32_t to);

#endif
