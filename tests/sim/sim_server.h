/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sim_server.h - a server with the habits of the reference (docs/internals/cluster-protocol.md). It shares only the wire codec with
 * our engines.
 *
 *   - While it runs a call, it reads nothing more from the call's connection. Clients are exempt, as if each of their calls
 *     had a connection of its own.
 *   - It caches each route for 30 s, also "not found", and repeats no call.
 *   - It chooses the provider with the lowest reported load, then the lowest node id. It does not prefer itself.
 *   - Of its own functions with one name, it runs the highest version that fits, whatever their resources.
 *   - It sends its whole catalog in one message, and keeps the entries of a lost peer until they expire.
 *   - It calls only on connections that it dialed, and accepts 1 MiB there.
 *   - It dials a member that has dialed it only with its next STATUS. For a call before that, it opens a connection without STATUS,
 *     never reads it, and sends everything there.
 *   - It relays gossip to all members, also to the sender.
 *   - It caches the route of each topic for 30 s, relays the publications of other nodes, and drops no duplicate.
 *   - Each publication holds up its connection for a moment, and for long if a subscriber does not read.
 *   - Its snapshot has no services, and GOODBYE removes none. It lists those of one node in pages, by offset.
 *   - It has a function whose version we cannot read, and its descriptor names a front end that we cannot dial.
 */
#ifndef TESTS_SIM_SIM_SERVER_H
#define TESTS_SIM_SIM_SERVER_H

#include "tests/sim/sim_world.h"

/* The id of a subscription whose client reads one message in SIM_STUCK_NS. */
#define SIM_STUCK_ID "stuck"
#define SIM_STUCK_NS (500 * MS_NS)

#define SIM_FRONT_END                                                                              \
    "[{\"connection_type\":\"internal\",\"protocol\":\"wss\",\"host\":\"front\",\"port\":443}]"

/* It has the functions and seeds of host->node_config. */
struct sim_server *sim_server_create(struct sim_world *world, const struct sim_host *host);
/* NULL is allowed. */
void sim_server_free(struct sim_server *server);

const struct actions *sim_server_step(
    struct sim_server *server, const struct event *event, struct now now);
struct instant sim_server_deadline(const struct sim_server *server);

#endif
