/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_renewal.h - bridges that get new certificates, at any time.
 *
 * Their links go over to connections that are made with them. Calls and tables do not notice: each session goes on, nothing
 * is announced again, and in the end no connection is older than the certificates of its two ends.
 */
#ifndef TESTS_SIM_SIM_RENEWAL_H
#define TESTS_SIM_SIM_RENEWAL_H

#include "tests/sim/sim_world.h"

/* One turn: one bridge gets a new certificate, or it and the far side of one of its links. */
void sim_renewal_act(struct sim_world *world);

/* What a link has had so far. */
struct sim_link_account {
    uint64_t sessions;
    uint64_t announced;
    enum link_rtt_band distance;
};

/* Of each bridge and link. */
struct sim_account {
    struct sim_link_account links[SIM_HOSTS_MAX][SIM_LINKS_MAX];
};

/* A healed world, in which half of the bridges get a new certificate now. */
void sim_renewal_begin(struct sim_world *world, struct sim_account *before);

/* When the links have had time to go over: they did, and lost nothing. */
void sim_renewal_check(struct sim_world *world, const struct sim_account *before);

#endif
