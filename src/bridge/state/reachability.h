/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reachability.h - whether a session can carry calls, and how reliably it has done so.
 *
 *     CLOSED --HELLO, resume--> WORKING --an answer is overdue--> SILENT
 *       ^                        |   ^----------any frame----------+ |
 *       +--break, DRAIN, stop----+-----------------------------------+
 *
 * The remote bridge and the path cause the transitions, and reachability_poll() detects them once a step. A session that has left
 * WORKING for REACHABILITY_OUTAGE_NS is unreachable in the RIB, so partners and siblings learn of it.
 *
 * Its offers carry the stale tag for REACHABILITY_OUTAGE_NS before they are left to a sibling (sibling_offers.h). A closed session's get the
 * tag at once. A silent session's get it only when it becomes unreachable, so that a short stall causes no gossip.
 *
 * A session that ends too often is damped (docs/internals/routing.md#damping). It stays connected and carries calls, but other routes are
 * preferred. A break after which the session resumes does not count.
 */
#ifndef BRIDGE_STATE_REACHABILITY_H
#define BRIDGE_STATE_REACHABILITY_H

#include "base/instant.h"
#include "bridge/rib/damping.h"
#include "bridge/state/change.h"

#define REACHABILITY_OUTAGE_NS SEC_NS

struct bridge;
struct session;

enum reachability_state {
    REACHABILITY_CLOSED = 0, /* no new call can start */
    REACHABILITY_SILENT,
    REACHABILITY_WORKING,
};

struct reachability {
    enum reachability_state state; /* at the last poll */
    bool is_congested;             /* the host's send queue is full */
    bool is_interrupted; /* the connection is lost, and the session has neither ended nor resumed */
    struct instant unreachable_at; /* INSTANT_NEVER: no timer */
    struct instant withdraw_at;    /* the offers stay at least until then; likewise */
    struct instant
        review_at; /* of the calls on routes that were announced as unreachable; likewise */
    struct instant worked_at;        /* its last sign of life before it left WORKING */
    struct instant routes_worked_at; /* likewise, of the last route announced as unreachable */
    bool route_lacks_provider;       /* the provider of that route is the cause, and not a link */
    struct damping damping;
};

/* The changes of the session that one poll has detected, in their order. */
struct reachability_changes {
    enum change_kind kinds[3];
    uint32_t count;
};

void reachability_init(struct reachability *reachability);

MUST_CHECK struct reachability_changes reachability_poll(
    struct bridge *bridge, struct session *session);
/* Whether the session is connected, but has been silent for REACHABILITY_OUTAGE_NS. */
bool reachability_is_silent(const struct reachability *reachability);
/* Whether the session's offers have been stale for long enough to be left to a sibling. */
bool reachability_allows_withdrawal(const struct bridge *bridge, const struct session *session);
/* A sibling has begun to offer one of the session's functions. Wait until the cluster has learnt of that. */
void reachability_delay_withdrawal(struct bridge *bridge, struct session *session);
/* End the damping when its time is over. */
void reachability_tick(struct bridge *bridge, struct session *session);
struct instant reachability_deadline(const struct bridge *bridge, const struct session *session);

static inline void
reachability_set_congested(struct reachability *reachability, bool is_congested)
{
    reachability->is_congested = is_congested;
}

/* The connection is lost, and the session may resume. */
void reachability_interrupt(struct reachability *reachability);
/* The session has resumed or ended. */
void reachability_end_interruption(struct reachability *reachability);
/* The remote bridge has announced a route as unreachable since `age_ns`. */
void reachability_note_lost_route(
    struct bridge *bridge, struct session *session, uint64_t age_ns, bool lacks_provider);
/* A call is open on an unreachable route, so the remote bridge may hold it. */
void reachability_note_waiting_call(struct bridge *bridge, struct session *session);

/* The session has ended or stalled without warning. */
void reachability_note_flap(struct bridge *bridge, struct session *session);
void reachability_clear_flaps(struct bridge *bridge, struct session *session);
void reachability_swap_flaps(struct bridge *bridge, struct session *a, struct session *b);

#endif
