/* SPDX-License-Identifier: Apache-2.0 */
/*
 * near_calls.h - calls over a link, whoever waits for them: a node of our cluster, a far bridge behind another link, or a
 * probe. What the rule that let the function in allows, the place in the table (forward.h), and the end.
 */
#ifndef BRIDGE_NEAR_CALLS_H
#define BRIDGE_NEAR_CALLS_H

#include "bridge/bridge_state.h"

/* A call that is to go out over a link: for a node (`back`), for a far call (`far_ticket`), or for a `probe`. */
struct near_request {
    const struct rib_import *import; /* over its link */
    struct member_back *back;
    uint64_t far_ticket;
    uint32_t probe; /* as in struct near_call; it goes over no other link */
    struct span command;
    struct link_call message; /* call_id, route_id and timeout_ms are put in */
    struct span
        federation; /* the only one that it may go to if it has to go over another link; or empty */
    struct span origin; /* the federation that the caller chose, or empty */
    struct instant deadline;
    uint64_t waited_ns; /* in this bridge so far */
    bool no_sibling;    /* as in struct near_call */
};

/* It is under way from now on, within what its rule allows. false: it is not, *error says why. */
bool near_calls_send(struct bridge *bridge, const struct near_request *request, struct now now,
    struct call_error *error);

/* A call of our cluster has ended: keep the way that it took, if it is traced. `hops`: what the far bridge said of it. */
void near_calls_trace(
    struct bridge *bridge, const struct near_call *call, uint32_t result, struct span hops);

/* May it begin by the rule that let the function in? *limit is held if so. */
enum call_limit_result near_calls_admit(struct bridge *bridge, const struct rib_import *import,
    size_t args_size, struct call_limit **limit);
/* Over its link, by this import. */
void near_calls_send_message(struct bridge *bridge, const struct near_call *call,
    const struct rib_import *import, const struct link_call *message, struct now now);

/* The import is fresh, and its link has a session that takes new calls. */
bool near_calls_route_works(const struct bridge *bridge, const struct rib_import *import);
/* It does not work, but its far bridge has announced a restart whose grace is not over. */
bool near_calls_awaits_restart(const struct bridge *bridge, const struct rib_import *import);

/* How many borders a call by this import may cross. */
uint8_t near_calls_hops_back(const struct rib_import *import);
bool near_calls_idempotent(const struct rib_import *import);
/* How often a call may go again although it may have been executed. */
uint32_t near_calls_retries(const struct rib_import *import);

struct call_error near_calls_error(
    const struct bridge *bridge, enum call_code code, const char *text);

/* Out of the table, and counted. Whoever waits for it was answered. */
void near_calls_end(
    struct bridge *bridge, struct near_call *call, uint32_t result, const struct call_error *error);

#endif
