/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_handover.h - streams that pass from one life of a bridge to the next (ACTION_HAND_OVER in core/io.h).
 *
 * They are kept without a time limit, so `can_hand_over` is set only for a bridge that returns within its grace.
 */
#ifndef TESTS_SIM_SIM_HANDOVER_H
#define TESTS_SIM_SIM_HANDOVER_H

#include "tests/sim/sim_world.h"

/* ACTION_HAND_OVER or ACTION_RESUME. `stream` is NULL if the connection is gone. */
void sim_handover_perform(struct sim_world *world, struct sim_host *host, struct sim_stream *stream,
    const struct action *action);

/* A message has arrived at an end that is not read now. */
void sim_handover_keep(struct sim_stream *stream, struct span message);

/* After a step of a host with `handover_due`: give it the events that follow from its actions, or from its start. */
void sim_handover_stepped(struct sim_world *world, struct sim_host *host);

#endif
