/* SPDX-License-Identifier: Apache-2.0 */
/*
 * decision.h - what happens to a call after an event. The decision changes nothing; dispatch.c carries it out.
 *
 * The first of these steps that applies decides (docs/internals/failover.md#the-next-hop-of-a-call):
 *
 *    1  a fresh stored answer
 *    2  a healthy route
 *    3  a sibling
 *    4  a degraded route
 *    5  back to a caller that has another route
 *    6  a stale answer, during an outage. It precedes step 3 until a sibling would have noticed the same outage
 *    7  an answer that a sibling has stored, during an outage
 *    8  the queue of held calls
 *    9  a hub, or else a sibling, that reports its own route as broken
 *   10  the hub from which the call was recalled
 *   11  an attempt that is still open
 *   12  a refusal
 *
 * Steps 1, 6 and 7 run nothing, and stored_hops.h searches for them. Other steps up to 10 leave the call's present attempt, so they apply
 * only if its log allows another one (attempts.h). With `cache`, a new call joins an equal one that has taken the same step.
 */
#ifndef BRIDGE_CALLS_DECISION_H
#define BRIDGE_CALLS_DECISION_H

#include "bridge/calls/next_hop.h"
#include "bridge/calls/stored_hops.h"

#define DECISION_TEXT_LINK_DOWN "the link to the federation that serves it is down"

enum call_event_kind {
    CALL_EVENT_READY = 0,   /* the call is new or held, or a sibling has no route for it */
    CALL_EVENT_ENDED,       /* its attempt is over, and is in the log */
    CALL_EVENT_INTERRUPTED, /* the session of its attempt is cut or silent, and may go on */
    CALL_EVENT_UNREACHABLE, /* the hub that has its attempt reports that route as broken */
};

struct call_event {
    enum call_event_kind kind;
    enum attempt_outcome outcome;   /* of the attempt, unless the call is READY */
    const struct call_error *error; /* ENDED: why */
};

enum decision_action {
    DECISION_SEND = 0,  /* to `hop` */
    DECISION_HOLD,      /* for `hop`, until hop.until */
    DECISION_KEEP,      /* wait on for the present attempt */
    DECISION_RECALL,    /* the same, and ask its hub to return the call */
    DECISION_RESUME,    /* wait again for the last open attempt of the log */
    DECISION_GIVE_BACK, /* end with `error`, which lets the caller try its other route */
    DECISION_FAIL,      /* end with `error` */
    DECISION_ANSWER,    /* with stored.answer */
    DECISION_ASK,       /* the siblings for a stored answer */
    DECISION_JOIN,      /* stored.running */
};

struct decision {
    enum decision_action action;
    enum hop_step step;
    struct hop hop;          /* for an end: the best hop, on whose session the call counts */
    struct call_error error; /* .code 0: there is none yet */
    struct stored_hops stored;
};

/* A decision that could not be carried out, because a limit, a member or the memory has refused. */
struct decision_refusal {
    const struct decision *decision;
    struct call_error error;
};

/* `refusal` is NULL for the first decision after the event. *decision is valid until the tables change. */
void decision_make(const struct bridge *bridge, const struct call *call,
    const struct call_event *event, const struct decision_refusal *refusal, struct arena *scratch,
    struct decision *decision);

#endif
