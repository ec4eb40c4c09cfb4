/* SPDX-License-Identifier: Apache-2.0 */
/*
 * identified_dial.h - dials that ask the server for its id before the connection carries anything (docs/internals/membership.md).
 *
 *     dialing ---- opened: send the query ----> asking ---- the right server ----> EVENT_OPENED for the owner
 *        ^                                        |
 *        \--- another server, or a failure, and a further address is worth a try; else EVENT_REFUSED for the owner
 *
 * A connection for calls at the server's own id opens without the query (is_identified_by_peer()).
 *
 * The owner sees an ordinary dial: one EVENT_OPENED or EVENT_REFUSED with its ticket.
 */
#ifndef CORE_MEMBER_IDENTIFIED_DIAL_H
#define CORE_MEMBER_IDENTIFIED_DIAL_H

#include "core/member/member.h"

/* A load balancer before 10 servers misses one of them this often in a row in 3 % of dials. */
#define IDENTIFIED_DIAL_TRIES_MAX 32u

enum dial_purpose {
    DIAL_FOR_PUBLICATIONS = 0,
    DIAL_FOR_CALLS, /* needs no query at the server's own address: see is_identified_by_peer() */
};

/* Dial a further connection to the server of a dialed peer. Returns the ticket; 0: no memory. */
uint64_t identified_dial_server(
    struct member *member, const struct peer *peer, enum dial_purpose purpose);

/*
 * The dial of a peer connection may reach any server. It is refused if that server has a connection of ours already: a second
 * STATUS would take the place of the first (cluster-protocol.md 4.5). Without memory, the dial stays an ordinary one.
 */
void identified_dial_guard(struct member *member, const struct action *action);

/* The texts live until the next step. */
struct dial_outcome {
    struct event event;       /* for the owner; EVENT_TICK while the dial goes on */
    struct span other_server; /* the id at which a guarded dial was refused; or empty */
};

/* false: the event belongs to no such dial. */
MUST_CHECK bool identified_dial_step(
    struct member *member, const struct event *event, struct dial_outcome *outcome);

/* Every few seconds: close connections whose query has no answer. */
void identified_dial_sweep(struct member *member);

void identified_dial_free_all(struct member *member);

#endif
