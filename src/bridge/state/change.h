/* SPDX-License-Identifier: Apache-2.0 */
/*
 * change.h - the changes that concern other rooms than the one that detects them.
 *
 * A room never wakes another one. It returns the change to control, where reactions.c has the one switch that says who reacts.
 * A room's own timers and wake-ups are no changes.
 */
#ifndef BRIDGE_STATE_CHANGE_H
#define BRIDGE_STATE_CHANGE_H

#include "base/span.h"

enum change_kind {
    CHANGE_NONE = 0,

    /* ---- The bridge ---- */
    CHANGE_POLICY,     /* a link gets another policy, or is removed */
    CHANGE_BLOCKS,     /* the list of blocked federations was rebuilt */
    CHANGE_STOP_PLAN,  /* a stop begins, becomes final, or starts to withdraw */
    CHANGE_STOP_PHASE, /* a stop has entered its next phase */

    /* ---- One session ---- */
    CHANGE_SESSION_OPEN,        /* it begins or ceases to take new calls, or has ended */
    CHANGE_SESSION_WORKING,     /* it enters or leaves REACHABILITY_WORKING */
    CHANGE_SESSION_CURRENT,     /* its table is complete, or its silence has ended */
    CHANGE_SESSION_UNREACHABLE, /* it has not worked for REACHABILITY_OUTAGE_NS */
    CHANGE_ROUTES_UNREACHABLE,  /* its calls on unreachable routes are due for review */

    /* ---- The cluster ---- */
    CHANGE_MEMBER_CONTACT,     /* a member has connected or disconnected */
    CHANGE_MEMBER_DIAL_FAILED, /* a member that calls may wait for cannot be reached */
    CHANGE_CLUSTER_HEALTH,     /* the bridge begins or ceases to defer, or to be cut off */

    /* ---- Siblings ---- */
    CHANGE_SIBLING_DESCRIBED, /* the catalog has a new or refreshed descriptor of one */
    CHANGE_SIBLING_STATE,     /* its liveness has changed, or another process has its URL */
    CHANGE_TOPIC_CLAIM,       /* a claim on publications has changed, or whether it is in force */
    CHANGE_SERVICE_CLAIM,     /* the same for service records */
};

struct session;

struct change {
    enum change_kind kind;
    struct session *session; /* for the changes of one session */
    struct span node_id;     /* for CHANGE_MEMBER_CONTACT; borrowed */
};

#endif
