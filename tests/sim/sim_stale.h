/* SPDX-License-Identifier: Apache-2.0 */
/* sim_stale.h - what is kept over a break, for how long, and whether both ends of a link mean the same table. */
#ifndef TESTS_SIM_SIM_STALE_H
#define TESTS_SIM_SIM_STALE_H

#include "tests/sim/sim_world.h"

/* At any time. Streams lose nothing, so no table may ever differ from what its far side means. */
void sim_stale_judge(struct sim_world *world, const struct sim_host *host, uint32_t link);

/* Whether the session may go on: its resume window is open, or a HELLO that it has sent in time awaits its answer. */
bool sim_stale_may_resume(const struct bridge_link_stats *stats);

#endif
