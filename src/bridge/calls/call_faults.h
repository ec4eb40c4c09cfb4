/* SPDX-License-Identifier: Apache-2.0 */
/* call_faults.h - which party on its path has made a call fail. */
#ifndef BRIDGE_CALLS_CALL_FAULTS_H
#define BRIDGE_CALLS_CALL_FAULTS_H

#include "bridge/calls/call.h"
#include "bridge/state/bridge_state.h"

/* call_error.distance of the error with which the call's link has answered. */
uint8_t call_faults_distance(const struct link_reply *reply);

/* Set `fault` and `fault_at` in the record of a call that has not succeeded. `error` may be NULL. */
void call_faults_assign(const struct bridge *bridge, const struct call *call,
    const struct call_error *error, struct call_record *record);

#endif
