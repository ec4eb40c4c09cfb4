/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_pipe.h - one direction of a stream.
 *
 * A link connection transmits at the rate of world->path. Unsent bytes fill the path's buffer first, then the host's queue.
 * A large message arrives in parts. Transmission stops during a stall or partition, at a black hole, and when the receive
 * window is full.
 * Connections within a cluster only delay their messages.
 */
#ifndef TESTS_SIM_SIM_PIPE_H
#define TESTS_SIM_SIM_PIPE_H

#include "tests/sim/sim_world.h"

void sim_pipes_init(struct sim_stream *stream);
void sim_pipes_destroy(struct sim_world *world, struct sim_stream *stream);

/* Queue an ACTION_SEND. Returns the message's bytes. */
struct span sim_pipe_send(
    struct sim_world *world, struct sim_pipe *pipe, const struct action *send);
/* Queue the end of the stream. */
void sim_pipe_close(struct sim_world *world, struct sim_pipe *pipe, const char *reason);
/* Lose everything but the end of the stream. */
void sim_pipe_discard(struct sim_world *world, struct sim_pipe *pipe);
/* The receiver reads nothing before `until`. */
void sim_pipe_pause(struct sim_world *world, struct sim_pipe *pipe, uint64_t until);

/* SIM_DUE_TRANSMIT has come. */
void sim_pipe_transmit(struct sim_world *world, struct sim_pipe *pipe);
/* The oldest message in flight; there must be one. */
const struct sim_message *sim_pipe_next(const struct sim_pipe *pipe);
/* Remove a message that has arrived. The caller frees it. */
void sim_pipe_take(struct sim_world *world, struct sim_message *message);

/* Bytes that count as congestion. */
size_t sim_pipe_backlog(const struct sim_pipe *pipe);

#endif
