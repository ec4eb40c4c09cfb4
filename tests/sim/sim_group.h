/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_group.h - what the host does for a link with max_bridges (src/host/link/link_claim.c): a member's dial tries all
 * addresses in turn, and skips the bridges that other members have.
 */
#ifndef TESTS_SIM_SIM_GROUP_H
#define TESTS_SIM_SIM_GROUP_H

#include "tests/sim/sim_world.h"

/* Sets dial->member, and returns whether the link belongs to a group. */
bool sim_group_begin(
    const struct sim_host *host, struct sim_dial *dial, const struct action *action);

/* Aim the dial at its next address. false: none is left, or it is not the dial of a group. */
bool sim_group_aim_next(const struct sim_world *world, struct sim_dial *dial);

/* Whether the connection that the dial has reached is still needed. */
bool sim_group_admits(const struct sim_world *world, const struct sim_dial *dial);

#endif
